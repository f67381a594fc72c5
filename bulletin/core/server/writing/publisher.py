"""Publishes posts and other events to subscribers, through the proxies.

Publications may be lost, but the history has all posts. Each post is published once by the server that
proposed it, unless that server dies. Every :data:`BEACON_INTERVAL_SECONDS` seconds, the leader publishes the *head* (the last
``seq``) of each stream that changed in the last :data:`RECENT_HEAD_SECONDS` seconds. A reader therefore notices a lost
publication within two seconds, even if it was the last one in its stream. A new leader has applied the same
posts, and continues to publish their heads.

A publication names only what a stranger may read. Anything else becomes a wake-up, after which clients ask
``changes`` with their token.
"""

from collections.abc import Callable, Iterable, Sequence
from typing import Final

from bulletin.core.board.access.permissions import is_read_restricted
from bulletin.core.board.model import Post, StreamKind
from bulletin.core.board.rows import Row, SettingRow, StreamRow
from bulletin.core.board.setting_rules import Reader
from bulletin.core.board.settings import (
    ADMINISTRATOR,
    BANNED,
    BOARD_NAME,
    CHANNEL_DAYS,
    CHANNEL_POLICY,
    DISPLAY_NAME,
    MUTED,
    PASSWORD,
    PINNED,
    POLICY,
    PRIVATE_DAYS,
    PROFILE,
    PROFILES,
    PURPOSE,
    READ_POSITION,
    ROLE,
    RULES,
)
from bulletin.core.board.state import BoardState
from bulletin.core.clocks import Instant, LamportClock
from bulletin.core.limits import HEADS_PER_FRAME_MAX
from bulletin.core.server.feed.audience import Strangers
from bulletin.core.wire.publications import (
    WAKE_UP_NAME,
    ChangeNotice,
    Election,
    Frames,
    Head,
    Heads,
    Presence,
    write,
    write_heads,
    write_post,
)

BEACON_INTERVAL_SECONDS: Final = 1.0
"""The interval at which the leader publishes the heads (last ``seq``) of recently changed streams."""

RECENT_HEAD_SECONDS: Final = 5.0
"""How long the leader keeps publishing the head (last ``seq``) of a stream after it changed."""

FOLLOWER_HEAD_RETENTION_SECONDS: Final = 60.0
"""How long a follower remembers a stream's new last ``seq``, so that it can publish it if it becomes the leader. A failover takes less, even with an etcd cluster whose members are far apart."""

HEADS_MAX: Final = 16_384
"""The maximum number of channels and inboxes whose latest post number is remembered for publishing.

Beyond that, the one that has gone longest without a new post is forgotten.
"""

_OF_BOARD: Final = (BOARD_NAME, POLICY, CHANNEL_POLICY, PROFILES, PURPOSE, PRIVATE_DAYS, CHANNEL_DAYS)

_PREFERENCES: Final = {name for name, rule in RULES.items() if rule.reader is Reader.SELF} - {READ_POSITION}
"""The settings that a user's other devices must learn at once. Read positions change too often for that."""


class Publisher:
    """Collects the publications of a reactor turn.

    :param lamport: the clock that stamps the publications.
    :param flat_only: whether to publish posts without the ``service`` and ``data`` envelope.
    """

    def __init__(self, lamport: LamportClock, *, flat_only: bool = False) -> None:
        self._lamport = lamport
        self._flat_only = flat_only
        self._heads: dict[str, tuple[StreamKind, int, int, float]] = {}
        """The kind, ``seq``, Lamport clock and time of each stream's last post, from the oldest to the newest."""
        self._queue: list[Frames | Callable[[int], Iterable[Frames]]] = []
        """Encoded posts, which keep their own Lamport clock, and functions that encode a notice with a clock."""
        self._changed_posts: Final[set[tuple[str, int]]] = set()
        """The posts that have a change notice in the queue. One serves a whole group of votes."""
        self._wake_ups: Final[dict[type, Callable[[int], Iterable[Frames]]]] = {}
        """At most one of each type of publication leaves in a reactor turn."""
        self._beacon_at = float("-inf")
        self._was_leader = False
        self.published = 0
        """The number of posts that this server proposed, including those that had no subscribers."""
        self.has_subscribers = True
        """Whether there are any subscribers. Publications are skipped if there are none."""

    def record_head(self, post: Post, now: Instant) -> None:
        """Record the new head (last ``seq``) of a stream. Every server calls this for every post that it applies."""
        heads = self._heads
        heads.pop(post.stream, None)
        heads[post.stream] = (post.kind, post.seq, post.clock, now.monotonic)
        if len(heads) > HEADS_MAX:
            del heads[next(iter(heads))]

    def publish(self, post: Post, board: BoardState, now: Instant) -> None:
        """Publish a post that this server proposed, or a wake-up if it is restricted."""
        self.published += 1
        if not self.has_subscribers:
            return
        settings = board.settings
        if not (settings.has_restrictions and is_read_restricted(settings, post.kind, post.stream)):
            self._queue.append(write_post(post, flat_only=self._flat_only))
        else:
            self._wake_ups[Heads] = lambda clock: write_heads([_wake_up(post.clock)], clock, now.wall)

    def publish_presence(self, user: str, board: BoardState, now: Instant) -> bool:
        """Announce a user as online. Return false instead if strangers may not learn that."""
        is_public = Strangers(board).hear_of_people
        if is_public and self.has_subscribers:
            self._queue.append(lambda clock: [write(Presence(user, clock, now.wall))])
        return is_public

    def publish_post_change(self, post: Head, board: BoardState, now: Instant) -> None:
        """Announce that a post was edited or deleted, or that its reactions changed."""
        if not self.has_subscribers or (post.stream, post.seq) in self._changed_posts:
            return
        self._changed_posts.add((post.stream, post.seq))
        if self._public([post.stream], Strangers(board).hear_of_stream, now):
            self._queue.append(lambda clock: [write(ChangeNotice((post,), clock, now.wall))])

    def publish_settings_change(self, channels: Sequence[str], board: BoardState, now: Instant) -> None:
        if self.has_subscribers and (named := self._public(channels, Strangers(board).hear_of_stream, now)):
            self._queue.append(lambda clock: [write(ChangeNotice((), clock, now.wall, named))])

    def publish_changed_rows(self, rows: Sequence[Row], board: BoardState, now: Instant) -> None:
        """Tell subscribers about the people, pins and board settings that a command's rows have changed."""
        if not self.has_subscribers:
            return
        strangers, settings = Strangers(board), [row for row in rows if isinstance(row, SettingRow)]
        people = {row.name for row in rows if isinstance(row, StreamRow) and row.kind is StreamKind.INBOX}
        people |= {row.subject for row in settings if row.setting in (PASSWORD, DISPLAY_NAME, PROFILE)}
        people |= {
            row.which for row in settings if row.setting in (ADMINISTRATOR, BANNED, MUTED) and not row.subject
        }
        if any(row.setting in _PREFERENCES for row in settings):
            self._notify_without_names(now)
        of_board = any(row.setting in _OF_BOARD for row in settings)
        # A setup gives its channel an owner. The roles that a removal ends are left out, since everybody
        # would learn which channels the person was in.
        channels = {
            row.subject for row in settings if row.setting == PINNED or (of_board and row.setting == ROLE)
        }
        changes = (
            self._public(_bounded(channels), strangers.hear_of_stream, now),
            self._public(_bounded(people), strangers.hear_of_person, now),
            of_board,
        )
        if any(changes):
            self._queue.append(lambda clock: [write(ChangeNotice((), clock, now.wall, *changes))])

    def _public(
        self, names: Sequence[str], is_public: Callable[[str], bool], now: Instant
    ) -> tuple[str, ...]:
        """Return the names that may be published. A wake-up stands for the others."""
        public = tuple(filter(is_public, names))
        if len(public) < len(names):
            self._notify_without_names(now)
        return public

    def _notify_without_names(self, now: Instant) -> None:
        self._wake_ups[ChangeNotice] = lambda clock: [write(ChangeNotice((), clock, now.wall))]

    def publish_election(self, name: str, now: Instant) -> None:
        self._queue.append(lambda clock: [write(Election(name, clock, now.wall))])

    def tick(self, board: BoardState, now: Instant, *, leads: bool) -> None:
        """Publish the recently changed heads (last ``seq``) if this server is the leader and a beacon is due."""
        if now.monotonic - self._beacon_at < BEACON_INTERVAL_SECONDS:
            return
        self._beacon_at = now.monotonic
        retention, self._was_leader = (
            RECENT_HEAD_SECONDS if self._was_leader else FOLLOWER_HEAD_RETENTION_SECONDS,
            leads,
        )
        while self._heads:
            stream, (*_, changed_at) = next(iter(self._heads.items()))
            if now.monotonic - changed_at < retention:
                break
            del self._heads[stream]
        if leads and self._heads and self.has_subscribers:
            self._queue.append(lambda clock: write_heads(self._beacon(Strangers(board)), clock, now.wall))

    def _beacon(self, strangers: Strangers) -> list[Head]:
        """Filter the heads only now, since a channel may have become private after its last post."""
        heads: dict[str, Head] = {}
        for stream, (kind, seq, clock, _) in self._heads.items():
            head = Head(kind, stream, seq) if strangers.hear_of_stream(stream) else _wake_up(clock)
            heads[head.stream] = head
        return list(heads.values())

    def drain(self) -> list[Frames]:
        """Return the queued publications, and empty the queue. Notices get their Lamport clock now.

        The queue is bounded: it holds only the publications for one reactor turn's replies, and the latest
        post numbers of at most :data:`HEADS_MAX` streams.
        """
        if not (self._queue or self._wake_ups):
            return []
        queue, self._queue = [*self._queue, *self._wake_ups.values()], []
        self._wake_ups.clear()
        self._changed_posts.clear()
        return [
            frames for item in queue for frames in (item(self._lamport.tick()) if callable(item) else (item,))
        ]


def _wake_up(clock: int) -> Head:
    return Head(StreamKind.INBOX, WAKE_UP_NAME, clock)


def _bounded(names: set[str]) -> tuple[str, ...]:
    return tuple(sorted(names)[: HEADS_PER_FRAME_MAX // 2])
