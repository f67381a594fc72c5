"""Tests of the steps that a server derives from a request. The tests run the steps themselves."""

from random import Random
from typing import Any

import msgpack
from hypothesis import strategies as st
from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.board.commands import Command, IdScope, OperationId, decode
from bulletin.core.board.state_machine import StateMachine
from bulletin.core.clocks import CorrectedClock, Instant, LamportClock
from bulletin.core.errors import Code, Refusal
from bulletin.core.levels import NEWEST_LEVEL
from bulletin.core.operations.basics import History, ListUsers
from bulletin.core.operations.replies import LoggedIn
from bulletin.core.server.auth.login import PasswordLogins
from bulletin.core.server.auth.passwords import derive_at_once
from bulletin.core.server.reporting.notices import Notices
from bulletin.core.server.reporting.security_log import SecurityLog
from bulletin.core.server.request_steps import Derive, Propose, Read, Request
from bulletin.core.server.requests import (
    REQUEST_TIMEOUT_SECONDS,
    SALTS_PER_BATCH,
    Requests,
)
from bulletin.core.wire import broker
from tests.core.board.command_builders import Driver, create, login
from tests.equipment.linearizability.command_kinds import CommandKind
from tests.support.properties import given, settings

NOW = Instant(50.0, 1_700_000_000.0)
BROKER_ID = bytes(range(16))


class RequestsTests(SynchronousTestCase):
    def setUp(self) -> None:
        self.lamport = LamportClock(100)
        clock = CorrectedClock(NOW, offset=5.0)
        log = SecurityLog(Notices())
        self.requests = Requests(self.lamport, clock, lambda: NOW, Random(1).randbytes, log)
        passwords = PasswordLogins(clock, lambda: NOW, b"key", self.requests.command, log.record_lockout)
        passwords.register(self.requests.features)
        self.requests.board = StateMachine.empty(9, 9)
        self.requests.board.level = NEWEST_LEVEL
        Driver(self.requests.board).apply_entry(login("1", "ana"), login("2", "bia"), create("3", "geral"))

    def open(self, service: str, /, left: int = 4000, attempt: int = 1, **data: Any) -> Request:
        body = msgpack.packb({"service": service, "data": data})
        return self.requests.open(broker.ForwardedRequest(BROKER_ID, attempt, left, body), NOW)

    def first(self, service: str, /, **data: Any) -> object:
        return self.requests.begin(self.open(service, **data), NOW)

    def command(self, service: str, **data: Any) -> Command:
        step = self.first(service, **data)
        assert isinstance(step, Propose), step
        return decode(step.command)

    def test_login_channel_creation_post_and_private_message_each_become_one_log_command(self) -> None:
        logged_in = self.command("login", user="ana")
        self.assertEqual(
            (logged_in.kind, logged_in.user, logged_in.target, logged_in.message),
            (CommandKind.LOGIN, "ana", "", ""),
        )
        channel = self.command("channel", canal="turma", user="ana")
        self.assertEqual(
            (channel.kind, channel.user, channel.target), (CommandKind.CREATE_CHANNEL, "ana", "turma")
        )
        post = self.command("publish", user="ana", canal="geral", message="oi")
        self.assertEqual(
            (post.kind, post.user, post.target, post.message), (CommandKind.PUBLISH, "ana", "geral", "oi")
        )
        private = self.command("message", src="ana", dst="bia", message="psst")
        self.assertEqual((private.kind, private.user, private.target), (CommandKind.SEND, "ana", "bia"))

    def test_users_and_history_requests_are_handled_as_reads_of_the_matching_query_type(self) -> None:
        for service, data, kind in (("users", {}, ListUsers), ("history", {"canal": "geral"}, History)):
            step = self.first(service, **data)
            assert isinstance(step, Read)
            self.assertIsInstance(step.query, kind)

    def test_first_password_login_hashes_the_password_then_proposes_a_command_then_returns_a_token(
        self,
    ) -> None:
        request = self.open("login", user="ana", password="segredo")
        derive = self.requests.begin(request, NOW)
        assert isinstance(derive, Derive)
        keys: list[bytes | None] = []
        derive_at_once(derive.password.encode(), derive.salt, keys.append)
        propose = self.requests.resume(request, keys[0])
        assert isinstance(propose, Propose)
        self.assertEqual(decode(propose.command).kind, CommandKind.LOGIN)
        result = self.requests.resume(request, LoggedIn(existing=True))
        assert isinstance(result, LoggedIn)
        self.assertTrue(result.token)

    def test_request_is_refused_if_a_snapshot_replaces_the_board_between_its_steps(self) -> None:
        request = self.open("login", user="ana", password="segredo")
        self.assertIsInstance(self.requests.begin(request, NOW), Derive)
        self.requests.board = None
        refusal = self.requests.resume(request, bytes(64))
        self.assertEqual(self.requests.reply(request, refusal, NOW).result, broker.RETRY_ELSEWHERE)

    def test_final_result_is_kept_while_there_is_no_board(self) -> None:
        self.requests.board = None
        request = self.open("login", user="ana")
        for result in (self.requests.begin(request, NOW), self.first("unknown"), LoggedIn(existing=True)):
            self.assertIs(self.requests.resume(request, result), result)

    def test_write_is_identified_by_user_and_request_id_or_by_the_brokers_id_if_the_client_sent_none(
        self,
    ) -> None:
        own = self.command("publish", user="ana", canal="geral", message="oi", id="x")
        self.assertEqual(own.operation, OperationId(IdScope.USER, "ana", "x"))
        other = self.command("publish", user="ana", canal="geral", message="oi")
        self.assertEqual(other.operation, OperationId(IdScope.BROKER, "", BROKER_ID.hex()))

    def test_command_is_stamped_with_the_lamport_clock_and_the_synchronized_time(self) -> None:
        first = self.command("publish", user="ana", canal="geral", message="oi", clock=200)
        self.assertEqual((first.clock, first.time, first.bound), (201, NOW.wall + 5.0, None))
        second = self.command("publish", user="ana", canal="geral", message="oi", clock=None)
        self.assertEqual(second.clock, 202)

    def test_every_proposed_command_gets_a_different_salt(self) -> None:
        salts = {self.command("login", user="ana").salt for _ in range(3 * SALTS_PER_BATCH)}
        self.assertEqual(len(salts), 3 * SALTS_PER_BATCH)

    def test_command_uses_the_client_timestamp_if_valid_and_the_board_time_otherwise(self) -> None:
        sent = self.command("login", user="ana", timestamp=12.5)
        self.assertEqual((sent.timestamp, sent.sent), (12.5, None))
        whole = self.command("login", user="ana", timestamp=12)
        self.assertEqual((whole.timestamp, whole.sent), (12.0, 12))
        for strange in ([1], "yesterday", None):
            command = self.command("login", user="ana", timestamp=strange)
            self.assertEqual(command.timestamp, NOW.wall + 5.0)

    def test_refused_request_does_not_advance_the_lamport_clock(self) -> None:
        refused = self.first("publish", user="ana", canal="geral", message="oi", clock=-1)
        assert isinstance(refused, Refusal)
        self.assertEqual(refused.code, Code.INVALID_CLOCK)
        self.assertEqual(self.lamport.value, 100)

    def test_request_expires_at_the_servers_own_timeout_or_the_brokers_deadline_whichever_is_first(
        self,
    ) -> None:
        self.assertEqual(self.open("users", left=4400).deadline, NOW.monotonic + REQUEST_TIMEOUT_SECONDS)
        self.assertAlmostEqual(self.open("users", left=1100).deadline, NOW.monotonic + 1.0)
        self.assertLessEqual(self.open("users", left=0).deadline, NOW.monotonic)

    def test_no_leader_error_can_guarantee_that_a_write_had_no_effect_only_on_its_first_attempt(self) -> None:
        first, second = self.open("login", user="ana"), self.open("login", attempt=2, user="ana")
        self.assertTrue(first.refusal(Code.NO_LEADER).definite)
        self.assertFalse(first.refusal(Code.NO_LEADER, had_no_effect=False).definite)
        self.assertFalse(second.refusal(Code.NO_LEADER).definite)

    @settings(max_examples=150)
    @given(
        st.sampled_from(["publish", "message", "login", "channel"]),
        st.dictionaries(
            st.sampled_from(["user", "canal", "message", "dst", "timestamp", "clock", "id", "src"]),
            st.none() | st.integers(-(2**63), 2**64 - 1) | st.floats() | st.text(max_size=70) | st.booleans(),
        ),
    )
    def test_every_proposed_command_can_be_decoded(self, service: str, data: dict[str, Any]) -> None:
        step = self.first(service, **data)
        if isinstance(step, Propose):
            decode(step.command)
        else:
            self.assertIsInstance(step, Refusal)
