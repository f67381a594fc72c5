"""Maps a cell's `keyword` to an enrolment status."""

import re
from collections import Counter
from collections.abc import Mapping
from enum import Enum, IntEnum, auto
from typing import Final

from bulletin.core.class_lists.headings import STATUS_HINT, Column
from bulletin.core.class_lists.languages import any_language


class Status(IntEnum):
    """The meaning of a row's status. Of a row's several columns, the highest counts."""

    ACTIVE = 0
    PENDING = 1
    """Neither in the class nor out of it, as on a waiting list."""
    UNKNOWN = 2
    LEFT = 3
    """Has left a class, or has left for a while."""
    LEFT_SCHOOL = 4


class Scope(Enum):
    """The scope of a status column. "Cancelado" ends a class or a degree, depending on this."""

    CLASS = auto()
    SCHOOL = auto()
    UNSTATED = auto()
    LOGIN = auto()
    """A flag, such as Moodle's ``suspended``."""


Meanings = Mapping[Status, str]
"""A regular expression for the keywords of each status. The first that matches counts."""

_PREFIX: Final = any_language(lambda each: each.statuses.prefix)
_GRADE: Final = any_language(lambda each: each.statuses.grade)
_ACTIVE: Final = f"{_GRADE}|" + any_language(lambda each: each.statuses.active)
_PENDING: Final = any_language(lambda each: each.statuses.pending)
_LEFT_CLASS_OR_PAUSED: Final = any_language(lambda each: each.statuses.left_class)
_LEFT_CLASS_OR_SCHOOL: Final = any_language(lambda each: each.statuses.left_class_or_school)
_USUALLY_LEFT_SCHOOL: Final = any_language(lambda each: each.statuses.usually_left_school)
_LEFT_SCHOOL: Final = any_language(lambda each: each.statuses.left_school)
_HINT_IN_HEADING: Final = re.compile(STATUS_HINT)
_OF_CLASS: Final = any_language(lambda each: each.hints.class_status)
_OF_SCHOOL: Final = any_language(lambda each: each.hints.school_status)
_EVERYDAY_WORDS: Final = re.compile(any_language(lambda each: each.statuses.everyday))
"""These also describe homework, fees or kinds of courses, so they alone don't make a column a status."""


def _vocabulary(*left_school: str) -> Meanings:
    return {
        Status.ACTIVE: _ACTIVE,
        Status.PENDING: _PENDING,
        Status.LEFT_SCHOOL: "|".join(left_school),
        Status.LEFT: f"{_LEFT_CLASS_OR_PAUSED}|{_LEFT_CLASS_OR_SCHOOL}|{_USUALLY_LEFT_SCHOOL}",
    }


WORDS_BY_SCOPE: Final = {
    Scope.CLASS: _vocabulary(_LEFT_SCHOOL),
    Scope.UNSTATED: _vocabulary(_LEFT_SCHOOL, _USUALLY_LEFT_SCHOOL),
    Scope.SCHOOL: _vocabulary(_LEFT_SCHOOL, _USUALLY_LEFT_SCHOOL, _LEFT_CLASS_OR_SCHOOL),
}

YES: Final = "1|" + any_language(lambda each: each.statuses.yes)
NO: Final = "0|" + any_language(lambda each: each.statuses.no)
FLAG_WORDS: Final[Mapping[Column | None, Meanings]] = {
    Column.IS_ACTIVE: {Status.ACTIVE: YES, Status.LEFT: NO},
    Column.IS_SUSPENDED: {Status.ACTIVE: NO, Status.LEFT: YES},
    Column.IS_DELETED: {Status.ACTIVE: NO, Status.LEFT_SCHOOL: YES},
    Column.OPERATION: WORDS_BY_SCOPE[Scope.CLASS],
}


def scope_of(heading: str) -> Scope:
    """Return what a status column is about, by its heading's keyword."""
    if re.search(_OF_CLASS, heading):
        return Scope.CLASS
    return Scope.SCHOOL if re.search(_OF_SCHOOL, heading) else Scope.UNSTATED


def meaning(word: str, vocabulary: Meanings = WORDS_BY_SCOPE[Scope.UNSTATED]) -> Status:
    """Return the status that a keyword means. "Matrícula trancada" is the same as "trancada"."""
    found = (status for status, words in vocabulary.items() if re.fullmatch(f"{_PREFIX}?({words})", word))
    return next(found, Status.UNKNOWN)


def is_ordinary(word: str) -> bool:
    """Return whether a status, such as "regular", is as likely to name a kind of course."""
    return bool(_EVERYDAY_WORDS.fullmatch(word)) and meaning(word) is Status.ACTIVE


def says_absent(word: str) -> bool:
    """Return whether a word gives no access under any heading, as "withdrawn" does, unlike "completed"."""
    return meaning(word) not in (Status.ACTIVE, Status.UNKNOWN) and not _EVERYDAY_WORDS.fullmatch(word)


def _known(words: Counter[str]) -> list[str]:
    return [word for word in words if meaning(word) is not Status.UNKNOWN]


def is_likely_status(heading: str, words: Counter[str]) -> bool:
    """Return whether a column with an unknown heading is probably a status, given its cells' keywords."""
    known = _known(words)
    if all(_EVERYDAY_WORDS.fullmatch(word) or re.fullmatch(_GRADE, word) for word in known):
        return False
    is_mostly_known = 2 * len(known) >= len(words) or 2 * sum(words[word] for word in known) >= words.total()
    return is_mostly_known or bool(_HINT_IN_HEADING.search(heading))


def may_be_status(heading: str, words: Counter[str]) -> bool:
    """Like `is_likely_status`, but any hint is enough."""
    known = _known(words)
    if _HINT_IN_HEADING.search(heading) or not all(map(_EVERYDAY_WORDS.fullmatch, known)):
        return True
    # "Regular" beside "Concluído", or "Sim" beside "Não" under "Formado"
    return len(words) > 1 and (bool(known) or meaning(heading) is not Status.UNKNOWN)
