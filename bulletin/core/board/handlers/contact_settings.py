"""The rules of ``set`` for the contact rule, and for approving a space or a private channel."""

import attrs

from bulletin.core.board.access.contact import check_policy_fits, teachers_in
from bulletin.core.board.access.permissions import is_private
from bulletin.core.board.actor import Actor
from bulletin.core.board.board_settings import BoardSettings
from bulletin.core.board.change_rules import ChangeRule, SettingChange, apply_change, on_change
from bulletin.core.board.settings import APPROVED, CONTACT_RULE
from bulletin.core.board.state import BoardState
from bulletin.core.errors import Code, Reason, Refusal


def _check_rule(board: BoardState, _actor: Actor, change: SettingChange) -> None:
    check_policy_fits(change.value, board.settings.policy)


on_change(CONTACT_RULE, ChangeRule(check=_check_rule))


def _may_approve(settings: BoardSettings, actor: Actor, change: SettingChange) -> bool:
    return actor.user in teachers_in(settings, change.subject)


def _change_approval(board: BoardState, actor: Actor, change: SettingChange) -> None:
    """Store the approval for the whole space, whichever of its channels the request names."""
    if change.value and not is_private(board.settings, change.subject):
        raise Refusal(Code.FORBIDDEN, "canal", Reason.NEEDS_NO_APPROVAL)
    apply_change(board, actor, attrs.evolve(change, subject=board.settings.spaces.roster_of(change.subject)))


on_change(APPROVED, ChangeRule(who=_may_approve, handler=_change_approval))
