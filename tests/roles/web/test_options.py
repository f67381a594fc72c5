"""Tests for the options of ``bulletin-web``."""

from twisted.python import usage
from twisted.trial.unittest import SynchronousTestCase

from bulletin.roles.web.options import Options
from bulletin.roles.web.origins import local_hostnames
from bulletin.runtime.option_types import HostPort


def parse(*words):
    options = Options({})
    options.parseOptions(["--listen=127.0.0.1:0", *words])
    return options


class OptionsTests(SynchronousTestCase):
    def test_by_default_the_proxy_is_on_the_brokers_host_and_tls_is_off(self):
        options = parse("--broker=tcp://10.0.0.1:6555")
        self.assertEqual(options["listen"], HostPort("127.0.0.1", 0))
        self.assertEqual(options["proxy"], ("tcp://10.0.0.1:6558",))
        self.assertIsNone(options.tls)

    def test_hostnames_must_be_plain_names_separated_by_commas(self):
        self.assertEqual(
            parse("--hostnames=a.example, b.example")["hostnames"][:2], ("a.example", "b.example")
        )
        for wrong in ("https://a.example", "a.example:80", "*", "a.example,"):
            self.assertRaises(usage.UsageError, parse, f"--hostnames={wrong}")

    def test_local_host_names_include_common_lan_suffixes(self):
        own = {"box.example.org", "box", "box.local", "box.fritz.box", "box.lan"}
        self.assertLessEqual(own, set(local_hostnames("box.example.org")))

    def test_allowed_origins_are_normalized_and_include_the_configured_hostnames(self):
        self.assertEqual(
            parse("--origins=https://A.example:443/, http://localhost:8000")["origins"],
            ("https://a.example", "http://localhost:8000"),
        )
        self.assertIn("https://b.example", parse("--hostnames=b.example")["origins"])
        for wrong in ("a.example", "*", "null", "https://", "https://a.example/path", "file:///a", ""):
            self.assertRaises(usage.UsageError, parse, f"--origins={wrong}")

    def test_certificate_without_a_key_is_refused(self):
        self.assertRaises(usage.UsageError, parse, f"--certificate={__file__}")
