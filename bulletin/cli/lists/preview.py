"""Says how a table's columns were read."""

from collections.abc import Sequence

from bulletin.cli.output import Printer
from bulletin.core.class_lists.groups import Group
from bulletin.core.class_lists.table import ColumnUse
from bulletin.core.errors import N_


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
