"""Finds a table's header, and reads each row's status. Every list of people goes through this module."""

import re
from collections import Counter, defaultdict
from collections.abc import Callable, Iterable, Iterator, Mapping
from itertools import islice
from typing import Final, NamedTuple

from bulletin.core.class_lists.headings import FLAGS, STATUS_OR_OTHER, Column, Header
from bulletin.core.class_lists.languages import any_language
from bulletin.core.class_lists.rows import (
    Row,
    keyword,
    likely_delimiters,
    numbered_lines,
    split_line,
    split_rows,
)
from bulletin.core.class_lists.status import (
    FLAG_WORDS,
    WORDS_BY_SCOPE,
    Meanings,
    Scope,
    Status,
    is_likely_status,
    may_be_status,
    meaning,
    scope_of,
)

SEPARATOR: Final = re.compile("[,;\t\r\n]")

TITLE_ROWS_MAX: Final = 20
"""The header must be among this many rows."""

COLUMNS_MAX: Final = 1000
"""A wider row is no header."""

_STATUS_WORDS_MAX: Final = 50
"""A column with more different cells is not guessed to be a status."""

_DIGIT: Final = re.compile(r"\d")
_CLASS_HEADING: Final = re.compile(any_language(lambda each: each.hints.classes))


class Split(NamedTuple):
    """A text's header, if any. ``rows`` has all rows, including the header and those above it."""

    header: Header | None
    rows: Iterator[Row]


def split_table(
    text: str,
    is_header: Callable[[Header], object] = Header.names_people,
    named: Mapping[Column, str] | None = None,
    names_account: Callable[[list[str]], bool] = lambda _cells: False,
) -> Split:
    """Find the header, and split the text by that row's delimiter.

    :param is_header: whether a row has the columns that the caller needs.
    :param named: as for `Header`.
    :param names_account: whether the cells before a row's first known heading name somebody.
    """
    candidates = []
    for number, line in islice(numbered_lines(text), TITLE_ROWS_MAX):
        for delimiter in [each for each in "\t;,|" if each in line] or ["\t"]:
            if line.count(delimiter) < COLUMNS_MAX:
                found = Header(split_line(number, line, delimiter), named)
                if found.has_named_columns() and is_header(found):
                    candidates.append((found, delimiter if len(found.keywords) > 1 else ""))
    header, delimiter = max(candidates, key=lambda each: _likelihood(each[0])) if candidates else (None, "")
    # "Aluno" is a known heading, but the row "rui,Aluno" is no header if rui has an account. In that case,
    # a row of the same shape, such as "zeca,Aluno", is no header either, even if zeca has no account.
    alike = (each for each, _ in candidates if header and each.kinds == header.kinds)
    if any(names_account(each.row.cells[: min(each.kinds, default=0)]) for each in alike):
        header, delimiter = None, ""
    return Split(header, split_rows(text, delimiter or likely_delimiters(text)))


def _likelihood(header: Header) -> tuple[bool, bool]:
    """Rank a header above a title such as "Alunos". Flags don't count, since "Aluno,Ativo" is a person's."""
    kinds = set(header.kinds.values()) - {*FLAGS, Column.FREE_TEXT}
    return len(kinds) > 1, sum(map(bool, header.keywords)) > 1


class StatusColumn(NamedTuple):
    """A column of statuses. ``is_guess`` means that neither its heading nor the user said so."""

    position: int
    heading: str
    scope: Scope
    vocabulary: Meanings
    is_guess: bool = False


class Verdict(NamedTuple):
    """A row's status, and the cell and the column that decide it."""

    status: Status = Status.ACTIVE
    cell: str = ""
    heading: str = ""
    is_guess: bool = False


class ColumnUse(NamedTuple):
    """A table's headings, for a preview. Those that were ``guessed`` to be a status are not in ``used``."""

    used: tuple[str, ...] = ()
    guessed: tuple[str, ...] = ()
    ignored: tuple[str, ...] = ()


class Table:
    """The rows below a header, and their statuses.

    :param statuses: the user's own meanings of some keywords.
    :param is_wary: whether any hint makes a column a guessed status, because overlooking one erases people.
    """

    def __init__(
        self,
        header: Header,
        rows: Iterable[Row],
        statuses: Mapping[str, Status] | None = None,
        *,
        is_wary: bool = False,
    ) -> None:
        self.header: Final = header
        repeated = header.row.cells if len(header.keywords) > 1 else None  # in concatenated files
        self.rows: Final = [row for row in rows if row.line > header.row.line and row.cells != repeated]
        self._statuses: Final = statuses or {}
        self._verdicts: Final[dict[tuple[int, str], Verdict]] = {}
        self._drop_belied_headings()
        stated = sorted(set(header.find(Column.STATUS, *FLAGS)))
        guessed = [] if Column.STATUS in header.named else self._guess_statuses(is_wary=is_wary)
        others = (each for index, each in enumerate(header.keywords) if index not in stated)
        self._lists_classes: Final = bool(
            header.find(Column.SPACE, Column.SECTION) or any(map(_CLASS_HEADING.search, others))
        )
        self.status_columns: Final = [self._status_column(i, is_guess=i in guessed) for i in stated + guessed]

    def _drop_belied_headings(self) -> None:
        """Treat a heading with two meanings as unknown, if its cells don't fit the usual one.

        "Matrícula" is a student's number, or else "anulada". "Estado" is a status, or else Jalisco.
        """
        header = self.header
        statuses = header.find(Column.STATUS)

        def words(index: int) -> Counter[str]:
            cells = (row.cell(index) for row in self.rows)
            return Counter(keyword(cell) for cell in cells if cell and not _DIGIT.search(cell))

        for index, kind in list(header.kinds.items()):
            if kind is Column.STUDENT_NUMBER:
                is_belied = is_likely_status("", words(index))
            elif len(statuses) > 1 and re.fullmatch(STATUS_OR_OTHER, header.keywords[index]):
                is_belied = all(meaning(word) is Status.UNKNOWN for word in words(index))
            else:
                continue
            if is_belied:
                del header.kinds[index]

    def _status_column(self, index: int, *, is_guess: bool) -> StatusColumn:
        if words := FLAG_WORDS.get(self.header.kinds.get(index)):
            return StatusColumn(index, self.heading(index), Scope.LOGIN, words)
        scope = scope_of(self.header.keywords[index])
        # Beside "Disciplina", a plain "Situação" may say only that this subject was completed.
        words = WORDS_BY_SCOPE[Scope.CLASS if scope is Scope.UNSTATED and self._lists_classes else scope]
        return StatusColumn(index, self.heading(index), scope, words, is_guess)

    def heading(self, index: int) -> str:
        return self.header.row.cell(index) or f"#{index + 1}"

    def has_extra_cells(self, row: Row) -> bool:
        """Return whether a row is wider than the header, as when an unquoted comma shifts its cells."""
        return any(row.cells[len(self.header.keywords) :])

    def verdict(self, row: Row, columns: Iterable[StatusColumn] | None = None) -> Verdict:
        """Return a row's status by some columns, or by all. A guess never says that somebody left."""
        worst = Verdict()
        for column in self.status_columns if columns is None else columns:
            verdict = self.read_status(row, column)
            if verdict.is_guess and verdict.status >= Status.LEFT:
                verdict = verdict._replace(status=Status.PENDING)
            worst = max(worst, verdict)
        return worst

    def read_status(self, row: Row, column: StatusColumn) -> Verdict:
        """Return what one cell says. An empty one means active."""
        _, cell = key = column.position, row.cell(column.position)
        if key not in self._verdicts:
            word = keyword(cell)
            is_empty = not cell or (column.is_guess and not cell.strip("-"))  # as in a column of remarks
            status = Status.ACTIVE if is_empty else meaning(word, column.vocabulary)
            # The user's "S" for "suspended" must not change the "S" for "sim" in a flag.
            if status is Status.UNKNOWN or column.scope is not Scope.LOGIN:
                status = self._statuses.get(word, status)
            self._verdicts[key] = Verdict(status, cell, column.heading, column.is_guess)
        return self._verdicts[key]

    def column_use(self, positions: Iterable[int]) -> ColumnUse:
        """Sort the headings, given the columns that the caller reads besides the statuses."""
        guessed = {each.position for each in self.status_columns if each.is_guess}
        used = {*positions, *(each.position for each in self.status_columns)} - guessed
        ignored = {index for index, cell in enumerate(self.header.row.cells) if cell} - used - guessed
        return ColumnUse(*(tuple(map(self.heading, sorted(each))) for each in (used, guessed, ignored)))

    def _guess_statuses(self, *, is_wary: bool) -> list[int]:
        header = self.header
        unknown = set(range(len(header.keywords))) - {*header.kinds, *header.find(*header.named)}
        words: defaultdict[int, Counter[str]] = defaultdict(Counter)
        cells: defaultdict[int, Counter[str]] = defaultdict(Counter)
        for row in self.rows if unknown else ():
            for index, cell in enumerate(row.cells):
                if cell and index in unknown:
                    cells[index][cell] += 1
                    if len(cells[index]) > _STATUS_WORDS_MAX and not is_wary:
                        unknown.remove(index)
        for index in unknown:
            for cell, count in cells[index].items():
                words[index][keyword(cell)] += count
        is_status = may_be_status if is_wary else is_likely_status
        return sorted(index for index in words if is_status(header.keywords[index], words[index]))
