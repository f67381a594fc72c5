"""What looks the same, and what shows nothing."""

from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.board.outcome import StreamKind, StreamState
from bulletin.core.board.state import State
from bulletin.core.board.validation import is_blank, look

USER, CHANNEL = StreamKind.INBOX, StreamKind.CHANNEL


class LookTests(SynchronousTestCase):
    def test_same(self):
        for name in ("jose\u0301 silva", " josé  silva", "josé\u00a0silva\u200b", "\ufeffjos\u00adé silva"):
            self.assertEqual(look(name), "josé silva")

    def test_different(self):
        self.assertEqual(len({look(name) for name in ("bia", "Bia", "b ia", "bía", "bia2")}), 5)

    def test_blank(self):
        for text in ("", " ", "\r\n\t", "\u00a0\u3000", "\u200b\u2060", "\u2800", "\ufe0f"):
            self.assertTrue(is_blank(text), ascii(text))
        for text in (".", " \n a", "❤️", "👩‍💻"):
            self.assertFalse(is_blank(text), ascii(text))


class SimilarTests(SynchronousTestCase):
    def similar(self, kind, name, *users, channels=()):
        """Looked for among names that were there at the start, and the same ones made later."""
        streams = [(USER, user) for user in users] + [(CHANNEL, channel) for channel in channels]
        heads = [StreamState(at, kind, name, at, 0, b"", 0.0) for at, (kind, name) in enumerate(streams, 1)]
        later = State(9, 9, ())
        for each, known in streams:
            later.create(each, known, 1)
        found = {state.similar(kind, name) for state in (State(9, 9, heads), later)}
        self.assertEqual(len(found), 1)
        return found.pop()

    def test_looks_the_same(self):
        """Found whichever of the two spellings was there first, and of whichever kind it is."""
        for known, name in (
            ("josé", "jose\u0301"),
            ("jose\u0301", "josé"),
            ("bia ", "bia"),
            ("bia ", " bia"),
        ):
            self.assertEqual(self.similar(USER, name, known), known)
            self.assertEqual(self.similar(CHANNEL, name, known), known)

    def test_capitals(self):
        """Found among names of its own kind, behind one that looks the same."""
        self.assertEqual(self.similar(USER, "maria", "Maria"), "Maria")
        self.assertEqual(self.similar(USER, "MARIA", "maria", "Maria"), "maria")
        self.assertEqual(self.similar(USER, "Maria", "maria", "Maria "), "Maria ")
        self.assertIsNone(self.similar(CHANNEL, "maria", "Maria"))

    def test_none(self):
        """A name is not similar to itself."""
        self.assertIsNone(self.similar(USER, "bia", "bia", "bio"))
        self.assertIsNone(self.similar(CHANNEL, "Bia ", "Bia "))
