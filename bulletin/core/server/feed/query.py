"""Answers the ``changes`` operation: reads each changed thing once, and addresses it to the listeners who may see it.

Permissions are checked last, after all texts have been read. So whoever lost access before a text was written is never
in its audience, whatever the listeners' web role has heard or missed.
"""

from collections import Counter
from collections.abc import Callable, Iterable, Iterator
from functools import partial
from itertools import chain, groupby
from math import inf
from operator import itemgetter
from typing import Any, Final

from bulletin.core.board.access.anonymity import visible_mutes
from bulletin.core.board.access.permissions import is_private, is_read_restricted
from bulletin.core.board.access.reviewers import Reviewers
from bulletin.core.board.attention import parent_author
from bulletin.core.board.commands import AuthMethod
from bulletin.core.board.content.polls import count_votes
from bulletin.core.board.handlers.imports import last_imported_seq
from bulletin.core.board.handlers.read_positions import stored_position
from bulletin.core.board.handlers.threads import thread_value
from bulletin.core.board.model import Post, StreamKind, post_key, split_post_key
from bulletin.core.board.reading.history import HistoryPage, PageQuery, as_quote, post_bytes
from bulletin.core.board.setting_rules import Reader, Scope
from bulletin.core.board.settings import (
    FOLLOWING,
    LEFTOVERS,
    MARKED_UNREAD,
    MUTED,
    OPEN,
    POLL,
    REACTION,
    THREAD_READ,
    THREADED,
    VOTE,
)
from bulletin.core.board.state_machine import StateMachine
from bulletin.core.board.subjects.reports import Accused
from bulletin.core.codec import pack
from bulletin.core.errors import Code, Refusal
from bulletin.core.limits import MIB, PAGE_BYTES_MAX
from bulletin.core.operations.basics import History
from bulletin.core.operations.events import (
    ChannelEvent,
    Event,
    PostEvent,
    ReactionsEvent,
    ReadEvent,
    ThreadEvent,
)
from bulletin.core.operations.feed import NAME_PREFIX, Changes, Delivery, ListChanges
from bulletin.core.operations.table import Query, ReadLevel
from bulletin.core.operations.threads import ThreadList, ThreadSummary
from bulletin.core.server.feed.attention import FeedAttention
from bulletin.core.server.feed.audience import Audience, Listeners, Strangers
from bulletin.core.server.feed.journal import COUNTED_POSTS_MAX, Change, Journal, Kind
from bulletin.core.server.feed.people import erased_users, people_events, with_profiles
from bulletin.core.server.feed.selection import is_unpublished, select_changes
from bulletin.core.server.reading.queries import declared_settings, shared_channel_settings, without_others
from bulletin.core.server.reading.thread_queries import one_thread
from bulletin.core.server.request_steps import IndexQuery, Read, Request
from bulletin.core.wire.fields import to_fields
from bulletin.core.wire.publications import to_flat_fields

READS_MAX: Final = 64
"""The maximum number of table reads for one reply. The streams whose posts are left out are reported as stale."""

READ_SECONDS_MAX: Final = 1.0
"""No further read begins after this time, so that a server with slow reads still answers before the deadline."""

REPLY_BYTES_MAX: Final = 1 * MIB
"""The size limit of a reply. Above it, listeners do a full reload."""

REPLY_CHANGES_MAX: Final = 2500
"""Listeners also reload if more changes than this concern them. Describing so many takes about a tenth of a second."""

OWN_POSTS_MAX: Final = 100
"""The maximum number of new posts in a reply without listeners, which a whole hall of waking pages asks for at once."""

_POSITION_BYTES: Final = 4
"""Counted for each listener of a delivery, which also bounds the number of values in a reply."""


async def list_changes(
    request: Request,
    query: ListChanges,
    board: StateMachine,
    journal: Journal,
    announce: Callable[[str], object],
    seconds: Callable[[], float],
) -> Changes:
    """Answer a request for changes.

    :param announce: announces a user as online.
    :param seconds: returns the monotonic time.
    """
    await Read(Query(query.level), trusted=True)
    credentials = query.listeners or (request.incoming.token or NAME_PREFIX + query.user,)
    applied = board.applied_state().applied
    cursor, since = f"{journal.board_id}:{applied}", _index_in(query.cursor, journal)
    listeners = Listeners(board.settings, credentials, request.time)
    if not listeners:
        if not query.listeners:
            raise Refusal(Code.NOT_AUTHORIZED)
        return Changes("", listeners.users, is_complete=False, deliveries=())
    for user in dict.fromkeys(filter(None, listeners.users[: query.present])):
        # A name without a password can't write under every policy.
        if board.has_user(user) and (
            board.settings.users.has_password(user) or board.settings.policy == OPEN
        ):
            announce(user)
    clock = board.applied_state().clock if query.listeners or query.unpublished else None
    reply = partial(Changes, cursor, cursor_clock=clock)
    incomplete = reply(listeners.users, is_complete=False, deliveries=(), guests=listeners.of_guests)
    if since is None or not journal.horizon <= since <= applied:
        return incomplete
    changes, new_counts = _wanted(query, board, journal, since)
    changes, stale_channels = select_changes(board, changes, listeners)
    # Only listeners that cache people understand the event of an erasure.
    if len(changes) > REPLY_CHANGES_MAX or (not query.caches_people and erased_users(board, changes)):
        return incomplete
    posts = _ChangedPosts(board, seconds, stale_channels, query)
    if not query.only_read and await posts.read(new_counts, changes, listeners):
        # A *woken* client is one that answers a wake-up. A reply with only its new posts costs no more than a
        # page of the history.
        is_cheap = query.unpublished and not (query.listeners or changes)
        if not is_cheap:
            # Table reads finish in batches, so wait for a reactor turn that no other slow operation has.
            await Read(Query(ReadLevel.LOCAL), trusted=True)
        if board.applied_state().applied != applied:
            listeners = Listeners(board.settings, credentials, request.time)
    events = _events(board, changes, posts, listeners, request.time, query)
    # People come first, so that their posts need no lookup.
    people = people_events(
        board, changes, listeners, journal.public_authors, request.time, is_cached=query.caches_people
    )
    deliveries = _group(chain(people, events)) if listeners else ()
    return reply(listeners.users, deliveries is not None, deliveries or (), guests=listeners.of_guests)


def _wanted(
    query: ListChanges, board: StateMachine, journal: Journal, since: int
) -> tuple[list[Change], dict[str, int]]:
    """Return the changes that a request asks for, and the number of new posts by channel."""
    changes = journal.changes_after(since)
    if query.only_read:
        return [change for change in changes if change.kind is Kind.READ], {}
    new_counts = journal.posts_after(since)
    if not query.unpublished:
        return changes, new_counts
    strangers = Strangers(board)
    return (
        [change for change in changes if is_unpublished(change, strangers)],
        {name: count for name, count in new_counts.items() if not strangers.hear_of_stream(name)},
    )


def _index_in(cursor: str, journal: Journal) -> int | None:
    board_id, _, index = cursor.partition(":")
    return int(index) if board_id == journal.board_id and index.isascii() and index.isdecimal() else None


class _ChangedPosts:
    """Reads the new and changed posts that any listener may see, within the limits of a reply."""

    def __init__(
        self, board: StateMachine, seconds: Callable[[], float], stale_channels: list[str], query: ListChanges
    ) -> None:
        self._board: Final = board
        self._query: Final = query
        self._seconds: Final = seconds
        self._deadline: Final = seconds() + READ_SECONDS_MAX
        self.new: Final[list[Post]] = []
        self.edited: Final[list[Post]] = []
        self.quoted: Final[dict[tuple[str, int], Post]] = {}
        """The posts that those reply to, by channel and number."""
        self._parent_authors: Final[dict[tuple[str, int], str]] = {}
        self.summaries: Final[dict[tuple[str, int], ThreadSummary]] = {}
        """The threads with a follow-up, a deleted reply or another state, by channel and root."""
        self._follow_ups: Final[dict[int, Post | None]] = {}
        """The question of each follow-up, by the reply's clock. None if the question was not read."""
        self.stale_channels: Final = dict.fromkeys(stale_channels)
        self.stale_users: Final[set[str]] = set()
        """The channels, and the users' private conversations, that have changes that were not read."""
        self._reads = self._bytes = 0

    async def read(self, new_counts: dict[str, int], changes: list[Change], listeners: Listeners) -> bool:
        """Read the posts, and return whether that needed any read, during which the board may have changed."""
        board = self._board
        # The heads must be those at the cursor, and they can move during a read.
        ranges = [
            (name, board.last_seq(name) - count, count)
            for name, count in new_counts.items()
            if board.has_channel(name) and listeners.of_channel(name) != ()
        ]
        steps = [
            (channel, partial(self._read_new, channel, after, count)) for channel, after, count in ranges
        ]
        steps += [
            (change.name, partial(self._read_change, change, listeners))
            for change in changes
            if change.kind in (Kind.MESSAGE, Kind.EDIT)
        ]
        # A web role asks once for all its pages, so it gets quotes and summaries. Woken clients get none,
        # because the server would read them again for each client.
        with_context = not self._query.followed
        # What is left out costs a request from each page that may see it, so the largest audience comes first.
        ranked = [(self._rank(stream, listeners), step) for stream, step in steps]
        for _, group in groupby(sorted(ranked, key=itemgetter(0), reverse=True), itemgetter(0)):
            new, edited = len(self.new), len(self.edited)
            for _, step in group:
                await step()
            if with_context:
                await self._read_parents(self.new[new:] + self.edited[edited:])
        if with_context:
            await self._read_questions()
            await self._read_summaries()
        return self._reads > 0

    def with_replied_to(self) -> Iterator[tuple[Post, str]]:
        """Yield the posts whose attention flags can be decided, each with the user whom it replies to."""
        for is_new, found in ((True, self.new), (False, self.edited)):
            for post in found:
                gone = self._board.settings.posts.purged_seq(post.stream)
                author = self._parent_authors.get((post.stream, post.reply))
                if post.kind is StreamKind.INBOX:
                    yield post, ""
                elif post.seq <= gone:
                    continue
                elif post.deleted or post.reply <= gone:
                    yield post, ""
                # A new reply has made its parent's author follow the thread, so the parent may stay unread.
                elif author is not None or (is_new and post.thread):
                    yield post, author or ""

    def _rank(self, stream: str, listeners: Listeners) -> int:
        """Rank public channels highest, then private ones by their audience, then inboxes."""
        if self._board.has_inbox(stream):
            return 0
        audience = listeners.of_channel(stream)
        return len(listeners.users) + 1 if audience is None else len(audience)

    def _posts_max(self, channel: str) -> float:
        """Return the limit of the reply's new posts. A channel whose posts would exceed it is reported as stale."""
        if self._query.unpublished:  # A woken client follows few of the channels that it may read.
            return OWN_POSTS_MAX if channel in self._query.followed else 0
        return inf if self._query.listeners else OWN_POSTS_MAX

    async def _read_new(self, channel: str, after: int, count: int) -> None:
        fits = count < COUNTED_POSTS_MAX and len(self.new) + count <= self._posts_max(channel)
        found = await self._read_range(channel, after, count) if fits else []
        self.new.extend(found)
        if len(found) < count and self._board.has_channel(channel):
            self.stale_channels[channel] = None

    async def _read_change(self, change: Change, listeners: Listeners) -> None:
        name = change.name
        found = await self._read_range(name, change.seq - 1, 1)
        (self.new if change.kind is Kind.MESSAGE else self.edited).extend(found)
        if not found and self._board.has_inbox(name):
            # An unknown sender may be any listener. A page that asks for itself is told, but not a whole crowd.
            sender = change.detail or (listeners.users[0] if len(listeners.users) == 1 else None)
            self.stale_users.update(filter(None, (name, sender)))
        elif not found:
            self.stale_channels[name] = None

    async def _read_parents(self, posts: list[Post]) -> None:
        """Read the posts that replies quote, so that no page has to."""
        in_channels = [post for post in posts if post.kind is StreamKind.CHANNEL]
        known = {(post.stream, post.seq): post for post in in_channels}
        replies = Counter((post.stream, post.reply) for post in in_channels if post.reply)
        for (channel, seq), count in replies.items():
            parent = known.get((channel, seq))
            for post in [parent] if parent else await self._read_range(channel, seq - 1, 1):
                self._parent_authors[channel, seq] = parent_author(post)
                quoted = as_quote(post)
                size = count * post_bytes(quoted)  # each reply's event repeats it
                if self._bytes + size <= PAGE_BYTES_MAX:
                    self._bytes += size
                    self.quoted[channel, seq] = quoted

    async def _read_questions(self) -> None:
        """Find the follow-ups among the new replies. They may requeue a question that no page has loaded."""
        questions = dict(self.quoted)
        for reply in filter(self._may_be_follow_up, self.new):
            thread = reply.stream, reply.thread
            if thread not in questions:
                for post in await self._read_range(reply.stream, reply.thread - 1, 1):
                    questions[thread] = as_quote(post)
            question = questions.get(thread)
            # Only the published names are compared, so the event says nothing about an anonymous asker.
            if question is None or (question.user == reply.user and not question.deleted):
                self._bytes += post_bytes(question) if question else 0
                self._follow_ups[reply.clock] = question if self._bytes <= PAGE_BYTES_MAX else None

    def _may_be_follow_up(self, post: Post) -> bool:
        if not post.thread or post.deleted or post.bot or post.by_staff:
            return False
        settings, channel = self._board.settings, post.stream
        return (
            channel in settings.by_subject(THREADED)
            and post.thread > settings.posts.purged_seq(channel)
            and not settings.posts.is_resolved(channel, post.thread)
        )

    def describe_follow_up(self, post: Post, event: PostEvent) -> None:
        """Add the question and its summary to the event of an asker's follow-up.

        If they could not be read, mark the event as outdated.
        """
        if post.clock not in self._follow_ups:
            return
        question, summary = self._follow_ups[post.clock], self.summaries.get((post.stream, post.thread))
        if question is None or summary is None or summary.last < post.seq:  # The index can lag.
            event["outdated"] = True
        else:
            event["question"], event["summary"] = to_flat_fields(question), to_fields(summary, aliases=True)

    async def _read_summaries(self) -> None:
        """Read the summaries that a list of threads can't derive from the changed posts, so that no page has to."""
        threads = [(post.stream, _root_to_summarize(post)) for post in self.edited]
        threads += [(question.stream, question.seq) for question in self._follow_ups.values() if question]
        for channel, root in dict.fromkeys(threads):
            if root and self._board.settings.get(THREADED, channel) and self._may_read_more():
                self._reads += 1
                query = IndexQuery(ReadLevel.LOCAL, one_thread(self._board, channel, root))
                try:
                    found = await Read(query, trusted=True, is_fresh=True)
                except Refusal as refusal:
                    if refusal.code not in (Code.OVERLOADED, Code.TIMED_OUT):
                        raise
                    return  # A flood of searches must not hold up the other events.
                assert isinstance(found, ThreadList)
                if found.threads:
                    self.summaries[channel, root] = found.threads[0]

    def _may_read_more(self) -> bool:
        return (
            self._reads < READS_MAX and self._bytes < PAGE_BYTES_MAX // 2 and self._seconds() < self._deadline
        )

    async def _read_range(self, stream: str, after: int, count: int) -> list[Post]:
        """Return posts of a stream. Some are missing if they are purged, or the reply is full."""
        head = self._board.head(self._board.streams.by_name[stream].kind, stream)
        if head is None or not self._may_read_more():
            return []
        self._reads += 1
        query = PageQuery(head.kind, stream, None, after, after + count + 1, count)
        try:
            page = await Read(History(ReadLevel.LOCAL, query), trusted=True, is_fresh=True)
        except Refusal as refusal:
            if refusal.code is not Code.NO_SUCH_CHANNEL:
                raise
            return []  # deleted meanwhile, which the next reply reports
        assert isinstance(page, HistoryPage)
        self._bytes += sum(map(post_bytes, page.posts))
        return list(page.posts)


def _root_to_summarize(post: Post) -> int:
    """Return the thread of a deleted reply or of an unresolved first post, or else 0."""
    if post.reply:
        return post.thread if post.deleted else 0
    return 0 if post.deleted or post.resolved else post.seq


def _events(
    board: StateMachine,
    changes: list[Change],
    posts: _ChangedPosts,
    listeners: Listeners,
    time: float,
    query: ListChanges,
) -> Iterator[tuple[Audience, Event]]:
    """Yield events with their audiences: followed threads, then their posts, then their channel's head."""

    def names(*kinds: Kind) -> list[str]:
        return list(dict.fromkeys(change.name for change in changes if change.kind in kinds))

    if names(Kind.BOARD):
        shown = declared_settings(board, Reader.MEMBERS, {Scope.BOARD: ""})
        yield listeners.of_members, {"event": "board", "settings": shown}
        yield listeners.of_guests, {"event": "board", "settings": without_others(shown, "")}
    yield from _thread_events(board, changes, listeners)
    attention = FeedAttention(board, listeners, posts.with_replied_to() if query.attention else (), time)
    yield from attention.events()
    profiles: dict[str, Any] = {}
    for audience, event in _post_events(board, posts, listeners, attention.defaults):
        yield audience, with_profiles(board, event, time, profiles) if query.caches_people else event
    yield from _vote_events(board, changes, listeners)
    reactions = [one for one in changes if one.kind is Kind.REACTION]
    yield from _reaction_events(board, reactions, listeners, with_counts=query.reaction_counts)
    listed = set(names(Kind.LISTING) if query.caches_people else names(Kind.LISTING, Kind.CREATED))
    yield from _creation_events(
        board, [name for name in names(Kind.CREATED) if name not in listed], listeners
    )
    withdrawn = set(names(Kind.WITHDRAWN))
    for channel in names(Kind.CHANNEL, Kind.CREATED, Kind.LISTING):
        aware = listeners.of_members if channel in withdrawn else listeners.of_those_who_list_all
        if not board.has_channel(channel) or channel in board.settings.trash.hidden:
            yield from _deletion_events(board, channel, listeners, aware)
            continue
        if channel in listed and _is_private_channel(board, channel):
            yield (
                listeners.without(aware, listeners.of_channel(channel)),
                {"event": "channel", "channel": channel},
            )
        yield from _channel_events(board, channel, listeners, is_brief=query.caches_people)
    reviewers = Reviewers(board.settings, time)
    notified = [
        sorted(reviewers.of(one.name, Accused.decode(one.detail)))
        for one in changes
        if one.kind is Kind.REPORT
    ]
    for user in dict.fromkeys(chain(names(Kind.ACCOUNT), *notified)):
        yield listeners.of_users([user]), {"event": "account"}
    for kind, user, _, conversation in changes:
        if kind is Kind.READ and user in listeners and not board.settings.users.is_erased(conversation):
            generation, seq = stored_position(board.settings, user, conversation) or (0, 0)
            read: ReadEvent = {"event": "read", "conversation": conversation, "seq": seq}
            yield listeners.of_users([user]), read | {"generation": generation} if generation else read


def _post_events(
    board: StateMachine, posts: _ChangedPosts, listeners: Listeners, attention: dict[int, int]
) -> Iterator[tuple[Audience, Event]]:
    for is_new, found in ((True, posts.new), (False, posts.edited)):
        for post in found:
            event: PostEvent = {"event": "post" if is_new else "edit", "post": to_flat_fields(post)}
            if post.clock in attention:
                event["attention"] = attention[post.clock]
            # A private channel may have been deleted after the read, and its name given to a public one.
            gone = board.settings.posts.purged_seq(post.stream)
            if post.kind is StreamKind.INBOX:
                yield _parties(board, post, listeners), event
            elif post.seq > gone:
                if post.reply > gone and (quoted := posts.quoted.get((post.stream, post.reply))):
                    event["quoted"] = to_flat_fields(quoted)
                if summary := posts.summaries.get((post.stream, _root_to_summarize(post))):
                    event["summary"] = to_fields(summary, aliases=True)
                if post.thread > gone and is_new:
                    posts.describe_follow_up(post, event)
                yield listeners.of_channel(post.stream), event
    for channel in filter(board.has_channel, posts.stale_channels):
        yield (
            listeners.of_channel(channel),
            {"event": "stale", "channel": channel, "seq": board.last_seq(channel)},
        )
    yield listeners.of_users(posts.stale_users), {"event": "stale"}


def _parties(board: StateMachine, message: Post, listeners: Listeners) -> Audience:
    """Return the recipient and the sender of a private message, as far as they may read it."""
    settings, parties = board.settings, (message.stream, message.user)
    is_restricted = is_read_restricted(settings, message.kind, message.stream)
    return listeners.of_users(filter(settings.users.has_password, parties) if is_restricted else parties)


def _reaction_events(
    board: StateMachine, changes: list[Change], listeners: Listeners, *, with_counts: bool
) -> Iterator[tuple[Audience, Event]]:
    """Yield an event for each post, with only the reactions that were added or removed."""
    events: dict[tuple[str, int], ReactionsEvent] = {}
    for _, channel, seq, which in changes:
        if board.settings.get(LEFTOVERS, "", post_key(channel, seq)):
            continue  # The post is deleted.
        if board.has_channel(channel) and seq > board.settings.posts.purged_seq(channel):
            exists = board.settings.get(REACTION, post_key(channel, seq), which) is not None
            emoji, user = which.split(" ", 1)
            event = events.setdefault(
                (channel, seq),
                {"event": "reactions", "channel": channel, "seq": seq, "added": {}, "removed": {}},
            )
            if not board.settings.users.is_erased(user):
                (event["added"] if exists else event["removed"]).setdefault(emoji, []).append(user)
    # Consecutive events with one audience share its list.
    for (channel, seq), event in sorted(events.items(), key=lambda item: item[0][0]):
        if with_counts:
            event["counts"] = dict(board.settings.reactions.counts(post_key(channel, seq)))
        yield listeners.of_channel(channel), event


def _vote_events(
    board: StateMachine, changes: list[Change], listeners: Listeners
) -> Iterator[tuple[Audience, Event]]:
    """Yield an event for each poll, with its counts and only the votes that have changed."""
    voters: dict[tuple[str, int], list[str]] = {}
    for kind, channel, seq, user in changes:
        if kind is Kind.VOTE:
            voters.setdefault((channel, seq), []).append(user)
    for (channel, seq), users in voters.items():
        key = post_key(channel, seq)
        if stored := board.settings.get(POLL, key):
            votes = board.settings.get_all(VOTE, key)
            counts = list(count_votes(stored, votes))
            changed = {
                user: votes.get(user, []) for user in users if not board.settings.users.is_erased(user)
            }
            yield (
                listeners.of_channel(channel),
                {"event": "votes", "channel": channel, "seq": seq, "counts": counts,
                    "voters": len(votes), "votes": changed},
            )  # fmt: skip


def _thread_events(
    board: StateMachine, changes: list[Change], listeners: Listeners
) -> Iterator[tuple[Audience, Event]]:
    for kind, user, _, key in changes:
        if kind is Kind.THREAD and user in listeners:
            channel, root = split_post_key(key)
            following, read, marked = (
                thread_value(board.settings, setting, user, key)
                for setting in (FOLLOWING, THREAD_READ, MARKED_UNREAD)
            )
            event: ThreadEvent = {
                "event": "thread", "channel": channel, "seq": root, "following": following, "read": read
            }  # fmt: skip
            if marked:
                event["marked"] = True
            if marked and marked != root:
                event["marked_reply"] = marked
            yield listeners.of_users([user]), event


def _is_private_channel(board: StateMachine, name: str) -> bool:
    return is_private(board.settings, name) and not board.settings.groups.is_group(name)


def _creation_events(
    board: StateMachine, channels: list[str], listeners: Listeners
) -> Iterator[tuple[Audience, Event]]:
    """Yield one event for all new private channels, which a gateway need not pass to their outsiders."""
    if private := [name for name in channels if _is_private_channel(board, name)]:
        yield listeners.of_those_who_list_all, {"event": "created", "channels": private}


def _deletion_events(
    board: StateMachine, channel: str, listeners: Listeners, aware: Audience
) -> Iterator[tuple[Audience, Event]]:
    """Announce a trashed or deleted channel to its members, and to those who are ``aware`` of its name.

    A permanent deletion removes the roles. Their holders then get only an ``account`` event, as the last
    member of a group conversation does.
    """
    if not board.settings.groups.is_group(channel):
        event: ChannelEvent = {"event": "channel", "channel": channel, "deleted": True}
        yield aware, event
        yield (
            listeners.without(listeners.of_users(board.settings.roles.stored_roles_in(channel)), aware),
            event,
        )


def _channel_events(
    board: StateMachine, channel: str, listeners: Listeners, *, is_brief: bool
) -> Iterator[tuple[Audience, Event]]:
    """Yield a channel's settings for its readers."""
    event: ChannelEvent = {"event": "channel", "channel": channel, "seq": board.last_seq(channel)}
    event["apagado_ate"] = board.settings.posts.purged_seq(channel)
    if deleted := board.settings.posts.bulk_deleted(channel):
        event["em_massa"] = [seq for pair in deleted for seq in pair]
    if imported := last_imported_seq(board.settings, channel):
        event["importado_ate"] = imported
    shared = shared_channel_settings(board, channel, is_brief=is_brief)
    for audience, mutes in _mutes_by_audience(board, channel, listeners):
        yield audience, event | {"settings": shared | {MUTED: mutes}}


def _mutes_by_audience(
    board: StateMachine, channel: str, listeners: Listeners
) -> Iterator[tuple[Audience, dict[str, float]]]:
    """Divide a channel's readers by which of its mutes they may see."""
    settings = board.settings
    mutes = settings.get_all(MUTED, settings.spaces.roster_of(channel))
    if not (mutes and settings.roles.hides_mutes(channel)):
        yield listeners.of_channel(channel), dict(mutes)
        return
    readers: dict[tuple[str, ...], list[str]] = {}
    for user in sorted(listeners.readers_of(channel)):
        readers.setdefault(tuple(visible_mutes(settings, channel, user, AuthMethod.TOKEN)), []).append(user)
    for names, users in readers.items():
        yield listeners.of_users(users), {name: mutes[name] for name in names}


def _group(events: Iterable[tuple[Audience, Event]]) -> tuple[Delivery, ...] | None:
    """Join consecutive events that have the same audience, and drop those that have none. Return None if they don't fit."""
    deliveries, size = [], 0
    for audience, group in groupby((one for one in events if one[0] != ()), key=itemgetter(0)):
        deliveries.append(Delivery(tuple(map(itemgetter(1), group)), audience))
        size += len(pack(deliveries[-1].events)) + _POSITION_BYTES * len(audience or ())
        if size > REPLY_BYTES_MAX:
            return None
    return tuple(deliveries)
