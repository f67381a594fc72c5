"""Checks and normalizes the arguments of `Board`'s methods."""

from collections.abc import Awaitable, Callable
from inspect import isawaitable
from typing import Any, Final

from bulletin.client.connection import Refused
from bulletin.core.client.streams import Stream
from bulletin.core.errors import Code
from bulletin.core.operations.replies import Posted
from bulletin.core.wire.publications import Published
from bulletin.runtime.text_input import decode_post, strip_terminal_sequences

NUMBER_AFTER_POST: Final = "A post already has its number. Leave that argument out."

OMITTED: Final = object()
"""The default of an argument for which None has a meaning."""


class PermanentName(str):
    """A channel's name that came from the board, and so is never read as ``SPACE/TITLE``."""

    __slots__ = ()


def wrong_type(expected: str, given: object) -> TypeError:
    """Return the error for an argument of the wrong type."""
    found = "None" if given is None else type(given).__name__
    return TypeError(f"Expected {expected}, not {found}." + (" Add 'await'." if isawaitable(given) else ""))


def reject_posts(*arguments: object) -> None:
    """Raise `TypeError` if a post was passed in the place of a name or a number."""
    if any(isinstance(argument, Published | Posted) for argument in arguments):
        raise TypeError("Expected a name or a number, not a post. To answer it, use board.reply(post, text).")


def clean_text(text: object) -> str:
    """Strip terminal colours from a text. Bytes are read as the command reads its standard input."""
    if isinstance(text, bytes):
        try:
            text = decode_post(text).removesuffix("\n")
        except UnicodeDecodeError:
            raise ValueError("The bytes are not text. Decode them, or attach them as a file.") from None
    if not isinstance(text, str):
        raise wrong_type("the text as a str", text)
    # Lone surrogates, as in undecodable file names, become U+FFFD.
    return strip_terminal_sequences(text.encode("utf-16", "surrogatepass").decode("utf-16", "replace"))


def locate(post: object) -> tuple[Stream, int]:
    """Return the stream and the number of a post, or of the result of posting."""
    if not (isinstance(post, Published | Posted) and post.stream):
        raise wrong_type("a post, the result of posting one, or a channel and a post's number", post)
    return Stream(post.kind, PermanentName(post.stream)), post.seq


async def in_channel_or_inbox[T](
    ask: Callable[[Any], Awaitable[T]], in_channel: object, in_inbox: object
) -> T:
    """Ask about a channel, or else about the inbox of that name. Users and channels never share a name."""
    try:
        return await ask(in_channel)
    except Refused as refused:
        if refused.refusal.code is not Code.NO_SUCH_CHANNEL:
            raise
        try:
            return await ask(in_inbox)
        except Refused as other:
            raise (refused if other.refusal.code is Code.NO_SUCH_USER else other) from None


def check_seq(seq: Any) -> Any:
    """Return a post's number as it is. The board validates it further, and also accepts digits as text."""
    if not (isinstance(seq, int | float) or (isinstance(seq, str) and seq.isdecimal())):
        raise wrong_type("the post's number after its channel", seq)
    return seq


def argument_after_post(positional: object, keyword: object) -> Any:
    """Return the argument that follows a post. Passed by position, it arrives in the place of ``seq``."""
    if positional is not None and keyword is not None:
        raise TypeError(NUMBER_AFTER_POST)
    return keyword if positional is None else positional
