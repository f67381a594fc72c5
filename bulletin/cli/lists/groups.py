"""Chooses among the groups of a table's rows, and prints the choice.

Known words choose as in the web UI. Where that would ask the user, a command stops until ``--only`` decides.
So a preview, the real run and a script all choose the same people.
"""

from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from itertools import groupby
from typing import Final, NamedTuple

from bulletin.cli.lists.options import as_argument
from bulletin.cli.output import Printer
from bulletin.core.class_lists.groups import OTHERS, Choice, Group
from bulletin.core.class_lists.rows import keyword
from bulletin.core.errors import N_
from bulletin.i18n import UserError

_NO_GROUPS: Final = N_(
    "Nothing was changed, because --only matches no group under '{heading}'. Correct it, or remove it."
)
_UNKNOWN: Final = N_(
    "Nothing was changed, because unknown words sort the rows under these headings: {headings}. "
    "Add this option, with only the groups that you mean: --only {option}"
)
_UNKNOWN_WITHOUT_OPTION: Final = N_(
    "Nothing was changed, because unknown words sort the rows under these headings: {headings}. "
    "Keep only the rows that you mean, and delete those columns."
)


class TableChoice(NamedTuple):
    """The options with which the user answered the questions about a table.

    :param only: the value of ``--only``: the keywords of the chosen groups, by that of their heading.
    :param name_columns: the headings that a class list's ``--columns`` names.
    """

    only: Mapping[str, Collection[str]] = {}
    name_columns: Sequence[str] = ()

    def left_out(self, groups: Sequence[Group]) -> set[int]:
        """Return the positions of the groups that are not chosen."""

        def is_chosen(group: Group) -> bool:
            chosen = self.only.get(keyword(group.heading))
            return group.is_chosen if chosen is None else keyword(group.value) in chosen

        return {position for position, group in enumerate(groups) if not is_chosen(group)}

    def check(self, groups: Sequence[Group]) -> None:
        """Refuse a misspelled ``--only``. One group may be absent, since a script's file changes."""
        for heading, chosen in self.only.items():
            if not any(keyword(each.heading) == heading and keyword(each.value) in chosen for each in groups):
                raise UserError(_NO_GROUPS, heading=heading)


def review_groups(show: Printer, groups: Sequence[Group], choice: TableChoice | None) -> None:
    """Print each column's groups, and how to choose others.

    :param choice: None if the command has no options for that.
    :raises UserError: a group is unknown, and the user has not chosen in its column.
    """
    only, left_out = (choice or TableChoice()).only, (choice or TableChoice()).left_out(groups)
    labels = {"": show.translate(N_("(empty)")), OTHERS: show.translate(N_("(other)"))}
    unknown = [each for each in groups if each.choice is Choice.ASK and keyword(each.heading) not in only]
    for heading, of_column in groupby(enumerate(groups), lambda each: each[1].heading):
        column = list(of_column)
        for template, found in (
            (N_("Included under {heading}: {groups}"), [each for i, each in column if i not in left_out]),
            (N_("Unknown under {heading}: {groups}"), [each for _, each in column if each in unknown]),
            (
                N_("Left out under {heading}: {groups}"),
                [each for i, each in column if i in left_out and each not in unknown],
            ),
        ):
            if counts := ", ".join(f"{labels.get(each.value, each.value)} ({each.rows})" for each in found):
                show.notice(template, heading=heading, groups=counts)
    if headings := list(dict.fromkeys(each.heading for each in unknown)):
        option = _as_option(_proposal(groups, headings))
        raise UserError(
            _UNKNOWN if choice else _UNKNOWN_WITHOUT_OPTION, option=option, headings=", ".join(headings)
        )
    if groups and choice and not only:
        show.notice(
            N_("To choose the groups yourself, list them as in --only {option}"),
            option=_as_option(groups[:1]),
        )


def _proposal(groups: Sequence[Group], headings: Iterable[str]) -> Iterator[Group]:
    """Yield the groups to print. A column's unknown ones are among them unless its largest is the class."""
    for heading in headings:
        column = [each for each in groups if each.heading == heading]
        proposed = (Choice.IN,) if column[0].is_chosen else (Choice.IN, Choice.ASK)
        yield from (each for each in column if each.choice in proposed)


def _as_option(groups: Iterable[Group]) -> str:
    return ",".join(
        f"{as_argument(each.heading)}={each.value and as_argument(each.value)}" for each in groups
    )
