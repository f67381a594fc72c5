"""Tests for choosing a language from the environment and translating messages."""

from twisted.trial.unittest import SynchronousTestCase

from bulletin.cli.spaces.defaults import default_channels
from bulletin.core.operations.spaces import CreateSpace
from bulletin.i18n import LANGUAGES, Language, UserError

GREETING = "Welcome back, {user}."


class LanguageSelectionTests(SynchronousTestCase):
    def test_language_comes_from_the_variables_in_the_order_of_gettext(self):
        for environment, expected in (
            ({}, "en"),
            ({"LANG": "pt_BR.UTF-8"}, "pt"),
            ({"LANG": "pt_BR.UTF-8", "LC_ALL": "C"}, "en"),
            ({"LANG": "C", "LC_MESSAGES": "pt_PT"}, "pt"),
            ({"LANG": "", "LC_ALL": ""}, "en"),
            ({"LANG": "es_MX.UTF-8", "LANGUAGE": "pt"}, "pt"),
            ({"LC_ALL": "es_MX.UTF-8", "LANGUAGE": "ca:en"}, "en"),
            ({"LANG": "es_MX.UTF-8", "LANGUAGE": "ca"}, "es"),
            ({"LANG": "qq_ES.UTF-8", "LANGUAGE": "qq:es:en"}, "es"),
            ({"LANG": "C.UTF-8", "LANGUAGE": "es"}, "en"),
            ({"LANG": "est"}, "en"),
        ):
            self.assertEqual(Language.from_environment(environment).code, expected)

    def test_unsupported_language_is_rejected(self):
        self.assertRaises(ValueError, Language, "qq")


class TranslationTests(SynchronousTestCase):
    def test_a_spaces_default_channels_have_the_titles_of_each_catalogue(self):
        for code in LANGUAGES:
            channels = CreateSpace("ana", "calc", language=code).new_channels()
            self.assertEqual([each.title for each in channels], [*default_channels(Language(code))])

    def test_message_is_translated_into_each_language(self):
        self.assertEqual(Language("en").translate(GREETING, user="ana"), "Welcome back, ana.")
        self.assertEqual(Language("pt").translate(GREETING, user="ana"), "Que bom ver você de novo, ana!")

    def test_message_without_a_translation_stays_english(self):
        self.assertEqual(Language("pt").translate("no {thing} at all", thing="cat"), "no cat at all")

    def test_braces_in_values_and_in_plain_messages_are_not_placeholders(self):
        self.assertEqual(Language("en").translate(GREETING, user="{x}"), "Welcome back, {x}.")
        self.assertEqual(Language("en").translate("a {b}"), "a {b}")

    def test_count_selects_singular_or_plural(self):
        for code in ("en", "pt"):
            language = Language(code)
            messages = [
                language.count("{number} cat of {who}", "{number} cats of {who}", number, who="bo")
                for number in (1, 2)
            ]
            self.assertEqual(messages, ["1 cat of bo", "2 cats of bo"])

    def test_zero_is_plural_in_portuguese(self):
        zero, two = (Language("pt").count("{number} vote", "{number} votes", number) for number in (0, 2))
        self.assertEqual(zero[1:], two[1:])

    def test_words_that_the_product_reads_back_are_english_or_portuguese(self):
        self.assertEqual([Language(code).of_keywords.code for code in ("en", "es", "pt")], ["en", "en", "pt"])

    def test_user_error_is_english_by_default_and_can_be_translated(self):
        error = UserError(GREETING, user="ana")
        self.assertEqual(str(error), "Welcome back, ana.")
        self.assertEqual(Language("pt").translate_error(error), "Que bom ver você de novo, ana!")
        self.assertEqual(str(UserError("a {b}")), "a {b}")
