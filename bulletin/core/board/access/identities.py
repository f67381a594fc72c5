"""The links between accounts and identities at the OpenID Connect provider, and what the provider forbids.

An identity is stored only as a hash of its issuer and subject. `LINKED_IDENTITY` is the link itself.
`IDENTITY_OWNER` finds an identity's latest account, and outlasts the link, so that neither unlinking nor an
erasure lets a removed person return.
"""

from typing import Final, NamedTuple

from bulletin.core.board.commands import secret_hash
from bulletin.core.board.identity_provider import Provider
from bulletin.core.board.settings import IDENTITY_OWNER, LINKED_IDENTITY, OPEN, PASSWORD, TERMINAL_TOKEN
from bulletin.core.board.settings_store import SettingsStore
from bulletin.core.errors import Code, Reason, Refusal

UNUSABLE_VERIFIER_PREFIX: Final = b"\0"
"""Begins the verifier of an account that the provider created. No password has this version byte."""


class LinkedIdentity(NamedTuple):
    """An account's identity.

    :param name_claim: the claim that equalled the user name at the latest login, or empty.
    """

    hash: str
    issuer: str
    linked_at: float
    name_claim: str


def identity_hash(issuer: str, subject: str) -> str:
    return secret_hash(f"{issuer}\n{subject}".encode(errors="surrogatepass")).hex()


def linked_identity(settings: SettingsStore, user: str) -> LinkedIdentity | None:
    """Return a user's identity at the current provider, or None."""
    stored, provider = settings.get(LINKED_IDENTITY, user), settings.provider
    identity = None if stored is None else LinkedIdentity(*stored)
    return identity if identity and provider and identity.issuer == provider.issuer else None


def account_of_identity(settings: SettingsStore, hash_: str) -> str:
    """Return the account that an identity logs in to, or an empty string.

    :raises Refusal: its latest account was removed from the board.
    """
    user: str = settings.get(IDENTITY_OWNER, "", hash_) or ""
    if settings.is_banned(user):
        raise Refusal(Code.USER_REMOVED, "user")
    identity = linked_identity(settings, user)
    return user if identity is not None and identity.hash == hash_ else ""


def unlink(settings: SettingsStore, user: str) -> None:
    if settings.get(LINKED_IDENTITY, user) is not None:
        settings.set(LINKED_IDENTITY, user, "", None)


def has_usable_password(settings: SettingsStore, user: str) -> bool:
    verifier = settings.get(PASSWORD, user)
    return verifier is not None and not verifier.startswith(UNUSABLE_VERIFIER_PREFIX)


def is_terminal_token(settings: SettingsStore, user: str, token: str) -> bool:
    return token in settings.get_all(TERMINAL_TOKEN, user).values()


def provider_fixes_names(settings: SettingsStore) -> bool:
    return settings.provider is not None and bool(settings.provider.name_claim)


def is_unverified_name(settings: SettingsStore, user: str) -> bool:
    """Return whether the provider fixes user names, but has not confirmed this one.

    A link alone is not enough: somebody may have taken another's name early, and linked their own identity.
    """
    provider, identity = settings.provider, linked_identity(settings, user)
    if provider is None or not provider.name_claim:
        return False
    return identity is None or identity.name_claim != provider.name_claim


def check_password_login(settings: SettingsStore, user: str, *, is_reset: bool) -> None:
    """Refuse a password login, or a new password, where only the provider may let the user in."""
    provider = settings.provider
    if provider is None or settings.is_administrator(user):
        return
    if provider.required_since or (provider.name_claim and not (is_reset or settings.has_password(user))):
        raise Refusal(Code.FORBIDDEN, "senha", Reason.SSO_REQUIRED)


def check_access_policy(provider: Provider | None, policy: object) -> None:
    """Refuse the open policy, under which any post registers a name, if only the provider may do that."""
    if provider is not None and provider.creates_all_accounts and policy in (OPEN, None):
        raise Refusal(Code.FORBIDDEN, "politica", Reason.SSO_OPEN_POLICY)
