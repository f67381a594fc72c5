"""Full-text search: splits texts into words, parses queries, and matches them against posts.

Search matches whole words, and ignores accents, case and punctuation: ``São-Paulo!`` becomes ``sao paulo``, and ``Straße`` becomes ``strasse``.
Emoji, and scripts without spaces such as Chinese, Japanese and Thai, are split into single characters.

A post must match every term of the query. A term without spaces (``example.com``, ``会議``) or in quotation marks is a phrase, whose
words must be adjacent. The last word of a phrase also matches as a prefix (``reuni`` finds ``reunião``), unless it ends at a closing
quotation mark or has only one letter. :func:`fts_queries` implements these rules for SQLite's index, and :func:`text_matches` for a single post.
"""

import re
import unicodedata
from collections.abc import Callable, Collection, Iterable, Iterator
from enum import StrEnum
from itertools import islice
from typing import Final, NamedTuple
from urllib.parse import unquote

import attrs

from bulletin.core.board.model import Post, StreamKind
from bulletin.core.board.reading.file_kinds import FileKind
from bulletin.core.board.reading.selections import Selection, WithFiles
from bulletin.core.board.text.validation import is_blank
from bulletin.core.value_class import value

QUERY_WORDS_MAX: Final = 32
"""Maximum number of words in a query. Further words are ignored."""

WORD_LETTERS_MAX: Final = 64
"""Words are truncated to this many letters."""

_UNSPACED_SCRIPTS: Final = ("CJK", "HIRAGANA", "IDEOGRAPHIC", "KATAKANA", "KHMER", "LAO", "MYANMAR", "THAI")
"""Prefixes of the Unicode character names of scripts that have no spaces between words."""

_ASCII_REPLACEMENTS: Final = {"ł": "l", "ø": "o", "đ": "d", "ı": "i", "æ": "ae", "œ": "oe"}
"""Replacements for letters that Unicode does not decompose, such as those with a stroke."""

QUOTATION_MARKS: Final = '"“”„‟«»'

_QUOTES: Final = re.compile(f"[{QUOTATION_MARKS}]")

_ESCAPE: Final = re.compile("%[0-9a-fA-F]{2}")

_ZERO_WIDTH_SPACE: Final = "\u200b"
"""The word separator of scripts that have no visible spaces."""

_CACHED_CODE_POINTS: Final = 0x20000
"""Only code points below this are cached. That covers most scripts and emoji, but not the rarest ideographs."""


class FilterProblem(StrEnum):
    """Why a filter doesn't do what its user probably expects, by the name on the wire."""

    NO_NAME = "sem_nome"
    NO_SUCH_USER = "usuario_inexistente"
    NO_SUCH_CHANNEL = "canal_inexistente"
    AMBIGUOUS = "ambiguo"
    TOO_MANY = "filtros_demais"
    NO_DATE = "data_invalida"
    NO_SUCH_CONTENT = "conteudo_desconhecido"
    NOT_EXCLUDABLE = "sem_exclusao"
    UPGRADE_PENDING = "atualizacao_pendente"
    OTHER_CHANNEL = "outro_canal"
    """The filter works, but replaces the channel that the request names."""


@value
class TypedFilter:
    """A filter or an excluded word, as it stands in the text of a search.

    :param problem: a `FilterProblem`, or empty if there is none.
    """

    text: str
    problem: str = ""


@value
class Exclusions:
    """The negated terms of a search. A post that matches any of them is excluded.

    :param words: normalised whole words, or sequences of them, as for :func:`spellings_in`.
    :param partners: the users whose private conversation with the caller is left out.
    """

    words: frozenset[str] = frozenset()
    authors: frozenset[str] = frozenset()
    channels: frozenset[str] = frozenset()
    partners: frozenset[str] = frozenset()


NO_EXCLUSIONS: Final = Exclusions()


@value
class Filters:
    """A search's filters. A post must be by any of the authors and in any of the places, if there are some.

    :param partners: the users whose private conversation with the caller is among the places.
    :param contents: the index terms that a post must have: `FILES_TERM` and `LINK_TERM`.
    :param period: the half-open range of a post's time, or None for any time.
    :param only_unreadable: whether to search the channels that the user may not read, for their own posts.
    :param file_kinds: a post must have an attachment of each of these kinds.
    :param pins: the stream's number and the ``seq`` of the only posts to search, or None for all posts.
    """

    authors: frozenset[str] = frozenset()
    channels: frozenset[str] = frozenset()
    typed: tuple[TypedFilter, ...] = ()
    partners: frozenset[str] = frozenset()
    contents: frozenset[str] = frozenset()
    period: tuple[float, float] | None = None
    without_webhooks: bool = False
    only_unreadable: bool = False
    file_kinds: frozenset[FileKind] = frozenset()
    pins: frozenset[tuple[int, int]] | None = None
    excluded: Exclusions = NO_EXCLUSIONS

    @property
    def selects_posts(self) -> bool:
        """Whether the filters find posts even without words."""
        has_place = self.channels or self.partners
        return bool(self.authors or has_place or self.contents or self.period) or self.pins is not None


_NO_FILTERS: Final = Filters()


@value
class SearchQuery:
    """A validated search request.

    :param channel: the only channel to search, or None to search everywhere.
    :param readable: the channels that the user may read, for a query that names none. Anybody can change
        them, so a change doesn't make a query run again: its results are checked when they arrive.
    :param inbox: the user whose sent and received private messages are searched too, or empty.
    :param before: select only posts with a Lamport clock below this; or None.
    :param filters: unlike ``channel``, they select posts even if the text has no words.
    :param selection: selects the posts in another way than by their words; or None.
    :param extra_posts: the stream's number and the ``seq`` of posts that are found although they don't match.
    :param is_close: whether to rank close matches instead (:mod:`bulletin.core.close_matches.ranking`).
    :param only_respelled: see :class:`bulletin.core.operations.basics.SearchCloseMatches`.
    :param omits_channels: whether ``readable`` was cut to `CLOSE_CHANNELS_MAX`.
    """

    text: str
    channel: str | None
    readable: frozenset[str] = attrs.field(eq=False)
    inbox: str
    before: int | None
    limit: int
    filters: Filters = _NO_FILTERS
    selection: Selection | None = None
    extra_posts: frozenset[tuple[int, int]] = frozenset()
    is_close: bool = False
    only_respelled: bool = False
    omits_channels: bool = attrs.field(default=False, eq=False)

    @classmethod
    def of(
        cls,
        selection: Selection,
        limit: int,
        *,
        channel: str | None = None,
        readable: frozenset[str] = frozenset(),
        before: int | None = None,
    ) -> SearchQuery:
        """Return a query for the posts of a selection, whatever their words."""
        return cls("", channel, readable, "", before, limit, selection=selection)

    @property
    def channels(self) -> frozenset[str]:
        """The only channels to search. Without any, and without partners, the search covers everything."""
        if self.filters.channels or self.filters.partners or self.channel is None:
            return self.filters.channels
        return frozenset((self.channel,))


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
    """Normalise one character for searching: keep it, turn it into a word separator, or drop it.

    The character must come from Unicode-decomposed text, in which accents are separate characters.
    """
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

_LATIN_1_FOLDING: Final = bytes(
    ord(folded) if len(folded := _FOLDING_TABLE[code]) == 1 and folded.isascii() else 0 for code in range(256)
)
"""The same table for bytes. It has 0 for characters that don't fold to one ASCII character, such as ``ß``."""

_LONG_WORD: Final = re.compile(f"( [^ ]{{{WORD_LETTERS_MAX}}})[^ ]+")
_LETTERS_TO_X: Final = bytes(byte if byte == ord(" ") else ord("x") for byte in range(256))
_TOO_MANY_LETTERS: Final = b"x" * (WORD_LETTERS_MAX + 1)


def normalise_words(text: str) -> str:
    """Return a text's normalised words, each after one or more spaces."""
    # Every server does this for every post. Bytes are translated over ten times as fast as accented text.
    folded = text.encode("latin-1", "ignore").translate(_LATIN_1_FOLDING)
    is_complete = len(folded) == len(text) and 0 not in folded
    words = folded.decode() if is_complete else text.translate(_FOLDING_TABLE)
    if is_complete and _TOO_MANY_LETTERS not in folded.translate(_LETTERS_TO_X):  # faster than the pattern
        return f" {words}"
    return _LONG_WORD.sub(lambda word: word[1], f" {words}")


def split_words(text: str) -> list[str]:
    """Split a text into normalised words, which contain only characters that SQLite treats as letters."""
    return normalise_words(text).split()


def parse_phrases(text: str) -> tuple[Phrase, ...]:
    """Parse the text of a query into phrases. The result is empty if the text has no words."""
    phrases: dict[Phrase, None] = {}
    words_left = QUERY_WORDS_MAX
    for part, closed in split_query(text):
        words = tuple(split_words(part)[:words_left])
        phrase = Phrase(words, not closed and len("".join(words[-1:])) > 1)
        if words and phrase not in phrases:
            phrases[phrase] = None
            words_left -= len(words)
    return tuple(phrases)


def split_query(text: str) -> Iterator[tuple[str, bool]]:
    """Yield the raw text of each phrase, and whether it ends at a closing quotation mark."""
    parts = _QUOTES.split(text)
    for number, part in enumerate(parts):
        if number % 2:
            yield part, number < len(parts) - 1
        else:
            yield from ((word, False) for word in part.split())


def searchable_text(message: str, files: Iterable[tuple[str, str]]) -> str:
    """Return the text to index for a post, with the URLs of its attachments replaced by their file names.

    A word with percent escapes also counts decoded, so ``anual`` finds ``Plano%20Anual.pdf``.

    :param files: the id and name of each attachment.
    """
    for id_, name in files:
        path = f"/api/file/{id_}"
        message = " ".join([*(word for word in message.split() if path not in word), name])
    if "%" not in message:
        return message
    escaped = " ".join(dict.fromkeys(filter(_ESCAPE.search, message.split())))
    return f"{message} {unquote(escaped)}"


def text_matches(phrases: tuple[Phrase, ...], text: str) -> bool:
    """Return whether a text contains all the phrases. Without phrases, nothing matches."""
    words = f" {' '.join(split_words(text))} "
    return bool(phrases) and all(
        f" {' '.join(phrase.words)}{'' if phrase.is_prefix else ' '}" in words for phrase in phrases
    )


def spellings_in(text: str, spellings: Iterable[str]) -> list[str]:
    """Return those of these normalised words, or sequences of words, that a text has."""
    words = split_words(text)
    unique, joined = set(words), f" {' '.join(words)} "
    return [each for each in spellings if unique.issuperset(each.split()) and f" {each} " in joined]


def is_in_search_scope(query: SearchQuery, post: Post) -> bool:
    """Return whether a post is in a channel or conversation that the query searches, and by its author."""
    if query.filters.authors and post.user not in query.filters.authors:
        return False
    if query.filters.without_webhooks and post.by_webhook:
        return False
    channels, partners, excluded = query.channels, query.filters.partners, query.filters.excluded
    # An anonymous post's ``user`` is its pseudonym, so excluding a real name doesn't reveal who wrote it.
    if post.user in excluded.authors:
        return False
    is_everywhere = not (channels or partners)
    if post.kind is StreamKind.INBOX:
        partner = post.user if post.stream == query.inbox else post.stream
        is_searched = (is_everywhere or partner in partners) and partner not in excluded.partners
        return query.inbox in (post.stream, post.user) and is_searched
    if post.stream in excluded.channels:
        return False
    if is_everywhere:
        return (post.stream in query.readable) != query.filters.only_unreadable
    return post.stream in channels


def index_terms(post: Post, *, has_files: bool, has_link: bool = False) -> str:
    """Return the search index tokens that say where a post is, who wrote it, and what it contains.

    :func:`fts_queries` matches these tokens.
    """
    if post.deleted:
        return ""
    terms = f"{_ANY_TERM} {_term(_AUTHOR, post.user)}"
    if has_files:
        terms += f" {FILES_TERM}"
    if has_link:
        terms += f" {LINK_TERM}"
    if post.kind is StreamKind.INBOX:
        return f"{terms} {_PRIVATE_TERM} {_term(_PARTICIPANT, post.stream)} {_term(_PARTICIPANT, post.user)}"
    return f"{terms} {_term(_CHANNEL, post.stream)}"


def index_words(text: str, *, has_files: bool) -> str:
    """Return the words that the index stores for a post.

    If the post has files, each word is stored a second time, with `_FILE_MARK` before it.
    """
    words = normalise_words(text)
    return f"{words} {_with_file_mark(words)}" if has_files else words


def _with_file_mark(words: str) -> str:
    return " ".join(_FILE_MARK + word for word in words.split())


_FILE_MARK: Final = "§"
"""Begins the extra index terms for the words of a post with files.

A search for files uses these terms, so it reads only the entries of posts with files. Every search for close
matches includes a search for files. With the ordinary terms, a prefix such as ``the`` would make FTS5 read
the entries of most posts on the board. No normalised word has this character, and FTS5 takes it for a letter.
"""

_PRIVATE_TERM: Final = "private"
_ANY_TERM: Final = "x"
FILES_TERM: Final = "withfiles"
LINK_TERM: Final = "withlink"
_AUTHOR: Final = "a"
_CHANNEL: Final = "c"
_PARTICIPANT: Final = "p"


def _term(prefix: str, name: str) -> str:
    return prefix + name.encode().hex()


def _any_of(prefix: str, names: Iterable[str]) -> str:
    return f"places : ({' OR '.join(_term(prefix, name) for name in sorted(names))})"


CHANNEL_TERMS_MAX: Final = 200
"""FTS5 pays for each term of an expression. With more channels, it is faster to filter the matches."""

CLOSE_CHANNELS_MAX: Final = 500
"""Close matches cover this many channels. They always use terms, or each word would scan the whole board."""


class FtsQuery(NamedTuple):
    """A MATCH expression for an FTS5 table with the columns ``places`` and ``words``.

    :param needs_filter: whether it matches in all channels, including those outside the search's scope.
    """

    expression: str
    needs_filter: bool = False


COMPLETIONS_MAX: Final = 12
INDEXED_PREFIX_LETTERS: Final = 2

Complete = Callable[[str], Iterator[str]]
"""Yields the indexed words that begin with a prefix."""


def _phrase_expression(phrase: Phrase, complete: Complete) -> str:
    text = " ".join(phrase.words)
    if phrase.is_prefix and len(phrase.words) == 1 and len(text) > INDEXED_PREFIX_LETTERS:
        # For a prefix, FTS5 first collects its matches on the whole board. For whole words, it can seek.
        words = [f'"{word}"' for word in islice(complete(text), COMPLETIONS_MAX + 1)]
        if 0 < len(words) <= COMPLETIONS_MAX:
            return f"({' OR '.join(words)})"
    return f'"{text}"{"*" * phrase.is_prefix}'


def _word_conditions(
    phrases: tuple[Phrase, ...], any_of: Collection[str], complete: Complete, *, only_files: bool
) -> list[str]:
    if only_files:
        phrases = tuple(Phrase(tuple(map(_with_file_mark, each.words)), each.is_prefix) for each in phrases)
        any_of = [_with_file_mark(spelling) for spelling in any_of]
    required = " AND ".join(_phrase_expression(phrase, complete) for phrase in phrases)
    alternatives = " OR ".join(f'"{spelling}"' for spelling in sorted(any_of))
    return [f"words : ({terms})" for terms in (required, alternatives) if terms]


def _without_exclusions(expression: str, query: SearchQuery) -> str:
    excluded = query.filters.excluded
    unwanted = [f'words : "{words}"' for words in sorted(excluded.words)]
    # The caller takes part in all their private conversations, so excluding the caller would exclude them
    # all.
    partners = excluded.partners - {query.inbox}
    for prefix, names in (_AUTHOR, excluded.authors), (_CHANNEL, excluded.channels), (_PARTICIPANT, partners):
        if names:
            unwanted.append(_any_of(prefix, names))
    return f"({expression}) NOT ({' OR '.join(unwanted)})" if unwanted else expression


def contents_expression(contents: Iterable[str]) -> str:
    """Return the MATCH expression for the contents that a post must have, or an empty string."""
    return " AND ".join(f"places : {term}" for term in sorted(contents))


def fts_queries(
    query: SearchQuery, phrases: tuple[Phrase, ...], complete: Complete, any_of: Collection[str] = ()
) -> list[FtsQuery]:
    """Return the index queries that together find the candidates of a search. No post matches two.

    :param any_of: unless empty, a post must also have one of these, as for :func:`spellings_in`.
    """
    filters = query.filters
    contents = {FILES_TERM} if isinstance(query.selection, WithFiles) else filters.contents
    conditions = _word_conditions(phrases, any_of, complete, only_files=FILES_TERM in contents)
    if filters.authors:
        conditions.append(_any_of(_AUTHOR, filters.authors))
    if contents:
        conditions.append(contents_expression(contents))
    conditions += sorted(f"words : ({' OR '.join(kind.extensions)})" for kind in filters.file_kinds)
    if not conditions:
        if not filters.selects_posts:
            return []
        conditions.append(f"places : {_ANY_TERM}")
    places = [_any_of(_CHANNEL, query.channels)] if query.channels else []
    if filters.partners:
        places.append(
            f"({_any_of(_PARTICIPANT, filters.partners)} AND {_any_of(_PARTICIPANT, [query.inbox])})"
        )
    content, queries = " AND ".join(conditions), []
    if not places:
        places = [_any_of(_PARTICIPANT, [query.inbox])] if query.inbox else []
        if filters.only_unreadable or (len(query.readable) > CHANNEL_TERMS_MAX and not query.is_close):
            queries.append(FtsQuery(f"({content}) NOT places : {_PRIVATE_TERM}", needs_filter=True))
        elif query.readable:
            places.append(_any_of(_CHANNEL, query.readable))
    if places:
        queries.append(FtsQuery(f"{content} AND ({' OR '.join(places)})"))
    return [each._replace(expression=_without_exclusions(each.expression, query)) for each in queries]
