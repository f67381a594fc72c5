"""Makes guests: by ``set``, and at an account's first login."""

from collections.abc import Sequence

import attrs

from bulletin.core.board.access.audit_log import audit
from bulletin.core.board.access.guests import invited_channels, space_links_create_guests
from bulletin.core.board.access.join_links import revoke_suspended_links
from bulletin.core.board.access.permissions import is_private
from bulletin.core.board.actor import Actor
from bulletin.core.board.board_settings import BoardSettings
from bulletin.core.board.change_rules import ChangeRule, SettingChange, check_list_length, on_change
from bulletin.core.board.handlers.arrivals import record_promotion
from bulletin.core.board.handlers.joining_channels import leave_joined_channels
from bulletin.core.board.handlers.roles import assign_role, revoke_webhooks, webhooks_lost_by
from bulletin.core.board.setting_values import GuestInvitation
from bulletin.core.board.settings import BOT, GUEST, GUEST_UNTIL, INVITE_ONLY, LINK, MEMBER, ROLE
from bulletin.core.board.state import BoardState
from bulletin.core.board.subjects.audit import ENROLMENT
from bulletin.core.errors import Code, Reason, Refusal


def check_has_guests(settings: BoardSettings, field: str) -> None:
    """Refuse to make guests where that would restrict nobody."""
    if settings.policy != INVITE_ONLY:
        raise Refusal(Code.FORBIDDEN, field, Reason.GUESTS_NEED_INVITE)


def _check_mark(board: BoardState, _actor: Actor, change: SettingChange) -> None:
    settings, user = board.settings, change.subject
    if settings.bots.owner_of(user):
        raise Refusal(Code.FORBIDDEN, BOT, Reason.NOT_FOR_BOTS)
    if change.value:
        check_has_guests(settings, "ajuste")
        if settings.users.is_teacher(user):
            raise Refusal(Code.FORBIDDEN, "qual", Reason.GUEST_WITH_POWERS)


def _finish_mark(board: BoardState, actor: Actor, change: SettingChange, previous: object) -> None:
    if change.value:
        if not previous:
            leave_joined_channels(board.settings, change.subject)
        revoke_webhooks(board.settings, actor, webhooks_lost_by(board.settings, change.subject, ""))
        if not (previous or space_links_create_guests(board.settings, actor.revision)):
            revoke_suspended_links(board.settings, actor, change.subject)
    elif previous and board.settings.policy == INVITE_ONLY:
        record_promotion(board, change.subject)


on_change(GUEST, ChangeRule(check=_check_mark, effect=_finish_mark))


def _check_end(board: BoardState, _actor: Actor, change: SettingChange) -> None:
    if change.value is not None and board.settings.get(GUEST, change.subject) is None:
        raise Refusal(Code.FORBIDDEN, "qual", Reason.NOT_A_GUEST)


on_change(GUEST_UNTIL, ChangeRule(check=_check_end))


def new_invitation(board: BoardState, actor: Actor, channels: Sequence[str], until: float) -> GuestInvitation:
    """Return what an invitation for guests stores, or refuse to create it."""
    check_has_guests(board.settings, "visitante")
    for channel in channels:
        if not board.has_channel(channel):
            raise Refusal(Code.NO_SUCH_CHANNEL, "canais")
        if is_private(board.settings, channel):
            raise Refusal(Code.FORBIDDEN, "canais", Reason.GUEST_LINK_PRIVATE)
    if 0 < until <= actor.time:
        raise Refusal(Code.INVALID_FIELD, "visitante_ate", Reason.GUEST_END_PASSED)
    return GuestInvitation(list(channels), until)


def check_room_for_guest(settings: BoardSettings, actor: Actor, invitation: GuestInvitation) -> None:
    for channel in invited_channels(settings, invitation):
        check_list_length(ROLE, len(settings.roles.roles_in(channel)), actor.revision)


def admit_guest(board: BoardState, actor: Actor, invitation: GuestInvitation, link_id: str = "") -> None:
    """Make a new account a guest, after `check_room_for_guest`.

    :param link_id: the invitation's link, if it has one.
    """
    settings = board.settings
    settings.set(GUEST, actor.user, "", True)
    if invitation.until:
        settings.set(GUEST_UNTIL, actor.user, "", invitation.until)
    for channel in invited_channels(settings, invitation):
        assign_role(board, actor, channel, actor.user, MEMBER)
    if link := settings.get(LINK, "", link_id):
        audit(
            settings, attrs.evolve(actor, user=link.creator), GUEST, "", actor.user, True, section=ENROLMENT
        )
