"""Tests of ``POST /api/qr``. The browser tests scan the image."""

from bulletin.core.board.settings import ADMINISTRATOR
from bulletin.roles.web.qr_codes import TEXT_BYTES_MAX
from tests.support.core_backed_board import CoreBoard
from tests.support.fake_browser import WebTestCase

LINK = "http://board.example.org/#invite=0123456789abcdef0123456789abcdef"


class QrCodeTests(WebTestCase):
    make_board = CoreBoard

    def setUp(self):
        super().setUp()
        self.tokens = {user: self.board.account(user) for user in ("ana", "bia")}
        self.board.configure(ADMINISTRATOR, True, "ana")

    def ask(self, user, text, **more):
        body = {"user": user, "text": text, **more}
        return self.request("/api/qr", body=body, Authorization=f"Bearer {self.tokens[user]}")

    def test_only_administrators_get_an_image(self):
        self.assertRegex(self.ask("ana", LINK).json["image"], r"^data:image/svg\+xml")
        self.assertEqual(self.ask("bia", LINK).status, 403)
        self.assertEqual(self.request("/api/qr", body={"user": "ana", "text": LINK}).status, 401)

    def test_moderators_of_a_space_get_images_within_a_budget(self):
        for user, space in (("bia", "7A"), ("ana", "7B")):
            self.board.do(
                "create_space",
                user=user,
                token=self.tokens[user],
                space=space,
                members=list({"ana", "bia"} - {user}),
            )
        self.assertEqual(self.ask("bia", LINK, space="7B").status, 403)
        statuses = [self.ask("bia", "x" * 400, space="7A").status for _ in range(3)]
        self.assertEqual(statuses, [200, 200, 503])
        self.assertEqual(self.ask("ana", LINK).status, 200)
        self.reactor.advance(2)
        self.assertEqual(self.ask("bia", LINK, space="7A").status, 200)

    def test_text_is_not_accepted_in_the_url(self):
        self.assertEqual(self.request("/api/qr?user=ana&text=x").status, 405)

    def test_bad_input_is_refused(self):
        self.assertEqual(self.ask("ana", "x" * TEXT_BYTES_MAX).status, 200)
        for text in ("x" * (TEXT_BYTES_MAX + 1), "", None, 7, "\ud800"):
            self.assertEqual(self.ask("ana", text).status, 400, repr(text))
        for body in (b"", b"[]", b"{"):
            self.assertEqual(self.request("/api/qr", body=body).status, 400, body)
