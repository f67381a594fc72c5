"""The model's own rules for spaces, written from the protocol documentation. It has no bots or size limits."""

from collections.abc import Callable, Mapping
from itertools import chain, count
from typing import Any, NamedTuple

import attrs

from bulletin.core.board.change_rules import SettingChange
from bulletin.core.board.commands import AuthMethod, Command
from bulletin.core.board.gates import Gate
from bulletin.core.board.handlers.joining import JoinLinkChange, UsedLink
from bulletin.core.board.handlers.spaces import NewSpace, NewSpaceChannel, RosterChange
from bulletin.core.errors import Code
from tests.equipment.linearizability import joining_model
from tests.equipment.linearizability.account_model import Accounts, Requester
from tests.equipment.linearizability.command_kinds import CommandKind


class Accepted(NamedTuple):
    """The result of a command that was not refused."""

    channel: str = ""
    existing: bool = False
    changed: int = 0


@attrs.frozen
class Spaces:
    """Applies the commands about spaces to the model's settings.

    :param is_free: returns whether a new channel may have a name.
    :param has_room: returns whether the board has room for this many more channels.
    :param is_title_taken: returns whether a title is taken on the board, ignoring one channel.
    """

    accounts: Accounts
    users: list[str]
    is_free: Callable[[str], bool]
    has_room: Callable[[int], bool]
    is_title_taken: Callable[[str, str], bool]
    register_channel: Callable[[str], object]
    has_channel: Callable[[str], bool]

    def has_roster(self, command: Command) -> bool:
        """Return whether a command's target is a space, or a channel in none to which it only adds members."""
        name = command.target
        if space := self.accounts.get("espaco", name):
            return bool(space == name)
        return (
            command.kind == CommandKind.SET_ROLES
            and command.revision >= Gate.CHANNELS_ENROL_IN_BATCHES
            and {role for _, role in RosterChange.unpack(command.payload).roles} == {"membro"}
            and self.has_channel(name)
            and not self.accounts.get("grupo", name)
        )

    def apply(self, requester: Requester, command: Command) -> Code | Accepted:
        if command.kind == CommandKind.CREATE_SPACE:
            return self._create(requester, command)
        if command.kind == CommandKind.JOIN_SPACE:
            return self._join(requester, command)
        if not self.has_roster(command):
            return Code.NO_SUCH_CHANNEL
        if self.accounts.is_hidden(command.target):
            return Code.FORBIDDEN
        if command.kind == CommandKind.SET_ROLES:
            return self._set_roles(requester, command)
        if not self.accounts.moderates(requester, command.target):
            return Code.FORBIDDEN
        change = self._add_channel if command.kind == CommandKind.ADD_SPACE_CHANNEL else self._change_link
        return change(requester, command)

    def channels_in(self, space: str) -> list[str]:
        return [key[1] for key, value in self.accounts.values.items() if (key[0], value) == ("espaco", space)]

    def has_title(self, space: str, title: object, besides: str = "") -> bool:
        others = set(self.channels_in(space)) - {besides}
        return any(title in (name, self.accounts.get("titulo", name)) for name in others)

    def _mute_refusal(self, requester: Requester, space: str, time: float) -> Code | None:
        return self.accounts.mute_refusal(requester, SettingChange("espaco", space, "", None), time)

    def _extension_refusal(self, requester: Requester, space: str, title: str, time: float) -> Code | None:
        """Return the error code for giving a space another channel, new or moved, or None."""
        if not self.accounts.can_set(requester, SettingChange("espaco", space, "", None)):
            return Code.FORBIDDEN
        if refused := self._mute_refusal(requester, space, time):
            return refused
        if self.accounts.get("arquivado", space):
            return Code.FORBIDDEN
        return Code.NAME_IN_USE if self.has_title(space, title) else None

    def _without_blockers(self, requester: Requester, space: str, roles: dict[str, Any]) -> dict[str, Any]:
        return {
            user: role
            for user, role in roles.items()
            if role != "membro"
            or not self.accounts.setting_block_refusal(requester, SettingChange("papel", space, user, role))
        }

    def _roles_refusal(self, requester: Requester, space: str, roles: dict[str, Any]) -> Code | None:
        for user, role in roles.items():
            if user not in self.users:
                return Code.NO_SUCH_USER
            if role and self.accounts.get("banido", "", user):
                return Code.USER_REMOVED
            if role and not self.accounts.get("senha", user):
                return Code.NO_PASSWORD
        changes = (SettingChange("papel", space, user, role) for user, role in roles.items())
        is_blocked = any(self.accounts.setting_block_refusal(requester, change) for change in changes)
        return Code.FORBIDDEN if is_blocked else None

    def _create(self, requester: Requester, command: Command) -> Code | Accepted:
        space, new = command.target, NewSpace.unpack(command.payload)
        if not requester.is_authenticated:
            return Code.NOT_AUTHORIZED
        if not self.is_free(space):
            return Code.NAME_IN_USE
        roles = self._without_blockers(requester, space, dict(new.roles) | {requester.user: "dono"})
        if refused := self._roles_refusal(requester, space, roles):
            return refused
        if not self.has_room(len(new.channels)):
            return Code.FULL
        for channel in new.channels:
            self._create_channel(space, NewSpaceChannel(*channel))
        self.accounts.values |= {("papel", space, user): role for user, role in roles.items()}
        return Accepted(space)

    def _create_channel(self, space: str, new: NewSpaceChannel) -> str:
        name = next(filter(self.is_free, chain([new.name], (f"{new.name}-{number}" for number in count(2)))))
        self.register_channel(name)
        initial = {"privado": True, "espaco": space, "titulo": new.title}
        initial |= {"anuncios": new.kind == "announcements", "fios": new.kind == "threads"}
        self.accounts.values |= {(setting, name, ""): value for setting, value in initial.items() if value}
        return name

    def _add_channel(self, requester: Requester, command: Command) -> Code | Accepted:
        space, new = command.target, NewSpaceChannel.unpack(command.payload)
        if refused := self._extension_refusal(requester, space, new.title, command.time):
            return refused
        return Accepted(self._create_channel(space, new)) if self.has_room(1) else Code.FULL

    def _set_roles(self, requester: Requester, command: Command) -> Code | Accepted:
        space, roster = command.target, RosterChange.unpack(command.payload)
        roles = dict(roster.roles)
        changes = [
            SettingChange("papel", space, user, role, roster.keeps_webhooks) for user, role in roles.items()
        ]
        only_leaves = requester.is_authenticated and roles == {requester.user: None}
        may_assign = (only_leaves or self.accounts.moderates(requester, space)) and all(
            self.accounts.can_set(requester, change) for change in changes
        )
        if not (may_assign or joining_model.may_add(self.accounts, requester, space, roles)):
            return Code.FORBIDDEN
        refused = None if only_leaves else self._mute_refusal(requester, space, command.time)
        roles = self._without_blockers(requester, space, roles)
        if not self.accounts.get("espaco", space):
            roles = {
                user: role for user, role in roles.items() if not self.accounts.get("papel", space, user)
            }
        changes = [change for change in changes if change.which in roles]
        if refused := refused or self._roles_refusal(requester, space, roles):
            return refused
        changed = sum(self.accounts.get("papel", space, user) != role for user, role in roles.items())
        for change in changes:
            self.accounts.revoke_webhooks_before(requester, change, command.revision)
        self.pass_on_links(requester, space, roles, command.revision)
        for change in changes:
            self.set(requester, change, command.time)
        return Accepted(changed=changed)

    def _change_link(self, requester: Requester, command: Command) -> Code | Accepted:
        space, change, values = command.target, JoinLinkChange.unpack(command.payload), self.accounts.values
        if refused := self._mute_refusal(requester, space, command.time):
            return refused
        if not change.days:
            return Accepted() if values.pop(("link_espaco", space, change.id), None) else Code.INVALID_LINK
        if self.accounts.get("arquivado", space):
            return Code.FORBIDDEN
        issuers = {key[1] for key in values if key[::2] == ("link_emitido", change.id)}
        if issuers - {space} or ("link_espaco", space, change.id) in values:
            return Code.INVALID_LINK
        if change.replaces:
            self._clear(space, "link_espaco")
        values["link_emitido", space, change.id] = True
        values["link_espaco", space, change.id] = requester.user  # A run is too short for it to expire.
        return Accepted()

    def _join(self, requester: Requester, command: Command) -> Code | Accepted:
        accounts = self.accounts
        if requester.auth is not AuthMethod.TOKEN:
            return Code.NOT_AUTHORIZED
        space = accounts.space_of_link(UsedLink.unpack(command.payload).id, command.time)
        if not space:
            return Code.INVALID_LINK
        if accounts.get("barrado", space, requester.user):
            return Code.FORBIDDEN
        was_member = bool(accounts.get("papel", space, requester.user))
        accounts.values.setdefault(("papel", space, requester.user), "membro")
        return Accepted(space, was_member)

    # Settings

    def setting_refusal(self, requester: Requester, change: SettingChange, time: float) -> Code | None:
        """Return the error code with which the rules of spaces refuse a permitted change, or None."""
        get, channel = self.accounts.get, change.subject
        space, is_shared = get("espaco", channel), len(self.channels_in(channel)) > 1
        if change.whole_space and channel != space:
            return Code.NO_SUCH_CHANNEL
        if change.setting == "espaco" and change.value != space:
            if is_shared or not get("privado", channel) or (space and get("arquivado", space)):
                return Code.FORBIDDEN
            return self._destination_refusal(requester, channel, str(change.value or ""), time)
        forbidden = {
            "papel": channel != space,
            "privado": not change.value,
            "removido": change.value
            and not all(map(self.accounts.is_hidden, set(self.channels_in(channel)) - {channel})),
            "arquivado": (is_shared and not change.whole_space)
            or (not change.value and channel != space and get("arquivado", space)),
        }
        return Code.FORBIDDEN if space and forbidden.get(change.setting) else None

    def _destination_refusal(
        self, requester: Requester, channel: str, space: str, time: float
    ) -> Code | None:
        title = self.accounts.get("titulo", channel) or channel
        if not space:
            return Code.NAME_IN_USE if self.is_title_taken(title, channel) else None
        if space == channel:
            return None
        if self.accounts.get("espaco", space) != space:
            return Code.NO_SUCH_CHANNEL
        return self._extension_refusal(requester, space, title, time)

    def pass_on_links(
        self, requester: Requester, space: str, new_roles: Mapping[str, object], revision: int
    ) -> None:
        """Before a change of roles, give the links of a requester who leaves the staff to the first fit owner."""
        accounts, user = self.accounts, requester.user
        leaves = user in new_roles and new_roles[user] in (None, "membro")
        if not leaves or revision < Gate.JOIN_LINKS_INHERITED or user in accounts.administrators:
            return
        anybody_invites = accounts.get("politica") != "convite" and not accounts.restricts_contact
        roles = {**accounts.of("papel", space), **new_roles}
        fit = {name for name in (*roles, user) if anybody_invites or accounts.is_teacher(name)}
        heirs = sorted(name for name in fit if roles[name] == "dono")
        for id_, creator in accounts.of("link_espaco", space).items():
            if creator == user and user in fit and heirs:
                accounts.values["link_espaco", space, id_] = heirs[0]
                accounts.values["link_herdado", space, id_] = True

    def revoke_suspended_links_before(self, change: SettingChange, revision: int) -> None:
        """Revoke the links of the archived spaces of a user whom a change removes, or makes a guest."""
        accounts, user = self.accounts, change.which or change.subject
        links_create_members = accounts.get("finalidade") != "equipe"
        demotes = (
            change.setting == "visitante" and links_create_members and not accounts.get("visitante", user)
        )
        if revision < Gate.REMOVAL_ENDS_SUSPENDED_LINKS or not change.value:
            return
        if demotes or change.setting == "banido":
            for space in {key[1] for key in accounts.values if key[0] == "link_espaco"}:
                knows_link = accounts.stored_role(space, user) or accounts.get("barrado", space, user)
                if knows_link and accounts.get("arquivado", space):
                    self._clear(space, "link_espaco")

    def set(self, requester: Requester, change: SettingChange, time: float) -> None:
        """Apply any change of a setting, with its consequences for spaces."""
        accounts, channel = self.accounts, change.subject
        space = accounts.get("espaco", channel)
        if change.setting == "espaco" and change.value != space:
            mutes = accounts.of("silenciado", channel)
            roster = {
                (setting, channel, user): value
                for setting in ("papel", "silenciado")
                for user, value in accounts.of(setting, channel).items()
            }
            self._clear(channel, "papel", "silenciado", "link_espaco", "barrado")
            if change.value in (None, channel):
                accounts.values |= roster
                if space not in (None, channel):
                    self._drop_blockers(requester, channel, space)
            else:
                self._extend_mutes(str(change.value), mutes, time)
        elif space and change.setting in ("silenciado", "aprovado"):
            change = attrs.evolve(change, subject=space)
        elif space and change.setting == "papel" and (change.value or change.which != requester.user):
            accounts.set(SettingChange("barrado", space, change.which, None if change.value else True), time)
        joining_model.apply_effects_before(accounts, requester, change)
        accounts.set(change, time)
        if change.setting == "anonimas" and change.value:
            accounts.values["silencio_oculto", channel, ""] = True
        for key, creator in list(accounts.values.items()):
            if key[0] == "link_espaco" and not (
                creator in accounts.administrators
                or accounts.stored_role(key[1], creator) in ("dono", "moderador")
            ):
                del accounts.values[key]

    def _drop_blockers(self, requester: Requester, channel: str, former_space: str) -> None:
        for user in self.accounts.of("papel", former_space):
            if self.accounts.setting_block_refusal(requester, SettingChange("papel", "", user, "membro")):
                del self.accounts.values["papel", channel, user]

    def _extend_mutes(self, space: str, mutes: dict[str, float], time: float) -> None:
        get = self.accounts.get
        for user, until in mutes.items():
            if until > time and get("papel", space, user):
                self.accounts.values["silenciado", space, user] = max(
                    until, get("silenciado", space, user) or 0
                )

    def _clear(self, channel: str, *settings: str) -> None:
        for key in [key for key in self.accounts.values if key[0] in settings and key[1] == channel]:
            del self.accounts.values[key]
