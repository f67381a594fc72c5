"""The commands of single sign-on. The proposing server verifies the ID token, which never enters the log."""

from typing import Any, Final

import attrs

from bulletin.core.board.access.audit_log import audit
from bulletin.core.board.access.identities import (
    account_of_identity,
    check_access_policy,
    is_terminal_token,
    latest_account,
    linked_identity,
    unlink,
)
from bulletin.core.board.access.permissions import has_admin_rights
from bulletin.core.board.actor import Actor
from bulletin.core.board.board_settings import BoardSettings
from bulletin.core.board.command_rules import BOARD, Access, CommandRule, anybody, operator_only
from bulletin.core.board.commands import AuthMethod, Command, Payload
from bulletin.core.board.gates import Gate
from bulletin.core.board.handlers.accounts import LOGIN, NewToken, accept_login, link_of_login
from bulletin.core.board.handlers.email_addresses import store_provider_address
from bulletin.core.board.handlers.guests import check_has_guests
from bulletin.core.board.identity_provider import AS_GUESTS, LinkedIdentity, Provider
from bulletin.core.board.model import StreamKind
from bulletin.core.board.results import Registered
from bulletin.core.board.setting_values import PushTarget, UsedNonce
from bulletin.core.board.settings import (
    BOT,
    DISPLAY_NAME,
    IDENTITY_OWNER,
    LINKED_IDENTITY,
    LOGIN_CUTOFF,
    PROVIDER,
    PURPOSE,
    PUSH,
    TEAM,
    TERMINAL_TOKEN,
    TOKEN,
    USED_NONCES,
)
from bulletin.core.board.state import BoardState
from bulletin.core.board.text.validation import ERASED_NAME
from bulletin.core.errors import Code, Reason, Refusal
from bulletin.core.value_class import value

NONCE_RETENTION_SECONDS: Final = 1800
"""Twice as long as an ID token can be accepted, so that a new leader's clock may be behind."""

NONCES_PER_SHARD_MAX: Final = 100
_SHARD_DIGITS: Final = 3
"""Used nonces are grouped by their first digits, so that a login prunes only a few."""

TERMINAL_DEVICE: Final = "terminal"


# Logins


@value
class IdentityLogin(Payload):
    """The payload of a login whose ID token was verified.

    :param new_token: the packed `NewToken`.
    :param identity: the hash of the namespace and the subject.
    :param nonce: the ID token's nonce, in hexadecimal.
    :param issued_at: the ID token's ``iat``.
    :param has_password: whether the server has also checked the account's password.
    :param is_admitted: whether the identity matches the provider's join rule.
    :param name_claim: the provider's name claim, or empty.
    :param claimed_name: its value, or empty.
    :param display_name: for a new account, or empty.
    :param replaces: the id of the token that this login renews, or empty.
    :param email: the address to store, its language and a new unsubscribe key; or empty.
    """

    new_token: bytes
    namespace: str
    identity: str
    nonce: str
    issued_at: float
    has_password: bool = False
    is_admitted: bool = False
    name_claim: str = ""
    claimed_name: str = ""
    display_name: str = ""
    replaces: str = ""
    email: tuple[str, ...] | list[str] = ()


def _log_in(board: BoardState, actor: Actor, _command: Command, login: IdentityLogin) -> Registered:
    settings, user, new_token = board.settings, actor.user, NewToken.unpack(login.new_token)
    if settings.logins.provider is None or settings.logins.provider.identity_namespace != login.namespace:
        raise Refusal(Code.FORBIDDEN, reason=Reason.SSO_OFF)
    holder, shard = account_of_identity(settings, login.identity), login.nonce[:_SHARD_DIGITS]
    used = [entry for entry in settings.get(USED_NONCES, "", shard) or () if entry.kept_until > actor.time]
    if any(entry.nonce == login.nonce for entry in used):
        if holder == user and settings.get(TOKEN, user, new_token.token) is not None:
            return Registered(existed=True)  # a retry
        raise Refusal(Code.FORBIDDEN, "id_token", Reason.SSO_EXPIRED)
    if len(used) >= NONCES_PER_SHARD_MAX:
        raise Refusal(Code.FORBIDDEN, "id_token", Reason.SSO_EXPIRED)  # the next attempt has another shard
    if holder not in ("", user):
        raise Refusal(Code.FORBIDDEN, "user", Reason.SSO_IDENTITY_TAKEN)
    if not holder:
        _check_new_link(board, actor, login, new_token)
    identity = _updated_identity(settings, actor, login, is_reset=bool(new_token.link))
    subscription = settings.get(PUSH, user, login.replaces)
    # A control socket's permissions would skip the checks.
    visitor = attrs.evolve(actor, auth=AuthMethod.UNAUTHENTICATED)
    accept_login(board, visitor, new_token, is_admitted=login.is_admitted)

    used.append(UsedNonce(login.nonce, actor.time + NONCE_RETENTION_SECONDS))
    settings.set(USED_NONCES, "", shard, used)
    current = linked_identity(settings, user)  # A reset has just removed the earlier link.
    if identity != current:
        settings.set(LINKED_IDENTITY, user, "", identity)
    if current is None or not holder:
        settings.set(IDENTITY_OWNER, "", login.identity, user)
    _end_renewed_login(settings, user, login.replaces, new_token.token, subscription)
    return _register(board, actor, login)


def _register(board: BoardState, actor: Actor, login: IdentityLogin) -> Registered:
    """Create the user if needed, and store the profile from the ID token."""
    settings, user = board.settings, actor.user
    existed, name = board.create_stream(StreamKind.INBOX, user, actor.position), login.display_name
    if name and not (existed or settings.users.by_display_name(name) or board.has_inbox(name)):
        settings.set(DISPLAY_NAME, user, "", name)
    if login.email:
        store_provider_address(settings, user, *login.email)
    return Registered(existed=existed)


def _updated_identity(
    settings: BoardSettings, actor: Actor, login: IdentityLogin, *, is_reset: bool
) -> LinkedIdentity:
    """Return the identity to store for a login, or refuse a revoked ID token."""
    identity = linked_identity(settings, actor.user)
    if identity is None or identity.hash != login.identity:
        identity = LinkedIdentity(login.identity, login.namespace, actor.time)
    if login.issued_at < int(identity.revoked_at):  # Providers round down to whole seconds.
        raise Refusal(Code.FORBIDDEN, "id_token", Reason.SSO_BEFORE_LOGOUT)
    revoked_at = login.issued_at if is_reset else identity.revoked_at
    return identity._replace(
        name_claim=login.name_claim, claimed_name=login.claimed_name, revoked_at=revoked_at
    )


def _check_new_link(board: BoardState, actor: Actor, login: IdentityLogin, new_token: NewToken) -> None:
    """Refuse to link an identity, except by a reset link, with the password, or to a new account."""
    if link_of_login(board.settings, actor, new_token) is not None:
        return
    if latest_account(board.settings, login.identity) not in ("", actor.user):
        raise Refusal(Code.FORBIDDEN, "user", Reason.SSO_IDENTITY_TAKEN)
    if not login.has_password:
        if board.has_inbox(actor.user):
            raise Refusal(Code.NAME_IN_USE, "user")
    elif linked_identity(board.settings, actor.user) is not None:
        # Otherwise a stolen password would bypass the provider's second factor.
        raise Refusal(Code.FORBIDDEN, "user", Reason.SSO_ACCOUNT_TAKEN)


def _end_renewed_login(
    settings: BoardSettings, user: str, old: str, new: str, subscription: PushTarget | None
) -> None:
    if old != new:
        settings.discard(TOKEN, user, old)
    if subscription is not None:
        settings.set(PUSH, user, new, subscription)


SSO_LOGIN: Final = CommandRule(
    kind=60, payload=IdentityLogin, handler=_log_in,
    applies_to=LOGIN.applies_to, needs=Access.NONE, who=anybody, when_muted=True, for_guests=True,
)  # fmt: skip


@value
class TerminalToken(Payload):
    """The payload of a command that issues a token for the terminal: its :func:`token_id`."""

    id: str


def _issue_terminal_token(board: BoardState, actor: Actor, command: Command, token: TerminalToken) -> None:
    """Add a token that ends with the requesting login, and replaces that login's earlier one."""
    settings, user = board.settings, actor.user
    if actor.auth is not AuthMethod.TOKEN or not isinstance(command.auth, bytes):
        raise Refusal(Code.NOT_AUTHORIZED, "user")
    parent_id = command.auth.hex()
    if settings.bots.owner_of(user):
        raise Refusal(Code.FORBIDDEN, BOT, Reason.NOT_FOR_BOTS)
    if is_terminal_token(settings, user, parent_id):
        raise Refusal(Code.FORBIDDEN, "user")
    if settings.logins.token_owner(token.id, 0.0) is not None:
        raise Refusal(Code.INVALID_FIELD, "chave")
    if earlier := settings.get(TERMINAL_TOKEN, user, parent_id):
        settings.discard(TOKEN, user, earlier)
    parent = settings.logins.tokens(user)[parent_id]
    # With the parent's time of issue, a shorter limit on logins also ends both at once.
    settings.set(TOKEN, user, token.id, parent._replace(device=TERMINAL_DEVICE))
    settings.set(TERMINAL_TOKEN, user, parent_id, token.id)


ISSUE_TERMINAL_TOKEN: Final = CommandRule(
    kind=61, payload=TerminalToken, handler=_issue_terminal_token,
    applies_to=BOARD, needs=Access.NONE, who=anybody, when_muted=True, for_guests=True,
)  # fmt: skip


# Administration


@value
class ProviderChange(Payload):
    """The payload of a command that sets the provider.

    :param fields: those of `Provider` before ``required_since``; empty to remove the provider.
    :param join_as: whom the join rule admits; empty to leave that as it is.
    """

    fields: tuple[Any, ...] | list[Any]
    is_required: bool = False
    join_as: str = ""


def _with_admission(settings: BoardSettings, actor: Actor, new: Provider, join_as: str) -> Provider:
    """Add whom the join rule admits. A team must choose, since a university's rule admits every student."""
    old = settings.logins.provider
    is_changed = old is None or old.join_rule != new.join_rule
    if not join_as and is_changed and actor.revision >= Gate.GUESTS and settings.get(PURPOSE) == TEAM:
        raise Refusal(Code.INVALID_FIELD, "join_as", Reason.JOIN_RULE_UNDECIDED)
    if join_as == AS_GUESTS:
        check_has_guests(settings, "join_as")
    admits_guests = (join_as or (old.join_as if old else "")) == AS_GUESTS
    return new._replace(admits_guests=admits_guests or None)


def _set_provider(board: BoardState, actor: Actor, _command: Command, change: ProviderChange) -> None:
    settings, old = board.settings, board.settings.logins.provider
    new = Provider(*change.fields) if change.fields else None
    if new is not None and change.is_required:
        new = new._replace(required_since=old.required_since if old and old.required_since else actor.time)
    if new is not None and new.join_rule:
        new = _with_admission(settings, actor, new, change.join_as)
    check_access_policy(new, settings.policy)
    if new != old:
        if old is not None and 0 < old.required_since <= (cutoff := actor.time - old.login_seconds):
            settings.set(LOGIN_CUTOFF, "", "", max(cutoff, settings.get(LOGIN_CUTOFF) or 0.0))
        settings.set(PROVIDER, "", "", new)
        mode = "required" if change.is_required else "optional"
        audit(settings, actor, PROVIDER, "", "", None if new is None else mode)


SET_PROVIDER: Final = CommandRule(
    kind=62, payload=ProviderChange, handler=_set_provider,
    applies_to=BOARD, needs=Access.NONE, who=operator_only, when_muted=True,
)  # fmt: skip


def _release(board: BoardState, actor: Actor, command: Command, _payload: None) -> None:
    """Let a user's unlinked identities get another account, and a removed user's linked one too."""
    settings, user = board.settings, command.target
    kept = None if settings.users.is_banned(user) else settings.get(LINKED_IDENTITY, user)
    hashes = {hash_ for hash_, owner in settings.get_all(IDENTITY_OWNER).items() if owner == user}
    if kept:
        hashes.discard(kept.hash)
    if not hashes:
        raise Refusal(Code.FORBIDDEN, "qual", Reason.SSO_NOT_BLOCKED)
    for hash_ in sorted(hashes):
        settings.set(IDENTITY_OWNER, "", hash_, None)
    if not kept:
        unlink(settings, user)
    audit(settings, actor, IDENTITY_OWNER, "", ERASED_NAME if settings.users.is_erased(user) else user, None)


RELEASE_IDENTITY: Final[CommandRule[None]] = CommandRule(
    kind=63, payload=None, handler=_release, applies_to=BOARD, needs=Access.NONE, when_muted=True,
    who=lambda settings, actor, _command, _payload: has_admin_rights(settings, actor.user, actor.auth),
)  # fmt: skip
