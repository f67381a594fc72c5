"""Tests of the allow-list of push services. They only parse URLs."""

from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.server.push.services import Origin, PushServices


class AllowListTests(SynchronousTestCase):
    services = PushServices([Origin("https", "push.example.org", 443), Origin("http", "127.0.0.1", 8000)])

    def test_endpoints_of_browsers_and_of_allowed_origins_are_accepted(self):
        for origin, path in (
            ("https://fcm.googleapis.com", "/fcm/send/a:b-c_d"),
            ("https://jmt17.google.com", "/fcm/send/a"),
            ("https://updates.push.services.mozilla.com", "/wpush/v2/a"),
            ("https://web.push.apple.com", "/a"),
            ("https://wns2-bl2p.notify.windows.com", "/w/?token=a%2bb"),
            ("https://push.example.org", "/a"),
            ("http://127.0.0.1:8000", "/a"),
        ):
            endpoint = self.services.resolve(origin + path)
            self.assertEqual((str(endpoint.origin), endpoint.path), (origin, path))

    def test_case_and_default_port_make_no_difference(self):
        endpoint = self.services.resolve("HTTPS://Push.Example.ORG:443/A")
        self.assertEqual((str(endpoint.origin), endpoint.path), ("https://push.example.org", "/A"))

    def test_other_hosts_ports_and_schemes_are_refused(self):
        for url in (
            "",
            "https://example.org/fcm.googleapis.com",
            "https://fcm.googleapis.com.example.org/a",
            "https://storage.googleapis.com/a",
            "https://notpush.apple.com/a",
            "https://fcm.googleapis.com@example.org/a",
            "https://ana@fcm.googleapis.com/a",
            "https://example.org#.push.apple.com/a",
            "https://example.org?.push.apple.com/a",
            "https://example.org\\.push.apple.com/a",
            "https://.push.apple.com/a",
            "https://web.pu\u017fh.apple.com/a",
            "https://fcm.googleapis.com:8443/a",
            "https://fcm.googleapis.com/a\r\nHost: example.org",
            "https://fcm.googleapis.com/a\n",
            "https://fcm.googleapis.com/" + "a" * 2048,
            "http://fcm.googleapis.com/a",
            "http://push.example.org/a",
            "https://sub.push.example.org/a",
            "http://127.0.0.1:8001/a",
            "http://localhost:8000/a",
            "ftp://fcm.googleapis.com/a",
        ):
            self.assertIsNone(self.services.resolve(url), url)
