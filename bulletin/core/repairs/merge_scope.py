"""Decides which people, channels and values of a backup a restore compares with the later board."""

from collections import defaultdict
from collections.abc import Iterable
from itertools import takewhile
from math import inf
from typing import Final

from bulletin.core.board.handlers.retention import retention_limits
from bulletin.core.board.setting_rules import Key, Place, SettingRule
from bulletin.core.board.setting_values import AuditEntry
from bulletin.core.board.settings import (
    AUDIT_LOG,
    CHANNEL_DAYS,
    CREATED,
    JOIN_LINK,
    KEEP_DAYS,
    KEEP_POSTS,
    REMOVED,
    ROLE,
    RULES,
    TITLE,
    TRASHED,
)
from bulletin.core.board.state import BoardState
from bulletin.core.repairs.later_board import LaterBoard
from bulletin.core.value_class import value


class UnknownName(Exception):
    """The backup has no person, channel or space of the name that is the only argument."""


@value
class BroughtBack:
    """The people and channels that the operator has named with ``--bring-back``.

    They return as the backup has them, without the later board's restrictions.
    """

    people: frozenset[str]
    channels: frozenset[str]


def find_brought_back(board: BoardState, names: Iterable[str]) -> BroughtBack:
    """Look names up in a backup. A person includes their bots, and a space its channels.

    :raises UnknownName: the backup doesn't have one of them.
    """
    people: set[str] = set()
    channels: set[str] = set()
    for name in names:
        if board.has_user(name):
            people |= board.settings.bots.with_bots(name)
        else:
            channels.update(board.settings.trash.covered_by(_find_channel(board, name)))
    return BroughtBack(frozenset(people), frozenset(channels))


def _find_channel(board: BoardState, name: str) -> str:
    """Find a channel by its name, by its title, or as ``SPACE/TITLE``."""
    settings = board.settings
    channel = name if board.has_channel(name) else settings.channels.by_title(name)
    if channel is None:
        prefix, _, title = name.rpartition("/")
        space = settings.channels.by_title(prefix) or prefix
        titled = (each for each in settings.spaces.channels[space] if settings.get(TITLE, each) == title)
        channel = next(titled, None)
    if channel is None or settings.trash.is_deleting(channel):
        raise UnknownName(name)
    return channel


class MergeScope:
    """Relates the backup's people and channels to the later board's.

    Create it before the merge changes the backup.
    """

    def __init__(self, board: BoardState, later: LaterBoard, brought_back: BroughtBack) -> None:
        self._board, self._later = board, later
        self.brought_back: Final = brought_back
        self._later_entries: Final[defaultdict[str, list[AuditEntry]]] = defaultdict(list)
        """Each channel's audit entries since the backup, oldest first. The log is capped, so some may be gone."""
        for key, entry in sorted(later.settings.get_all(AUDIT_LOG).items()):
            if board.settings.get(AUDIT_LOG, "", key) is None:
                self._later_entries[entry.channel].append(entry)
        channels = [
            head.name
            for head in board.heads()
            if self._exists_in_both(head.name) and head.name not in brought_back.channels
        ]
        self.deleted: Final = frozenset(filter(self._was_deleted, channels))
        """The channels and groups that were deleted, even if a new channel has taken the name since."""
        settings = board.settings
        moved = (
            each
            for each in channels
            if settings.spaces.roster_of(each) != later.settings.spaces.roster_of(each)
        )
        self.displaced: Final = frozenset(
            channel
            for name in self.deleted.union(moved)
            for channel in settings.trash.covered_by(name)
            if not (settings.groups.is_group(channel) or settings.trash.is_deleting(channel))
        )
        """The deleted channels, and those that have changed their space. The restore puts them into the trash.

        They keep the backup's roster, because a later one says nothing about who may read the old posts.
        """

    def is_shared(self, name: str) -> bool:
        """Return whether a name means the same in both boards: a user, a channel, or neither of them."""
        here, there = self._board.streams.by_name.get(name), self._later.streams.get(name)
        return (here and here.kind) is (there and there.kind)

    def compares_person(self, user: str) -> bool:
        return self._board.has_inbox(user) and self.is_shared(user) and user not in self.brought_back.people

    def compares_channel(self, channel: str) -> bool:
        is_exempt = channel in self.displaced or channel in self.brought_back.channels
        return not is_exempt and self._exists_in_both(channel)

    def compares_value(self, setting: str, subject: str, which: str, values: Iterable[object]) -> bool:
        """Return whether to merge one value of a setting.

        :param values: what each of the two boards has there.
        """
        rule = RULES[setting]
        channel = subject if rule.of_channel else which if rule.key is Key.CHANNEL else ""
        if setting == JOIN_LINK and channel in self.brought_back.channels:
            # Join links are merged even here. A revoked one would admit people whom the operator didn't name.
            return self.is_shared(channel)
        if channel and not self.compares_channel(channel):
            return False
        people = _people_in(rule, subject, which, values)
        # Bringing a person back doesn't affect what other users have stored about them, such as a block.
        holders = [subject] if rule.of_user else people
        return all(map(self.is_shared, people)) and self.brought_back.people.isdisjoint(holders)

    def former_members(self, channel: str) -> set[str]:
        """Return those who have lost their role since the backup, as far as the audit log tells.

        A channel that was deleted or moved has no other record of them.
        """
        # The entries after a deletion are about another channel of this name.
        entries = takewhile(lambda each: each.action != REMOVED, self._later_entries[channel])
        roles = {each.whom: each.value for each in entries if each.action == ROLE}
        return {user for user, role in roles.items() if role is None} - self.brought_back.people

    def _exists_in_both(self, channel: str) -> bool:
        """Return whether the backup has a channel, and the later board has or once had one of that name.

        A channel whose deletion has already begun in the backup doesn't count.
        """
        board = self._board
        return (
            board.has_channel(channel)
            and not board.settings.trash.is_deleting(channel)
            and self.is_shared(channel)
        )

    def _was_deleted(self, channel: str) -> bool:
        """Return whether the later board has deleted a channel, even if another now has its name.

        A new channel continues the numbering of the deleted one, so only indirect signs tell them apart.
        """
        settings, later = self._board.settings, self._later.settings
        if later.channels.is_deleted(channel) or later.trash.is_deleting(channel):
            return True
        if settings.groups.is_group(channel):
            return False  # A group's name is never used again, so only expiry can have removed its posts.
        head = self._board.streams.by_name[channel]
        if head.position != self._later.streams[channel].position:
            # The later board stems from an older backup, and created its own channel of this name.
            return True
        if later.get(CREATED, channel) not in (None, settings.get(CREATED, channel)):
            return True
        has_lost_all_posts = settings.posts.purged_seq(channel) < head.seq <= later.posts.purged_seq(channel)
        return has_lost_all_posts and not self._have_posts_expired(channel)

    def _have_posts_expired(self, channel: str) -> bool:
        """Return whether a retention limit explains why a channel's posts are gone.

        The limit may be lifted by now.
        """
        later = self._later
        limits = retention_limits(later.settings, later.streams[channel], inf)
        actions = {each.action for name in (channel, "") for each in self._later_entries[name]}
        had_limit = any(limits) or actions & {KEEP_DAYS, KEEP_POSTS, CHANNEL_DAYS}
        roster = self._board.settings.spaces.roster_of(channel)
        return bool(had_limit) and not any(
            each.action in (REMOVED, TRASHED)
            for name in {channel, roster}
            for each in self._later_entries[name]
        )


def _people_in(rule: SettingRule, subject: str, which: str, values: Iterable[object]) -> list[str]:
    people = [subject] if rule.of_user else []
    if rule.key is Key.USER:
        people.append(which)
    if any(each.place is Place.VALUE for each in rule.personal or ()):
        people += [each for each in values if isinstance(each, str)]
    return people
