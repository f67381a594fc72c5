"""Tests that each translation catalogue has exactly the messages that the code uses."""

import ast
import gettext
import re
import string
from io import BytesIO
from pathlib import Path

from twisted.trial.unittest import SynchronousTestCase

import bulletin
from tools import translations

PAGE = Path(bulletin.__file__).parent / "roles/web/page"


def placeholders(template):
    """Return the sorted names of a format string's placeholders."""
    return sorted({name for _, name, _, _ in string.Formatter().parse(template) if name is not None})


def forms(message):
    """Return a pair of English text and translation for each plural form of a message."""
    if not message.pluralizable:
        return [(message.id, message.string)]
    return list(zip(message.id, message.string, strict=True))


class CatalogueTests(SynchronousTestCase):
    def setUp(self):
        self.catalogues = [
            (path, translations.read_catalogue(path)) for path in translations.catalogue_paths()
        ]
        self.assertTrue(self.catalogues)

    def test_catalogues_have_no_missing_or_unused_messages(self):
        """If this fails, run ``python -m tools.translations`` and translate the new messages."""
        in_code = {message.id for message in translations.extract_messages() if message.id}
        self.assertGreater(len(in_code), 10)
        for path, translated in self.catalogues:
            self.assertEqual({message.id for message in translated if message.id} ^ in_code, set(), path)
            self.assertFalse(translated.obsolete, path)

    def test_every_message_is_translated_with_the_same_placeholders(self):
        for path, translated in self.catalogues:
            for message in translated:
                if not message.id:
                    continue
                self.assertFalse(message.fuzzy, f"{path}: {message.id}")
                for english, translation in forms(message):
                    self.assertTrue(translation, f"{path}: not translated: {english}")
                    self.assertEqual(placeholders(english), placeholders(translation), f"{path}: {english}")

    def test_no_translatable_message_is_inside_an_f_string(self):
        """Before Python 3.12 the extractor does not look inside f-strings, so it would stay untranslated."""
        for path in translations.PACKAGE.rglob("*.py"):
            source = path.read_text()
            if "N_(" not in source:
                continue
            nodes = ast.walk(ast.parse(source))
            texts = [ast.unparse(node) for node in nodes if isinstance(node, ast.JoinedStr)]
            self.assertEqual([text for text in texts if "N_(" in text], [], path)

    def test_compiled_catalogues_are_up_to_date(self):
        """If this fails, run ``python -m tools.translations``."""

        def messages(data):
            catalogued = gettext.GNUTranslations(BytesIO(data))._catalog
            return {key: value for key, value in catalogued.items() if key}

        for path, translated in self.catalogues:
            installed = messages(path.with_suffix(".mo").read_bytes())
            self.assertEqual(installed, messages(translations.compile_catalogue(translated)), path)


class PageTranslationTests(SynchronousTestCase):
    def test_each_page_message_is_defined_once_in_both_languages(self):
        """JavaScript silently keeps the last value of a duplicate key."""
        paths = PAGE / "basics/sentences.js", PAGE / "cluster/cluster.sentences.js"
        for path in paths:
            languages = [
                re.findall(r"^ +(\w+): (?:'(.*)'|`(.*)`|\"(.*)\"),", block, re.MULTILINE)
                for block in re.findall(
                    r"^const [A-Z]+ = \{$(.*?)^\};$", path.read_text(), re.MULTILINE | re.DOTALL
                )
            ]
            english, portuguese = (
                {name: placeholders("".join(text)) for name, *text in found} for found in languages
            )
            self.assertGreater(len(english), 10)
            self.assertEqual(english, portuguese, path)
            self.assertEqual([len(found) for found in languages], [len(english)] * 2, path)
