"""Chooses among the groups of a table's rows, and prints the choice."""

from collections.abc import Collection, Mapping, Sequence
from itertools import groupby
from operator import attrgetter
from typing import Final, NamedTuple

from bulletin.cli.lists.options import as_argument
from bulletin.cli.output import Printer
from bulletin.core.class_lists.groups import Group
from bulletin.core.class_lists.rows import keyword
from bulletin.core.errors import N_
from bulletin.i18n import UserError

_NO_GROUPS: Final = N_(
    "Nothing was changed, because the board found no groups under '{heading}'. Correct --only, or remove it."
)


class GroupChoice(NamedTuple):
    """What the user said about a table's groups.

    :param only: the value of ``--only``: the keywords of the chosen groups, by that of their heading.
    :param yes: whether ``--yes`` was given.
    """

    only: Mapping[str, Collection[str]] = {}
    yes: bool = False

    @property
    def is_unattended(self) -> bool:
        """Whether only the columns known as roles count. Scripts that nobody watches rely on that."""
        return self.yes and not self.only

    def apply(self, groups: Sequence[Group]) -> list[Group]:
        """Replace the suggestion in each column that ``--only`` names."""
        return [
            group._replace(is_chosen=keyword(group.value) in self.only[heading])
            if (heading := keyword(group.heading)) in self.only
            else group
            for group in groups
        ]

    def check(self, groups: Sequence[Group]) -> None:
        """Refuse an ``--only`` that would choose nothing, so that a misspelled heading doesn't add everybody."""
        if missing := self.only.keys() - {keyword(group.heading) for group in groups}:
            raise UserError(_NO_GROUPS, heading=min(missing))


def left_out_groups(groups: Sequence[Group]) -> set[int]:
    """Return the positions of the groups that are not chosen."""
    return {position for position, group in enumerate(groups) if not group.is_chosen}


def notify_of_groups(show: Printer, groups: Sequence[Group], choice: GroupChoice | None) -> None:
    """Print each column's groups, and how to choose others.

    :param choice: None if the command has no option for that.
    """
    for heading, of_column in groupby(groups, attrgetter("heading")):
        column = list(of_column)
        for is_chosen, template in (
            (True, N_("Included under {heading}: {groups}")),
            (False, N_("Left out under {heading}: {groups}")),
        ):
            empty = show.translate(N_("(empty)"))
            if found := [
                f"{each.value or empty} ({each.rows})" for each in column if each.is_chosen == is_chosen
            ]:
                show.notice(template, heading=heading, groups=", ".join(found))
    if choice is None or choice.only or not groups:
        return
    # The example repeats the choice in the first column, or else picks its largest group.
    first = [each for each in groups if each.heading == groups[0].heading]
    chosen = [each for each in first if each.is_chosen]
    example = chosen if 0 < len(chosen) < len(first) else first[:1]
    option = ",".join(
        f"{as_argument(each.heading)}={each.value and as_argument(each.value)}" for each in example
    )
    show.notice(N_("To choose the groups yourself, list them as in --only {option}"), option=option)
    if not choice.yes and left_out_groups(groups):
        show.notice(N_("With --yes and without --only, only a column such as 'role' leaves groups out."))
