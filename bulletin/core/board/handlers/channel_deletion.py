"""Deletes channels and group conversations.

A deletion begins by hiding the channel, which can't be undone. The leader then proposes batches
(:mod:`bulletin.core.server.deletions`). They remove the members' positions, then the posts, then the roster
and the other lists. The last one frees the name.
"""

from collections.abc import Iterable
from typing import Final

import attrs

from bulletin.core.board.access.permissions import has_admin_rights
from bulletin.core.board.access.shares import count_items
from bulletin.core.board.actor import Actor
from bulletin.core.board.batches import Budget
from bulletin.core.board.board_settings import BoardSettings
from bulletin.core.board.change_rules import ChangeRule, SettingChange, apply_change, audit_change, on_change
from bulletin.core.board.command_rules import BOARD, Access, CommandRule, operator_only
from bulletin.core.board.commands import AuthMethod, Command, Payload
from bulletin.core.board.gates import Gate
from bulletin.core.board.handlers.posts import purge_posts
from bulletin.core.board.handlers.reports import escalate_reports
from bulletin.core.board.handlers.retention import purge_batch
from bulletin.core.board.interruptions import stop_posts_to_channel
from bulletin.core.board.setting_ends import lists_of_channel, positions_in, remove_with
from bulletin.core.board.setting_rules import Ends
from bulletin.core.board.setting_values import Deletion
from bulletin.core.board.settings import ARCHIVED, DELETING, PRIVATE, REMOVED, TRASHED
from bulletin.core.board.state import BoardState
from bulletin.core.errors import Code, Reason, Refusal
from bulletin.core.value_class import value


def _empty_channel(board: BoardState, channel: str) -> None:
    stream = board.streams.by_name[channel]
    if board.settings.posts.purged_seq(channel) < stream.seq:
        purge_posts(board, stream, stream.seq)
    remove_with(board.settings, Ends.WITH_CHANNEL, channel)
    escalate_reports(board.settings, channel)
    stop_posts_to_channel(board.settings, channel)


def delete_channel_at_once(board: BoardState, channel: str) -> None:
    """Delete a channel in one step, however much it holds."""
    board.settings.set(REMOVED, channel, "", True)
    _empty_channel(board, channel)
    board.settings.discard(DELETING, channel)


def stored_name(actor: Actor) -> str:
    """Return the name to store as ``by``. The operator can claim any name, and gets none."""
    return "" if actor.auth is AuthMethod.ADMINISTRATOR else actor.user


def close_channel(settings: BoardSettings, name: str) -> None:
    """Make a channel or a space private and archived. Once it is hidden too, nobody can use it."""
    settings.set(PRIVATE, name, "", True)
    if not settings.groups.is_group(name):  # The limit of channels would discount it twice.
        settings.set(ARCHIVED, name, "", True)


def check_may_leave_trash(settings: BoardSettings, actor: Actor, names: Iterable[str]) -> None:
    """Refuse to let an owner restore or delete what an administrator has trashed."""
    marks = filter(None, (settings.get(TRASHED, name) for name in names))
    if any(mark.by_administrator for mark in marks) and not has_admin_rights(
        settings, actor.user, actor.auth
    ):
        raise Refusal(Code.FORBIDDEN, "canal", Reason.TRASHED_BY_ADMINISTRATOR)


def begin_deletion(settings: BoardSettings, by: str, name: str) -> None:
    """Mark a channel, or all channels of the space with this name, for the leader's batches."""
    for channel in settings.trash.covered_by(name):
        if not settings.trash.is_deleting(channel):
            settings.set(DELETING, channel, "", Deletion(by))
    close_channel(settings, name)


def _continue_deletion(board: BoardState, channel: str, budget: Budget) -> None:
    settings, stream = board.settings, board.streams.by_name[channel]
    if (
        _remove_positions(settings, channel, budget)
        and purge_batch(board, stream, stream.seq, budget)
        and budget.remove(lists_of_channel(settings, channel))
    ):
        delete_channel_at_once(board, channel)


def _remove_positions(settings: BoardSettings, channel: str, budget: Budget) -> bool:
    """Remove the next members' positions, and return whether all are gone.

    Those of other readers stay, since finding them would scan every user's.
    """
    by, cursor = settings.get_all(DELETING, channel)[""]
    members = sorted(user for user in settings.roles.stored_roles_in(channel) if user > cursor)
    for user in members:
        if budget.is_spent or not budget.remove(positions_in(settings, channel, user)):
            break
        budget.charge(1)
        cursor = user
    settings.set(DELETING, channel, "", Deletion(by, cursor))  # This row also identifies a batch.
    return not members or cursor == members[-1]


@value
class DeletionBatch(Payload):
    """The payload of the leader's command that continues a deletion, with the ``cost`` of its `Budget`."""

    cost: int


def _delete_batch(board: BoardState, actor: Actor, command: Command, batch: DeletionBatch) -> None:
    settings, channel = board.settings, command.target
    deletion = settings.get(DELETING, channel)
    if deletion is None or settings.spaces.is_roster_shared(channel):
        return  # A new leader has proposed this before it had applied all its predecessor's entries.
    _continue_deletion(board, channel, Budget(board, batch.cost))
    # The refund goes to the user who asked for the deletion, and not to the leader.
    count_items(
        settings, attrs.evolve(actor, user=deletion.by, auth=AuthMethod.TOKEN) if deletion.by else actor
    )


DELETE_BATCH: Final = CommandRule(
    kind=84, payload=DeletionBatch, handler=_delete_batch,
    applies_to=BOARD, needs=Access.NONE, who=operator_only, when_muted=True,
)  # fmt: skip


def delete_channels(board: BoardState, actor: Actor, channels: Iterable[str]) -> None:
    """Delete channels as a side effect of a command. The leader finishes what exceeds one batch."""
    budget = Budget(board)
    for channel in channels:
        if actor.revision < Gate.DELETION_IN_BATCHES:
            delete_channel_at_once(board, channel)
        else:
            begin_deletion(board.settings, stored_name(actor), channel)
            _continue_deletion(board, channel, budget)


def delete_abandoned(board: BoardState, actor: Actor, groups: Iterable[str]) -> None:
    """Delete those of these group conversations that have no member left."""
    delete_channels(
        board, actor, [each for each in sorted(groups) if not board.settings.roles.roles_in(each)]
    )


def _change_deletion_mark(board: BoardState, actor: Actor, change: SettingChange) -> None:
    if actor.revision >= Gate.UNDELETE_IGNORED and change.value is None:
        return  # The channel exists, so there is nothing to undo. Earlier revisions emptied it.
    settings, channel = board.settings, change.subject
    others = settings.spaces.channels[channel] - {channel}
    if others - settings.trash.hidden:
        raise Refusal(Code.FORBIDDEN, "canal", Reason.SPACE_IN_USE)
    check_may_leave_trash(settings, actor, others)
    # A command that was drafted just before the upgrade finished can find its space's channels in the trash.
    if actor.revision >= Gate.DELETION_IN_BATCHES or others:
        begin_deletion(settings, stored_name(actor), channel)
        audit_change(settings, actor, change)
    else:
        apply_change(board, actor, change)


def _delete_without_batches(
    board: BoardState, actor: Actor, change: SettingChange, _previous: object
) -> None:
    """Empty a deleted channel as revisions before `Gate.DELETION_IN_BATCHES` do."""
    if actor.revision >= Gate.POSITIONS_END_WITH_CHANNEL:
        for user in sorted(board.settings.roles.roles_in(change.subject)):
            for address in positions_in(board.settings, change.subject, user):
                board.settings.set(*address, None)
    _empty_channel(board, change.subject)


on_change(REMOVED, ChangeRule(handler=_change_deletion_mark, effect=_delete_without_batches))
