"""Says how a table's columns were read."""

from bulletin.cli.output import Printer
from bulletin.core.board.text.class_lists.table import ColumnUse
from bulletin.core.errors import N_


def describe_columns(show: Printer, columns: ColumnUse) -> str:
    templates = (
        N_("Columns used: {headings}."),
        N_("Guessed to be a status: {headings}."),
        N_("Columns ignored: {headings}."),
    )
    parts = zip(templates, columns, strict=True)
    return " ".join(show.translate(template, headings=", ".join(each)) for template, each in parts if each)
