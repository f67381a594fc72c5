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

    def test_what_is_no_web_address_is_refused(self):
        for typed in (
            "",
            "https://",
            "tcp://board",
            "https://a b",
            "https://a@b",
            "https://a/?b",
            "https://a/#b",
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
