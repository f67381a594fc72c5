"""Tests of which names look alike, and of what a new name or reaction may consist of."""

import string
from itertools import combinations

from hypothesis import strategies as st
from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.board.text.confusables import load_prototypes, skeleton
from bulletin.core.board.text.lookalikes import LookalikeIndex, imitates
from bulletin.core.formatting.names import delimited
from bulletin.core.input_checks.chosen_text import check_name, is_emoji
from tests.support.properties import given, settings

COMMON_NAMES = [
    "Lara",
    "Iara",
    "Ana",
    "Ane",
    "Lia",
    "Lila",
    "Ilan",
    "Alan",
    "Ian",
    "Lan",
    "Ivo",
    "Léo",
    "Luís",
    "Luiz",
    "Inês",
    "Irene",
    "Márcia",
    "Márcio",
    "João",
    "Joana",
    "Zoë",
    "Søren",
    "Łukasz",
    "Işıl",
    "Ömer",
    "Thủy",
    "Thúy",
    "Thùy",
    "Hương",
    "Hường",
    "Nguyễn",
    "Nguyên",
    "Dũng",
    "Dưỡng",
    "Hà",
    "Hạ",
    "Đức",
    "रानी",
    "रीना",
    "रेनू",
    "राम",
    "रमा",
    "रोमा",
    "सीमा",
    "सोम",
    "कमल",
    "कमला",
    "কমল",
    "রানী",
    "রিনা",
    "ராணி",
    "ரீனா",
    "Иван",
    "Инна",
    "Нина",
    "Анна",
    "Яна",
    "Вера",
    "Ольга",
    "Олег",
    "Юлия",
    "Илья",
    "Ігор",
    "Νίκος",
    "Νίκη",
    "Μαρία",
    "Ελένη",
    "Γιάννης",
    "محمد",
    "محمود",
    "أحمد",
    "حمد",
    "علي",
    "عمر",
    "حسن",
    "حسين",
    "فاطمة",
    "سارة",
    "דוד",
    "דן",
    "דנה",
    "שרה",
    "רות",
    "יעל",
    "נועה",
    "李伟",
    "李娜",
    "王芳",
    "王方",
    "张伟",
    "さくら",
    "かな",
    "がな",
    "ゆき",
    "ユキ",
    "민준",
    "민서",
    "서연",
    "서윤",
    "지우",
    "지후",
    "สมชาย",
    "สมหมาย",
    "น้ำ",
    "นำ",
    "ฝน",
]

IMITATIONS = {
    "Márcia": ("Marcia", "MÁRCIA", "marcia", "Ma\u0301rcia", "Ma\u0301\u0301rcia", "M\u0430\u0301rcia", "Már\u03f2ia", "rnárcia"),
    "Paulo": ("PauIo", "pauIo", "Pau1o", "Pau|o", "Paul0", "P\u0251ulo", "\U0001d5afaulo", "Ｐａｕｌｏ", "Pa\U000e0041ulo"),
    "ana": ("\u0391\u039d\u0391", "\u0410N\u0410", "ana\u200b", "a\u00adna", "A.N.A.", "Ána", "ana ⭐"),
    "lara": ("Iara", "\u0406ara"),
    "Вера": ("Bepa", "вера", "ВЕРА"),
    "Thủy": ("Thuy",),
    "Łukasz": ("Lukasz",),
    "مُحَمَّد": ("محمد",),
    "רות": ("ר\u200fות",),
    "रानी": ("रा\u200dनी",),
}  # fmt: skip

LETTERS = st.text("aAiIlL10Oomrn áÁ.\u0430\u0406\u039d\u03bd\u0301\u200bｌ", min_size=1, max_size=3)


class LookalikeTests(SynchronousTestCase):
    def test_common_names_in_many_scripts_are_distinct_and_allowed(self):
        self.assertEqual([pair for pair in combinations(COMMON_NAMES, 2) if imitates(*pair)], [])
        self.assertEqual(
            [name for name in COMMON_NAMES if check_name(name, "user") or delimited(name) != name], []
        )

    def test_imitations_are_found(self):
        for original, imitations in IMITATIONS.items():
            index = LookalikeIndex()
            index.add(original, "owner")
            for name in imitations:
                self.assertIn((original, "owner"), list(index.imitated_by(name)), ascii(name))
            index.remove(original, "owner")
            self.assertEqual(list(index.imitated_by(original)), [])

    @settings(max_examples=300)
    @given(st.lists(LETTERS, max_size=30, unique=True), LETTERS)
    def test_index_finds_what_a_scan_finds(self, names, new):
        index = LookalikeIndex()
        for name in names:
            index.add(name, name)
        self.assertEqual(
            {each.text for each in index.imitated_by(new)}, {each for each in names if imitates(new, each)}
        )

    def test_shortcut_for_ascii_agrees_with_the_table(self):
        for character in string.ascii_letters + string.digits + string.punctuation:
            self.assertEqual(skeleton(f"{character}中"), f"{skeleton(character)}中")
            prototype = character.translate(load_prototypes())
            self.assertEqual(skeleton(character), skeleton(prototype))


class EmojiTests(SynchronousTestCase):
    def test_composed_emojis_are_accepted(self):
        scotland = "\U0001f3f4\U000e0067\U000e0062\U000e0073\U000e0063\U000e0074\U000e007f"
        for emoji in (
            "👍",
            "👍🏽",
            "❤",
            "❤️",
            "❤️‍🔥",
            "👩‍👩‍👧‍👦",
            "🧑🏿‍🤝‍🧑🏻",
            "🏳️‍🌈",
            "🙂‍↔️",
            "🇧🇷",
            "1️⃣",
            "‼️",
            "⏰",
            "🆗",
            "✓",
            "©️",
            scotland,
        ):
            self.assertTrue(is_emoji(emoji), ascii(emoji))

    def test_text_is_no_emoji(self):
        for text in (
            "no_exam✔",
            "👍\u202e",
            "\u202e",
            "考试取消",
            "好",
            "ＮＯ",
            "👍👍",
            "🇳\u200d🇴",
            "Ⓝ",
            "🅽\u200d🅾",
            "\u200b",
            "\ufe0f",
        ):
            self.assertFalse(is_emoji(text), ascii(text))
