"""Pagination of a stream's history and of search results.

A page of history is read in one direction, and then sorted in ascending order::

    since given       forward    the first `limit` posts above `since` (and below `before`, if that is given too)
    only before       backward   the last `limit` posts below `before`
    neither           backward   the last `limit` posts

``more`` says whether there are further posts in that direction. A page also ends early, with ``more`` set, before its texts
and names exceed 512 KiB, but it always has at least one post if any matches.

A private conversation is spread over two inboxes, so its cursors are ``clock`` values. Both sides are read in the query's direction and
merged.
"""

from collections.abc import Callable, Container, Iterable, Iterator, Mapping
from heapq import merge
from itertools import chain, islice
from operator import attrgetter
from typing import Final

import attrs

from bulletin.core.board.content.polls import votes_bytes
from bulletin.core.board.content.reactions import counts_bytes, reactions_bytes
from bulletin.core.board.model import Post, StreamKind
from bulletin.core.board.reading.search import SearchQuery, TypedFilter
from bulletin.core.board.reading.seq_ranges import Ranges, gaps, range_of
from bulletin.core.board.reading.staff_history import StaffHistory
from bulletin.core.limits import CLOCK_MAX, PAGE_BYTES_MAX
from bulletin.core.value_class import value

QUOTES_MAX: Final = 100
QUOTE_CHARACTERS_MAX: Final = 500
"""The limits of the quotes that accompany a page."""


@value
class PageQuery:
    """A validated request for one page of history.

    :param kind: whether the stream is a channel or an inbox.
    :param stream: the channel's name or the inbox's owner.
    :param partner: the other user of a private conversation, or None. With a partner, the cursors are
        ``clock`` values instead of ``seq``.
    :param since: select the oldest posts above this cursor; or None.
    :param before: select the newest posts below this cursor; or None. Without either cursor, the newest posts
        are selected.
    :param hidden_inbox: the owner of an inbox that the reader may not read, which is left out of the
        conversation; or empty.
    :param gone: the ``seq`` of the last post that was purged from the stream, or 0. A conversation has none.
    :param with_quotes: whether to fill in :attr:`HistoryPage.quoted`.
    :param skips_bulk_deleted: whether to leave out bulk-deleted posts. Outside conversations, one that ends
        the selected range is returned in addition to ``limit``.
    :param skipped: those ranges by stream, which the server fills in.
    :param receivers: if not empty, the conversation is what the user sent to any of these. It is a live view
        that another thread may add to.
    """

    kind: StreamKind
    stream: str
    partner: str | None
    since: int | None
    before: int | None
    limit: int
    hidden_inbox: str = ""
    gone: int = 0
    with_quotes: bool = False
    skips_bulk_deleted: bool = False
    skipped: Mapping[str, Ranges] | None = attrs.field(default=None, eq=False)
    receivers: Container[str] = attrs.field(default=(), eq=False)

    @property
    def forward(self) -> bool:
        """Whether the page is read from oldest to newest."""
        return self.since is not None


@value
class HistoryPage:
    """One page of the posts of a channel, an inbox or a private conversation.

    :param posts: the posts, oldest first.
    :param more: whether further posts follow this page in the direction of paging (to newer or older posts).
    :param gone: the sequence number up to which the stream's old posts were purged, or 0 if none were.
    :param filters: the filters in the text of a search.
    :param quoted: on request, excerpts of the posts outside this page that its posts reply to.
    :param is_incomplete: whether the server's search index was behind, so that posts may be missing.
    """

    posts: tuple[Post, ...]
    more: bool
    gone: int = 0
    filters: tuple[TypedFilter, ...] = ()
    quoted: tuple[Post, ...] = ()
    is_incomplete: bool = False


@value
class InterruptedSearch(HistoryPage):
    """Takes the place of the results of a search that exceeded its CPU time."""


@value
class PostCounts(HistoryPage):
    """The result of a query that counts posts instead of returning them.

    :param counts: triples of a channel, a post's ``seq``, and the number of posts counted for that post.
        `ForUser` counts each post once, and gives the ``seq`` of its thread's root instead.
    """

    counts: tuple[tuple[str, int, int], ...] = ()


@value
class ExpiryCounts(HistoryPage):
    """The result of `ExpiringPosts`. The ``total`` includes those that are ``expiring``."""

    total: int = 0
    expiring: int = 0


@value
class ExpiringRanges(HistoryPage):
    """The result of `ExpiringStreams`. It repeats that query's ``cursor``.

    :param ends: for each stream with expiring posts, its number and the ``seq`` of the last of those posts.
    :param count: how many posts expire, without the deleted ones.
    """

    ends: tuple[tuple[int, int], ...] = ()
    count: int = 0
    cursor: int = 0


@value
class UnreadPosts:
    """The unread posts of one conversation.

    :param mentions: maps those that are meant for the user to their threads' roots.
    :param silent: those that can't notify, which are blocked authors' announcements.
    :param named: on request, those of ``mentions`` that have the user's name.
    :param to_all: on request, those of ``mentions`` that mention everybody.
    :param replies: on request, the replies among the unread posts.
    """

    name: str
    generation: int
    read: int
    ranges: Ranges
    mentions: Mapping[int, int]
    silent: frozenset[int] = frozenset()
    named: tuple[int, ...] = ()
    to_all: tuple[int, ...] = ()
    replies: Ranges = ()


@value
class UnreadPage(HistoryPage):
    """The result of `UnreadState`. Its posts are the last ones of recent private and group conversations."""

    conversations: tuple[UnreadPosts, ...] = ()


@value
class ScanPage(HistoryPage):
    """The posts that were found in a range of rows. ``more`` says whether that range has others.

    :param scanned: the key of the range's last row, or 0 if it reaches the end of the table.
    """

    scanned: int = 0


@value
class ThreadReplies:
    """What the search index knows of a thread's undeleted replies.

    :param last: the ``seq`` of the last one, or 0.
    :param authors: in the order of their first reply.
    :param authenticated: those of them who have replied with a login.
    :param last_with_badge: the ``seq`` of the last reply with an administrator's badge, or 0.
    :param seqs: the replies of each of the ``authors``.
    """

    count: int = 0
    last: int = 0
    authors: tuple[str, ...] = ()
    authenticated: tuple[str, ...] = ()
    last_with_badge: int = 0
    seqs: tuple[tuple[int, ...], ...] = ()

    def last_answer(self, staff: StaffHistory) -> int:
        """Return the ``seq`` of the last reply that was written as staff, or 0."""
        seqs_of = dict(zip(self.authors, self.seqs, strict=True))
        authors = staff.changes.keys() & self.authenticated
        answers = [seq for user in authors for seq in seqs_of[user] if staff.covers(user, seq)]
        return max([self.last_with_badge, *answers])

    def waiting_since(self, question: Post, staff: StaffHistory, kept_at: int) -> int:
        """Return the ``seq`` of the post since which a question has waited for the staff, or 0.

        That is the question itself until the staff reply. Later it is the asker's first post after their last.
        If the question was kept waiting since that reply, the asker's last post before then counts too.

        :param kept_at: the question's value of ``WAITING``, or 0.
        """
        is_by_staff = question.by_administrator or staff.covers(question.user, question.seq)
        if is_by_staff or question.bot or question.imported:
            return 0
        if not (answered := self.last_answer(staff)):
            return question.seq
        seqs_of = dict(zip(self.authors, self.seqs, strict=True))
        asked = question.seq, *seqs_of.get(question.user, ())
        waiting = [seq for seq in asked if seq > answered]
        if kept_at >= answered:
            waiting.append(max(seq for seq in asked if seq <= kept_at))
        return min(waiting, default=0)


@value
class ThreadPage(HistoryPage):
    """The first posts of threads, with the replies to each."""

    replies: tuple[ThreadReplies, ...] = ()


@value
class HomePage(ThreadPage):
    """The result of `HomeSections`. Its posts are the waiting questions, the own ones, and the announcements.

    :param times: for each question, when its wait began, or else when it was asked.
    :param waiting: the number of waiting questions, by channel.
    :param cut: the channels with open threads that were not examined.
    """

    times: tuple[float, ...] = ()
    waiting: Mapping[str, int] = attrs.field(factory=dict)
    cut: frozenset[str] = frozenset()
    more_mine: bool = False
    more_announcements: bool = False


@value
class SeqRange:
    """The range of posts to read for one page.

    :param first: the lowest ``seq``.
    :param last: the highest ``seq``; less than ``first`` if the range is empty.
    :param forward: whether to read up from ``first``, rather than down from ``last``.
    :param more: whether the query matches posts beyond the range.
    """

    first: int
    last: int
    forward: bool
    more: bool


@value
class ConversationSide:
    """One side of a conversation: one sender's posts in one inbox, with clocks from ``first`` to ``last``.

    :param last: the highest clock, or None for no upper bound.
    """

    inbox: str
    sender: str
    first: int
    last: int | None


def seq_range(query: PageQuery, head: int) -> SeqRange:
    """Return the range of sequence numbers to read for one page of a channel or an inbox.

    :param head: the sequence number of the newest post in the channel or inbox, or 0 if there is none.
    """
    assert query.partner is None, "a conversation has no range of seq"
    assert query.limit > 0
    lowest = query.gone + 1 if query.since is None else max(query.gone, query.since) + 1
    highest = head if query.before is None else min(head, query.before - 1)
    if highest < lowest:
        return SeqRange(lowest, lowest - 1, query.forward, more=False)
    if query.forward:
        last = min(highest, lowest + query.limit - 1)
        return SeqRange(lowest, last, forward=True, more=last < highest)
    first = max(lowest, highest - query.limit + 1)
    return SeqRange(first, highest, forward=False, more=first > lowest)


def conversation_sides(query: PageQuery) -> tuple[ConversationSide, ...]:
    """Return the two sides of a conversation: what each user wrote to the other.

    A user's conversation with themselves has only one side.
    """
    assert query.partner is not None, "no conversation"
    assert query.kind is StreamKind.INBOX
    first = 0 if query.since is None else max(0, query.since + 1)
    last = None if query.before is None else query.before - 1
    mine = ConversationSide(query.stream, query.partner, first, last)
    theirs = ConversationSide(query.partner, query.stream, first, last)
    sides = (mine,) if mine == theirs else (mine, theirs)
    return tuple(side for side in sides if side.inbox != query.hidden_inbox)


def build_page(
    posts: Iterable[Post], query: PageQuery, *, more: bool, bytes_max: int = PAGE_BYTES_MAX
) -> HistoryPage:
    """Build a page from posts that were read in the query's direction, within the size limit.

    :param posts: the posts of the range; at most ``query.limit``.
    :param more: the value of :attr:`SeqRange.more`.
    :param bytes_max: the size limit, as measured by :func:`post_bytes`.
    """
    kept, truncated = take_within_size(posts, post_bytes, bytes_max)
    if not query.forward:
        kept.reverse()
    return HistoryPage(tuple(kept), more or truncated)


def build_stream_page(
    query: PageQuery, removed: int, head: int, read_run: Callable[[range], Iterable[Post]]
) -> HistoryPage:
    """Build a page of a channel or an inbox, wherever its posts are stored.

    :param removed: the ``seq`` up to which the stream's posts are gone.
    :param head: the ``seq`` of its newest post.
    :param read_run: returns the posts that have these consecutive numbers, in the same order.
    """
    whole = seq_range(attrs.evolve(query, gone=max(query.gone, removed), limit=CLOCK_MAX), head)
    skipped, limit = (query.skipped or {}).get(query.stream, ()), query.limit
    runs = gaps(skipped, whole.first, whole.last)
    more = sum(map(len, runs)) > limit
    if whole.first <= whole.last and range_of(skipped, whole.last) and not (more and query.forward):
        runs.append(range(whole.last, whole.last + 1))  # It tells a reader how far it has got.
        limit += 1
    ordered = runs if query.forward else [run[::-1] for run in reversed(runs)]
    posts = chain.from_iterable(read_run(run[:limit]) for run in ordered)
    return build_page(islice(posts, limit), query, more=more)


def merge_conversation(
    sides: Iterable[Iterable[Post]], query: PageQuery, *, bytes_max: int = PAGE_BYTES_MAX
) -> HistoryPage:
    """Merge the sides of a conversation into one page.

    :param sides: the posts of each of the :func:`conversation_sides`, sorted by ``clock`` in the query's
        direction. ``query.limit`` + 1 posts per side are enough.
    :param bytes_max: the size limit, as measured by :func:`post_bytes`.
    """
    posts = iter(merge(*sides, key=attrgetter("clock"), reverse=not query.forward))
    page = build_page(islice(posts, query.limit), query, more=False, bytes_max=bytes_max)
    return page if page.more else HistoryPage(page.posts, next(posts, None) is not None)


def build_search_page(results: Iterator[Post], query: SearchQuery) -> HistoryPage:
    """Build a page from results, in their order."""
    kept, truncated = take_within_size(islice(results, query.limit), post_bytes, PAGE_BYTES_MAX)
    return HistoryPage(tuple(kept), truncated or next(results, None) is not None)


def as_quote(post: Post) -> Post:
    """Reduce a post to what a reply shows of it."""
    undescribed = (attrs.evolve(file, description="") for file in post.files)
    files, _ = take_within_size(
        undescribed, lambda file: len(file.id + file.name + file.type), QUOTE_CHARACTERS_MAX
    )
    message = post.message[:QUOTE_CHARACTERS_MAX]
    return attrs.evolve(
        post, message=message, files=tuple(files), mentions=(), reactions=(), reaction_counts=(), poll=None
    )


def post_bytes(post: Post) -> int:
    """Return how many bytes a post counts towards the size limit of a page: its text, names, reactions and votes, in UTF-8.

    Any two posts fit. Otherwise a client that begins each page with the last post that it has would never advance.
    """
    size = len(post.message.encode()) + len(post.user.encode()) + len(post.stream.encode())
    if post.reply_mention:
        size += len(post.reply_mention.encode())
    for user in post.mentions or ():
        size += len(user.encode())
    for file in post.files:
        size += len(file.id) + len(file.name.encode()) + len(file.type) + len(file.description.encode())
    if post.poll is not None:
        size += len(post.message.encode()) + votes_bytes(post.poll.votes)
    if post.reactions:
        size += reactions_bytes(post.reactions) + counts_bytes(post.reaction_counts)
    return size


def take_within_size[T](items: Iterable[T], size: Callable[[T], int], bytes_max: int) -> tuple[list[T], bool]:
    """Return the leading items that fit into ``bytes_max`` (at least one), and whether any were left out."""
    kept: list[T] = []
    total = 0
    for item in items:
        total += size(item)
        if kept and total > bytes_max:
            return kept, True
        kept.append(item)
    return kept, False
