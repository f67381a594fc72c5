"""Tests for a server's control socket, and for how ``bulletin-admin`` finds it."""

import json
import shutil
import socket
import stat
import tempfile
from pathlib import Path
from types import SimpleNamespace
from unittest.mock import AsyncMock, MagicMock, Mock

from twisted.internet import reactor
from twisted.logger import capturedLogs, formatEvent
from twisted.trial.unittest import TestCase

from bulletin.cli.admin.control_client import NoServerError, UnavailableError, ask_leader, fetch_local_states
from bulletin.cli.admin.control_connection import ControlConnection
from bulletin.core.board.settings import TOPIC
from bulletin.core.clocks import Instant
from bulletin.core.errors import Code, Refusal
from bulletin.core.etcd.requests import RequestFailed
from bulletin.core.levels import NEWEST_LEVEL
from bulletin.core.limits import REQUEST_BYTES_MAX
from bulletin.core.log.membership import Member, Membership
from bulletin.core.operations.replies import Noted, write
from bulletin.core.operations.request_codec import read
from bulletin.core.operations.settings import SetSetting
from bulletin.core.server.cluster.membership_messages import (
    ChangeVoter,
    FinishUpgrade,
    ListServers,
    NumberReserved,
    ReserveNumber,
    ServerList,
    ServerRow,
    VoterChangeOutcome,
    VoterChangeReply,
)
from bulletin.core.wire.refusals import refuse
from bulletin.i18n import Language, UserError
from bulletin.monitoring import http_client
from bulletin.monitoring.control_socket import CONTROL_SOCKET_NAME
from bulletin.monitoring.health import Health
from bulletin.roles.server import control
from bulletin.roles.server.control import ControlService

UNIX_PATH_MAX = 107


def fake_server(name, *, has_leader=True, refusal=None):
    """Return a fake server with the attributes that the control socket uses.

    :param has_leader: whether a leader answers its membership requests.
    :param refusal: the refusal for client requests, or None if they succeed.
    """
    (peer,) = members = (Member(b"m" * 16, name, "", 1),)
    core = SimpleNamespace(
        pusher=None,
        replica=SimpleNamespace(
            membership=Membership(members), cluster=b"c" * 16, board=SimpleNamespace(level=NEWEST_LEVEL)
        ),
        addresses=SimpleNamespace(endpoint={peer.id: "tcp://10.0.0.1:5561"}.get, unreachable_names=tuple),
    )
    rows = ServerList((ServerRow(b"m" * 16, name, "tcp://10.0.0.1:5561", True, True, 0, 0.0),))

    def administer(request, done):
        match request:
            case ListServers() if has_leader:
                done(rows)
            case ChangeVoter(member, votes) if has_leader:
                done(
                    VoterChangeReply(
                        VoterChangeOutcome.DONE
                        if member == b"m" * 16 and votes
                        else VoterChangeOutcome.UNKNOWN
                    )
                )
            case _:
                done(VoterChangeReply(VoterChangeOutcome.NO_LEADER))

    def handle_request(body, done):
        heading = read(body).header
        done(write(heading, Noted(), 0, 0.0) if refusal is None else refuse(heading, refusal, 0, 0.0))

    return SimpleNamespace(
        options=MagicMock(__getitem__=lambda _, key: {"name": name}[key]),
        holds_upgrade=False,
        reactor=reactor,
        health=lambda: Health(True, "Ready."),
        core=core,
        administer=administer,
        handle_request=handle_request,
        links=None,
        etcd=None,
        warning_checks=None,
        bucket=None,
        keys=None,
    )


class ControlTests(TestCase):
    def setUp(self):
        self.data = Path(tempfile.mkdtemp())
        self.addCleanup(shutil.rmtree, self.data, ignore_errors=True)

    def listen(self, directory, server):
        directory.mkdir(exist_ok=True)
        service = ControlService(server, directory)
        service.startService()
        self.addCleanup(lambda: service.running and service.stopService())
        return service

    async def ask(self, request, body=b""):
        response = await http_client.send_request(reactor, self.data, request, 30.0, body=body)
        return json.loads(response.body) if response.status == 200 else response.status

    async def names(self, data=None, seconds=30.0):
        admin = SimpleNamespace(reactor=reactor, options={"data": data or self.data, "timeout": seconds})
        return [state["name"] for state in await fetch_local_states(admin)]

    async def assert_lookup_fails(self, error, **arguments):
        try:
            await self.names(**arguments)
        except error:
            return
        self.fail("somebody answered")

    async def test_running_server_is_found_by_its_data_directory(self):
        service = self.listen(self.data, fake_server("alfa"))
        self.assertEqual(stat.S_IMODE((self.data / CONTROL_SOCKET_NAME).stat().st_mode), 0o600)
        self.assertEqual(await self.names(), ["alfa"])
        await service.stopService()
        self.assertEqual(list(self.data.iterdir()), [])
        await self.assert_lookup_fails(UserError)

    async def test_server_that_knows_the_leader_is_listed_first(self):
        for name in ("alfa", "beta", "caio"):
            self.listen(self.data / name, fake_server(name, has_leader=name == "beta"))
        self.assertEqual(await self.names(), ["beta", "alfa", "caio"])

    async def test_promoting_or_demoting_a_member_returns_the_outcome(self):
        admin = SimpleNamespace(reactor=reactor, options={"data": self.data, "timeout": 30.0})
        self.listen(self.data, fake_server("alfa"))
        for votes, outcome in (("yes", "done"), ("no", "unknown")):
            reply = await ask_leader(admin, f"POST /vote?member={(b'm' * 16).hex()}&votes={votes}")
            self.assertEqual(reply, {"outcome": outcome})

    async def test_routes_pass_their_arguments_to_the_leader(self):
        server, id_ = fake_server("alfa"), b"i" * 16
        server.administer = Mock(side_effect=lambda _question, done: done(NumberReserved(8)))
        self.listen(self.data, server)
        for route, question in (
            (f"vote?member={id_.hex()}", ChangeVoter(id_, votes=False, pins=False)),
            (f"vote?member={id_.hex()}&votes=yes&pins=yes", ChangeVoter(id_, votes=True, pins=True)),
            (f"number?request={id_.hex()}&above=7", ReserveNumber(id_, 7)),
            ("finish", FinishUpgrade()),
        ):
            self.assertEqual(await self.ask(f"POST /{route}"), {"number": 8})
            self.assertEqual(server.administer.call_args.args[0], question)
        for request in ("GET /finish", "GET /watch", "POST /forget?name=beta", "POST /"):
            self.assertEqual(await self.ask(request), 404)

    async def test_other_routes_return_what_their_work_returns(self):
        server = fake_server("alfa")
        server.etcd = AsyncMock(forget_server=AsyncMock(side_effect=RequestFailed("it is down")))
        server.etcd.reserve_number.side_effect = lambda above: above + 1
        server.warning_checks = AsyncMock(for_supervisor=AsyncMock(return_value="warnings"))
        server.summary_at_start, server.await_tables = lambda: "summary", lambda done: done(True)
        server.bucket = "bucket"
        self.patch(control, "probe", AsyncMock(return_value="probed"))
        self.patch(control, "find_leftovers", AsyncMock(return_value="found"))
        self.listen(self.data, server)
        for request, reply in (
            ("GET /summary", "summary"),
            ("GET /watch", "warnings"),
            ("POST /number?above=7", 8),
            ("POST /forget?name=S%C3%A9+1", {"outcome": "no leader", "etcd": "it is down"}),
            ("POST /barrier", {"current": True}),
            ("POST /probe", "probed"),
        ):
            self.assertEqual(await self.ask(request), reply)
        self.assertEqual(await self.ask("POST /leftovers", b'{"age": 3}'), "found")
        server.etcd.forget_server.assert_called_once_with("Sé 1")
        control.probe.assert_called_once_with(server.core, server.etcd, "bucket")
        control.find_leftovers.assert_called_once_with(server, age=3)

    async def test_replies_of_a_batch_keep_the_order_of_its_requests(self):
        server, delays = fake_server("alfa"), {b"slow one": 0.001, b"fast one": 0}
        server.handle_request = lambda body, done: reactor.callLater(delays[body], done, body.upper())
        self.listen(self.data, server)
        response = await http_client.send_request(
            reactor, self.data, "POST /requests", 30.0, body=b"\n".join(delays)
        )
        self.assertEqual(response.body, "SLOW ONE\nFAST ONE")

    async def test_server_without_a_socket_is_warned_and_stops_cleanly(self):
        (self.data / CONTROL_SOCKET_NAME).mkdir()
        with capturedLogs() as events:
            await self.listen(self.data, fake_server("alfa")).stopService()
        self.assertIn(str(self.data / CONTROL_SOCKET_NAME), formatEvent(events[0]))

    async def test_admin_request_is_retried_on_the_next_server_only_after_a_temporary_error(self):
        admin = SimpleNamespace(
            reactor=reactor,
            options={"data": self.data, "timeout": 30.0},
            now=lambda: Instant(0.0, 0.0),
            show=SimpleNamespace(language=Language()),
        )

        async def outcome_type():
            try:
                return type(
                    await ControlConnection(admin).ask(
                        SetSetting(user="", what=TOPIC, channel="geral", value="x" * 500)
                    )
                )
            except UserError as error:
                return type(error)

        self.assertIs(await outcome_type(), NoServerError)
        self.listen(self.data / "beta", fake_server("beta", refusal=Refusal(Code.NO_LEADER)))
        self.assertIs(await outcome_type(), UnavailableError)
        self.listen(self.data / "caio", fake_server("caio"))
        self.assertIs(await outcome_type(), Noted)
        self.listen(self.data / "alfa", fake_server("alfa", refusal=Refusal(Code.FULL)))
        self.assertIs(await outcome_type(), UserError)

    async def test_oversized_request_is_refused_although_its_start_is_a_valid_request(self):
        server, handled = fake_server("alfa"), []
        server.handle_request = lambda body, done: (handled.append(body), done(b"{}"))
        self.listen(self.data, server)
        largest = b'{"service": "users", "data": {}}'.ljust(REQUEST_BYTES_MAX)
        for body, status in ((largest + b" ", 413), (3 * largest, 413), (largest, 200)):
            response = await http_client.send_request(reactor, self.data, "POST /request", 30.0, body=body)
            self.assertEqual(response.status, status)
        self.assertEqual(handled, [largest])

    async def test_admin_command_reports_an_oversized_request(self):
        admin = SimpleNamespace(
            reactor=reactor,
            options={"data": self.data, "timeout": 30.0},
            now=lambda: Instant(0.0, 0.0),
            show=SimpleNamespace(language=Language()),
        )
        self.listen(self.data, fake_server("alfa"))
        with self.assertRaises(UserError) as raised:
            await ControlConnection(admin).ask(
                SetSetting(user="", what=TOPIC, channel="geral", value="x" * REQUEST_BYTES_MAX)
            )
        self.assertIn(Refusal(Code.TOO_LARGE).sentence("en"), Language().translate_error(raised.exception))

    async def test_socket_works_in_a_directory_whose_path_exceeds_the_unix_limit(self):
        directory = self.data / ("x" * UNIX_PATH_MAX)
        self.listen(directory, fake_server("alfa"))
        self.assertEqual(await self.names(directory), ["alfa"])

    async def test_stale_socket_of_a_killed_server_is_ignored_and_replaced(self):
        with socket.socket(socket.AF_UNIX) as killed:
            killed.bind(str(self.data / CONTROL_SOCKET_NAME))
        await self.assert_lookup_fails(UserError)
        self.listen(self.data, fake_server("alfa"))
        self.assertEqual(await self.names(), ["alfa"])

    async def test_service_stops_cleanly_after_its_directory_is_removed(self):
        service = self.listen(self.data, fake_server("alfa"))
        shutil.rmtree(self.data)
        await service.stopService()
        await self.assert_lookup_fails(UserError)

    async def test_responsive_server_is_found_although_another_one_hangs(self):
        (self.data / "hangs").mkdir()
        with socket.socket(socket.AF_UNIX) as hung:
            hung.bind(str(self.data / "hangs" / CONTROL_SOCKET_NAME))
            hung.listen()
            await self.assert_lookup_fails(UnavailableError, seconds=0.1)
            self.listen(self.data / "alfa", fake_server("alfa"))
            self.assertEqual(await self.names(seconds=1.0), ["alfa"])

    async def test_unexpected_exception_is_answered_and_logged(self):
        async def forget_server(_name):
            raise ZeroDivisionError

        server = fake_server("alfa")
        server.etcd = SimpleNamespace(forget_server=forget_server)
        self.listen(self.data, server)
        admin = SimpleNamespace(reactor=reactor, options={"data": self.data, "timeout": 30.0})
        with self.assertRaises(UserError) as caught:
            await ask_leader(admin, "POST /forget?name=beta")
        self.assertNotIsInstance(caught.exception, UnavailableError)
        self.assertEqual(len(self.flushLoggedErrors(ZeroDivisionError)), 1)
