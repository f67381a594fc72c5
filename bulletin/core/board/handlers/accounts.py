"""The commands that register users and channels, log users in, and create and revoke links.

A setup or a reset is a password login that carries a link's id. One command checks the link, uses it up and
makes all changes, so two racing requests can't both succeed. Logins bypass deduplication, so a used link
remembers its request, whose retry is treated as a plain login.
"""

from collections import Counter
from collections.abc import Sequence
from math import inf
from typing import Any, Final

import attrs

from bulletin.core.board.access.audit_log import audit, audit_side_effects
from bulletin.core.board.access.contact import approve_if_teacher, check_policy_fits
from bulletin.core.board.access.guests import space_links_create_guests
from bulletin.core.board.access.identities import (
    UNUSABLE_VERIFIER_PREFIX,
    check_access_policy,
    check_password_login,
    revoke_id_tokens,
    unlink,
)
from bulletin.core.board.access.join_links import JoinLink, find_join_link
from bulletin.core.board.access.links import (
    GUEST_INVITATION,
    TEACHER_INVITATION,
    LinkKind,
    drop_links,
    drop_unused_links,
    find_link,
    stored_links,
)
from bulletin.core.board.access.mailed_links import find_mailed_link, revoke_mailed_links
from bulletin.core.board.access.permissions import check_channel_kind, has_admin_rights
from bulletin.core.board.access.shares import take_share
from bulletin.core.board.actor import Actor
from bulletin.core.board.board_settings import BoardSettings
from bulletin.core.board.command_rules import BOARD, Access, CommandRule, Target, anybody
from bulletin.core.board.commands import AuthMethod, Command, Payload
from bulletin.core.board.gates import Gate
from bulletin.core.board.handlers.bots import revoke_tokens
from bulletin.core.board.handlers.email_addresses import pause_mail
from bulletin.core.board.handlers.guests import admit_guest, check_room_for_guest, new_invitation
from bulletin.core.board.handlers.joining import admit, check_admission, new_account_refusal
from bulletin.core.board.handlers.setup_choices import apply_changes, chosen_settings, takeover
from bulletin.core.board.handlers.webhooks import revoke_all_webhooks
from bulletin.core.board.interruptions import stop_posts_of
from bulletin.core.board.model import StreamKind
from bulletin.core.board.results import Registered
from bulletin.core.board.setting_values import (
    NOT_RENEWABLE,
    Creation,
    GuestInvitation,
    StoredLink,
    StoredToken,
)
from bulletin.core.board.settings import (
    ADMINISTRATOR,
    ANNOUNCEMENTS,
    BOARD_NAME,
    BOT,
    CHANNEL_POLICY,
    CHANNEL_SHARE,
    CONTACT_RULE,
    CREATED,
    EMAIL,
    GUEST_LINK,
    INVITE,
    INVITE_ONLY,
    LINK,
    MAILED_LINK,
    OWNER,
    PASSWORD,
    PASSWORD_RESET,
    POLICY,
    PRIVATE,
    PUSH,
    ROLE,
    SET_UP,
    TEACHER_LINK,
    THREADED,
    TOKEN,
    USER_SHARE,
    VALUES_PER_SETTING_MAX,
    WEBHOOK,
)
from bulletin.core.board.state import BoardState
from bulletin.core.errors import Code, Reason, Refusal
from bulletin.core.value_class import value

TOKENS_MAX: Final = 32
"""Maximum number of tokens per user. Beyond that, the device with the most loses its oldest."""

_SECONDS_PER_DAY: Final = 86_400


# Channels


@value
class ChannelKind(Payload):
    """The payload of a command that creates a private, an announcement or a threaded channel."""

    private: bool = False
    announcements: bool = False
    threads: bool = False


def _check_channel_name(board: BoardState, actor: Actor, command: Command, _kind: object) -> None:
    board.check_channel_name(command.target, actor.revision)


def _create_channel(
    board: BoardState, actor: Actor, command: Command, kind: ChannelKind | None
) -> Registered:
    """Create a channel, unless it exists. An existing channel keeps its kind."""
    settings, channel = board.settings, command.target
    if board.has_channel(channel):
        return Registered(existed=True)
    if kind is not None and actor.auth is AuthMethod.UNAUTHENTICATED:
        raise Refusal(Code.NOT_AUTHORIZED, "user")  # Without an owner, nobody could post in it.
    kind = kind or ChannelKind()
    check_channel_kind(
        settings, actor.user, actor.auth, private=kind.private, announcements=kind.announcements
    )
    take_share(settings, actor, CHANNEL_SHARE, "canal")
    board.create_stream(StreamKind.CHANNEL, channel, actor.position)
    if actor.user and actor.revision >= Gate.FLOOD_CLEANUP:
        settings.set(CREATED, channel, "", Creation(actor.user, actor.time))
    if actor.auth is AuthMethod.TOKEN:
        settings.set(ROLE, channel, actor.user, OWNER)
    choices = {PRIVATE: kind.private, ANNOUNCEMENTS: kind.announcements, THREADED: kind.threads}
    wanted = [setting for setting, is_wanted in choices.items() if is_wanted]
    for setting in wanted:
        settings.set(setting, channel, "", True)
    if kind.private:
        approve_if_teacher(settings, actor, channel)
    if wanted:  # The audit log holds one entry for each command.
        audit(settings, actor, next(iter(wanted)), channel, "", True)
    return Registered(existed=False)


CREATE_CHANNEL: Final[CommandRule[ChannelKind | None]] = CommandRule(
    kind=2, payload=ChannelKind, is_payload_optional=True, handler=_create_channel,
    applies_to=Target(_check_channel_name, "canal", before_user=True), needs=Access.NONE, who=anybody, when_muted=False,
    for_guests=True,
)  # fmt: skip


# Logins


@value
class NewToken(Payload):
    """The payload of a password login. The proposing server has already checked the password.

    :param checked_verifier_hash: the hash of the verifier that the password was checked against; empty if the user had no
        password.
    :param verifier: the verifier of a new password; empty if the password is unchanged.
    :param token: the id of the new token (:func:`token_id`).
    :param expires_at: when the token expires, in seconds since the epoch.
    :param invite: the hash of the invitation code in the request, or empty.
    :param link: the id of the setup or reset link that authorizes the login, or empty.
    :param request: identifies the request that uses the link, and its retries.
    :param setup: with a setup link, the board's name, its policy, its first channel and, optionally, its channel policy.
    :param has_fixed_expiry: whether the client chose the token's lifetime, which rules out renewals.
    :param rehashed_verifier: a stronger verifier of the unchanged password, or empty. It revokes nothing.
    :param setup_settings: pairs of a setting and its value, for the board or its first channel. The setup stores them.
    :param revokes_webhooks: whether the setup revokes all webhooks and legacy tokens.
    :param removed_accounts: how many of the oldest `earlier_accounts` the first setup removes.
    """

    checked_verifier_hash: bytes
    verifier: bytes
    token: str
    device: str
    expires_at: float
    invite: str
    link: str = ""
    request: bytes = b""
    setup: tuple[str, ...] | list[str] = ()
    has_fixed_expiry: bool = False
    rehashed_verifier: bytes = b""
    setup_settings: Sequence[Any] = ()
    revokes_webhooks: bool = False
    removed_accounts: int = 0


def _check_user_name(board: BoardState, actor: Actor, _command: Command, _new_token: object) -> None:
    board.check_user_name(actor.user)


def _log_in(board: BoardState, actor: Actor, _command: Command, new_token: NewToken | None) -> Registered:
    """Register a user. A password login also stores a token, and may set up the board."""
    if new_token is not None and new_token.setup and link_of_login(board.settings, actor, new_token):
        return _set_up(board, actor, new_token)
    if new_token is not None:
        if actor.auth is not AuthMethod.ADMINISTRATOR:
            check_password_login(board.settings, actor.user, is_reset=bool(new_token.link))
        accept_login(board, actor, new_token)
    elif not board.has_user(actor.user):
        take_share(board.settings, actor, USER_SHARE, "user")
    return Registered(existed=board.create_stream(StreamKind.INBOX, actor.user, actor.position))


LOGIN: Final[CommandRule[NewToken | None]] = CommandRule(
    kind=1, payload=NewToken, is_payload_optional=True, handler=_log_in,
    applies_to=Target(_check_user_name, "user", before_user=True), needs=Access.NONE, who=anybody, when_muted=True,
    for_guests=True,
)  # fmt: skip


def accept_login(board: BoardState, actor: Actor, new_token: NewToken, *, is_admitted: bool = False) -> None:
    """Issue a token, and give a new account what its link promises.

    :param is_admitted: whether a claim of the single sign-on provider replaces the invitation.
    """
    join_link = _join_link_of(board, actor, new_token, is_admitted=is_admitted)
    as_guest = _guest_terms(board.settings, actor, new_token, join_link, is_admitted=is_admitted)
    if as_guest is not None:
        check_room_for_guest(board.settings, actor, as_guest)
    _issue_token(board.settings, actor, new_token, is_admitted=is_admitted)
    if as_guest is not None:
        admit_guest(board, actor, as_guest, new_token.invite)
    if join_link is not None:
        admit(board, actor, join_link)


def _guest_terms(
    settings: BoardSettings,
    actor: Actor,
    new_token: NewToken,
    join_link: JoinLink | None,
    *,
    is_admitted: bool,
) -> GuestInvitation | None:
    """Return what a login gets if it creates a guest's account, or else None.

    Whom the join rule admits as a member is one. Otherwise the link decides, and without one the rule.
    """
    provider, invite = settings.logins.provider, new_token.invite
    if settings.users.has_password(actor.user) or new_token.link:
        return None
    if is_admitted and not (provider and provider.admits_guests):
        return None
    if (invitation := settings.get(GUEST_LINK, "", invite)) and find_link(settings, invite, actor.time):
        return invitation
    is_by_link = settings.policy == INVITE_ONLY and is_invited(settings, invite, actor.time)
    if (is_admitted and not is_by_link) or (
        join_link and space_links_create_guests(settings, actor.revision)
    ):
        return GuestInvitation([], 0.0)
    return None


def _join_link_of(
    board: BoardState, actor: Actor, new_token: NewToken, *, is_admitted: bool
) -> JoinLink | None:
    """Return the join link with which a login creates an account, or None.

    :raises Refusal: the link doesn't admit this user.
    """
    link = find_join_link(board.settings, new_token.invite, actor.time)
    if link is None or board.settings.users.has_password(actor.user):
        return None
    if not is_admitted and (refusal := new_account_refusal(board, link, actor.user)):
        raise refusal
    check_admission(board, actor, link)
    return link


def _share_holder(settings: BoardSettings, invite: str, time: float) -> str:
    """Return whose share a new account uses. All join links of a non-administrator have one share."""
    link = find_join_link(settings, invite, time)
    return invite if link is None or link.is_by_administrator(settings) else link.creator


def _issue_token(
    settings: BoardSettings, actor: Actor, new_token: NewToken, *, is_admitted: bool = False
) -> None:
    """Store a user's new token, and the new password if there is one. This uses up the login's link, if any.

    The login is refused if the password has changed since the proposing server checked it.
    """
    user, link = actor.user, link_of_login(settings, actor, new_token)
    is_administrator = actor.auth is AuthMethod.ADMINISTRATOR
    refusal = login_refusal(settings, user)
    if refusal is not None:
        raise refusal
    if not is_administrator:
        _check_account(settings, actor, new_token)
        needs_invitation = not (new_token.checked_verifier_hash or link or is_admitted)
        if needs_invitation and not is_invited(settings, new_token.invite, actor.time):
            raise Refusal(Code.WRONG_INVITE, "user")
        if settings.policy == INVITE_ONLY and needs_invitation:
            take_share(
                settings,
                actor,
                USER_SHARE,
                "convite",
                holder=_share_holder(settings, new_token.invite, actor.time),
            )
    if link is not None:
        _use_link(settings, actor, new_token, link)
    _store_token(settings, actor, new_token)
    # An administrator's login skips the comparison above, and must not undo a password change either.
    if new_token.rehashed_verifier and new_token.checked_verifier_hash == settings.users.verifier_hash(user):
        settings.set(PASSWORD, user, "", new_token.rehashed_verifier)
    if new_token.verifier and (is_administrator or link is not None):
        _undo_intrusion(settings, actor, is_by_mail=new_token.link in settings.get_all(MAILED_LINK, user))
    if is_administrator and new_token.verifier:
        audit(settings, actor, PASSWORD, "", user, True)


def _check_account(settings: BoardSettings, actor: Actor, new_token: NewToken) -> None:
    """Verify the password before revealing that a guest's access has ended."""
    if new_token.checked_verifier_hash != settings.users.verifier_hash(actor.user):
        raise Refusal(Code.NOT_AUTHORIZED, "user")
    if settings.guests.has_ended(actor.user, actor.time):
        raise Refusal(Code.FORBIDDEN, "user", Reason.GUEST_ENDED)


def _use_link(settings: BoardSettings, actor: Actor, new_token: NewToken, link: StoredLink) -> None:
    if mailed := settings.get(MAILED_LINK, actor.user, new_token.link):
        settings.set(MAILED_LINK, actor.user, new_token.link, mailed._replace(used_by=new_token.request))
        audit(settings, actor, MAILED_LINK, "", actor.user, True)
        return
    settings.set(LINK, "", new_token.link, link._replace(used_by=new_token.request))
    if link.kind == LinkKind.RESET:
        audit(settings, attrs.evolve(actor, user=link.creator), PASSWORD_RESET, "", actor.user, True)


def _undo_intrusion(settings: BoardSettings, actor: Actor, *, is_by_mail: bool) -> None:
    """After a reset, remove the ways in that an intruder may have added."""
    user, keeps_address = actor.user, actor.revision >= Gate.RESET_KEEPS_ADDRESS
    if keeps_address and not is_by_mail:
        pause_mail(settings, user)  # First, because `unlink` removes an address that still gets summaries.
    unlink(settings, user)
    if not (keeps_address or is_by_mail) and settings.mail.email_of(user).is_confirmed:
        settings.set(EMAIL, user, "", None)
    for bot in settings.bots.bots_of(user):
        revoke_tokens(settings, bot)


def login_refusal(settings: BoardSettings, user: str) -> Refusal | None:
    """Return why nobody can log in under a name, whatever the password, or None."""
    if settings.webhooks.has_name(user) or settings.bots.owner_of(user):
        return Refusal(Code.NAME_IN_USE, "user")
    return Refusal(Code.USER_REMOVED, "user") if settings.users.is_banned(user) else None


def link_of_login(settings: BoardSettings, actor: Actor, new_token: NewToken) -> StoredLink | None:
    """Return the link that a login is about to use, or None if it has none or an earlier attempt has used it.

    :raises Refusal: the link is not valid for this login.
    """
    if not new_token.link:
        return None
    link = find_link(settings, new_token.link, actor.time, new_token.request)
    # A mailed link only sets a password. Linking an identity with it would skip the provider's join rule.
    if link is None and not new_token.verifier.startswith(UNUSABLE_VERIFIER_PREFIX):
        link = find_mailed_link(settings, new_token.link, actor.time, new_token.request)
    expected = (LinkKind.SETUP, "") if new_token.setup else (LinkKind.RESET, actor.user)
    if link is None or (link.kind, link.user) != expected:
        raise Refusal(Code.INVALID_LINK, "chave")
    return None if link.used_by else link


def is_invited(settings: BoardSettings, invite: str, time: float) -> bool:
    """Return whether a new account may be created with this hash of an invitation code or a link's key."""
    if settings.policy != INVITE_ONLY or invite == settings.get(INVITE):
        return True
    if join_link := find_join_link(settings, invite, time):
        return join_link.creates_accounts(settings)
    link = find_link(settings, invite, time)
    return link is not None and link.kind == LinkKind.INVITE


def _store_token(settings: BoardSettings, actor: Actor, new_token: NewToken) -> None:
    user = actor.user
    tokens = settings.logins.tokens(user)
    if new_token.verifier:
        revoked = list(tokens)
    else:
        revoked = [id_ for id_, token in tokens.items() if token.expires_at <= actor.time]
        if actor.revision >= Gate.EXPIRY_NOTICE_KEPT:
            revoked = [id_ for id_ in revoked if id_ not in settings.get_all(PUSH, user)]
        # Sort by last renewal, because the dictionary's order differs after a restart.
        remaining = sorted(
            (token.renewed_at or token.issued_at, id_) for id_, token in tokens.items() if id_ not in revoked
        )
        if actor.revision >= Gate.BUSIEST_DEVICE_EVICTED:
            logins = Counter(tokens[id_].device for _, id_ in remaining)
            remaining.sort(key=lambda entry: -logins[tokens[entry[1]].device])
        remaining.sort(key=lambda entry: tokens[entry[1]].expires_at > actor.time)  # expired ones go first
        revoked += [id_ for _, id_ in remaining[: max(0, len(remaining) - TOKENS_MAX + 1)]]
    for id_ in revoked:
        settings.set(TOKEN, user, id_, None)
    if new_token.verifier:
        settings.set(PASSWORD, user, "", new_token.verifier)
        drop_unused_links(settings, LinkKind.RESET, user)
        revoke_mailed_links(settings, user, kept=new_token.link)
        revoke_id_tokens(settings, user, actor.time)
        stop_posts_of(settings, user, Reason.LOGINS_ENDED)
    renewed_at = NOT_RENEWABLE if new_token.has_fixed_expiry else None
    stored = StoredToken(new_token.device, actor.time, new_token.expires_at, renewed_at)
    settings.set(TOKEN, user, new_token.token, stored)


def _set_up(board: BoardState, founder: Actor, new_token: NewToken) -> Registered:
    """Name the board, store its settings, and make the founder an administrator and the owner of a channel."""
    settings, (board_name, policy, channel, *channel_policy) = board.settings, new_token.setup
    if channel == founder.user or settings.groups.is_group(channel) or settings.spaces.space_of(channel):
        raise Refusal(Code.NAME_IN_USE, "canal")
    board.check_channel_name(channel, founder.revision)
    check_access_policy(settings.logins.provider, policy)
    chosen = dict(new_token.setup_settings)
    check_policy_fits(chosen.get(CONTACT_RULE, settings.contact_restriction), policy)
    changes = chosen_settings(channel, chosen)
    if founder.revision >= Gate.FIRST_SETUP_TAKES_OVER and not settings.get_all(ADMINISTRATOR):
        # The founder's new password must not count as an earlier account.
        changes += takeover(board, founder.user, channel, new_token.removed_accounts)
    _issue_token(settings, founder, new_token)
    existed = board.create_stream(StreamKind.INBOX, founder.user, founder.position)
    board.create_stream(StreamKind.CHANNEL, channel, founder.position)
    settings.set(BOARD_NAME, "", "", board_name)
    settings.set(POLICY, "", "", policy)
    if channel_policy:
        settings.set(CHANNEL_POLICY, "", "", channel_policy[0])
    revoked = revoke_all_webhooks(settings) if new_token.revokes_webhooks else []
    apply_changes(board, founder, changes)
    effects = [(each.setting, each.subject, each.which, each.value) for each in changes]
    audit_side_effects(settings, founder, [*effects, *((WEBHOOK, *webhook, None) for webhook in revoked)])
    settings.set(ADMINISTRATOR, "", founder.user, True)
    settings.set(ROLE, channel, founder.user, OWNER)
    audit(settings, founder, SET_UP, channel, founder.user, policy)
    return Registered(existed=existed)


# Links


@value
class LinkChange(Payload):
    """The payload of a command that creates or revokes a link (see :mod:`bulletin.core.board.access.links`).

    :param id: the :func:`token_id` of the link's key.
    :param kind: the new link's kind; empty to revoke the link.
    :param user: the user whose password the link resets, or empty.
    :param for_teacher: whether an invitation makes the person who accepts it a teacher.
    :param for_guests: whether an invitation creates guests, with roles in ``channels`` and the end ``until``.
    """

    id: str
    kind: str = ""
    user: str = ""
    days: int = 0
    for_teacher: bool = False
    for_guests: bool = False
    channels: Sequence[str] = ()
    until: float = 0.0


def _may_change_link(settings: BoardSettings, actor: Actor, _command: Command, change: LinkChange) -> bool:
    """Administrators may, but a setup link can only be issued on a server's machine."""
    if change.kind == LinkKind.SETUP:
        return actor.auth is AuthMethod.ADMINISTRATOR
    return has_admin_rights(settings, actor.user, actor.auth)


def _revoke_link(settings: BoardSettings, actor: Actor, id_: str) -> None:
    link = find_link(settings, id_, actor.time)
    if link is None:
        raise Refusal(Code.INVALID_LINK, "link")
    settings.set(LINK, "", id_, None)
    audit(settings, actor, LINK, "", link.user, None)


def _change_link(board: BoardState, actor: Actor, _command: Command, change: LinkChange) -> None:
    """Create or revoke a link."""
    settings, is_local = board.settings, actor.auth is AuthMethod.ADMINISTRATOR
    if not change.kind:
        _revoke_link(settings, actor, change.id)
        return
    if change.kind == LinkKind.RESET and not board.has_user(change.user):
        raise Refusal(Code.NO_SUCH_USER, "qual")
    if (
        settings.logins.provider
        and change.kind == LinkKind.RESET
        and change.user == actor.user
        and not is_local
    ):
        # Otherwise a token alone could link an identity to its account.
        raise Refusal(Code.FORBIDDEN, "qual", Reason.SSO_OWN_RESET)
    if settings.bots.owner_of(change.user):
        raise Refusal(Code.FORBIDDEN, BOT, Reason.NOT_FOR_BOTS)
    if settings.users.is_banned(change.user):
        raise Refusal(Code.USER_REMOVED, "qual")
    current = [id_ for id_, link in stored_links(settings).items() if link.expires_at > actor.time]
    if change.id in current:
        raise Refusal(Code.INVALID_LINK, "chave")
    if len(current) >= VALUES_PER_SETTING_MAX and change.kind != LinkKind.SETUP:
        raise Refusal(Code.FULL, "chave", Reason.TOO_MANY_LINKS)
    invitation = new_invitation(board, actor, change.channels, change.until) if change.for_guests else None
    drop_links(settings, lambda link: link.expires_at <= actor.time)
    if change.kind != LinkKind.INVITE:
        drop_unused_links(settings, change.kind, change.user)
    expires_at = min(actor.time + change.days * _SECONDS_PER_DAY, change.until or inf)
    link = StoredLink(change.kind, change.user, "" if is_local else actor.user, expires_at)
    settings.set(LINK, "", change.id, link)
    audit(settings, actor, LINK, "", change.user, _mark_link(settings, change, invitation))


def _mark_link(settings: BoardSettings, change: LinkChange, invitation: GuestInvitation | None) -> str:
    """Store whom a new link is for, and return its kind for the audit log."""
    if invitation is not None:
        settings.set(GUEST_LINK, "", change.id, invitation)
        return GUEST_INVITATION
    if change.for_teacher:
        settings.set(TEACHER_LINK, "", change.id, True)
        return TEACHER_INVITATION
    return change.kind


CHANGE_LINK: Final = CommandRule(
    kind=11, payload=LinkChange, handler=_change_link,
    applies_to=BOARD, needs=Access.NONE, who=_may_change_link, when_muted=True,
)  # fmt: skip
