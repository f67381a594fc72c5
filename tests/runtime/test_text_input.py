"""Text from standard input, files and arguments: the same words, however they were saved."""

import io
import os

from twisted.trial.unittest import SynchronousTestCase

from bulletin.runtime import text_input

WORDS = "olá\n👩‍💻 são\n"


class TextTests(SynchronousTestCase):
    def locale(self, encoding):
        self.patch(text_input, "locale_encoding", lambda: encoding)

    def lines(self, data):
        return list(text_input.lines(io.BufferedReader(io.BytesIO(data))))

    def test_marks(self):
        """A byte order mark is no text, and UTF-16 is read by it."""
        for encoding in ("utf-8", "utf-8-sig", "utf-16"):
            data = WORDS.encode(encoding)
            self.assertEqual(text_input.decode(data), WORDS)
            self.assertEqual(self.lines(data), ["olá", "👩‍💻 são"])
        data = b"\xfe\xff" + WORDS.encode("utf-16-be")
        self.assertEqual((text_input.decode(data), self.lines(data)), (WORDS, ["olá", "👩‍💻 são"]))

    def test_marks_between(self):
        """Files that were put together have one in the middle."""
        self.assertEqual(self.lines(b"\xef\xbb\xbfa\n\xef\xbb\xbfb"), ["a", "b"])

    def test_line_ends(self):
        for end in ("\n", "\r\n", "\r"):
            data = end.join(["a", "", "b", ""]).encode()
            self.assertEqual(text_input.decode(data), "a\n\nb\n")
            self.assertEqual(self.lines(data), ["a", "", "b"])

    def test_locale(self):
        """What is no UTF-8 is the locale's."""
        self.locale("iso8859-1")
        self.assertEqual(text_input.decode("olá".encode("latin-1")), "olá")
        self.assertEqual(text_input.decode("olá".encode()), "olá")
        self.assertEqual(self.lines("olá\nção".encode("latin-1")), ["olá", "ção"])

    def test_of_older_windows_programs(self):
        """Taken if it can hardly be anything else: a wrong guess would be posted."""
        self.locale("utf-8")
        words = "“Não” – amanhã às 10h…"
        self.assertEqual(text_input.decode(words.encode("cp1252")), words)
        self.assertEqual(self.lines("olá\nção".encode("latin-1")), ["olá", "ção"])
        for data in ("não".encode("cp850"), "Привет".encode("cp1251"), "olá".encode("mac_roman"), b"\xff"):
            self.assertRaises(UnicodeDecodeError, text_input.decode, data)

    def test_foreign_line_breaks(self):
        """As in a title that was copied from a presentation."""
        self.assertEqual(text_input.decode("Redes\vAula 1\x85x\fy".encode()), "Redes\nAula 1\nx\ny")

    def test_not_utf_16(self):
        found = self.assertRaises(UnicodeDecodeError, text_input.decode, b"\xff\xfea")
        self.assertIn("utf-16", found.encoding)

    def test_at_once(self):
        """A line of a pipe does not wait for the next one."""
        reading, writing = os.pipe()
        self.addCleanup(os.close, writing)
        with os.fdopen(reading, "rb") as file:
            found = text_input.lines(file)
            for line in (b"a\n", b"b\r\n"):
                os.write(writing, line)
                self.assertEqual(next(found), line.decode().strip())
            found.close()
