"""Decides whom each entry of a class list means."""

import re
from collections.abc import Callable, Collection, Iterator, Sequence
from itertools import chain, islice, repeat
from typing import Final, NamedTuple

from bulletin.core.board.text.name_words import words_of
from bulletin.core.board.text.names import NameIndex
from bulletin.core.class_lists.descriptive_columns import is_full_name
from bulletin.core.class_lists.end_dates import has_passed
from bulletin.core.class_lists.groups import (
    Choice,
    Group,
    Sorting,
    SortingColumn,
    join_columns,
    sort_by_other_columns,
    sort_by_role,
    sort_by_status,
    sort_by_subtitle,
    without_idle_questions,
)
from bulletin.core.class_lists.headings import Column, Header, numbered_header
from bulletin.core.class_lists.name_columns import CODE_OR_ADDRESS, NameColumn, NameColumns, unknown_header
from bulletin.core.class_lists.people import CANDIDATES_MAX, ListTooLong, People, unique
from bulletin.core.class_lists.roles import ROLE_COLUMNS, read_roles, role_of, school_role_of
from bulletin.core.class_lists.rows import CELL_LENGTH_MAX, Row, bare, keyword
from bulletin.core.class_lists.status import Status
from bulletin.core.class_lists.subtitles import Subtitles
from bulletin.core.class_lists.table import (
    COLUMNS_MAX,
    SEPARATOR,
    TITLE_ROWS_MAX,
    ColumnUse,
    Table,
    split_table,
)

ENTRIES_MAX: Final = 5000
UNLABELLED_CELLS_MAX: Final = 4 * ENTRIES_MAX
"""Without a header every cell must be looked up, so their number is bounded too."""

_COLUMNS_OF_A_KIND_MAX: Final = 4
_IDENTIFIERS: Final = (
    (Column.NAME,),
    (Column.SURNAME,),
    (Column.USER,),
    (Column.EMAIL,),
    (Column.STUDENT_NUMBER, Column.USER_ID),
)
_STATUS_COLUMNS_MAX: Final = 50
_SORTING_COLUMNS_MAX: Final = 100
_NAME_CELLS_MAX: Final = 3
_ROW_NUMBER: Final = re.compile(r"\d{1,4}")
_STUDENT_NUMBER: Final = re.compile(r"\d{5}")
_EMAIL: Final = re.compile(r"(?<![^\s<])([^\s<>@]++)@[^\s<>@]++")


class Entry(NamedTuple):
    """One person of a list, who is chosen if ``users`` has exactly one name.

    :param is_partial: whether the text is only a part of somebody's name, or the row leaves a doubt.
    :param status: the status, group or end date because of which the row gives no access.
    :param groups: the positions of the row's groups. A row has none if choosing them can't give it access.
    :param role: "owner" or "moderator", if the row calls the person a teacher or an assistant.
    """

    text: str
    users: list[str]
    is_partial: bool = False
    status: str = ""
    groups: tuple[int, ...] = ()
    role: str = ""


class Reading(NamedTuple):
    """A parsed class list.

    :param left_out: the rows whose status, group or end date gives no access.
    :param name_columns: empty, unless the user must say which of these hold the name.
    """

    entries: list[Entry]
    columns: ColumnUse
    left_out: list[Entry]
    groups: list[Group]
    name_columns: list[NameColumn]


class _Identifiers(NamedTuple):
    """The positions of the columns that say who a row is.

    :param is_surname_first: whether a name in one cell may begin with the surname, without a comma.
    :param is_incomplete: whether an unknown column may hold the rest of the name.
    """

    given: list[int]
    surnames: list[int]
    logins: list[int]
    emails: list[int]
    ids: list[int]
    is_surname_first: bool = False
    is_incomplete: bool = False

    @property
    def columns(self) -> tuple[list[int], ...]:
        return self.given, self.surnames, self.logins, self.emails, self.ids


class _Row(NamedTuple):
    """A row without headings. ``names`` are the cells that could be a name, or a part of one."""

    line: str
    cells: list[str]
    names: list[str]


def read_class_list(
    text: str,
    names: NameIndex,
    is_overdue: Callable[[], bool] = lambda: False,
    *,
    reveals_claims: bool = False,
    adding: bool = False,
    today: str = "",
    is_team: bool = False,
    name_columns: Collection[str] = (),
    group_columns: Collection[str] = (),
) -> Reading:
    """Return an entry for each person in a text. Any thread may call this.

    :param adding: whether these people will get access. Only then do groups and end dates leave rows out.
    :param today: the date in ISO format, to compare the rows' end dates with.
    :param is_team: whether this is a team's board, where an unknown role is a job title.
    :param name_columns: the headings, or the numbers from 1, of the columns that hold the name.
    :param group_columns: the headings whose groups are returned even if nothing needs choosing there.
    :raises ListTooSlow: ``is_overdue`` returned true.
    :raises ListTooLong: see `ENTRIES_MAX` and `UNLABELLED_CELLS_MAX`.
    """
    is_one_line = len(text.strip().splitlines()) == 1
    people, entries = People(names, is_overdue, reveals_claims=reveals_claims, is_one_line=is_one_line), []
    named, wanted = set(map(keyword, name_columns)), set(map(keyword, group_columns))
    reader = _Reader(people, text, today, named, wanted=wanted, adding=adding, is_team=is_team)
    for entry in reader.entries():
        entries.append(_finished(entry, people))
        if len(entries) > ENTRIES_MAX:
            raise ListTooLong
    left_out = [_finished(entry, people) for entry in reader.left_out]
    return Reading(entries, reader.columns, left_out, reader.groups, reader.name_columns)


def _finished(entry: Entry, people: People) -> Entry:
    """Bound an entry's size, and note whether its text is a part of somebody's name."""
    # A removed user is never chosen, but still makes a namesake uncertain.
    candidates = entry.users[:CANDIDATES_MAX] if any(map(people.is_active, entry.users)) else []
    is_partial = not candidates and bool(people.with_words(entry.text))
    return entry._replace(text=entry.text[:CELL_LENGTH_MAX], users=candidates, is_partial=is_partial)


def _is_one_word(name: str) -> bool:
    return len(words_of(name)) == 1


def _label(cells: list[str]) -> str:
    return ", ".join(filter(None, map(bare, cells)))


def _agree(clues: list[list[str]]) -> list[str]:
    """Return the users to whom all clues point, or everybody to whom any does if the clues conflict."""
    everybody = unique(*clues)
    return [user for user in everybody if all(user in clue for clue in clues if clue)] or everybody


def _staff_role(group: Group, *, is_stated: bool) -> str:
    """Return the role above a member's that a group's word means, if any.

    :param is_stated: whether the column's heading says that it holds roles.
    """
    role = (role_of if is_stated else school_role_of)(keyword(group.value))
    return role if role in ("owner", "moderator") else ""


def _has_gaps(rows: Sequence[Row]) -> bool:
    """Return whether a column has both filled and empty cells."""
    cells = {(index, bool(cell)) for row in rows for index, cell in enumerate(row.cells)}
    return any((index, False) in cells for index, is_filled in cells if is_filled)


class _Reader:
    def __init__(
        self,
        people: People,
        text: str,
        today: str,
        named: set[str],
        *,
        wanted: set[str],
        adding: bool,
        is_team: bool,
    ) -> None:
        self._adding = adding
        self._is_team = is_team
        self._today = today
        self._people = people
        self._named = named
        self._wanted = wanted
        self._cells_left = UNLABELLED_CELLS_MAX
        self._header, rows = split_table(text, self._is_header, names_account=self._names_account)
        self._lines = list(islice(rows, ENTRIES_MAX + TITLE_ROWS_MAX + 1))
        self.columns = ColumnUse()
        self.left_out: list[Entry] = []
        self.groups: list[Group] = []
        self.name_columns: list[NameColumn] = []

    def _is_header(self, header: Header) -> bool:
        headings = {each for each in self._named if not each.isdigit()}
        return headings <= set(header.keywords) if headings else header.names_people()

    def entries(self) -> Iterator[Entry]:
        lines = self._lines
        if len(lines) > ENTRIES_MAX + TITLE_ROWS_MAX:
            raise ListTooLong
        if self._header and self._is_row_of_pupil(self._header):
            self._header = None
        if self._named and lines:
            header = self._header or self._unknown_header() or self._numbered_header()
            return self._table(Table(header, lines))
        for number, line in enumerate(lines[:-1][:TITLE_ROWS_MAX]):
            row = self._row(line.text, line.cells)
            if all(self._people.with_user_name(name) for name in row.names):
                break
            if self._header and self._header.row.line == line.line:
                # The rows above a header are a title, which may name the teacher. A lone heading may instead
                # be an unknown name in a plain list, so there they are reported.
                skipped = [Entry(_label(above.cells), []) for above in lines[:number] if len(line.cells) == 1]
                return chain(skipped, self._table(Table(self._header, lines)))
            if self._whole_row(row):
                break
        return self._without_known_header()

    def _is_row_of_pupil(self, header: Header) -> bool:
        """Return whether a header's only known word is a role, such as "Student", below an unknown header."""
        is_role = header.kinds and all(role_of(header.keywords[index]) for index in header.kinds)
        return bool(is_role and (above := self._unknown_header()) and above.row.line < header.row.line)

    def _unknown_header(self) -> Header | None:
        is_narrow = all(len(line.cells) <= COLUMNS_MAX for line in self._lines)
        return unknown_header(self._lines, self._people, self._names_account) if is_narrow else None

    def _numbered_header(self) -> Header:
        if (width := max(len(line.cells) for line in self._lines)) > COLUMNS_MAX:
            raise ListTooLong
        return numbered_header(width)

    def _without_known_header(self) -> Iterator[Entry]:
        """Read rows that hold only names. If other cells may say who is meant, ask for the name's columns."""
        header = self._unknown_header()
        lines = [line for line in self._lines if not header or line.line > header.row.line]
        if header:
            has_codes = any(CODE_OR_ADDRESS.search(cell) for line in lines for cell in line.cells)
            if has_codes or _has_gaps(lines) or len(header.keywords) > _NAME_CELLS_MAX:
                return self._ask(header, lines)
        rows = [self._row(each.text, each.cells) for each in self._lines]
        if self._is_list(rows):
            return self._list(rows)
        entries = [self._unlabelled(row, is_alone=len(rows) == 1) for row in rows]
        is_typed = all(
            line.text.count(",") == line.text.count(", ") == len(line.cells) - 1 < 2 for line in lines
        )
        is_unread = not is_typed and len(rows) > 1 and not any(entry.users for entry in entries)
        if is_unread or _has_gaps(lines):
            return self._ask(header or self._numbered_header(), lines)
        return self._under_subtitles(entries) if self._adding else iter(entries)

    def _under_subtitles(self, entries: list[Entry]) -> Iterator[Entry]:
        """Sort the entries of a plain list, which has one for each line."""
        by_line = {row.line: entry for row, entry in zip(self._lines, entries, strict=True)}
        subtitles = self._subtitles(self._lines, [0], [entry.text for entry in entries if entry.users])
        above = subtitles.of(subtitles.rows)
        if len(set(above)) == 1 and above[0]:  # Only a title, which may instead be an unknown name.
            yield from entries
            return
        self.groups, positions = join_columns(sort_by_subtitle(above, self._wanted))
        for row, groups in zip(subtitles.rows, positions or repeat(()), strict=False):
            yield from self._if_chosen(by_line[row.line]._replace(groups=groups))
        yield from (by_line[row.line] for row in subtitles.footer)

    def _subtitles(self, rows: Sequence[Row], columns: Collection[int], names: Sequence[str]) -> Subtitles:
        """Find the subtitles, given the columns in which one cell can name a person, and the others' names."""
        are_full_names = 2 * sum(map(is_full_name, names)) > len(names)

        def is_person(cells: list[str]) -> bool:
            is_partial = not cells[0].endswith(":") and self._people.with_words(bare(cells[0]))
            return bool(is_partial) or self._names_account(cells)

        def may_be_person(index: int, cell: str) -> bool:
            is_unlike = are_full_names and cell[:1].isupper() and not is_full_name(cell)
            return index in columns and not is_unlike

        return Subtitles(rows, is_person, may_be_person)

    def _if_chosen(self, entry: Entry) -> Iterator[Entry]:
        """Yield an entry, unless one of its groups leaves it out."""
        unchosen = next((self.groups[each] for each in entry.groups if not self.groups[each].is_chosen), None)
        if unchosen and self._adding:
            self.left_out.append(entry._replace(status=unchosen.label))
        else:
            yield entry

    def _ask(self, header: Header, lines: Sequence[Row]) -> Iterator[Entry]:
        """Choose nobody until the user has said which columns hold the name."""
        judge = NameColumns(Table(header, lines), self._people)
        self.name_columns = judge.question(judge.unknown())
        for line in lines:
            names = [cell for cell in line.cells if bare(cell) and not CODE_OR_ADDRESS.search(cell)]
            yield self._undecided(_Row(line.text, line.cells, names or line.cells))

    def _names_account(self, cells: list[str]) -> bool:
        """Return whether some cells name a person, each alone or all together."""
        people, filled = self._people, [cell for cell in cells if bare(cell)]
        found = chain(
            people.called_together(filled), *map(people.called, filled), *map(self._by_email, filled)
        )
        return any(map(people.is_person, found))

    def _spend(self, cells: int) -> None:
        self._cells_left -= cells
        if self._cells_left < -TITLE_ROWS_MAX:  # the search for a header reads the first rows twice
            raise ListTooLong

    def _row(self, line: str, cells: list[str]) -> _Row:
        self._spend(sum(cell.count(",") + 1 for cell in cells if cell))
        filled = [cell for cell in cells if cell and bare(cell)]
        first, row_count = bare(filled[0]), len(self._lines)
        is_numbered = row_count > 1 and _ROW_NUMBER.fullmatch(first) and int(first) <= row_count
        names = [
            cell
            for cell in (filled[1:] if is_numbered else filled)
            if not CODE_OR_ADDRESS.search(bare(cell)) or self._people.called(cell)
        ]
        return _Row(line, cells, names or filled)

    def _is_user_name(self, cell: str, row: _Row) -> bool:
        """Return whether a cell is a user name. Beside other cells its case must match too.

        A phone capitalizes a line, so the first cell is exempt if the second is in lowercase.
        """
        users = self._people.with_user_name(bare(cell))
        is_exempt = cell == row.names[0] and all(name.islower() for name in row.names[1:2])
        return bool(users) if is_exempt else bare(cell) in (*users, *map(self._people.login_name, users))

    def _may_be_fragment(self, cell: str, row: _Row) -> bool:
        """Return whether a cell may be part of a split name: "Nunes,Beatriz" is not nunes and beatriz."""
        is_word = _is_one_word(bare(cell)) and not re.search(r"[@\d]", cell)
        return len(row.names) > 1 and is_word and not self._is_user_name(cell, row)

    def _whole_row(self, row: _Row) -> list[str]:
        """Return whom a row names. Somebody who is called "bia, caio" must not replace those two."""
        users = self._people.called_together(row.names)
        parts = ",".join(row.names).split(",") if users else []
        others = [[user for user in self._people.called(part) if user not in users] for part in parts]
        return unique(users, *others) if all(others) else users

    def _with_rivals(self, label: str, users: list[str], *, is_alone: bool) -> list[str]:
        """Add those whom an entry's parts fit, if all do: "Bia, Caio" may be two first names."""
        parts = SEPARATOR.split(label)
        if len(parts) == 1 or not any(
            is_alone or SEPARATOR.search(user + self._people.display_name(user)) for user in users
        ):
            return users
        others = [[user for user in self._people.with_words(part) if user not in users] for part in parts]
        return unique(users, *others) if all(others) else users

    # Several people in a line

    def _is_list(self, rows: list[_Row]) -> bool:
        """Return whether each cell is a person of its own."""
        if any(len(row.names) > 1 and self._whole_row(row) for row in rows):
            return False
        if any(sum(bool(bare(cell)) for cell in row.cells if cell) > len(row.names) for row in rows):
            return False
        names = [name for row in rows for name in row.names]
        if all(self._is_user_name(name, row) for row in rows for name in row.names):
            return True
        is_grid = len({len(row.cells) for row in rows}) == 1
        may_be_inverted = any(len(row.cells) == len(row.names) == 2 for row in rows)
        if (len(rows) > 1 and (is_grid or may_be_inverted)) or any("\t" in row.line.strip() for row in rows):
            return False
        if len(names) == 2 and any(self._may_be_fragment(name, rows[0]) for name in names):
            return False
        if all(self._people.called_together([name]) for name in names):
            return True
        return len(rows) == 1 and (len(names) > 2 or not any(map(_is_one_word, names)))

    def _list(self, rows: list[_Row]) -> Iterator[Entry]:
        """Yield an entry for each cell."""
        entries = [
            Entry(
                bare(name), [] if self._may_be_fragment(name, row) else self._people.called_together([name])
            )
            for row in rows
            for name in row.names
        ]
        for index, (label, users, *_) in enumerate(entries):
            # An unknown entry may be the rest of its neighbour's name, as in "vieira, beatriz, Turma B".
            may_be_half = len(entries) == 2 and "," not in label
            may_be_part = len(users) == 1 and any(
                not other.users and (may_be_half or _is_one_word(label) or _is_one_word(other.text))
                for other in entries[max(index - 1, 0) : index + 2]
            )
            found = [] if may_be_part else self._with_rivals(label, users, is_alone=len(entries) == 1)
            yield Entry(label, found)

    # One person in each row

    def _unlabelled(self, row: _Row, *, is_alone: bool = False) -> Entry:
        label = _label(row.names)
        users = self._whole_row(row)
        if len(row.names) == 1 and not is_alone:
            users = unique(users, self._inverted(bare(row.names[0]), is_found=bool(users)))
        if users:
            users = self._with_rivals(label, users, is_alone=is_alone)
            return Entry(label, _agree([users, *map(self._by_email, row.cells)]))
        return self._undecided(row)

    def _undecided(self, row: _Row) -> Entry:
        """Choose nobody. If the row begins with a full name, that is the label, for a client to suggest."""
        for length in range(_NAME_CELLS_MAX, 0, -1):
            cells = row.names[:length]
            if not _is_one_word(" ".join(cells)) and self._people.called_together(cells):
                return Entry(_label(cells), [])
        return Entry(_label(row.names), [])

    def _identifiers(self, header: Header, judge: NameColumns, unknown: Sequence[int]) -> _Identifiers:
        given, surnames, logins, emails, ids = (header.find(*kinds) for kinds in _IDENTIFIERS)
        if not self._named:
            # An address may be the guardian's, which only the name would show.
            is_unchecked = not given and any(map(judge.holds_known_names, unknown))
            is_surname_first = any(map(header.puts_surname_first, given))
            return _Identifiers(
                given, surnames, logins, [] if is_unchecked else emails, ids, is_surname_first, bool(unknown)
            )
        others = {*logins, *emails, *ids}
        kinds = {index: judge.kind(index) for index in header.positions(self._named) if index not in others}
        names, users, addresses = (
            [index for index in kinds if kinds[index] is kind]
            for kind in (Column.NAME, Column.USER, Column.EMAIL)
        )
        return _Identifiers(
            names[:1], names[1:], logins + users, emails + addresses, ids, is_surname_first=True
        )

    def _table(self, table: Table) -> Iterator[Entry]:
        header, statuses = table.header, table.status_columns
        if len(header.positions(self._named)) < len(self._named):
            yield from self._ask(header, table.rows)
            return
        judge = NameColumns(table, self._people)
        unknown = [] if self._named else judge.unknown()
        who = self._identifiers(header, judge, unknown)
        roles, ends, courses = (
            header.find(*kinds) if self._adding else []
            for kinds in (ROLE_COLUMNS, [Column.END], [Column.SPACE])
        )
        if (
            max(map(len, (*who.columns, ends))) > _COLUMNS_OF_A_KIND_MAX
            or max(len(statuses), len(roles), len(courses) if roles else 0) > _STATUS_COLUMNS_MAX
        ):
            raise ListTooLong
        self.columns = table.column_use(chain(*who.columns, roles, ends))
        rows, footer, subtitles = table.rows, [], None
        if self._adding:
            whole_names = [] if who.surnames else who.given
            names = [row.cell(index) for row in rows for index in whole_names]
            subtitles = self._subtitles(rows, [*whole_names, *who.logins, *who.emails, *who.ids], names)
            rows, footer = subtitles.rows, subtitles.footer
        verdicts = {row.line: self._status(table, row, ends) for row in rows}
        choosable = [
            row for row in rows if verdicts[row.line][0] is Status.ACTIVE and not table.has_extra_cells(row)
        ]
        used = set(chain(*who.columns))
        self.groups, positions = (
            self._sort_for_adding(table, choosable, used, subtitles.of(choosable))
            if subtitles
            else self._sort_for_removal(table, choosable, used)
        )
        groups_by_line = {row.line: each for row, each in zip(choosable, positions, strict=False)}
        role_heading = table.heading(roles[0]) if roles else None
        staff = [_staff_role(each, is_stated=each.heading == role_heading) for each in self.groups]
        is_unclear = False
        for row in rows:
            if table.has_extra_cells(row):
                is_sorted = statuses or roles or ends or self.groups or unknown
                yield (self._undecided if is_sorted else self._unlabelled)(self._row(row.text, row.cells))
                continue
            (status, stated), groups = verdicts[row.line], groups_by_line.get(row.line, ())
            role = next(filter(None, (staff[each] for each in groups)), "")
            entry = self._labelled(row, who)._replace(groups=groups, role=role)
            is_unclear |= status is Status.ACTIVE and len(entry.users) != 1
            if status is Status.UNKNOWN:
                yield Entry(f"{entry.text} (status: {stated}?)", [], status=stated)
            elif status is not Status.ACTIVE:
                self.left_out.append(entry._replace(status=stated))
            else:
                yield from self._if_chosen(entry)
        yield from (Entry(_label(row.cells), []) for row in footer)
        if unknown and is_unclear and (who.given or not who.logins):
            self.name_columns = judge.question(unknown)

    def _status(self, table: Table, row: Row, ends: list[int]) -> tuple[Status, str]:
        """Return a row's status, and the cell that states it. An end date that has passed counts too.

        For adding, an unknown status doesn't count here, because it puts the row into a group.
        """
        self._people.check_deadline()
        known = (
            each for each in table.status_columns if table.read_status(row, each).status is not Status.UNKNOWN
        )
        status, stated, *_ = table.verdict(row, known if self._adding else None)
        for index in ends:
            end = row.cell(index)
            if status is Status.ACTIVE and end and has_passed(end, self._today) is not False:
                return Status.PENDING, f"{table.heading(index)}: {end}"
        return status, stated

    def _other_columns(self, table: Table, rows: list[Row], used: set[int]) -> list[SortingColumn]:
        people, used = self._people, {*used, *table.header.find(Column.END, *ROLE_COLUMNS)}
        columns = sort_by_other_columns(
            table,
            rows,
            used,
            wanted=self._wanted,
            is_name=people.with_words,
            check_deadline=people.check_deadline,
        )
        if len(columns) > _SORTING_COLUMNS_MAX:
            raise ListTooLong
        return columns

    def _sort_for_adding(
        self, table: Table, rows: list[Row], used: set[int], subtitles: list[str]
    ) -> Sorting:
        by_role = []
        if columns := table.header.find(*ROLE_COLUMNS):
            roles, withheld = read_roles(
                table.header, rows, self._people.check_deadline, is_team=self._is_team
            )
            by_role = sort_by_role(table.heading(columns[0]), roles, withheld)
        by_subtitle = sort_by_subtitle(subtitles, self._wanted)
        outsiders = [row for each in (*by_subtitle, *by_role) for row in each.rows_left_out()]
        others = without_idle_questions(self._other_columns(table, rows, used), outsiders)
        return join_columns([*by_subtitle, *by_role, *sort_by_status(table, rows, self._wanted), *others])

    def _sort_for_removal(self, table: Table, rows: list[Row], used: set[int]) -> Sorting:
        """Ask about the columns with unknown words, which may say who stays. A known role doesn't matter."""
        columns = [
            each._replace(groups=[group._replace(choice=Choice.ASK) for group in each.groups])
            for each in (*sort_by_status(table, rows, self._wanted), *self._other_columns(table, rows, used))
            if any(
                group.choice is Choice.ASK or keyword(group.heading) in self._wanted for group in each.groups
            )
        ]
        return join_columns(columns)

    def _called(self, name: list[str], who: _Identifiers) -> list[str]:
        """Return whom a name in one or more cells means. Registers often put the surnames first."""
        users = self._people.called_together(name)
        if len(name) > 1:
            return users
        return unique(users, self._inverted(name[0], is_found=bool(users), is_expected=who.is_surname_first))

    def _inverted(self, name: str, *, is_found: bool, is_expected: bool = False) -> list[str]:
        """Return whom a name means if it begins with the surnames, without a comma.

        Two words need a sign of that, such as the capitals of "DUBOIS Léa": Maria Ana is not Ana Maria.
        """
        words = name.split()
        if "," in name or len(words) < 2 or not self._people.with_words(name):
            return []
        is_marked = words[0].isupper() and not words[-1].isupper()
        is_likely = is_expected or is_marked or (len(words) > 2 and not is_found)
        return self._people.called_in_any_order(words) if is_likely else []

    def _labelled(self, row: Row, who: _Identifiers) -> Entry:
        people, cells = self._people, row.cells
        given, surnames, logins, emails, ids = (list(map(row.cell, indexes)) for indexes in who.columns)
        rest = list(filter(None, surnames))
        # Beside a first name and the surnames, another column may have the whole name.
        is_whole = [len(given) > 1 and set(words_of(" ".join(rest))) < set(words_of(name)) for name in given]
        names = [
            [name] if whole else [name, *rest] for name, whole in zip(given, is_whole, strict=True) if name
        ]
        label = _label(names[0] if names else logins) or _label(emails) or _label(ids) or _label(cells)
        by_name = [self._called(name, who) for name in names]
        words = set(words_of(" ".join([*given, *surnames])))
        if any(by_name) and not all(by_name):  # "First name" beside "Full name", or else two people
            by_name = [people.called_together(max(names, key=lambda name: len(words_of(" ".join(name)))))]
            if not all(self._fits(user, words, exactly=True) for user in by_name[0]):
                return Entry(label, [])
        look_up = people.with_user_name if names else people.called
        by_login = [look_up(bare(login)) or self._by_email(login) for login in logins if login]
        has_other_words = sum(bool(cell) and not CODE_OR_ADDRESS.search(cell) for cell in cells) > 1
        if who.is_incomplete or (len(words) == 1 and has_other_words):
            by_name = []  # perhaps only the first names
        clues = *by_name, *by_login, *map(self._by_email, emails), *map(people.with_user_name, ids)
        users = _agree([list(filter(people.is_person, clue)) for clue in clues])  # a school exports no bots
        if len(users) != 1 or any(by_name):
            return Entry(label, self._with_rivals(label, users, is_alone=False))
        user = users[0]
        is_stated = any(users == look_up(bare(cell)) for cell in (*logins, *emails) if cell)
        is_certain = self._fits(user, words) and (is_stated or self._is_corroborated(user, words))
        return Entry(label, users if is_certain else [])

    def _is_corroborated(self, user: str, words: set[str]) -> bool:
        """Return whether a row with a name of these words may choose a user by an ID or a local part alone.

        Accounts here are not the school's: its "beatriz" may be another Beatriz, or a student's mother.
        """
        people, own = self._people, set(words_of(user))
        if _STUDENT_NUMBER.search(people.login_name(user)):
            return True
        if not words:
            shown = (set(words_of(people.display_name(each))) for each in people.with_words(user))
            return len(own) > 1 or not any(own <= name for name in shown)
        return len(words.intersection(words_of(people.display_name(user)) or own)) > 1 or (
            bool(people.display_name(user)) and not own <= words
        )

    def _fits(self, user: str, words: set[str], *, exactly: bool = False) -> bool:
        """Return whether a user's display name has all of a row's words, or else is a short form of them."""
        shown = set(words_of(self._people.display_name(user)))
        return words <= shown or (shown <= words and not exactly)

    def _by_email(self, cell: str) -> list[str]:
        """Return the people whose user name is an e-mail address, or its local part."""
        match = _EMAIL.search(cell)
        if match is None:
            return []
        people = self._people
        whole, local = (
            list(filter(people.is_person, people.with_user_name(each))) for each in match.group(0, 1)
        )
        return whole or local
