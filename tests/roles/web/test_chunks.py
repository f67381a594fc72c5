"""Tests for ``POST /api/upload``, which takes a binary chunk, or a base64 piece in a JSON object or a form."""

import json
from base64 import b64encode
from itertools import product
from secrets import token_hex
from urllib.parse import urlencode

from bulletin.core.limits import PIECE_BYTES
from tests.support.core_backed_board import CoreBoard
from tests.support.fake_browser import Connection, WebTestCase

DATA = bytes(range(256))
BINARY = "application/octet-stream"


class UploadCase(WebTestCase):
    make_board = CoreBoard

    def setUp(self) -> None:
        super().setUp()
        self.board.do("channel", channel="geral")
        self.file = token_hex(16)

    def send_chunk(
        self, user: str = "ana", data: bytes = DATA, query: str = "", **headers: str
    ) -> Connection:
        fields = urlencode({"user": user, "file": self.file, "size": len(data), "part": 1})
        return self.request(
            f"/api/upload?{fields}{query}", "POST", data, **{"Content_Type": BINARY} | headers
        )

    def assert_stored(self, response: Connection, data: bytes = DATA, user: str = "ana") -> None:
        """Assert that the upload succeeded and has this content. Then choose an id for the next one."""
        self.assertEqual(response.status, 200, response.body)
        files = [{"id": self.file, "name": "x"}]
        self.board.do("publish", user=user, channel="geral", message="x", files=files)
        self.assertEqual(self.request(f"/api/file/{self.file}/x").body, data)
        self.file = token_hex(16)


class FormatTests(UploadCase):
    def test_chunk_is_stored_unchanged_whatever_it_looks_like(self) -> None:
        for data in (b"", b" \n", b'{"user": "bia"}', b"user=bia", b"\xff\xfea", bytes(10 * PIECE_BYTES)):
            self.assert_stored(self.send_chunk(data=data), data)

    def test_media_type_may_have_capitals_and_parameters(self) -> None:
        self.assert_stored(self.send_chunk(Content_Type="Application/Octet-Stream ; x=y"))

    def test_user_name_may_have_characters_that_urls_escape(self) -> None:
        user = "Zé a+b&c=%41?"
        self.assert_stored(self.send_chunk(user), user=user)

    def test_base64_piece_is_accepted_in_every_form_and_despite_a_query_string(self) -> None:
        for names, encode, (query, content_type) in product(
            (("user", "file", "size", "part", "data"), ("user", "arquivo", "tamanho", "parte", "dados")),
            (
                lambda fields: json.dumps(fields).encode(),
                lambda fields: json.dumps(fields).encode("utf-16"),
                lambda fields: urlencode(fields).encode(),
            ),
            (
                ("", BINARY),
                ("?user=bia", BINARY),
                ("?part=1", "application/json"),
                ("?user=ana&parte=1", "application/x-www-form-urlencoded"),
                ("?note=%81", "text/plain"),
            ),
        ):
            values = ("ana", self.file, len(DATA), 1, b64encode(DATA).decode())
            body = encode(dict(zip(names, values, strict=True)))
            self.assert_stored(self.request(f"/api/upload{query}", "POST", body, Content_Type=content_type))


class PutTests(UploadCase):
    def test_link_begins_with_the_boards_address(self) -> None:
        self.board.configure("pagina", "https://board.example.org/turma")
        self.board.do("channel", channel="geral")
        self.request("/api/files/a.txt?user=ana&channel=geral", method="PUT", body=b"a")
        self.assertIn("https://board.example.org/turma/api/file/", self.board.texts()[-1])


class PermissionTests(UploadCase):
    def assert_refused(self, response: Connection, status: int) -> None:
        self.assertEqual((response.status, self.board.file_bytes), (status, 0), response.body)

    def test_name_with_a_password_needs_its_own_token_outside_the_url(self) -> None:
        token, other = self.board.account("ana"), self.board.account("bia")
        self.assert_refused(self.send_chunk(), 401)
        self.assert_refused(self.send_chunk(query=f"&token={token}&ficha={token}"), 401)
        self.assert_refused(self.send_chunk(Authorization=f"Bearer {other}"), 401)
        self.assertEqual(self.send_chunk(Authorization=f"Bearer {token}").status, 200)

    def test_cookie_works_only_from_the_boards_own_origin(self) -> None:
        login = self.request("/api/login", body={"user": "ana", "password": "a password"})
        cookie = login.head.partition("Set-Cookie: ")[2].partition(";")[0]
        self.assert_refused(self.send_chunk(Cookie=cookie, Origin="http://other.example"), 403)
        self.assertEqual(self.send_chunk(Cookie=cookie).status, 200)

    def test_muted_and_removed_users_are_refused(self) -> None:
        administrator = {"user": "eva", "token": self.board.account("eva")}
        self.board.configure("administrador", True, "eva")
        for user, setting, value in (("ana", "silenciado", 600), ("bia", "banido", True)):
            token = self.board.account(user)
            self.board.do("set", **administrator, setting=setting, which=user, value=value)
            self.assert_refused(self.send_chunk(user, Authorization=f"Bearer {token}"), 403)

    def test_closed_board_accepts_only_accounts(self) -> None:
        token = self.board.account("bia")
        for policy in ("contas", "convite"):
            self.board.configure("politica", policy)
            self.assert_refused(self.send_chunk(), 401)
        self.assertEqual(self.send_chunk("bia", Authorization=f"Bearer {token}").status, 200)
