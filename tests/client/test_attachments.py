"""Tests the uploads of attachments, and the lines that represent them in the text of a post."""

from io import BufferedReader, BytesIO
from unittest.mock import ANY, AsyncMock, Mock, call

import attrs
from twisted.trial.unittest import SynchronousTestCase

from bulletin.client import Code, Refusal, Refused, attachments, outgoing_files
from bulletin.client.attachments import text_with_attachments
from bulletin.core.board.model import File
from bulletin.core.errors import Reason
from bulletin.core.limits import PIECE_BYTES

ADDRESS = "http://10.0.0.1:5559"


class AttachmentLineTests(SynchronousTestCase):
    def test_each_attachment_is_listed_once_with_its_size(self):
        file = File("ff", "a.pdf", "", 1_234_567)
        self.assertEqual(text_with_attachments("b.pdf\na.pdf", (file,)), "b.pdf\na.pdf (1.23 MB)")
        self.assertEqual(text_with_attachments("b.pdf", (file,)), "b.pdf\na.pdf (1.23 MB)")
        self.assertEqual(
            text_with_attachments("a.pdf\na.pdf", (file, attrs.evolve(file, id="ee", size=1))),
            "a.pdf (1.23 MB)\na.pdf (1 B)",
        )
        link = f"a.pdf {ADDRESS}/api/file/ff/a.pdf"
        self.assertEqual(text_with_attachments(f"see a.pdf\n{link}", (file,)), f"see a.pdf\n{link} (1.23 MB)")

    def test_sizes_have_three_digits(self):
        for size, text in ((999, "999 B"), (1000, "1 kB"), (999_999, "1 MB"), (1_234_567_890, "1.23 GB")):
            self.assertEqual(attachments.format_size(size), text)


class UploadTests(SynchronousTestCase):
    CONTENT = b"".join(bytes([number]) * PIECE_BYTES for number in range(6)) + b"end"

    def upload(self, pieces_max):
        """Upload through a proxy that refuses larger requests."""
        self.stored, self.progress = {}, []

        async def ask(request):
            if len(request.data) > pieces_max * PIECE_BYTES:
                raise Refused(Refusal(Code.TOO_LARGE, reason=Reason.PROXY_LIMIT), "")
            self.stored[request.number] = request.data

        read = attachments.async_reader(BytesIO(self.CONTENT))
        return attachments.upload(
            ask, "ana", "id", read, len(self.CONTENT), self.progress.append, is_local=True
        )

    def test_chunks_shrink_until_a_proxy_lets_them_pass(self):
        for pieces_max in (1, 2, 3):
            self.successResultOf(self.upload(pieces_max))
            self.assertEqual(b"".join(self.stored.values()), self.CONTENT)
            self.assertEqual(
                self.progress,
                [*((number - 1) * PIECE_BYTES for number in self.stored), len(self.CONTENT)][1:],
            )
        self.failureResultOf(self.upload(0), Refused)

    def test_content_may_be_text_bytes_or_an_open_file(self):
        for content in ("é", "é".encode(), bytearray("é".encode()), BufferedReader(BytesIO("é".encode()))):
            self.assertEqual(outgoing_files.sources_of([("a", content)]), [("a", "é".encode())])
        self.assertRegex(str(self.assertRaises(TypeError, outgoing_files.sources_of, [("a", 7)])), "'a'.*int")

    def test_hashing_lets_the_event_loop_run_and_a_nearly_full_quota_is_reported(self):
        self.patch(outgoing_files, "MIB", 2)
        stored = Mock(quota=10_000, quota_used=9000, quota_in_trash=2000)
        link = Mock(ask=AsyncMock(return_value=stored), sleep=AsyncMock(), chunk_seconds=lambda: None)
        self.successResultOf(
            outgoing_files.PostUploader(link, "ana", "id", 5, Mock()).upload_all([("a", b"12345")])
        )
        self.assertEqual(link.sleep.mock_calls, [call(0)] * 2)
        self.assertEqual(link.on_warning.mock_calls, [call(ANY, percent="90%"), call(ANY, size="2 kB")])
