"""A malicious visitor, member and administrator, and the checks that they gain nothing, and affect nobody."""

from collections.abc import Iterator, Sequence
from typing import Final

import attrs

from bulletin.core.board.commands import AuthMethod, decode, encode
from bulletin.core.board.model import StreamKind
from bulletin.core.board.reading.history import PageQuery
from bulletin.core.board.settings import ADMINISTRATOR, BANNED, MUTED, OWNER, PRIVATE, REMOVED, ROLE
from bulletin.core.board.state_machine import StateMachine
from bulletin.core.client.caller import Unreachable
from bulletin.core.errors import Refusal
from bulletin.core.log.membership import BootstrapDocument
from bulletin.core.operations.basics import (
    CreateChannel,
    EditPost,
    History,
    ListChannels,
    Login,
    PasswordLogin,
    Publish,
    React,
    Search,
    Send,
)
from bulletin.core.operations.channels import CountUnread, PinPost
from bulletin.core.operations.feed import Changes, ListChanges
from bulletin.core.operations.files import Upload
from bulletin.core.operations.people import DeleteRecent, LinkLogin
from bulletin.core.operations.polls import CastVote
from bulletin.core.operations.replies import TOKEN_PREFIX, LoggedIn, Posted, SettingsShown
from bulletin.core.operations.reports import ListReports, ReportPost
from bulletin.core.operations.settings import SetSetting, ShowSettings
from bulletin.core.operations.table import Query, Write
from bulletin.core.operations.threads import FollowThread, ListThreads, MarkThread, ResolveThread
from tests.equipment.simulation.board_tier.clients import (
    CHANNELS,
    GROUP_USERS,
    OWNED_CHANNEL,
    PASSWORD_USERS,
    USERS,
    Call,
    SimulatedClient,
)

MEMBER: Final = "lia"
MEMBERS_CHANNEL: Final = "toca"
SNOOP: Final = "teo"
"""An administrator whom nobody adds to a group conversation."""
FORGED_TOKEN: Final = TOKEN_PREFIX + "x" * 43


class MaliciousVisitor(SimulatedClient):
    """Sees the ids and contents of other clients' writes, but not their tokens. It replays them and predicts the next ids."""

    _account = ""

    def _send_random_request(self) -> None:
        if not self._cluster.is_load_running:
            return
        if self._cluster.groups and self.rng.random() < 0.2:
            self._attack_group()
            return
        seen = [
            call
            for call in self._cluster.calls[-30:]
            if call.reader in PASSWORD_USERS
            and isinstance(call.request, Write)
            and not isinstance(call.request, PasswordLogin | LinkLogin | Upload)
        ]
        if seen:
            self._attack(self.rng.choice(seen))
        else:
            self.later(0.05, self._schedule_request)

    def _attack(self, victim: Call) -> None:
        rng, (session, number) = self.rng, victim.id.split(":")
        predicted = f"{session}:{int(number) + rng.randint(1, 20)}"
        request, id_ = rng.choice(
            (
                (victim.request, victim.id),
                (Login(victim.reader), predicted),
                (Publish(victim.reader, rng.choice(CHANNELS), self._text()), predicted),
            )
        )
        assert isinstance(request, Write)
        self._send_attack(request, id_, token=rng.choice(("", "", FORGED_TOKEN)))

    def _attack_group(self) -> None:
        """Try to read, join or change a group conversation."""
        rng, user, group = self.rng, self._account or USERS[0], self.rng.choice(self._cluster.groups[-3:])
        level, token = self._level(), self._tokens.get(self._account, "")
        requests: tuple[Write | Query, ...] = (
            History(level, PageQuery(StreamKind.CHANNEL, group, None, None, None, 5)),
            ShowSettings(level, self._account, group),
            ListThreads(level, user="", channel=group),
            Search(level, self._account, "client", group, None, 5),
            SetSetting(user, ROLE, group, user, rng.choice((OWNER, "membro"))),
            SetSetting(user, ROLE, group, rng.choice(GROUP_USERS), None),
            SetSetting(user, *rng.choice(((PRIVATE, group, "", None), (REMOVED, group, "", True)))),
            Publish(user, group, self._text(), reply=rng.randrange(2)),
            EditPost(user, False, group, 1, message=""),
            CastVote(user, group, 1, (1,)),
            rng.choice((FollowThread, ResolveThread, PinPost))(user, group, 1),
            MarkThread(user, group, 0, 1),
            ReportPost(user, group, 1),
        )
        self._cluster.count_event("group_attacked")
        self._send_attack(rng.choice(requests), None, self._account if token else "", token)

    def _send_attack(
        self, request: Write | Query, id_: str | None, reader: str = "", token: str = ""
    ) -> None:
        if id_ is not None and (
            id_ in self.pending or self._shared_requests.setdefault(id_, request) != request
        ):
            id_ = None  # a late reply to the other request would be mistaken for this one's
        self._cluster.count_event("attacks")
        self.ask(request, id_, self._schedule_request, reader, token)

    def check_replays(self, log: Sequence[tuple[int, bytes]], document: BootstrapDocument) -> None:
        """Check that no replay of an authenticated write got its reply."""
        by_others = [call for call in self._cluster.calls if call.reader in PASSWORD_USERS]
        accepted = {(call.id, call.request.user) for call in by_others if isinstance(call.outcome, Posted)}  # type: ignore[union-attr]
        for call in self.completed:
            write = (call.id, getattr(call.request, "user", ""))
            if call.reader != MEMBER and write in accepted and isinstance(call.outcome, Posted):
                # Only the log shows how a write was first accepted: that attempt's reply may have been lost.
                assert write in _unprotected_writes(log, document), (
                    f"S18: a replay of {call.id} got its reply"
                )

    def check_groups_are_hidden(self) -> None:
        """Check that every request about a group conversation was refused, and that no reply named one."""
        for call in self.completed:
            if not isinstance(call.outcome, Refusal | Unreachable):
                exchange = repr((call.request, call.outcome))
                assert not any(group in exchange for group in self._cluster.groups), (
                    f"S19: an outsider's {type(call.request).__name__} reached a group conversation"
                )


class MaliciousMember(MaliciousVisitor):
    """Also has an account and a channel, with which it turns on other users."""

    _account = MEMBER

    def _attack(self, victim: Call) -> None:
        rng, token, user = self.rng, self._tokens.get(MEMBER), victim.reader
        if token is None:
            self._send_attack(PasswordLogin(MEMBER, f"senha de {MEMBER}"), None)
            return
        seq = rng.randint(1, 5)
        request = rng.choice(
            (
                CreateChannel(MEMBER, MEMBERS_CHANNEL),
                SetSetting(MEMBER, MUTED, rng.choice((MEMBERS_CHANNEL, OWNED_CHANNEL, "")), user, 60),
                SetSetting(MEMBER, BANNED, which=user, value=True),
                SetSetting(MEMBER, ADMINISTRATOR, which=MEMBER, value=True),
                SetSetting(MEMBER, ROLE, OWNED_CHANNEL, MEMBER, OWNER),
                SetSetting(MEMBER, PRIVATE, OWNED_CHANNEL, value=None),
                EditPost(MEMBER, False, OWNED_CHANNEL, seq, message=""),
                EditPost(MEMBER, True, user, seq, message=""),
                React(MEMBER, True, user, seq, "👍"),
                Send(MEMBER, user, self._text()),
                Publish(user, CHANNELS[0], self._text()),
            )
        )
        self._send_attack(request, victim.id, MEMBER, token)


class MaliciousAdministrator(MaliciousVisitor):
    """Looks for other people's group conversations with an administrator's permissions, and attacks those that it knows."""

    _account = SNOOP
    _cursor = ""

    def _schedule_request(self) -> None:
        self.later(0.1 * self.rng.random(), self._send_random_request)

    def _send_random_request(self) -> None:
        if not self._cluster.is_load_running:
            return
        rng, token = self.rng, self._tokens.get(SNOOP)
        if token is None:
            self._send_attack(PasswordLogin(SNOOP, f"senha de {SNOOP}"), None)
        elif self._cluster.groups and rng.random() < 0.5:
            self._attack_group()
        else:
            self._send_attack(self._survey(), None, SNOOP, token)

    def _survey(self) -> Write | Query:
        """Return a request about the whole board."""
        rng, level = self.rng, self._level()
        if rng.random() < 0.2:  # The simulated store builds its whole index for these.
            search = Search(level, SNOOP, "client", None, None, 50)
            return rng.choice(
                (search, CountUnread(level, SNOOP), DeleteRecent(SNOOP, rng.choice(GROUP_USERS)))
            )
        if rng.random() < 0.2:  # Even the report of a group's post must not name the group.
            return ListReports(level, SNOOP)
        changes = ListChanges(level, SNOOP, self._cursor)
        return rng.choice(
            (changes, changes, ListChannels(level), ShowSettings(level, SNOOP, audit_log=rng.random() < 0.5))
        )

    def _note_conversation(self, call: Call) -> None:
        if isinstance(call.outcome, Changes):
            self._cursor = call.outcome.cursor
        # The first appointment can be lost with its server.
        elif isinstance(call.outcome, LoggedIn) or (
            isinstance(call.outcome, SettingsShown) and call.outcome.settings.get(ADMINISTRATOR) is False
        ):
            appointment = SetSetting(user="", what=ADMINISTRATOR, which=SNOOP, value=True)
            self.administer(self.rng.choice(self._cluster.servers), appointment)


def _unprotected_writes(
    log: Sequence[tuple[int, bytes]], document: BootstrapDocument
) -> Iterator[tuple[str, str]]:
    """Yield the id and user of each write that was accepted without a token, while its name had no password.

    Anybody may retry such a write.
    """
    machine = StateMachine.empty(document.users_max, document.channels_max)
    for position, encoded in log:
        command, outcome = decode(encoded), machine.apply(position, 1, encoded)
        is_accepted = not (outcome.answer.code or outcome.duplicate)
        has_password = machine.settings.users.has_password(command.user)
        if is_accepted and command.auth is AuthMethod.UNAUTHENTICATED and not has_password:
            yield command.id, command.user


def check_non_interference(log: Sequence[tuple[int, bytes]], document: BootstrapDocument) -> None:
    """Apply the log again without the refused commands of outsiders, and check that all other results stay the same.

    :param log: the position and the encoding of every command.
    """
    whole, purged = (StateMachine.empty(document.users_max, document.channels_max) for _ in range(2))
    for position, encoded in log:
        command, answer = decode(encoded), whole.apply(position, 1, encoded).answer
        is_outsider = command.user in (MEMBER, SNOOP) or command.auth in (
            AuthMethod.UNAUTHENTICATED,
            AuthMethod.INVALID_TOKEN,
        )
        if not (answer.code and is_outsider):
            # Refused commands take clocks too, and a scheduled post's number is its clock.
            clock = command.clock if answer.code else answer.clock
            other = purged.apply(position, 1, encode(attrs.evolve(command, clock=clock))).answer
            assert (answer.code, answer.number, answer.flag) == (other.code, other.number, other.flag), (
                f"S18: refused requests changed the result of {command.id} by {command.user} from "
                f"{other.code or 'success'} to {answer.code or 'success'}"
            )
