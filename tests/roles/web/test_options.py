"""What ``bulletin-web`` takes."""

from twisted.python.usage import UsageError
from twisted.trial.unittest import SynchronousTestCase

from bulletin.roles.web import Options
from bulletin.roles.web.origins import names_of
from bulletin.runtime.options import HostPort


def parse(*words):
    options = Options({})
    options.parseOptions(["--listen=127.0.0.1:0", *words])
    return options


class Given(SynchronousTestCase):
    def test_defaults(self):
        options = parse("--broker=tcp://10.0.0.1:6555")
        self.assertEqual(options["listen"], HostPort("127.0.0.1", 0))
        self.assertEqual(options["proxy"], ("tcp://10.0.0.1:6558",))
        self.assertIsNone(options.tls)

    def test_host_names(self):
        self.assertEqual(
            parse("--hostnames=a.example, b.example")["hostnames"][:2], ("a.example", "b.example")
        )
        for wrong in ("https://a.example", "a.example:80", "*", "a.example,"):
            self.assertRaises(UsageError, parse, f"--hostnames={wrong}")

    def test_own_names(self):
        """As others in the local network type them."""
        own = {"box.example.org", "box", "box.local", "box.fritz.box", "box.lan"}
        self.assertLessEqual(own, set(names_of("box.example.org")))

    def test_origins(self):
        """As browsers write them; the page's own address counts, too, also behind a proxy that changes ``Host``."""
        self.assertEqual(
            parse("--origins=https://A.example:443/, http://localhost:8000")["origins"],
            ("https://a.example", "http://localhost:8000"),
        )
        self.assertIn("https://b.example", parse("--hostnames=b.example")["origins"])
        for wrong in ("a.example", "*", "null", "https://", "https://a.example/path", "file:///a", ""):
            self.assertRaises(UsageError, parse, f"--origins={wrong}")

    def test_a_certificate_needs_its_key(self):
        self.assertRaises(UsageError, parse, f"--certificate={__file__}")
