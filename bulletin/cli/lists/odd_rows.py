"""Finds the rows that are no person, by comparing their form with that of the other rows."""

import re
from collections import Counter
from collections.abc import Container, Sequence
from typing import Final

from bulletin.core.class_lists.rows import Row, keyword
from bulletin.core.class_lists.status import Status, meaning

_NUMBER_DIGITS_MIN: Final = 4
"""User names with this many digits are numbers, such as students' ids."""

_UNUSUAL_CHARACTER: Final = re.compile(r"[^\w.@+'-]")
_COUNT: Final = re.compile(r"\D*(\d{1,3}(?:[., ]\d{3})+|\d+)\D*")


def _traits(name: str) -> set[str]:
    """Return what a user name seldom has: a space, other punctuation, only capitals, or only symbols."""
    traits = set(_UNUSUAL_CHARACTER.findall(name))
    if name.isupper() and not _digits(name):
        traits.add("capitals")
    if not any(map(str.isalnum, name)):
        traits.add("symbols")
    return traits


def _digits(name: str) -> int:
    return sum(map(str.isdigit, name))


def _width(row: Row) -> int:
    """Count a row's filled cells. A workbook repeats a merged cell, which counts once."""
    return len(set(row.cells) - {""})


def _is_full_name(cell: str) -> bool:
    words = cell.split()
    return len(words) > 1 and words[0].istitle() and words[-1].istitle()


def interruptions(rows: Sequence[Row], names: Sequence[str], users: Container[str]) -> list[Row]:
    """Return the rows above the last account that can't be a person like the others, as a subtitle can't.

    :param names: each row's user name.
    """
    accounts = [position for position, name in enumerate(names) if name in users]
    if not accounts:
        return []
    known = [names[position] for position in accounts]
    traits = set[str]().union(*map(_traits, known))
    digits, width = min(map(_digits, known)), min(_width(rows[position]) for position in accounts)
    are_addresses = all("@" in name[1:] for name in known)

    def is_like_the_others(row: Row, name: str) -> bool:
        if name in ("", "-"):  # Somebody without an account may have no login either, but has a full name.
            if _width(row) > 1:
                return any(" " in cell for cell in row.cells)
            return width == 2 and any(map(_is_full_name, row.cells))
        if not _traits(name) <= traits or meaning(keyword(name)) is not Status.UNKNOWN:
            return False
        if are_addresses:
            return "@" in name
        if digits >= _NUMBER_DIGITS_MIN:
            return 2 * _digits(name) > digits
        return _width(row) > 1 or width == 1

    above = zip(rows[: accounts[-1]], names, strict=False)
    return [row for row, name in above if name not in users and not is_like_the_others(row, name)]


def is_footer(row: Row, others: Sequence[Row], *, space: int, user: int, role: int | None) -> bool:
    """Return whether a last row only counts the others, as ``Total,3`` does.

    It may count the rows, the people, or those with the commonest role. The keywords are columns' positions.
    """
    count = _COUNT.fullmatch("\t".join(dict.fromkeys(filter(None, row.cells))))
    if (
        not (count and others)
        or _width(row) > 2
        or any(each.cell(space) == row.cell(space) for each in others)
    ):
        return False
    people = {each.cell(user) for each in others}
    if any(name.isdigit() and len(name) <= len(row.cell(user)) for name in people):
        return False  # The users are small numbers too.
    roles = Counter(each.cell(role) for each in others)
    return int(re.sub(r"\D", "", count[1])) in (len(others), len(people), max(roles.values()))
