"""Extracts ``from:ana`` and ``in:geral`` from the text of a search."""

import re
from collections.abc import Callable
from typing import Final

from bulletin.core.board.model import StreamKind
from bulletin.core.board.state_machine import StateMachine
from bulletin.core.value_class import value

FILTERS_MAX: Final = 8
"""Further filters in one search are treated as ordinary words."""

NAME_WORDS_MAX: Final = 4
"""A name with more words needs quotation marks."""

_NEXT_WORD: Final = re.compile(r"\s+(\S+)")

_TERM: Final = re.compile(
    r"""(?<!\S)(?:(?P<author>from|de)|in|em):(?:[@#]?["“](?P<quoted>[^"“”]+)["”]|(?P<word>\S+))
    | (?P<phrase>["“][^"“”]*["”])""",
    re.IGNORECASE | re.VERBOSE,
)
"""Matches a filter, or a phrase in quotation marks, inside which there are no filters."""


@value
class Filters:
    """A search's text without its filters, and the author and channel that they select, if any."""

    text: str
    author: str | None
    channel: str | None


def extract_filters(board: StateMachine, text: str, is_readable: Callable[[str], bool]) -> Filters:
    """Split the text of a search. A filter that names no user or readable channel stays part of the text."""
    author = channel = None

    def find_channel(name: str) -> str | None:
        found = _find_channel(board, name) or _find_channel(board, name.removeprefix("#"))
        return found if found is not None and is_readable(found) else None

    def find_author(name: str) -> str | None:
        return _find_author(board, name) or _find_author(board, name.removeprefix("@"))

    position = 0
    for _ in range(FILTERS_MAX):
        term = _TERM.search(text, position)
        if term is None:
            break
        found, position = None, term.end()
        if term["author"]:
            found, position = _read_name(term, find_author)
            found = found or board.names.only_one_beginning_with(term["quoted"] or term["word"])
            author = found or author
        elif not term["phrase"]:
            found, position = _read_name(term, find_channel)
            channel = found or channel
        if found:
            text, position = f"{text[: term.start()]} {text[position:]}", term.start()
    return Filters(text, author, channel)


def _read_name(term: re.Match[str], find: Callable[[str], str | None]) -> tuple[str | None, int]:
    """Return what a filter names, and where the name ends. An unquoted name may go on in the next words."""
    name, end = term["quoted"] or term["word"], term.end()
    for _ in range(NAME_WORDS_MAX):
        if found := find(name):
            return found, end
        following = None if term["quoted"] else _NEXT_WORD.match(term.string, end)
        if following is None:
            break
        name, end = f"{name} {following[1]}", following.end()
    return None, term.end()


def _find_author(board: StateMachine, name: str) -> str | None:
    if board.has_user(name) or board.settings.is_webhook_name(name):
        return name
    return next(iter(board.names.called(name) or board.names.resembling(name)), None)


def _find_channel(board: StateMachine, name: str) -> str | None:
    found = name if board.has_channel(name) else board.similar_name(StreamKind.CHANNEL, name)
    return found if found is not None and board.has_channel(found) else None
