"""The errors of a command that can't be applied, and how operators see them.

A server never continues after one: the handler has half changed the state, and a peer may have succeeded.
"""

import re
from collections.abc import Sequence
from traceback import walk_tb

import attrs

from bulletin.core.log.interface import OFFSET_BITS, index_of, position_of


class CommandFailed(Exception):
    """A bug has kept a command from being applied. The state machine must not be used again.

    :param position: the command's position in the log.
    :param encoded: the command.
    :param cause: says what went wrong, without any user's text.
    """

    def __init__(self, position: int, encoded: bytes, cause: str) -> None:
        super().__init__(position, cause)
        self.position, self.encoded, self.cause = position, encoded, cause

    def __str__(self) -> str:
        return f"Command {format_position(self.position)} of the replicated log failed ({self.cause})."


class UnknownCommandError(CommandFailed):
    """This version cannot decode a command in the log."""

    def __str__(self) -> str:
        return (
            f"This version cannot read entry {index_of(self.position)} of the replicated log ({self.cause}). "
            "Start the version that the other servers run."
        )


@attrs.frozen
class CommandFailure:
    """A server's record of the command at which it stopped.

    :param kind: the name of the command's kind.
    :param was_new: whether the command was committed while the server ran. If so, no earlier run of this
        server can have applied and acknowledged it.
    :param servers: the names of the board's servers at the time. With etcd, the tables don't have them.
    :param lacks_entries: whether etcd may have later, acknowledged entries that the server had not fetched.
    """

    position: int = attrs.field(converter=int)
    kind: str
    cause: str
    was_new: bool = False
    servers: Sequence[str] = ()
    lacks_entries: bool = False


def describe_cause(error: BaseException) -> str:
    """Return an exception's type and place. Its message is left out, because it may quote a post."""
    places = [f" in {frame.f_globals['__name__']}:{line}" for frame, line in walk_tb(error.__traceback__)]
    return type(error).__name__ + "".join(places[-1:])


def format_position(position: int) -> str:
    """Return a position as operators see it: ``57.2`` is the second command of entry 57."""
    return "{}.{}".format(*divmod(position, 1 << OFFSET_BITS))


def parse_position(text: str) -> int | None:
    """Return the position that `format_position` writes like this, or None if there is none."""
    match = re.fullmatch(r"(\d{1,18})\.(\d{1,5})", text.strip())
    if match is None or not 0 < int(match[2]) < 1 << OFFSET_BITS:
        return None
    return position_of(int(match[1]), int(match[2]))
