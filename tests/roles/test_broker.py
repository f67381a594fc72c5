"""Tests for the broker role, both with fake sockets and with real pyzmq peers."""

from collections import Counter
from itertools import pairwise
from pathlib import Path

import zmq
from twisted.internet.task import Clock
from twisted.logger import LogLevel, capturedLogs
from twisted.python import usage
from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.broker import DRAIN_TIMEOUT_SECONDS, QueueLimits
from bulletin.core.clocks import Instant
from bulletin.core.limits import BATCH_BYTES_MAX, MIB, REQUEST_BYTES_MAX
from bulletin.core.wire import broker as wire
from bulletin.core.wire.machines import MACHINES_REQUEST, MachineList, read_machines
from bulletin.roles.broker import LEADERLESS_SECONDS, TICK_SECONDS, Broker, Options
from bulletin.roles.machine.topology import Machine, Topology
from bulletin.roles.machine.topology_file import TOPOLOGY_FILE, save_topology
from bulletin.runtime.service import StartError
from tests.support.fake_broker_peers import outer_map_of, refusal_of, request_body
from tests.support.memory_sockets import Sockets
from tests.support.metric_samples import values_of
from tests.transport.loopback import LoopbackTestCase

ANY = "tcp://127.0.0.1:0"


def parse(*arguments):
    """Options with free ports, unless others are given. The tests' servers are plain sockets, without keys."""
    options = Options({"BULLETIN_KEYS": "none"})
    options.parseOptions(["--clients", ANY, "--servers", ANY, *arguments])
    return options


class MachineListTests(SynchronousTestCase):
    def announced(self, topology):
        directory, sockets = Path(self.mktemp()), Sockets()
        directory.mkdir()
        save_topology(directory, topology)
        broker = Broker(parse("--machines", str(directory / TOPOLOGY_FILE)), sockets=sockets, reactor=Clock())
        broker.startService()
        _, clients = sockets.routers
        clients.deliver(((b"c", b""), [MACHINES_REQUEST]))
        return read_machines(clients.sent[-1][1], MachineList)

    def test_machine_that_nobody_has_joined_does_not_pass_for_the_last_of_a_board(self):
        """A rolled-back first machine is in that state after ``add-machine``."""
        one, two = Machine("1", 1, "one", 5555, (1,)), Machine("4", 4, "two", 5555, (4,))
        self.assertEqual(self.announced(Topology("board", "1", (one,))), MachineList("board"))
        last = Topology("board", "1", (one, two)).without(["4"])
        self.assertEqual(self.announced(last), MachineList("board", "tcp://one:5555"))


class InMemoryBrokerTests(SynchronousTestCase):
    def setUp(self):
        self.clock = Clock()
        self.sockets = Sockets()
        self.broker = Broker(
            parse("--pending", "8"),
            sockets=self.sockets,
            reactor=self.clock,
            instant=lambda: Instant(self.clock.seconds(), 1_700_000_000.0 + self.clock.seconds()),
        )
        self.broker.startService()
        self.servers, self.clients = self.sockets.routers
        self.addCleanup(self.stop)

    def stop(self):
        stopped = self.broker.stopService()
        self.clock.pump([0.05] * 60)
        self.successResultOf(stopped)
        self.assertEqual(self.clock.getDelayedCalls(), [])

    def send_from_server(self, message, identity=b"A"):
        self.servers.deliver(((identity,), [wire.TO_BROKER.encode(message)]))

    def ready(self, identity=b"A"):
        self.send_from_server(wire.ServerHeartbeat("s", 1, True, 0, 1, 1.0), identity)

    def dispatched(self, identity=b"A"):
        """Return all requests that were dispatched to a server."""
        messages = [
            wire.TO_SERVER.decode(frame) for envelope, frame in self.servers.sent if envelope == (identity,)
        ]
        return [
            request
            for message in messages
            if isinstance(message, wire.Requests)
            for request in message.requests
        ]

    def send_request(self, client=b"c", content=None):
        self.clients.deliver(((client, b""), [content or request_body()]))

    def reply(self, request, identity=b"A", content=b"done"):
        row = wire.ForwardedReply(request.id, request.attempt, wire.SUCCESS, content)
        self.send_from_server(wire.Replies((row,), 1, 1.0), identity)

    def samples(self):
        return values_of(self.broker.samples())

    def test_clients_learn_when_no_server_has_led_for_a_while(self):
        for term, seconds, expected in ((0, LEADERLESS_SECONDS - 1, False), (0, 2, True), (3, 2, False)):
            for _ in range(round(4 * seconds)):
                self.send_from_server(wire.ServerHeartbeat("s", 1, True, term, 1, 1.0))
                self.clock.advance(0.25)
            self.send_request(content=MACHINES_REQUEST)
            self.assertIs(read_machines(self.clients.sent[-1][1], MachineList).is_leaderless, expected)

    def test_idle_broker_wakes_only_for_heartbeats_and_requests_never_delay_one(self):
        heartbeats, wake_ups = [], set()
        for step in range(1000):
            self.ready()
            self.servers.sent.clear()
            if step > 500 and step % 73 == 0:
                self.send_request()
                self.reply(*self.dispatched())
            self.clock.advance(0.01)
            messages = [wire.TO_SERVER.decode(frame) for _, frame in self.servers.sent]
            heartbeats += [step for each in messages if isinstance(each, wire.BrokerHeartbeat)]
            if 100 <= step < 500:
                wake_ups |= {call.getTime() for call in self.clock.getDelayedCalls()}
        self.assertLessEqual(len(wake_ups), 9)
        self.assertLessEqual(max(later - earlier for earlier, later in pairwise(heartbeats)), 51)

    def test_first_request_of_an_idle_broker_skips_a_server_that_has_fallen_silent(self):
        self.clock.pump([0.01] * 60)
        self.ready()
        self.clock.pump([0.01] * 101)
        self.send_request()
        self.assertEqual(self.dispatched(), [])

    def test_requests_of_one_reactor_turn_are_batched_and_replies_reach_their_clients(self):
        self.ready()
        self.servers.sent.clear()
        self.clients.deliver(((b"c1", b""), [request_body()]), ((b"c2",), [request_body("listar canais")]))
        self.assertEqual(len(self.servers.sent), 1)
        for number, request in enumerate(self.dispatched()):
            self.reply(request, content=b"%d" % number)
        self.assertEqual(self.clients.sent, [((b"c1", b""), b"0"), ((b"c2",), b"1")])

    def test_request_is_redispatched_when_its_server_goes_silent(self):
        self.ready(b"A")
        self.send_request()
        self.clock.pump([0.05] * 18)
        self.ready(b"B")
        self.clock.pump([0.05] * 4)
        self.assertEqual([request.attempt for request in self.dispatched(b"B")], [2])

    def test_request_is_redispatched_when_its_server_disconnects(self):
        self.ready(b"A")
        self.send_request()
        self.ready(b"B")
        self.servers.gone.add(b"A")
        self.clock.pump([0.05] * 14)
        self.assertEqual([request.attempt for request in self.dispatched(b"B")], [2])
        self.assertEqual(self.samples()["broker_unsent_total",], 1)

    def test_server_skipped_for_its_full_queue_does_not_raise_the_requests_attempt_number(self):
        self.ready(b"A")
        self.ready(b"B")
        self.servers.gone.add(b"A")
        self.send_request()
        self.assertEqual([request.attempt for request in self.dispatched(b"B")], [1])

    def test_replies_to_a_client_that_does_not_read_are_dropped_and_counted(self):
        self.ready()
        self.clients.gone.add(b"c")
        self.send_request()
        self.reply(*self.dispatched())
        self.assertEqual(self.samples()["broker_undelivered_total",], 1)
        self.assertEqual(self.samples()["broker_pending",], 0)

    def test_malformed_server_messages_are_counted(self):
        for _ in range(100):
            self.servers.deliver(
                ((b"A",), [b"\xc1"]), ((b"A", b""), [b"x"]), ((b"A",), []), ((b"A",), [b"a", b"b"])
            )
        self.assertEqual(self.samples()["broker_malformed_total",], 400)

    def test_warnings_about_malformed_messages_are_rate_limited(self):
        with capturedLogs() as events:
            for _ in range(50):
                self.servers.deliver(((b"A",), [b"junk"]))
                self.clients.deliver(((b"c", b""), []))
                self.clock.advance(TICK_SECONDS)
        warnings = [event["log_format"] for event in events if event.get("log_level") is LogLevel.warn]
        self.assertEqual([*Counter(warnings).values()], [3, 3])

    def test_broker_is_ready_only_while_a_server_is_ready(self):
        self.assertFalse(self.broker.health().ready)
        self.assertRegex(next(self.broker.missing_roles()), "a server.*--broker")
        self.ready()
        self.assertEqual((self.broker.health().ready, [*self.broker.missing_roles()]), (True, []))
        self.clock.pump([0.05] * 35)
        self.assertFalse(self.broker.health().ready)
        self.assertEqual(self.samples()["broker_servers", "ready"], 0)

    def test_metrics_count_refusals_per_error_code_and_requests_in_flight_per_server(self):
        self.ready()
        for _ in range(3):
            self.send_request()
        self.reply(self.dispatched()[0])
        samples = self.samples()
        self.assertEqual(samples["broker_taken_total",], 2)
        self.assertEqual(samples["broker_refused_total", "sobrecarregado"], 1)
        self.assertEqual(samples["broker_refused_total", "sem_servidores"], 0)
        self.assertEqual((samples["broker_pending",], samples["broker_in_flight", "0"]), (1, 1))
        self.assertEqual((samples["broker_answered_total",], samples["broker_succeeded_total",]), (1, 1))

    def test_sockets_limit_the_frame_size_and_the_receive_queue(self):
        """These limits bound the memory that the sockets can use."""
        self.assertEqual(self.clients.bounds.frame_bytes, 4 * REQUEST_BYTES_MAX)
        self.assertLessEqual(self.clients.bounds.receive_high_water_mark, 100)
        self.assertLessEqual(self.servers.bounds.receive_high_water_mark * BATCH_BYTES_MAX, 32 * MIB)

    def test_idle_broker_stops_immediately(self):
        self.successResultOf(self.broker.stopService())
        self.assertFalse(self.broker.health().ready)

    def test_shutdown_waits_for_pending_requests_and_refuses_new_ones(self):
        self.ready()
        self.send_request(b"old")
        stopped = self.broker.stopService()
        self.send_request(b"new")
        self.assertEqual(self.clients.sent[0][0], (b"new", b""))
        self.assertEqual(refusal_of(self.clients.sent[0][1]), ("sem_servidores", True))
        self.assertFalse(self.broker.health().ready)
        self.assertNoResult(stopped)
        self.reply(*self.dispatched())
        self.clock.advance(TICK_SECONDS)
        self.successResultOf(stopped)
        self.assertEqual(self.clients.sent[1], ((b"old", b""), b"done"))

    def test_shutdown_answers_a_stuck_request_with_a_timeout(self):
        self.ready()
        self.send_request()
        stopped = self.broker.stopService()
        for _ in range(round(DRAIN_TIMEOUT_SECONDS / 0.1) + 2):
            self.clock.advance(0.1)
            self.ready()
        self.successResultOf(stopped)
        self.assertEqual([refusal_of(reply) for _, reply in self.clients.sent], [("tempo_esgotado", False)])


class OptionsTests(SynchronousTestCase):
    def test_defaults_are_the_standard_ports_and_limits(self):
        defaults = {option.name: option.default for option in Options.table}
        self.assertEqual(
            (defaults["clients"], defaults["servers"]), ("tcp://127.0.0.1:5555", "tcp://127.0.0.1:5556")
        )
        self.assertEqual(
            QueueLimits(int(defaults["pending"]), int(defaults["pending-mib"]) * MIB), QueueLimits()
        )

    def test_invalid_options_produce_a_one_line_error(self):
        for arguments in (
            ["--clients", "tcp://127.0.0.1:99999"],
            ["--servers", "inproc://x"],
            ["--pending", "0"],
            ["extra"],
        ):
            error = self.assertRaises(usage.UsageError, parse, *arguments)
            self.assertEqual(len(str(error).splitlines()), 1)


class RealSocketBrokerTests(LoopbackTestCase):
    """Runs the broker between plain pyzmq clients and servers."""

    def setUp(self):
        super().setUp()
        self.broker = Broker(parse("--pending", "40"))
        self.broker.startService()
        self.addCleanup(self.broker.stopService)
        self.at_clients = self.broker._clients.endpoint
        self.at_servers = self.broker._servers.endpoint

    async def server(self, name=b"s1", session=1):
        """Connect a fake server and announce it as ready with a single heartbeat."""
        server = self.peer(zmq.DEALER, self.at_servers, ROUTING_ID=name)
        server.send(wire.TO_BROKER.encode(wire.ServerHeartbeat(name.decode(), session, True, 0, 1, 1.0)))
        await self.heard(server)
        return server

    async def dispatched(self, server, count=1):
        """Wait for the next requests that are dispatched to a server."""
        requests = []
        while len(requests) < count:
            message = wire.TO_SERVER.decode((await self.heard(server))[0][0])
            if isinstance(message, wire.Requests):
                requests.extend(message.requests)
        return requests

    def pending(self):
        return next(sample.value for sample in self.broker.samples() if sample.name == "broker_pending")

    def reply(self, server, request, content):
        row = wire.ForwardedReply(request.id, request.attempt, wire.SUCCESS, content)
        server.send(wire.TO_BROKER.encode(wire.Replies((row,), 1, 1.0)))

    async def test_req_client_gets_a_reply_to_each_request(self):
        server, client = await self.server(), self.peer(zmq.REQ, self.at_clients)
        for number in range(3):
            client.send(request_body(id=str(number)))
            (request,) = await self.dispatched(server)
            self.assertEqual(request.body, request_body(id=str(number)))
            self.reply(server, request, b"%d" % number)
            self.assertEqual(await self.heard(client), [[b"%d" % number]])

    async def test_dealer_client_gets_each_reply_framed_like_its_request(self):
        server, client = await self.server(), self.peer(zmq.DEALER, self.at_clients)
        client.send_multipart([request_body(id="bare")])
        client.send_multipart([b"", request_body(id="framed")])
        bare, framed = await self.dispatched(server, 2)
        self.reply(server, framed, b"to framed")
        self.reply(server, bare, b"to bare")
        self.assertEqual(await self.heard(client, 2), [[b"", b"to framed"], [b"to bare"]])

    async def test_request_without_exactly_one_body_frame_is_refused(self):
        """The broker must reply, or a REQ client would hang."""
        client = self.peer(zmq.REQ, self.at_clients)
        for frames in ([request_body(), request_body()], [b"", b""], [b"x"] * 50):
            client.send_multipart(frames)
            ((reply,),) = await self.heard(client)
            code, definite = refusal_of(reply)
            self.assertTrue(definite)
            self.assertEqual(code, "formato_invalido")

    async def test_oversized_request_is_refused_in_its_own_encoding(self):
        client = self.peer(zmq.REQ, self.at_clients)
        client.send(b"{" + bytes(REQUEST_BYTES_MAX))
        ((reply,),) = await self.heard(client)
        self.assertEqual(outer_map_of(reply)["data"]["erro"], "grande_demais")

    async def test_request_fails_over_when_its_server_is_killed(self):
        first, client = await self.server(b"s1"), self.peer(zmq.REQ, self.at_clients)
        client.send(request_body())
        (request,) = await self.dispatched(first)
        second = await self.server(b"s2")
        first.close()
        (again,) = await self.dispatched(second)
        self.assertEqual((again.id, again.attempt, again.body), (request.id, 2, request_body()))
        self.reply(second, again, b"done")
        self.assertEqual(await self.heard(client), [[b"done"]])

    async def test_requests_wait_for_the_first_server(self):
        client = self.peer(zmq.DEALER, self.at_clients)
        for number in range(5):
            client.send(request_body(id=str(number)))
        await self.until(lambda: self.pending() == 5)
        server = await self.server()
        self.assertEqual(len(await self.dispatched(server, 5)), 5)

    async def test_requests_above_the_pending_limit_are_refused_immediately(self):
        client = self.peer(zmq.DEALER, self.at_clients)
        for number in range(15):
            client.send(request_body(id=str(number)))
        replies = await self.heard(client, 5)
        self.assertEqual([refusal_of(reply) for (reply,) in replies], [("sobrecarregado", True)] * 5)
        self.assertEqual(
            [outer_map_of(reply)["dados"]["id"] for (reply,) in replies], ["10", "11", "12", "13", "14"]
        )

    async def test_port_in_use_fails_startup_and_leaves_nothing_open(self):
        other = Broker(parse("--clients", self.at_clients))
        error = self.assertRaises(StartError, other.startService)
        self.assertIn(self.at_clients.rpartition(":")[2], str(error))
        self.assertTrue(other.transport.closed)

    async def test_two_brokers_route_requests_independently(self):
        other = Broker(parse())
        other.startService()
        self.addCleanup(other.stopService)
        here = await self.server()
        there = self.peer(zmq.DEALER, other._servers.endpoint)
        there.send(wire.TO_BROKER.encode(wire.ServerHeartbeat("s1", 1, True, 0, 1, 1.0)))
        clients = [self.peer(zmq.REQ, self.at_clients), self.peer(zmq.REQ, other._clients.endpoint)]
        for client in clients:
            client.send(request_body())
        (one,), (two,) = await self.dispatched(here), await self.dispatched(there)
        self.assertNotEqual(one.id, two.id)
        self.reply(here, one, b"here")
        self.reply(there, two, b"there")
        self.assertEqual([await self.heard(client) for client in clients], [[[b"here"]], [[b"there"]]])
