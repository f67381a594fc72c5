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
_COUNT: Final = re.compile(r"\D*[\t:] ?(\d{1,3}(?:[., ]\d{3})+|\d{1,9})(?:[\t ]\D*)?")
"""A row's only number, which begins a cell or follows a colon. That of "Sala 2" or "aluno2" is no count."""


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
    are_lowercase = not any(name[0].isupper() for name in known)
    lines = {row.line for row in rows}

    def is_like_the_others(row: Row, name: str) -> bool:
        if name in ("", "-"):  # Somebody without an account may have no login either, but has a full name.
            if _width(row) > 1:
                return any(" " in cell for cell in row.cells)
            return width == 2 and any(map(_is_full_name, row.cells))
        if not _traits(name) <= traits or meaning(keyword(name)) is not Status.UNKNOWN:
            return False
        if are_lowercase and name[0].isupper() and row.line - 1 not in lines and row is not rows[0]:
            return False  # A capitalized word after a blank line begins another block.
        if are_addresses:
            return "@" in name
        if digits >= _NUMBER_DIGITS_MIN:
            return 2 * _digits(name) > digits
        return _width(row) > 1 or width == 1

    above = zip(rows[: accounts[-1]], names, strict=False)
    return [row for row, name in above if name not in users and not is_like_the_others(row, name)]


def totals(rows: Sequence[Row], *, space: int, user: int, role: int | None) -> list[Row]:
    """Return the rows that only count others, as ``Total,3`` does. The keywords are columns' positions.

    They may count all rows, those of one space, the people, or those with the commonest role.
    """
    stated = {row.line: count for row in rows if (count := _stated_count(row)) and count <= len(rows)}
    others = [row for row in rows if row.line not in stated]
    if not (stated and others):
        return []
    spaces, roles = (Counter(row.cell(column) for row in others) for column in (space, role))
    counts = {len(others), *spaces.values(), len({row.cell(user) for row in others}), max(roles.values())}
    found = {
        row.line: row for row in rows if stated.get(row.line) in counts and row.cell(space) not in spaces
    }
    names = (row.cell(user) for row in rows if row.line not in found)
    if any(name.isdigit() and len(name) < _NUMBER_DIGITS_MIN for name in names):
        return []  # The users are small numbers too.
    return list(found.values())


def _stated_count(row: Row) -> int:
    match = _width(row) <= 2 and _COUNT.fullmatch("\t".join(dict.fromkeys(row.cells)))
    return int(re.sub(r"\D", "", match[1])) if match else 0
