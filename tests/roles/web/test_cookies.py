"""Tests for the cookies that keep a device's language, and the read positions of users without a password."""

from tests.support.fake_browser import HOST, WebTestCase


class RememberTests(WebTestCase):
    def remember(self, cookie, **headers):
        return self.request("/remember", body=cookie.encode(), **headers)

    def test_read_positions_are_set_as_a_samesite_cookie_that_scripts_can_read(self):
        """Safari keeps a cookie from the server for longer than anything that a script stores."""
        cookie = "bulletin-read5559=user=ana&%23geral=12"
        response = self.remember(cookie, Origin=f"http://{HOST}")
        self.assertEqual(response.status, 204)
        self.assertIn(f"Set-Cookie: {cookie}; Max-Age=", response.head)
        self.assertIn("SameSite=strict", response.head)
        for attribute in ("HttpOnly", "Path"):
            self.assertNotIn(attribute, response.head)
        self.assertEqual(self.request("/remember").status, 405)
        self.assertEqual(self.remember(cookie, Origin="https://example.org").status, 403)

    def test_cookie_endpoint_refuses_other_cookie_names_injected_attributes_and_oversized_values(self):
        for cookie in (
            "bulletin-5e884898da28047151d0e56f=bib_x",
            "bulletin-read=x; Domain=example.org",
            "bulletin-read=x\r\nX: y",
            "bulletin-read=" + "x" * 4000,
            "",
        ):
            response = self.remember(cookie)
            self.assertEqual((response.status, response.json["erro"]), (400, "formato_invalido"), cookie)
            self.assertNotIn("Set-Cookie", response.head)


class LanguageCookieTests(WebTestCase):
    def test_chosen_language_outlasts_a_week_and_counts_for_links_from_other_sites(self):
        response = self.request("/language", body=b"es", Origin=f"http://{HOST}")
        self.assertEqual(response.status, 204)
        self.assertRegex(response.head, r"Set-Cookie: bulletin-language=es; Max-Age=\d{8}.*SameSite=lax")

    def test_unknown_languages_and_other_sites_are_refused(self):
        for body in (b"qq", b"es; Domain=example.org", b"\xff", b""):
            response = self.request("/language", body=body)
            self.assertEqual(response.status, 400)
            self.assertNotIn("Set-Cookie", response.head)
        self.assertEqual(self.request("/language", body=b"es", Origin="https://example.org").status, 403)
