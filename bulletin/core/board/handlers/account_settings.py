"""The rules of ``set`` for accounts: their access to the board, permissions, display names and blocks."""

from bulletin.core.board.access.audit_log import audit
from bulletin.core.board.access.contact import check_policy_fits, keep_approvals
from bulletin.core.board.access.identities import check_access_policy
from bulletin.core.board.access.join_links import revoke_suspended_links, revoke_unauthorized_links
from bulletin.core.board.access.links import LinkKind, drop_links, drop_unused_links
from bulletin.core.board.actor import Actor
from bulletin.core.board.board_settings import BoardSettings
from bulletin.core.board.change_rules import (
    ChangeRule,
    ListLimit,
    SettingChange,
    audit_change,
    default_limit,
    on_change,
    store_value,
)
from bulletin.core.board.commands import AuthMethod
from bulletin.core.board.gates import Gate
from bulletin.core.board.handlers.channel_deletion import delete_abandoned, delete_channel_at_once
from bulletin.core.board.handlers.photos import drop_former_photos
from bulletin.core.board.handlers.roles import (
    demote_former_administrators_bots,
    revoke_webhooks,
    webhooks_lost_with_dismissal,
)
from bulletin.core.board.handlers.webhooks import revoke_webhooks_of
from bulletin.core.board.interruptions import stop_posts_of
from bulletin.core.board.setting_ends import remove_with
from bulletin.core.board.setting_rules import Ends
from bulletin.core.board.settings import (
    ADMINISTRATOR,
    BANNED,
    BLOCKED,
    BOARD_NAME,
    BOT,
    DISPLAY_NAME,
    MAY_INVITE,
    PASSWORD,
    POLICY,
    REMOVED_TOKEN,
    TOKEN,
)
from bulletin.core.board.state import BoardState
from bulletin.core.errors import Code, Reason, Refusal


def _check_policy(board: BoardState, _actor: Actor, change: SettingChange) -> None:
    check_access_policy(board.settings.logins.provider, change.value)
    check_policy_fits(board.settings.contact_restriction, change.value)


on_change(POLICY, ChangeRule(check=_check_policy))


def check_grantee(board: BoardState, _actor: Actor, change: SettingChange) -> None:
    """Refuse a role or a permission for a user who can't have one."""
    if change.value is None:
        return
    users, grantee = board.settings.users, change.which or change.subject
    if users.is_banned(grantee):
        raise Refusal(Code.USER_REMOVED, "qual")
    if not users.has_password(grantee):
        raise Refusal(Code.NO_PASSWORD, "ajuste")  # the next owner of the name would inherit it


def _check_powers(board: BoardState, actor: Actor, change: SettingChange) -> None:
    check_grantee(board, actor, change)
    if change.value and board.settings.guests.is_marked(change.which or change.subject):
        raise Refusal(Code.FORBIDDEN, "qual", Reason.GUEST_WITH_POWERS)


on_change(MAY_INVITE, ChangeRule(check=_check_powers))


def _check_not_last_administrator(settings: BoardSettings, actor: Actor, user: str) -> None:
    """Only the operator may leave the board without an administrator."""
    if actor.auth is not AuthMethod.ADMINISTRATOR and list(settings.get_all(ADMINISTRATOR)) == [user]:
        raise Refusal(Code.LAST_ADMINISTRATOR, "qual")


def _check_account(board: BoardState, actor: Actor, change: SettingChange) -> None:
    """Refuse to change a bot's password or administrator role, or to remove the last administrator's."""
    settings, user = board.settings, change.which or change.subject
    if settings.bots.owner_of(user):
        raise Refusal(Code.FORBIDDEN, BOT, Reason.NOT_FOR_BOTS)
    # A board that was never set up has no name, and is administered from a terminal.
    if change.value is None and settings.get_all(BOARD_NAME):
        _check_not_last_administrator(settings, actor, user)


def _check_appointment(board: BoardState, actor: Actor, change: SettingChange) -> None:
    _check_account(board, actor, change)
    _check_powers(board, actor, change)


def _finish_appointment(board: BoardState, actor: Actor, change: SettingChange, previous: object) -> None:
    """Apply the consequences of appointing or dismissing an administrator."""
    settings, user = board.settings, change.which
    if change.value:
        # A setup link that was printed and never used must not remain a way in.
        drop_unused_links(settings, LinkKind.SETUP)
        return
    if previous and actor.revision >= Gate.BOTS_DEMOTED_WITH_OWNERS:
        demote_former_administrators_bots(settings, user)
    if previous and not change.keeps_webhooks:
        revoke_webhooks(settings, actor, webhooks_lost_with_dismissal(settings, actor, user))
    drop_links(settings, lambda link: link.creator == user)
    revoke_unauthorized_links(settings, user)


on_change(ADMINISTRATOR, ChangeRule(check=_check_appointment, effect=_finish_appointment))


def _revoke_access(board: BoardState, actor: Actor, event: Ends, user: str) -> None:
    """End a user's logins, roles and bots, and revoke the links they issued or that reset their password."""
    settings = board.settings
    groups = settings.groups.groups_of(user)
    remove_with(settings, event, user)
    drop_former_photos(board, user)
    delete_abandoned(board, actor, groups)
    drop_links(settings, lambda link: user in (link.user, link.creator))
    revoke_unauthorized_links(settings, user)
    for bot in settings.bots.bots_of(user):
        _revoke_access(board, actor, event, bot)


def _change_password(board: BoardState, actor: Actor, change: SettingChange) -> None:
    row_count = len(board.rows)
    store_value(board, actor, change)
    if change.value is None:
        _revoke_access(board, actor, Ends.WITH_PASSWORD, change.subject)
    if len(board.rows) > row_count:  # Even a name without a password may have lost settings.
        audit_change(board.settings, actor, change)


on_change(PASSWORD, ChangeRule(check=_check_account, handler=_change_password))


def end_membership(board: BoardState, actor: Actor, user: str) -> None:
    """Apply the consequences of a user's removal from the board."""
    keep_approvals(board.settings, actor, user)
    revoke_suspended_links(board.settings, actor, user)
    _revoke_access(board, actor, Ends.WITH_REMOVAL, user)
    stop_posts_of(board.settings, user, Reason.LOGINS_ENDED)  # The account may be restored before their time.
    for group in board.settings.groups.created_by(user):
        # Pages don't list a group without posts, so its other members can't leave it.
        if not board.last_seq(group):
            delete_channel_at_once(board, group)


def _check_removal(board: BoardState, actor: Actor, change: SettingChange) -> None:
    if change.value is not None:
        _check_not_last_administrator(board.settings, actor, change.which)


def _removal_limit(revision: int) -> ListLimit | None:
    if revision < Gate.LONGER_LISTS:
        return default_limit(revision)._replace(reason=Reason.UPGRADE_PENDING)
    return None  # Removals are bounded by the number of users.


def _finish_removal(board: BoardState, actor: Actor, change: SettingChange, _previous: object) -> None:
    settings, user = board.settings, change.which
    if not change.value:
        for id_ in sorted(settings.get_all(REMOVED_TOKEN, user)):
            settings.set(REMOVED_TOKEN, user, id_, None)
        return
    if actor.revision >= Gate.REMOVED_TOKENS_KEPT:
        for id_ in sorted(settings.get_all(TOKEN, user)):
            settings.set(REMOVED_TOKEN, user, id_, True)
    end_membership(board, actor, user)
    if actor.revision >= Gate.WIDER_SANCTIONS and not change.keeps_webhooks:
        for name in (user, *settings.bots.bots_of(user)):
            revoke_webhooks_of(settings, name)


on_change(BANNED, ChangeRule(check=_check_removal, limit=_removal_limit, effect=_finish_removal))


def _change_display_name(board: BoardState, actor: Actor, change: SettingChange) -> None:
    """Set or remove a display name.

    The proposing server has refused imitations. Equal names are refused again here, since two users may
    have asked for one at the same time.
    """
    settings, user, name = board.settings, change.subject, change.value
    is_own = actor.user == user and actor.auth is not AuthMethod.ADMINISTRATOR
    if is_own and settings.roles.is_muted(user, "", actor.time):
        raise Refusal(Code.MUTED, "user")
    if isinstance(name, str) and (
        settings.users.by_display_name(name) not in (None, user) or (name != user and board.has_inbox(name))
    ):
        raise Refusal(Code.NAME_IN_USE, "valor")
    store_value(board, actor, change)
    if not is_own:
        audit(settings, actor, DISPLAY_NAME, "", user, name)


on_change(DISPLAY_NAME, ChangeRule(handler=_change_display_name))


def _check_block(_board: BoardState, _actor: Actor, change: SettingChange) -> None:
    if change.which == change.subject:
        raise Refusal(Code.INVALID_FIELD, "qual", Reason.BLOCKS_SELF)


on_change(BLOCKED, ChangeRule(check=_check_block))
