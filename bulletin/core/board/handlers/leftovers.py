"""Removes a deleted post's reactions and votes in batches, if they are too many for one command.

The post and its poll go at once, so nobody sees these *leftovers* or adds to them. The leader then proposes the
batches (:mod:`bulletin.core.server.deletions`).
"""

from typing import Final

from bulletin.core.board.actor import Actor
from bulletin.core.board.batches import Budget
from bulletin.core.board.change_rules import ChangeRule, SettingChange, on_change
from bulletin.core.board.gates import Gate
from bulletin.core.board.model import post_key, split_post_key
from bulletin.core.board.setting_ends import values_of_post
from bulletin.core.board.settings import LEFTOVERS, REACTION, VOTE, AnySetting
from bulletin.core.board.state import BoardState

ROWS_AT_ONCE_MAX: Final = 1000
"""A deletion leaves reactions and votes if it would write more rows. Changing this needs a gate."""

_DEFERRABLE: Final[tuple[AnySetting, ...]] = (REACTION, VOTE)


def defer_if_many(board: BoardState, actor: Actor, stream: str, seq: int) -> tuple[AnySetting, ...]:
    """Leave a deleted post's many values to the leader. Return the settings that the caller must spare."""
    key = post_key(stream, seq)
    count = sum(len(board.settings.get_all(setting, key)) for setting in _DEFERRABLE)
    # The command's earlier rows count too, because an erasure deletes many posts at once.
    if not count or len(board.rows) + count <= ROWS_AT_ONCE_MAX or actor.revision < Gate.DELETION_IN_BATCHES:
        return ()
    board.settings.set(LEFTOVERS, "", key, True)
    return _DEFERRABLE


def _remove_batch(board: BoardState, _actor: Actor, change: SettingChange) -> None:
    settings, key = board.settings, change.which
    if settings.get(LEFTOVERS, "", key):
        is_done = Budget(board).remove(values_of_post(settings, *split_post_key(key)))
        settings.set(LEFTOVERS, "", key, None if is_done else True)  # This row also identifies a batch.


on_change(LEFTOVERS, ChangeRule(handler=_remove_batch))
