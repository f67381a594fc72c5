"""Files, replies and reactions: the commands, against a board that keeps pieces of files."""

import json
import sys
from pathlib import Path

import attrs

from bulletin.client.attachments import described
from bulletin.core.board.outcome import File
from bulletin.core.board.settings import PAGE, REMOVED, TITLE
from bulletin.core.errors import Code, Refusal
from bulletin.core.limits import PIECE_BYTES
from bulletin.core.wire import requests
from bulletin.core.wire.replies import Amended, FileRead, PieceStored
from tests.cli.test_accounts import AccountBoard, Accounts

ADDRESS = "http://10.0.0.1:5559"


class FileStoringBoard(AccountBoard):
    """An `AccountBoard` that also stores and serves attachments."""

    def __init__(self):
        super().__init__()
        self.pieces = {}
        self.settings = {PAGE: ADDRESS}

    def apply(self, request, id_):
        match request:
            case requests.Upload(_, file, _, number, data):
                self.pieces.setdefault(file, {})[number] = data
                return PieceStored(len(self.pieces[file]))
            case requests.Download(_, _, file, since):
                pieces = self.pieces[file]
                return FileRead("x", "text/plain", 0, (pieces[since + 1],), since + 1 < len(pieces))
            case requests.ShowSettings(_, _, channel) if channel and channel not in self.channels:
                return Refusal(Code.NO_SUCH_CHANNEL, "canal")
            case requests.React():
                return Amended(request.seq)
        return super().apply(request, id_)

    def page(self, query):
        """Return a page of posts with their attachments, as a real board does."""
        page = super().page(query)
        requests_by_id = {each.heading.id: each.request for each in self.seen}
        posts = []
        for post in page.posts:
            files = getattr(requests_by_id.get(post.id), "files", ())
            files = tuple(File(file.id, file.name, file.type, 3_000_000) for file in files)
            posts.append(attrs.evolve(post, files=files))
        return attrs.evolve(page, posts=tuple(posts))


class TransferTests(Accounts):
    def setUp(self):
        super().setUp()
        self.board = self.sockets.board = FileStoringBoard()
        self.board.channels = ["geral"]
        self.folder = Path(self.mktemp()).absolute()
        self.folder.mkdir()
        self.file = self.folder / "plano é.pdf"
        self.file.write_bytes(b"x" * (PIECE_BYTES + 1))

    def test_uploaded_files_download_intact_without_overwriting(self):
        (self.folder / "vazio").touch()
        files = ["--file", str(self.file), "--file", str(self.folder / "vazio")]
        self.run_command("publish", *files, "--reply", "3", "geral")
        request = self.last_request(requests.Publish)
        self.assertEqual(
            (request.reply, [file.name for file in request.files]), (3, ["plano é.pdf", "vazio"])
        )
        self.assertEqual(request.files[0].type, "application/pdf")
        first, _ = request.message.split("\n")
        self.assertEqual(first, f"plano é.pdf {ADDRESS}/api/file/{request.files[0].id}/plano%20%C3%A9.pdf")
        for names in (("plano é.pdf", "vazio"), ("plano é (2).pdf", "vazio (2)")):
            lines = self.run_command("download", "geral", "1", "--to", str(self.folder / "to"))
            self.assertEqual([Path(line).name for line in lines], list(names))
            self.assertEqual(Path(lines[0]).read_bytes(), self.file.read_bytes())
            self.assertEqual(Path(lines[1]).read_bytes(), b"")

    def test_retry_with_the_same_id_sends_an_identical_post(self):
        """The ids of the attachments must be the same too."""
        for _ in range(2):
            self.run_command("publish", "--id", "job 7", "--file", str(self.file), "geral", "oi")
        first, second = (
            each.request for each in self.board.seen if isinstance(each.request, requests.Publish)
        )
        self.assertEqual(first, second)

    def test_download_of_a_post_without_attachments_fails(self):
        self.board.write("geral", "oi")
        self.run_command("download", "geral", "1", status=1)

    def test_unknown_channel_is_detected_before_the_upload(self):
        self.run_command("publish", "--file", str(self.file), "nada", "oi", status=1)
        self.assertEqual(self.board.pieces, {})

    def test_download_never_writes_outside_the_target_folder(self):
        """A real board rejects such file names, but the client can't trust the board."""
        self.board.write("geral", "oi")
        self.board.pieces["f" * 32] = {1: ""}
        page = self.board.page
        for name in ("../x", "/etc/x", "x" * 300 + ".pdf", ".."):
            file = File("f" * 32, name, "", 0)
            self.board.page = lambda query, file=file: attrs.evolve(
                page(query), posts=(attrs.evolve(page(query).posts[0], files=(file,)),)
            )
            (line,) = self.run_command("download", "geral", "1", "--to", str(self.folder / "to"))
            self.assertEqual(Path(line).parent, self.folder / "to")

    def test_each_attachment_is_listed_once_with_its_size(self):
        file = File("ff", "a.pdf", "", 1_234_567)
        self.assertEqual(described("b.pdf\na.pdf", (file,)), "b.pdf\na.pdf (1.23 MB)")
        self.assertEqual(described("b.pdf", (file,)), "b.pdf\na.pdf (1.23 MB)")
        self.assertEqual(
            described("a.pdf\na.pdf", (file, attrs.evolve(file, id="ee", size=1))),
            "a.pdf (1.23 MB)\na.pdf (1 B)",
        )
        link = f"a.pdf {ADDRESS}/api/file/ff/a.pdf"
        self.assertEqual(described(f"see a.pdf\n{link}", (file,)), f"see a.pdf\n{link} (1.23 MB)")

    def test_react_targets_a_channel_or_the_users_own_inbox(self):
        self.run_command("react", "geral", "1", "👍")
        self.run_command("react", "ana", "1", "👍", "--remove")
        sent = [each.request for each in self.board.seen]
        self.assertEqual(
            sent,
            [
                requests.React("ana", False, "geral", 1, "👍"),
                requests.React("ana", True, "ana", 1, "👍", True),
            ],
        )

    def test_title_is_set_directly_but_deletion_needs_confirmation(self):
        self.run_command("channel", "geral", "title", "Turma", "A")
        self.assertEqual(self.last_request(requests.Set), requests.Set("ana", TITLE, "geral", "", "Turma A"))
        self.patch(sys, "stdin", None)
        self.run_command("channel", "geral", "delete", status=1)
        self.assertEqual(self.last_request(requests.Set).what, TITLE)
        (line,) = self.run_command("--json", "channel", "geral", "delete", "--yes")
        self.assertEqual(json.loads(line), {"channel": "geral", REMOVED: True})
