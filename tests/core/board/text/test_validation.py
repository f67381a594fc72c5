"""Tests for the validation of names, texts and ids."""

from hypothesis import strategies as st
from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.board.text import validation
from bulletin.core.errors import Code, Reason, Refusal
from bulletin.core.limits import ID_BYTES_MAX, MESSAGE_BYTES_MAX, NAME_BYTES_MAX
from tests.support.properties import given, settings

CONTROLS = [chr(code) for code in (*range(0x20), *range(0x7F, 0xA0))]


class ValidationCase(SynchronousTestCase):
    def assert_refused(self, rule, value, reason, code=Code.INVALID_FIELD):
        refusal = self.assertRaises(Refusal, rule, value, "campo")
        self.assertEqual(
            (refusal.code, refusal.field, refusal.reason), (code, "campo", reason), repr(value)[:60]
        )


class CommonRuleTests(ValidationCase):
    LONGEST = (
        (validation.name, NAME_BYTES_MAX),
        (validation.message, MESSAGE_BYTES_MAX),
        (validation.operation_id, ID_BYTES_MAX),
    )

    def test_non_string_is_refused(self):
        for rule, _ in self.LONGEST:
            for value in (1, 1.5, True, b"ana", [], {}, ["ana"]):
                self.assert_refused(rule, value, Reason.WRONG_TYPE)

    def test_missing_or_empty_value_is_refused(self):
        for rule, _ in self.LONGEST:
            self.assert_refused(rule, None, Reason.MISSING)
            self.assert_refused(rule, "", Reason.EMPTY)

    def test_lengths_are_counted_in_bytes(self):
        for rule, bytes_max in self.LONGEST:
            self.assertEqual(rule("x" * bytes_max, "f"), "x" * bytes_max)
            self.assertEqual(rule("é" * (bytes_max // 2), "f"), "é" * (bytes_max // 2))
            self.assert_refused(rule, "x" * (bytes_max + 1), Reason.TOO_LONG)
            self.assert_refused(rule, "é" * (bytes_max // 2) + "x", Reason.TOO_LONG)
            self.assert_refused(rule, "😀" * (bytes_max // 4) + "x", Reason.TOO_LONG)

    def test_lone_surrogates_are_refused(self):
        for rule, _ in self.LONGEST:
            for value in ("\ud800", "a\udfff", "\udcff\udcfe"):
                self.assert_refused(rule, value, Reason.NOT_UNICODE)

    def test_text_in_any_language_passes_unchanged(self):
        for rule, _ in self.LONGEST:
            for value in ("ana", "olá ✓", "日本語", "e\u0301", "😀", "a b", " a", "x'\"\\;--"):
                self.assertEqual(rule(value, "f"), value)


class NameTests(ValidationCase):
    def test_control_characters_are_refused_in_names_and_ids(self):
        for rule in (validation.name, validation.operation_id):
            for control in CONTROLS:
                self.assert_refused(rule, f"a{control}b", Reason.CONTROL_CHARACTER)

    def test_name_of_only_whitespace_is_refused(self):
        for value in (" ", "   ", "\u3000"):
            self.assert_refused(validation.name, value, Reason.EMPTY)

    def test_reserved_names_can_be_read_but_not_registered(self):
        for value in ("servers", "replication", "replicate", "replica"):
            self.assert_refused(validation.writable_name, value, None, Code.RESERVED_NAME)
            self.assertEqual(validation.name(value, "f"), value)
        self.assertEqual(validation.writable_name("Servers", "f"), "Servers")

    def test_internal_topic_is_refused_as_a_name(self):
        self.assert_refused(validation.writable_name, "\0heads", Reason.CONTROL_CHARACTER)


class MessageTests(ValidationCase):
    def test_tabs_and_line_breaks_are_allowed_in_messages(self):
        self.assertEqual(validation.message("a\tb\r\nc\n", "f"), "a\tb\r\nc\n")
        self.assertEqual(validation.message("\n", "f"), "\n")

    def test_other_control_characters_are_refused_in_messages(self):
        for control in set(CONTROLS) - set("\t\n\r"):
            self.assert_refused(validation.message, f"a{control}b", Reason.CONTROL_CHARACTER)


VALUES = st.none() | st.booleans() | st.integers() | st.binary() | st.text(max_size=200) | st.lists(st.text())


class PropertyTests(SynchronousTestCase):
    @given(VALUES | st.text(alphabet=st.characters(categories=["Cc", "Cs", "Lu", "So"])))
    @settings(max_examples=200)
    def test_accepted_value_is_unchanged_and_safe_to_store(self, value):
        for rule in (validation.name, validation.writable_name, validation.message, validation.operation_id):
            try:
                accepted = rule(value, "f")
            except Refusal:
                continue
            self.assertIs(accepted, value)
            self.assertLessEqual(1, len(accepted.encode("utf-8")))
            self.assertNotIn("\0", accepted)
