"""Tests the queries behind ``/api/cluster``."""

import json
import re
from pathlib import Path
from random import Random

from twisted.internet.defer import Deferred
from twisted.internet.task import Clock
from twisted.trial.unittest import SynchronousTestCase

from bulletin.client.cluster_status import REFERENCE_TIMEOUT_SECONDS, ClusterStatus
from bulletin.core.clocks import Instant, LamportClock, RoundResult, SyncState
from bulletin.core.log.membership import BootstrapDocument, Member
from bulletin.core.reference.coordinator import Coordinator
from bulletin.core.reference.registration import ReferenceRecord
from bulletin.core.wire.envelope import Dialect
from bulletin.core.wire.reference import (
    ClockRow,
    ClocksReply,
    ClocksRequest,
    HeartbeatRequest,
    LogState,
    MemberRow,
    MembersReply,
    RankRequest,
    ReferenceMessage,
    encode,
    read_request,
)
from bulletin.runtime.service import Role
from tests.support.memory_transport import MemoryNetwork

ENDPOINT = "tcp://127.0.0.1:5560"
MANUAL = Path(__file__).parent.parent.parent / "docs/reference/http.md"
MEMBERS = tuple(
    Member(name.encode().ljust(16), name, f"tcp://{name}:1", rank) for rank, name in enumerate("abc", 1)
)
DOCUMENT = BootstrapDocument(b"C" * 16, MEMBERS).encode()


class QueryingRole(Role):
    def open(self):
        self.cluster = ClusterStatus(self, ENDPOINT, LamportClock())


class ClusterTests(SynchronousTestCase):
    """Queries the real reference logic over sockets in memory."""

    def setUp(self):
        self.clock = Clock()
        self.network = MemoryNetwork(self.clock)
        self.coordinator = Coordinator(ReferenceRecord((), DOCUMENT), LamportClock(), Random(1), self.now())
        self.requests = []
        self.is_responsive = True
        self.role = QueryingRole(sockets=self.network.sockets, reactor=self.clock, instant=self.now)
        self.role.startService()
        self.addCleanup(self.role.stopService)

    def now(self):
        return Instant(self.clock.seconds(), 1.7e9 + self.clock.seconds())

    def listen(self):
        transport = self.network.sockets.Transport()
        self.router = self.network.sockets.Router(transport, listen=(ENDPOINT,), received=self.received)

    def received(self, route, parts):
        self.requests.append(read_request(parts[0]).body)
        if self.is_responsive:
            self.coordinator.receive(route, parts, self.now())
            for to, frame in self.coordinator.ready(self.now()).replies:
                self.router.send_to(to, frame)

    def send_heartbeat(self, name, log):
        """Register a server with the reference, and send its heartbeat."""
        member = name.encode().ljust(16)
        for body in (
            RankRequest(name, f"tcp://{name}:1", member, DOCUMENT, 3),
            HeartbeatRequest(name, member, b"C" * 16, log),
        ):
            frame = encode(ReferenceMessage(body, Dialect.SERVICE, 1, 1.0))
            self.coordinator.receive((name.encode(),), [frame], self.now())
        self.coordinator.ready(self.now())

    def ask(self):
        return Deferred.fromCoroutine(self.role.cluster.state())

    def state(self):
        result = self.ask()
        self.clock.advance(0)
        return json.loads(json.dumps(self.successResultOf(result)))

    def test_state_reports_the_leader_log_positions_and_dead_servers(self):
        self.listen()
        self.send_heartbeat("a", LogState(4, 20, 19, "a"))
        self.send_heartbeat("b", LogState(4, 18, 18, "a"))
        state = self.state()
        self.assertEqual((state["reference"], state["leader"], state["term"]), (True, "a", 4))
        self.assertEqual([server["name"] for server in state["servers"]], ["a", "b", "c"])
        self.assertEqual([server["alive"] for server in state["servers"]], [True, True, False])
        self.assertEqual([server["last"] for server in state["servers"]], [20, 18, None])
        self.assertEqual([server["committed"] for server in state["servers"]], [19, 18, None])
        self.assertEqual(state["clocks"][0]["name"], "reference")

    def test_deposed_or_dead_leader_is_not_reported_as_leader(self):
        self.listen()
        self.send_heartbeat("a", LogState(4, 20, 19, "a"))
        self.send_heartbeat("b", LogState(5, 21, 21, "b"))
        self.assertEqual(self.state()["leader"], "b")
        self.clock.advance(2)
        self.send_heartbeat("c", LogState(6, 21, 21))
        self.clock.advance(2)
        state = self.state()
        self.assertEqual((state["leader"], state["term"]), (None, None), "nobody else is alive")

    def test_concurrent_callers_share_one_query(self):
        self.listen()
        first, second = self.ask(), self.ask()
        self.clock.advance(0)
        self.assertEqual(self.successResultOf(first), self.successResultOf(second))
        self.assertEqual(len(self.requests), 2, "one for the clocks, one for the members")
        self.clock.advance(100)
        self.assertEqual(len(self.requests), 2, "the reference is not polled in the background")

    def test_unreachable_reference_is_reported_at_once(self):
        state = self.state()
        self.assertIs(state["reference"], False)
        self.assertEqual((state["leader"], state["servers"], state["clocks"]), (None, [], []))
        self.listen()
        self.assertIs(self.state()["reference"], True)

    def test_silent_reference_is_reported_after_the_timeout(self):
        self.listen()
        self.is_responsive = False
        result = self.ask()
        self.clock.advance(REFERENCE_TIMEOUT_SECONDS - 0.1)
        self.assertNoResult(result)
        self.clock.advance(0.2)
        self.assertIs(self.successResultOf(result)["reference"], False)
        self.is_responsive = True
        self.assertIs(self.state()["reference"], True)

    def test_http_reference_documents_every_field_and_value(self):
        rows = [
            ClockRow("a", 1, state=state, standing=each)
            for state in SyncState
            for each in (None, *RoundResult)
        ]

        def received(route, parts):
            wants_clocks = isinstance(read_request(parts[0]).body, ClocksRequest)
            members = MembersReply(
                (MemberRow("x", 1, True, 0.5, 3),)
            )  # a third-party server, which reports no log
            body = ClocksReply(1.7e9, 1, tuple(rows)) if wants_clocks else members
            self.router.send_to(route, encode(ReferenceMessage(body, Dialect.SERVICE, 1, 1.0)))

        self.received = received
        self.listen()
        real = self.state()
        section = MANUAL.read_text().partition("\n## Cluster status\n")[2].partition("\n## ")[0]
        (example,) = re.findall(r"```json\n(.*?)```", section, re.DOTALL)
        documented = json.loads(example)
        self.assertEqual(list(documented), list(real))
        for rows in ("servers", "clocks"):
            self.assertEqual(list(documented[rows][0]), list(real[rows][0]))
        for word in {word for clock in real["clocks"] for word in (clock["state"], clock["round"] or "used")}:
            self.assertIn(f"`{word}`", section)
