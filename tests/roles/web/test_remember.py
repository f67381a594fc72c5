"""What the page has the browser keep for people without a password."""

from tests.support.fake_browser import HOST, InMemory


class RememberTests(InMemory):
    def remember(self, cookie, **headers):
        return self.ask("/remember", body=cookie.encode(), **headers)

    def test_a_cookie_of_the_server(self):
        """Safari keeps it longer than what a script writes. The page can read it, and other sites can't have it set or sent."""
        cookie = "bulletin-read5559=user=ana&%23geral=12"
        answer = self.remember(cookie, Origin=f"http://{HOST}")
        self.assertEqual(answer.status, 204)
        self.assertIn(f"Set-Cookie: {cookie}; Max-Age=", answer.head)
        self.assertIn("SameSite=strict", answer.head)
        for attribute in ("HttpOnly", "Path"):
            self.assertNotIn(attribute, answer.head)
        self.assertEqual(self.ask("/remember").status, 405)
        self.assertEqual(self.remember(cookie, Origin="https://example.org").status, 403)

    def test_nothing_else_can_be_kept(self):
        for cookie in (
            "bulletin-5e884898da28047151d0e56f=bib_x",
            "bulletin-read=x; Domain=example.org",
            "bulletin-read=x\r\nX: y",
            "bulletin-read=" + "x" * 4000,
            "",
        ):
            answer = self.remember(cookie)
            self.assertEqual((answer.status, answer.json["erro"]), (400, "formato_invalido"), cookie)
            self.assertNotIn("Set-Cookie", answer.head)
