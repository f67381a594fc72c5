"""Chooses among the groups of a table's rows, and prints the choice.

Known words choose as in the web UI. Where that would ask the user, a command stops until ``--only`` decides.
So a preview, the real run and a script all choose the same people.
"""

from collections.abc import Collection, Iterable, Mapping, Sequence
from itertools import groupby
from typing import Final, NamedTuple

from bulletin.cli.lists.options import ALL_GROUPS, as_argument
from bulletin.cli.output import Printer
from bulletin.core.class_lists.groups import OTHERS, Choice, Group
from bulletin.core.class_lists.rows import keyword
from bulletin.core.class_lists.subtitles import SUBTITLE
from bulletin.core.errors import N_
from bulletin.i18n import UserError

_NAMES_MIN: Final = 5
"""Fewer different cells may well be roles or statuses."""

_NO_GROUPS: Final = N_(
    "Nothing was changed, because --only matches no group under '{heading}'. Correct it, or remove it."
)
_UNKNOWN: Final = N_(
    "Nothing was changed, because unknown words sort the rows under these headings: {headings}. "
    "List the groups that you mean in --only, or write HEADING=:all: if a column doesn't matter. "
    "This takes the known groups, or else the largest: --only {option}"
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
            if chosen is None:
                return group.is_chosen
            return keyword(group.value) in chosen or (ALL_GROUPS in chosen and group.choice is not Choice.OUT)

        return {position for position, group in enumerate(groups) if not is_chosen(group)}

    def check(self, groups: Sequence[Group]) -> None:
        """Refuse a misspelled ``--only``. One group may be absent, since a script's file changes."""
        for heading, chosen in self.only.items():
            values = {keyword(each.value) for each in groups if keyword(each.heading) == heading}
            if not values or {*values, ALL_GROUPS}.isdisjoint(chosen):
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
        option = ",".join(_proposal([each for each in groups if each.heading == one]) for one in headings)
        raise UserError(
            _UNKNOWN if choice else _UNKNOWN_WITHOUT_OPTION, option=option, headings=", ".join(headings)
        )
    if groups and choice and not only:
        show.notice(
            N_("To choose the groups yourself, list them as in --only {option}"),
            option=_as_option(groups[:1]),
        )


def _proposal(column: Sequence[Group]) -> str:
    """Return a column's part of the option to print. People paste it, so it has one unknown group at most.

    A column whose cells hardly repeat holds names or the like, which a script must not list.
    """
    is_unknown = all(each.value and not each.is_chosen for each in column) and column[0].heading != SUBTITLE
    if is_unknown and len(column) >= _NAMES_MIN and 3 * len(column) > 2 * sum(each.rows for each in column):
        return f"{as_argument(column[0].heading)}={ALL_GROUPS}"
    known = [each for each in column if each.is_chosen]
    return _as_option(known or [each for each in column if each.choice is Choice.ASK][:1])


def _as_option(groups: Iterable[Group]) -> str:
    return ",".join(
        f"{as_argument(each.heading)}={each.value and as_argument(each.value)}" for each in groups
    )
