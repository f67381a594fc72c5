"""Tests that untrusted text is shown as written but cannot control a terminal."""

import unicodedata

from hypothesis import strategies as st
from twisted.trial.unittest import SynchronousTestCase

from bulletin.runtime.escape import escape_controls
from tests.support.properties import given, settings

PROPERTY_SETTINGS = settings(max_examples=200)
HOSTILE = st.text(
    st.characters() | st.sampled_from("\x1b\x07\x9b\r\n\t\x00\u202a\u202b\u202c\u202e\u2066\u2069\u2028"),
    max_size=40,
)
OPENING = {"LRE": "PDF", "RLE": "PDF", "LRI": "PDI", "RLI": "PDI", "FSI": "PDI"}


class EscapeControlsTests(SynchronousTestCase):
    def test_terminal_control_characters_are_escaped(self):
        self.assertEqual(escape_controls("\x1b[2J\x07\x9b31m\x7f"), "\\x1b[2J\\x07\\x9b31m\\x7f")

    def test_ordinary_text_in_any_script_is_unchanged(self):
        """This includes invisible characters that join or separate letters and symbols."""
        for text in (
            "olá, çãõ",
            "jose\u0301",
            "日本語",
            "\N{WOMAN}\u200d\N{PERSONAL COMPUTER}",
            "❤\ufe0f 1\ufe0f\u20e3",
            "\N{WAVING BLACK FLAG}\U000e0067\U000e0062\U000e0065\U000e006e\U000e0067\U000e007f",
            "می\u200cخواهم",
            "שלום \u200f(1)\u200e",
            "क्\u200dष",
            "a b\xa0c\xadd",
            "\ufeff",
            "\\n",
        ):
            self.assertEqual(escape_controls(text), text)

    def test_paired_direction_marks_are_kept_and_others_are_escaped(self):
        for text in ("\u202a+55 11 5555\u202c", "\u2067שלום\u2069, bia", "\u2068a\u2069\u202bب\u202c"):
            self.assertEqual(escape_controls(text), text)
        self.assertEqual(escape_controls("a\u202eb\u202c"), "a\\u202eb\\u202c")
        self.assertEqual(escape_controls("\u202bana"), "\\u202bana")
        self.assertEqual(escape_controls("\u2067a\u202cb"), "\\u2067a\\u202cb")
        self.assertEqual(escape_controls("\u2067a\x1bb\u2069"), "\\u2067a\\x1bb\\u2069")

    @PROPERTY_SETTINGS
    @given(HOSTILE)
    def test_no_control_character_or_unclosed_direction_mark_survives(self, text):
        shown = escape_controls(text)
        closing = None
        for character in shown:
            self.assertNotIn(unicodedata.category(character), {"Cc", "Cs", "Zl", "Zp"})
            direction = unicodedata.bidirectional(character)
            self.assertNotIn(direction, {"LRO", "RLO"})
            if direction in OPENING:
                self.assertIsNone(closing)
                closing = OPENING[direction]
            elif direction in {"PDF", "PDI"}:
                self.assertEqual(direction, closing)
                closing = None
        self.assertIsNone(closing)
        self.assertEqual(escape_controls(shown), shown)
