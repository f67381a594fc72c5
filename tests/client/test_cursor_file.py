from pathlib import Path

from twisted.trial.unittest import SynchronousTestCase

from bulletin.client.cursor_file import CursorFile


class CursorFileTests(SynchronousTestCase):
    def test_file_that_an_editor_saved_is_read_and_overwritten(self):
        path = Path(self.mktemp())
        for encoding in ("utf-8-sig", "utf-16"):
            path.write_bytes(" ab-12\r\n".encode(encoding))
            file = CursorFile(path, "robo")
            self.assertEqual(file.load(), "ab-12")
            for cursor in ("ab-1000", "cd-1"):
                file.save(cursor)
                self.assertEqual(CursorFile(path, "robo").load(), cursor)

    def test_other_content_is_refused(self):
        self.assertRaises(ValueError, CursorFile(__file__, "robo").load)

    def test_file_of_another_user_is_refused(self):
        path = self.mktemp()
        CursorFile(path, "robo").save("ab-12")
        self.assertIn("another user", str(self.assertRaises(ValueError, CursorFile(path, "eco").load)))
