"""Compares a registrar's enrolments with the board's accounts and rosters. It sends no request."""

from collections import Counter, defaultdict
from collections.abc import Collection, Container, Iterable, Iterator, Mapping, Sequence
from enum import Enum, auto
from typing import Final

import attrs

from bulletin.cli.lists.enrolments import Cause, Enrolment
from bulletin.client.space_names import folded
from bulletin.core.board.access.permissions import rank_of
from bulletin.core.board.settings import MEMBER, MODERATOR, OWNER
from bulletin.core.board.text.confusables import skeleton
from bulletin.core.class_lists.status import Status
from bulletin.core.limits import NAME_BYTES_MAX
from bulletin.core.operations.people_replies import Person
from bulletin.core.operations.replies import Webhook
from bulletin.core.operations.space_replies import Space
from bulletin.core.operations.spaces import CreateSpace
from bulletin.core.utf8 import shorten


class Removal(Enum):
    """Which ordinary members a sync removes."""

    NOBODY = auto()
    LEFT = auto()
    MISSING = auto()


def _by_lowercase(users: Iterable[str], claimed: Mapping[str, str]) -> dict[str, list[str]]:
    index = defaultdict(list)
    for user in users:
        index[claimed.get(user, user).lower()].append(user)
    return index


def _stem(name: str) -> str:
    """Return a name without its leading zeros, which spreadsheets drop, and without an e-mail domain."""
    return name.lower().partition("@")[0].lstrip("0")


class Accounts:
    """Finds accounts by user name, or by the identity provider's name claim if it has one.

    Display names never match, since anybody can choose a classmate's.

    :param unverified: the users whom the name claim does not identify.
    :param claimed: the claim's value for the users whose user name differs from it.
    """

    def __init__(
        self, people: Iterable[Person], unverified: Collection[str], claimed: Mapping[str, str]
    ) -> None:
        self._people: Final = {person.name: person for person in people}
        self.unverified: Final = unverified
        self.claimed: Final = claimed
        verified = (name for name in self._people if name not in unverified)
        # A claim takes precedence over an unverified account's user name.
        self._by_lowercase: Final = _by_lowercase(unverified, {}) | _by_lowercase(verified, claimed)

    def __iter__(self) -> Iterator[str]:
        return iter(self._people)

    def find(self, name: str) -> str | None:
        """Return the account that a registrar's name means. Case matters only if several match."""
        alike = self._by_lowercase.get(name.lower(), ())
        if len(alike) == 1:
            return alike[0]
        return name if name in alike else None

    def obstacle(self, name: str) -> str:
        """Return why a user can't be enrolled, or an empty string."""
        person = self._people[name]
        if person.is_removed:
            return "removed"
        if name in self.unverified:
            return "unlinked"
        return "" if person.has_password else "no_password"

    def is_active_person(self, name: str) -> bool:
        return not (self._people[name].owner or self._people[name].is_removed)

    def is_administrator(self, name: str) -> bool:
        return name in self._people and self._people[name].is_administrator

    def is_teacher(self, name: str) -> bool:
        person = self._people.get(name)
        return person is not None and not person.owner and (person.may_invite or person.is_administrator)

    def can_become_teacher(self, name: str) -> bool:
        return self.is_active_person(name) and not self._people[name].may_invite

    def owner_of(self, name: str) -> str:
        return self._people[name].owner if name in self._people else ""

    def rank(self, name: str, roster: Mapping[str, str]) -> int:
        """Return the rank of a user's role in a roster. Administrators rank as owners."""
        return rank_of(OWNER if self.is_administrator(name) else roster.get(name, ""))

    def is_untrusted_bot(self, name: str, roster: Mapping[str, str]) -> bool:
        """Return whether a user is a bot whose owner is not staff in this roster, or ranks below it.

        Any member can name a bot after somebody who has yet to register.
        """
        owner = self._people[name].owner
        return bool(owner) and self.rank(owner, roster) < max(self.rank(name, roster), rank_of(MODERATOR))


class NewSpaces:
    """Predicts whether the board accepts each new space, after the earlier ones of the file.

    :param channel_room: how many more active channels the board can have.
    """

    def __init__(
        self, channels: Collection[str], users: Iterable[str], spaces: Iterable[Space], channel_room: int
    ) -> None:
        self._space_by_title: Final = {folded(each.title): each.name for each in spaces if each.title}
        self._channels: Final = set(map(folded, channels))
        self._skeletons: Final = set(map(skeleton, (*channels, *users)))
        self._channel_room = channel_room

    def titled(self, name: str) -> str:
        """Return the existing space that has this name as its title, or an empty string."""
        return self._space_by_title.get(folded(name), "")

    def reserve(self, name: str) -> str:
        """Count a new space, or return why it is refused."""
        needed = len(CreateSpace(user="", space=name).new_channels())
        if self.titled(name):
            return "title"
        if folded(name) in self._channels or skeleton(name) in self._skeletons:
            return "taken"
        if needed > self._channel_room:
            return "full"
        self._channel_room -= needed
        self._skeletons.add(skeleton(name))
        return ""

    def unique_titles(self, wanted: Mapping[str, str]) -> dict[str, str]:
        """Return the titles by space. One that is in use, or wanted twice, gets the space's name."""
        titles = {name: shorten(title, NAME_BYTES_MAX) for name, title in wanted.items() if title != name}
        uses = Counter(map(folded, (*titles.values(), *wanted, *self._space_by_title, *self._channels)))
        return {
            name: title if uses[folded(title)] == 1 else qualified_title(title, name)
            for name, title in titles.items()
            if title
        }


def qualified_title(title: str, space: str) -> str:
    """Return a title such as "Algebra (11001)". Of a long name, it has both ends."""
    if len(space.encode()) > NAME_BYTES_MAX // 2:
        space = f"{shorten(space, 8)}…{shorten(space[::-1], 8)[::-1]}"
    suffix = f" ({space})"
    return shorten(title.removesuffix(suffix), NAME_BYTES_MAX - len(suffix.encode())) + suffix


@attrs.define
class SpacePlan:
    """The planned changes to one space.

    :param listed: the role of each user in the file, including those who can't be enrolled.
    :param aliases: the file's name for each user whom it lists by a claim other than the user name.
    :param unknown: the file's names that mean no account, though one may have them as its user name.
    :param doubtful: the users who have a row of unknown status, and so don't count as absent.
    :param left: the users who have a row that says they have left.
    :param has_unreadable_row: whether a row could be anybody's, so that nobody's absence is certain.
    :param title: the title of a new space, or empty.
    :param other_term: the space's current title if that names another term, or empty.
    :param existing: the space as the board lists it, or None if it is new.
    :param teachers: the owners who get the permission to invite, which makes them teachers.
    :param current: the roster on the board.
    :param changes: the new roles. None removes a member.
    :param absent: the ordinary members whom the file omits. Bots don't count.
    :param kept: the reason for each omitted member whom the file may list under an unknown name.
    :param skipped: the reason for each listed user who can't be enrolled.
    :param readmitted: those among the added users who were once removed from the space.
    :param resets: whether to remove the mutes, the retention limits and non-owners' webhooks.
    :param lost_webhooks: the webhooks that the removals and demotions revoke.
    """

    name: str
    listed: dict[str, str] = attrs.Factory(dict)
    aliases: dict[str, str] = attrs.Factory(dict)
    unknown: set[str] = attrs.Factory(set)
    doubtful: set[str] = attrs.Factory(set)
    left: set[str] = attrs.Factory(set)
    has_unreadable_row: bool = False
    title: str = ""
    other_term: str = ""
    existing: Space | None = None
    teachers: list[str] = attrs.Factory(list)
    current: Mapping[str, str] = attrs.Factory(dict)
    changes: dict[str, str | None] = attrs.Factory(dict)
    absent: list[str] = attrs.Factory(list)
    kept: dict[str, str] = attrs.Factory(dict)
    skipped: dict[str, str] = attrs.Factory(dict)
    readmitted: list[str] = attrs.Factory(list)
    creates: bool = False
    adopts: bool = False
    resets: bool = False
    lost_webhooks: list[Webhook] = attrs.Factory(list)

    def compare(
        self, accounts: Accounts, current: Mapping[str, str], bots: Collection[str], removal: Removal
    ) -> None:
        self.current = current
        for user, listed in self.listed.items():
            role = listed or current.get(user, MEMBER)
            if reason := accounts.obstacle(user):
                self.skipped[user] = reason
            elif role != current.get(user):
                self.changes[user] = role
        self._find_absent(accounts, bots)
        if removal is not Removal.NOBODY:
            self.changes |= dict.fromkeys(self.absent if removal is Removal.MISSING else self.leavers)
        roster = self.result
        for user in self.listed:
            if user not in self.skipped and accounts.is_untrusted_bot(user, roster):
                self.skipped[user] = "bot"
                if accounts.rank(user, roster) > accounts.rank(user, current):
                    del self.changes[user]
        for bot in bots:  # The board demotes them with their owners, so the plan must show that.
            owner = accounts.owner_of(bot)
            new_role = self.changes.get(owner)
            if new_role and rank_of(new_role) < min(
                rank_of(current.get(owner)), rank_of(self.changes.get(bot, current[bot]))
            ):
                self.changes[bot] = new_role

    def _find_absent(self, accounts: Accounts, bots: Container[str]) -> None:
        has_unmatched = self.unknown or any(map(accounts.is_active_person, self.skipped))
        unknown_stems = set(map(_stem, self.unknown))
        for user, role in self.current.items():
            if role != MEMBER or user in self.listed or user in self.doubtful or user in bots:
                continue
            if has_unmatched and user in accounts.unverified:
                self.kept[user] = "unidentified"
            elif _stem(accounts.claimed.get(user, user)) in unknown_stems:
                self.kept[user] = "similar"
            elif self.has_unreadable_row and user not in self.left:
                self.kept[user] = "unreadable"
            else:
                self.absent.append(user)

    def add_row(self, row: Enrolment, accounts: Accounts) -> None:
        user = accounts.find(row.user)
        is_outsider = row.doubt is not None and row.doubt.cause is Cause.OUTSIDER
        if row.status is Status.LEFT:
            if user and not is_outsider:  # A former observer may be a student now.
                self.left.add(user)
        elif not row.user:
            self.has_unreadable_row |= not is_outsider
        elif user is None:
            self.unknown.add(row.user)
        elif row.status is Status.ACTIVE:
            self.listed[user] = max(row.role, self.listed.get(user, ""), key=rank_of)
            if row.user.lower() != user.lower():
                self.aliases[user] = row.user
        else:
            self.doubtful.add(user)

    def label(self, user: str) -> str:
        """Return a listed user's name, after the file's name for them if that differs."""
        return f"{self.aliases[user]} -> {user}" if user in self.aliases else user

    @property
    def has_work(self) -> bool:
        return bool(self.creates or self.title or self.adopts or self.resets or self.changes or self.teachers)

    def lowered_to(self, role: str | None) -> list[str]:
        """Return who is demoted to a role, or with None who is removed."""
        lowered = (user for user, new in self.changes.items() if new == role)
        return [user for user in lowered if rank_of(role) < rank_of(self.current.get(user))]

    @property
    def listed_owners(self) -> list[str]:
        """The owners whose role comes from the file."""
        return [user for user, role in self.listed.items() if role == OWNER and user not in self.skipped]

    @property
    def leavers(self) -> list[str]:
        """The absent members who the file says have left."""
        return [user for user in self.absent if user in self.left]

    @property
    def unconfirmed_staff(self) -> list[str]:
        """The owners and moderators whose role doesn't come from the file."""
        staff = (user for user, role in self.result.items() if role != MEMBER)
        return [user for user in staff if user in self.skipped or not self.listed.get(user)]

    @property
    def omitted_staff(self) -> list[str]:
        """The owners and moderators whom the file omits. A sync never removes them."""
        return sorted(user for user in self.unconfirmed_staff if user not in self.listed)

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
    enrolments: Sequence[Enrolment],
    accounts: Accounts,
    existing: Collection[str],
    unavailable: Container[str] = (),
) -> list[SpacePlan]:
    """Return an empty plan for each space of the file. Somebody who is listed twice gets the higher role.

    :param existing: the spaces' permanent names. Titles don't match, since an owner can choose any.
    :param unavailable: the names of deleted spaces, which never mean a similar one.
    """
    names = {folded(name): name for name in existing}
    plans: dict[str, SpacePlan] = {}
    for row in (each for each in enrolments if each.space):
        name = row.space if row.space in existing else names.setdefault(folded(row.space), row.space)
        if row.space in unavailable and name in existing:
            name = row.space
        if name not in plans and (name in existing or row.status is Status.ACTIVE):
            plans[name] = SpacePlan(name, creates=name not in existing)
        if name in plans:
            plans[name].add_row(row, accounts)
    anywhere = SpacePlan("")  # A row without a space could belong to any.
    for row in (each for each in enrolments if not each.space):
        anywhere.add_row(row, accounts)
    for plan in plans.values():
        plan.doubtful |= anywhere.doubtful
        plan.unknown |= anywhere.unknown
        plan.has_unreadable_row |= anywhere.has_unreadable_row
    return list(plans.values())
