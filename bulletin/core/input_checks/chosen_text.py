"""Validates the characters of new names, labels and reactions, independently of existing names.

The proposing server applies these rules, and only to what is new, so that stored names keep working.
"""

import re
from itertools import groupby
from typing import Final
from unicodedata import category

from bulletin.core.board.text.lookalikes import imitates, search_form
from bulletin.core.board.text.validation import ANONYMOUS_NAME, ERASED_NAME, is_blank
from bulletin.core.errors import Code, Reason, Refusal, Subject

SHIELD: Final = "\U0001f6e1"
"""The symbol in an administrator's badge, where that can only be text."""

STACKED_MARKS_MAX: Final = 4
"""UTS 39's limit of nonspacing marks on one letter. A taller stack reaches into the lines around it."""

_OVERRIDES: Final = re.compile("[\u202d\u202e]")
"""Matches the characters that show the letters after them in another order."""

LAYOUT_CONTROLS: Final = re.compile("[\u2028-\u202e\u2066-\u2069]")
"""Matches line separators, and the characters that reorder letters or words."""

_BADGE_WORDS: Final = frozenset(
    map(search_form, ("admin", "administrator", "administrador", "administradora"))
)
_TEACHER_BADGE_WORDS: Final = frozenset(map(search_form, ("teacher", "docente")))
_CAP: Final = "\U0001f393"
_STUDENT_EMOJI: Final = re.compile(f"[\U0001f468\U0001f469\U0001f9d1][\U0001f3fb-\U0001f3ff]?\u200d{_CAP}")
_BRACKETED: Final = re.compile(r"[(\[{<（［｛〈-〛⟦⟨«]([^)\]}>）］｝〈-〛⟧⟩»]+)")

_PSEUDONYMS: Final = frozenset(map(search_form, (ANONYMOUS_NAME, "(anonimo)")))
"""The labels of an anonymous asker, in each of the page's languages.

The search form has no accents. One here would load the table of confusable characters in every command.
"""
_BOARD_VOICES: Final = frozenset(
    map(search_form, ("BulletInBoard", "bulletin-admin", "the operator", "quem opera o servidor"))
)
"""The names under which the board speaks: in a test push, and in the audit log."""

_PICTURE: Final = r"[\u2190-\u21ff\u2600-\u2775\u2794-\u27bf\u2b00-\u2bff\U0001f300-\U0001faff]"
_SIGN: Final = (
    r"[\u203c\u2049\u2122\u2139\u2200-\u23ff\u24c2\u25a0-\u25ff\u2934\u2935\u3030\u303d\u3297\u3299"
    r"\U0001f000-\U0001f0ff\U0001f170\U0001f171\U0001f17e\U0001f17f\U0001f18e\U0001f191-\U0001f19a\U0001f201-\U0001f251]"
)
_VARIANT: Final = r"[\ufe0e\ufe0f]?[\U0001f3fb-\U0001f3ff]?\ufe0f?"
_EMOJI: Final = re.compile(
    rf"{_PICTURE}{_VARIANT}(?:\u200d{_PICTURE}{_VARIANT}){{0,3}}"
    rf"|{_SIGN}[\ufe0e\ufe0f]?|[\xa9\xae]\ufe0f|[0-9#*]\ufe0f?\u20e3"
    r"|[\U0001f1e6-\U0001f1ff]{2}|\U0001f3f4[\U000e0061-\U000e007a]{5}\U000e007f"
)
"""Matches one emoji or symbol. It names whole blocks, so that it accepts emojis that are newer than this Python."""


def is_emoji(text: str) -> bool:
    """Return whether a text is one emoji, and so can't spell anything."""
    return _EMOJI.fullmatch(text) is not None


def check_label(text: str, field: str, subject: Subject | None = None) -> Refusal | None:
    """Refuse a topic or a device's name that would be shown backwards."""
    if _OVERRIDES.search(text):
        return Refusal(Code.INVALID_FIELD, field, Reason.CONTROL_CHARACTER, subject=subject)
    return None


def check_name(name: str, field: str, subject: Subject | None = None) -> Refusal | None:
    """Refuse a name or title that is invisible, doesn't read as it is stored, or has an administrator's badge."""
    if is_blank(name):
        return Refusal(Code.INVALID_FIELD, field, Reason.EMPTY, subject=subject)
    if name.isascii() and name.isalnum():
        return None
    if LAYOUT_CONTROLS.search(name) or _tallest_stack(name) > STACKED_MARKS_MAX:
        return Refusal(Code.INVALID_FIELD, field, Reason.CONTROL_CHARACTER, subject=subject)
    if SHIELD in name or _has_in_brackets(name, _BADGE_WORDS):
        return Refusal(Code.RESERVED_NAME, field)
    return None


def imitates_teacher_badge(name: str) -> bool:
    """Return whether a name has the badge's cap, or its word in brackets as a terminal shows it."""
    return _CAP in _STUDENT_EMOJI.sub("", name) or _has_in_brackets(name, _TEACHER_BADGE_WORDS)


def _has_in_brackets(name: str, words: frozenset[str]) -> bool:
    return any(search_form(word) in words for word in _BRACKETED.findall(name))


def _tallest_stack(name: str) -> int:
    runs = groupby(name, lambda character: category(character) in ("Mn", "Me"))
    return max((len(list(run)) for is_mark, run in runs if is_mark), default=0)


def is_board_voice(name: str) -> bool:
    """Return whether the board itself speaks under this name."""
    is_pseudonym = name.startswith("(") and search_form(name) in _PSEUDONYMS
    return name == ERASED_NAME or is_pseudonym or search_form(name) in _BOARD_VOICES


def claims_authority(display_name: str, board_name: str) -> bool:
    """Return whether a display name is only the word in an administrator's badge, or the board's name."""
    return search_form(display_name) in _BADGE_WORDS or imitates(display_name, board_name)
