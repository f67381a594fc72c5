"""The model's rules for what guests may not write, written from the protocol documentation. It has no bots."""

from collections.abc import Callable

import attrs

from bulletin.core.board.change_rules import SettingChange
from bulletin.core.board.commands import AuthMethod, Command
from bulletin.core.board.gates import Gate
from bulletin.core.board.handlers.group_conversations import GroupMembers
from bulletin.core.board.handlers.posts import PostEdit
from bulletin.core.board.handlers.spaces import RosterChange
from bulletin.core.errors import Code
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
        is_strict = command.revision >= Gate.GUESTS_OPEN_NOTHING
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
                is_outside = is_strict and not get("papel", command.target, guest)
                adds_stranger = not all(sees(guest, user) for user, role in roles if role)
                return self.has_roster(command) and (is_outside or adds_stranger)
        return command.kind == CommandKind.SET and self._forbids_setting(
            guest, SettingChange.unpack(command.payload), is_strict=is_strict
        )

    def _forbids_setting(self, guest: str, change: SettingChange, *, is_strict: bool) -> bool:
        removes_role = (change.setting, change.value) == ("papel", None)
        if change.setting not in RANKS_NEEDED or (removes_role and not is_strict):
            return False
        if change.setting == "espaco" or not self.accounts.get("papel", change.subject, guest):
            return True
        return change.setting == "papel" and not (removes_role or self.accounts.sees(guest, change.which))


def may_open(accounts: Accounts, requester: Requester, revision: int) -> bool:
    """Return whether the requester may make a private channel public, or restore a public one."""
    is_guest = requester.auth is AuthMethod.TOKEN and accounts.is_guest(requester.user)
    return not is_guest or revision < Gate.GUESTS_OPEN_NOTHING


def privacy_refusal(
    accounts: Accounts, requester: Requester, change: SettingChange, revision: int
) -> Code | None:
    """Return the error code for a guest who opens a channel, or for keeping somebody who is not in it."""
    if change.setting != "privado":
        return None
    if not change.value and accounts.get("privado", change.subject):
        return None if may_open(accounts, requester, revision) else Code.FORBIDDEN
    are_inside = all(accounts.get("papel", change.subject, user) for user in change.kept_guests)
    return None if are_inside else Code.INVALID_FIELD


def drop_guests_before(
    accounts: Accounts, requester: Requester, change: SettingChange, revision: int
) -> None:
    """Remove the guests of a public channel that is about to become private, except those who are kept."""
    closes = change.setting == "privado" and change.value and not accounts.get("privado", change.subject)
    if closes and revision >= Gate.PRIVATE_DROPS_GUESTS:
        for user in accounts.of("papel", change.subject).keys() - {requester.user, *change.kept_guests}:
            if accounts.is_guest(user):
                del accounts.values["papel", change.subject, user]
