"""The rules of ``set`` for one user's role in a channel."""

from bulletin.core.board.access.blocking import check_promotion
from bulletin.core.board.access.join_links import pass_on_links
from bulletin.core.board.access.joinable import needs_no_approval
from bulletin.core.board.access.permissions import is_private, rank_of
from bulletin.core.board.actor import Actor
from bulletin.core.board.board_settings import BoardSettings
from bulletin.core.board.change_rules import (
    ChangeRule,
    ListLimit,
    SettingChange,
    apply_change,
    default_limit,
    on_change,
    store_value,
)
from bulletin.core.board.gates import Gate
from bulletin.core.board.handlers.account_settings import check_grantee
from bulletin.core.board.handlers.bot_membership import check_bots_may_join
from bulletin.core.board.handlers.channel_deletion import delete_abandoned
from bulletin.core.board.handlers.roles import (
    demote_bots,
    finish_role_change,
    may_assign_role,
    revoke_webhooks,
    webhooks_lost_with_role,
)
from bulletin.core.board.handlers.space_settings import check_room_for_roles
from bulletin.core.board.settings import MEMBER, ROLE
from bulletin.core.board.state import BoardState
from bulletin.core.errors import Code, Reason, Refusal
from bulletin.core.limits import CHANNEL_MEMBERS_MAX


def _is_leaving(actor: Actor, change: SettingChange) -> bool:
    return change.which == actor.user and change.value is None


def _may_assign(settings: BoardSettings, actor: Actor, change: SettingChange) -> bool:
    return may_assign_role(settings, actor, change.subject, change.which, change.value)


def _check_role(board: BoardState, actor: Actor, change: SettingChange) -> None:
    settings, channel, user, role = board.settings, change.subject, change.which, change.value
    if space := settings.spaces.space_of(channel):
        if channel != space:
            raise Refusal(Code.FORBIDDEN, "canal", Reason.ROLE_OF_SPACE)
        check_room_for_roles(board, actor, space, {user: role}, "qual")
    check_promotion(settings, actor, channel, user, role, "qual")
    check_grantee(board, actor, change)
    if role is not None and (is_private(settings, channel) or settings.guests.is_marked(user)):
        check_bots_may_join(settings, actor, channel, [user])


def _assign(board: BoardState, actor: Actor, change: SettingChange) -> None:
    settings, channel = board.settings, change.subject
    previous = settings.roles.role_in(channel, change.which)
    is_lower = rank_of(change.value) < rank_of(previous)
    if (
        _is_leaving(actor, change)
        and previous == MEMBER
        and needs_no_approval(settings, actor, channel, [actor.user])
    ):
        # Leaving a channel that one can join again is a preference, so it is not audited.
        store_value(board, actor, change)
        _finish_change(board, actor, change, previous)
    elif not (is_lower and change.only_higher and actor.revision >= Gate.HIGHER_ROLES_KEPT):
        apply_change(board, actor, change)


def _member_limit(revision: int) -> ListLimit:
    if revision < Gate.LONGER_LISTS:
        return default_limit(revision)._replace(reason=Reason.UPGRADE_PENDING)
    return ListLimit(CHANNEL_MEMBERS_MAX, Reason.TOO_MANY_MEMBERS)


def _finish_change(board: BoardState, actor: Actor, change: SettingChange, previous: object) -> None:
    channel, user = change.subject, change.which
    pass_on_links(board.settings, actor, channel, {user: change.value})
    finish_role_change(board, actor, channel, user, had_role=previous is not None)
    demote_bots(board.settings, actor, channel, user, previous)
    if not change.keeps_webhooks:
        lost = webhooks_lost_with_role(board.settings, actor, channel, user, previous, change.value)
        revoke_webhooks(board.settings, actor, lost)
    if board.settings.groups.is_group(channel):
        delete_abandoned(board, actor, [channel])


on_change(
    ROLE,
    ChangeRule(
        is_leaving=_is_leaving, who=_may_assign, check=_check_role, handler=_assign,
        limit=_member_limit, effect=_finish_change,
    ),
)  # fmt: skip
