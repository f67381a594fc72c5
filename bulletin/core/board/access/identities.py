"""The links between accounts and identities at the OpenID Connect provider, and what the provider forbids.

An identity is stored only as a hash of its namespace and subject. `LINKED_IDENTITY` is the link itself.
`IDENTITY_OWNER` finds an identity's latest account, and outlasts the link, so that neither unlinking nor an
erasure lets somebody escape a mute or a removal with another account.
"""

from typing import Final

from bulletin.core.board.board_settings import BoardSettings
from bulletin.core.board.commands import secret_hash
from bulletin.core.board.identity_provider import LinkedIdentity, Provider
from bulletin.core.board.settings import (
    EMAIL,
    IDENTITY_OWNER,
    LINKED_IDENTITY,
    OPEN,
    PASSWORD,
    TERMINAL_TOKEN,
)
from bulletin.core.errors import Code, Reason, Refusal

UNUSABLE_VERIFIER_PREFIX: Final = b"\0"
"""Begins the verifier of an account that the provider created. No password has this version byte."""


def identity_hash(provider: Provider, subject: str) -> str:
    return secret_hash(f"{provider.identity_namespace}\n{subject}".encode(errors="surrogatepass")).hex()


def linked_identity(settings: BoardSettings, user: str) -> LinkedIdentity | None:
    """Return a user's identity at the current provider. One at an earlier provider stays stored."""
    identity, provider = settings.get(LINKED_IDENTITY, user), settings.logins.provider
    return identity if identity and provider and identity.namespace == provider.identity_namespace else None


def latest_account(settings: BoardSettings, hash_: str) -> str:
    """Return the account to which an identity is or was linked, unless it has been released."""
    return settings.get(IDENTITY_OWNER, "", hash_) or ""


def account_of_identity(settings: BoardSettings, hash_: str) -> str:
    """Return the account that an identity logs in to, or an empty string.

    :raises Refusal: its latest account was removed from the board.
    """
    user = latest_account(settings, hash_)
    if settings.users.is_banned(user):
        raise Refusal(Code.USER_REMOVED, "user")
    identity = linked_identity(settings, user)
    return user if identity is not None and identity.hash == hash_ else ""


def unlink(settings: BoardSettings, user: str) -> None:
    """Remove a user's link, and stop mailing the address that it supplied: it may be an intruder's."""
    settings.discard(LINKED_IDENTITY, user)
    email = settings.mail.email_of(user)
    # An unsubscribed record stays, or the next single sign-on would subscribe the user again.
    if email.summaries and not email.is_confirmed:
        settings.set(EMAIL, user, "", None)


def revoke_id_tokens(settings: BoardSettings, user: str, time: float) -> None:
    """Refuse the ID tokens issued so far, which an intruder could keep in reserve for a new login."""
    if identity := linked_identity(settings, user):
        settings.set(LINKED_IDENTITY, user, "", identity._replace(revoked_at=time))


def is_sso_required(settings: BoardSettings, user: str) -> bool:
    provider = settings.logins.provider
    return bool(provider and provider.required_since) and not settings.users.is_administrator(user)


def is_sso_only(settings: BoardSettings, user: str) -> bool:
    """Return whether an account is protected as if it had a password, but only the provider opens it."""
    verifier = settings.get(PASSWORD, user)
    return verifier is not None and verifier.startswith(UNUSABLE_VERIFIER_PREFIX)


def can_log_in_with_password(settings: BoardSettings, user: str) -> bool:
    is_usable = settings.users.has_password(user) and not is_sso_only(settings, user)
    return is_usable and not is_sso_required(settings, user)


def is_terminal_token(settings: BoardSettings, user: str, token: str) -> bool:
    return token in settings.get_all(TERMINAL_TOKEN, user).values()


def check_password_login(settings: BoardSettings, user: str, *, is_reset: bool) -> None:
    """Refuse a password login, or a new password, where only the provider may let the user in."""
    provider = settings.logins.provider
    if provider is None:
        return
    is_new = not (is_reset or settings.users.has_password(user) or settings.users.is_administrator(user))
    if is_sso_required(settings, user) or (provider.name_claim and is_new):
        raise Refusal(Code.FORBIDDEN, "senha", Reason.SSO_REQUIRED)


def check_access_policy(provider: Provider | None, policy: object) -> None:
    """Refuse the open policy, under which any post registers a name, if only the provider may do that."""
    if provider is not None and provider.creates_all_accounts and policy in (OPEN, None):
        raise Refusal(Code.FORBIDDEN, "politica", Reason.SSO_OPEN_POLICY)
