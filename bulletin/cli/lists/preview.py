"""Says how a file's bytes and a table's columns were read."""

from collections.abc import Mapping, Sequence
from typing import Final

from bulletin.cli.output import Printer, name_list
from bulletin.core.class_lists.groups import Group
from bulletin.core.class_lists.table import ColumnUse
from bulletin.core.errors import N_
from bulletin.runtime.text_input import is_utf

_GUESSED_ENCODING: Final = N_(
    "Read as {encoding}, which is a guess: {files}. If any letters are wrong, save the text as UTF-8."
)


def notify_of_encodings(show: Printer, encodings: Mapping[str, str]) -> None:
    """Name each encoding other than UTF, with its files. ``-`` is standard input."""
    for encoding in sorted({each for each in encodings.values() if not is_utf(each)}):
        files = [file for file, each in encodings.items() if each == encoding]
        shown = show.translate(N_("standard input")) if files == ["-"] else name_list(files)
        show.notice(_GUESSED_ENCODING, encoding=encoding, files=shown)


def _sentences(columns: ColumnUse, groups: Sequence[Group]) -> list[tuple[str, str]]:
    sorting = {group.heading for group in groups}  # These are printed with their groups.
    columns = columns._replace(ignored=tuple(each for each in columns.ignored if each not in sorting))
    templates = (
        N_("Columns used: {headings}."),
        N_("Guessed to be a status: {headings}."),
        N_("Columns ignored: {headings}."),
    )
    return [(template, ", ".join(each)) for template, each in zip(templates, columns, strict=True) if each]


def describe_columns(show: Printer, columns: ColumnUse, groups: Sequence[Group] = ()) -> str:
    return " ".join(
        show.translate(template, headings=headings) for template, headings in _sentences(columns, groups)
    )


def notify_of_columns(show: Printer, columns: ColumnUse, groups: Sequence[Group]) -> None:
    for template, headings in _sentences(columns, groups):
        show.notice(template, headings=headings)
