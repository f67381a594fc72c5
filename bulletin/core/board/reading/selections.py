"""The ways in which a query of the search index can select posts, other than by their words.

``stream`` is always a channel's number.

A query is run again if it compares unequal once its page has been read, since permissions may have changed. Fields that change
all the time and grant nothing are left out of that comparison, or a busy user could keep others' queries from ever finishing.

A page ends at its limit or at 512 KiB, so a query needs a cursor that a client can take from the last post.
Unreadable posts are dropped only after the page was cut. A new selection needs a ``case`` in ``run_query``.
"""

from collections.abc import Container, Mapping

import attrs

from bulletin.core.board.attention import Viewer
from bulletin.core.board.model import Post
from bulletin.core.board.reading.seq_ranges import Ranges
from bulletin.core.board.reading.staff_history import StaffHistory
from bulletin.core.board.text.names import NameIndex
from bulletin.core.value_class import value


@value
class WithFiles:
    """Selects the posts that have attachments.

    :param staff: if only the staff's posts are selected, the history of each channel.
    :param current_staff: whose imported posts then count too, since an import has no roles.
    """

    staff: Mapping[str, StaffHistory] | None = None
    current_staff: frozenset[str] = frozenset()

    def admits(self, post: Post) -> bool:
        if self.staff is None:
            return True
        return post.user in self.current_staff if post.imported else self.staff[post.stream].has_written(post)


@value
class Listed:
    """Selects these posts, in this order, except deleted ones. Each is a stream's number and a ``seq``."""

    posts: tuple[tuple[int, int], ...]


@value
class Thread:
    """Selects the posts between ``since`` and ``before`` in the thread of post ``seq``.

    A thread is a post that is not a reply, with all direct and indirect replies to it.

    :param backwards: whether the newest post comes first.
    """

    stream: int
    seq: int
    since: int
    before: int | None = None
    backwards: bool = False
    with_quotes: bool = False
    skipped: Ranges = attrs.field(default=(), eq=False)


@value
class ThreadSizes:
    """Counts the undeleted replies in each thread that begins between ``since`` and ``before``, both exclusive.

    :param up_to: the last ``seq`` that is counted, or None for all.
    """

    stream: int
    since: int
    before: int | None
    up_to: int | None = None


@value
class ThreadRoots:
    """Selects the first posts of threads between ``since`` and ``before``, newest first, and summarizes their replies.

    :param resolved: the ``seq`` of the resolved threads, as strings, if only open ones are selected; or None.
        It is not copied, so another thread may only test for membership.
    :param by_last_reply: whether to select threads with replies instead, by the ``seq`` of their last one.
    :param last_reopening: while this stays the same object, ``resolved`` has only grown.
    """

    stream: int
    since: int
    before: int | None
    resolved: Container[str] | None = attrs.field(eq=False)
    by_last_reply: bool = False
    last_reopening: object = attrs.field(factory=object, eq=False)


@value
class Unanswered:
    """Selects the open threads that wait for the staff, the longest wait first.

    :param last_imported: the ``seq`` up to which the posts are imported. Those never wait.
    :param kept_waiting: a copy of the channel's values of ``WAITING``.
    :param bots: the names of all bots. It is not copied, so another thread may only test for membership.
    """

    open_threads: ThreadRoots
    staff: StaffHistory
    last_imported: int = attrs.field(default=0, eq=False)
    kept_waiting: Mapping[str, int] = attrs.field(factory=dict, eq=False)
    bots: Container[str] = attrs.field(default=(), eq=False)


@value
class ReceivedSince:
    """Selects the posts by some authors that the board has received since a time, except imported ones.

    :param streams: each stream's number, its last purged ``seq``, and its bulk-deleted ranges, which are
        skipped.
    :param with_deleted: whether posts that were deleted singly are included.
    :param anonymous_posts: the channel and ``seq`` of the authors' anonymous posts.
    """

    time: float
    authors: frozenset[str]
    streams: tuple[tuple[int, int, Ranges], ...]
    with_deleted: bool = False
    anonymous_posts: frozenset[tuple[str, int]] = frozenset()


@value
class ExpiringPosts:
    """Counts a channel's undeleted posts, and those of them that some retention limits would remove.

    :param kept_posts: the limit in posts, or 0 for none.
    :param kept_since: posts that were received before this time expire.
    :param purged: the ``seq`` of the last post that is gone already.
    :param skipped: the ranges that were deleted in bulk.
    """

    stream: int
    kept_posts: int
    kept_since: float = attrs.field(eq=False)
    purged: int = attrs.field(eq=False)
    skipped: Ranges = attrs.field(eq=False)


@value
class ExpiringStreams:
    """Finds the posts of some channels and inboxes that were received before ``kept_since``.

    :param streams: as in `ReceivedSince`.
    :param cursor: the number of the stream after which the next query continues, or 0 if this is the last.
    """

    kept_since: float = attrs.field(eq=False)
    streams: tuple[tuple[int, int, Ranges], ...] = attrs.field(eq=False)
    cursor: int = attrs.field(eq=False)


@value
class ByAuthors:
    """Selects some users' undeleted posts among a limited number of rows after the key ``after``."""

    authors: frozenset[str]
    after: int
    anonymous_posts: frozenset[tuple[str, int]] = frozenset()


ThreadValues = frozenset[tuple[int, int, int]]
"""Each is a channel's number, a root and a ``seq``; see :mod:`bulletin.core.board.handlers.threads`."""


@value
class ForUser:
    """Selects the channel posts that mention a user, reply to them, or are in a thread that they follow.

    :param positions: pairs of a channel's number and the user's read position in it. If given, the posts
        above the positions are counted instead of returned.
    :param thread_positions: the read positions in threads, which count like ``positions``.
    :param uncounted_after: pairs of a channel's number and a ``seq``. The user's own posts and the deleted ones
        above it are added to the counts, each with 0.
    :param arrivals: `Viewer.arrivals`, by the channel's number.
    :param webhook_channels: the names of the channels in `Viewer.blocked_webhooks`, by number.
    """

    viewer: Viewer
    positions: frozenset[tuple[int, int]] | None = None
    following: ThreadValues = attrs.field(default=frozenset(), eq=False)
    thread_positions: ThreadValues = attrs.field(default=frozenset(), eq=False)
    uncounted_after: tuple[tuple[int, int], ...] = attrs.field(default=(), eq=False)
    with_roots: bool = False
    arrivals: Mapping[int, int] = attrs.field(factory=dict, eq=False)
    webhook_channels: Mapping[int, str] = attrs.field(factory=dict, eq=False)

    @property
    def user(self) -> str:
        return self.viewer.name

    def blocked_webhooks(self) -> dict[int, list[str]]:
        """Return the names of the blocked webhooks, by their channel's number."""
        numbers = {channel: number for number, channel in self.webhook_channels.items()}
        names: dict[int, list[str]] = {}
        for channel, name in self.viewer.blocked_webhooks:
            names.setdefault(numbers[channel], []).append(name)
        return names


@value
class UnreadMessages:
    """Counts the last few messages from each sender in an inbox that are above their read position."""

    inbox: int
    positions: dict[str, int] = attrs.field(eq=False)


@value
class UnreadChannel:
    """The state of a channel that its unread posts depend on.

    :param position: the user's, or None if it is still the starting position.
    :param floor: the last post that is expired or imported.
    :param backlog: how many posts from before the user joined the board start out unread.
    :param listed: the user's list position. Up to there, only mentions are unread.
    """

    name: str
    stream: int
    last: int
    position: tuple[int, int] | None
    floor: int
    backlog: int
    listed: int
    bulk_deleted: Ranges
    is_for_announcements: bool = False


@value
class UnreadState:
    """Finds a user's unread posts in all conversations.

    :param joined: the log position at which the user registered.
    :param partners: the user's position with each other user for whom there is one.
    :param inboxes: the stream numbers of those of them, and of the user, whose messages the caller may read.
    :param bulk_deleted: the bulk-deleted ranges of those inboxes.
    :param groups: the channels that are group conversations, the most recent first.
    :param erased: the `PageQuery.receivers` of the conversation with erased users.
    :param display_name: the user's display name. If it is empty, `UnreadPosts` lacks `named` and `to_all`.
    :param with_replies: whether `UnreadPosts` has `replies`.
    :param finds_recipients: whether to add the inboxes to which the user has written. Those inboxes are
        normally known from ``partners``, but a purge of the user's own inbox removes those read positions.
    """

    mentions: ForUser
    joined: int
    channels: tuple[UnreadChannel, ...] = attrs.field(eq=False)
    partners: Mapping[str, tuple[int, int]] = attrs.field(eq=False)
    inboxes: Mapping[str, int] = attrs.field(eq=False)
    bulk_deleted: Mapping[str, Ranges] = attrs.field(eq=False)
    groups: tuple[UnreadChannel, ...] = attrs.field(eq=False)
    erased: Container[str] = attrs.field(default=(), eq=False)
    display_name: str = ""
    with_replies: bool = False
    finds_recipients: bool = False


@value
class HomeSections:
    """Selects the waiting questions, own questions and unread announcements of a user.

    :param as_staff: by name, the threaded channels whose waiting questions are selected.
    :param as_member: those in which the user's own questions are selected.
    :param unread: covers only channels for announcements.
    :param spaces: the space of each channel. A channel outside spaces counts as its own space.
    """

    user: str
    anonymous_posts: frozenset[tuple[str, int]] = attrs.field(eq=False)
    as_staff: Mapping[str, Unanswered]
    as_member: Mapping[str, Unanswered]
    unread: UnreadState
    spaces: Mapping[str, str]


@value
class ClockRange:
    """Selects posts of some streams with a Lamport clock above ``after`` and up to ``last``, oldest first."""

    streams: frozenset[int]
    after: int
    last: int


@value
class PartnersOf:
    """Finds the users with whom a user, who has this inbox, has exchanged private messages."""

    user: str
    inbox: int


@value
class ClassList:
    """Finds the people in a class list. It reads no table, but a long list would block the reactor."""

    text: str
    names: NameIndex = attrs.field(eq=False)
    reveals_claims: bool = False
    today: str = ""
    adding: bool = False
    is_team: bool = False
    name_columns: tuple[str, ...] = ()
    group_columns: tuple[str, ...] = ()


Selection = (
    ClockRange
    | UnreadMessages
    | UnreadState
    | WithFiles
    | Listed
    | Thread
    | ThreadSizes
    | ThreadRoots
    | Unanswered
    | HomeSections
    | ReceivedSince
    | ExpiringPosts
    | ExpiringStreams
    | ByAuthors
    | PartnersOf
    | ClassList
    | ForUser
)
