"""Whether every sentence of the code is in every catalogue, and none that is not."""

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


def places(sentence):
    """The names of a sentence's places."""
    return sorted({name for _, name, _, _ in string.Formatter().parse(sentence) if name is not None})


def forms(message):
    """Pairs: an English form, and a translated one."""
    if not message.pluralizable:
        return [(message.id, message.string)]
    return list(zip(message.id, message.string, strict=True))


class Catalogues(SynchronousTestCase):
    def setUp(self):
        self.catalogues = [(path, translations.read(path)) for path in translations.files()]
        self.assertTrue(self.catalogues)

    def test_nothing_lacks_and_nothing_is_unused(self):
        """If this fails: ``python -m tools.translations``, then translate."""
        said = {message.id for message in translations.sentences() if message.id}
        self.assertGreater(len(said), 10)
        for path, translated in self.catalogues:
            self.assertEqual({message.id for message in translated if message.id} ^ said, set(), path)
            self.assertFalse(translated.obsolete, path)

    def test_everything_is_translated_with_the_same_places(self):
        for path, translated in self.catalogues:
            for message in translated:
                if not message.id:
                    continue
                self.assertFalse(message.fuzzy, f"{path}: {message.id}")
                for english, other in forms(message):
                    self.assertTrue(other, f"{path}: not translated: {english}")
                    self.assertEqual(places(english), places(other), f"{path}: {english}")

    def test_no_sentence_is_in_an_f_string(self):
        """There the extractor doesn't find it before Python 3.12, so nobody would translate it."""
        for path in translations.PACKAGE.rglob("*.py"):
            nodes = ast.walk(ast.parse(path.read_text()))
            texts = [ast.unparse(node) for node in nodes if isinstance(node, ast.JoinedStr)]
            self.assertEqual([text for text in texts if "N_(" in text], [], path)

    def test_the_compiled_form_is_of_today(self):
        """If this fails: ``python -m tools.translations``."""

        def messages(data):
            catalogued = gettext.GNUTranslations(BytesIO(data))._catalog
            return {key: value for key, value in catalogued.items() if key}

        for path, translated in self.catalogues:
            installed = messages(path.with_suffix(".mo").read_bytes())
            self.assertEqual(installed, messages(translations.compiled(translated)), path)


class PageSentences(SynchronousTestCase):
    def test_each_sentence_stands_once_in_both_languages(self):
        """JavaScript takes the last of two values of one name, and says nothing."""
        for path in sorted(PAGE.glob("*sentences.js")):
            languages = [
                re.findall(r"^ +(\w+): (?:'(.*)'|`(.*)`|\"(.*)\"),", block, re.MULTILINE)
                for block in re.findall(
                    r"^const [A-Z]+ = \{$(.*?)^\};$", path.read_text(), re.MULTILINE | re.DOTALL
                )
            ]
            english, portuguese = (
                {name: places("".join(text)) for name, *text in found} for found in languages
            )
            self.assertGreater(len(english), 10)
            self.assertEqual(english, portuguese, path)
            self.assertEqual([len(found) for found in languages], [len(english)] * 2, path)
