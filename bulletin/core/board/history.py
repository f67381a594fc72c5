"""Pagination of a stream's history and of search results.

A page of history is read in one direction, and then sorted in ascending order::

    since given       forward    the first `limit` posts above `since` (and below `before`, if that is given too)
    only before       backward   the last `limit` posts below `before`
    neither           backward   the last `limit` posts

``more`` says whether there are further posts in that direction. A page also ends early, with ``more`` set, before its texts
and names exceed 512 KiB, but it always has at least one post if any matches.

A private conversation is spread over two inboxes, so its cursors are ``clock`` values. Both sides are read in the query's direction and
merged.

Search matches whole words, and ignores accents, case and punctuation: ``São-Paulo!`` becomes ``sao paulo``, and ``Straße`` becomes ``strasse``.
Emoji, and scripts without spaces such as Chinese, Japanese and Thai, are split into single characters.

A post must match every term of the query. A term without spaces (``example.com``, ``会議``) or in quotation marks is a phrase, whose
words must be adjacent. The last word of a phrase also matches as a prefix (``reuni`` finds ``reunião``), unless it ends at a closing
quotation mark or has only one letter. :func:`expression` implements these rules for SQLite's index, and :func:`finds` for a single post.
"""

import re
import unicodedata
from collections.abc import Callable, Iterable, Iterator
from heapq import merge
from itertools import islice
from operator import attrgetter
from typing import Final, TypeVar

from bulletin.core.board.outcome import Post, StreamKind
from bulletin.core.board.validation import is_blank
from bulletin.core.limits import PAGE_BYTES_MAX
from bulletin.core.value import value

T = TypeVar("T")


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
    :param hidden: the side of a conversation that the reader may not read, by its inbox; or empty.
    :param gone: the ``seq`` of the last post that was purged from the channel, or 0.
    """

    kind: StreamKind
    stream: str
    partner: str | None
    since: int | None
    before: int | None
    limit: int
    hidden: str = ""
    gone: int = 0

    @property
    def forward(self) -> bool:
        """Whether the page is read from oldest to newest."""
        return self.since is not None


@value
class Page:
    """One page of history.

    :param posts: the posts in ascending order.
    :param more: whether there are more posts in the query's direction.
    :param gone: the ``seq`` of the last post that was purged from the channel, or 0.
    """

    posts: tuple[Post, ...]
    more: bool
    gone: int = 0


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
class Side:
    """One side of a conversation: one sender's posts in one inbox, with clocks from ``first`` to ``last``.

    :param last: the highest clock, or None for no upper bound.
    """

    inbox: str
    sender: str
    first: int
    last: int | None


def seq_range(query: PageQuery, head: int) -> SeqRange:
    """Return the range of posts to read for a page of a channel or an inbox.

    :param head: the ``seq`` of the stream's last post, or 0 if it has none.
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


def conversation_sides(query: PageQuery) -> tuple[Side, ...]:
    """Return the two sides of a conversation: what each user wrote to the other.

    A user's conversation with themselves has only one side.
    """
    assert query.partner is not None, "no conversation"
    assert query.kind is StreamKind.INBOX
    first = 0 if query.since is None else max(0, query.since + 1)
    last = None if query.before is None else query.before - 1
    mine = Side(query.stream, query.partner, first, last)
    theirs = Side(query.partner, query.stream, first, last)
    sides = (mine,) if mine == theirs else (mine, theirs)
    return tuple(side for side in sides if side.inbox != query.hidden)


def trim_page(
    posts: Iterable[Post], query: PageQuery, *, more: bool, bytes_max: int = PAGE_BYTES_MAX
) -> Page:
    """Build a page from posts that were read in the query's direction, within the size limit.

    :param posts: the posts of the range; at most ``query.limit``.
    :param more: the value of :attr:`SeqRange.more`.
    :param bytes_max: the size limit, as measured by :func:`post_bytes`.
    """
    kept, truncated = take(posts, post_bytes, bytes_max)
    if not query.forward:
        kept.reverse()
    return Page(tuple(kept), more or truncated)


def merge_conversation(
    sides: Iterable[Iterable[Post]], query: PageQuery, *, bytes_max: int = PAGE_BYTES_MAX
) -> Page:
    """Merge the sides of a conversation into one page.

    :param sides: the posts of each of the :func:`conversation_sides`, sorted by ``clock`` in the query's
        direction. ``query.limit`` + 1 posts per side are enough.
    :param bytes_max: the size limit, as measured by :func:`post_bytes`.
    """
    posts = iter(merge(*sides, key=attrgetter("clock"), reverse=not query.forward))
    page = trim_page(islice(posts, query.limit), query, more=False, bytes_max=bytes_max)
    return page if page.more else Page(page.posts, next(posts, None) is not None)


def post_bytes(post: Post) -> int:
    """Return the size that a post adds to a page: its text and names, in UTF-8 bytes.

    Reactions are not counted, because they can be large and a reader needs pages of at least two posts.
    """
    size = len(post.message.encode()) + len(post.user.encode()) + len(post.stream.encode())
    for file in post.files:
        size += len(file.id) + len(file.name.encode()) + len(file.type)
    return size


def take(items: Iterable[T], size: Callable[[T], int], bytes_max: int) -> tuple[list[T], bool]:
    """Return the leading items that fit into ``bytes_max`` (at least one), and whether any were left out."""
    kept: list[T] = []
    total = 0
    for item in items:
        total += size(item)
        if kept and total > bytes_max:
            return kept, True
        kept.append(item)
    return kept, False


QUERY_WORDS_MAX: Final = 32
"""Maximum number of words in a query. Further words are ignored."""

WORD_LETTERS_MAX: Final = 64
"""Words are truncated to this many letters."""

_UNSPACED_SCRIPTS: Final = ("CJK", "HIRAGANA", "IDEOGRAPHIC", "KATAKANA", "KHMER", "LAO", "MYANMAR", "THAI")
"""Prefixes of the Unicode character names of scripts that have no spaces between words."""

_ASCII_REPLACEMENTS: Final = {"ł": "l", "ø": "o", "đ": "d", "ı": "i", "æ": "ae", "œ": "oe"}
"""Replacements for letters that Unicode does not decompose, such as those with a stroke."""

_QUOTES: Final = re.compile('["“”„‟«»]')

_ZERO_WIDTH_SPACE: Final = "\u200b"
"""The word separator of scripts that have no visible spaces."""

_CACHED_CODE_POINTS: Final = 0x20000
"""Only code points below this are cached. That covers most scripts and emoji, but not the rarest ideographs."""


@value
class SearchQuery:
    """A validated search request.

    :param channel: the only channel to search, or None to search everywhere.
    :param hidden: channels that must not be searched.
    :param inbox: the user whose sent and received private messages are searched too, or empty.
    :param before: select only posts with a Lamport clock below this; or None.
    """

    text: str
    channel: str | None
    hidden: frozenset[str]
    inbox: str
    before: int | None
    limit: int


@value
class Phrase:
    """A sequence of words that must be adjacent in a matching post.

    :param words: at least one word.
    :param is_prefix: whether the last word also matches as a prefix.
    """

    words: tuple[str, ...]
    is_prefix: bool


class _FoldingTable(dict[int, str]):
    """A translation table that folds each character to plain letters, to a word separator, or to nothing."""

    def __missing__(self, code: int) -> str:
        # Normalise one character at a time: for a whole text, the cost is quadratic in the accents on one
        # letter.
        parts = map(_fold, unicodedata.normalize("NFKD", chr(code)))
        letters = "".join(parts).casefold()
        letters = _ASCII_REPLACEMENTS.get(letters, letters)
        if code < _CACHED_CODE_POINTS:
            self[code] = letters
        return letters


def _fold(character: str) -> str:
    """Fold a fully decomposed character to itself, to a word separator, or to nothing."""
    category = unicodedata.category(character)
    if is_blank(character):
        return " " if character.isspace() or character == _ZERO_WIDTH_SPACE else ""
    if category[0] == "M":  # an accent, or a vowel sign as in Hindi
        return "" if unicodedata.combining(character) or category == "Me" else character
    is_unspaced = unicodedata.name(character, "").startswith(_UNSPACED_SCRIPTS)
    if category[0] in "LN" and not is_unspaced:
        return character
    return f" {character} " if is_unspaced or category == "So" else " "


_FOLDING_TABLE: Final = _FoldingTable()


def words_of(text: str) -> list[str]:
    """Split a text into normalised words, which contain only characters that SQLite treats as letters."""
    return [word[:WORD_LETTERS_MAX] for word in text.translate(_FOLDING_TABLE).split()]


def phrases_of(text: str) -> tuple[Phrase, ...]:
    """Parse the text of a query into phrases. The result is empty if the text has no words."""
    phrases: dict[Phrase, None] = {}
    words_left = QUERY_WORDS_MAX
    for part, closed in _split_query(text):
        words = tuple(words_of(part)[:words_left])
        phrase = Phrase(words, not closed and len("".join(words[-1:])) > 1)
        if words and phrase not in phrases:
            phrases[phrase] = None
            words_left -= len(words)
    return tuple(phrases)


def _split_query(text: str) -> Iterator[tuple[str, bool]]:
    """Yield the raw text of each phrase, and whether it ends at a closing quotation mark."""
    parts = _QUOTES.split(text)
    for number, part in enumerate(parts):
        if number % 2:
            yield part, number < len(parts) - 1
        else:
            yield from ((word, False) for word in part.split())


def searchable_text(message: str, files: Iterable[tuple[str, str]]) -> str:
    """Return the text to index for a post, with the URLs of its attachments replaced by their file names.

    :param files: the id and name of each attachment.
    """
    for id_, name in files:
        path = f"/api/file/{id_}"
        message = " ".join([*(word for word in message.split() if path not in word), name])
    return message


def finds(phrases: tuple[Phrase, ...], text: str) -> bool:
    """Return whether a text contains all the phrases. Without phrases, nothing matches."""
    words = words_of(text)
    return bool(phrases) and all(_contains_phrase(words, phrase) for phrase in phrases)


def _contains_phrase(words: list[str], phrase: Phrase) -> bool:
    *first, last = phrase.words
    for end in range(len(first), len(words)):
        if (words[end].startswith(last) if phrase.is_prefix else words[end] == last) and (
            words[end - len(first) : end] == first
        ):
            return True
    return False


def may_read(query: SearchQuery, post: Post) -> bool:
    """Return whether a post is in a channel or conversation that the query searches."""
    if post.kind is StreamKind.INBOX:
        return query.channel is None and query.inbox != "" and query.inbox in (post.stream, post.user)
    return post.stream not in query.hidden and query.channel in (None, post.stream)


def places_of(post: Post) -> str:
    """Return the index terms that identify a post's channel or conversation.

    :func:`expression` uses them to filter like :func:`may_read`, except for hidden channels.
    """
    if post.kind is StreamKind.INBOX:
        return f"{_PRIVATE_TERM} {_user_term(post.stream)} {_user_term(post.user)}"
    return _channel_term(post.stream)


_PRIVATE_TERM: Final = "private"


def _channel_term(name: str) -> str:
    return f"c{name.encode().hex()}"


def _user_term(name: str) -> str:
    return f"p{name.encode().hex()}"


def expression(query: SearchQuery, phrases: tuple[Phrase, ...]) -> str:
    """Build the MATCH expression for an FTS5 table with the columns ``places`` and ``words``.

    The caller must filter out hidden channels by number, because FTS5 takes seconds for an expression with
    thousands of names.

    :param phrases: the phrases of the query; at least one.
    """
    terms = " AND ".join(f'"{" ".join(phrase.words)}"{"*" * phrase.is_prefix}' for phrase in phrases)
    words = f"words : ({terms})"
    if query.channel is not None:
        return f"{words} AND places : {_channel_term(query.channel)}"
    excluded = f"({_PRIVATE_TERM} NOT {_user_term(query.inbox)})" if query.inbox else _PRIVATE_TERM
    return f"{words} NOT places : {excluded}"


def page_of(results: Iterator[Post], query: SearchQuery) -> Page:
    """Build a page from search results, which come newest first."""
    kept, truncated = take(islice(results, query.limit), post_bytes, PAGE_BYTES_MAX)
    return Page(tuple(kept), truncated or next(results, None) is not None)
