"""Finds the waiting questions of a channel, and the sections of a user's Home."""

from collections import Counter, defaultdict
from collections.abc import Iterable, Iterator, Mapping, Sequence
from heapq import nlargest
from itertools import chain, islice, zip_longest
from typing import Final, NamedTuple

import apsw

from bulletin.core.board.model import Post
from bulletin.core.board.reading.history import HomePage, ThreadPage, ThreadReplies, build_search_page
from bulletin.core.board.reading.search import SearchQuery
from bulletin.core.board.reading.selections import HomeSections, Unanswered
from bulletin.core.store.records import SEQ_BITS, SEQ_MAX, post_key
from bulletin.storage.indexes import thread_index
from bulletin.storage.indexes.search_index import SearchIndex
from bulletin.storage.indexes.unread_queries import unread_in_channels
from bulletin.storage.sql.tables import read_posts
from bulletin.storage.sql.uncounted import by_authors

OPEN_THREADS_MAX: Final = 2000
"""One query examines this many: about a year of a large class's questions, if nobody resolves any."""

WAITING_LISTED_MAX: Final = 200
OWN_LISTED_MAX: Final = 30
ANNOUNCEMENTS_LISTED_MAX: Final = 30


class _Question(NamedTuple):
    """A thread. ``waiting_key`` is the key of the post since which it waits, or 0."""

    post: Post
    replies: ThreadReplies
    waiting_key: int


def run(
    index: SearchIndex, tables: apsw.Connection, selection: Unanswered | HomeSections, query: SearchQuery
) -> ThreadPage:
    """Answer the query of ``home`` or ``unanswered``."""
    if isinstance(selection, HomeSections):
        return _home(index, tables, selection)
    return _unanswered(index, tables, selection, query)


def _unanswered(
    index: SearchIndex, tables: apsw.Connection, selection: Unanswered, query: SearchQuery
) -> ThreadPage:
    """Return a channel's queue. The page says whether there are open threads that were not examined."""
    queue, cut = _waiting(index, tables, {query.channel or "": selection})
    queue.sort(key=lambda question: question.waiting_key)
    page = build_search_page((question.post for question in queue), query)
    return ThreadPage(page.posts, page.more or bool(cut), replies=tuple(each.replies for each in queue))


def _home(index: SearchIndex, tables: apsw.Connection, sections: HomeSections) -> HomePage:
    waiting, cut = _waiting(index, tables, sections.as_staff)
    own, more_own = _own_questions(index, tables, sections)
    announcements, more_announcements = _announcements(index, tables, sections)
    keys = [each.waiting_key for each in waiting + own if each.waiting_key & SEQ_MAX > each.post.seq]
    follow_ups = dict(read_posts(tables, keys))
    waiting.sort(key=lambda each: follow_ups.get(each.waiting_key, each.post).clock)
    listed = waiting[:WAITING_LISTED_MAX] + own
    return HomePage(
        (*(each.post for each in listed), *announcements),
        more=False,
        replies=tuple(each.replies for each in listed),
        times=tuple(follow_ups.get(each.waiting_key, each.post).time for each in listed),
        waiting=Counter(each.post.stream for each in waiting),
        cut=cut,
        more_mine=more_own,
        more_announcements=more_announcements,
    )


def _round_robin(sources: Iterable[Iterable[int]]) -> Iterator[int]:
    """Yield the first key of each source, then the second of each, and so on."""
    return filter(None, chain.from_iterable(zip_longest(*sources)))


def _key_range(channel: Unanswered) -> tuple[int, int]:
    """Return the exclusive bounds of the keys of a channel's unexpired posts."""
    threads = channel.open_threads
    return post_key(threads.stream, threads.since), post_key(threads.stream, SEQ_MAX)


def _newest_open_roots(
    index: SearchIndex, channels: Mapping[str, Unanswered]
) -> tuple[dict[str, list[int]], frozenset[str]]:
    """Share `OPEN_THREADS_MAX` evenly. Return each channel's roots, and the channels that have more."""
    sources = {
        name: index.open_roots(
            *_key_range(each), each.open_threads.resolved or (), each.open_threads.last_reopening
        )
        for name, each in channels.items()
    }
    roots: dict[str, list[int]] = {name: [] for name in channels}
    room = OPEN_THREADS_MAX
    # The room that small channels leave goes to the others in the next round.
    while sources and (share := room // len(sources)):
        for name in list(sources):
            taken = list(islice(sources[name], share))
            roots[name] += taken
            room -= len(taken)
            if len(taken) < share:
                del sources[name]
    return roots, frozenset(name for name, rest in sources.items() if any(rest))


def _waiting(
    index: SearchIndex, tables: apsw.Connection, channels: Mapping[str, Unanswered]
) -> tuple[list[_Question], frozenset[str]]:
    """Return the waiting questions, unsorted, and the channels whose older threads were not examined."""
    newest, cut = _newest_open_roots(index, channels)
    candidates = []
    for name, roots in newest.items():
        channel = channels[name]
        marks, kept_at = channel.kept_waiting, dict.fromkeys(roots, 0)
        # A reopened question returns to the queue however old it is.
        for root in nlargest(len(roots), marks, key=marks.__getitem__):
            kept_at[post_key(channel.open_threads.stream, int(root))] = marks[root]
        if kept_at:
            candidates += index.query(thread_index.unsettled, kept_at, channel.answerers)
    return [each for each in _read_questions(index, tables, channels, candidates) if each.waiting_key], cut


def _read_questions(
    index: SearchIndex, tables: apsw.Connection, channels: Mapping[str, Unanswered], roots: Sequence[int]
) -> Iterator[_Question]:
    for root, post in read_posts(tables, roots):
        channel = channels[post.stream]
        if not (post.deleted or post.by_webhook or post.user in channel.bots):
            replies = index.query(thread_index.summarize, root)
            since = replies.waiting_since(post, channel.answerers, channel.kept_waiting.get(str(post.seq), 0))
            yield _Question(post, replies, since and post_key(root >> SEQ_BITS, since))


def _own_questions(
    index: SearchIndex, tables: apsw.Connection, sections: HomeSections
) -> tuple[list[_Question], bool]:
    """Return the user's questions, and whether there are more."""
    channels = sections.as_member
    ranges = [(after + 1, before) for after, before in map(_key_range, channels.values())]
    keys = index.query(by_authors, [sections.user], ranges)
    for name, seq in sections.anonymous_posts:
        if name in channels and seq > channels[name].open_threads.since:
            keys.append(post_key(channels[name].open_threads.stream, seq))
    resolved = {each.open_threads.stream: each.open_threads.resolved or () for each in channels.values()}
    roots = index.query(thread_index.newest_first, keys, only_roots=True)
    roots.sort(key=lambda root: str(root & SEQ_MAX) in resolved[root >> SEQ_BITS])
    return list(_read_questions(index, tables, channels, roots[:OWN_LISTED_MAX])), len(roots) > OWN_LISTED_MAX


def _announcements(
    index: SearchIndex, tables: apsw.Connection, sections: HomeSections
) -> tuple[list[Post], bool]:
    """Return unread announcements, and whether there are more. A busy space can't crowd out the others."""
    state, limit = sections.unread, ANNOUNCEMENTS_LISTED_MAX
    space_of = {}
    for channel, unread in zip(state.channels, unread_in_channels(index, tables, state, limit), strict=True):
        seqs = (seq for first, last in reversed(unread.ranges) for seq in range(last, first - 1, -1))
        for seq in islice(seqs, limit + 1):
            space_of[post_key(channel.stream, seq)] = sections.spaces[channel.name]
    newest: defaultdict[str, list[int]] = defaultdict(list)
    for key in index.query(thread_index.newest_first, space_of, only_roots=False):
        newest[space_of[key]].append(key)
    posts = read_posts(tables, islice(_round_robin(newest.values()), limit))
    return [post for _, post in posts if not post.deleted], len(space_of) > limit
