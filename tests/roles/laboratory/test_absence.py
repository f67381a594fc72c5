"""A board that was started without ``--laboratory``."""

from tests.support.fake_browser import WebTestCase


class AbsenceTests(WebTestCase):
    def test_nothing_of_the_laboratory_is_served(self):
        for path in ("/laboratory", "/laboratory.html", "/laboratory/start.js", "/api/laboratory"):
            self.assertEqual(self.request(path).status, 404, path)
        self.assertEqual(self.request("/api/laboratory/faults", method="POST", body=b"").status, 404)
