"""Reads a registrar's table, whose rows name a space, a user and a role.

A faulty row that would give access fails the whole file. Any other is reported, and protects from removal
everybody whom it could mean.
"""

import re
from collections.abc import Container, Mapping, Sequence
from enum import StrEnum, auto
from functools import lru_cache
from typing import Final, NamedTuple

import attrs

from bulletin.cli.lists.files import check_shape
from bulletin.cli.lists.groups import TableChoice
from bulletin.cli.lists.odd_rows import totals
from bulletin.cli.lists.options import ROLES, Words, as_argument
from bulletin.core.board.text import validation
from bulletin.core.class_lists.end_dates import has_passed
from bulletin.core.class_lists.groups import (
    Group,
    join_columns,
    sort_by_other_columns,
    sort_by_subtitle,
    without_idle_questions,
)
from bulletin.core.class_lists.headings import NO_COLUMN, Column, Header
from bulletin.core.class_lists.roles import OUTSIDER, ROLE_OF_MOODLE_TYPE, role_of
from bulletin.core.class_lists.rows import Row, keyword
from bulletin.core.class_lists.status import Status
from bulletin.core.class_lists.subtitles import Subtitles
from bulletin.core.class_lists.table import ColumnUse, Table, Verdict, split_table
from bulletin.core.client.naming import normalize_name
from bulletin.core.errors import N_, Refusal
from bulletin.core.limits import NAME_BYTES_MAX
from bulletin.i18n import UserError
from bulletin.transport.endpoints import quote_input

_SCIENTIFIC_NOTATION: Final = re.compile(r"\d(?:[.,]\d+)?[eE]\+\d+")
_FORMULA_ERROR: Final = re.compile(r"#(?:N/[AD]|[\w/]+[!?]|##+)")
_NO_HEADER: Final = N_(
    "The file needs a header that names each of these columns once: space,user,role. Name other headings "
    "as in --columns space=Class,user=Login. For an export of several files, give its folder or ZIP."
)


class Cause(StrEnum):
    """Why a row enrols nobody."""

    UNKNOWN_STATUS = auto()
    PENDING = auto()
    GUESSED_STATUS = auto()
    OUTSIDER = auto()
    GROUP = auto()
    ROLE_ID = auto()
    ENDED = auto()
    CLASS_CLOSED = auto()
    NO_USER_NAME = auto()
    NO_SIS_ID = auto()
    FORMULA_ERROR = auto()


class Doubt(NamedTuple):
    """A cause, with the cell and the heading that show it."""

    cause: Cause
    cell: str = ""
    heading: str = ""


class Enrolment(NamedTuple):
    """One row. An empty role enrols a newcomer as a member, and keeps the role of anybody else.

    :param status: active, left, or else unknown because of ``doubt``.
    :param place: the row's file and line if its space or user is unreadable, and therefore empty.
    """

    space: str
    user: str
    role: str
    status: Status = Status.ACTIVE
    doubt: Doubt | None = None
    place: str = ""


@attrs.define
class Enrolments:
    """The content of a file or an export.

    :param id_heading: the heading of the user's column if that may hold internal ids, or else empty.
    :param columns: how the columns were used, by file name. The name is empty unless the file is in an
        export.
    :param encodings: the encoding of each file, by the same names.
    :param titles: the title of each space, by its name.
    :param is_delta: whether the export declares that it has only changes.
    :param footers: the file and line of each row that was skipped because it only counts the other rows.
    :param places: for each name of a user or a space, the file and line of a row that has it.
    """

    rows: list[Enrolment] = attrs.Factory(list)
    id_heading: str = ""
    columns: dict[str, ColumnUse] = attrs.Factory(dict)
    encodings: dict[str, str] = attrs.Factory(dict)
    titles: dict[str, str] = attrs.Factory(dict)
    is_delta: bool = False
    footers: list[str] = attrs.Factory(list)
    places: dict[str, str] = attrs.Factory(dict)
    groups: list[Group] = attrs.Factory(list)


class Record(NamedTuple):
    """A user's name, a class's title or a section's course, from another file of an export."""

    text: str = ""
    verdict: Verdict = Verdict()


class _Listed(NamedTuple):
    """The cells and the status of one of a row's enrolments."""

    row: Row
    cells: dict[Column, str]
    verdict: Verdict


@lru_cache(maxsize=2**16)
def tidy(cell: str) -> str:
    return normalize_name(" ".join(cell.split()))


@attrs.frozen
class EnrolmentReader:
    """Reads one table of enrolments.

    :param named: the value of ``--columns``.
    :param today: the date in ISO format, to compare the rows' end dates with.
    :param file: the table's name within its export.
    :param role: everybody's role, if the file's name implies it.
    :param users: the export's users by id, or None if the table has the user names itself.
    """

    named: Mapping[Column, str] = attrs.Factory(dict)
    words: Words = attrs.Factory(Words)
    today: str = ""
    choice: TableChoice = attrs.Factory(TableChoice)
    file: str = ""
    role: str = ""
    users: Mapping[str, Record] | None = None
    classes: Mapping[str, Record] = attrs.Factory(dict)
    sections: Mapping[str, Record] = attrs.Factory(dict)

    def read(self, text: str) -> Enrolments:
        header, rows = split_table(text, self._courses, self.named)
        if header is None:
            raise self._header_error(text)
        table, courses, result = Table(header, rows, self.words.statuses), self._courses(header), Enrolments()
        statuses = {
            course: [each for each in table.status_columns if header.applies_to(each.position, course)]
            for course in courses
        }
        is_canvas = not {"courseid", "sectionid"}.isdisjoint(header.keywords)
        first = next(iter(courses.values()))
        space, user = first[Column.SPACE], first[Column.USER]
        for row in totals(table.rows, space=space, user=user, role=first.get(Column.ROLE)):
            table.rows.remove(row)
            result.footers.append(self._place(row))
        used = {index for each in courses.values() for index in each.values()}
        subtitles = _subtitles(table, used)
        listed = []
        for row in (*subtitles.rows, *subtitles.footer):
            check_shape(table, row)
            for course, positions in courses.items():
                cells = {kind: tidy(row.cell(index)) for kind, index in positions.items()}
                if cells[Column.SPACE] or not course:
                    listed.append(_Listed(row, cells, table.verdict(row, statuses[course])))
        result.groups, unchosen = self._sort(table, listed, used, subtitles)
        for row, cells, verdict in listed:
            enrolment = self._enrolment(
                row, cells, verdict, is_canvas=is_canvas, unchosen=unchosen.get(row.line)
            )
            result.rows.append(self._checked(row, enrolment))
            for name in enrolment.space, enrolment.user:
                result.places.setdefault(name, self._place(row))
        result.columns[self.file] = table.column_use(used)
        if self.users is None and user not in header.find(Column.USER, Column.STUDENT_NUMBER):
            result.id_heading = table.heading(user)
        return result

    def _sort(
        self, table: Table, listed: Sequence[_Listed], used: Container[int], subtitles: Subtitles
    ) -> tuple[list[Group], dict[int, Doubt]]:
        """Return the groups of the active rows, and by its line a group that leaves a row out."""
        active = [each for each in listed if each.verdict.status is Status.ACTIVE]
        rows = list({each.row.line: each.row for each in active}.values())
        insiders = {each.row.line for each in active if self._role(each.cells)[1] != OUTSIDER}
        outsiders = [position for position, row in enumerate(rows) if row.line not in insiders]
        columns = sort_by_other_columns(table, rows, used, wanted=self.choice.only)
        by_subtitle = sort_by_subtitle(subtitles.of(rows), self.choice.only)
        outsiders += (row for each in by_subtitle for row in each.rows_left_out())
        groups, positions = join_columns([*by_subtitle, *without_idle_questions(columns, outsiders)])
        doubts = {
            i: Doubt(Cause.GROUP, groups[i].value, groups[i].heading) for i in self.choice.left_out(groups)
        }
        of_rows = zip(rows, positions, strict=False)
        return groups, {row.line: doubts[i] for row, of_row in of_rows for i in of_row if i in doubts}

    def _place(self, row: Row) -> str:
        return f"{self.file}:{row.line}".removeprefix(":")

    def _header_error(self, text: str) -> UserError:
        """Say which columns the likeliest header lacks."""
        usual, _ = split_table(text, lambda each: each.kinds and len(each.keywords) > 1)
        if usual is None:
            return UserError(_NO_HEADER)
        header = Header(usual.row, self.named)
        course = next(map(header.course_of, header.find(Column.SPACE)), "")
        misspelled = [kind for kind, each in self.named.items() if each not in (*header.keywords, NO_COLUMN)]
        if not (kinds := misspelled or self._unclear(self._candidates(header, course), course)):
            return UserError(_NO_HEADER)
        message = N_(
            "A column is missing or ambiguous among these headings: {headings}. Add --columns {options}. "
            "If the file has no roles, write role=-"
        )
        headings = ", ".join(map(quote_input, filter(None, header.row.cells)))
        return UserError(message, headings=headings, options=",".join(f"{kind}=…" for kind in kinds))

    def _courses(self, header: Header) -> dict[str, dict[Column, int]]:
        """Return the columns of each enrolment in a row, by Moodle's course number or an empty string."""
        numbers = dict.fromkeys(
            map(header.course_of, header.find(Column.SPACE) or header.find(Column.SECTION))
        )
        courses = {}
        for number in numbers:
            found = self._candidates(header, number)
            if not self._unclear(found, number):
                courses[number] = {kind: each[0] for kind, each in found.items() if each}
        return {"": courses[""]} if "" in courses else courses

    def _candidates(self, header: Header, course: str) -> dict[Column, list[int]]:
        """Return the possible positions of each of an enrolment's cells."""
        ids = [Column.USER_ID, Column.RECORD_ID] if self.role else [Column.USER_ID]
        users = [Column.USER, *ids, Column.STUDENT_NUMBER] if self.users is None else ids
        others = [Column.ROLE, Column.ROLE_ID, Column.ROLE_TYPE, Column.END]
        found = {kind: header.best(kind, course=course) for kind in others}
        found[Column.SPACE] = header.best(Column.SPACE, Column.SECTION, course=course)
        found[Column.USER] = header.best(*users)
        found[Column.SECTION] = header.best(Column.SECTION) if self.sections else []
        return found

    def _unclear(self, found: Mapping[Column, list[int]], course: str) -> list[Column]:
        """Return the kinds of column that have several candidates, or are required and have none."""
        required = {Column.SPACE, Column.USER}
        # An overlooked role column would enrol parents and guests, so only some files may lack it.
        if not (course or self.role or Column.ROLE in self.named or required <= self.named.keys()):
            required.add(Column.ROLE)
        return [kind for kind, each in found.items() if len(each) > 1 or (kind in required and not each)]

    def _enrolment(
        self,
        row: Row,
        cells: Mapping[Column, str],
        verdict: Verdict,
        *,
        is_canvas: bool,
        unchosen: Doubt | None,
    ) -> Enrolment:
        space, user = cells[Column.SPACE], cells[Column.USER]
        if not space and (section := self.sections.get(cells.get(Column.SECTION, ""))):
            space = section.text
        if self.users is not None:
            user, of_user = self.users.get(user, Record())
            verdict = max(verdict, of_user)
        stated, role = self._role(cells)
        outsider = Doubt(Cause.OUTSIDER, stated) if role == OUTSIDER else None
        if verdict.status >= Status.LEFT:
            return Enrolment(space, user, "", Status.LEFT, outsider)
        doubt = outsider or unchosen or _doubt_of_status(verdict) or self._doubt(row, cells, space, user)
        if is_canvas and not doubt and not (space and user):
            doubt = Doubt(Cause.NO_SIS_ID)  # A course or an account that was made by hand has none.
        if not (doubt or stated or role) and (role_id := cells.get(Column.ROLE_ID)):
            doubt = Doubt(Cause.ROLE_ID, role_id)  # It may be that of an observer.
        if doubt:
            return Enrolment(space, user, "", Status.UNKNOWN, doubt)
        if role is None:
            message = N_(
                "Line {line}: {given} is not a known role. Say what it means, as in --map {word}=member. "
                "The other roles are owner, moderator and none."
            )
            raise UserError(message, line=row.line, given=quote_input(stated), word=as_argument(stated))
        return Enrolment(space, user, role)

    def _role(self, cells: Mapping[Column, str]) -> tuple[str, str | None]:
        """Return a row's word for its role, and what that means. None means an unknown word."""
        type_ = cells.get(Column.ROLE_TYPE, "")
        if stated := cells.get(Column.ROLE) or ROLE_OF_MOODLE_TYPE.get(type_, type_) or self.role:
            word = keyword(stated)
            return stated, self.words.roles.get(word) or ROLES.get(role_of(word) or "")
        role_id = cells.get(Column.ROLE_ID, "")
        role = self.words.roles.get(keyword(role_id), "")
        return role_id if role else "", role

    def _doubt(self, row: Row, cells: Mapping[Column, str], space: str, user: str) -> Doubt | None:
        """Return why the row of an active person gives no access."""
        if error := next(filter(_FORMULA_ERROR.fullmatch, (space, user)), None):
            return Doubt(Cause.FORMULA_ERROR, error)
        if cells[Column.USER] and not user:
            return Doubt(Cause.NO_USER_NAME)
        # Neither of these removes anybody, since it happens to the whole class at the end of the term.
        if space in self.classes and (verdict := self.classes[space].verdict).status >= Status.LEFT:
            return Doubt(Cause.CLASS_CLOSED, verdict.cell)
        end = cells.get(Column.END, "")
        if (has_ended := end and has_passed(end, self.today)) is None:
            message = N_("Line {line}: the end date {given} is unclear. Write that column as YYYY-MM-DD.")
            raise UserError(message, line=row.line, given=quote_input(end))
        return Doubt(Cause.ENDED, end) if has_ended else None

    def _checked(self, row: Row, enrolment: Enrolment) -> Enrolment:
        """Refuse an active row with an unreadable name. In any other row, clear that name."""
        space, user = enrolment.space, enrolment.user
        has_user = user and not (_SCIENTIFIC_NOTATION.fullmatch(user) or _FORMULA_ERROR.fullmatch(user))
        has_space = _can_name_space(space)
        if has_space and has_user:
            return enrolment
        if enrolment.status is not Status.ACTIVE:
            return enrolment._replace(
                space=space if has_space else "", user=user if has_user else "", place=self._place(row)
            )
        if not (space and user):
            message = N_("Line {line} lacks the space or the user. Complete it, or remove it.")
        elif has_user:
            message = N_("Line {line}: {given} can't name a space. Use up to {most} bytes of visible text.")
        else:
            message = N_(
                "Line {line}: a spreadsheet rounded the user to {given}. Import that column as text."
            )
        given = quote_input(space if has_user else user)
        raise UserError(message, line=row.line, given=given, most=NAME_BYTES_MAX)


def _subtitles(table: Table, used: set[int]) -> Subtitles:
    """Find the subtitles. A lone cell in a column that is read needs a colon, or else is a faulty row."""
    read = used | {each.position for each in table.status_columns}
    values = {row.cell(index) for row in table.rows for index in read}
    return Subtitles(
        table.rows,
        is_person=lambda cells: len(cells) > 1 or (cells[0] in values and not cells[0].endswith(":")),
        may_be_person=lambda _index, _cell: False,
    )


def _doubt_of_status(verdict: Verdict) -> Doubt | None:
    if verdict.status is Status.ACTIVE:
        return None
    cause = Cause.PENDING if verdict.status is Status.PENDING else Cause.UNKNOWN_STATUS
    return Doubt(Cause.GUESSED_STATUS if verdict.is_guess else cause, verdict.cell, verdict.heading)


def _can_name_space(name: str) -> bool:
    try:
        validation.name(name, "espaco")
    except Refusal:
        return False
    return not _FORMULA_ERROR.fullmatch(name)
