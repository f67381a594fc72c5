"""Reads a list that a spreadsheet or a school's system has saved, in any usual format and encoding."""

import sys
from codecs import BOM_UTF8
from pathlib import Path
from typing import IO, Final, NamedTuple

from bulletin.cli.archive import ZIP_SIGNATURES, Archive
from bulletin.core.class_lists.rows import Row
from bulletin.core.class_lists.table import Table
from bulletin.core.errors import N_
from bulletin.core.limits import MIB
from bulletin.i18n import UserError
from bulletin.runtime.text_input import SPREADSHEETS, detect_encoding, normalize_text, stdin_closed_error

FILE_BYTES_MAX: Final = 64 * MIB
_OLD_OR_ENCRYPTED_WORKBOOK: Final = b"\xd0\xcf\x11\xe0"
_OTHER_FORMAT: Final = N_("This format can't be read. Save the sheet as CSV, or as .xlsx without a password.")


class ListText(NamedTuple):
    """A list, and the encoding in which it was read."""

    text: str
    encoding: str = "utf-8"


def open_list(file: str) -> ListText | Archive:
    """Return the text of a file or a workbook, or else a folder or a ZIP. ``-`` is standard input."""
    if file == "-" and sys.stdin is None:
        raise stdin_closed_error()
    path = Path(file).expanduser()
    try:
        if file == "-":
            return _read(sys.stdin.buffer, path)
        if file and path.is_dir():
            return Archive(path)
        with path.open("rb") as source:
            return _read(source, path)
    except OSError as error:
        raise UserError(N_("Cannot read {file}: {why}"), file=file, why=error.strerror) from None


def read_list_file(file: str) -> ListText:
    """Return the text of a file or a workbook. ``-`` is standard input."""
    return _as_text(open_list(file))


def read_member(archive: Archive, name: str) -> ListText:
    with archive.open(name) as source:
        return _as_text(_read(source, Path(name)))


def _as_text(content: ListText | Archive) -> ListText:
    if isinstance(content, Archive):
        raise UserError(N_("This is a folder or an archive. Give only the file that lists the people."))
    return content


def _read(source: IO[bytes], path: Path) -> ListText | Archive:
    data = source.read(FILE_BYTES_MAX + 1)
    if len(data) > FILE_BYTES_MAX:
        message = N_("The file is larger than {most} MiB. Split it, keeping each space in one part.")
        raise UserError(message, most=FILE_BYTES_MAX // MIB)
    if data.startswith((_OLD_OR_ENCRYPTED_WORKBOOK, b"%PDF-")):
        raise UserError(_OTHER_FORMAT)
    if not data.startswith(ZIP_SIGNATURES):
        return _decode(data)
    archive = Archive(path, data)
    if "xl/workbook.xml" in archive.sizes:
        from bulletin.cli.lists.workbook import read_workbook  # noqa: PLC0415 - openpyxl is slow to load

        return ListText(read_workbook(archive))
    if archive.sizes.keys() & {"mimetype", "[Content_Types].xml"}:  # other office documents
        raise UserError(_OTHER_FORMAT)
    return archive


def _decode(data: bytes) -> ListText:
    encoding = detect_encoding(data, SPREADSHEETS)
    # A file with UTF-8's byte order mark is still read in a code page if somebody has appended a row in one.
    # The mark would then become part of the first heading.
    data = data.removeprefix(BOM_UTF8)
    try:
        return ListText(normalize_text(data.decode(encoding)).rstrip("\0"), encoding)
    except UnicodeDecodeError:
        raise UserError(N_("The list is not text in a known encoding. Save it as CSV in UTF-8.")) from None


def check_shape(table: Table, row: Row) -> None:
    """Refuse a row whose cells may be under the wrong headings."""
    if row.has_stray_quote:
        raise UserError(N_("Line {line} has a misplaced quotation mark. Correct it."), line=row.line)
    if table.has_extra_cells(row):
        message = N_(
            "Line {line} has more cells than the header. Quote the cells that contain the separator."
        )
        raise UserError(message, line=row.line)
