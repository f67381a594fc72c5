"""Repairs text that was copied from a PDF, and marks what can't be repaired.

If a font has no Unicode table, a viewer copies each glyph's position in the font. The same position means
different things in different fonts: 0x1C is ``fi`` in TeX's text fonts, and ``≪`` in its symbol font.
So a character is repaired only where its context tells the font.

The page has the same rules in ``model/pasting/repair.js``. Both are tested against
``tests/support/pasting_cases.json``.
"""

import re
import unicodedata
from typing import Final

MARK: Final = "\ufffd"
"""Stands for a character that could not be repaired."""

LOOSE_ACCENT: Final = re.compile(" [´ˆ˜](?![^ \n])")
"""Matches an accent that the viewer has moved away from its letter, often by several words."""

_CODE_BLOCK: Final = re.compile(r"(`{3,9}).*?(\1|\Z)", re.DOTALL)
_CODE_OR_PROSE: Final = re.compile(rf"{_CODE_BLOCK.pattern}|.+?(?=```|\Z)", re.DOTALL)
_REFUSED: Final = re.compile("[\x00-\x08\x0b\x0c\x0e-\x1f\x7f-\x9f\ud800-\udfff]")
_COLOUR: Final = re.compile(r"\x1b\[[0-9;]*[mK]")
_BREAK: Final = re.compile(r"(\n\n)\f(?!\f|\n\f)|([^ \n\v\f] ?)[\v\f\x85](?=[A-ZÀ-Ý][a-zß-ÿ ])|([.:;!?])\v")
"""Matches a page break, or a slide's line break. Elsewhere, these codes may be Greek letters or bars."""
_BULLET: Final = re.compile("^( *)[\x88\uf0a7\uf0b7](?=[ \t])", re.MULTILINE)

_SYMBOL_FONT: Final = (
    " !∀#∃%&∋()∗+,−./0123456789:;<=>?≅ΑΒΧΔΕΦΓΗΙϑΚΛΜΝΟΠΘΡΣΤΥςΩΞΨΖ[∴]⊥_‾αβχδεφγηιϕκλμνοπθρστυϖωξψζ{|}∼"
    + MARK * 33
    + "€ϒ′≤⁄∞ƒ♣♦♥♠↔←↑→↓°±″≥×∝∂•÷≠≡≈…⏐⎯↵ℵℑℜ℘⊗⊕∅∩∪⊃⊇⊄⊂⊆∈∉∠∇®©™∏√⋅¬∧∨⇔⇐⇑⇒⇓◊⟨®©™∑⎛⎜⎝⎡⎢⎣⎧⎨⎩⎪\ufffd⟩∫⌠⎮⌡⎞⎟⎠⎤⎥⎦⎫⎬⎭"
)
"""The Symbol font's characters from position 0x20 on. Viewers copy them as U+F020 and up."""
_SYMBOLS: Final = dict(enumerate(_SYMBOL_FONT, 0xF020))
_SYMBOL_OPERATOR: Final = re.compile("[\uf02b\uf02d\uf03d]")
"""Matches the Symbol font's plus, minus and equals. Without them, the font could be Wingdings."""
_UNAMBIGUOUS: Final = {
    **dict(enumerate("⎛⎜⎝⎡⎢⎣⎧⎨⎩⎪⎮⎞⎟⎠⎤⎥⎦⎫⎬⎭", 0xF8EB)),
    **dict(enumerate(("ff", "fi", "fl", "ffi", "ffl", "st", "st"), 0xFB00)),
    0xFFFE: "-\n",  # PDFium's code for a hyphen at the end of a line
}

_BRACKETS: Final = ("\x00\x01()", "\x02\x03[]", "\x10\x11()", "\x12\x13()", "\x14\x15[]", "\x1a\x1b{}")
"""The codes of TeX's large brackets, each pair followed by its meaning."""

_LIGATURES: Final = str.maketrans({"\x1b": "ff", "\x1c": "fi", "\x1d": "fl", "\x1e": "ffi", "\x1f": "ffl"})
_WORD: Final = re.compile("[a-zA-ZÀ-ÖØ-öø-ÿ\x1b-\x1f]+")
_NO_LIGATURE: Final = re.compile(
    "(?:^|[^aeiouyAEIOU])[\x1b\x1e\x1f]|[\x1d\x1f](?![aeiouyà-ü])|.[A-Z]|[\x1b-\x1f]{2}"
)
"""Matches where a ligature would give no word. TeX's Greek letters have the same codes."""
_LONG_WORD_WITH_FI: Final = re.compile("[a-z]{2}\x1c[a-z]{2}|\x1c[a-z]{4}")
"""Matches a word that shows the font to be T1, since no formula looks like it."""
_QUOTATION: Final = re.compile("\x10([a-zA-ZÀ-ÿ]{2}[^\x10\x11]*)\x11")

_COMBINING: Final = dict(zip("´ˆ˜¨¸", "\u0301\u0302\u0303\u0308\u0327", strict=True))
_SPLIT_ACCENT_SIGN: Final = re.compile(
    "¸c|c¸|¸C|C¸|´ı|ı\u0301|[a-zA-Z](?:˜[aon]|ˆ[aeo])|(?:^| )´e |(?![dlDLO])[a-zA-Z]´[aeou]", re.MULTILINE
)
"""Matches what nobody types. People do type an acute accent as an apostrophe or a quotation mark."""
_ACCENT_FIRST: Final = re.compile("([´ˆ¨](?=[aeıouAEIOU])|˜(?=[aonAON])|¸(?=[cC]))(.)")
_GRAVE: Final = re.compile(r"(`[^` \n](?:[^`\n]*[^` \n])?`)|`a(?=s?(?:[ \n]|\Z)|qu[ei]l)|[a-z]`[aeou]")
"""Matches inline code, or else a grave accent in a crasis or inside a word."""
_LATE_TILDE: Final = re.compile("(a(?=o˜)|o(?=es˜))(o|es)˜")
"""Matches a tilde that was copied after its syllable, as in ``nao˜``."""
_DECOMPOSED: Final = re.compile("[a-zA-Zı][\u0300-\u0327]")


def repair(text: str, before: str = "") -> str:
    """Return a pasted text in a form that the board accepts. Code blocks only get marks.

    :param before: the input before the cursor, which may end inside a code block.
    """
    fence = "".join(opening for opening, closing in _CODE_BLOCK.findall(before) if not closing)
    opening = fence and f"{fence}\n"
    text = opening + _COLOUR.sub("", re.sub("\r\n?", "\n", text))
    text = _CODE_OR_PROSE.sub(lambda found: found[0] if found[1] else _repair_prose(found[0]), text)
    return _REFUSED.sub(MARK, text.removeprefix(opening))


def _repair_prose(text: str) -> str:
    text = _BREAK.sub(lambda found: found[1] or f"{found[2] or found[3]}\n", text)
    text = _BULLET.sub(r"\1•", text).translate(_UNAMBIGUOUS)
    text = text.translate(_SYMBOLS if _SYMBOL_OPERATOR.search(text) else dict.fromkeys(_SYMBOLS, MARK))
    return _repair_brackets(_repair_ligatures(_repair_accents(text)))


def _repair_accents(text: str) -> str:
    if not _SPLIT_ACCENT_SIGN.search(text):
        return text
    text = re.sub("([cC])¸(?![cC])(?: (?=˜[aoAO]))?", "\\1\u0327", text)
    text = _ACCENT_FIRST.sub(lambda found: found[2] + _COMBINING[found[1]], text)
    text = _LATE_TILDE.sub("\\1\u0303\\2", text)
    text = _GRAVE.sub(lambda found: found[1] or found[0].replace("`", "") + "\u0300", text)
    return _DECOMPOSED.sub(lambda found: unicodedata.normalize("NFC", found[0].replace("ı", "i")), text)


def _repair_ligatures(text: str) -> str:
    """Repair the ligatures and quotation marks of TeX's T1 fonts. A short word alone could be a formula."""
    is_t1 = _LONG_WORD_WITH_FI.search(text)
    length_min = 3 if is_t1 else 5

    def repair_word(found: re.Match[str]) -> str:
        word = found[0]
        return word if len(word) < length_min or _NO_LIGATURE.search(word) else word.translate(_LIGATURES)

    text = _WORD.sub(repair_word, text)
    return _QUOTATION.sub(r"“\1”", text) if is_t1 else text


def _repair_brackets(text: str) -> str:
    """Repair large brackets, whose codes also stand for relations such as ``≤`` and ``≥``.

    Brackets come in pairs. They are off the baseline, so a viewer begins a new line for most of them.
    """
    for opening, closing, left, right in map(tuple, _BRACKETS):
        is_relation = re.search(f"[a-zA-Z0-9] [{opening}{closing}] [a-zA-Z0-9]", text)
        is_apart = re.search(f"^{opening}(?![a-zA-Z]{{2}})|{opening}$", text, re.MULTILINE)
        if is_apart and not is_relation and text.count(opening) == text.count(closing):
            text = text.replace(opening, left).replace(closing, right)
    return text
