"""A user's read position in a channel or a private conversation.

Positions merge by maximum, so devices can save them in any order. Marking a post as unread starts a new
generation, which outranks whatever other devices have yet to save.
"""

from typing import Final, NamedTuple

import attrs

from bulletin.core.board.actor import Actor
from bulletin.core.board.board_settings import BoardSettings
from bulletin.core.board.change_rules import (
    ChangeRule,
    ListLimit,
    SettingChange,
    default_limit,
    on_change,
    store_value,
)
from bulletin.core.board.gates import Gate
from bulletin.core.board.handlers.threads import thread_values
from bulletin.core.board.model import split_post_key
from bulletin.core.board.settings import READ_GENERATION, READ_POSITION, RECEIPTS_FROM, THREAD_READ, THREADED
from bulletin.core.board.state import BoardState
from bulletin.core.errors import Reason

CONVERSATIONS_PER_USER_MAX: Final = 10_000
"""Limits a user's read positions and notification levels. It is far above an account's share of channels."""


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


def _conversation_limit(revision: int) -> ListLimit:
    if revision < Gate.MORE_READ_POSITIONS:
        return default_limit(revision)
    return ListLimit(CONVERSATIONS_PER_USER_MAX, Reason.TOO_MANY_CONVERSATIONS)


def _missing_conversations(board: BoardState, actor: Actor, change: SettingChange) -> list[str]:
    """Return the keys that name no channel or user, if a long list is about to grow."""
    values = board.settings.get_all(change.setting, change.subject)
    is_short = len(values) < default_limit(actor.revision).length
    if is_short or change.which in values or actor.revision < Gate.MORE_READ_POSITIONS:
        return []
    return sorted(name for name in values if not (board.has_channel(name) or board.has_user(name)))


PER_CONVERSATION: Final = ChangeRule(limit=_conversation_limit, obsolete_keys=_missing_conversations)
"""The rule for a user's setting that may have a value for each of their conversations."""


def _change_read_position(board: BoardState, actor: Actor, change: SettingChange) -> None:
    settings, user, name, seq = board.settings, change.subject, change.which, change.value
    stored, generation = stored_position(settings, user, name) or Position(0, 0), change.generation
    if actor.revision < Gate.READ_GENERATIONS:
        if not (change.only_higher and isinstance(seq, int) and seq < stored.seq):
            store_value(board, actor, change)
        return
    if not isinstance(seq, int):
        generation = 0
    else:
        if (
            settings.get(RECEIPTS_FROM, name)
            and settings.roles.role_in(name, user)
            and seq > board.last_seq(name)
        ):
            seq = board.last_seq(name)  # or future posts would count as seen
            change = attrs.evolve(change, value=seq)
        if generation is None:
            generation = implied_generation(board, user, name, seq, may_lower=not change.only_higher)
        if Position(generation, seq) < stored:
            return
    store_value(board, actor, change)
    if generation != stored.generation and name in board.streams.by_name:
        settings.set(READ_GENERATION, user, name, generation or None)
        if change.generation and isinstance(seq, int):
            forget_thread_positions(settings, user, name, seq)


on_change(READ_POSITION, attrs.evolve(PER_CONVERSATION, handler=_change_read_position))
