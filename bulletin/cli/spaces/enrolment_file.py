"""Reads a registrar's CSV file, whose rows name a space, a user and a role.

A row that can't be understood fails the whole file: skipping it could remove that person from a space.
"""

import csv
import re
from collections.abc import Iterator, Mapping
from typing import Final, NamedTuple

from bulletin.cli.spaces.enrolment_columns import EnrolmentColumns, find_enrolment_columns
from bulletin.core.board.settings import MEMBER, MODERATOR, OWNER
from bulletin.core.board.text import validation
from bulletin.core.board.text.class_lists.status import Status, status_of
from bulletin.core.board.text.class_lists.table import TITLE_ROWS_MAX, keyword
from bulletin.core.client.naming import normalize_name
from bulletin.core.errors import N_, Refusal
from bulletin.core.limits import NAME_BYTES_MAX
from bulletin.i18n import UserError
from bulletin.transport.endpoints import quote_input

_DELIMITERS: Final = ",;\t|"
_SCIENTIFIC_NOTATION: Final = re.compile(r"\d(?:[.,]\d+)?[eE]\+\d+")
_ROLES: Final = {
    **dict.fromkeys(("owner", "teacher", "dono", "dona", "professor", "professora"), OWNER),
    **dict.fromkeys(("moderator", "assistant", "moderador", "moderadora", "monitor", "monitora"), MODERATOR),
    **dict.fromkeys(("member", "student", "membro", "aluno", "aluna", "estudante"), MEMBER),
    **dict.fromkeys(("editingteacher", "instructor"), OWNER),
    **dict.fromkeys(("ta", "teachingassistant", "noneditingteacher", "grader", "aide"), MODERATOR),
    "": "",
}
_ROLE_OF_MOODLE_TYPE: Final = {"1": "student", "2": "editingteacher", "3": "noneditingteacher"}
_OUTSIDERS: Final = re.compile(
    "observer|parent|guardian|relative|guest|none|designer|coursebuilder|proctor|administrator|manager"
)
"""Matches the roles that other systems have for people who are not in the class."""
_LOCAL_DATE: Final = re.compile(r"(\d\d?)[/.-](\d\d?)[/.-](\d{2,4})")
_YEAR_FIRST_DATE: Final = re.compile(r"(\d{4})[/.-](\d\d?)[/.-](\d\d?)|(\d{4})(\d\d)(\d\d)\b")


class Enrolment(NamedTuple):
    """One row. An empty role enrols a newcomer as a member, and keeps the role of anybody else.

    :param doubt: the cell because of which the status is unknown.
    """

    space: str
    user: str
    role: str
    status: Status = Status.ACTIVE
    doubt: str = ""


class Enrolments(NamedTuple):
    """The rows of a file. ``id_heading`` is that of `EnrolmentColumns`."""

    rows: list[Enrolment]
    id_heading: str


def parse_enrolments(text: str, named: Mapping[str, str] | None = None, today: str = "") -> Enrolments:
    """Read a file's text.

    :param named: the value of ``--columns``.
    :param today: the date in ISO format, to compare the rows' end dates with.
    """
    lines = [line.strip(" \ufeff\x1a") + "\n" for line in text.split("\n")]
    start, delimiter, courses = _find_header(lines, named or {})
    rows = _rows(lines, start, delimiter)
    _, header = next(rows)
    enrolments: list[Enrolment] = []
    for line, cells in rows:
        if any(cells[len(header) :]):
            message = N_("Line {line} has more cells than the header. Quote the names that contain {mark}")
            raise UserError(message, line=line, mark=quote_input(delimiter))
        if any(cells) and cells != header:  # concatenated files repeat it
            filled = [each for each in courses if not each.is_numbered or each.cell(cells, "space")]
            enrolments += filter(None, (_enrolment(line, cells, each, today) for each in filled))
    if not enrolments:
        raise UserError(N_("The list names nobody. Give one person in each line."))
    return Enrolments(enrolments, courses[0].id_heading)


def _find_header(lines: list[str], named: Mapping[str, str]) -> tuple[int, str, list[EnrolmentColumns]]:
    """Return the header's index, its delimiter, and its columns."""
    for start, line in enumerate(lines[:TITLE_ROWS_MAX]):
        for delimiter in _DELIMITERS:
            cells = next(
                csv.reader([line[: csv.field_size_limit()]], delimiter=delimiter, skipinitialspace=True)
            )
            if courses := find_enrolment_columns(cells, named):
                return start, delimiter, courses
    raise UserError(
        N_(
            "The file needs a header that names each of these columns once: space,user,role. Name other "
            "headings as in --columns space=Class,user=Login. Internal ids, such as canvas_user_id, name no user."
        )
    )


def _rows(lines: list[str], start: int, delimiter: str) -> Iterator[tuple[int, list[str]]]:
    """Yield the first line number and the cells of each row."""
    # Strict, so that a stray quote is an error instead of swallowing the later rows.
    reader = csv.reader(lines[start:], delimiter=delimiter, skipinitialspace=True, strict=True)
    line = start + 1
    try:
        for cells in reader:
            yield line, [normalize_name(" ".join(cell.split())) for cell in cells]
            line = start + reader.line_num + 1
    except csv.Error:
        raise UserError(N_("Line {line} has a misplaced quotation mark. Correct it."), line=line) from None


def _enrolment(line: int, cells: list[str], columns: EnrolmentColumns, today: str) -> Enrolment | None:
    space, user, role, type_, end = (
        columns.cell(cells, kind) for kind in ("space", "user", "role", "type", "end")
    )
    status, stated = status_of(cells, columns.statuses)
    if status is Status.LEFT and not (space and user):
        return None  # Canvas and OneRoster omit the ids of deleted records.
    _check_names(line, space, user)
    role = role or _ROLE_OF_MOODLE_TYPE.get(type_, type_)
    if status is not Status.ACTIVE:
        return Enrolment(space, user, "", status, stated)
    if not role and (role_id := columns.cell(cells, "role_id")):  # It may be that of an observer.
        return Enrolment(space, user, "", Status.UNKNOWN, f"role_id {role_id}")
    word = keyword(role).removesuffix("enrollment")  # Canvas also writes StudentEnrollment.
    # An end date removes nobody, since the whole class passes it at the end of the term.
    has_ended = end and _has_passed(line, end, today)
    if has_ended or _OUTSIDERS.fullmatch(word):
        return Enrolment(space, user, "", Status.UNKNOWN, end if has_ended else role)
    if (known := _ROLES.get(word or role)) is None:
        message = N_("Line {line}: {given} is not a role. Use owner, moderator or member.")
        raise UserError(message, line=line, given=quote_input(role))
    return Enrolment(space, user, known)


def _has_passed(line: int, date: str, today: str) -> bool:
    verdicts = {each < today for each in _iso_dates(date)}
    if len(verdicts) != 1:
        message = N_("Line {line}: the end date {given} is unclear. Write that column as YYYY-MM-DD.")
        raise UserError(message, line=line, given=quote_input(date))
    return verdicts.pop()


def _iso_dates(text: str) -> list[str]:
    """Return each reading of a date. A spreadsheet may save the day or the month first."""
    if match := _YEAR_FIRST_DATE.match(text):
        year, month, day = (int(part) for part in match.groups() if part)
        readings = [(month, day)]
    elif match := _LOCAL_DATE.match(text):
        first, second, year = map(int, match.groups())
        year += 2000 if year < 100 else 0
        readings = [(first, second), (second, first)]
    else:
        return []
    return [f"{year:04}-{month:02}-{day:02}" for month, day in readings if 0 < month <= 12 and 0 < day <= 31]


def _check_names(line: int, space: str, user: str) -> None:
    if not (space and user):
        raise UserError(N_("Line {line} lacks the space or the user. Complete it, or remove it."), line=line)
    if _SCIENTIFIC_NOTATION.fullmatch(user):
        message = N_("Line {line}: a spreadsheet rounded the user to {given}. Import that column as text.")
        raise UserError(message, line=line, given=quote_input(user))
    try:
        validation.name(space, "espaco")
    except Refusal:
        message = N_("Line {line}: {given} can't name a space. Use up to {most} bytes of visible text.")
        raise UserError(message, line=line, given=quote_input(space), most=NAME_BYTES_MAX) from None
