"""Extracts ``from:ana`` and ``in:geral`` from the text of a search."""

import re
from collections.abc import Callable
from typing import Final

from bulletin.core.board.model import StreamKind
from bulletin.core.board.state_machine import StateMachine
from bulletin.core.value_class import value

FILTERS_MAX: Final = 8
"""Further filters in one search are treated as ordinary words."""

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

    def take(term: re.Match[str]) -> str:
        nonlocal author, channel
        name = term["quoted"] or term["word"]
        if term["phrase"]:
            return term[0]
        if term["author"]:
            found = _find_author(board, name) or _find_author(board, name.removeprefix("@"))
            author = found or author
        else:
            found = _find_channel(board, name) or _find_channel(board, name.removeprefix("#"))
            found = found if found is not None and is_readable(found) else None
            channel = found or channel
        return " " if found else term[0]

    return Filters(_TERM.sub(take, text, FILTERS_MAX), author, channel)


def _find_author(board: StateMachine, name: str) -> str | None:
    if board.has_user(name) or board.settings.is_webhook_name(name):
        return name
    return next(iter(board.names.called(name) or board.names.resembling(name)), None)


def _find_channel(board: StateMachine, name: str) -> str | None:
    found = name if board.has_channel(name) else board.similar_name(StreamKind.CHANNEL, name)
    return found if found is not None and board.has_channel(found) else None
