"""Tests the matching of typed names, and the suggestions for mistyped ones."""

from twisted.trial.unittest import SynchronousTestCase

from bulletin.client.suggestions import KnownNames, closest_match


class SuggestionTests(SynchronousTestCase):
    def test_name_resolves_ignoring_case_and_unicode_form_unless_it_is_ambiguous(self):
        names = KnownNames()
        names.update(dict.fromkeys(["jose\u0301", "Bia", "caio", "Caio", " eva"]))
        for typed, expected in (
            ("josé", "jose\u0301"),
            ("JOSÉ", "jose\u0301"),
            ("bia ", "Bia"),
            ("Caio", "Caio"),
            ("CAIO", None),
            ("eva", " eva"),
            ("ana", None),
        ):
            self.assertEqual(names.resolve(typed), expected, typed)

    def test_only_a_similar_name_is_suggested(self):
        self.assertEqual(closest_match("geal", ["avisos", "geral"]), "geral")
        self.assertEqual(closest_match("#geral", ["avisos", "Geral"]), "Geral")
        self.assertEqual(closest_match("ZÉ SA", ["zeca", "zÉ SÁ"]), "zÉ SÁ")
        self.assertIsNone(closest_match("xyzzy", ["avisos", "geral"]))
        self.assertIsNone(closest_match("x", []))

    def test_match_with_the_same_first_letter_is_found_even_after_thousands_of_other_names(self):
        many = [f"zz{number}" for number in range(5000)]
        self.assertEqual(closest_match("geal", [*many, "geral"]), "geral")
