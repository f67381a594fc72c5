"""The options that explain a table's headings, words and lines, such as ``--columns`` and ``--map``."""

from collections.abc import Mapping
from typing import Final, NamedTuple

from bulletin.core.board.settings import MEMBER, MODERATOR, OWNER
from bulletin.core.class_lists.headings import Column
from bulletin.core.class_lists.roles import OUTSIDER
from bulletin.core.class_lists.rows import keyword
from bulletin.core.class_lists.status import Status
from bulletin.core.errors import N_
from bulletin.runtime.errors import UsageError
from bulletin.runtime.option_types import Option, OptionType, integer
from bulletin.system import SYSTEM

_NAMEABLE: Final = {Column.SPACE, Column.USER, Column.ROLE, Column.STATUS, Column.END}
ROLES: Final = {"owner": OWNER, "moderator": MODERATOR, "member": MEMBER, "none": OUTSIDER}
_STATUSES: Final = {
    "active": Status.ACTIVE,
    "pending": Status.PENDING,
    "left": Status.LEFT,
    "left-school": Status.LEFT_SCHOOL,
}

ALL_GROUPS: Final = ":all:"
"""In ``--only``, every group under a heading, except those that a known word leaves out."""


class Words(NamedTuple):
    """The user's meanings of some keywords. They take precedence over the usual ones."""

    roles: Mapping[str, str] = {}
    statuses: Mapping[str, Status] = {}


def _items(text: str) -> list[str]:
    """Split a value at its commas, and at the NUL characters that join a repeated option."""
    return text.replace("\0", ",").split(",")


def _parse_columns(text: str) -> dict[Column, str]:
    pairs = (each.partition("=") for each in _items(text))
    named = {kind.strip().lower(): keyword(heading) for kind, _, heading in pairs}
    if not (all(named.values()) and named.keys() <= _NAMEABLE):
        raise UsageError(
            N_("name the headings of space, user, role, status or end, as in space=Class,user=Login")
        )
    return {Column(kind): heading for kind, heading in named.items()}


def _parse_name_columns(text: str) -> list[str]:
    pairs = [each.partition("=") for each in _items(text)]
    if not all(
        kind.strip().lower() in (Column.NAME, Column.USER) and keyword(each) for kind, _, each in pairs
    ):
        raise UsageError(N_("give each heading of the name, as in name=Surname,name=Forename"))
    return [heading.strip() for _, _, heading in pairs]


def _parse_map(text: str) -> Words:
    parts = (each.rpartition("=") for each in _items(text))
    pairs = [(keyword(word), meaning.strip().lower()) for word, _, meaning in parts]
    meanings = [*ROLES, *_STATUSES]
    if not all(word and meaning in meanings for word, meaning in pairs):
        message = N_("give each word a meaning, as in P=owner,W=left. The meanings are: {meanings}")
        raise UsageError(message, meanings=", ".join(meanings))
    return Words(
        {word: ROLES[meaning] for word, meaning in pairs if meaning in ROLES},
        {word: _STATUSES[meaning] for word, meaning in pairs if meaning in _STATUSES},
    )


def _parse_groups(text: str) -> dict[str, set[str]]:
    groups: dict[str, set[str]] = {}
    for heading, equals, group in (each.partition("=") for each in _items(text)):
        if not (equals and keyword(heading)):
            raise UsageError(N_("give each group with its heading, as in Profile=Student,Profile=Teacher"))
        groups.setdefault(keyword(heading), set()).add(
            ALL_GROUPS if group.strip() == ALL_GROUPS else keyword(group)
        )
    return groups


def _parse_lines(text: str) -> set[int]:
    return set(map(integer(1, 10**9).parse, map(str.strip, _items(text))))


def as_argument(cell: str) -> str:
    """Spell a heading or a word for these options, so that it can be pasted into a shell."""
    if cell.replace("_", "").isalnum():
        return cell
    word = keyword(cell)
    if word.isalnum():
        return word
    return SYSTEM.quote(word) if word and word.isprintable() and "," not in word else "WORD"


COLUMNS: Final = OptionType(_parse_columns, repeatable=True)
HEADINGS: Final = OptionType(lambda text: set(filter(None, map(keyword, _items(text)))), repeatable=True)
LINES: Final = OptionType(_parse_lines, repeatable=True)
WORDS: Final = OptionType(_parse_map, repeatable=True)
ONLY: Final = Option(
    "only",
    OptionType(_parse_groups, repeatable=True),
    N_("the groups of a table's rows to take, as in Profile=Student,Profile=Teacher"),
)
NAME_COLUMNS: Final = Option(
    "columns",
    OptionType(_parse_name_columns, repeatable=True),
    N_("the headings of a table's columns that hold the name, as in name=Surname,name=Forename"),
)
