"""A user's read position in a channel or a private conversation.

Positions merge by maximum, so devices can save them in any order. Marking a post as unread starts a new
generation, which outranks whatever other devices have yet to save.
"""

from typing import NamedTuple

from bulletin.core.board.board_settings import BoardSettings
from bulletin.core.board.handlers.threads import thread_values
from bulletin.core.board.model import split_post_key
from bulletin.core.board.settings import READ_GENERATION, READ_POSITION, THREAD_READ, THREADED
from bulletin.core.board.state import BoardState


class Position(NamedTuple):
    """The last post that was read, and how often posts were marked as unread."""

    generation: int
    seq: int


def stored_position(settings: BoardSettings, user: str, conversation: str) -> Position | None:
    seq = settings.get(READ_POSITION, user, conversation)
    return None if seq is None else Position(settings.get(READ_GENERATION, user, conversation) or 0, seq)


def implied_generation(board: BoardState, user: str, conversation: str, seq: int, *, may_lower: bool) -> int:
    """Return the generation of a position from a client that sends none. Lowering it starts a new one."""
    # The starting position is unknown here, so anything below the last post may be lower.
    last = board.last_seq(conversation) if board.has_channel(conversation) else 0
    stored = stored_position(board.settings, user, conversation) or Position(0, last)
    return stored.generation + (may_lower and seq < stored.seq)


def forget_thread_positions(settings: BoardSettings, user: str, channel: str, above: int) -> None:
    """Remove the positions that would keep posts read which the user has marked as unread."""
    if settings.get(THREADED, channel):
        return
    for key, seq in sorted(thread_values(settings, THREAD_READ, user).items()):
        if seq > above and split_post_key(key)[0] == channel:
            settings.set(THREAD_READ, user, key, None)
