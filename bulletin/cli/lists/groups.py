"""Chooses among the groups of a table's rows, and prints the choice.

A command doesn't apply the web UI's default choice, which is a guess. If that would choose other people, the
command stops until ``--only`` decides. So a preview, the real run and a script all choose the same people.
"""

from collections.abc import Collection, Container, Iterable, Mapping, Sequence
from itertools import groupby
from typing import Final, NamedTuple

from bulletin.cli.lists.options import as_argument
from bulletin.cli.output import Printer
from bulletin.core.class_lists.groups import Group
from bulletin.core.class_lists.rows import keyword
from bulletin.core.errors import N_
from bulletin.i18n import UserError

_NO_GROUPS: Final = N_(
    "Nothing was changed, because --only matches no group under '{heading}'. Correct it, or remove it."
)
_DOUBTFUL: Final = N_(
    "Nothing was changed, because these may be the wrong groups. To take those that the web UI would, "
    "add --only {option}"
)
_DOUBTFUL_WITHOUT_OPTION: Final = N_(
    "Nothing was changed, because these may be the wrong groups. "
    "Keep only the rows to add, and delete these columns: {headings}"
)


class GroupChoice(NamedTuple):
    """The options with which the user chose among a table's groups.

    :param only: the value of ``--only``: the keywords of the chosen groups, by that of their heading.
    """

    only: Mapping[str, Collection[str]] = {}

    def left_out(self, groups: Sequence[Group], withheld: Container[int] = ()) -> set[int]:
        """Return the positions of the groups that are not chosen.

        :param withheld: the positions of the roles that add nobody, unless ``--only`` names their column.
        """

        def is_left_out(position: int, group: Group) -> bool:
            chosen = self.only.get(keyword(group.heading))
            return position in withheld if chosen is None else keyword(group.value) not in chosen

        return {position for position, group in enumerate(groups) if is_left_out(position, group)}

    def check(self, groups: Sequence[Group]) -> None:
        """Refuse a misspelled ``--only``. One group may be absent, since a script's file changes."""
        for heading, chosen in self.only.items():
            if not any(keyword(each.heading) == heading and keyword(each.value) in chosen for each in groups):
                raise UserError(_NO_GROUPS, heading=heading)


def review_groups(
    show: Printer,
    groups: Sequence[Group],
    choice: GroupChoice | None,
    left_out: Container[int],
    idle: Container[Group] = (),
) -> None:
    """Print each column's groups, and how to choose others.

    :param choice: None if the command has no options for that.
    :param idle: the groups whose rows add nobody anyway.
    :raises UserError: the board suggests other groups.
    """
    empty = show.translate(N_("(empty)"))
    for heading, of_column in groupby(range(len(groups)), lambda position: groups[position].heading):
        positions = list(of_column)
        for is_left_out, template in (
            (False, N_("Included under {heading}: {groups}")),
            (True, N_("Left out under {heading}: {groups}")),
        ):
            if found := [groups[each] for each in positions if (each in left_out) == is_left_out]:
                counts = ", ".join(f"{each.value or empty} ({each.rows})" for each in found)
                show.notice(template, heading=heading, groups=counts)
    only = choice.only if choice else {}
    doubtful = {
        group.heading
        for position, group in enumerate(groups)
        if group.is_chosen == (position in left_out)
        and keyword(group.heading) not in only
        and group not in idle
    }
    if doubtful:
        option = _as_option(each for each in groups if each.is_chosen and each.heading in doubtful)
        headings = ", ".join(sorted(doubtful))
        raise UserError(_DOUBTFUL if choice else _DOUBTFUL_WITHOUT_OPTION, option=option, headings=headings)
    if groups and choice and not only:
        show.notice(
            N_("To choose the groups yourself, list them as in --only {option}"),
            option=_as_option(groups[:1]),
        )


def _as_option(groups: Iterable[Group]) -> str:
    return ",".join(
        f"{as_argument(each.heading)}={each.value and as_argument(each.value)}" for each in groups
    )
