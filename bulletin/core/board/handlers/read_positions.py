"""A user's read position in a channel or a private conversation.

Positions merge by maximum, so devices can save them in any order. Marking a post as unread starts a new
generation, which outranks whatever other devices have yet to save.
"""

from collections.abc import Mapping, Sequence
from typing import Final, NamedTuple

import attrs

from bulletin.core.board.access.shares import check_room
from bulletin.core.board.actor import Actor
from bulletin.core.board.board_settings import BoardSettings
from bulletin.core.board.change_rules import (
    ChangeRule,
    ListLimit,
    SettingChange,
    check_list_length,
    default_limit,
    on_change,
    store_value,
)
from bulletin.core.board.command_rules import BOARD, Access, CommandRule, authenticated
from bulletin.core.board.commands import Command, Payload
from bulletin.core.board.gates import Gate
from bulletin.core.board.handlers.threads import thread_values
from bulletin.core.board.model import split_post_key
from bulletin.core.board.settings import (
    MARKED_UNREAD,
    READ_GENERATION,
    READ_POSITION,
    RECEIPTS_FROM,
    THREAD_READ,
    THREADED,
)
from bulletin.core.board.state import BoardState
from bulletin.core.errors import Reason
from bulletin.core.value_class import value

CONVERSATIONS_PER_USER_MAX: Final = 10_000
"""Limits a user's read positions and notification levels. It is far above an account's share of channels."""

GENERATION_MAX: Final = 2**40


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


def covering_thread_positions(settings: BoardSettings, user: str, above: Mapping[str, int]) -> list[str]:
    """Return the keys of the positions that would keep posts read which the user has marked as unread.

    :param above: the last post that stays read, by channel.
    """
    keys = []
    for key, seq in sorted(thread_values(settings, THREAD_READ, user).items()):
        channel = split_post_key(key)[0]
        if seq > above.get(channel, seq) and not settings.get(THREADED, channel):
            keys.append(key)
    return keys


def forget_thread_positions(settings: BoardSettings, user: str, above: Mapping[str, int]) -> None:
    for key in covering_thread_positions(settings, user, above):
        settings.set(THREAD_READ, user, key, None)


def _capped(board: BoardState, user: str, name: str, seq: int) -> int:
    """Keep future posts from counting as seen in a channel with read receipts."""
    has_receipts = board.settings.get(RECEIPTS_FROM, name) and board.settings.roles.role_in(name, user)
    return min(seq, board.last_seq(name)) if has_receipts else seq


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
        seq = _capped(board, user, name, seq)
        change = attrs.evolve(change, value=seq)
        if generation is None:
            generation = implied_generation(board, user, name, seq, may_lower=not change.only_higher)
        if Position(generation, seq) < stored:
            return
    store_value(board, actor, change)
    if generation != stored.generation and name in board.streams.by_name:
        settings.set(READ_GENERATION, user, name, generation or None)
        if change.generation and isinstance(seq, int):
            forget_thread_positions(settings, user, {name: seq})


on_change(READ_POSITION, attrs.evolve(PER_CONVERSATION, handler=_change_read_position))


@value
class PositionBatch(Payload):
    """The payload of a command that saves many read positions.

    :param positions: the name, the generation and the ``seq`` of each.
    :param unmarks: whether the threads of these conversations lose their marks as unread.
    """

    positions: Sequence[tuple[str, int, int]] = attrs.field(hash=False)  # a list is unhashable
    unmarks: bool = False


def _mark_read(board: BoardState, actor: Actor, _command: Command, batch: PositionBatch) -> None:
    """Do what ``set`` does for each position, but go through the user's other values only once."""
    settings, user = board.settings, actor.user
    merged: dict[str, Position] = {}
    for name, generation, seq in batch.positions:
        known = merged.get(name) or stored_position(settings, user, name) or Position(0, 0)
        merged[name] = max(known, Position(generation, _capped(board, user, name, seq)))
    values = settings.get_all(READ_POSITION, user)
    if added := [name for name in merged if name not in values]:
        missing = _missing_conversations(board, actor, SettingChange(READ_POSITION, user, added[0], 0))
        obsolete = [name for name in missing if name not in merged]
        check_list_length(READ_POSITION, len(values) - len(obsolete), actor.revision, len(added))
        check_room(settings, actor, "posicoes")
        for name in obsolete:
            settings.set(READ_POSITION, user, name, None)
    lowered = {}
    for name, (generation, seq) in merged.items():
        if seq != settings.get(READ_POSITION, user, name):
            settings.set(READ_POSITION, user, name, seq)
        if generation != (settings.get(READ_GENERATION, user, name) or 0) and name in board.streams.by_name:
            settings.set(READ_GENERATION, user, name, generation)
            lowered[name] = seq
    if lowered:
        forget_thread_positions(settings, user, lowered)
    for key in sorted(settings.get_all(MARKED_UNREAD, user)) if batch.unmarks else ():
        if split_post_key(key)[0] in merged:
            settings.set(MARKED_UNREAD, user, key, None)


MARK_READ: Final = CommandRule(
    kind=104, payload=PositionBatch, handler=_mark_read,
    applies_to=BOARD, needs=Access.NONE, who=authenticated, when_muted=True, for_guests=True,
)  # fmt: skip
