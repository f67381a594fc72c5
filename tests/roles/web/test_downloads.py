"""Files over HTTP."""

from urllib.parse import quote

from bulletin.core.limits import PIECE_BYTES, REQUEST_BYTES_MAX
from tests.support.core_backed_board import CoreBoard
from tests.support.fake_browser import InMemory

DATA = bytes(range(256)) * 1200  # four pieces, and more than the board sends at once


class FileTests(InMemory):
    make_board = CoreBoard

    def setUp(self):
        super().setUp()
        self.board.do("channel", channel="geral")

    def put(self, name="olá.png", body=DATA, query="user=ana&channel=geral"):
        return self.ask(f"/api/files/{quote(name)}?{query}", "PUT", body)

    def test_a_file_comes_back_whole_and_in_parts(self):
        sent = self.put().json
        self.assertEqual(sent["tamanho"], len(DATA))
        path = f"/api/file/{sent['id']}/x.png"
        got = self.ask(path)
        self.assertEqual((got.status, got.body), (200, DATA))
        for asked, first, end in (
            ("bytes=0-9", 0, 10),
            (f"bytes={PIECE_BYTES - 1}-{3 * PIECE_BYTES}", PIECE_BYTES - 1, 3 * PIECE_BYTES + 1),
            ("bytes=-5", len(DATA) - 5, len(DATA)),
            (f"bytes={len(DATA) - 7}-", len(DATA) - 7, len(DATA)),
        ):
            part = self.ask(path, Range=asked)
            self.assertEqual((part.status, part.body), (206, DATA[first:end]))
            self.assertIn(f"bytes {first}-{end - 1}/{len(DATA)}", part.head)
        self.assertEqual(self.ask(path, Range=f"bytes={len(DATA)}-").status, 416)
        self.assertEqual(self.ask(path, If_None_Match=f'"{sent["id"]}"').status, 304)
        head = self.ask(path, "HEAD")
        self.assertEqual((head.status, head.body), (200, b""))
        self.assertEqual(self.ask(f"/api/file/{'0' * 32}/x.png").status, 404)

    def test_an_empty_file(self):
        sent = self.put(body=b"").json
        got = self.ask(f"/api/file/{sent['id']}/x")
        self.assertEqual((got.status, got.body), (200, b""))

    def test_what_is_uploaded_runs_nowhere(self):
        head = self.ask(f"/api/file/{self.put().json['id']}/x.html").head.lower()
        for part in ("content-type: image/png", "nosniff", "sandbox", "filename*=utf-8''ol%c3%a1.png"):
            self.assertIn(part, head)

    def test_a_file_that_is_posted_at_once(self):
        self.assertEqual(self.put(query="user=ana&channel=geral&message=O%20plano").json["seq"], 1)
        (post,) = self.ask("/api/history?channel=geral").json["messages"]
        self.assertTrue(post["message"].startswith("O plano\n"))

    def test_large_bodies_are_for_files_alone(self):
        large = bytes(REQUEST_BYTES_MAX + 1)
        self.assertEqual(self.ask("/api/publish", "POST", large).status, 413)
        self.assertEqual(self.put(body=large).status, 200)
