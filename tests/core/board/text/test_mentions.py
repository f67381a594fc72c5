"""Tests for the rule that decides whom a text mentions, and for the detection of imitated names."""

import unicodedata
from unittest import mock

from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.board.text.mentions import find_legacy_mentions
from bulletin.core.board.text.names import NameIndex, has_everyone_word
from bulletin.core.formatting.mentions import find_mentions
from tests.support.mention_cases import CASES, HANDLE_CASES, HANDLES


class MentionTests(SynchronousTestCase):
    def test_every_example_mentions_the_listed_users(self):
        for case in CASES:
            found = find_mentions(case.text, NameIndex.of(case.people))
            self.assertEqual((found.users, found.everyone), (case.users, case.everyone), case.text)

    def test_handles_are_matched_apart_from_names(self):
        for case in HANDLE_CASES:
            names = NameIndex.of(case["people"])
            names.handles.update(HANDLES)
            found = find_mentions(case["text"], names)
            self.assertEqual(
                (list(found.handles), sorted(found.users)), (case["handles"], case["users"]), case
            )
            self.assertEqual(find_legacy_mentions(case["text"], names).handles, ())

    def test_legacy_posts_keep_their_grammar(self):
        for case in CASES:
            found = find_legacy_mentions(case.text, NameIndex.of(case.people))
            expected = sorted(case.users) + ["@"] * case.everyone if case.legacy is None else case.legacy
            self.assertCountEqual([*found.users, *["@"] * found.everyone], expected, case.text)
            self.assertTrue(has_everyone_word(case.text) or not found.everyone, case.text)

    def test_removed_users_capture_no_mention(self):
        names = NameIndex.of(dict.fromkeys(["bia", "bia can"], ""))
        text = "@bia can you help?"
        self.assertEqual(find_mentions(text, names).users, {"bia can"})
        names.removed.add("bia can")
        self.assertIn("bia", find_mentions(text, names).users)

    def test_long_run_of_marks_is_never_normalized_at_once(self):
        text = "@zz a" + "\u0301" * 16000 + "\u0316" * 16000 + " @Jose\u0301"
        with mock.patch.object(unicodedata, "normalize", wraps=unicodedata.normalize) as normalize:
            self.assertEqual(find_mentions(text, NameIndex.of({"José": ""})).users, {"José"})
        self.assertLess(max(len(call.args[1]) for call in normalize.call_args_list), 1000)

    def test_words_that_name_nobody_are_reported_once(self):
        found = find_mentions("@bob, @ana e @bob; @x.y. `@code` @ @ana.b", NameIndex.of({"ana": ""}))
        self.assertEqual(found.unknown, ("bob", "x.y", "ana.b"))


class NameIndexTests(SynchronousTestCase):
    def test_imitations_resemble_a_name_and_other_names_do_not(self):
        names = NameIndex.of({"lia": "Profa. Ana"})
        for name in (
            "profa ana",
            "Prófa_Ana",
            "Pr0fa. \u0410n\u0430",
            "Profa.\u200b Ana ⭐",
            "\uff2c\uff29\uff21",
        ):
            self.assertEqual(names.resembling(name), ("lia",), name)
        for name in ("Ana", "Profa. Ane", "lea", "⭐"):
            self.assertEqual(names.resembling(name), (), name)

    def test_removing_a_display_name_keeps_an_equal_login_name(self):
        names = NameIndex.of({"ana": "Ana"})
        names.remove("Ana", "ana")
        self.assertEqual((names.called("ANA"), names.resembling("Ána")), (("ana",), ("ana",)))

    def test_name_with_decomposed_accents_mentions_its_owner(self):
        names = NameIndex.of({"jose": "", "jsilva": "José"})
        self.assertEqual(find_mentions("@Jose\u0301, oi", names).users, {"jsilva"})
