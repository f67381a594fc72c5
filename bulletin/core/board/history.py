"""Selects the posts of a page of history, and those that a search finds.

A page of history is read in one direction, and then put in ascending order::

    since given       forward    the first `limit` posts above `since` (and below `before`, if that is given too)
    only before       backward   the last `limit` posts below `before`
    neither           backward   the last `limit` posts

``more`` says whether there are further posts in that direction.  A page also ends, with ``more``, before its texts
and names exceed 512 KiB, but it has at least one post if there is any.

The posts of a private conversation are in two inboxes, and its cursors are ``clock``.  Both sides are read in the query's direction, and
merged.

A search compares words.  Accents, case and punctuation do not matter: ``São-Paulo!`` is the words ``sao paulo``, ``Straße`` is ``strasse``.
Chinese, Japanese, Thai and other texts that have no blanks between words are split into single characters, and so are emoji.

A post must have everything that the user types.  Text without blanks (``example.com``, ``会議``) or in quotation marks is one phrase: its
words must follow each other.  The last one also matches the beginning of a longer word (``reuni`` finds ``reunião``), unless it ends at a
closing quotation mark or has one letter only.  The rules are in :func:`expression` for SQLite's index, and in :func:`finds` for one post.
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
    """A valid request for one page of history.

    :param kind: of the stream.
    :param stream: the channel's name or the inbox's owner.
    :param partner: the other side of a private conversation, or None; cursors are then ``clock``, not ``seq``.
    :param since: posts above this cursor, oldest first; or None.
    :param before: posts below this cursor, the newest of them; or None.  Neither: the newest of all.
    :param gone: the last post that was removed from the channel, or 0.
    :param hidden: the inbox of a conversation that may not be read; or empty.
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
        """Whether the page is read from its oldest post on."""
        return self.since is not None


@value
class Page:
    """One page of history.

    :param posts: ascending.
    :param more: whether there are more posts in the query's direction.
    :param gone: see :class:`PageQuery`.
    """

    posts: tuple[Post, ...]
    more: bool
    gone: int = 0


@value
class SeqRange:
    """The posts that a page is read from.

    :param first: the lowest ``seq``.
    :param last: the highest; below ``first`` if there are none.
    :param forward: whether to read upwards, from ``first`` on; else downwards, from ``last`` on.
    :param more: whether the query has more posts beyond the range.
    """

    first: int
    last: int
    forward: bool
    more: bool


@value
class Side:
    """One side of a conversation: the posts of one sender in one inbox, with clocks from ``first`` to ``last``.

    :param last: the highest clock, or None: no bound.
    """

    inbox: str
    sender: str
    first: int
    last: int | None


def seq_range(query: PageQuery, head: int) -> SeqRange:
    """The posts to read for a page of a channel or an inbox.

    :param head: ``seq`` of the stream's last post; 0 while there is none.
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
    """The two sides to read for a page of a conversation: what each user wrote to the other.

    There is only one side if somebody writes to themselves.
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
    """Make a page of posts that were read in the query's direction: ascending if it is ``forward``, else descending.

    :param posts: those of the range; at most ``query.limit``.
    :param more: :attr:`SeqRange.more`.
    :param bytes_max: see :func:`post_bytes`.
    """
    kept, ended = take(posts, post_bytes, bytes_max)
    if not query.forward:
        kept.reverse()
    return Page(tuple(kept), more or ended)


def merge_conversation(
    sides: Iterable[Iterable[Post]], query: PageQuery, *, bytes_max: int = PAGE_BYTES_MAX
) -> Page:
    """Make a page of a conversation.

    :param sides: the posts of each of :func:`conversation_sides`, by ``clock``, in the query's direction: ascending if
        it is ``forward``, else descending.  ``query.limit`` + 1 posts of each are enough.
    :param bytes_max: see :func:`post_bytes`.
    """
    posts = iter(merge(*sides, key=attrgetter("clock"), reverse=not query.forward))
    page = trim_page(islice(posts, query.limit), query, more=False, bytes_max=bytes_max)
    return page if page.more else Page(page.posts, next(posts, None) is not None)


def post_bytes(post: Post) -> int:
    """The size of a post in a page: its text and names, in bytes of UTF-8.

    Reactions do not count: they have no small limit, and a reader needs pages of at least two posts.
    """
    size = len(post.message.encode()) + len(post.user.encode()) + len(post.stream.encode())
    for file in post.files:
        size += len(file.id) + len(file.name.encode()) + len(file.type)
    return size


def take(items: Iterable[T], size: Callable[[T], int], bytes_max: int) -> tuple[list[T], bool]:
    """The first items that together have at most ``bytes_max``, but at least one; and whether one was left out."""
    kept: list[T] = []
    total = 0
    for item in items:
        total += size(item)
        if kept and total > bytes_max:
            return kept, True
        kept.append(item)
    return kept, False


QUERY_WORDS_MAX: Final = 32
"""Words of a query that count; further ones are ignored."""

WORD_LETTERS_MAX: Final = 64
"""Letters of a word that count."""

_WITHOUT_BLANKS: Final = ("CJK", "HIRAGANA", "IDEOGRAPHIC", "KATAKANA", "KHMER", "LAO", "MYANMAR", "THAI")
"""Prefixes of the Unicode names of characters whose scripts have no blanks between words."""

_PLAIN: Final = {"ł": "l", "ø": "o", "đ": "d", "ı": "i", "æ": "ae", "œ": "oe"}
"""Letters with a stroke, and others that Unicode does not decompose."""

_QUOTES: Final = re.compile('["“”„‟«»]')

_ZERO_WIDTH_BLANK: Final = "\u200b"
"""Stands between the words of scripts that have no blanks."""

_KEPT_BELOW: Final = 0x20000
"""The letters for characters below this are cached: those of most scripts and emoji, but not of the rarest ideographs."""


@value
class SearchQuery:
    """A valid search.

    :param channel: only in this channel; or None: everywhere.
    :param hidden: channels that must not be searched.
    :param inbox: also the private messages that this user received or sent; empty: none.
    :param before: only posts with a Lamport clock below this one; or None.
    """

    text: str
    channel: str | None
    hidden: frozenset[str]
    inbox: str
    before: int | None
    limit: int


@value
class Phrase:
    """Words that must follow each other.

    :param words: one at least.
    :param begins: whether the last one also matches the beginning of a longer word.
    """

    words: tuple[str, ...]
    begins: bool


class _Letters(dict[int, str]):
    """Maps each character to plain letters, to a blank if a word ends there, or to nothing."""

    def __missing__(self, code: int) -> str:
        # Character by character: the time to normalise a text grows with the square of the accents on one letter.
        parts = map(_letter, unicodedata.normalize("NFKD", chr(code)))
        letters = "".join(parts).casefold()
        letters = _PLAIN.get(letters, letters)
        if code < _KEPT_BELOW:
            self[code] = letters
        return letters


def _letter(character: str) -> str:
    """The same for a character that cannot be decomposed further."""
    category = unicodedata.category(character)
    if is_blank(character):
        return " " if character.isspace() or character == _ZERO_WIDTH_BLANK else ""
    if category[0] == "M":  # an accent, or a vowel as in Hindi
        return "" if unicodedata.combining(character) or category == "Me" else character
    alone = unicodedata.name(character, "").startswith(_WITHOUT_BLANKS)
    if category[0] in "LN" and not alone:
        return character
    return f" {character} " if alone or category == "So" else " "


_LETTERS: Final = _Letters()


def words_of(text: str) -> list[str]:
    """The words of a text, in order; they have only letters, digits and signs that SQLite takes for letters."""
    return [word[:WORD_LETTERS_MAX] for word in text.translate(_LETTERS).split()]


def phrases_of(text: str) -> tuple[Phrase, ...]:
    """The phrases in a search's text; none if it has no word."""
    found: dict[Phrase, None] = {}
    left = QUERY_WORDS_MAX
    for part, closed in _parts_of(text):
        words = tuple(words_of(part)[:left])
        phrase = Phrase(words, not closed and len("".join(words[-1:])) > 1)
        if words and phrase not in found:
            found[phrase] = None
            left -= len(words)
    return tuple(found)


def _parts_of(text: str) -> Iterator[tuple[str, bool]]:
    """The phrases as they were typed, and whether each is closed by a quotation mark."""
    parts = _QUOTES.split(text)
    for number, part in enumerate(parts):
        if number % 2:
            yield part, number < len(parts) - 1
        else:
            yield from ((word, False) for word in part.split())


def searchable_text(message: str, files: Iterable[tuple[str, str]]) -> str:
    """The text in which a post is searched: its own without the addresses of its files, and the files' names.

    :param files: id and name of each.
    """
    for id_, name in files:
        path = f"/api/file/{id_}"
        message = " ".join([*(word for word in message.split() if path not in word), name])
    return message


def finds(phrases: tuple[Phrase, ...], text: str) -> bool:
    """Whether a text has all of the phrases, of which there must be one at least."""
    words = words_of(text)
    return bool(phrases) and all(_has(words, phrase) for phrase in phrases)


def _has(words: list[str], phrase: Phrase) -> bool:
    *first, last = phrase.words
    for end in range(len(first), len(words)):
        if (words[end].startswith(last) if phrase.begins else words[end] == last) and (
            words[end - len(first) : end] == first
        ):
            return True
    return False


def may_read(query: SearchQuery, post: Post) -> bool:
    """Whether a post is in a place that the query searches."""
    if post.kind is StreamKind.INBOX:
        return query.channel is None and query.inbox != "" and query.inbox in (post.stream, post.user)
    return post.stream not in query.hidden and query.channel in (None, post.stream)


def places_of(post: Post) -> str:
    """A post's place in words of the index.  With them, :func:`expression` does the same as :func:`may_read`, but for hidden channels."""
    if post.kind is StreamKind.INBOX:
        return f"{_PRIVATE} {_person(post.stream)} {_person(post.user)}"
    return _channel(post.stream)


_PRIVATE: Final = "private"


def _channel(name: str) -> str:
    return f"c{name.encode().hex()}"


def _person(name: str) -> str:
    return f"p{name.encode().hex()}"


def expression(query: SearchQuery, phrases: tuple[Phrase, ...]) -> str:
    """The query for an FTS5 table with the columns ``places`` and ``words``.

    Hidden channels are left out by their numbers: FTS5 would need seconds for an expression with thousands of names.

    :param phrases: of the query's text; one at least.
    """
    wanted = " AND ".join(f'"{" ".join(phrase.words)}"{"*" * phrase.begins}' for phrase in phrases)
    words = f"words : ({wanted})"
    if query.channel is not None:
        return f"{words} AND places : {_channel(query.channel)}"
    others = f"({_PRIVATE} NOT {_person(query.inbox)})" if query.inbox else _PRIVATE
    return f"{words} NOT places : {others}"


def page_of(found: Iterator[Post], query: SearchQuery) -> Page:
    """Make a page of found posts, newest first."""
    kept, ended = take(islice(found, query.limit), post_bytes, PAGE_BYTES_MAX)
    return Page(tuple(kept), ended or next(found, None) is not None)
