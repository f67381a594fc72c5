"""Finds a user's unread posts. The one definition of unread; clients only apply events to its result."""

from bisect import bisect_right
from collections import defaultdict
from collections.abc import Iterable, Iterator
from itertools import islice
from typing import Any, Final

import apsw
import attrs

from bulletin.core.board.attention import is_reminder
from bulletin.core.board.handlers.threads import THREAD_LIST
from bulletin.core.board.model import Post, StreamKind
from bulletin.core.board.reading.history import HistoryPage, PageQuery, UnreadPage, UnreadPosts
from bulletin.core.board.reading.selections import ForUser, UnreadChannel, UnreadState
from bulletin.core.board.reading.seq_ranges import gaps, range_of, union, without
from bulletin.core.board.text.reply_mention import is_only_reply_mention
from bulletin.core.board.text.validation import ERASED_NAME
from bulletin.core.limits import CLOCK_MAX
from bulletin.core.store.records import SEQ_BITS, SEQ_MAX, decode_post, post_key
from bulletin.storage.indexes import recipient_index
from bulletin.storage.indexes.search_index import SearchIndex
from bulletin.storage.sql import uncounted
from bulletin.storage.sql.history import read_page
from bulletin.storage.sql.parent_authors import with_parent_authors
from bulletin.storage.sql.people import inboxes_written_by
from bulletin.storage.sql.tables import read_posts, read_stream

LATEST_MAX: Final = 20
"""The number of private conversations, and of groups, whose last post is returned."""

SENDERS_MAX: Final = 1000
MESSAGES_PER_SENDER_MAX: Final = 500
MESSAGES_MAX: Final = 5000
"""Beyond this many unread private messages, each further sender has only its last one counted."""

OWN_NOTES_MAX: Final = 100
"""Unread reminders are looked for among this many of a user's last notes."""

# SQLite recompiles a statement on every run if its LIMIT is a bare parameter. "0 +" prevents that.
_SENDERS: Final = """
    WITH RECURSIVE senders(name) AS (
        VALUES ('') UNION ALL
        SELECT (SELECT min(sender) FROM conversations WHERE inbox = ?1 AND sender > name)
        FROM senders WHERE name IS NOT NULL)
    SELECT sender, clock, seq FROM senders CROSS JOIN conversations WHERE inbox = ?1 AND sender = name
        AND clock = (SELECT max(clock) FROM conversations WHERE inbox = ?1 AND sender = name)
    ORDER BY clock DESC LIMIT 0 + ?2"""
_MESSAGES: Final = f"""
    SELECT seq, ?1 << {SEQ_BITS} | seq IN changed FROM (
        SELECT seq FROM conversations WHERE inbox = ?1 AND sender = ?2 AND clock < ?5
        ORDER BY clock DESC LIMIT 0 + ?3)
    WHERE seq > ?4"""
_LAST_SENT: Final = "SELECT max(clock) FROM conversations WHERE inbox = ? AND sender = ?"


def unread_state(
    index: SearchIndex | None, tables: apsw.Connection, state: UnreadState, limit: int
) -> UnreadPage:
    """Answer the query, with up to ``limit`` mentions. Posts that the index lacks count as ordinary ones."""
    inbox = state.inboxes.get(state.mentions.user)
    senders: Any = tables.execute(_SENDERS, (inbox, SENDERS_MAX)).fetchall()
    conversations = *_private(tables, state, senders), *unread_in_channels(index, tables, state, limit)
    latest = _latest(tables, state, {name: clock for name, clock, _ in senders})
    return UnreadPage(tuple(latest), more=False, conversations=conversations)


def _starting_position(tables: apsw.Connection, channel: UnreadChannel, joined: int) -> int:
    """Search from the channel's end, so the cost doesn't grow with the history before the user joined."""

    def is_later(seq: int, *, if_missing: bool = True) -> bool:
        key = post_key(channel.stream, seq)
        body = tables.execute("SELECT body FROM posts WHERE key = ?", (key,)).get
        if body is None:
            return if_missing
        return decode_post(StreamKind.CHANNEL, channel.name, key, body).position >= joined

    low, high, step = channel.last, channel.last + 1, 1
    while low > channel.floor and is_later(low):
        # For an early member, all posts are later. A missing first post may have just expired.
        if step == 1 and is_later(channel.floor + 1, if_missing=False):
            return channel.floor - channel.backlog
        low, high, step = max(channel.floor, low - step), low, 8 * step
    return low + bisect_right(range(low + 1, high), False, key=is_later) - channel.backlog


def unread_in_channels(
    index: SearchIndex | None, tables: apsw.Connection, state: UnreadState, limit: int
) -> Iterator[UnreadPosts]:
    """Yield the unread posts of each of ``state.channels``, with up to ``limit`` mentions in all."""
    read, first = {}, {}
    for channel in state.channels:
        seq = channel.position[1] if channel.position else _starting_position(tables, channel, state.joined)
        read[channel.stream] = max(seq, channel.floor)
        first[channel.stream] = min(max(seq, channel.floor, channel.listed), channel.last) + 1
    skipped: defaultdict[int, list[int]] = defaultdict(list)
    mentions: defaultdict[int, dict[int, int]] = defaultdict(dict)
    blocked: defaultdict[int, list[int]] = defaultdict(list)
    replies: defaultdict[int, list[int]] = defaultdict(list)
    named: set[int] = set()
    to_all: set[int] = set()
    if index is not None:
        candidates = _candidate_ranges(state, first)
        blocked = _by_channel(_from_blocked(index, state.mentions, candidates))
        skipped = _by_channel(_uncounted(index, state, first, candidates))
        if state.with_replies:
            replies = _by_channel(index.query(uncounted.replies_between, candidates))
        selection = attrs.evolve(state.mentions, positions=frozenset(read.items()))
        behind = {channel.stream for channel in state.channels if read[channel.stream] < channel.last}
        roots = index.query(recipient_index.unread, selection, behind, limit)
        for key, root in sorted(roots.items()):
            mentions[key >> SEQ_BITS][key & SEQ_MAX] = root & SEQ_MAX
        named, to_all = _calls(index, tables, state, roots)
    for channel in state.channels:
        number, deleted = channel.stream, channel.bulk_deleted
        if channel.position and channel.position[1] >= channel.last:
            yield UnreadPosts(channel.name, *channel.position, (), {})
            continue
        # The index may not know of a bulk deletion yet.
        for_user = {seq: root for seq, root in mentions[number].items() if not range_of(deleted, seq)}
        if not channel.is_for_announcements:
            skipped[number] += blocked.pop(number, ())
        ranges = without(gaps(deleted, first[number], channel.last), skipped[number])
        if for_user:
            ranges = union(ranges, for_user)
        generation, silent = (channel.position or (0,))[0], frozenset(blocked.get(number, ()))
        by_name = tuple(seq for seq in for_user if post_key(number, seq) in named)
        for_all = tuple(seq for seq in for_user if post_key(number, seq) in to_all)
        in_threads = union((), set(replies[number]).difference(skipped[number]))
        yield UnreadPosts(
            channel.name, generation, read[number], ranges, for_user, silent, by_name, for_all, in_threads
        )


def _by_channel(keys: Iterable[int]) -> defaultdict[int, list[int]]:
    """Map the number of each stream to the ``seq`` of those of its posts that have these keys."""
    seqs: defaultdict[int, list[int]] = defaultdict(list)
    for key in keys:
        seqs[key >> SEQ_BITS].append(key & SEQ_MAX)
    return seqs


def _calls(
    index: SearchIndex, tables: apsw.Connection, state: UnreadState, roots: dict[int, int]
) -> tuple[set[int], set[int]]:
    """Return the keys of the posts that name the user, and of those that mention everybody, if asked for."""
    if not (state.display_name and roots):
        return set(), set()
    to_all = index.query(recipient_index.naming, recipient_index.EVERYONE, roots)
    return _naming(index, tables, state, roots), to_all


def _naming(
    index: SearchIndex, tables: apsw.Connection, state: UnreadState, roots: dict[int, int]
) -> set[int]:
    """Return the keys of the posts that name the user, other than in the mention that a reply begins with.

    :param roots: maps the keys of the candidates to those of their threads' first posts.
    """
    user = state.mentions.user
    named: set[int] = index.query(recipient_index.naming, user, roots)
    replies = dict(read_posts(tables, sorted(key for key in named if roots[key] != key)))
    if not replies:
        return named
    numbers = {channel.name: channel.stream for channel in state.channels}
    page = with_parent_authors(tables, HistoryPage(tuple(replies.values()), more=False), numbers)
    return named - {
        key
        for key, post in zip(replies, page.posts, strict=True)
        if post.parent_author == user and is_only_reply_mention(post.message, user, state.display_name)
    }


def _candidate_ranges(state: UnreadState, first: dict[int, int]) -> list[tuple[int, int]]:
    behind = [channel for channel in state.channels if first[channel.stream] <= channel.last]
    # The fewer unread posts a channel has, the more each one matters.
    return [
        (post_key(channel.stream, run[0]), post_key(channel.stream, run[-1]))
        for channel in sorted(behind, key=lambda each: each.last - first[each.stream])
        for run in gaps(channel.bulk_deleted, first[channel.stream], channel.last)
    ]


def _from_blocked(index: SearchIndex, selection: ForUser, ranges: list[tuple[int, int]]) -> Iterator[int]:
    if selection.viewer.blocked:
        yield from index.query(uncounted.by_authors, selection.viewer.blocked, ranges)
    for number, names in selection.blocked_webhooks().items():
        if in_channel := [pair for pair in ranges if pair[0] >> SEQ_BITS == number]:
            yield from index.query(uncounted.by_authors, names, in_channel)


def _uncounted(
    index: SearchIndex, state: UnreadState, first: dict[int, int], ranges: list[tuple[int, int]]
) -> list[int]:
    threads = [
        (post_key(number, root), post_key(number, first[number]), post_key(number, seq))
        for number, root, seq in state.mentions.thread_positions
        if root != THREAD_LIST and number in first and seq >= max(root, first[number])
    ]
    return [
        *index.query(uncounted.own_or_deleted, state.mentions.user, ranges),
        *index.query(uncounted.replies_in, threads),
        *(root for root, _, _ in threads),
    ]


def _private(
    tables: apsw.Connection, state: UnreadState, senders: list[tuple[str, int, int]]
) -> Iterator[UnreadPosts]:
    user, room = state.mentions.user, MESSAGES_MAX
    deleted = state.bulk_deleted.get(user, ())
    for name, last in (dict.fromkeys(state.partners, 0) | {name: seq for name, _, seq in senders}).items():
        generation, read = state.partners.get(name, (0, 0))
        seqs: set[int] = set()
        if last > read and name == user:
            seqs = _unread_reminders(tables, state.inboxes[user], user, read)
        elif last > read and not state.mentions.viewer.ignores(name):
            inbox, limit = state.inboxes[user], min(last - read, MESSAGES_PER_SENDER_MAX, max(room, 1))
            flood = range_of(deleted, last) or ()
            starts = read_posts(tables, [post_key(inbox, seq) for seq in flood[:1]])
            before = starts[0][1].clock if starts else CLOCK_MAX
            rows: Any = tables.execute(_MESSAGES, (inbox, name, limit, read, before)).fetchall()
            seqs = {seq for seq, _ in rows if not range_of(deleted, seq)}
            changed = [post_key(inbox, seq) for seq, is_changed in rows if is_changed and seq in seqs]
            seqs -= {post.seq for _, post in read_posts(tables, changed) if post.deleted}
            room -= len(rows)
        if seqs or name in state.partners:
            yield UnreadPosts(name, generation, read, union((), seqs), {})


def _unread_reminders(tables: apsw.Connection, inbox: int, user: str, read: int) -> set[int]:
    rows: Any = tables.execute(_MESSAGES, (inbox, user, OWN_NOTES_MAX, read, CLOCK_MAX)).fetchall()
    notes = read_posts(tables, [post_key(inbox, seq) for seq, _ in rows])
    return {note.seq for _, note in notes if is_reminder(note) and not note.deleted}


def _latest(tables: apsw.Connection, state: UnreadState, clocks: dict[str, int]) -> Iterator[Post]:
    """Yield the last post of recent conversations. ``clocks`` has that of each sender's last message."""
    user, inboxes = state.mentions.user, dict(state.inboxes)
    if state.finds_recipients:
        unknown = set(inboxes_written_by(tables, user)).difference(inboxes.values())
        inboxes |= {head.name: number for number in unknown if (head := read_stream(tables, number))}
    for name, inbox in inboxes.items():
        sent: Any = tables.execute(_LAST_SENT, (inbox, user)).get
        if sent:
            clocks[name] = max(sent, clocks.get(name, 0))
    partners = (name for name in clocks if name != user and name not in state.erased)
    for name in islice(sorted(partners, key=clocks.__getitem__, reverse=True), LATEST_MAX):
        query = PageQuery(StreamKind.INBOX, user, name, None, None, 1, skipped=state.bulk_deleted)
        yield from read_page(tables, query, inboxes).posts
    if state.erased:
        query = PageQuery(StreamKind.INBOX, user, ERASED_NAME, None, None, 1, receivers=state.erased)
        yield from read_page(tables, query, {}).posts
    for group in state.groups[:LATEST_MAX]:
        keys = [post_key(group.stream, run[-1]) for run in gaps(group.bulk_deleted, 1, group.last)[-1:]]
        yield from (post for _, post in read_posts(tables, keys))
