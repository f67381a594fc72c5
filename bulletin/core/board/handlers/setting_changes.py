"""The command that changes a setting, and the settings whose change takes more than storing a value."""

from collections.abc import Iterable
from typing import Any, Final, Self

import attrs

from bulletin.core.board.access.anonymity import check_pseudonym_is_free, hide_mutes
from bulletin.core.board.access.audit_log import audit
from bulletin.core.board.access.blocking import check_promotion
from bulletin.core.board.access.identities import check_access_policy
from bulletin.core.board.access.join_links import revoke_unauthorized_links
from bulletin.core.board.access.links import LinkKind, drop_links, drop_unused_links
from bulletin.core.board.access.permissions import (
    check_channel_kind,
    has_admin_rights,
    is_claimed,
    is_moderator,
    is_private,
    role_of,
)
from bulletin.core.board.access.shares import check_item_share
from bulletin.core.board.actor import Actor
from bulletin.core.board.board_settings import BoardSettings
from bulletin.core.board.capacity import channel_usage, item_usage
from bulletin.core.board.command_rules import Access, CommandRule, Draft, Target
from bulletin.core.board.commands import AuthMethod, Command, Payload, Value
from bulletin.core.board.gates import Gate
from bulletin.core.board.handlers.bot_membership import check_bots_may_join
from bulletin.core.board.handlers.bots import revoke_tokens
from bulletin.core.board.handlers.posts import purge_posts
from bulletin.core.board.handlers.read_positions import (
    Position,
    forget_thread_positions,
    implied_generation,
    stored_position,
)
from bulletin.core.board.handlers.reports import escalate_reports
from bulletin.core.board.handlers.roles import (
    demote_bots,
    demote_former_administrators_bots,
    finish_role_change,
    may_assign_role,
)
from bulletin.core.board.handlers.space_settings import (
    check_change_in_space,
    check_space,
    is_title_taken,
    move_channel,
)
from bulletin.core.board.handlers.uploads import drop_file
from bulletin.core.board.handlers.webhooks import revoke_webhooks_of
from bulletin.core.board.setting_ends import remove_positions, remove_with
from bulletin.core.board.setting_rules import Audit, Ends, Key, Writer
from bulletin.core.board.setting_values import AuthoredTopic
from bulletin.core.board.settings import (
    ADMINISTRATOR,
    ANNOUNCEMENTS,
    ANNOUNCING,
    ANONYMOUS_QUESTIONS,
    ARCHIVED,
    BANNED,
    BLOCKED,
    BOARD_NAME,
    BOT,
    DISPLAY_NAME,
    FILE,
    KEEP_DAYS,
    KEEP_POSTS,
    MAY_INVITE,
    MODERATOR,
    MUTED,
    NOTIFY,
    OWNER,
    PASSWORD,
    PAUSE,
    POLICY,
    PRIVATE,
    PURGED,
    PUSH,
    RATE_EXEMPT,
    READ_GENERATION,
    READ_POSITION,
    RECEIPTS_FROM,
    REMOVED,
    ROLE,
    RULES,
    SPACE,
    SPACE_TITLE,
    STORE_CLAIM,
    THREADED,
    TITLE,
    TOKEN,
    TOPIC,
    TOPIC_AUTHOR,
    VALUES_PER_SETTING_MAX,
    VAPID_KEY,
    AnySetting,
    any_setting,
)
from bulletin.core.board.state import BoardState
from bulletin.core.errors import Code, Reason, Refusal
from bulletin.core.limits import CHANNEL_MEMBERS_MAX
from bulletin.core.value_class import value as value_class

CLAIM_TOKENS_MAX: Final = 16
"""The board also knows earlier tokens of its claim, since a deposed leader's write may reach the store late."""

CONVERSATIONS_PER_USER_MAX: Final = 10_000
"""The limit of a user's read positions, and of their notification levels. It is far above one account's share of channels."""

_REPLACED_KIND: Final = {ANNOUNCEMENTS: THREADED, THREADED: ANNOUNCEMENTS}


@value_class
class SettingChange(Payload):
    """The payload of a command that changes a setting (see :mod:`bulletin.core.board.settings`).

    :param value: the new value, or None to remove the setting.
    :param keeps_webhooks: whether the removal of a user leaves the webhooks that they created.
    :param only_higher: whether a stored number stays if the new one is lower.
    :param generation: the generation of a read position, or None if the client knows none.
    :param limits: for a removal of expired posts, the :func:`retention_limits` under which they expired.
        It is None before `Gate.CONDITIONAL_EXPIRY`, and the removal is then unconditional.
    :param whole_space: confirms that archiving a space's first channel is meant for all its channels.
    """

    setting: AnySetting = attrs.field(converter=any_setting)
    subject: str
    which: str
    value: Value
    keeps_webhooks: bool = False
    only_higher: bool = False
    generation: int | None = None
    limits: list[int | None] | None = attrs.field(default=None, hash=False)  # a list is unhashable
    whole_space: bool = False

    @classmethod
    def unpack(cls, data: bytes) -> Self:
        """Decode the payload, and raise ``ValueError`` if this version doesn't know the setting."""
        change = super().unpack(data)
        if change.setting not in RULES or RULES[change.setting].writer is Writer.HANDLER:
            raise ValueError(f"unknown setting {change.setting!r}")
        return change


def _check_names(board: BoardState, actor: Actor, _command: Command, change: SettingChange) -> None:
    """Refuse to change a setting of a channel or a user that does not exist."""
    rule, subject, which = RULES[change.setting], change.subject, change.which
    if subject and rule.of_channel and not board.has_channel(subject):
        raise Refusal(Code.NO_SUCH_CHANNEL, "canal")
    if rule.of_user and not board.has_user(subject):
        raise Refusal(Code.NO_SUCH_USER, "user")
    if rule.key is Key.CHANNEL and change.value is not None and not board.has_channel(which):
        raise Refusal(Code.NO_SUCH_CHANNEL, "qual")
    # A webhook's name is not a user, but it can be muted or exempted. That can be undone after its revocation.
    takes_webhooks = change.setting == MUTED or (
        change.setting == RATE_EXEMPT and actor.revision >= Gate.WEBHOOKS_EXEMPTED
    )
    names_webhook = takes_webhooks and (
        board.settings.webhooks.has_name(which) or which in board.settings.get_all(change.setting, subject)
    )
    if rule.key is Key.USER and not names_webhook and not board.has_user(which):
        raise Refusal(Code.NO_SUCH_USER, "qual")


def _may_change(settings: BoardSettings, actor: Actor, _command: Command, change: SettingChange) -> bool:
    writer, user, auth, subject = RULES[change.setting].writer, actor.user, actor.auth, change.subject
    if settings.groups.is_group(subject):
        return _is_leaving(actor, change) and auth is AuthMethod.TOKEN
    if has_admin_rights(settings, user, auth):
        return True
    if writer in (Writer.SELF, Writer.NAME) or change.setting == PUSH:
        return subject == user and (auth is not AuthMethod.UNAUTHENTICATED or writer is Writer.NAME)
    if writer is Writer.ADMINISTRATOR or not subject:
        return False
    if (
        actor.revision >= Gate.ADMINISTRATORS_UNMUTABLE
        and change.setting == MUTED
        and settings.users.is_administrator(change.which)
    ):
        return False  # an owner could otherwise keep administrators from moderating the channel
    if _is_leaving(actor, change):
        return auth is not AuthMethod.UNAUTHENTICATED  # everybody may leave
    if change.setting == TOPIC and not (
        is_claimed(settings, subject) or settings.channels.restricts_posting(subject)
    ):
        return not is_private(settings, subject)
    if change.setting == ROLE:
        return may_assign_role(settings, actor, subject, change.which, change.value)
    role = role_of(settings, user, auth, subject)
    if writer is Writer.MODERATOR and role == MODERATOR:
        protected = (OWNER, MODERATOR) if settings.spaces.space_of(subject) else (OWNER,)
        target_role = role_of(settings, change.which, AuthMethod.TOKEN, subject)
        return change.setting != MUTED or target_role not in protected
    return role == OWNER


def _is_leaving(actor: Actor, change: SettingChange) -> bool:
    return change.setting == ROLE and change.which == actor.user and change.value is None


def _change_setting(board: BoardState, actor: Actor, _command: Command, change: SettingChange) -> None:
    if actor.revision >= Gate.TOPICS_RESTRICTED and change.setting in (TOPIC, TITLE):
        _check_topic_permission(board.settings, actor, change.subject)
    if actor.revision >= Gate.WIDER_SANCTIONS and _is_stopped_by_mute(board.settings, actor, change):
        raise Refusal(Code.MUTED, "user")
    if actor.revision >= Gate.UNDELETE_IGNORED and change.setting == REMOVED and change.value is None:
        return  # The channel exists, so there is nothing to undo. Earlier revisions emptied it.
    if actor.revision >= Gate.READ_GENERATIONS and change.setting == READ_POSITION:
        _change_read_position(board, actor, change)
        return
    change = _resolve_in_space(board, actor, change)
    stored = board.settings.get(change.setting, change.subject, change.which) or 0
    if change.only_higher and stored > change.value:  # type: ignore[operator]
        return
    if change.setting in (PRIVATE, THREADED, *ANNOUNCING):
        _check_new_kind(board.settings, actor, change)
    if change.setting in (ADMINISTRATOR, PASSWORD) and board.settings.bots.owner_of(
        change.which or change.subject
    ):
        raise Refusal(Code.FORBIDDEN, BOT, Reason.NOT_FOR_BOTS)
    _check_an_administrator_remains(board.settings, actor, change)
    _check_unarchiving(board, actor, change)
    _check_blocks(board.settings, actor, change)
    _apply_change(board, actor, change)
    if (
        actor.revision >= Gate.WIDER_SANCTIONS
        and change.setting == BANNED
        and change.value
        and not change.keeps_webhooks
    ):
        for name in (change.which, *board.settings.bots.bots_of(change.which)):
            revoke_webhooks_of(board.settings, name)


def _check_blocks(settings: BoardSettings, actor: Actor, change: SettingChange) -> None:
    """Refuse to block oneself, and to add or promote a user who has blocked the actor."""
    if change.setting == BLOCKED and change.which == change.subject:
        raise Refusal(Code.INVALID_FIELD, "qual", Reason.BLOCKS_SELF)
    if change.setting == ROLE:
        check_promotion(settings, actor, change.subject, change.which, change.value, "qual")


def _resolve_in_space(board: BoardState, actor: Actor, change: SettingChange) -> SettingChange:
    """Apply the rules of the channel's space, if any. Mutes and the space's title are stored for the space."""
    settings, space = board.settings, board.settings.spaces.space_of(change.subject)
    if change.setting == SPACE_TITLE:
        check_space(settings, space, "canal")
    if change.whole_space:
        check_space(settings, change.subject, "canal")
    if not space:
        return change
    if (
        change.setting == ARCHIVED
        and settings.spaces.is_roster_shared(change.subject)
        and not change.whole_space
    ):
        raise Refusal(Code.FORBIDDEN, "canal", Reason.ARCHIVES_WHOLE_SPACE)
    check_change_in_space(board, actor, change.setting, change.subject, change.which, change.value)
    return attrs.evolve(change, subject=space) if change.setting in (MUTED, SPACE_TITLE) else change


def _change_read_position(board: BoardState, actor: Actor, change: SettingChange) -> None:
    settings, user, name, seq = board.settings, change.subject, change.which, change.value
    stored, generation = stored_position(settings, user, name) or Position(0, 0), change.generation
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
    _store_value(board, actor, change)
    if generation != stored.generation and name in board.streams.by_name:
        settings.set(READ_GENERATION, user, name, generation or None)
        if change.generation and isinstance(seq, int):
            forget_thread_positions(settings, user, name, seq)


def _is_stopped_by_mute(settings: BoardSettings, actor: Actor, change: SettingChange) -> bool:
    """Return whether a muted user tries to manage a channel. They may still leave it, and administrators are exempt."""
    return (
        RULES[change.setting].of_channel
        and settings.roles.is_muted(actor.user, change.subject, actor.time)
        and not (_is_leaving(actor, change) or has_admin_rights(settings, actor.user, actor.auth))
    )


def retention_limits(settings: BoardSettings, channel: str) -> list[int | None]:
    """Return a channel's limits in days and in posts."""
    return [settings.get(KEEP_DAYS, channel), settings.get(KEEP_POSTS, channel)]


def _remove_expired_posts(board: BoardState, change: SettingChange) -> None:
    channel, last = change.subject, change.value
    stream = board.streams.by_name[channel]
    if not isinstance(last, int) or not board.settings.posts.purged_seq(channel) < last <= stream.seq:
        raise Refusal(Code.NO_SUCH_POST, "valor")
    # A limit may have been raised since the leader chose the posts. The leader then chooses again.
    if change.limits in (None, retention_limits(board.settings, channel)):
        purge_posts(board, stream, last)


def _apply_change(board: BoardState, actor: Actor, change: SettingChange) -> None:
    settings, setting, subject, value = board.settings, change.setting, change.subject, change.value
    if setting == PURGED:
        _remove_expired_posts(board, change)
    elif setting == FILE:
        if subject in settings.files.unattached:
            drop_file(board, subject)
    elif setting == VAPID_KEY:
        if settings.get(VAPID_KEY) is None:  # a new key would void all subscriptions
            settings.set(VAPID_KEY, "", "", VAPID_KEY.decode(value))
    elif setting == STORE_CLAIM:
        tokens = [*(STORE_CLAIM.decode(value) or ()), *(settings.get(STORE_CLAIM) or ())]
        settings.set(STORE_CLAIM, "", "", list(dict.fromkeys(tokens))[:CLAIM_TOKENS_MAX])
    elif setting == SPACE:
        move_channel(board, actor, subject, str(value or ""))
    elif setting == PUSH:
        _change_subscription(settings, change)
    elif setting == DISPLAY_NAME:
        _change_display_name(board, actor, change)
    else:
        _store_and_audit(board, actor, change)


SET: Final = CommandRule(
    kind=6, payload=SettingChange, handler=_change_setting,
    applies_to=Target(_check_names, "ajuste"), needs=Access.NONE, who=_may_change, when_muted=True,
)  # fmt: skip


def draft_change(setting: str, subject: str, which: str, value: Value, **options: Any) -> Draft:
    return SET.draft("", SettingChange(setting, subject, which, value, **options))


def _store_and_audit(board: BoardState, actor: Actor, change: SettingChange) -> None:
    rule, row_count = RULES[change.setting], len(board.rows)
    previous = board.settings.get(change.setting, change.subject, change.which)
    if change.setting == POLICY:
        check_access_policy(board.settings.logins.provider, change.value)
    if change.setting == ANONYMOUS_QUESTIONS and change.value:
        check_pseudonym_is_free(board, "ajuste")
    stored = _store_value(board, actor, change)
    is_audited = len(board.rows) > row_count and actor.auth is not AuthMethod.UNAUTHENTICATED
    if change.setting == ROLE:
        finish_role_change(board, actor, change.subject, change.which, had_role=previous is not None)
        demote_bots(board.settings, actor, change.subject, change.which, previous)
    is_demotion = change.setting == ADMINISTRATOR and previous and not stored
    if is_demotion and actor.revision >= Gate.BOTS_DEMOTED_WITH_OWNERS:
        demote_former_administrators_bots(board.settings, change.which)
    if change.setting == TOPIC and actor.revision >= Gate.TOPIC_AUTHOR_STORED and len(board.rows) > row_count:
        authorship = AuthoredTopic(actor.user, stored) if actor.user and stored else None
        board.settings.set(TOPIC_AUTHOR, change.subject, "", authorship)
    if change.setting == TOKEN and actor.revision >= Gate.BOT_LOGOUT_REVOKES and previous is not None:
        _finish_logout(board.settings, change.subject)
    if change.setting == REMOVED and actor.revision >= Gate.POSITIONS_END_WITH_CHANNEL:
        remove_positions(board.settings, change.subject)
    _apply_consequences(board, change)
    if (
        is_audited
        and rule.audit in (Audit.VALUE, Audit.REDACTED)
        and not board.settings.groups.is_group(change.subject)
    ):
        place = ("", change.subject) if rule.of_user else (change.subject, change.which)
        shown = stored if rule.audit is Audit.VALUE else stored is not None
        audit(board.settings, actor, change.setting, *place, shown, previous=previous)


def _finish_logout(settings: BoardSettings, user: str) -> None:
    """A bot without a token is listed as revoked, so its owner would not revoke what it has created."""
    if settings.bots.owner_of(user):
        revoke_tokens(settings, user)


def _apply_consequences(board: BoardState, change: SettingChange) -> None:
    """Change the settings that depend on one that was just stored."""
    settings = board.settings
    if change.setting == REMOVED:
        _empty_channel(board, change.subject)
    elif change.setting == ROLE and settings.groups.is_group(change.subject):
        _delete_abandoned(board, [change.subject])
    elif change.setting in _REPLACED_KIND:
        if change.value and settings.get(_REPLACED_KIND[change.setting], change.subject):
            settings.set(_REPLACED_KIND[change.setting], change.subject, "", None)
    elif change.setting == ANONYMOUS_QUESTIONS and change.value:
        hide_mutes(settings, change.subject)
    elif change.setting == BANNED and change.value:
        end_membership(board, change.which)
    elif change.setting == ADMINISTRATOR and change.value:
        # A setup link that was printed and never used must not remain a way in.
        drop_unused_links(settings, LinkKind.SETUP)
    elif change.setting == ADMINISTRATOR:
        drop_links(settings, lambda link: link.creator == change.which)
        revoke_unauthorized_links(settings, change.which)


def end_membership(board: BoardState, user: str) -> None:
    """Apply the consequences of a user's removal from the board."""
    _revoke_access(board, Ends.WITH_REMOVAL, user)
    for group in board.settings.groups.created_by(user):
        # Pages don't list a group without posts, so its other members can't leave it.
        if not board.last_seq(group):
            delete_channel(board, group)


def _empty_channel(board: BoardState, channel: str) -> None:
    stream = board.streams.by_name[channel]
    if board.settings.posts.purged_seq(channel) < stream.seq:
        purge_posts(board, stream, stream.seq)
    remove_with(board.settings, Ends.WITH_CHANNEL, channel)
    escalate_reports(board.settings, channel)


def _delete_abandoned(board: BoardState, groups: Iterable[str]) -> None:
    """Delete those of these group conversations that have no member left."""
    for group in sorted(groups):
        if not board.settings.roles.roles_in(group):
            delete_channel(board, group)


def delete_channel(board: BoardState, channel: str) -> None:
    board.settings.set(REMOVED, channel, "", True)
    _empty_channel(board, channel)


def _revoke_access(board: BoardState, event: Ends, user: str) -> None:
    """End a user's logins, roles and bots, and revoke the links they issued or that reset their password."""
    settings = board.settings
    groups = settings.groups.groups_of(user)
    remove_with(settings, event, user)
    _delete_abandoned(board, groups)
    drop_links(settings, lambda link: user in (link.user, link.creator))
    revoke_unauthorized_links(settings, user)
    for bot in settings.bots.bots_of(user):
        _revoke_access(board, event, bot)


def _check_an_administrator_remains(settings: BoardSettings, actor: Actor, change: SettingChange) -> None:
    """Refuse a change that would leave the board without an administrator, unless it comes from a server's machine."""
    if change.setting == BANNED and change.value is not None:
        user = change.which
    elif (
        change.setting in (ADMINISTRATOR, PASSWORD) and change.value is None and settings.get_all(BOARD_NAME)
    ):
        # A board that was never set up has no name, and is administered from a terminal.
        user = change.which or change.subject
    else:
        return
    if actor.auth is not AuthMethod.ADMINISTRATOR and list(settings.get_all(ADMINISTRATOR)) == [user]:
        raise Refusal(Code.LAST_ADMINISTRATOR, "qual")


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
    _store_value(board, actor, change)
    if not is_own:
        audit(settings, actor, DISPLAY_NAME, "", user, name)


def _change_subscription(settings: BoardSettings, change: SettingChange) -> None:
    """Store or remove the push subscription of a login. A browser has only one, so its latest user takes it over."""
    subscription = PUSH.decode(change.value)
    if settings.get(PUSH, change.subject, change.which) == subscription:
        return
    if subscription is not None:
        holders = [
            (user, token)
            for user, subscriptions in settings.by_subject(PUSH).items()
            for token, other in subscriptions.items()
            if other.endpoint == subscription.endpoint
        ]
        for user, token in holders:
            settings.set(PUSH, user, token, None)
    settings.set(PUSH, change.subject, change.which, subscription)


def _check_new_kind(settings: BoardSettings, actor: Actor, change: SettingChange) -> None:
    """Refuse to turn a channel into a kind that the user may not create."""
    old = {setting: settings.get(setting, change.subject) is not None for setting in (PRIVATE, *ANNOUNCING)}
    if change.setting != THREADED:
        new = old | {change.setting: change.value is not None}
    else:
        new = old | {ANNOUNCEMENTS: old[ANNOUNCEMENTS] and change.value is None}
    if new != old:
        check_channel_kind(
            settings,
            actor.user,
            actor.auth,
            private=new[PRIVATE],
            announcements=any(new[setting] for setting in ANNOUNCING),
        )


def _check_topic_permission(settings: BoardSettings, actor: Actor, channel: str) -> None:
    """Refuse a topic or title from a muted user, or from a non-moderator if the channel is archived."""
    is_operator = actor.auth is AuthMethod.ADMINISTRATOR
    if not is_operator and settings.roles.is_muted(actor.user, channel, actor.time):
        raise Refusal(Code.MUTED, "user")
    if settings.spaces.is_archived(channel) and not is_moderator(settings, actor.user, actor.auth, channel):
        raise Refusal(Code.FORBIDDEN, "ajuste")


def _check_value(board: BoardState, actor: Actor, change: SettingChange) -> None:
    """Refuse a title that is taken, and a role for a user who can't have one."""
    settings = board.settings
    setting, subject, which, value = change.setting, change.subject, change.which, change.value
    if setting in (TITLE, SPACE_TITLE) and isinstance(value, str):
        space = settings.spaces.space_of(subject) if setting == TITLE else ""
        if is_title_taken(board, value, subject, space):
            raise Refusal(Code.NAME_IN_USE, "valor", Reason.TITLE_IN_USE if space else None)
    is_grant, grantee = setting in (ADMINISTRATOR, ROLE, MAY_INVITE), which or subject
    if is_grant and settings.users.is_banned(grantee):
        raise Refusal(Code.USER_REMOVED, "qual")
    if is_grant and not settings.users.has_password(grantee):
        raise Refusal(Code.NO_PASSWORD, "ajuste")  # the next owner of the name would inherit it
    if setting == ROLE and is_private(settings, subject):
        check_bots_may_join(settings, actor, subject, [which])


def _is_per_conversation(setting: str, revision: int) -> bool:
    return revision >= Gate.MORE_READ_POSITIONS and setting in (READ_POSITION, NOTIFY)


def check_list_length(setting: str, length: int, revision: int, added: int = 1) -> None:
    """Refuse to add values of a setting to a subject that has ``length`` of them, beyond its limit."""
    if _is_per_conversation(setting, revision):
        limit, reason = CONVERSATIONS_PER_USER_MAX, Reason.TOO_MANY_CONVERSATIONS
    elif setting not in (ROLE, BANNED):
        limit, reason = VALUES_PER_SETTING_MAX, Reason.TOO_MANY_NAMES
    elif revision < Gate.LONGER_LISTS:
        limit, reason = VALUES_PER_SETTING_MAX, Reason.UPGRADE_PENDING
    elif setting == ROLE:
        limit, reason = CHANNEL_MEMBERS_MAX, Reason.TOO_MANY_MEMBERS
    else:
        return  # Removals are bounded by the number of users.
    if length + added > limit:
        raise Refusal(Code.FULL, "ajuste", reason)


def _check_unarchiving(board: BoardState, actor: Actor, change: SettingChange) -> None:
    """Refuse to unarchive a channel or a space if the board has no room for more active channels."""
    unarchives = (
        change.setting == ARCHIVED and not change.value and board.settings.spaces.is_archived(change.subject)
    )
    if unarchives and actor.revision >= Gate.ONLY_ACTIVE_CHANNELS_COUNTED:
        channels = board.settings.spaces.channels[change.subject]
        inheriting = sum(not board.settings.get(ARCHIVED, channel) for channel in channels)
        channel_usage(board.streams, board.settings, actor.revision).check("ajuste", 1 + inheriting)


def _store_value(board: BoardState, actor: Actor, change: SettingChange) -> Any:
    """Store a setting's new value, and return it."""
    settings = board.settings
    setting, subject, which, value = change.setting, change.subject, change.which, change.value
    values = settings.get_all(setting, subject)
    if value is None:
        settings.discard(setting, subject, which)
        if setting == PASSWORD:
            _revoke_access(board, Ends.WITH_PASSWORD, subject)
        return None
    _check_value(board, actor, change)
    expired: list[str] = []
    if setting in (MUTED, PAUSE) and isinstance(value, int | float):
        value += actor.time
        expired = [name for name, until in values.items() if until <= actor.time and name != which]
    if which not in values:
        if _is_per_conversation(setting, actor.revision) and len(values) >= VALUES_PER_SETTING_MAX:
            expired = sorted(name for name in values if not (board.has_channel(name) or board.has_user(name)))
        check_list_length(setting, len(values) - len(expired), actor.revision)
        # Administrators are exempt from the limit, so that other users cannot lock them out by reaching it.
        if not has_admin_rights(settings, actor.user, actor.auth):
            item_usage(settings).check("ajuste")
        if which:  # a subject's single value is bounded, and may be how its owner deletes it
            check_item_share(settings, actor, "ajuste")
    settings.set(setting, subject, which, value)
    for name in expired:
        settings.set(setting, subject, name, None)
    return value
