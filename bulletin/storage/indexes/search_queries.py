"""Prepares posts for the search index, and answers queries from it.

The index only yields candidates. Each is read from the tables and checked again, so the old text of an edited
or deleted post is never found. Only counts come from the index alone.
"""

import heapq
from collections.abc import Callable, Collection, Iterable, Iterator
from contextlib import closing
from itertools import chain, islice
from operator import attrgetter
from typing import Final, assert_never

import apsw
import attrs

from bulletin.core.board.attention import parent_author
from bulletin.core.board.model import Post, StreamKind
from bulletin.core.board.reading.file_kinds import FileKind, file_kind
from bulletin.core.board.reading.history import (
    QUOTES_MAX,
    HistoryPage,
    HomePage,
    PostCounts,
    ThreadPage,
    ThreadReplies,
    build_search_page,
)
from bulletin.core.board.reading.search import (
    FILES_TERM,
    Phrase,
    SearchQuery,
    contents_expression,
    fts_queries,
    index_terms,
    index_words,
    is_in_search_scope,
    parse_phrases,
    searchable_text,
    spellings_in,
    text_matches,
)
from bulletin.core.board.reading.selections import (
    ByAuthors,
    ClassList,
    ClockRange,
    ExpiringPosts,
    ExpiringStreams,
    ForUser,
    HomeSections,
    Listed,
    PartnersOf,
    ReceivedSince,
    Thread,
    ThreadRoots,
    ThreadSizes,
    Unanswered,
    UnreadMessages,
    UnreadState,
    WithFiles,
)
from bulletin.core.board.reading.seq_ranges import gaps
from bulletin.core.close_matches import ranking
from bulletin.core.formatting.links import may_have_url
from bulletin.core.formatting.spans import link_targets
from bulletin.core.limits import CLOCK_MAX
from bulletin.core.store.records import SEQ_BITS, SEQ_MAX, post_key
from bulletin.storage.indexes import question_queries, recipient_index, thread_index
from bulletin.storage.indexes.search_index import IndexEntry, SearchIndex
from bulletin.storage.indexes.unread_queries import unread_state
from bulletin.storage.sql.author_scans import recent_posts, scan_posts
from bulletin.storage.sql.clock_order import posts_in_range
from bulletin.storage.sql.expiring_posts import count_expiring, find_expiring
from bulletin.storage.sql.history import add_quoted, unread_by_sender
from bulletin.storage.sql.legacy_mentions import LegacyMentions
from bulletin.storage.sql.people import run_people_query
from bulletin.storage.sql.tables import (
    read_attachments,
    read_posts,
    read_searchable_text,
    read_stream,
    transaction,
    with_attachments,
)
from bulletin.storage.sql.uncounted import own_or_deleted

_CLOCK: Final = attrgetter("clock")


def index_entries(tables: apsw.Connection, keys: Iterable[int], legacy: LegacyMentions) -> list[IndexEntry]:
    """Read posts from the tables, and return what the index stores about them."""
    entries = []
    posts = read_posts(tables, keys)
    attaching = with_attachments(tables, (post for _, post in posts))
    for key, post in posts:
        own_text = searchable_text(post.message, ())
        text = read_searchable_text(tables, post) if (post.stream, post.seq) in attaching else own_text
        has_files = text != own_text
        # The URL of an attachment is shown as the attachment.
        has_link = may_have_url(post.message) and any(
            not (has_files and "/api/file/" in url) for url in link_targets(post.message)
        )
        terms = index_terms(post, has_files=has_files, has_link=has_link)
        parent = _parent_key(key, post)
        replied_to = "" if parent is None else _replied_to(tables, key, post)
        recipients = recipient_index.recipients_of(key, legacy.resolve(post), parent, replied_to)
        reply = None if parent is None else thread_index.reply_of(key, post)
        words, author = index_words(text, has_files=has_files), "" if post.deleted else post.user
        time = int(post.timestamp if post.imported else post.time)
        entries.append(
            IndexEntry(key, post.clock, terms, words, post.deleted, reply, recipients, author, time)
        )
    return entries


def needs_index(query: SearchQuery) -> bool:
    """Return whether a query is for :func:`run_query`, rather than for :func:`run_without_index`."""
    return not isinstance(
        query.selection,
        Listed
        | UnreadMessages
        | ClockRange
        | ReceivedSince
        | ExpiringPosts
        | ExpiringStreams
        | ByAuthors
        | PartnersOf
        | ClassList,
    )


def run_query(
    index: SearchIndex,
    tables: apsw.Connection,
    query: SearchQuery,
    readable: frozenset[int],
    legacy: LegacyMentions,
) -> HistoryPage:
    """Answer a query.

    :param readable: the numbers of the query's readable channels.
    :raises IndexUnusable: the index is damaged.
    """
    selection = query.selection
    match selection:
        case Thread(stream, with_quotes=with_quotes):
            keys = islice(_thread_keys(index, selection, query.limit + 1), query.limit + 1)
            page = build_search_page((post for _, post in read_posts(tables, keys)), query)
            return add_quoted(tables, stream, page) if with_quotes else page
        case ThreadSizes(stream, since, before, up_to):
            bounds = _bound(stream, since), _bound(stream, before)
            sizes = index.query(thread_index.thread_sizes, *bounds, _bound(stream, up_to), query.limit)
            return PostCounts(
                (), False, counts=tuple((query.channel or "", key & SEQ_MAX, size) for key, size in sizes)
            )
        case ThreadRoots():
            found = list(islice(_threads(index, tables, selection, query.limit + 1), query.limit + 1))
            page = build_search_page((post for post, _ in found), query)
            return ThreadPage(page.posts, page.more, replies=tuple(replies for _, replies in found))
        case Unanswered() | HomeSections():
            return question_queries.run(index, tables, selection, query)
        case ForUser(positions=None):
            candidates = _candidates(
                lambda *batch: index.query(recipient_index.newest, selection, readable, *batch), query
            )
            roots: dict[int, None] = {}
            page = build_search_page(_meant_for(selection, index, tables, candidates, legacy, roots), query)
            quoted = read_posts(tables, islice(roots, QUOTES_MAX if selection.with_roots else 0))
            return attrs.evolve(page, quoted=tuple(post for _, post in quoted))
        case ForUser():
            unread = index.query(recipient_index.unread, selection, readable, query.limit)
            ranges = [(_bound(one, seq + 1), _bound(one, None)) for one, seq in selection.uncounted_after]
            uncounted = index.query(own_or_deleted, selection.user, ranges)
            mentions = {key: root & SEQ_MAX for key, root in unread.items()}
            return _counts(tables, dict.fromkeys(uncounted, 0) | mentions)
        case UnreadState():
            return unread_state(index, tables, selection, query.limit)
        case (
            Listed()
            | UnreadMessages()
            | ClockRange()
            | ReceivedSince()
            | ExpiringPosts()
            | ExpiringStreams()
            | ByAuthors()
            | PartnersOf()
            | ClassList()
        ):
            return run_without_index(tables, query)
        case WithFiles() | None:
            return (_close_matches if query.is_close else _search)(index, tables, query, readable)
    assert_never(selection)


def run_without_index(tables: apsw.Connection, query: SearchQuery) -> HistoryPage:
    """Answer a query that needs no index. Any other query finds nothing."""
    match query.selection:
        case ClockRange():
            with transaction(tables):
                return build_search_page(posts_in_range(tables, query.selection), query)
        case ReceivedSince():
            with transaction(tables), closing(recent_posts(tables, query.selection)) as recent:
                return build_search_page(recent, query)
        case ExpiringPosts():
            with transaction(tables):
                return count_expiring(tables, query.selection)
        case ExpiringStreams():
            with transaction(tables):
                return find_expiring(tables, query.selection)
        case ByAuthors():
            with transaction(tables):
                return scan_posts(tables, query.selection, query)
        case PartnersOf() | ClassList():
            return run_people_query(tables, query.selection)
        case Listed(listed):
            posts = read_posts(tables, [post_key(stream, seq) for stream, seq in listed])
            return build_search_page((post for _, post in posts if not post.deleted), query)
        case UnreadMessages(inbox, positions):
            senders = islice(unread_by_sender(tables, inbox, positions), query.limit)
            return PostCounts(
                (), False, counts=tuple((name, seq, 1) for name, seqs in senders for seq in seqs)
            )
        case UnreadState():
            return unread_state(None, tables, query.selection, query.limit)
    return _empty_page(query)


def _empty_page(query: SearchQuery) -> HistoryPage:
    match query.selection:
        case ThreadRoots() | Unanswered():
            return ThreadPage((), more=isinstance(query.selection, Unanswered))
        case HomeSections(as_staff=queues):
            return HomePage((), False, cut=frozenset(queues), more_mine=True, more_announcements=True)
        case ThreadSizes() | ForUser(positions=frozenset()):
            return PostCounts((), more=False)
    return HistoryPage((), more=False)


def _bound(stream: int, seq: int | None) -> int:
    """Return the key for one end of a range. None is the end of the stream."""
    return post_key(stream, SEQ_MAX if seq is None else min(seq, SEQ_MAX))


def _search(
    index: SearchIndex, tables: apsw.Connection, query: SearchQuery, readable: frozenset[int]
) -> HistoryPage:
    matches = _matching_posts(index, tables, query, readable, parse_phrases(query.text))
    if isinstance(query.selection, WithFiles):
        matches = filter(query.selection.admits, matches)
    if query.extra_posts:
        stored = read_posts(tables, [post_key(*each) for each in query.extra_posts])
        extra = [post for _, post in stored if not post.deleted and post.clock < (query.before or CLOCK_MAX)]
        matches = heapq.merge(matches, sorted(extra, key=_CLOCK, reverse=True), key=_CLOCK, reverse=True)
    return build_search_page(matches, query)


def _close_matches(
    index: SearchIndex, tables: apsw.Connection, query: SearchQuery, readable: frozenset[int]
) -> HistoryPage:
    required, candidates = ranking.quotations(query.text), dict[int, Post]()
    weights: dict[int, float] = {}
    lookup = attrs.evolve(query, limit=ranking.CANDIDATES_PER_WORD)
    search = ranking.CloseSearch(query.text)
    sought = [] if query.only_respelled else [(lookup, required, words) for words in search.sought_words()]
    # A file is older than the posts that mention it, and there may be more of those than candidates.
    with_files = attrs.evolve(query.filters, contents=query.filters.contents | {FILES_TERM})
    file_lookup = attrs.evolve(lookup, filters=with_files)
    if as_typed := parse_phrases(query.text):
        sought.append((file_lookup, as_typed, set()))
    if others := set(search.other_spellings):
        sought += (lookup, required, others), (file_lookup, required, others)
    for scope, phrases, spellings in sought:
        matches = _matching_posts(index, tables, scope, readable, phrases, spellings)
        newest = {post.clock: post for post in islice(matches, lookup.limit)}
        candidates |= newest
        for clock in newest:  # A rare word weighs more.
            weights[clock] = weights.get(clock, 0.0) + 1 / len(newest)
    if not candidates and not query.only_respelled and (corrections := search.corrections()):
        matches = _matching_posts(index, tables, lookup, readable, required, corrections)
        page = build_search_page(islice(matches, lookup.limit), query)
        return HistoryPage(page.posts, query.omits_channels)
    likeliest = heapq.nlargest(ranking.RANKED_MAX, weights, key=weights.__getitem__)
    posts = [candidates[clock] for clock in sorted(likeliest, reverse=True)]
    texts = [read_searchable_text(tables, post) for post in posts]
    file_names = [" ".join(file.name for file in read_attachments(tables, post).values()) for post in posts]
    ranked = search.rank(texts, file_names)
    if query.only_respelled:
        ranked = [each for each in ranked if search.is_easily_missed(texts[each], file_names[each])]
    return HistoryPage(build_search_page((posts[each] for each in ranked), query).posts, query.omits_channels)


def _matching_posts(
    index: SearchIndex,
    tables: apsw.Connection,
    query: SearchQuery,
    readable: frozenset[int],
    phrases: tuple[Phrase, ...],
    any_of: Collection[str] = (),
) -> Iterator[Post]:
    filters, unwanted = query.filters, query.filters.excluded.words
    for key in _matching_keys(index, query, readable, phrases, any_of):
        for _, post in read_posts(tables, [key]):
            if (
                is_in_search_scope(query, post)
                and not post.deleted
                and (not phrases or text_matches(phrases, read_searchable_text(tables, post)))
                and (not any_of or spellings_in(read_searchable_text(tables, post), any_of))
                and not (unwanted and spellings_in(read_searchable_text(tables, post), unwanted))
                and (not filters.file_kinds or filters.file_kinds <= _file_kinds(tables, post))
            ):
                yield post


def _matching_keys(
    index: SearchIndex,
    query: SearchQuery,
    readable: frozenset[int],
    phrases: tuple[Phrase, ...],
    any_of: Collection[str],
) -> Iterator[int]:
    """Return the keys of the candidates for :func:`_matching_posts`, newest first."""
    filters = query.filters
    if filters.pins is not None:  # Pins are few, so reading them all is faster than looking up their words.
        keys = (post_key(*each) for each in filters.pins)
        contents = contents_expression(filters.contents)
        return index.find_among(keys, contents, _clock_bound(query), filters.period)
    fts = fts_queries(query, phrases, index.words_beginning, any_of)

    def is_searched(stream: int) -> bool:
        return (stream in readable) != filters.only_unreadable

    def find(before: int, limit: int) -> list[tuple[int, int]]:
        batches = (
            index.find(expression, before, is_searched if needs_filter else None, limit, filters.period)
            for expression, needs_filter in fts
        )
        return sorted(chain(*batches), reverse=True)[:limit]

    return _candidates(find, query)


def _clock_bound(query: SearchQuery) -> int:
    """Return the exclusive upper bound on the clocks of a query's posts."""
    return CLOCK_MAX + 1 if query.before is None else min(query.before, CLOCK_MAX + 1)


def _file_kinds(tables: apsw.Connection, post: Post) -> set[FileKind | None]:
    return {file_kind(file.name, file.type) for file in read_attachments(tables, post).values()}


def _thread_keys(index: SearchIndex, selection: Thread, limit: int) -> Iterator[int]:
    stream, backwards = selection.stream, selection.backwards
    root = index.query(thread_index.root_of, post_key(stream, selection.seq))
    last = (_bound(stream, selection.before) & SEQ_MAX) - 1
    runs = gaps(selection.skipped, selection.since + 1, last)
    if selection.since < (seq := root & SEQ_MAX) <= last and not any(seq in run for run in runs):
        runs.insert(0, range(seq, seq + 1))  # others' replies keep their deleted first post
    for run in reversed(runs) if backwards else runs:
        bounds = post_key(stream, run.start - 1), post_key(stream, run.stop)
        yield from index.query(thread_index.thread, root, *bounds, backwards, limit)


def _threads(
    index: SearchIndex, tables: apsw.Connection, selection: ThreadRoots, batch: int
) -> Iterator[tuple[Post, ThreadReplies]]:
    """Yield the selected threads. One whose first post is deleted is not open, and is listed only while it has replies."""
    after = post_key(selection.stream, selection.since)
    before = _bound(selection.stream, selection.before)
    roots: Iterator[int]
    if selection.by_last_reply:
        roots = iter(index.query(thread_index.roots_by_last_reply, after, before, batch))
    elif selection.resolved is not None:
        roots = index.open_roots(after, before, selection.resolved, selection.last_reopening)
    else:
        roots = _all_roots(index, after, before, batch)
    keeps_deleted = selection.by_last_reply or selection.resolved is None
    while keys := list(islice(roots, batch)):
        for root, post in read_posts(tables, keys):
            replies = index.query(thread_index.summarize, root)
            if not post.deleted or (replies.count and keeps_deleted):
                yield post, replies


def _all_roots(index: SearchIndex, after: int, before: int, batch: int) -> Iterator[int]:
    while roots := index.query(thread_index.roots, after, before, batch):
        yield from roots
        before = roots[-1]


def _meant_for(
    selection: ForUser,
    index: SearchIndex,
    tables: apsw.Connection,
    keys: Iterable[int],
    legacy: LegacyMentions,
    roots: dict[int, None],
) -> Iterator[Post]:
    """Yield the posts that are still meant for the user, and add the keys of their threads to ``roots``."""
    following = {post_key(stream, root): after for stream, root, after in selection.following}
    for key in keys:
        for _, stored in read_posts(tables, [key]):
            post = legacy.resolve(stored)
            follows_after = following.get(index.query(thread_index.root_of, key)) if post.reply else None
            if selection.viewer.is_addressed_by(post, _replied_to(tables, key, post), follows_after):
                if post.thread:
                    roots[post_key(key >> SEQ_BITS, post.thread)] = None
                yield post


def _counts(tables: apsw.Connection, keys: dict[int, int]) -> PostCounts:
    """Return these counts by channel and ``seq``, instead of by key."""
    streams = {number: read_stream(tables, number) for number in {key >> SEQ_BITS for key in keys}}
    counts = (
        (stream.name, key & SEQ_MAX, count)
        for key, count in keys.items()
        if (stream := streams[key >> SEQ_BITS]) is not None
    )
    return PostCounts((), False, counts=tuple(counts))


def _candidates(find: Callable[[int, int], list[tuple[int, int]]], query: SearchQuery) -> Iterator[int]:
    """Yield the keys of the posts that may match a query, newest first.

    :param find: takes a clock and a limit, and returns the clocks and keys of the newest earlier posts.
    """
    before = _clock_bound(query)
    while True:
        candidates = find(before, query.limit + 1)
        yield from (key for _, key in candidates)
        if len(candidates) <= query.limit:
            return
        before = candidates[-1][0]


def _parent_key(key: int, post: Post) -> int | None:
    """Return the key of the post that a channel's post replies to, or None."""
    return post_key(key >> SEQ_BITS, post.reply) if post.reply and post.kind is StreamKind.CHANNEL else None


def _replied_to(tables: apsw.Connection, key: int, post: Post) -> str:
    """Return the user whose post a channel's post replies to, or an empty string."""
    parent_key = _parent_key(key, post)
    parents = [] if parent_key is None else read_posts(tables, [parent_key])
    return next((parent_author(parent) for _, parent in parents), "")
