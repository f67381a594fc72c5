"""Tests the lines that represent attachments in the text of a post."""

import attrs
from twisted.trial.unittest import SynchronousTestCase

from bulletin.client.attachments import text_with_attachments
from bulletin.core.board.model import File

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
