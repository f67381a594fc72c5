"""Passwords, roles and other settings as users are told that they work (docs/reference/protocol.md): the model's own rules.

A setting is a value under (what, whose, which).  Time is that of the commands.
"""

from typing import Any, Final

import attrs

from bulletin.core.board.commands import Change, Command, Entrance, Kind, Proof, WebhookChange, secret_hash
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
"""Who changes what of a channel."""


def proof_of(command: Command) -> Proof:
    """How a command's name was proven when its server took it."""
    return Proof.TOKEN if isinstance(command.proof, bytes) else command.proof


@attrs.frozen
class Asker:
    """Who asks.

    :param user: as claimed, if it is not proven.
    """

    user: str
    proof: Proof

    @property
    def proven(self) -> bool:
        """Whether that is known."""
        return self.proof in (Proof.TOKEN, Proof.ADMINISTRATOR)


@attrs.define(eq=False)
class Accounts:
    """All settings."""

    values: dict[tuple[str, str, str], Any] = attrs.Factory(dict)

    def get(self, what: str, whose: str = "", which: str = "") -> Any:
        """A value, or None."""
        return self.values.get((what, whose, which))

    def of(self, what: str, whose: str = "") -> dict[str, Any]:
        """All values of a setting, by whom or what they are about."""
        return {key[2]: value for key, value in self.values.items() if key[:2] == (what, whose)}

    def _rank(self, asker: Asker, channel: str) -> int:
        if asker.proof is Proof.ADMINISTRATOR or (asker.proven and self.get("administrador", "", asker.user)):
            return OWNER
        return RANKS[self.get("papel", channel, asker.user)] if asker.proven else 0

    # What is refused

    def asker(self, command: Command) -> Asker:
        """Who asks; a token that has ended proves nothing."""
        token = command.proof
        if not isinstance(token, bytes) or self.get("ficha", command.user, token.hex()) is not None:
            return Asker(command.user, proof_of(command))
        is_webhook = (
            command.kind is Kind.PUBLISH and self.get("gancho", command.target, token.hex()) == command.user
        )
        return Asker(command.user, Proof.WEBHOOK if is_webhook else Proof.ENDED)

    def is_webhook_name(self, name: str) -> bool:
        """Whether a webhook posts under this name."""
        return any(key[0] == "gancho" and value == name for key, value in self.values.items())

    def is_legacy_token(self, user: str, token: str) -> bool:
        """Whether a user has this token, and it can only post as a webhook."""
        device: str = (self.get("ficha", user, token) or [""])[0]
        return device == "webhook"

    def _muted(self, user: str, channel: str, time: float) -> bool:
        return any((self.get("silenciado", where, user) or 0.0) > time for where in ("", channel))

    def writes(self, asker: Asker, command: Command) -> Code | None:
        """Why somebody may not write this, or use this name; None: they may."""
        if asker.proof is Proof.ADMINISTRATOR:
            return None
        free = not self.get("senha", asker.user) and self.get("politica") in (None, "aberto")
        if asker.proof is Proof.ENDED or (asker.proof is Proof.OPEN and not free):
            return Code.NOT_AUTHORIZED
        if asker.proof is Proof.OPEN and self.is_webhook_name(asker.user):
            return Code.NAME_IN_USE
        if command.kind in (Kind.LOGIN, Kind.SET, Kind.CANCEL_UPLOAD, Kind.WEBHOOK):
            return None
        channel = command.target if command.kind in (Kind.PUBLISH, Kind.AMEND, Kind.REACT) else ""
        if self._muted(asker.user, channel, command.time):
            return Code.MUTED
        outside = (
            self.get("privado", channel)
            and not self._rank(asker, channel)
            and asker.proof is not Proof.WEBHOOK
        )
        return Code.FORBIDDEN if outside or self.get("arquivado", channel) else None

    def writes_text(self, asker: Asker, channel: str, time: float) -> Code | None:
        """Why somebody may not write a topic or title that they may change otherwise; None: they may."""
        if asker.proof is not Proof.ADMINISTRATOR and self._muted(asker.user, channel, time):
            return Code.MUTED
        return (
            Code.FORBIDDEN
            if self.get("arquivado", channel) and self._rank(asker, channel) < MODERATOR
            else None
        )

    def manages_webhooks(self, asker: Asker, channel: str) -> bool:
        """Whether somebody may create, list and revoke the webhooks of a channel, or (without one) of the board."""
        is_common = (
            channel != ""
            and not self.get("privado", channel)
            and "dono" not in self.of("papel", channel).values()
        )
        return is_common or self._rank(asker, channel) == OWNER

    def change_webhook(self, asker: Asker, command: Command) -> Code | None:
        """Create or revoke a webhook, whose value here is its name; or say why not."""
        change, channel = WebhookChange.unpack(command.detail), command.target
        if not self.manages_webhooks(asker, channel):
            return Code.FORBIDDEN
        if change.name:
            refused = self.writes(asker, attrs.evolve(command, kind=Kind.PUBLISH))
            refused = refused or (Code.NAME_IN_USE if self.get("senha", change.name) else None)
            if refused is None:
                self.values["gancho", channel, change.id] = change.name
            return refused
        if self._rank(asker, channel) < OWNER and self._muted(asker.user, channel, command.time):
            return Code.MUTED
        key = "gancho", channel, change.id
        for what, user, token in self.values:
            if not channel and (what, token) == ("ficha", change.id) and self.is_legacy_token(user, token):
                key = what, user, token
        return Code.NO_SUCH_WEBHOOK if self.values.pop(key, None) is None else None

    def amends(self, asker: Asker, author: str, channel: str, text: str, *, owned: bool) -> bool:
        """Whether somebody may edit or delete a post.

        :param channel: empty for a private message.
        :param text: empty: it is deleted.
        :param owned: whether the post's secret came along.
        """
        own = asker.user == author and (asker.proof is Proof.TOKEN or owned)
        return own or (not text and channel != "" and self._rank(asker, channel) >= MODERATOR)

    def sets(self, asker: Asker, change: Change) -> bool:
        """Whether somebody may change a setting."""
        channel = change.whose
        if self._rank(asker, "") == OWNER:
            return True
        if change.what in ("lido", "ficha"):
            return asker.proven and asker.user == change.whose
        if change.what not in RANKS_NEEDED or not channel:
            return False
        if change.what == "topico" and "dono" not in self.of("papel", channel).values():
            return not self.get("privado", channel)
        rank = self._rank(asker, channel)
        if change.what == "silenciado" and rank == MODERATOR:
            return self._rank(Asker(change.which, Proof.TOKEN), channel) < OWNER
        leaves = change.what == "papel" and change.which == asker.user and change.value is None
        return rank >= RANKS_NEEDED[change.what] or (leaves and asker.proven)

    def reads_channel(self, reader: str, channel: str) -> bool:
        """Whether somebody may read a channel; ``reader`` is empty for who has proven no name."""
        if not reader and self.get("politica") == "convite":
            return False
        return not self.get("privado", channel) or self.get("papel", channel, reader) is not None

    def reads_inbox(self, reader: str, inbox: str) -> bool:
        """Whether somebody may read an inbox."""
        if not reader and self.get("politica") == "convite":
            return False
        return not self.get("senha", inbox) or reader == inbox

    # What changes

    def remove(self, channel: str) -> None:
        """A channel is deleted: nothing is settled of it any more, but that, and which posts are gone."""
        for what, whose, which in list(self.values):
            if whose == channel and what not in ("removido", "apagado_ate"):
                del self.values[what, whose, which]

    def enter(self, user: str, entrance: Entrance, time: float) -> bool:
        """Somebody logs in with a password that was checked; False: it is another one by now, or this new user was not invited."""
        verifier = self.get("senha", user)
        if entrance.known != (b"" if verifier is None else secret_hash(verifier)):
            return False
        if verifier is None and self.get("politica") == "convite" and entrance.invite != self.get("convite"):
            return False
        tokens = self.of("ficha", user)
        if entrance.verifier:
            self.values["senha", user, ""] = entrance.verifier
            ended = list(tokens)
        else:
            oldest_first = sorted(tokens, key=lambda token: (tokens[token][1], token))
            ended = oldest_first[: max(0, len(tokens) + 1 - TOKENS_MAX)]
        for token in ended:
            del self.values["ficha", user, token]
        self.values["ficha", user, entrance.token] = [entrance.device, time, entrance.until]
        return True

    def set(self, change: Change, time: float) -> None:
        """A setting has another value."""
        key = change.what, change.whose, change.which
        if change.value is None:
            self.values.pop(key, None)
            if change.what == "senha":
                for what, whose, which in list(self.values):
                    if (what in ("ficha", "lido") and whose == change.whose) or (
                        what in ("papel", "administrador") and which == change.whose
                    ):
                        del self.values[what, whose, which]
        elif change.what == "silenciado":
            for which, until in self.of(change.what, change.whose).items():
                if until <= time:
                    del self.values[change.what, change.whose, which]
            self.values[key] = time + change.value  # type: ignore[operator]
        else:
            self.values[key] = change.value
