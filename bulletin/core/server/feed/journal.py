"""Remembers which things the recent log entries have changed. It holds no texts, and is lost at a restart."""

from bisect import bisect_right
from collections import OrderedDict, deque
from collections.abc import Sequence
from enum import IntEnum, auto
from itertools import takewhile
from typing import Final, NamedTuple

from bulletin.core.board.access.permissions import is_private
from bulletin.core.board.board_settings import BoardSettings
from bulletin.core.board.model import StreamKind, split_post_key
from bulletin.core.board.outcome import Outcome
from bulletin.core.board.rows import EditRow, PurgeRow, Row, SettingRow, StreamRow
from bulletin.core.board.setting_rules import Key, Reader, Scope
from bulletin.core.board.settings import (
    ADMINISTRATOR,
    ARRIVAL,
    ASKER,
    BULK_DELETED,
    DELETING,
    DISPLAY_NAME,
    FOLLOWING,
    GUEST,
    GUEST_UNTIL,
    IMPORTING,
    KEPT_REPORT,
    LEFTOVERS,
    LINKED_IDENTITY,
    MARKED_UNREAD,
    MAY_INVITE,
    PASSWORD,
    PINNED,
    POLL,
    PRIVATE,
    PROFILE,
    PURGED,
    PUSH,
    QUESTION_STATE,
    REACTION,
    READ_GENERATION,
    READ_POSITION,
    REMOVED,
    REPORT,
    ROLE,
    RULES,
    SAVED,
    SCHEDULED,
    SPACE,
    STAFF_POSTS,
    THREAD_READ,
    TRASHED,
    USAGE,
    VOTE,
)
from bulletin.core.board.streams import StreamIndex
from bulletin.core.board.subjects.reports import split_report_key

CHANGES_MAX: Final = 20_000
"""Beyond this, the oldest change is forgotten. Repeated changes of one thing count once, and channel posts not at all."""

COUNTED_POSTS_MAX: Final = 100
"""The new posts of a channel are counted up to this number."""


_BOOKKEEPING: Final = frozenset({ARRIVAL, STAFF_POSTS, USAGE})
"""These cause no event. They are skipped early, since one command can write thousands."""

_OF_PROFILE: Final = frozenset({PASSWORD, DISPLAY_NAME, PROFILE, MAY_INVITE, GUEST, GUEST_UNTIL})

_BULKY: Final = frozenset(
    {READ_POSITION, READ_GENERATION, FOLLOWING, THREAD_READ, MARKED_UNREAD, REACTION, VOTE, *QUESTION_STATE}
)
"""Deleting a channel or purging inboxes can remove more of these than the journal holds.

No listener needs to hear of those removals, so they are not recorded.
"""


class Kind(IntEnum):  # A plain Enum computes its hash in Python.
    """The kinds of things that change. The comments say what a `Change` holds as its ``name`` and ``detail``."""

    MESSAGE = auto()  # the inbox; the sender
    EDIT = auto()  # the stream; the editor, if known
    REACTION = auto()  # the channel; the reaction's key
    VOTE = auto()  # the channel; the voter
    THREAD = auto()  # the user; the key of a thread that they follow or read
    CHANNEL = auto()  # the channel, whose settings changed
    CREATED = auto()  # the channel, whose name is new
    LISTING = auto()  # the channel, which was deleted or created again, or became private or public
    WITHDRAWN = auto()  # the channel, which was public until it became private, or was trashed or deleted
    JOINED = auto()  # the user, who was registered
    PERSON = auto()  # the user, as everybody sees them
    ENROLLED = auto()  # the user, who got a role and so may have come into a guest's sight
    ADMINISTRATOR = auto()  # the user, who was appointed or dismissed
    ACCOUNT = auto()  # the user, whose own settings or permissions changed
    READ = auto()  # the user; the conversation
    REPORT = auto()  # the queue of a report that was filed or closed; the encoded `Accused`
    BOARD = auto()


class Change(NamedTuple):
    """A thing that has changed. ``seq`` is the number of a post, if it concerns one."""

    kind: Kind
    name: str = ""
    seq: int = 0
    detail: str = ""


class Journal:
    """The changes after one log index, each with the index of its latest occurrence.

    :param board_id: tells this board's log indexes from those of another board, such as one that was restored.
    :param applied: the last log index that is applied already.
    :param clock: the Lamport clock at that index.
    """

    def __init__(
        self, streams: StreamIndex, board_id: str, applied: int, clock: int, settings: BoardSettings
    ) -> None:
        self._streams: Final = streams
        self._settings: Final = settings
        self.public_authors: Final[set[str]] = set()
        """The users who have posted in a public channel since this journal began."""
        self._public_channels: Final = set(settings.channels.public)
        """A command's rows don't say whether a channel was public before it, so this copy does."""
        self.board_id: Final = board_id
        self.horizon = applied
        """Changes up to this index may be unknown."""
        self._changes: Final[OrderedDict[Change, int]] = OrderedDict()
        self._post_indexes: Final[OrderedDict[str, deque[int]]] = OrderedDict()
        """For each channel, the log indexes of its latest posts. The channel with the newest comes last."""
        self._first_clock: Final = clock
        self._last_clocks: Final[OrderedDict[str, int]] = OrderedDict()
        """The Lamport clock of each stream's latest post, in ascending order."""

    def record(self, index: int, outcome: Outcome) -> None:
        post = outcome.post
        if post is not None:
            self._last_clocks[post.stream] = post.clock
            self._last_clocks.move_to_end(post.stream)
        if post is None or not post.imported:
            self._record_news(index, outcome)
        elif SettingRow(IMPORTING, post.stream, "", None) in outcome.rows:
            # History is no news. Listeners learn the channel's new head when it opens.
            self._put(Change(Kind.CHANNEL, post.stream), index)

    def _record_news(self, index: int, outcome: Outcome) -> None:
        post, rows = outcome.post, outcome.rows
        if post is not None and post.kind is StreamKind.CHANNEL:
            indexes = self._post_indexes.get(post.stream)
            if indexes is None:
                indexes = self._post_indexes[post.stream] = deque(maxlen=COUNTED_POSTS_MAX)
            indexes.append(index)
            if post.user not in self.public_authors and not is_private(self._settings, post.stream):
                self.public_authors.add(post.user)
            self._post_indexes.move_to_end(post.stream)
            if type(rows[0]) is not StreamRow and type(rows[0]) is not SettingRow:
                return  # the post has registered nobody and follows no thread, which is the common case
        elif post is not None:
            self._put(Change(Kind.MESSAGE, post.stream, post.seq, post.user), index)
        self._record_rows(index, outcome)

    def _record_rows(self, index: int, outcome: Outcome) -> None:
        rows = tuple(
            row for row in outcome.rows if type(row) is not SettingRow or row.setting not in _BOOKKEEPING
        )
        if any(map(self._removes_in_bulk, rows)):
            rows = tuple(row for row in rows if not (type(row) is SettingRow and row.setting in _BULKY))
        changed = dict.fromkeys((row.setting, row.subject) for row in rows if type(row) is SettingRow)
        # A post takes its reactions with it. There may be more of them than the journal holds.
        removes_posts = (LEFTOVERS, "") in changed or not {EditRow, PurgeRow}.isdisjoint(map(type, rows))
        # The settings that an account or a channel starts with are part of its creation.
        created = [row.name for row in rows if isinstance(row, StreamRow)]
        initial = {Change(kind, name) for name in created for kind in (Kind.PERSON, Kind.LISTING)}
        for row in rows:
            if isinstance(row, StreamRow) and row.kind is not StreamKind.FILE:
                self._put(
                    Change(Kind.CREATED if row.kind is StreamKind.CHANNEL else Kind.JOINED, row.name), index
                )
            elif isinstance(row, EditRow):
                self._put(Change(Kind.EDIT, self._streams.by_number(row.number).name, row.seq, row.by), index)
            elif isinstance(row, SettingRow) and not (removes_posts and self._went_with_post(row, rows)):
                for change in self._changes_of(row):
                    if change not in initial:
                        self._put(change, index)
        # Once for a whole roster, and not for each member.
        for setting, subject in changed:
            for change in self._wider_changes(setting, subject):
                self._put(change, index)
        reclassified = [subject for setting, subject in changed if setting in (PRIVATE, REMOVED)]
        self._record_withdrawals(index, created + reclassified)

    def _removes_in_bulk(self, row: Row) -> bool:
        """Return whether a row belongs to a channel's deletion, or to the purge of an inbox."""
        if type(row) is PurgeRow:
            return self._streams.by_number(row.number).kind is StreamKind.INBOX
        return type(row) is SettingRow and row.setting == DELETING

    def _record_withdrawals(self, index: int, names: list[str]) -> None:
        """Record which of these channels have stopped being public."""
        for name in names:
            if name in self._settings.channels.public:
                self._public_channels.add(name)
            elif name in self._public_channels:
                self._public_channels.remove(name)
                self._put(Change(Kind.WITHDRAWN, name), index)

    def _went_with_post(self, row: SettingRow, rows: Sequence[Row]) -> bool:
        """Return whether a setting belongs to one of the posts that these rows remove."""
        if row.setting not in QUESTION_STATE:
            return RULES[row.setting].scope is Scope.POST
        # Deleting an accepted answer reopens a question that stays.
        number, root = self._streams.by_name[row.subject].number, int(row.which)
        return root <= self._settings.posts.purged_seq(row.subject) or any(
            isinstance(each, EditRow) and (each.number, each.seq) == (number, root) for each in rows
        )

    def _changes_of(self, row: SettingRow) -> list[Change]:
        rule, setting, subject, which = RULES[row.setting], row.setting, row.subject, row.which
        is_shown = rule.reader is not Reader.NOBODY
        if rule.scope is Scope.POST:
            return self._changes_of_post(row)
        if setting in QUESTION_STATE:
            return [Change(Kind.EDIT, subject, int(which))]
        if setting == ASKER:
            asker = ASKER.decode(row.value)
            # Each reply extends the record, but only a new one is news to the asker.
            return [Change(Kind.ACCOUNT, asker.user)] if asker and asker.kept_until == int(which) else []
        if setting in (FOLLOWING, THREAD_READ, MARKED_UNREAD):
            return [Change(Kind.THREAD, subject, detail=which)]
        if setting in (READ_POSITION, READ_GENERATION):
            return [Change(Kind.READ, subject, detail=which)]
        if rule.of_user:
            candidates = {
                Change(Kind.PERSON, subject): setting in _OF_PROFILE,
                Change(Kind.ACCOUNT, subject): is_shown
                or setting in (LINKED_IDENTITY, PASSWORD, PUSH, SAVED, SCHEDULED),
            }
        elif setting in (REPORT, KEPT_REPORT):
            candidates = {Change(Kind.REPORT, subject, detail=split_report_key(which)[1].encode()): True}
        elif rule.of_channel and subject:
            is_channel = (
                self._streams.by_name[subject].kind is StreamKind.CHANNEL
            )  # inboxes and the pieces of a file are purged, too
            candidates = {
                Change(Kind.CHANNEL, subject): is_shown
                or (is_channel and setting in (PINNED, PURGED, BULK_DELETED)),
                Change(Kind.LISTING, subject): setting in (PRIVATE, REMOVED),
                Change(Kind.ACCOUNT, which): setting == ROLE,
                Change(Kind.ENROLLED, which): setting == ROLE
                and bool(row.value and self._settings.guests.names),
            }
            candidates |= dict.fromkeys(self._changes_of_hiding(row), True)
        else:
            candidates = {
                Change(Kind.PERSON, which): rule.key is Key.USER,
                Change(Kind.ADMINISTRATOR, which): setting == ADMINISTRATOR,
                Change(Kind.ACCOUNT, which): rule.key is Key.USER,
                Change(Kind.BOARD): is_shown and rule.key is not Key.USER,
            }
        return [change for change, applies in candidates.items() if applies]

    def _changes_of_post(self, row: SettingRow) -> list[Change]:
        stream, seq = split_post_key(row.subject)
        if row.setting == REACTION and self._streams.by_name[stream].kind is StreamKind.CHANNEL:
            return [Change(Kind.REACTION, stream, seq, row.which)]
        if row.setting == VOTE:
            return [Change(Kind.VOTE, stream, seq, row.which)]
        return [] if row.setting == POLL else [Change(Kind.EDIT, stream, seq)]

    def _wider_changes(self, setting: str, subject: str) -> list[Change]:
        """Return what a setting changes for a space's channels and members, or a guest's channels and bots."""
        if setting == GUEST:
            bots, own = self._settings.bots.bots_of(subject), self._settings.roles.channels_of(subject)
            changes = [Change(kind, bot) for bot in bots for kind in (Kind.PERSON, Kind.ACCOUNT)]
            return changes + [Change(Kind.CHANNEL, channel) for channel in sorted(own)]
        if setting == SPACE:
            return [Change(Kind.ACCOUNT, user) for user in self._settings.roles.roles_in(subject)]
        channels = self._settings.spaces.channels_affected(setting, subject)
        return [Change(Kind.CHANNEL, channel) for channel in channels if channel != subject]

    def _changes_of_hiding(self, row: SettingRow) -> list[Change]:
        """Return the changes of a row that trashes or restores channels, or begins their deletion."""
        settings, name = self._settings, row.subject
        if row.setting != TRASHED and not (row.setting == PRIVATE and settings.trash.is_deleting(name)):
            return []
        # The open reports move between the moderators and the administrators.
        users = *settings.roles.stored_roles_in(name), *settings.get_all(ADMINISTRATOR)
        # A page forgets a hidden channel's notification level, and a public channel's readers have no role.
        users += tuple(sorted(settings.attention.users_with_level[name]))
        listings = [Change(Kind.LISTING, channel) for channel in settings.trash.covered_by(name)]
        return listings + [Change(Kind.ACCOUNT, user) for user in users]

    def _put(self, change: Change, index: int) -> None:
        changes = self._changes
        changes[change] = index
        changes.move_to_end(change)
        if len(changes) > CHANGES_MAX:
            _, self.horizon = changes.popitem(last=False)

    def changes_after(self, index: int) -> list[Change]:
        """Return what has changed after a log index, which must not be below the horizon. The latest comes last."""
        found = []
        for change, changed_at in reversed(self._changes.items()):
            if changed_at <= index:
                break
            found.append(change)
        return found[::-1]

    def posts_after(self, index: int) -> dict[str, int]:
        """Return the number of new posts of each channel that has any, up to :data:`COUNTED_POSTS_MAX`."""
        active = list(takewhile(lambda item: item[1][-1] > index, reversed(self._post_indexes.items())))
        return {channel: len(indexes) - bisect_right(indexes, index) for channel, indexes in reversed(active)}

    def streams_posted_after(self, clock: int) -> list[str] | None:
        """Return the streams with a post above a Lamport clock, or None if that predates the journal."""
        if clock < self._first_clock:
            return None
        return list(takewhile(lambda name: self._last_clocks[name] > clock, reversed(self._last_clocks)))
