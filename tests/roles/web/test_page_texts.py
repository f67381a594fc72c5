"""Tests how the page's texts are found, translated and served."""

import re

from twisted.trial.unittest import SynchronousTestCase

from bulletin.i18n import LANGUAGES, Language
from bulletin.roles.web.minify import minify
from bulletin.roles.web.page_texts import find_texts, translate_file
from tests.support.fake_browser import WebTestCase

SCRIPT = r"""
const other = { open: 'Open' };
const say = teamSentenceTable({
  // a comment: 'with (quotes)
  open: 'Open',
  'state: open': 'a thread|Open',
  long: 'It’s (very) ' +
    "long: isn't \"it\"?",
  replies: ['{number} reply', '{number} replies'],
}, { open: 'https://example.org' });
say('open', { name: 'Open' });
"""


class TextTests(SynchronousTestCase):
    def test_only_the_values_of_tables_are_found_in_a_source_and_in_a_bundle(self):
        for script in SCRIPT, minify(SCRIPT):
            self.assertEqual(
                [(text.context, *text.forms) for text in find_texts("/a.js", script)],
                [
                    ("", "Open"),
                    ("a thread", "Open"),
                    ("", 'It’s (very) long: isn\'t "it"?'),
                    ("", "{number} reply", "{number} replies"),
                    ("", "https://example.org"),
                ],
            )

    def test_contexts_and_plurals_are_translated_and_unknown_texts_stay(self):
        portuguese = Language("pt")
        translated = translate_file("/a.js", SCRIPT, portuguese)
        plain, of_thread = portuguese.look_up("Open"), portuguese.look_up("Open", "a thread")
        self.assertEqual(len({"Open", plain, of_thread}), 3)
        for text in plain, of_thread, *portuguese.plural_forms("{number} reply", "{number} replies"):
            self.assertEqual(translated.count(f'"{text}"'), 1, text)
        self.assertEqual((translated.count("'Open'"), translated.count("(very)")), (2, 1))
        self.assertEqual(translate_file("/a.js", SCRIPT, Language()), SCRIPT)

    def test_plural_without_a_translation_keeps_the_english_rule(self):
        script = "sentenceTable({ cats: ['a cat', '{number} cats'] })"
        self.assertEqual(translate_file("/a.js", script, Language("pt")), script)


class ServingTests(WebTestCase):
    def page(self, accepted):
        """Return the page's language, and the path of its script."""
        response = self.request("/", Accept_Language=accepted)
        self.assertRegex(response.head.lower(), "vary: .*accept-language")
        html = response.body.decode()
        return re.search('<html .*lang="(.*?)"', html)[1], re.search('"module" src="(.*?)"', html)[1]

    def test_chosen_language_outranks_the_browsers_unless_it_is_unknown(self):
        for chosen, expected in ("es", "es"), ("en", "en"), ("qq", "pt-BR"), ("", "pt-BR"):
            page = self.request("/", Accept_Language="pt", Cookie=f"a=b; bulletin-language={chosen}")
            self.assertIn(f'lang="{expected}"', page.body.decode())

    def test_language_is_the_known_one_with_the_highest_weight(self):
        for accepted, expected in {
            "pt;q=0,en": "en",
            "pt;q=0.000": "en",
            "qq-CA, qq;q=0.9, ES-mx;q=0.8, en;q=0.7": "es",
            "en;q=0.5, pt-PT ; Q=0.6": "pt-BR",
            "es,pt": "es",
            "est, ptx, *": "en",
            "pt;q=x,;;,": "pt-BR",
            "": "en",
        }.items():
            self.assertEqual(self.page(accepted)[0], expected, accepted)

    def test_path_of_a_script_decides_its_language_and_it_has_only_that_one(self):
        greetings = {code: Language(code).look_up("Choose a name to start chatting.") for code in LANGUAGES}
        for code in "en", "es", "pt":
            response = self.request(f"/{self.page(code)[1]}", Accept_Language="pt")
            self.assertIn("immutable", response.head)
            found = {text for text in greetings.values() if text.encode() in response.body}
            self.assertEqual(found, {greetings[code]})

    def test_script_of_another_version_follows_the_browser_and_is_revalidated(self):
        _, path = self.page("es")
        stale = self.request(re.sub(r"assets/\w+", "/assets/" + "0" * 16, path), Accept_Language="es")
        self.assertEqual((stale.body, "no-cache" in stale.head), (self.request(f"/{path}").body, True))

    def test_page_in_one_language_is_not_revalidated_for_another(self):
        tag = re.search("(?i)etag: (.*)", self.request("/", Accept_Language="es").head)[1].strip()
        statuses = [
            self.request("/", Accept_Language=each, If_None_Match=tag).status for each in ("es", "pt")
        ]
        self.assertEqual(statuses, [304, 200])
