"""Decides who gets a role in each new channel. Only the export's members do: having written there is not enough."""

from collections import Counter
from typing import Final

import attrs

from bulletin.cli.admin.importer.model import Omission, Omissions
from bulletin.cli.admin.importer.plan import Plan, PlannedChannel
from bulletin.cli.admin.importer.target import Target
from bulletin.core.board.settings import JOINING
from bulletin.core.errors import N_
from bulletin.core.limits import CHANNEL_MEMBERS_MAX
from bulletin.i18n import UserError


@attrs.frozen
class Roster:
    """The roles in a channel.

    :param members: sorted, and including the owner.
    :param excluded: the authors who can't read the channel because they had left it.
    """

    owner: str
    members: list[str]
    excluded: list[str]


class Rosters:
    """The rosters of the channels that still need one. A later run leaves the others as they are."""

    def __init__(self, plan: Plan, target: Target) -> None:
        self._plan: Final = plan
        self._target: Final = target
        self._inactive: Final = target.inactive_names(plan)
        self.omissions: Final[Omissions] = Counter()
        self.by_channel: Final = {
            channel.name: self._roster(channel) for channel in plan.channels if target.needs_roster(channel)
        }

    def _roster(self, channel: PlannedChannel) -> Roster:
        target, has_joining = self._target, self._target.settings.get(JOINING)
        listed = self._plan.members_of(channel)
        owner, members = "", set()
        for person, author in listed:
            if author.name in self._inactive or not target.can_be_member(author.name):
                continue
            # A role would let a guest read a public channel. So somebody who is a guest on the board gets one
            # there only if they were a guest in the export too.
            is_guest = person.is_guest or target.is_guest(author)
            joins = not (is_guest or channel.is_for_everybody)
            if person.key == channel.creator and not (is_guest or person.is_inactive):
                owner = author.name
            if channel.is_private or person.is_guest or (joins and has_joining) or author.name == owner:
                members.add(author.name)
            elif joins and person.has_id:  # Only Slack has memberships of public channels.
                self.omissions[Omission.MEMBERSHIPS] += 1
        self.omissions[Omission.OWNERS] += bool(channel.creator) and not owner
        former = channel.authors.difference((author.name for _, author in listed), self._inactive)
        return Roster(owner, sorted(members), sorted(former) if channel.is_private else [])

    def check_limit(self) -> None:
        for channel, roster in self.by_channel.items():
            if len(roster.members) > CHANNEL_MEMBERS_MAX:
                template = N_(
                    "{channel} has more than the {most} members that a channel can have. Skip it with --names."
                )
                raise UserError(template, channel=channel, most=CHANNEL_MEMBERS_MAX)
