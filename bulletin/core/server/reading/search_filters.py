"""Extracts filters like ``from:ana`` and ``has:link`` from a search, and exclusions like ``-in:geral`` and ``-word``."""

import re
from collections.abc import Collection, Iterable, Iterator
from functools import cache, cached_property
from typing import Final, NamedTuple

from bulletin.core.board.access.guests import Sight
from bulletin.core.board.gates import REVISION_OF_LEVEL, Gate
from bulletin.core.board.model import StreamKind
from bulletin.core.board.reading.file_kinds import FileKind
from bulletin.core.board.reading.search import (
    FILES_TERM,
    LINK_TERM,
    NO_EXCLUSIONS,
    QUERY_WORDS_MAX,
    QUOTATION_MARKS,
    Exclusions,
    FilterProblem,
    Filters,
    TypedFilter,
    parse_phrases,
    split_words,
)
from bulletin.core.board.settings import PINNED, TITLE
from bulletin.core.board.state_machine import StateMachine
from bulletin.core.board.text.lookalikes import search_form
from bulletin.core.board.text.name_words import words_of
from bulletin.core.errors import Code, Reason, Refusal
from bulletin.core.limits import NAME_BYTES_MAX
from bulletin.core.operations.basics import Search
from bulletin.core.server.reading.search_dates import DateFilters, user_zone
from bulletin.core.server.request_steps import Request

FILTERS_MAX: Final = 8
"""Further filters and exclusions in one search are treated as ordinary words."""

NAME_WORDS_MAX: Final = 4
"""A name with more words needs quotation marks."""

_TYPED_LENGTH_MAX: Final = 2 * NAME_BYTES_MAX
"""Nothing longer can be a name, however its accents are encoded."""

_FOLDED_CHANNELS_MAX: Final = 300
"""Folding more of a user's channel names would take longer than scanning the board's index of them."""

_PORTUGUESE: Final = {"de": "from", "em": "in", "tem": "has", "antes": "before", "depois": "after"}
_SELF: Final = frozenset({"me", "eu", "mim"})
_CONTENTS: Final = {"link": LINK_TERM} | dict.fromkeys(("file", "attachment", "arquivo", "anexo"), FILES_TERM)
_FILE_KINDS: Final = {
    **dict.fromkeys(("photo", "image", "picture", "foto", "imagem", "imagen"), FileKind.IMAGE),
    **dict.fromkeys(("audio", "voice", "voz"), FileKind.AUDIO),
    "video": FileKind.VIDEO,
    "pdf": FileKind.PDF,
}
"""The keys lack accents and a plural's final s, so "imagens" is "imagen"."""

_KEYWORD: Final = rf"(?:{'|'.join([*_PORTUGUESE, *_PORTUGUESE.values()])})[:：]"
_WORD: Final = rf"(?!{_KEYWORD})\S+"
_PINNED: Final = r"(?:is|[eé]|est[aá])[:：]\s*+(?:pinned|fixad[oa]s?)(?!\S)"
"""Matches ``is:pinned``. Any other word after ``is:`` is prose, as in "the error is: timeout"."""

_LETTER: Final = r"[^\W\d_]"
_UNQUOTED: Final = rf"[^\s{QUOTATION_MARKS}]"
_THREE_LETTERS: Final = rf"(?:(?:(?!{_LETTER}){_UNQUOTED})*+{_LETTER}){{3}}"
_SYLLABLE: Final = r"[\u0900-\u17ff\u3040-\ud7ff]"
"""A character of a script such as Chinese, Korean, Hindi or Thai, where many words have only one or two."""

_EXCLUDED_WORD: Final = rf"(?={_LETTER})(?={_THREE_LETTERS}|{_SYLLABLE}){_UNQUOTED}+"
"""Matches what a hyphen excludes. In ``-rf``, ``--force`` and ``-5``, the hyphen is ordinary text."""

_NEXT_WORD: Final = re.compile(rf"\s+(?!{_PINNED}|-{_KEYWORD}|-{_EXCLUDED_WORD})({_WORD})", re.IGNORECASE)

_TERM: Final = re.compile(
    rf"""(?<!\S)-?(?P<keyword>{_KEYWORD})
        (?:\s*+(?:[@#]?[{QUOTATION_MARKS}](?P<quoted>[^{QUOTATION_MARKS}]*)[{QUOTATION_MARKS}]?|(?P<word>{_WORD})))?
    | (?<!\S)(?:-?(?P<pinned>{_PINNED})|-(?P<excluded>{_EXCLUDED_WORD}))
    | (?:(?<!\S)-)?(?P<phrase>[{QUOTATION_MARKS}][^{QUOTATION_MARKS}]*[{QUOTATION_MARKS}])""",
    re.IGNORECASE | re.VERBOSE,
)
"""Matches a filter, an exclusion, or a phrase in quotation marks.

Nothing inside a phrase is a filter or an exclusion.
"""

_Candidates = list[Collection[str]]
"""The meanings of an incomplete name. Each is one user, one channel, or all channels of one space."""


def extract_filters(
    board: StateMachine, request: Request, search: Search, readable: frozenset[str]
) -> tuple[str, Filters]:
    """Split the text of a search into its words and its filters. A filter that names nothing stays among the words.

    :param readable: the channels that the user may read. Others are treated like channels that don't exist.
    :raises Refusal: the text has nothing but exclusions.
    """
    parser = _FilterParser(board, request, search, readable)
    typed: list[TypedFilter] = []
    text, position = search.text, 0
    while term := _TERM.search(text, position):
        position = term.end()
        if term[0] == term["phrase"]:  # With a hyphen before it, a phrase is reported as a problem.
            continue
        if len(typed) == FILTERS_MAX:
            typed.append(TypedFilter(term[0][:_TYPED_LENGTH_MAX], FilterProblem.TOO_MANY))
            break
        position, problem = parser.add(term)
        typed.append(TypedFilter(text[term.start() : position][:_TYPED_LENGTH_MAX], problem))
        if problem in {"", FilterProblem.OTHER_CHANNEL}:
            text, position = f"{text[: term.start()]} {text[position:]}", term.start()
    filters = parser.result(tuple(typed))
    if filters.excluded != NO_EXCLUSIONS and not filters.selects_posts and not parse_phrases(text):
        raise Refusal(Code.INVALID_FIELD, "texto", Reason.ONLY_EXCLUSIONS)
    return text, filters


class _Names(NamedTuple):
    """The operands of the filters ``from:`` and ``in:``."""

    authors: set[str]
    channels: set[str]
    partners: set[str]


class _FilterParser:
    """Collects the filters of one search."""

    def __init__(
        self, board: StateMachine, request: Request, search: Search, readable: frozenset[str]
    ) -> None:
        caller = request.user or search.user
        sight = Sight(board.settings, request.user)
        self._board, self._readable = board, readable
        self._people, self._channels = _Authors(board, caller, sight), _Channels(board, readable)
        self._wanted, self._unwanted = _Names(set(), set(), set()), _Names(set(), set(), set())
        self._unwanted_words: set[str] = set()
        self._only_pins = False
        self._only_in = search.channel
        self._now, self._zone_name, self._utc_offset = request.time, search.time_zone, search.utc_offset or 0
        self._contents: set[str] = set()
        self._file_kinds: set[FileKind] = set()
        self._dates: DateFilters | None = None

    def add(self, term: re.Match[str]) -> tuple[int, str]:
        """Apply a filter or an exclusion, and return where it ends and its problem, if any."""
        if term["phrase"]:
            return term.end(), FilterProblem.NOT_EXCLUDABLE
        excludes = term[0].startswith("-")
        if (excludes or term["pinned"]) and REVISION_OF_LEVEL[self._board.level] < Gate.SEARCH_EXCLUDES:
            return term.end(), FilterProblem.UPGRADE_PENDING
        if term["excluded"]:
            self._unwanted_words.add(" ".join(split_words(term["excluded"])[:QUERY_WORDS_MAX]))
            return term.end(), ""
        if term["pinned"]:
            self._only_pins |= not excludes
            return term.end(), FilterProblem.NOT_EXCLUDABLE if excludes else ""
        typed, value = term["keyword"][:-1].lower(), (term["quoted"] or term["word"] or "").lower()
        keyword = _PORTUGUESE.get(typed, typed)
        if keyword in {"from", "in"}:
            return self._add_names(term, keyword, self._unwanted if excludes else self._wanted)
        if excludes:
            return term.end(), FilterProblem.NOT_EXCLUDABLE
        if keyword == "has":
            return term.end(), "" if self._add_content(value) else FilterProblem.NO_SUCH_CONTENT
        self._dates = self._dates or DateFilters(self._now, user_zone(self._zone_name, self._utc_offset))
        is_date = self._dates.add(value, is_before=keyword == "before", is_day_first=typed in _PORTUGUESE)
        return term.end(), "" if is_date else FilterProblem.NO_DATE

    def _add_names(self, term: re.Match[str], keyword: str, names: _Names) -> tuple[int, str]:
        is_channel = keyword == "in" and self._names_channel(term)
        found, position, problem = _look_up(term, self._channels if is_channel else self._people)
        places = names.channels if is_channel else names.partners
        (places if keyword == "in" else names.authors).update(found)
        selects_place = keyword == "in" and names is self._wanted
        if selects_place and found and self._only_in is not None and self._only_in not in found:
            problem = FilterProblem.OTHER_CHANNEL
        return position, problem

    def _add_content(self, typed: str) -> bool:
        word = " ".join(split_words(typed[:_TYPED_LENGTH_MAX])).removesuffix("s")
        if word in _FILE_KINDS:
            self._file_kinds.add(_FILE_KINDS[word])
            word = "file"
        if word in _CONTENTS:
            self._contents.add(_CONTENTS[word])
        return word in _CONTENTS

    def _names_channel(self, term: re.Match[str]) -> bool:
        has_at_sign = term.string[term.end("keyword") : term.end()].lstrip().startswith("@")
        return not has_at_sign or self._channels.is_readable(term["word"] or "")

    def _pins(self) -> frozenset[tuple[int, int]]:
        pinned, streams = self._board.settings.by_subject(PINNED), self._board.streams.by_name
        channels = self._wanted.channels or self._readable
        return frozenset(
            (streams[name].number, int(seq)) for name in channels for seq in pinned.get(name, ())
        )

    def result(self, typed: tuple[TypedFilter, ...]) -> Filters:
        authors, channels, partners = map(frozenset, self._wanted)
        contents, kinds = frozenset(self._contents), frozenset(self._file_kinds)
        period = self._dates.period() if self._dates else None
        return Filters(
            authors,
            channels,
            typed,
            partners,
            contents,
            period,
            file_kinds=kinds,
            pins=self._pins() if self._only_pins else None,
            excluded=Exclusions(frozenset(self._unwanted_words) - {""}, *map(frozenset, self._unwanted)),
        )


class _Authors:
    """Finds users and webhooks by their names and display names."""

    unknown: Final = FilterProblem.NO_SUCH_USER

    def __init__(self, board: StateMachine, caller: str, sight: Sight) -> None:
        self._caller, self._sight = caller, sight
        self._board = board

    def is_live(self, user: str) -> bool:
        return not self._board.settings.users.is_banned(user)

    def called(self, typed: str) -> Collection[str]:
        board = self._board
        for name in (typed, typed.removeprefix("@")):
            if board.has_user(name) or board.settings.webhooks.has_name(name):
                return (name,)
        if self._caller and name.lower() in _SELF:
            return (self._caller,)
        users = self._seen(board.names.called(name)) or self._seen(board.names.resembling(name))
        return users or self._seen(webhook.owner for webhook in board.names.webhooks.matching(name))

    def _seen(self, users: Iterable[str]) -> set[str]:
        return set(self._sight.among(users))

    def partly_called(self, typed: str) -> _Candidates:
        names = self._board.names
        beginning = self._seen(names.beginning_with(typed) | names.webhooks.beginning_with(typed))
        whole = self._seen(names.with_words(typed))
        if whole and not whole & beginning:  # "Silva" means Rui Silva rather than Silvana
            return _separately(whole)
        return _separately(beginning or self._seen(names.with_prefixes(typed)))

    def with_words(self, typed: str) -> _Candidates:
        return _separately(self._seen(self._board.names.with_words(typed)))


class _Space(NamedTuple):
    """A space's name and title in search form, its title's padded words, and its channels."""

    forms: tuple[str, str]
    words: str
    channels: Collection[str]


class _Channels:
    """Finds readable channels by their names and titles. Without ``#``, a space means all its channels."""

    unknown: Final = FilterProblem.NO_SUCH_CHANNEL

    def __init__(self, board: StateMachine, readable: frozenset[str]) -> None:
        self._board = board
        self._readable = readable

    def is_readable(self, channel: str) -> bool:
        return channel in self._readable

    def is_live(self, channel: str) -> bool:
        return not self._board.settings.spaces.is_archived(channel)

    def _foldable(self, channels: list[str]) -> list[str]:
        """Return these channels if they are few enough to fold, or else the unarchived ones, or else none."""
        live = list(filter(self.is_live, channels))
        return next((each for each in (channels, live) if len(each) <= _FOLDED_CHANNELS_MAX), [])

    def called(self, typed: str) -> Collection[str]:
        found = self._called_on_board(typed)
        if not typed.startswith("#"):
            found = {each for name in found for each in self._channels_in(name) or (name,)}
        return found or self._titles_in_spaces.get(search_form(typed), ())

    def _channels_in(self, space: str) -> tuple[str, ...]:
        # A readable space may have a channel in the trash.
        return tuple(filter(self.is_readable, self._board.settings.spaces.channels[space]))

    @cached_property
    def _titles_in_spaces(self) -> dict[str, list[str]]:
        """The channels by the search form of their title. The board's index of titles omits those in spaces."""
        settings, fold = self._board.settings, cache(search_form)
        channels: dict[str, list[str]] = {}
        for channel in filter(settings.spaces.space_of, self._readable):
            channels.setdefault(fold(settings.get(TITLE, channel) or channel), []).append(channel)
        return channels

    def _called_on_board(self, typed: str) -> Collection[str]:
        for name in (typed, typed.removeprefix("#")):
            if self.is_readable(name):
                return (name,)
        similar = self._board.similar_name(StreamKind.CHANNEL, name)
        if similar is not None and self.is_readable(similar):
            return (similar,)
        names = self._board.names
        entries = (*names.channels.matching(name), *names.titles.matching(name))
        return {entry.owner for entry in entries if self.is_readable(entry.owner)}

    def partly_called(self, typed: str) -> _Candidates:
        channels, prefix = self._beginning_with(typed), search_form(typed)
        if typed.startswith("#") or not prefix:
            return _separately(channels)
        spaces = [space for space in self._spaces if any(form.startswith(prefix) for form in space.forms)]
        if not spaces and not channels and (words := set(words_of(typed))):
            spaces = [space for space in self._spaces if words.issubset(space.words.split())]
        # The names of a space's channels begin with the space's own, and must not make it ambiguous.
        grouped = [space.channels for space in spaces]
        return grouped + _separately(channels.difference(*grouped))

    def with_words(self, typed: str) -> _Candidates:
        """Find spaces by consecutive words of their titles. A word from elsewhere is likely a search word."""
        spaces, phrase = () if typed.startswith("#") else self._spaces, _padded_words(typed)
        return [space.channels for space in spaces if phrase in space.words]

    @cached_property
    def _spaces(self) -> list[_Space]:
        """The readable spaces. A user who has too many to fold must type whole titles."""
        settings = self._board.settings
        spaces = self._foldable(list(filter(settings.spaces.is_space, self._readable)))
        titles = {name: settings.spaces.space_label(name) for name in spaces}
        return [
            _Space((search_form(space), search_form(title)), _padded_words(title), self._channels_in(space))
            for space, title in titles.items()
        ]

    def _beginning_with(self, typed: str) -> set[str]:
        names, prefix = self._board.names, search_form(typed)
        found = {channel for form, channel in self._search_forms if prefix and form.startswith(prefix)}
        if len(self._named) > _FOLDED_CHANNELS_MAX:
            on_board = names.channels.beginning_with(typed) | names.titles.beginning_with(typed)
            found |= on_board.intersection(self._named)
        return found

    @cached_property
    def _named(self) -> list[str]:
        """The readable channels, except untitled group conversations, whose names are random."""
        settings = self._board.settings
        return [
            each
            for each in self._readable
            if not settings.groups.is_group(each) or each in settings.by_subject(TITLE)
        ]

    @cached_property
    def _search_forms(self) -> list[tuple[str, str]]:
        titles = ((self._board.settings.get(TITLE, name), name) for name in self._foldable(self._named))
        return [(search_form(text), name) for title, name in titles for text in (name, title) if text]


def _padded_words(text: str) -> str:
    return f" {' '.join(words_of(text))} "


def _separately(names: set[str]) -> _Candidates:
    return [(name,) for name in names]


def _look_up(term: re.Match[str], directory: _Authors | _Channels) -> tuple[Collection[str], int, str]:
    """Return the names that a filter selects, where it ends, and its problem if it selects none."""
    if not (term["quoted"] or term["word"] or "").strip():
        return (), term.end(), FilterProblem.NO_NAME
    readings = list(_readings(term))
    # The longest name wins, since next year's "Physics 9B 2028" begins with this year's "Physics 9B".
    for name, end in reversed(readings):
        if found := directory.called(name):
            return found, end, ""
        # In "from:Rui Prado", the surname is no search word, even if there is only one Rui.
        if end > term.end() and name[-1].isalnum() and len(candidates := directory.with_words(name)) == 1:
            return candidates[0], end, ""
    ambiguous: _Candidates = []
    for name, end in readings:
        candidates = directory.partly_called(name)
        if len(candidates) == 1:
            return candidates[0], end, ""
        if not candidates:
            break
        ambiguous, ambiguous_end = candidates, end
    live = [each for each in ambiguous if any(map(directory.is_live, each))]
    if len(live) == 1:
        return live[0], ambiguous_end, ""
    return (), term.end(), FilterProblem.AMBIGUOUS if ambiguous else directory.unknown


def _readings(term: re.Match[str]) -> Iterator[tuple[str, int]]:
    """Yield what a filter may name, and where that ends. An unquoted name may go on in the next words."""
    name, end = term["quoted"] or term["word"], term.end()
    for _ in range(NAME_WORDS_MAX):
        if len(name) > _TYPED_LENGTH_MAX:
            return
        yield name, end
        following = None if term["quoted"] else _NEXT_WORD.match(term.string, end)
        if following is None:
            return
        name, end = f"{name} {following[1]}", following.end()
