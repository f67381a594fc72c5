"""Tests for the detection of look-alike names and blank texts."""

from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.board.model import StreamHead, StreamKind
from bulletin.core.board.streams import StreamIndex
from bulletin.core.board.text.validation import is_blank, visible_form

USER, CHANNEL = StreamKind.INBOX, StreamKind.CHANNEL


class VisibleFormTests(SynchronousTestCase):
    def test_look_alike_names_have_the_same_visible_form(self):
        for name in ("jose\u0301 silva", " josé  silva", "josé\u00a0silva\u200b", "\ufeffjos\u00adé silva"):
            self.assertEqual(visible_form(name), "josé silva")

    def test_visibly_different_names_stay_different_after_normalization(self):
        self.assertEqual(len({visible_form(name) for name in ("bia", "Bia", "b ia", "bía", "bia2")}), 5)

    def test_text_is_blank_only_if_it_has_no_visible_character(self):
        for text in ("", " ", "\r\n\t", "\u00a0\u3000", "\u200b\u2060", "\u2800", "\ufe0f"):
            self.assertTrue(is_blank(text), ascii(text))
        for text in (".", " \n a", "❤️", "👩‍💻"):
            self.assertFalse(is_blank(text), ascii(text))


class SimilarTests(SynchronousTestCase):
    def similar(self, kind, name, *users, channels=()):
        """Look up a similar name, and check that restored and newly created streams give the same result."""
        streams = [(USER, user) for user in users] + [(CHANNEL, channel) for channel in channels]
        heads = [StreamHead(at, kind, name, at, 0, b"", 0.0) for at, (kind, name) in enumerate(streams, 1)]
        later = StreamIndex(9, 9, ())
        for each, known in streams:
            later.create(each, known, 1)
        found = {state.similar_name(kind, name) for state in (StreamIndex(9, 9, heads), later)}
        self.assertEqual(len(found), 1)
        return found.pop()

    def test_look_alike_of_an_existing_name_is_detected_for_both_user_and_channel_names(self):
        for known, name in (
            ("josé", "jose\u0301"),
            ("jose\u0301", "josé"),
            ("bia ", "bia"),
            ("bia ", " bia"),
        ):
            self.assertEqual(self.similar(USER, name, known), known)
            self.assertEqual(self.similar(CHANNEL, name, known), known)

    def test_name_differing_only_in_case_is_similar_between_two_users_but_not_user_and_channel(self):
        """A look-alike takes precedence over a name that differs in case."""
        self.assertEqual(self.similar(USER, "maria", "Maria"), "Maria")
        self.assertEqual(self.similar(USER, "MARIA", "maria", "Maria"), "maria")
        self.assertEqual(self.similar(USER, "Maria", "maria", "Maria "), "Maria ")
        self.assertIsNone(self.similar(CHANNEL, "maria", "Maria"))

    def test_name_is_not_similar_to_itself(self):
        self.assertIsNone(self.similar(USER, "bia", "bia", "bio"))
        self.assertIsNone(self.similar(CHANNEL, "Bia ", "Bia "))
