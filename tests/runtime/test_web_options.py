"""Tests of ``--address`` and ``--push-origins``."""

from twisted.trial.unittest import SynchronousTestCase

from bulletin.roles.web.options import Options as WebOptions
from bulletin.runtime.errors import UsageError
from bulletin.runtime.web_options import ADDRESS, PUSH_ORIGINS


class AddressTests(SynchronousTestCase):
    def test_address_is_normalized_as_browsers_do(self):
        for typed in ("https://board.example.org/", " HTTPS://Board.Example.org:443 ", "board.example.org"):
            self.assertEqual(ADDRESS.parse(typed), "https://board.example.org")
        self.assertEqual(ADDRESS.parse("http://[::1]:8080/Turma/"), "http://[::1]:8080/Turma")
        self.assertEqual(ADDRESS.parse("https://português.example"), "https://xn--portugus-q1a.example")

    def test_address_may_be_copied_from_the_address_bar(self):
        for typed, address in (
            ("https://board.example.org./index.html#geral/3", "https://board.example.org"),
            ("board.example.org/turma ç/", "https://board.example.org/turma%20%C3%A7"),
            ("board.example.org/turma%20%C3%A7", "https://board.example.org/turma%20%C3%A7"),
            ("пример.рф:8443", "https://xn--e1afmkfd.xn--p1ai:8443"),
        ):
            self.assertEqual(ADDRESS.parse(typed), address)

    def test_local_address_needs_a_scheme(self):
        for typed in ("localhost:5559", "192.168.1.5:5559", "[::1]:5559", "laptop", "laptop.local:5559"):
            self.assertIn("http://", str(self.assertRaises(UsageError, ADDRESS.parse, typed)))
            self.assertEqual(ADDRESS.parse(f"http://{typed}"), f"http://{typed}")

    def test_address_to_listen_on_is_refused(self):
        for typed in ("0.0.0.0", "http://0.0.0.0:5559", "[::]:80"):
            self.assertIn("--open", str(self.assertRaises(UsageError, ADDRESS.parse, typed)))

    def test_what_is_no_web_address_is_refused(self):
        for typed in (
            "",
            "https://",
            "tcp://board",
            "https://a b",
            "https://a@b",
            "https://a/?b",
            "https//board.example.org",
            "8080",
            "a:0",
            "é..a",
        ):
            self.assertRaises(UsageError, ADDRESS.parse, typed)

    def test_web_role_allows_the_host_and_the_origin_of_its_address(self):
        options = WebOptions({"BULLETIN_ADDRESS": "https://board.example.org:8443/turma"})
        options.parseOptions(["--hostnames", "board"])
        self.assertEqual(options["hostnames"], ("board", "board.example.org"))
        self.assertIn("https://board.example.org:8443", options["origins"])


class PushOriginsTests(SynchronousTestCase):
    def test_plain_http_is_allowed_for_loopback_only(self):
        origins = PUSH_ORIGINS.parse(
            "https://push.example.org/, http://127.0.0.1:81,http://localhost,http://[::1]:82"
        )
        self.assertEqual(
            list(map(str, origins)),
            ["https://push.example.org", "http://127.0.0.1:81", "http://localhost", "http://[::1]:82"],
        )
        for typed in ("http://push.example.org", "http://192.0.2.1", "http://127.0.0.1.example.org"):
            self.assertRaises(UsageError, PUSH_ORIGINS.parse, typed)

    def test_paths_and_patterns_are_refused(self):
        for typed in ("https://push.example.org/a", "https://*.example.org", "push.example.org", "*"):
            self.assertRaises(UsageError, PUSH_ORIGINS.parse, typed)
