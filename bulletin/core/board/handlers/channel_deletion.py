"""Deletes channels and group conversations."""

from collections.abc import Iterable

from bulletin.core.board.actor import Actor
from bulletin.core.board.change_rules import ChangeRule, SettingChange, apply_change, on_change
from bulletin.core.board.gates import Gate
from bulletin.core.board.handlers.posts import purge_posts
from bulletin.core.board.handlers.reports import escalate_reports
from bulletin.core.board.setting_ends import remove_positions, remove_with
from bulletin.core.board.setting_rules import Ends
from bulletin.core.board.settings import REMOVED
from bulletin.core.board.state import BoardState
from bulletin.core.errors import Code, Reason, Refusal


def _empty_channel(board: BoardState, channel: str) -> None:
    stream = board.streams.by_name[channel]
    if board.settings.posts.purged_seq(channel) < stream.seq:
        purge_posts(board, stream, stream.seq)
    remove_with(board.settings, Ends.WITH_CHANNEL, channel)
    escalate_reports(board.settings, channel)


def delete_channel(board: BoardState, channel: str) -> None:
    board.settings.set(REMOVED, channel, "", True)
    _empty_channel(board, channel)


def delete_abandoned(board: BoardState, groups: Iterable[str]) -> None:
    """Delete those of these group conversations that have no member left."""
    for group in sorted(groups):
        if not board.settings.roles.roles_in(group):
            delete_channel(board, group)


def _change_deletion_mark(board: BoardState, actor: Actor, change: SettingChange) -> None:
    if actor.revision >= Gate.UNDELETE_IGNORED and change.value is None:
        return  # The channel exists, so there is nothing to undo. Earlier revisions emptied it.
    if board.settings.spaces.is_roster_shared(change.subject):
        raise Refusal(Code.FORBIDDEN, "canal", Reason.SPACE_IN_USE)
    apply_change(board, actor, change)


def _finish_deletion(board: BoardState, actor: Actor, change: SettingChange, _previous: object) -> None:
    if actor.revision >= Gate.POSITIONS_END_WITH_CHANNEL:
        remove_positions(board.settings, change.subject)
    _empty_channel(board, change.subject)


on_change(REMOVED, ChangeRule(handler=_change_deletion_mark, effect=_finish_deletion))
