"""Says how a table's columns were read."""

from bulletin.cli.output import Printer
from bulletin.core.class_lists.table import ColumnUse
from bulletin.core.errors import N_


def _sentences(columns: ColumnUse) -> list[tuple[str, str]]:
    templates = (
        N_("Columns used: {headings}."),
        N_("Guessed to be a status: {headings}."),
        N_("Columns ignored: {headings}."),
    )
    return [(template, ", ".join(each)) for template, each in zip(templates, columns, strict=True) if each]


def describe_columns(show: Printer, columns: ColumnUse) -> str:
    return " ".join(show.translate(template, headings=headings) for template, headings in _sentences(columns))


def notify_of_columns(show: Printer, columns: ColumnUse) -> None:
    for template, headings in _sentences(columns):
        show.notice(template, headings=headings)
