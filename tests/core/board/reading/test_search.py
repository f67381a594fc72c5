"""Tests for splitting texts into words, and for matching queries against them."""

from hypothesis import strategies as some
from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.board.reading.search import QUERY_WORDS_MAX, parse_phrases, split_words, text_matches
from tests.support.properties import given, settings


class WordsTests(SynchronousTestCase):
    def test_words_ignore_accents_case_and_punctuation(self):
        for text, words in {
            "Reunião às 15h, São-Paulo!": "reuniao as 15h sao paulo",
            "reunia\u0303o": "reuniao",
            "Straße STRASSE": "strasse strasse",
            "Łódź Søren İstanbul ısı": "lodz soren istanbul isi",
            "@ana #geral https://example.com/a_b?x=1": "ana geral https example com a b x 1",
            "ﬁm ½ ² Ⅷ 𝓗𝓮𝓵𝓵𝓸": "fim 1 2 2 viii hello",
            "co\u00adoperar e\u200bu\tvocê\u3000nós": "cooperar e u voce nos",
            "Ёлка ΣΊΣΥΦΟΣ": "елка σισυφοσ",
            "\u0301 \ufe0f \u200b ...": "",
        }.items():
            self.assertEqual(split_words(text), words.split(), text)

    def test_an_emoji_does_not_change_how_the_rest_of_a_text_is_split(self):
        for text in (f"a{chr(code)}b" for code in range(0x180)):
            self.assertEqual([*split_words(text), "😀"], split_words(f"{text} 😀"))

    def test_cjk_text_and_emoji_are_split_into_single_characters(self):
        for text, words in {
            "明天开会": "明 天 开 会",
            "カフェへ行く": "カ フ ェ へ 行 く",
            "bom👩‍💻dia 👍🏽❤️": "bom 👩 💻 dia 👍 ❤",
            "1️⃣": "1",
        }.items():
            self.assertEqual(split_words(text), words.split(), text)

    def test_hindi_vowel_signs_are_kept(self):
        """Without their vowel signs, these four words would be identical."""
        self.assertEqual(len({tuple(split_words(word)) for word in ("कि", "का", "के", "क")}), 4)

    def test_text_with_many_accents_is_split_quickly(self):
        """Normalising this text as a whole would take seconds."""
        self.assertEqual(split_words("a" + "\u0301\u0316" * 16_000), ["a"])

    def test_only_an_overlong_word_is_truncated(self):
        for letter in "aж":
            longest = letter * 64
            for word in (longest, longest + letter):
                self.assertEqual(split_words(f"{word} {word}."), [longest, longest])

    @given(some.text())
    def test_words_contain_only_characters_that_sqlite_treats_as_letters(self, text):
        words = split_words(text)
        self.assertEqual(split_words(" ".join(words)), words)
        for character in "".join(words):
            self.assertTrue(character.isalnum() or not character.isascii(), ascii(text))


class MatchTests(SynchronousTestCase):
    def matches(self, query, text):
        return text_matches(parse_phrases(query), text)

    def test_every_query_term_must_match_a_word_or_prefix(self):
        text = "Reunião de sexta-feira: tragam os relatórios"
        for query in (
            "reuniao",
            "RELAT reuni",
            "sexta-feira",
            "sexta fei",
            "feira, de",
            '"de sexta"',
            '"de sex',
            "de de",
        ):
            self.assertTrue(self.matches(query, text), query)
        for query in ("uniao", "reuniao sabado", '"sexta de"', '"de sex"', "de-feira", "t", "", "?!", '""'):
            self.assertFalse(self.matches(query, text), query)

    def test_any_style_of_quotation_marks_makes_a_phrase(self):
        for query in ("“bom dia”", "„bom dia“", "«bom dia»", '"bom dia"', '"bom dia'):
            self.assertTrue(self.matches(query, "um bom dia a todos"), query)
            self.assertFalse(self.matches(query, "dia bom"), query)

    def test_cjk_characters_must_match_in_order(self):
        self.assertTrue(self.matches("开会", "明天开会"))
        self.assertFalse(self.matches("会开", "明天开会"))

    def test_long_query_is_deduplicated_and_truncated(self):
        self.assertEqual(sum(len(phrase.words) for phrase in parse_phrases("a b-c " * 1000)), 3)
        many = " ".join(f"w{number}" for number in range(1000))
        self.assertEqual(sum(len(phrase.words) for phrase in parse_phrases(many)), QUERY_WORDS_MAX)

    @settings(max_examples=200)
    @given(some.text())
    def test_text_used_as_a_query_matches_itself_if_it_has_words(self, text):
        self.assertEqual(self.matches(text, text), bool(split_words(text)))
