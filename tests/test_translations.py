"""Tests that the catalogues fit the messages in the code and in the web UI."""

import gettext
import re
import string
from collections import Counter
from functools import cache
from io import BytesIO

from twisted.trial.unittest import SynchronousTestCase

from tools import translations

RENEW = "run: python -m tools.translations"


@cache
def catalogues():
    return {path: translations.read_catalogue(path) for path in translations.catalogue_paths()}


def portuguese():
    return catalogues()[translations.catalogue_path(translations.COMPLETE_LOCALE)]


def messages_of(catalogue):
    return [message for message in catalogue if message.id]


def placeholders(template):
    """Return a format string's placeholders, each with its conversion and its format."""
    return {field[1:] for field in string.Formatter().parse(template) if field[1] is not None}


class CatalogueTests(SynchronousTestCase):
    def test_portuguese_has_exactly_the_messages_of_the_code(self):
        in_code, translated = (
            {(message.context, message.id) for message in messages_of(each)}
            for each in (translations.extract_messages(), portuguese())
        )
        self.assertGreater(len(in_code), 10)
        self.assertEqual(translated ^ in_code, set(), RENEW)
        self.assertFalse(portuguese().obsolete, RENEW)

    def test_portuguese_is_complete(self):
        missing = [each.id for each in messages_of(portuguese()) if not translations.is_translated(each)]
        self.assertEqual(missing, [])

    def test_every_translation_has_the_placeholders_of_its_message(self):
        """A plural form may lack what the English singular lacks, as in "A class needs a teacher"."""
        for path, catalogue in catalogues().items():
            for message in filter(translations.is_translated, messages_of(catalogue)):
                english, forms = (
                    (message.id, message.string) if message.pluralizable else ([message.id], [message.string])
                )
                where = f"{path}: {message.id}"
                self.assertEqual(placeholders(forms[-1]), placeholders(english[-1]), where)
                for form in forms:
                    self.assertLessEqual(placeholders(english[0]), placeholders(form), where)
                    self.assertLessEqual(placeholders(form), placeholders(english[-1]), where)
                    # The page would take what precedes a bar for a context.
                    self.assertEqual("|" in form, "|" in english[-1], where)

    def test_every_plural_of_the_page_shows_the_value_that_chooses_its_form(self):
        """With another name, such as ``count``, the page would silently use the plural for 1."""
        plurals = [text.forms[1] for _, text in translations.page_texts() if len(text.forms) > 1]
        self.assertTrue(plurals)
        self.assertEqual([each for each in plurals if "{number}" not in each], [])

    def test_error_replies_have_the_portuguese_of_the_catalogue(self):
        expected = translations.render_wire_portuguese(portuguese())
        self.assertTrue(translations.WIRE_PORTUGUESE.read_text() == expected, RENEW)

    def test_compiled_catalogues_are_up_to_date(self):
        def messages(data):
            catalogued = gettext.GNUTranslations(BytesIO(data))._catalog
            return {key: value for key, value in catalogued.items() if key}

        for path, catalogue in catalogues().items():
            installed = messages(path.with_suffix(".mo").read_bytes())
            self.assertTrue(installed == messages(translations.compile_catalogue(catalogue)), RENEW)

    def test_plural_without_a_translation_keeps_the_english_rule(self):
        catalogue = translations.new_catalogue("ja")  # it has only one form
        catalogue.add(("post", "posts"), ("",))
        compiled = gettext.GNUTranslations(BytesIO(translations.compile_catalogue(catalogue)))
        self.assertEqual([compiled.ngettext("post", "posts", number) for number in (1, 2)], ["post", "posts"])

    def test_no_catalogue_is_begun_for_a_known_language_or_a_mistyped_one(self):
        """An empty catalogue for Mexico would take the place of all Spanish."""
        self.patch(translations, "save_catalogue", lambda path, _: self.fail(f"{path} was written"))
        for locale in "es_MX", "pt", "en_GB", "qq", "qq-CA", "--help":
            self.assertRaises(SystemExit, translations.main, [locale])

    def test_no_untyped_table_of_the_page_repeats_a_key(self):
        """JavaScript silently keeps the last value. ESLint checks the other tables."""
        for name in "basics/sentences.js", "cluster/cluster.sentences.js":
            keys = Counter(re.findall(r"^  (\w+): ", (translations.PAGE / name).read_text(), re.MULTILINE))
            self.assertGreater(len(keys), 10)
            self.assertEqual([key for key, count in keys.items() if count > 1], [], name)
