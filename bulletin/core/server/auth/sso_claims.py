"""Reads an ID token's claims: how recent the login is, whether the person may join, and under which names."""

import re
import unicodedata
from collections.abc import Callable, Iterator
from itertools import chain, count, filterfalse
from typing import Final

from bulletin.core.board.access.identities import linked_identity
from bulletin.core.board.identity_provider import Provider, split_join_rule
from bulletin.core.board.mail_values import VERIFIED_BY_PROVIDER, MailConfig
from bulletin.core.board.model import StreamKind
from bulletin.core.board.settings import DISPLAY_NAME, IDENTITY_OWNER, LINKED_IDENTITY
from bulletin.core.board.state_machine import StateMachine
from bulletin.core.board.text import validation
from bulletin.core.errors import Code, Reason, Refusal
from bulletin.core.input_checks.chosen_text import check_name, is_board_voice
from bulletin.core.input_checks.email_addresses import normalize_address
from bulletin.core.limits import NAME_BYTES_MAX
from bulletin.core.operations.basics import Login
from bulletin.core.operations.settings import SetSetting
from bulletin.core.operations.table import check_new_names
from bulletin.core.server.auth.provider_keys import Claims
from bulletin.core.utf8 import decode_prefix

_NUMBERED_NAMES_MAX: Final = 50

_AUTHENTICATION_SECONDS_MAX: Final = 600
"""The time allowed for a second factor and a consent screen, between the password and the ID token."""


_PERSONAL_NUMBER: Final = re.compile(r"\d(?:[ ./-]?\d){7,}")
"""Matches eight or more digits, as in the tax number 123.456.789-09, with which many Brazilians log in."""


def flattened(claims: Claims, depth: int = 4) -> Claims:
    """Return the claims, with each nested one under its path, such as ``realm_access.roles``."""
    nested = {
        f"{outer}.{inner}": value
        for outer, members in claims.items()
        if depth and isinstance(members, dict)
        for inner, value in flattened(members, depth - 1).items()
    }
    return nested | dict(claims)  # A claim whose own name has dots wins.


def _values(claims: Claims, name: str) -> list[str]:
    """Return a claim's values as texts. An e-mail address counts only if the provider has verified it."""
    if name == "email" and _values(claims, "email_verified") != ["true"]:
        return []
    raw = claims.get(name)
    items = raw if isinstance(raw, list) else [raw]
    return [
        each if isinstance(each, str) else str(each).lower() for each in items if isinstance(each, str | int)
    ]


def _single_value(claims: Claims, name: str) -> str:
    values = _values(claims, name)
    return unicodedata.normalize("NFC", values[0]) if len(values) == 1 else ""


def check_fresh_login(claims: Claims) -> None:
    """Refuse an ID token whose provider reports that it did not authenticate the user for this login."""
    time = claims.get("auth_time")
    if isinstance(time, int | float) and time < claims["iat"] - _AUTHENTICATION_SECONDS_MAX:
        raise Refusal(
            Code.FORBIDDEN, "id_token", Reason.SSO_STALE_SESSION if time else Reason.SSO_NO_LOGIN_TIME
        )


def matches_join_rule(provider: Provider, claims: Claims) -> bool:
    name, wanted = split_join_rule(provider.join_rule)
    return any(value in wanted for value in _values(claims, name))


def _is_valid_name(name: str) -> bool:
    try:
        return check_name(validation.writable_name(name, "user"), "user") is None
    except Refusal:
        return False


def claimed_name(provider: Provider, claims: Claims) -> str:
    """Return the value of the name claim, or an empty string if that is no valid user name."""
    name = _single_value(claims, provider.name_claim) if provider.name_claim else ""
    return name if _is_valid_name(name) else ""


def claimed_address(config: MailConfig, claims: Claims) -> str:
    """Return the e-mail address if the operator trusts it, or an empty string. Entra never verifies one."""
    trusted, claim = config.sso_addresses.split(","), claims.get("email")
    if not isinstance(claim, str) or (address := normalize_address(claim)) is None:
        return ""
    is_verified = VERIFIED_BY_PROVIDER in trusted and _values(claims, "email")
    return address if is_verified or address.partition("@")[2] in trusted else ""


def claim_problems(provider: Provider, claims: Claims) -> Iterator[str]:
    """Yield why the configured claims are unusable, for the operator. Values are personal, and left out."""
    if missing := [name for name in provider.configured_claims if name not in claims]:
        yield f"lacks the claims {missing}"
    elif "email" in provider.configured_claims and not _values(claims, "email"):
        yield "has an unverified e-mail address"
    else:
        if provider.join_rule and not matches_join_rule(provider, claims):
            yield f"does not match {provider.join_rule!r} exactly"
        if provider.name_claim and not claimed_name(provider, claims):
            yield f"has no single valid name of at most {NAME_BYTES_MAX} bytes in {provider.name_claim!r}"


def _is_in_use(board: StateMachine, name: str) -> bool:
    settings = board.settings
    return (
        name in board.streams.by_name
        or settings.webhooks.has_name(name)
        or bool(settings.users.by_display_name(name))
    )


def _accounts_named(board: StateMachine, name: str) -> list[str]:
    """Return the accounts with this user name in any case, even erased ones."""
    spellings = name, board.similar_name(StreamKind.INBOX, name) or ""
    return [each for each in spellings if each.lower() == name.lower() and board.has_inbox(each)]


def colliding_account(board: StateMachine, claimed: str) -> str:
    """Return an existing account that may belong to the holder of a claimed name, or an empty string."""
    claims, settings = board.names.claimed, board.settings
    named = _accounts_named(board, claimed)
    unclaimed = [user for user in named if not (claims.name_of(user) or settings.bots.owner_of(user))]
    return next((user for user in claims.holders(claimed) + unclaimed if not _is_locked_out(board, user)), "")


def _is_locked_out(board: StateMachine, user: str) -> bool:
    """Return whether a removed user's identity is refused. Any other claim to the name is a namesake's."""
    settings = board.settings
    if settings.get(LINKED_IDENTITY, user) and not linked_identity(settings, user):
        return False  # The link is from an earlier provider, so the same person has another identity now.
    return settings.users.is_banned(user) and user in settings.get_all(IDENTITY_OWNER).values()


def fixed_user_name(board: StateMachine, claimed: str) -> str:
    """Return a new account's user name: the claimed name, with a number if a bot or the like has taken it.

    It may resemble others, as ``jsmith1`` does ``jsmithl``, because its holder has no choice.
    """
    names = chain([claimed], (_with_suffix(claimed, f"-{number}") for number in count(2)))
    unreserved = filterfalse(is_board_voice, names)
    return next(name for name in unreserved if not (_is_in_use(board, name) or _accounts_named(board, name)))


def _with_suffix(name: str, suffix: str) -> str:
    room = NAME_BYTES_MAX - len(suffix.encode(errors="replace"))
    return decode_prefix(name.encode(errors="replace"), room).rstrip() + suffix


def user_name_refusal(board: StateMachine, name: str) -> Refusal | None:
    """Return why a new account can't have a name that its holder has chosen, or None."""
    if _is_in_use(board, name):
        return Refusal(Code.NAME_IN_USE, "user")
    return check_new_names(board, Login(name, careful=True))


def display_name_refusal(board: StateMachine, user: str, name: str) -> Refusal | None:
    if board.settings.users.by_display_name(name):
        return Refusal(Code.NAME_IN_USE, "apelido")
    return check_new_names(board, SetSetting(user, DISPLAY_NAME, value=name))


def suggest_name(claims: Claims, refusal_of: Callable[[str], Refusal | None], login_name: str = "") -> str:
    """Return the person's name, for a namesake with their login name or a number; or an empty string."""
    preferred = _single_value(claims, "preferred_username")
    login_name = (login_name or ("" if _PERSONAL_NUMBER.search(preferred) else preferred)).partition("@")[0]
    name = " ".join(_single_value(claims, "name").split())
    if _PERSONAL_NUMBER.search(name):
        name = max(_PERSONAL_NUMBER.split(name), key=len).strip(" :-()")
    name = name or login_name
    suffixes = ["", f" ({login_name})"] if login_name not in ("", name) else [""]
    suffixes += [f" {number}" for number in range(2, _NUMBERED_NAMES_MAX)]
    for suffix in suffixes if name else ():
        candidate = _with_suffix(name, suffix)
        if _is_valid_name(candidate) and refusal_of(candidate) is None:
            return candidate
    return ""
