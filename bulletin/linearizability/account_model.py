"""The model's own rules for passwords, roles and other settings, written from the protocol documentation.

Each setting is stored under the key ``(setting, subject, which)``. All times come from the commands.
"""

from typing import Any, Final

import attrs

from bulletin.core.board.commands import (
    AuthMethod,
    Command,
    CommandKind,
    NewToken,
    SettingChange,
    WebhookChange,
    secret_hash,
)
from bulletin.core.errors import Code

TOKENS_MAX: Final = 32
RANKS: Final = {None: 0, "membro": 1, "moderador": 2, "dono": 3}
MODERATOR, OWNER = 2, 3

RANKS_NEEDED: Final = {
    "topico": MODERATOR,
    "silenciado": MODERATOR,
    "papel": OWNER,
    "privado": OWNER,
    "guardar_posts": OWNER,
    "titulo": OWNER,
    "arquivado": OWNER,
    "removido": OWNER,
}
"""The minimum rank needed to change each channel setting."""


def auth_method_of(command: Command) -> AuthMethod:
    """Return how a command's user was authenticated when the server accepted it."""
    return AuthMethod.TOKEN if isinstance(command.auth, bytes) else command.auth


@attrs.frozen
class Requester:
    """The user on whose behalf a request is made.

    :param user: the user's name, which is only a claim unless it is authenticated.
    """

    user: str
    auth: AuthMethod

    @property
    def is_authenticated(self) -> bool:
        return self.auth in (AuthMethod.TOKEN, AuthMethod.ADMINISTRATOR)


@attrs.define(eq=False)
class Accounts:
    """The model of all settings, and the permission checks that depend on them."""

    values: dict[tuple[str, str, str], Any] = attrs.Factory(dict)

    def get(self, setting: str, subject: str = "", which: str = "") -> Any:
        """Return the value stored under ``(setting, subject, which)``, or None if it is not set."""
        return self.values.get((setting, subject, which))

    def of(self, setting: str, subject: str = "") -> dict[str, Any]:
        """Return ``{which: value}`` for all values stored under a key ``(setting, subject, which)``."""
        return {key[2]: value for key, value in self.values.items() if key[:2] == (setting, subject)}

    def _rank(self, requester: Requester, channel: str) -> int:
        if requester.auth is AuthMethod.ADMINISTRATOR or (
            requester.is_authenticated and self.get("administrador", "", requester.user)
        ):
            return OWNER
        return RANKS[self.get("papel", channel, requester.user)] if requester.is_authenticated else 0

    # Permission checks

    def requester_of(self, command: Command) -> Requester:
        """Return a command's requester. An expired or revoked token does not authenticate."""
        token = command.auth
        if not isinstance(token, bytes) or self.get("ficha", command.user, token.hex()) is not None:
            return Requester(command.user, auth_method_of(command))
        is_webhook = (
            command.kind is CommandKind.PUBLISH
            and self.get("gancho", command.target, token.hex()) == command.user
        )
        return Requester(command.user, AuthMethod.WEBHOOK if is_webhook else AuthMethod.INVALID_TOKEN)

    def is_webhook_name(self, name: str) -> bool:
        """Return whether a webhook posts under this name."""
        return any(key[0] == "gancho" and value == name for key, value in self.values.items())

    def is_legacy_token(self, user: str, token: str) -> bool:
        """Return whether a user's token is a legacy webhook token: one issued to the device name ``webhook``.

        Such a token can only post.
        """
        device: str = (self.get("ficha", user, token) or [""])[0]
        return device == "webhook"

    def _muted(self, user: str, channel: str, time: float) -> bool:
        return any((self.get("silenciado", where, user) or 0.0) > time for where in ("", channel))

    def write_refusal(self, requester: Requester, command: Command) -> Code | None:
        """Return the error code with which a write must be refused, or None if the requester may make it.

        This checks whether the requester may write under their user name, for example that they are
        authenticated and not muted.
        """
        if requester.auth is AuthMethod.ADMINISTRATOR:
            return None
        is_open = not self.get("senha", requester.user) and self.get("politica") in (None, "aberto")
        if requester.auth is AuthMethod.INVALID_TOKEN or (
            requester.auth is AuthMethod.UNAUTHENTICATED and not is_open
        ):
            return Code.NOT_AUTHORIZED
        if requester.auth is AuthMethod.UNAUTHENTICATED and self.is_webhook_name(requester.user):
            return Code.NAME_IN_USE
        if command.kind in (
            CommandKind.LOGIN,
            CommandKind.SET,
            CommandKind.CANCEL_UPLOAD,
            CommandKind.WEBHOOK,
        ):
            return None
        channel = (
            command.target
            if command.kind in (CommandKind.PUBLISH, CommandKind.EDIT, CommandKind.REACT)
            else ""
        )
        if self._muted(requester.user, channel, command.time):
            return Code.MUTED
        outside = (
            self.get("privado", channel)
            and not self._rank(requester, channel)
            and requester.auth is not AuthMethod.WEBHOOK
        )
        return Code.FORBIDDEN if outside or self.get("arquivado", channel) else None

    def text_refusal(self, requester: Requester, channel: str, time: float) -> Code | None:
        """Return the error code that bars the requester from setting a topic or title, or None if there is none.

        Only two things are checked: whether the requester is muted, and whether the channel is archived.
        """
        if requester.auth is not AuthMethod.ADMINISTRATOR and self._muted(requester.user, channel, time):
            return Code.MUTED
        return (
            Code.FORBIDDEN
            if self.get("arquivado", channel) and self._rank(requester, channel) < MODERATOR
            else None
        )

    def can_manage_webhooks(self, requester: Requester, channel: str) -> bool:
        """Return whether the requester may manage a channel's webhooks. An empty ``channel`` means the board."""
        is_common = (
            channel != ""
            and not self.get("privado", channel)
            and "dono" not in self.of("papel", channel).values()
        )
        return is_common or self._rank(requester, channel) == OWNER

    def change_webhook(self, requester: Requester, command: Command) -> Code | None:
        """Create or revoke a webhook in the model. Return None on success, or the error code of the refusal.

        A webhook is stored as a setting whose value is the webhook's name.
        """
        change, channel = WebhookChange.unpack(command.payload), command.target
        if not self.can_manage_webhooks(requester, channel):
            return Code.FORBIDDEN
        if change.name:
            refused = self.write_refusal(requester, attrs.evolve(command, kind=CommandKind.PUBLISH))
            refused = refused or (Code.NAME_IN_USE if self.get("senha", change.name) else None)
            if refused is None:
                self.values["gancho", channel, change.id] = change.name
            return refused
        if self._rank(requester, channel) < OWNER and self._muted(requester.user, channel, command.time):
            return Code.MUTED
        key = "gancho", channel, change.id
        for setting, user, token in self.values:
            if not channel and (setting, token) == ("ficha", change.id) and self.is_legacy_token(user, token):
                key = setting, user, token
        return Code.NO_SUCH_WEBHOOK if self.values.pop(key, None) is None else None

    def can_edit_or_delete(
        self, requester: Requester, author: str, channel: str, text: str, *, owned: bool
    ) -> bool:
        """Return whether the requester may edit or delete a post.

        :param channel: empty for a private message.
        :param text: the new text, or an empty string for a deletion.
        :param owned: whether the request carried the post's secret.
        """
        own = requester.user == author and (requester.auth is AuthMethod.TOKEN or owned)
        return own or (not text and channel != "" and self._rank(requester, channel) >= MODERATOR)

    def can_set(self, requester: Requester, change: SettingChange) -> bool:
        """Return whether the requester may change a setting."""
        channel = change.subject
        if self._rank(requester, "") == OWNER:
            return True
        if change.setting in ("lido", "ficha"):
            return requester.is_authenticated and requester.user == change.subject
        if change.setting not in RANKS_NEEDED or not channel:
            return False
        if change.setting == "topico" and "dono" not in self.of("papel", channel).values():
            return not self.get("privado", channel)
        rank = self._rank(requester, channel)
        if change.setting == "silenciado" and rank == MODERATOR:
            return self._rank(Requester(change.which, AuthMethod.TOKEN), channel) < OWNER
        leaves = change.setting == "papel" and change.which == requester.user and change.value is None
        return rank >= RANKS_NEEDED[change.setting] or (leaves and requester.is_authenticated)

    def can_read_channel(self, reader: str, channel: str) -> bool:
        """Return whether a user may read a channel. ``reader`` is empty for an unauthenticated request."""
        if not reader and self.get("politica") == "convite":
            return False
        return not self.get("privado", channel) or self.get("papel", channel, reader) is not None

    def can_read_inbox(self, reader: str, inbox: str) -> bool:
        """Return whether a user may read an inbox."""
        if not reader and self.get("politica") == "convite":
            return False
        return not self.get("senha", inbox) or reader == inbox

    # State changes

    def remove_channel(self, channel: str) -> None:
        """Drop a deleted channel's settings, except those that record its deletion and which posts were removed."""
        for setting, subject, which in list(self.values):
            if subject == channel and setting not in ("removido", "apagado_ate"):
                del self.values[setting, subject, which]

    def apply_login(self, user: str, new_token: NewToken, time: float) -> bool:
        """Apply a password login that the server has verified.

        Return False if the password has changed since, or if a new user lacks a required invitation.
        """
        verifier = self.get("senha", user)
        if new_token.checked_verifier_hash != (b"" if verifier is None else secret_hash(verifier)):
            return False
        if verifier is None and self.get("politica") == "convite" and new_token.invite != self.get("convite"):
            return False
        tokens = self.of("ficha", user)
        if new_token.verifier:
            self.values["senha", user, ""] = new_token.verifier
            revoked = list(tokens)
        else:
            oldest_first = sorted(tokens, key=lambda token: (tokens[token][1], token))
            revoked = oldest_first[: max(0, len(tokens) + 1 - TOKENS_MAX)]
        for token in revoked:
            del self.values["ficha", user, token]
        self.values["ficha", user, new_token.token] = [new_token.device, time, new_token.expires_at]
        return True

    def set(self, change: SettingChange, time: float) -> None:
        """Apply a change of a setting."""
        key = change.setting, change.subject, change.which
        if change.value is None:
            self.values.pop(key, None)
            if change.setting == "senha":
                for setting, subject, which in list(self.values):
                    if (setting in ("ficha", "lido") and subject == change.subject) or (
                        setting in ("papel", "administrador") and which == change.subject
                    ):
                        del self.values[setting, subject, which]
        elif change.setting == "silenciado":
            for which, until in self.of(change.setting, change.subject).items():
                if until <= time:
                    del self.values[change.setting, change.subject, which]
            self.values[key] = time + change.value  # type: ignore[operator]
        else:
            self.values[key] = change.value
