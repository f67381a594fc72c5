"""Compares a registrar's enrolments with the board's accounts and rosters. It sends no request."""

from collections import defaultdict
from collections.abc import Container, Iterable, Mapping
from typing import Final

import attrs

from bulletin.cli.space_names import folded
from bulletin.cli.spaces.enrolment_file import Enrolment
from bulletin.core.board.settings import MEMBER, MODERATOR, OWNER
from bulletin.core.wire.people_replies import Person

_RANKS: Final = ("", MEMBER, MODERATOR, OWNER)


class Accounts:
    """Finds accounts by user name only, since anybody can choose a classmate's name as a display name.

    :param unverified: the users whose names the identity provider has not confirmed.
    """

    def __init__(self, people: Iterable[Person], unverified: Container[str]) -> None:
        self._people: Final = {person.name: person for person in people}
        self._unverified: Final = unverified
        self._by_lowercase: Final[defaultdict[str, list[str]]] = defaultdict(list)
        for name in self._people:
            self._by_lowercase[name.lower()].append(name)

    def __contains__(self, name: str) -> bool:
        return name in self._people

    def spelled(self, name: str) -> str:
        """Correct the case of a name, if only one account matches."""
        alike = self._by_lowercase.get(name.lower(), ())
        return alike[0] if len(alike) == 1 else name

    def obstacle(self, name: str) -> str:
        """Return why a user can't be enrolled, or an empty string."""
        person = self._people.get(name)
        if person is None:
            return "unknown"
        if person.is_removed:
            return "removed"
        if name in self._unverified:
            return "unlinked"
        return "" if person.has_password else "no_password"


@attrs.define
class SpacePlan:
    """What a sync does with one space.

    :param listed: the role of each user in the file, including those who can't be enrolled.
    :param current: the roster on the board.
    :param changes: the new roles. None removes a member.
    :param absent: the ordinary members whom the file omits. Bots don't count.
    """

    name: str
    listed: dict[str, str] = attrs.Factory(dict)
    current: Mapping[str, str] = attrs.Factory(dict)
    changes: dict[str, str | None] = attrs.Factory(dict)
    absent: list[str] = attrs.Factory(list)
    creates: bool = False
    adopts: bool = False

    def compare(
        self, accounts: Accounts, current: Mapping[str, str], bots: Container[str], *, removes: bool
    ) -> None:
        self.current = current
        for user, listed in self.listed.items():
            role = listed or current.get(user, MEMBER)
            if role != current.get(user) and not accounts.obstacle(user):
                self.changes[user] = role
        self.absent = [
            user
            for user, role in current.items()
            if role == MEMBER and user not in self.listed and user not in bots
        ]
        if removes:
            self.changes |= dict.fromkeys(self.absent)

    @property
    def added(self) -> dict[str, str]:
        return {user: role for user, role in self.changes.items() if role and user not in self.current}

    @property
    def changed(self) -> dict[str, str]:
        return {user: role for user, role in self.changes.items() if role and user in self.current}

    @property
    def removed(self) -> list[str]:
        return [user for user, role in self.changes.items() if role is None]

    @property
    def result(self) -> dict[str, str]:
        """The roster after the sync."""
        return {user: role for user, role in {**self.current, **self.changes}.items() if role}


def group_by_space(
    enrolments: Iterable[Enrolment], accounts: Accounts, labels: Mapping[str, str]
) -> list[SpacePlan]:
    """Return an empty plan for each space of the file. Somebody who is listed twice gets the higher role.

    :param labels: the title or name of each existing space, by name. The file may use either.
    """
    names = {folded(label): name for name, label in labels.items()} | {folded(name): name for name in labels}
    plans: dict[str, SpacePlan] = {}
    for space, typed, role in enrolments:
        name = space if space in labels else names.setdefault(folded(space), space)
        if name not in plans:
            plans[name] = SpacePlan(name, creates=name not in labels)
        listed, user = plans[name].listed, accounts.spelled(typed)
        listed[user] = max(role, listed.get(user, ""), key=_RANKS.index)
    return list(plans.values())
