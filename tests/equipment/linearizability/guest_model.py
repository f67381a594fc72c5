"""The model's rules for what guests may not write, written from the protocol documentation. It has no bots."""

from collections.abc import Callable

import attrs

from bulletin.core.board.change_rules import SettingChange
from bulletin.core.board.commands import AuthMethod, Command
from bulletin.core.board.handlers.group_conversations import GroupMembers
from bulletin.core.board.handlers.posts import PostEdit
from bulletin.core.board.handlers.spaces import RosterChange
from tests.equipment.linearizability.account_model import RANKS_NEEDED, Accounts, Requester
from tests.equipment.linearizability.command_kinds import CommandKind


@attrs.frozen
class Guests:
    """Judges the commands that no rule about a channel's readers covers.

    :param has_message: returns whether an inbox has a message with this number.
    """

    accounts: Accounts
    users: list[str]
    has_message: Callable[[str, int], bool]
    has_roster: Callable[[Command], bool]

    def forbids(self, requester: Requester, command: Command) -> bool:
        user, sees = requester.user, self.accounts.sees
        if requester.auth is not AuthMethod.TOKEN:
            return False
        if self._writes_privately(command):
            is_to_guest = command.kind == CommandKind.SEND and self.accounts.is_guest(command.target)
            if is_to_guest and self.accounts.has_ended(command.target, command.time):
                return True
            return not (sees(user, command.target) and sees(command.target, user))
        return self.accounts.is_guest(user) and self._forbids_guest(user, command)

    def _writes_privately(self, command: Command) -> bool:
        if command.kind == CommandKind.EDIT and command.message:
            edit = PostEdit.unpack(command.payload)
            return edit.inbox and self.has_message(command.target, edit.seq)
        return command.kind == CommandKind.SEND and command.target in self.users

    def _forbids_guest(self, guest: str, command: Command) -> bool:
        get, sees = self.accounts.get, self.accounts.sees
        match command.kind:
            case CommandKind.CREATE_SPACE:
                return True
            case CommandKind.ADD_SPACE_CHANNEL:
                return self.has_roster(command)
            case CommandKind.CREATE_CHANNEL:
                return not get("papel", command.target, guest)
            case CommandKind.OPEN_GROUP:
                return not all(sees(guest, other) for other in GroupMembers.unpack(command.payload).others)
            case CommandKind.SET_ROLES:
                roles = RosterChange.unpack(command.payload).roles
                return self.has_roster(command) and not all(sees(guest, user) for user, role in roles if role)
        return command.kind == CommandKind.SET and self._forbids_setting(
            guest, SettingChange.unpack(command.payload)
        )

    def _forbids_setting(self, guest: str, change: SettingChange) -> bool:
        if change.setting not in RANKS_NEEDED or (change.setting, change.value) == ("papel", None):
            return False
        if change.setting == "espaco" or not self.accounts.get("papel", change.subject, guest):
            return True
        return change.setting == "papel" and not self.accounts.sees(guest, change.which)
