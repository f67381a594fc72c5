"""Tests for the normalisation of typed and pasted names."""

from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.client.naming import normalize_name


class NormalizeNameTests(SynchronousTestCase):
    def test_name_is_nfc_normalized_and_stripped(self):
        for typed in ("josé", "jose\u0301", " josé ", "\ufeffjosé\u200b", "josé\r\n", "\u00a0josé\u3000"):
            self.assertEqual(normalize_name(typed), "josé")

    def test_inner_spaces_joiners_and_variation_selectors_are_kept(self):
        for name in ("Bia", "sala 3", "می‌خواهم", "👩‍💻", "❤️"):
            self.assertEqual(normalize_name(name), name)

    def test_name_of_only_invisible_characters_is_normalized_to_the_empty_string(self):
        self.assertEqual(normalize_name(" \u2800\u200b"), "")
