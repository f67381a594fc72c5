"""Joins the files of an export by their ids: OneRoster, Microsoft School Data Sync (SDS) and Canvas."""

import re
from collections import defaultdict
from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager
from pathlib import PurePosixPath
from typing import Final

import attrs

from bulletin.cli.archive import Archive
from bulletin.cli.lists.enrolments import EnrolmentReader, Enrolments, Record, tidy
from bulletin.cli.lists.files import check_shape, open_list, read_member
from bulletin.core.class_lists.headings import NO_COLUMN, Column, Header
from bulletin.core.class_lists.rows import keyword
from bulletin.core.class_lists.status import Status
from bulletin.core.class_lists.table import Table, split_table
from bulletin.core.errors import N_
from bulletin.i18n import Language, UserError
from bulletin.runtime.escape import escape_controls

_TABLE_SUFFIXES: Final = ".csv", ".tsv", ".txt", ".xlsx"
_DELTA: Final = re.compile(r"file\.enrollments\W+delta", re.IGNORECASE)


def read_enrolments(file: str, reader: EnrolmentReader, language: Language) -> Enrolments:
    """Read a file, a folder or a ZIP."""
    content = open_list(file)
    if isinstance(content, Archive):
        result = _Export(content, reader, language).read()
    else:
        result = reader.read(content.text)
        result.encodings[file] = content.encoding
    if not result.rows:
        raise UserError(N_("The list names nobody. Give one person in each line."))
    return result


class _Export:
    def __init__(self, archive: Archive, reader: EnrolmentReader, language: Language) -> None:
        self._archive: Final = archive
        self._reader: Final = reader
        self._language: Final = language
        self._tables: Final = sorted(name for name in archive.sizes if name.lower().endswith(_TABLE_SUFFIXES))
        self._result: Final = Enrolments()
        self._folder: PurePosixPath | None = None

    def read(self) -> Enrolments:
        main = self._find("(student)?enroll?ments?") or (self._tables[0] if len(self._tables) == 1 else "")
        if not main:
            message = N_("{file} has no enrollments.csv or StudentEnrollment.csv. Name the file to read.")
            raise UserError(message, file=self._archive.path)
        self._folder = PurePosixPath(main).parent  # Another term's export may use the same ids.
        if self._find("studentenroll?ments?"):  # SDS 1 keeps students and teachers apart.
            self._add(main, "students?", "student")
            if teachers := self._find("teacherrosters?"):
                self._add(teachers, "teachers?", "teacher")
        else:
            self._add(main, "users", "")
        if manifest := self._find("manifest"):
            with self._reading(manifest) as text:
                self._result.is_delta = bool(_DELTA.search(text))
        return self._result

    def _find(self, stem: str) -> str:
        """Return the table whose name matches a pattern, or an empty string."""
        paths = {name: PurePosixPath(name) for name in self._tables}
        found = [
            name
            for name, path in paths.items()
            if re.fullmatch(stem, keyword(path.stem)) and self._folder in (None, path.parent)
        ]
        if len(found) > 1:
            message = N_("The export has both {one} and {other}. Give a folder that has only one of them.")
            raise UserError(message, one=escape_controls(found[0]), other=escape_controls(found[1]))
        return "".join(found)

    @contextmanager
    def _reading(self, name: str) -> Iterator[str]:
        """Give a file's text, and name that file in any error."""
        try:
            text, self._result.encodings[name] = read_member(self._archive, name)
            yield text
        except UserError as error:
            why = self._language.translate_error(error)
            raise UserError(N_("Cannot read {file}: {why}"), file=escape_controls(name), why=why) from None

    def _add(self, name: str, users_stem: str, role: str) -> None:
        """Read a file of enrolments, with the files to which its ids refer."""
        reader = attrs.evolve(self._reader, file=PurePosixPath(name).name, role=role)
        with self._reading(name) as text:
            header, _ = split_table(text, lambda each: each.find(Column.SPACE, Column.SECTION))
        if header:
            header = Header(header.row, reader.named)
            reader = self._with_classes(self._with_users(reader, header, users_stem), header)
        with self._reading(name) as text:
            part = reader.read(text)
        self._result.rows += part.rows
        self._result.groups += part.groups
        self._result.footers += part.footers
        self._result.places |= part.places
        self._result.columns |= part.columns
        self._result.id_heading = self._result.id_heading or part.id_heading
        self._result.titles |= {space: record.text for space, record in reader.classes.items()}

    def _with_users(self, reader: EnrolmentReader, header: Header, stem: str) -> EnrolmentReader:
        if header.find(Column.USER) or not (name := self._find(stem)):
            return reader
        named = dict(reader.named)
        of_users = {Column.USER: named.pop(Column.USER)} if Column.USER in named else {}
        # OneRoster's users have a userId too, but its enrolments refer to the sourcedId.
        keys = [Column.USER_ID] if "userid" in header.keywords else []
        users = self._records(name, [*keys, Column.RECORD_ID], [Column.USER], of_users)
        if users is None:
            message = N_("{file} lacks the users' ids or names. Name the latter as in --columns user=email")
            raise UserError(message, file=escape_controls(name))
        return attrs.evolve(reader, named=named, users=users)

    def _with_classes(self, reader: EnrolmentReader, header: Header) -> EnrolmentReader:
        space = "".join(header.keywords[index] for index in header.best(Column.SPACE, Column.SECTION))
        classes = sections = None
        titles = [Column.TITLE, Column.NAME]
        if space == "classsourcedid":
            classes = self._records(self._find("classes"), [Column.RECORD_ID], titles)
        elif space == "courseid":
            classes = self._records(self._find("courses"), [Column.SPACE], titles)
            sections = self._records(self._find("sections"), [Column.SECTION], [Column.SPACE])
        elif space.startswith("section"):
            classes = self._records(self._find("sections?"), [Column.SECTION, Column.RECORD_ID], titles)
        return attrs.evolve(reader, classes=classes or {}, sections=sections or {})

    def _records(
        self,
        name: str,
        keys: Sequence[Column],
        values: Sequence[Column],
        named: Mapping[Column, str] | None = None,
    ) -> dict[str, Record] | None:
        """Return a file's records by their ids, or None if the file or these columns are missing."""
        if not name:
            return None
        with self._reading(name) as text:
            header, rows = split_table(text, lambda each: each.find(*keys) and each.find(*values), named)
            if header is None:
                return None
            # ``--columns`` couldn't correct a guess in this file. Naming its status prevents one.
            status = next((header.keywords[index] for index in header.find(Column.STATUS)), NO_COLUMN)
            header = Header(header.row, {**header.named, Column.STATUS: status})
            table = Table(header, rows, self._reader.words.statuses)
            key, value = header.find(*keys)[0], header.find(*values)[0]
            records = defaultdict(list)
            for row in table.rows:
                check_shape(table, row)
                records[tidy(row.cell(key))].append(Record(tidy(row.cell(value)), table.verdict(row)))
        self._result.columns[PurePosixPath(name).name] = table.column_use([key, value])
        return {id_: _only(each) for id_, each in records.items() if id_}


def _only(records: list[Record]) -> Record:
    """Return an id's record, or an empty one if they conflict. Canvas also lists a user's former logins."""
    current = [each for each in records if each.verdict.status < Status.LEFT] or records
    return current[0] if len({each.text for each in current}) == 1 else Record()
