"""The model's own rules for the trash, written from the protocol documentation.

A run is too short for anything to expire, and its channels are so small that one batch deletes each.
"""

from typing import NamedTuple

import attrs

from bulletin.core.board.change_rules import SettingChange
from bulletin.core.board.commands import Command
from bulletin.core.board.handlers.trash import TrashScope
from bulletin.core.errors import Code
from tests.equipment.linearizability.account_model import Accounts, Requester
from tests.equipment.linearizability.command_kinds import CommandKind
from tests.equipment.linearizability.guest_model import may_open
from tests.equipment.linearizability.space_model import Spaces

_CLOSING = ("privado", "arquivado")


class _Mark(NamedTuple):
    """The value of ``lixeira``. ``added`` are the settings that the channel lacked before it was trashed."""

    by_administrator: bool
    added: tuple[str, ...]


@attrs.frozen
class Trash:
    """Applies the commands about the trash, for a channel that exists, to the model's settings."""

    accounts: Accounts
    spaces: Spaces

    def apply(self, requester: Requester, command: Command) -> Code | None:
        accounts, name = self.accounts, command.target
        if command.kind == CommandKind.TRASH:
            if accounts.is_hidden(name) or accounts.get("grupo", name):
                return Code.FORBIDDEN
        elif not accounts.get("lixeira", name):
            return Code.FORBIDDEN if accounts.get("lixeira", self._parent(name)) else Code.NO_SUCH_CHANNEL
        is_owner = requester.is_authenticated and accounts.stored_role(name, requester.user) == "dono"
        if command.kind == CommandKind.RESTORE and accounts.restricts_contact:
            is_owner = is_owner and accounts.is_teacher(requester.user)
        if not (is_owner or accounts.moderates(requester, "")):
            return Code.FORBIDDEN
        if refused := accounts.mute_refusal(
            requester, SettingChange("removido", name, "", True), command.time
        ):
            return refused
        if command.kind == CommandKind.TRASH:
            return self._trash(requester, name, TrashScope.unpack(command.payload))
        if command.kind == CommandKind.RESTORE:
            return self._restore(requester, name, command.revision)
        return self.begin_deletion(requester, name)

    def begin_deletion(self, requester: Requester, name: str) -> Code | None:
        channels = self.spaces.channels_in(name) or [name]
        if any(self._is_held(requester, channel) for channel in channels):
            return Code.FORBIDDEN
        self.accounts.values |= {("apagando", channel, ""): True for channel in channels}
        self._close(name)
        return None

    def _trash(self, requester: Requester, name: str, scope: TrashScope) -> Code | None:
        if scope.whole_space != (self.accounts.get("espaco", name) == name):
            return Code.NO_SUCH_CHANNEL if scope.whole_space else Code.FORBIDDEN
        mark = _Mark(self.accounts.moderates(requester, ""), self._close(name))
        self.accounts.values["lixeira", name, ""] = mark
        return None

    def _restore(self, requester: Requester, name: str, revision: int) -> Code | None:
        get, values, parent = self.accounts.get, self.accounts.values, self._parent(name)
        if get("apagando", name) or get("lixeira", parent) or self._is_held(requester, name):
            return Code.FORBIDDEN
        added = get("lixeira", name).added
        if "privado" in added and not may_open(self.accounts, requester, revision):
            return Code.FORBIDDEN
        reopened = 1 + sum(("arquivado", each, "") not in values for each in self.spaces.channels_in(name))
        if "arquivado" in added and not get("arquivado", parent) and not self.spaces.has_room(reopened):
            return Code.FULL
        for setting in "lixeira", *added:
            del values[setting, name, ""]
        return None

    def _close(self, name: str) -> tuple[str, ...]:
        added = tuple(setting for setting in _CLOSING if (setting, name, "") not in self.accounts.values)
        self.accounts.values |= {(setting, name, ""): True for setting in added}
        return added

    def _parent(self, channel: str) -> str:
        """Return the space of a channel other than its first, or else an empty string."""
        space: str = self.accounts.get("espaco", channel) or ""
        return "" if space == channel else space

    def _is_held(self, requester: Requester, name: str) -> bool:
        mark = self.accounts.get("lixeira", name)
        return bool(mark and mark.by_administrator) and not self.accounts.moderates(requester, "")
