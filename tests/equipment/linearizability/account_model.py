"""The model's own rules for passwords, roles and other settings, written from the protocol documentation.

Each setting is stored under the key ``(setting, subject, which)``. All times come from the commands.
"""

from collections.abc import Set as AbstractSet
from typing import Any, Final

import attrs

from bulletin.core.board.change_rules import SettingChange
from bulletin.core.board.commands import AuthMethod, Command, Findings, secret_hash
from bulletin.core.board.gates import Gate
from bulletin.core.board.handlers.accounts import LinkChange, NewToken
from bulletin.core.board.handlers.marks import Pin, Reaction
from bulletin.core.board.handlers.posts import PostEdit
from bulletin.core.board.handlers.reports import ReportedPost
from bulletin.core.board.handlers.webhooks import WebhookChange
from bulletin.core.errors import Code
from tests.equipment.linearizability.command_kinds import CommandKind
from tests.equipment.linearizability.link_model import Links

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
    "espaco": OWNER,
    "arquivado": OWNER,
    "removido": OWNER,
    "anuncios": OWNER,
    "fios": OWNER,
    "anonimas": OWNER,
    "mencao_todos": OWNER,
    "aprovado": RANKS["membro"],
}
"""The minimum rank needed to change each channel setting."""

PREFERENCES: Final = ("avisos", "conversa_silenciada", "sossego", "pausa")
"""The settings about notifications, which need no password."""

OWN_SETTINGS: Final = ("lido", "ficha", "apelido", "push", "bloqueado", *PREFERENCES)
"""The settings that belong to the user who changes them."""

USER_SETTINGS: Final = ("senha", "convida", "visitante", "visitante_ate")
"""The settings of a user that an administrator changes."""

_CHANNEL_WRITES: Final = (
    CommandKind.PUBLISH,
    CommandKind.EDIT,
    CommandKind.REACT,
    CommandKind.PIN,
    CommandKind.RESOLVE,
    CommandKind.ACCEPT,
    CommandKind.KEEP_WAITING,
    CommandKind.ASK_ANONYMOUSLY,
    CommandKind.VOTE,
    CommandKind.CLOSE_POLL,
)

_ABOUT_MESSAGES: Final[dict[int, type[PostEdit | Reaction | ReportedPost]]] = {
    CommandKind.EDIT: PostEdit,
    CommandKind.REACT: Reaction,
    CommandKind.REPORT: ReportedPost,
}


def auth_method_of(command: Command) -> AuthMethod:
    """Return how a command's user was authenticated when the server accepted it."""
    return AuthMethod.TOKEN if isinstance(command.auth, bytes) else command.auth


def _is_in_inbox(command: Command) -> bool:
    """Return whether a command applies to a private message."""
    payload = _ABOUT_MESSAGES.get(command.kind)
    return payload is not None and payload.unpack(command.payload).inbox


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
    links: Links = attrs.Factory(Links)
    _webhook_creators: dict[tuple[str, str], str] = attrs.Factory(dict)
    """By channel and id."""

    def get(self, setting: str, subject: str = "", which: str = "") -> Any:
        """Return the value stored under ``(setting, subject, which)``, or None if it is not set."""
        if setting == "papel" and self.is_hidden(subject):
            return None
        inherited = self.values.get((setting, self._source(setting, subject), which))
        return inherited or self.values.get((setting, subject, which))

    def is_hidden(self, channel: str) -> bool:
        """Return whether a channel is in the trash or being deleted, and so has no members."""
        marks = ("lixeira", channel), ("lixeira", self._source("papel", channel)), ("apagando", channel)
        return any((*mark, "") in self.values for mark in marks)

    def stored_role(self, channel: str, user: str) -> str | None:
        """Return a user's role, even in a hidden channel."""
        return self.values.get(("papel", self._source("papel", channel), user))

    def _source(self, setting: str, subject: str) -> str:
        """Return the space from which a channel inherits a setting, or else the subject itself."""
        is_shared = setting in ("papel", "silenciado", "arquivado")
        return self.values.get(("espaco", subject, ""), subject) if is_shared else subject

    def space_of_link(self, id_: str, time: float = 0.0) -> str:
        """Return the space that a valid join link joins, or an empty string."""
        spaces = (
            key[1]
            for key, creator in self.values.items()
            if key[::2] == ("link_espaco", id_)
            and (self.is_teacher(creator) or not self.restricts_contact)
            and not self.has_ended(creator, time)
        )
        return next((space for space in spaces if not self.get("arquivado", space)), "")

    def of(self, setting: str, subject: str = "") -> dict[str, Any]:
        """Return ``{which: value}`` for all values stored under a key ``(setting, subject, which)``."""
        if setting == "papel" and self.is_hidden(subject):
            return {}
        subject = self._source(setting, subject)
        return {key[2]: value for key, value in self.values.items() if key[:2] == (setting, subject)}

    @property
    def administrators(self) -> set[str]:
        return set(self.of("administrador"))

    @property
    def restricts_contact(self) -> bool:
        return self.get("contato") not in (None, "todos")

    def is_teacher(self, user: str) -> bool:
        """Return whether a user is a teacher, or the operator, whose name is empty."""
        return user == "" or bool(self.get("convida", user) or self.get("administrador", "", user))

    def is_guest(self, user: str) -> bool:
        return bool(self.get("visitante", user)) and self.get("politica") == "convite"

    def has_ended(self, user: str, time: float) -> bool:
        return bool(0 < (self.get("visitante_ate", user) or 0) <= time)

    def sees(self, user: str, other: str) -> bool:
        """Return whether a user may know of another: a guest only of administrators and fellow readers."""
        if not self.is_guest(user) or other in (user, *self.administrators):
            return True
        channels = (key[1] for key in self.values if key[::2] == ("papel", user) and self.get(*key))
        return any(self.can_read_channel(other, channel) for channel in channels)

    def webhook_creator(self, command: Command) -> str:
        """Return the creator of the webhook that has sent a command, or an empty string."""
        key = command.auth.hex() if isinstance(command.auth, bytes) else ""
        return self._webhook_creators.get((command.target, key), "")

    def _rank(self, requester: Requester, channel: str) -> int:
        is_administrator = requester.auth is AuthMethod.ADMINISTRATOR or (
            requester.is_authenticated and self.get("administrador", "", requester.user)
        )
        if is_administrator and not self.get("grupo", channel):
            return OWNER
        return RANKS[self.get("papel", channel, requester.user)] if requester.is_authenticated else 0

    # Permission checks

    def moderates(self, requester: Requester, channel: str) -> bool:
        """Return whether the requester moderates a channel or, if that is empty, administers the board."""
        return self._rank(requester, channel) >= MODERATOR

    def requester_of(self, command: Command) -> Requester:
        """Return a command's requester. An expired or revoked token does not authenticate."""
        token = command.auth
        if not isinstance(token, bytes) or self.get("ficha", command.user, token.hex()) is not None:
            return Requester(command.user, auth_method_of(command))
        is_webhook = (
            command.kind == CommandKind.PUBLISH
            and self.get("gancho", command.target, token.hex()) == command.user
        )
        return Requester(command.user, AuthMethod.WEBHOOK if is_webhook else AuthMethod.INVALID_TOKEN)

    def is_webhook_name(self, name: str) -> bool:
        """Return whether a webhook posts under this name."""
        return any(key[0] == "gancho" and value == name for key, value in self.values.items())

    def is_barred_by_mute(self, user: str, channel: str, time: float) -> bool:
        return self._muted(user, channel, time) and user not in self.administrators

    def is_legacy_token(self, user: str, token: str) -> bool:
        """Return whether a user's token is a legacy webhook token: one issued to the device name ``webhook``.

        Such a token can only post.
        """
        device: str = (self.get("ficha", user, token) or [""])[0]
        return device == "webhook"

    def _muted(self, user: str, channel: str, time: float) -> bool:
        return any((self.get("silenciado", where, user) or 0.0) > time for where in ("", channel))

    def write_refusal(
        self, requester: Requester, command: Command, *, reviews_post: bool = False
    ) -> Code | None:
        """Return the error code with which a write must be refused, or None if the requester may make it.

        This checks whether the requester may write under their user name, for example that they are
        authenticated and not muted.

        :param reviews_post: whether the requester reviews a report of the post whose asker they look up.
            They then need no access to its channel.
        """
        if requester.auth is AuthMethod.ADMINISTRATOR:
            return None
        if self.get("banido", "", requester.user):
            return Code.USER_REMOVED
        is_open = not self.get("senha", requester.user) and self.get("politica") in (None, "aberto")
        has_ended = requester.auth is AuthMethod.TOKEN and self.has_ended(requester.user, command.time)
        if (
            has_ended
            or requester.auth is AuthMethod.INVALID_TOKEN
            or (requester.auth is AuthMethod.UNAUTHENTICATED and not is_open)
        ):
            return Code.NOT_AUTHORIZED
        if requester.auth is AuthMethod.UNAUTHENTICATED and self.is_webhook_name(requester.user):
            return Code.NAME_IN_USE
        if command.kind in (
            CommandKind.LOGIN,
            CommandKind.TERMINAL_TOKEN,
            CommandKind.SET_PROVIDER,
            CommandKind.RELEASE_IDENTITY,
            CommandKind.SET,
            CommandKind.CANCEL_UPLOAD,
            CommandKind.WEBHOOK,
            CommandKind.LINK,
            CommandKind.JOIN_LINK,
            CommandKind.JOIN_SPACE,
            CommandKind.DELETE_RECENT,
            CommandKind.CLOSE_REPORT,
            CommandKind.TRASH,
            CommandKind.RESTORE,
            CommandKind.DELETE_TRASHED,
            CommandKind.SCHEDULE,
            CommandKind.RESCHEDULE,
            CommandKind.UNSCHEDULE,
            CommandKind.SEND_SCHEDULED,
        ):
            return None
        reveals = command.kind == CommandKind.REVEAL_ASKER
        if reveals and self._muted(requester.user, command.target, command.time):
            return Code.MUTED if self._muted(requester.user, "", command.time) else Code.FORBIDDEN
        if reveals or command.kind in (CommandKind.FOLLOW, CommandKind.MARK_THREAD, CommandKind.REPORT):
            reader = requester.user if requester.is_authenticated else ""
            is_readable = _is_in_inbox(command) or self.can_read_channel(reader, command.target)
            return None if is_readable or (reveals and reviews_post) else Code.FORBIDDEN
        return self._channel_refusal(requester, command)

    def _channel_refusal(self, requester: Requester, command: Command) -> Code | None:
        """Return the error code for a requester who is muted, or may not write in the command's channel, or None."""
        channel = command.target if command.kind in _CHANNEL_WRITES else ""
        if self._muted(requester.user, channel, command.time):
            return Code.MUTED
        posts = command.kind in (CommandKind.PUBLISH, CommandKind.ASK_ANONYMOUSLY)
        announces = posts and self.get("anuncios", channel)
        needed = MODERATOR if announces else 1 if self.get("privado", channel) else 0
        needed = max(needed, bool(channel) and self.is_guest(requester.user) and not _is_in_inbox(command))
        outside = self._rank(requester, channel) < needed and requester.auth is not AuthMethod.WEBHOOK
        if outside or self.get("arquivado", channel):
            return Code.FORBIDDEN
        if requester.auth is AuthMethod.WEBHOOK and isinstance(command.auth, bytes):
            creator = self._webhook_creators[channel, command.auth.hex()]
            return Code.MUTED if self._muted(creator, channel, command.time) else None
        return None

    def mute_refusal(self, requester: Requester, change: SettingChange, time: float) -> Code | None:
        """Return the error code for a muted user who manages a channel, or None."""
        leaves = change.setting == "papel" and change.which == requester.user and change.value is None
        if change.setting not in RANKS_NEEDED or leaves or self._rank(requester, "") == OWNER:
            return None
        return Code.MUTED if self._muted(requester.user, change.subject, time) else None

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

    def can_create_channel(self, requester: Requester, *, private: bool, announcements: bool) -> bool:
        """Return whether the board's channel policy lets the requester create this kind of channel."""
        forbidden = ("nenhum", "sem_anuncios") if announcements else ("nenhum",)
        return private or self._rank(requester, "") == OWNER or self.get("criar_canais") not in forbidden

    def can_change_kind(self, requester: Requester, change: SettingChange) -> bool:
        """Return whether a change leaves a channel's kind as it is, or gives it one that the requester may create."""
        kind = {each: bool(self.get(each, change.subject)) for each in ("privado", "anuncios")}
        if change.setting == "fios" and change.value:
            change = attrs.evolve(change, setting="anuncios", value=None)
        if kind.get(change.setting) in (None, bool(change.value)):
            return True
        kind[change.setting] = bool(change.value)
        return self.can_create_channel(requester, private=kind["privado"], announcements=kind["anuncios"])

    def group_refusal(self, requester: Requester, members: AbstractSet[str], users: list[str]) -> Code | None:
        """Return the error code for opening a group conversation of these people, or None."""
        if requester.auth is not AuthMethod.TOKEN:
            return Code.NOT_AUTHORIZED
        for member in sorted(members):
            if member not in users:
                return Code.NO_SUCH_USER
            if self.get("banido", "", member):
                return Code.USER_REMOVED
            if not self.get("senha", member):
                return Code.NO_PASSWORD
        return None if 3 <= len(members) <= 50 else Code.INVALID_FIELD

    def block_refusal(self, requester: Requester, *recipients: str) -> Code | None:
        """Return the error code for reaching people of whom one has blocked the requester, or None."""
        return (
            Code.FORBIDDEN if any(self.get("bloqueado", one, requester.user) for one in recipients) else None
        )

    def setting_block_refusal(self, requester: Requester, change: SettingChange) -> Code | None:
        """Return the error code for blocking oneself, or for adding or promoting one's blocker, or None."""
        if change.setting == "bloqueado" and change.subject == change.which:
            return Code.INVALID_FIELD
        roles: list[object] = [None, "membro", "moderador", "dono"]
        current = self.get("papel", change.subject, change.which)
        promotes = change.setting == "papel" and change.value in roles[roles.index(current) + 1 :]
        return (
            self.block_refusal(requester, change.which)
            if promotes and self._rank(requester, "") < OWNER
            else None
        )

    def has_badge(self, command: Command) -> bool:
        """Return whether a command comes from an administrator's own login."""
        is_hook = command.findings and Findings.unpack(command.findings).is_hook
        is_login = self.requester_of(command).auth is AuthMethod.TOKEN and not is_hook
        return bool(
            command.revision >= Gate.ADMINISTRATOR_BADGE and is_login and command.user in self.administrators
        )

    def can_manage_webhooks(self, requester: Requester, channel: str) -> bool:
        """Return whether the requester may manage a channel's webhooks. An empty ``channel`` means the board."""
        may_manage = self._is_common(channel) or self._rank(requester, channel) == OWNER
        return may_manage and not self.is_guest(requester.user)

    def _is_common(self, channel: str) -> bool:
        """Return whether everybody manages a channel's webhooks and pins."""
        return (
            channel != ""
            and not (self.get("privado", channel) or self.get("anuncios", channel))
            and "dono" not in self.of("papel", channel).values()
        )

    def pin(self, requester: Requester, channel: str, pin: Pin, clock: int) -> Code | None:
        """Pin or unpin a post that exists. Return the error code of the refusal, or None."""
        is_common = self._is_common(channel) and not self.is_guest(requester.user)
        if not is_common and self._rank(requester, channel) < MODERATOR:
            return Code.FORBIDDEN
        self.set(SettingChange("fixado", channel, str(pin.seq), None if pin.removes else clock), 0.0)
        return None

    def change_link(
        self, requester: Requester, command: Command, users: list[str], channels: list[str]
    ) -> Code | None:
        """Create or revoke a link. Return the error code of the refusal, or None."""
        change, is_local = LinkChange.unpack(command.payload), requester.auth is AuthMethod.ADMINISTRATOR
        if self._rank(requester, "") < OWNER or (change.kind == "setup" and not is_local):
            return Code.FORBIDDEN
        if change.kind == "reset" and change.user not in users:
            return Code.NO_SUCH_USER
        if self.get("banido", "", change.user):
            return Code.USER_REMOVED
        is_new = change.id not in self.links.by_id or self.links.by_id[change.id].expires_at <= command.time
        refused = (
            self._guest_link_refusal(change, channels, command.time) if change.for_guests and is_new else None
        )
        return refused or self.links.change(change, "" if is_local else requester.user, command.time)

    def _guest_link_refusal(self, change: LinkChange, channels: list[str], time: float) -> Code | None:
        if self.get("politica") != "convite":
            return Code.FORBIDDEN
        for channel in change.channels:
            if channel not in channels or self.get("removido", channel):
                return Code.NO_SUCH_CHANNEL
            if self.get("privado", channel):
                return Code.FORBIDDEN
        return Code.INVALID_FIELD if 0 < change.until <= time else None

    def guest_refusal(self, change: SettingChange) -> Code | None:
        """Return the error code for a value that doesn't fit a user's being a guest, or not being one."""
        user = change.which or change.subject
        is_marked = bool(self.get("visitante", user))
        conflicts = {
            "visitante": self.get("politica") != "convite" or self.is_teacher(user),
            "visitante_ate": not is_marked,
            **dict.fromkeys(("administrador", "convida"), is_marked),
        }
        return Code.FORBIDDEN if change.value and conflicts.get(change.setting) else None

    def person_refusal(self, requester: Requester, change: SettingChange, time: float) -> Code | None:
        """Return the error code for a permitted change that the rules about people refuse, or None."""
        is_local, user = requester.auth is AuthMethod.ADMINISTRATOR, change.which or change.subject
        if change.setting == "apelido":
            if not is_local and requester.user == user and self._muted(user, "", time):
                return Code.MUTED
            owner = self.display_name_owner(change.value) if isinstance(change.value, str) else None
            return None if owner in (None, user) else Code.NAME_IN_USE
        if change.value:
            if change.setting in ("administrador", "papel", "convida") and self.get("banido", "", user):
                return Code.USER_REMOVED
            demotes = change.setting == "banido"
        else:
            demotes = change.setting in ("administrador", "senha") and self.get("nome") is not None
        return Code.LAST_ADMINISTRATOR if demotes and not is_local and self.administrators == {user} else None

    def display_name_owner(self, name: str) -> str | None:
        """Return the user who has this display name, in any case."""
        owners = (
            key[1]
            for key, value in self.values.items()
            if key[0] == "apelido" and value.lower() == name.lower()
        )
        return next(owners, None)

    def change_webhook(self, requester: Requester, command: Command) -> Code | None:
        """Create or revoke a webhook in the model. Return None on success, or the error code of the refusal.

        A webhook is stored as a setting whose value is the webhook's name.
        """
        change, channel = WebhookChange.unpack(command.payload), command.target
        if not self.can_manage_webhooks(requester, channel):
            return Code.FORBIDDEN
        if (
            command.revision >= Gate.WEBHOOKS_PROTECTED
            and self.get("politica") == "convite"
            and ("gancho", channel, change.id) in self.values
            and self._webhook_creators[channel, change.id] != requester.user
            and self._rank(requester, channel) < OWNER
        ):
            return Code.FORBIDDEN
        if change.name:
            refused = self.write_refusal(requester, attrs.evolve(command, kind=CommandKind.PUBLISH))
            refused = refused or (Code.NAME_IN_USE if self.is_protected(change.name) else None)
            if refused is None:
                self.values["gancho", channel, change.id] = change.name
                self._webhook_creators[channel, change.id] = requester.user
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
        if self.is_hidden(channel):
            return False
        if text and self.get("anuncios", channel) and self._rank(requester, channel) < MODERATOR:
            return False
        own = requester.user == author and (requester.auth is AuthMethod.TOKEN or owned)
        return own or (not text and channel != "" and self._rank(requester, channel) >= MODERATOR)

    def can_set(self, requester: Requester, change: SettingChange) -> bool:
        """Return whether the requester may change a setting."""
        channel = change.subject
        leaves = change.setting == "papel" and change.which == requester.user and change.value is None
        if self.get("grupo", channel):
            return leaves and requester.auth is AuthMethod.TOKEN
        if self._rank(requester, "") == OWNER:
            return True
        if change.setting in OWN_SETTINGS:
            needs_token = change.setting not in ("apelido", *PREFERENCES)
            return (requester.is_authenticated or not needs_token) and requester.user == change.subject
        if change.setting not in RANKS_NEEDED or not channel:
            return False
        if change.setting == "silenciado" and change.which in self.administrators:
            return False
        is_managed = "dono" in self.of("papel", channel).values() or self.get("anuncios", channel)
        if change.setting == "topico" and not (is_managed or self.get("espaco", channel)):
            return not self.get("privado", channel)
        rank = self._rank(requester, channel)
        if change.setting == "silenciado" and rank == MODERATOR:
            protected = MODERATOR if self.get("espaco", channel) else OWNER
            return self._rank(Requester(change.which, AuthMethod.TOKEN), channel) < protected
        if change.setting == "papel":
            return self.can_assign(requester, change) or (leaves and requester.is_authenticated)
        is_qualified = change.setting != "aprovado" or self.is_teacher(requester.user)
        return is_qualified and rank >= RANKS_NEEDED[change.setting]

    def can_assign(self, requester: Requester, change: SettingChange) -> bool:
        """Return whether the requester's rank allows a role change."""
        roles = {change.value, self.get("papel", change.subject, change.which)}
        only_enrols = self.get("espaco", change.subject) and roles <= {None, "membro"}
        return self._rank(requester, change.subject) >= (MODERATOR if only_enrols else OWNER)

    def can_read_channel(self, reader: str, channel: str) -> bool:
        """Return whether a user may read a channel. ``reader`` is empty for an unauthenticated request."""
        if not reader and self.get("politica") == "convite":
            return False
        needs_role = self.get("privado", channel) or self.is_guest(reader)
        return not needs_role or self.get("papel", channel, reader) is not None

    def can_read_as(self, user: str, channel: str) -> bool:
        """Return whether a user may read a channel, logged in if they have a password."""
        return self.can_read_channel(user if self.get("senha", user) else "", channel)

    def can_read_inbox(self, reader: str, inbox: str) -> bool:
        """Return whether a user may read an inbox."""
        return reader == inbox or not (self.is_protected(inbox) or self.needs_passwords)

    @property
    def needs_passwords(self) -> bool:
        return self.get("politica") not in (None, "aberto")

    def is_protected(self, name: str) -> bool:
        return bool(self.get("senha", name) or self.get("banido", "", name))

    # State changes

    def remove_channel(self, channel: str) -> None:
        """Drop a deleted channel's settings, except those that record its deletion, its last post and its being a group's."""
        self.links.forget_channel(channel)
        for setting, subject, which in list(self.values):
            is_level = (setting, which) == ("avisos", channel)
            if is_level or (subject == channel and setting not in ("removido", "apagado_ate", "grupo")):
                del self.values[setting, subject, which]

    def apply_login(
        self, user: str, new_token: NewToken, time: float, *, is_admitted: bool = False
    ) -> Code | None:
        """Apply a password login that the server has verified. Return the error code of the refusal, or None."""
        link = self.links.of_login(user, new_token, time)
        if new_token.link and link is None:
            return Code.INVALID_LINK
        if self.is_webhook_name(user):
            return Code.NAME_IN_USE
        if self.get("banido", "", user):
            return Code.USER_REMOVED
        verifier = self.get("senha", user)
        is_proven = new_token.checked_verifier_hash == (b"" if verifier is None else secret_hash(verifier))
        if not is_proven or self.has_ended(user, time):
            return Code.FORBIDDEN if is_proven else Code.NOT_AUTHORIZED
        if link is not None:
            link.used_by = new_token.request
        elif verifier is None and (space := self.space_of_link(new_token.invite, time)):
            creator = self.get("link_espaco", space, new_token.invite)
            may_invite = is_admitted or creator in self.administrators or self.get("convida", creator)
            if self.get("barrado", space, user) or (self.get("politica") == "convite" and not may_invite):
                return Code.WRONG_INVITE
            self.values["papel", space, user] = "membro"
        elif verifier is None and not (is_admitted or self._is_invited(new_token.invite, time)):
            return Code.WRONG_INVITE
        self._mark_if_guest(user, "" if verifier or link or is_admitted else new_token.invite, time)
        self._add_token(user, new_token, time)
        if new_token.rehashed_verifier:
            self.values["senha", user, ""] = new_token.rehashed_verifier
        return None

    def _mark_if_guest(self, user: str, invite: str, time: float) -> None:
        """Make a new account a guest if its link says so. The simulated join rules admit members."""
        link, is_team = self.links.find(invite, time), self.get("finalidade") == "equipe"
        if link is not None and link.guest_channels is not None:
            public = (name for name in link.guest_channels if not self.get("privado", name))
            self.values |= {("papel", channel, user): "membro" for channel in public}
            self.values |= {("visitante_ate", user, ""): link.guest_until} if link.guest_until else {}
        elif not (is_team and self.get("politica") == "convite" and self.space_of_link(invite, time)):
            return
        self.values["visitante", user, ""] = True

    def demote_for_first_setup(self, channel: str, revision: int) -> None:
        if revision >= Gate.FIRST_SETUP_TAKES_OVER and not self.administrators:
            self.values |= {("papel", channel, user): "membro" for user in self.of("papel", channel)}

    def store_setup_choices(self, setup: NewToken, channel: str) -> None:
        """Store a setup's further settings, and revoke the webhooks if it says so."""
        for setting, value in setup.setup_settings:
            subject = channel if setting in ("anuncios", "para_todos") else ""
            self.set(SettingChange(setting, subject, "", value), 0.0)
        for key in list(self.values) if setup.revokes_webhooks else ():
            if key[0] == "gancho" or (key[0] == "ficha" and self.is_legacy_token(*key[1:])):
                del self.values[key]

    def may_claim_name(self, user: str, invite: str) -> bool:
        """Return whether a login with this invitation may give an existing user their first password."""
        space = self.space_of_link(invite)
        creator, is_inherited = (
            self.get("link_espaco", space, invite),
            self.get("link_herdado", space, invite),
        )
        is_limited = creator is not None and (is_inherited or creator not in self.administrators)
        is_restricted = self.get("politica") == "convite" and is_limited
        return not is_restricted or bool(self.get("senha", user))

    def _is_invited(self, invite: str, time: float) -> bool:
        link = self.links.find(invite, time)
        has_link = link is not None and link.kind == "invite"
        return self.get("politica") != "convite" or invite == self.get("convite") or has_link

    def _add_token(self, user: str, new_token: NewToken, time: float) -> None:
        tokens = self.of("ficha", user)
        if new_token.verifier:
            self.values["senha", user, ""] = new_token.verifier
            self.links.drop_unused("reset", user)
            revoked = list(tokens)
        else:
            oldest_first = sorted(tokens, key=lambda token: (tokens[token][1], token))
            revoked = oldest_first[: max(0, len(tokens) + 1 - TOKENS_MAX)]
        for token in revoked:
            del self.values["ficha", user, token]
        self.values["ficha", user, new_token.token] = [new_token.device, time, new_token.expires_at]

    def with_longer_mute(self, change: SettingChange, command: Command) -> SettingChange:
        """Return the change with the rest of the stored mute, if that is longer and must stay."""
        keeps = change.only_higher and command.revision >= Gate.LONGER_MUTES_KEPT
        if not (keeps and change.setting == "silenciado" and isinstance(change.value, int | float)):
            return change
        rest = (self.get("silenciado", change.subject, change.which) or 0.0) - command.time
        return attrs.evolve(change, value=max(change.value, rest))

    def set(self, change: SettingChange, time: float) -> None:
        """Apply a change of a setting."""
        key = change.setting, change.subject, change.which
        if change.value is None:
            self.values.pop(key, None)
        elif change.setting in ("silenciado", "pausa"):
            for which, until in self.of(change.setting, change.subject).items():
                if until <= time:
                    del self.values[change.setting, change.subject, which]
            self.values[key] = time + change.value  # type: ignore[operator]
        else:
            self.values[key] = change.value
        self._apply_effects(change)

    def _apply_effects(self, change: SettingChange) -> None:
        if change.setting == "visitante" and change.value:
            self._revoke_webhooks(attrs.evolve(change, which=change.subject))
        elif change.setting == "visitante":
            self.values.pop(("visitante_ate", change.subject, ""), None)
        elif change.setting in ("anuncios", "fios") and change.value:
            self.values.pop(
                ("fios" if change.setting == "anuncios" else "anuncios", change.subject, ""), None
            )
        elif change.setting in ("adesao", "para_todos") and change.value:
            self.values["adesao_usada", "", ""] = True
        elif change.setting == "senha":
            self._revoke(change.subject, ("ficha", "lido", "bloqueado", *PREFERENCES))
        elif change.setting == "banido" and change.value:
            self._revoke(change.which, ("ficha",))
            self._revoke_webhooks(change)
        elif change.setting == "administrador" and change.value:
            self.links.drop_unused("setup")
        elif change.setting == "administrador":
            self.links.drop_issued_by(change.which)

    def _revoke(self, user: str, own_settings: tuple[str, ...]) -> None:
        """Drop a user's roles and links, and the named settings of their own."""
        self.links.drop_of(user)
        for setting, subject, which in list(self.values):
            if (setting in (*own_settings, "convida") and subject == user) or (
                setting in ("papel", "administrador") and which == user
            ):
                del self.values[setting, subject, which]

    def revoke_webhooks_before(self, requester: Requester, change: SettingChange, revision: int) -> None:
        """Revoke the webhooks of the others whom a new role, a dismissal or a move will remove or demote."""
        if change.keeps_webhooks or revision < Gate.REMOVAL_REVOKES_WEBHOOKS:
            return
        moves = change.setting == "espaco" and change.value not in (None, change.subject)
        for (channel, id_), creator in self._webhook_creators.items():
            old = RANKS[self.get("papel", channel, creator)]
            if moves and channel == change.subject:
                loses = RANKS[self.get("papel", str(change.value), creator)] < old
            elif (change.setting, change.subject, change.which) == (
                "papel", self._source("papel", channel), creator,
            ):  # fmt: skip
                removes = change.value is None and self.can_manage_webhooks(requester, channel)
                loses = removes or RANKS.get(str(change.value), 0) < old
            elif (change.setting, change.which, change.value) == ("administrador", creator, None):
                loses = old < OWNER and not self._is_common(channel)
            else:
                continue
            is_dismissal = change.setting == "administrador"
            if loses and creator != requester.user and (creator in self.administrators) == is_dismissal:
                self.values.pop(("gancho", channel, id_), None)

    def _revoke_webhooks(self, removal: SettingChange) -> None:
        for webhook, creator in self._webhook_creators.items():
            if creator == removal.which and not removal.keeps_webhooks:
                self.values.pop(("gancho", *webhook), None)
