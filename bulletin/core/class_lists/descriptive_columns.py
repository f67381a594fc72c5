"""Recognizes the columns that only describe a person. Any other may say which rows of a list are meant."""

import re
from collections import Counter
from collections.abc import Container, Sequence
from typing import Final

from bulletin.core.board.text.name_words import words_of
from bulletin.core.class_lists.headings import Column, Header
from bulletin.core.class_lists.languages import any_language
from bulletin.core.class_lists.rows import keyword
from bulletin.core.class_lists.status import NO, YES, Status, is_likely_status, is_ordinary, meaning

_KINDS: Final = {
    *(Column.NAME, Column.SURNAME, Column.EMAIL),
    *(Column.USER, Column.STUDENT_NUMBER, Column.USER_ID, Column.RECORD_ID),
    *(Column.SPACE, Column.SECTION, Column.TITLE),
    *(Column.ROLE, Column.ROLE_ID, Column.ROLE_TYPE),
}
_HEADING: Final = re.compile(any_language(lambda each: each.headings.descriptive))
_INCIDENTAL: Final = re.compile(any_language(lambda each: each.headings.incidental))
_CODE: Final = re.compile(r"\d{5}|\d ?[^\W\d]|[^\W\d][ -]?\d")
_MARK: Final = re.compile(rf"[x\W]*|ok|{YES}|{NO}")
"""The keywords with which people tick rows, including symbols such as ✓."""
_ADDRESS: Final = re.compile(r"\S@\S")
_ABBREVIATION_LENGTH_MAX: Final = 4
"""Inside a longer text, such a short word is no status: the "del" of "Maria del Carmen" isn't."""


def has_descriptive_heading(header: Header, index: int) -> bool:
    """Return whether a column's heading is that of a name, an identifier, an address, a class or the like."""
    return header.kinds.get(index) in _KINDS or bool(_HEADING.fullmatch(header.keywords[index]))


def has_incidental_heading(header: Header, index: int) -> bool:
    """Return whether a column holds grades, or a system's bookkeeping. Those keep nobody out of a class."""
    return bool(_INCIDENTAL.fullmatch(header.keywords[index]))


def is_mark(cell: str) -> bool:
    return bool(_MARK.fullmatch(keyword(cell)))


def has_selecting_cells(cells: Sequence[str]) -> bool:
    """Return whether cells belie a descriptive heading, because they tell rows apart by marks or statuses.

    Examples are an X and a blank under "Aluno", or "ativa" and "cancelada" under "Matrícula".
    """
    words = Counter(keyword(cell) for cell in cells if cell)
    return len(set(cells)) > 1 and (all(map(_MARK.fullmatch, words)) or is_likely_status("", words))


def has_partial_status(cells: Sequence[str], labels: Container[str]) -> bool:
    """Return whether only some cells state a status, as "Formado" or "Formado em 2026" does among classes.

    :param labels: the board's display names and spaces, whose single words mean nothing.
    """

    def statuses(cell: str) -> frozenset[Status]:
        inner = [] if cell in labels else words_of(cell)
        words = {keyword(cell), *(word for word in inner if len(word) > _ABBREVIATION_LENGTH_MAX)}
        return frozenset(meaning(word) for word in words if not is_ordinary(word)) - {Status.UNKNOWN}

    return len(set(map(statuses, set(cells)))) > 1


def mixes_codes_and_words(cells: Sequence[str], labels: Container[str]) -> bool:
    """Return whether a column has both short codes and words, as "8A" and "Leaver". A word may be a status."""
    short = {cell for cell in cells if len(cell) <= _ABBREVIATION_LENGTH_MAX}
    has_word = any(cell.isalpha() and cell not in labels for cell in set(cells) - short)
    return has_word and any(map(str.isdigit, "".join(short)))


def has_descriptive_cells(cells: Sequence[str], labels: Container[str], *, may_be_spaces: bool) -> bool:
    """Return whether a column without a heading is uniform, or mostly holds names, classes or addresses.

    A remark such as "NÃO APAGAR" or "saiu em 2026" looks like a name or a class. But names differ from row to
    row, and everybody has a class.

    :param labels: the board's display names and spaces.
    :param may_be_spaces: whether ``user --latest-space`` has its spaces here, which some people lack.
    """
    filled = set(cells) - {""}
    described = {each for each in filled if each in labels or _ADDRESS.search(each)}
    if 2 * len(filled) > len(cells):
        described.update(filter(is_full_name, filled))
    if may_be_spaces or all(cells):
        described.update(filter(_CODE.search, filled))
    return len(set(cells)) <= 1 or 2 * len(described) > len(filled)


def is_full_name(cell: str) -> bool:
    return sum(word[0].isupper() for word in cell.split()) > 1
