"""The model's own rule for who may write privately, written from the manual. It has no bots."""

from collections.abc import Callable, Collection, Iterator
from contextlib import contextmanager
from typing import Any, Final

import attrs

from bulletin.core.board.change_rules import SettingChange
from bulletin.core.board.commands import AuthMethod, Command
from bulletin.core.board.gates import Gate
from bulletin.core.board.handlers.group_conversations import GroupMembers
from bulletin.core.board.handlers.joining import JoinLinkChange
from bulletin.core.board.handlers.marks import Pin, PollClosing, Reaction, Vote
from bulletin.core.board.handlers.posts import PostEdit
from bulletin.core.board.handlers.spaces import RosterChange
from bulletin.core.board.handlers.threads import ThreadFlag
from bulletin.core.board.handlers.webhooks import WebhookChange
from tests.equipment.linearizability import joining_model
from tests.equipment.linearizability.account_model import RANKS, Accounts, Requester
from tests.equipment.linearizability.command_kinds import CommandKind
from tests.equipment.linearizability.retry_model import findings_of

_ABOUT_A_POST: Final[dict[int, Any]] = {
    CommandKind.EDIT: PostEdit,
    CommandKind.REACT: Reaction,
    CommandKind.PIN: Pin,
    CommandKind.RESOLVE: ThreadFlag,
    CommandKind.ACCEPT: ThreadFlag,
    CommandKind.KEEP_WAITING: ThreadFlag,
    CommandKind.CLOSE_POLL: PollClosing,
}


@attrs.frozen
class Contact:
    """Judges commands by the rule, and keeps the approvals.

    :param has_post: returns whether a channel has a post with this number.
    """

    accounts: Accounts
    users: list[str]
    has_post: Callable[[str, int], bool]
    has_roster: Callable[[Command], bool]

    def forbids(self, requester: Requester, command: Command) -> bool:
        if not self.accounts.restricts_contact or requester.auth is AuthMethod.ADMINISTRATOR:
            return False
        is_pupil = not self.accounts.is_teacher(requester.user)
        if command.kind == CommandKind.SET:
            return is_pupil and self._needs_teacher(SettingChange.unpack(command.payload))
        if command.kind in _ABOUT_A_POST:
            return self._forbids_amendment(command)
        return (is_pupil and self._enrols(requester, command)) or self._forbids_writing(command)

    def _forbids_writing(self, command: Command) -> bool:
        match command.kind:
            case CommandKind.PUBLISH | CommandKind.ASK_ANONYMOUSLY:
                return self._is_read_only(command.target, self.accounts.webhook_creator(command))
            case CommandKind.VOTE if Vote.unpack(command.payload).choices:
                return self._is_read_only(command.target)
            case CommandKind.WEBHOOK if WebhookChange.unpack(command.payload).name:
                return self._is_read_only(command.target)
            case CommandKind.SEND:
                people = {command.user, command.target}
            case CommandKind.OPEN_GROUP:
                people = {command.user, *GroupMembers.unpack(command.payload).others}
            case _:
                return False
        return people <= self.users - self.accounts.of("banido").keys() and not self._may_talk(people)

    def _forbids_amendment(self, command: Command) -> bool:
        change = _ABOUT_A_POST[command.kind].unpack(command.payload)
        takes_back = (
            not command.message if command.kind == CommandKind.EDIT else getattr(change, "removes", False)
        )
        if takes_back:
            return False
        if getattr(change, "inbox", False):
            return not self._may_talk({command.target, findings_of(command).author})
        return self.has_post(command.target, change.seq) and self._is_read_only(command.target)

    def _enrols(self, requester: Requester, command: Command) -> bool:
        if command.kind in (CommandKind.CREATE_CHANNEL, CommandKind.CREATE_SPACE):
            return True
        if not self.has_roster(command):
            return False
        if command.kind == CommandKind.SET_ROLES:
            channel, roles = command.target, dict(RosterChange.unpack(command.payload).roles)
            if roles.keys() == {requester.user} and joining_model.may_add(
                self.accounts, requester, channel, roles
            ):
                return False
            return any(self._promotes(channel, *each) for each in roles.items())
        if command.kind == CommandKind.JOIN_LINK:
            return JoinLinkChange.unpack(command.payload).days > 0
        return command.kind == CommandKind.ADD_SPACE_CHANNEL

    def _promotes(self, channel: str, user: str, role: Any) -> bool:
        return RANKS[role] > RANKS[self.accounts.get("papel", channel, user)]

    def _needs_teacher(self, change: SettingChange) -> bool:
        channel = change.subject
        if change.setting == "papel":
            return self._promotes(channel, change.which, change.value)
        if change.value == self.accounts.get(change.setting, channel):
            return False
        if change.setting == "arquivado":
            return not change.value and self.accounts.get("espaco", channel) == channel
        if change.setting in ("topico", "titulo"):
            return bool(change.value) and self._is_read_only(channel)
        return change.setting in ("espaco", "privado")

    def forbids_value(self, change: SettingChange) -> bool:
        """Return whether a value doesn't fit the other settings, even if the operator asks for it."""
        if change.setting == "aprovado":
            return bool(change.value) and not self.accounts.get("privado", change.subject)
        new = {name: self.accounts.get(name) for name in ("contato", "politica")} | {
            change.setting: change.value
        }
        return new["contato"] not in (None, "todos") and new["politica"] in (None, "aberto")

    def diverts_reports(self, channel: str) -> bool:
        """Return whether a channel's reports go to the administrators, because no teacher would see them."""
        return self.accounts.restricts_contact and (
            self._is_read_only(channel) or not self._is_taught(channel)
        )

    def _is_taught(self, channel: str) -> bool:
        roles = self.accounts.of("papel", channel)
        return any(self.accounts.is_teacher(user) for user in roles if roles[user] != "membro")

    def _is_approved(self, channel: str) -> bool:
        get = self.accounts.get
        roster = get("espaco", channel) or channel
        return bool(get("aprovado", roster)) or self.accounts.is_teacher(get("criador_espaco", roster))

    def _may_talk(self, people: Collection[str]) -> bool:
        accounts = self.accounts
        pupils = {user for user in people if not accounts.is_teacher(user)}
        spaces = {value for key, value in accounts.values.items() if key[0] == "espaco"}
        are_classmates = any(
            self._is_approved(space) and self._is_taught(space) and not accounts.get("arquivado", space)
            for space in spaces
            if pupils <= accounts.of("papel", space).keys()
        )
        lacks_teacher = accounts.get("contato") == "professores" and len(pupils) == len(people)
        return len(pupils) < 2 or (are_classmates and not lacks_teacher)

    def _is_read_only(self, channel: str, guest: str = "") -> bool:
        members = self.accounts.of("papel", channel)
        is_supervised = self._is_approved(channel) and any(map(self.accounts.is_teacher, members))
        if is_supervised or not self.accounts.get("privado", channel):
            return False
        return not self._may_talk({*members, guest} - {""})

    def _private_channels(self) -> dict[str, str | None]:
        """Return the space of each private channel that is no group."""
        values = self.accounts.values
        names = (key[1] for key in values if key[0] == "privado" and ("grupo", key[1], "") not in values)
        return {name: values.get(("espaco", name, "")) for name in names}

    @contextmanager
    def recording_approvals(self, command: Command) -> Iterator[None]:
        """Wrap a command's execution, and record the approvals that it stores or ends."""
        if command.kind not in (CommandKind.CREATE_CHANNEL, CommandKind.CREATE_SPACE, CommandKind.SET):
            yield
            return
        before = self._private_channels()
        creators = {name: self.accounts.get("criador_espaco", name) for name in before}
        by_teachers = [name for name, user in creators.items() if user and self.accounts.is_teacher(user)]
        yield
        values = self.accounts.values
        for name in by_teachers if command.revision >= Gate.APPROVALS_OUTLAST_REMOVAL else ():
            if self.accounts.get("banido", "", creators[name]):
                values["aprovado", name, ""] = True
        for channel, space in self._private_channels().items() - before.items():
            values.pop(("criador_espaco", channel, ""), None)
            if space == channel:
                values["criador_espaco", channel, ""] = command.user
            if space not in (None, channel):
                values.pop(("aprovado", channel, ""), None)
            elif self.accounts.is_teacher(command.user) and command.revision >= Gate.APPROVALS_STORED:
                values["aprovado", channel, ""] = True
