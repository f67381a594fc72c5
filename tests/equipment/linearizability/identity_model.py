"""The model's rules for single sign-on, written from the protocol documentation.

A run is too short for a login or a used nonce to expire.
"""

import attrs

from bulletin.core.board.commands import AuthMethod, Command
from bulletin.core.board.handlers.accounts import LinkChange, NewToken
from bulletin.core.board.handlers.sso import IdentityLogin, ProviderChange, TerminalToken
from bulletin.core.errors import Code
from tests.equipment.linearizability.account_model import Accounts, Requester
from tests.equipment.linearizability.command_kinds import CommandKind


@attrs.define(eq=False)
class Identities:
    """The provider, the linked identities, and the tokens for terminals."""

    accounts: Accounts
    label: str = ""
    is_required: bool = False
    _namespace: str = ""
    _fixes_names: bool = False
    _linked: dict[str, tuple[str, str]] = attrs.Factory(dict)
    """The namespace and the identity of each linked user."""
    _last_user: dict[str, str] = attrs.Factory(dict)
    _nonces: set[str] = attrs.Factory(set)
    _terminal_tokens: dict[tuple[str, str], str] = attrs.Factory(dict)
    """By user and issuing token."""

    def forbids_policy(self, policy: object) -> bool:
        return (self.is_required or self._fixes_names) and policy in (None, "aberto")

    def forbids_password(self, user: str, login: NewToken) -> bool:
        is_new = not (login.link or self.accounts.get("senha", user))
        return user not in self.accounts.administrators and (
            self.is_required or (self._fixes_names and is_new)
        )

    def forbids_link(self, requester: Requester, command: Command) -> bool:
        change = LinkChange.unpack(command.payload)
        is_own_reset = (change.kind, change.user) == ("reset", command.user)
        return bool(self._namespace) and is_own_reset and requester.auth is not AuthMethod.ADMINISTRATOR

    def unlink(self, user: str) -> None:
        self._linked.pop(user, None)

    def drop_orphans(self) -> None:
        """Drop the links of freed names, and the terminal tokens of ended logins."""
        self._linked = {user: link for user, link in self._linked.items() if self.accounts.get("senha", user)}
        for user, parent in list(self._terminal_tokens):
            if not self.accounts.get("ficha", user, parent):
                self.accounts.values.pop(("ficha", user, self._terminal_tokens.pop((user, parent))), None)

    def log_in(self, command: Command, *, exists: bool) -> Code | None:
        """Apply a login whose ID token the server has verified. Return the refusal's code, or None."""
        accounts, user, login = self.accounts, command.user, IdentityLogin.unpack(command.payload)
        new_token, identity = NewToken.unpack(login.new_token), (login.namespace, login.identity)
        holder = next((name for name, each in self._linked.items() if each == identity), None)
        if login.namespace != self._namespace or holder not in (None, user):
            return Code.FORBIDDEN
        if accounts.get("banido", "", self._last_user.get(login.identity, "")):
            return Code.USER_REMOVED
        if login.nonce in self._nonces:
            return None if holder and accounts.get("ficha", user, new_token.token) else Code.FORBIDDEN
        if self._last_user.get(login.identity, user) != user and not new_token.link:
            return Code.FORBIDDEN
        has_other_identity = user in self._linked and self._linked[user][0] == self._namespace
        if exists and not (holder or new_token.link or (login.has_password and not has_other_identity)):
            return Code.FORBIDDEN
        if refused := accounts.apply_login(user, new_token, command.time, is_admitted=login.is_admitted):
            return refused
        self._nonces.add(login.nonce)
        self._linked[user], self._last_user[login.identity] = identity, user
        accounts.values.pop(("ficha", user, login.replaces), None)
        return None

    def apply(self, requester: Requester, command: Command) -> Code | None:
        """Apply one of the other commands of single sign-on. Return the refusal's code, or None."""
        if command.kind == CommandKind.TERMINAL_TOKEN:
            return self._issue_terminal_token(command)
        if command.kind == CommandKind.SET_PROVIDER:
            return (
                self._set_provider(command) if requester.auth is AuthMethod.ADMINISTRATOR else Code.FORBIDDEN
            )
        user = command.target
        kept = "" if self.accounts.get("banido", "", user) else self._linked.get(user, ("", ""))[1]
        released = {identity for identity, name in self._last_user.items() if name == user} - {kept}
        if not (released and self.accounts.moderates(requester, "")):
            return Code.FORBIDDEN
        for identity in released:
            del self._last_user[identity]
        if not kept:
            self.unlink(user)
        return None

    def _set_provider(self, command: Command) -> Code | None:
        change = ProviderChange.unpack(command.payload)
        issuer, _, label, _, _, name_claim, _, namespace = change.fields or [""] * 8
        is_required = bool(issuer and change.is_required)
        if (is_required or name_claim) and self.accounts.get("politica") in (None, "aberto"):
            return Code.FORBIDDEN
        self._namespace, self.label = namespace or issuer, label
        self.is_required, self._fixes_names = is_required, bool(name_claim)
        return None

    def _issue_terminal_token(self, command: Command) -> Code | None:
        if not isinstance(command.auth, bytes):
            return Code.NOT_AUTHORIZED
        values, user, parent = self.accounts.values, command.user, command.auth.hex()
        token = TerminalToken.unpack(command.payload).id
        if parent in self._terminal_tokens.values():
            return Code.FORBIDDEN
        values.pop(("ficha", user, self._terminal_tokens.get((user, parent), "")), None)
        values["ficha", user, token] = ["terminal", *values["ficha", user, parent][1:]]
        self._terminal_tokens[user, parent] = token
        return None
