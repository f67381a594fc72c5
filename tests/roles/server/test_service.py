import json
import shutil
import tempfile
import weakref
from pathlib import Path
from random import Random
from types import SimpleNamespace
from unittest.mock import ANY, Mock

import attrs
import msgpack
from cryptography.exceptions import UnsupportedAlgorithm
from twisted.internet.task import Clock
from twisted.logger import capturedLogs
from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.clocks import Instant
from bulletin.core.cluster_fence import SIGHTING_SECONDS
from bulletin.core.levels import NEWEST_LEVEL
from bulletin.core.limits import MIB
from bulletin.core.log.membership import BootstrapDocument, Member
from bulletin.core.raft.node import TICK_SECONDS
from bulletin.core.server.cluster.membership_messages import ListServers
from bulletin.core.server.config import ServerConfig
from bulletin.core.server.server import INTERNAL_ERROR
from bulletin.core.store.errors import StoreError, StoreFull
from bulletin.core.wire import peers as peer_wire, publications, reference as reference_wire
from bulletin.core.wire.broker import (
    HEARTBEAT_INTERVAL_SECONDS,
    SUCCESS,
    TO_BROKER,
    TO_SERVER,
    BrokerHeartbeat,
    ForwardedRequest,
    Replies,
    Requests,
    ServerHeartbeat,
)
from bulletin.core.wire.envelope import Dialect
from bulletin.core.wire.reference import (
    HeartbeatReply,
    HeartbeatRequest,
    ListedServer,
    RankReply,
    RankRequest,
    ReferenceMessage,
)
from bulletin.monitoring.health import Health
from bulletin.roles.machine.topology import Machine, Topology
from bulletin.roles.machine.topology_file import TOPOLOGY_FILE, save_topology
from bulletin.roles.server import Options, password_hashing, service
from bulletin.roles.server.control import describe_server
from bulletin.roles.server.service import DISK_CHECK_INTERVAL_SECONDS, ServerRole
from bulletin.runtime import shutdown
from bulletin.runtime.service import StartError
from bulletin.runtime.version import installed_version, version
from bulletin.transport.bounds import INTERNAL_BOUNDS, SERVER_TO_BROKERS_BOUNDS
from tests.equipment.simulation.store import SimulatedDisk, SimulatedStore
from tests.support.memory_sockets import Sockets
from tests.support.metric_samples import values_of

BROKER, PROXY, REFERENCE = "tcp://127.0.0.1:5556", "tcp://127.0.0.1:5557", "tcp://127.0.0.1:5560"
OWN, OTHER = "tcp://127.0.0.1:5561", "tcp://127.0.0.1:5562"
ME, PEER = b"m" * 16, b"f" * 16


def document(*members):
    return BootstrapDocument(
        b"k" * 16,
        tuple(Member(member, name, end, rank) for rank, (member, name, end) in enumerate(members, 1)),
        level=NEWEST_LEVEL,
    )


ONE_MEMBER = document((ME, "alfa", OWN))
TWO_MEMBERS = document((ME, "alfa", OWN), (PEER, "beta", OTHER))


class ServiceCase(SynchronousTestCase):
    def setUp(self):
        self.disk = SimulatedDisk(ME)
        self.reactor = Clock()
        self.reactor.callFromThread = lambda function, *arguments: self.reactor.callLater(
            0, function, *arguments
        )
        self.stderr, self.failed = [], []
        self.patch(shutdown, "print_error", self.stderr.append)
        self.patch(shutdown, "fail", lambda reactor, message: self.failed.append(message))
        self.number = 0

    def make_server(self, name="alfa", own=OWN, *words):
        self.sockets = Sockets()

        def make_store(call_from_thread, failed):
            self.fail_disk = failed
            return SimulatedStore(self.disk, call_from_thread)

        options = Options({})
        options.parseOptions(["--name", name, "--listen", own, "--expect", "1", "--data", "nowhere", *words])
        return ServerRole(
            options,
            rng=Random(1),
            make_store=make_store,
            sockets=self.sockets,
            reactor=self.reactor,
            instant=lambda: Instant(self.reactor.seconds() + 100, self.reactor.seconds() + 1e9),
        )

    def start(self, name="alfa", own=OWN, *words):
        self.server = self.make_server(name, own, *words)
        self.server.startService()
        self.broker = self.sockets.connected_to(BROKER)
        self.reference = self.sockets.connected_to(REFERENCE)

    def pass_time(self, seconds):
        for _ in range(round(seconds / TICK_SECONDS)):
            self.reactor.advance(TICK_SECONDS)
            self.reactor.pump([0, 0, 0])

    def broker_messages(self):
        """Return the messages sent to the broker since the last call."""
        return [TO_BROKER.decode(frame) for (frame,) in self.broker.take()]

    def bootstrap(self, bootstrap_document=ONE_MEMBER):
        """Answer the server's registration with a bootstrap document, as the reference would."""
        self.pass_time(TICK_SECONDS)
        (frame,) = self.reference.take()[-1]
        request = reference_wire.read_request(frame)
        reply = ReferenceMessage(
            RankReply(1, bootstrap_document.encode()), Dialect.SERVICE, 1, 1.0, request.nonce
        )
        self.reference.deliver(reference_wire.encode(reply))

    def become_ready(self, *words):
        self.start("alfa", OWN, *words)
        self.bootstrap()
        self.pass_time(2.5)
        self.session = self.current_session()
        self.send_broker_heartbeat()
        self.pass_time(0.2)

    def accepting_sessions(self):
        """Return the session of each heartbeat since the last call, or 0 where it accepted no requests."""
        return [
            beat.session * beat.accepts
            for beat in self.broker_messages()
            if isinstance(beat, ServerHeartbeat)
        ]

    def current_session(self):
        """Return the latest session in which the server accepts requests."""
        return [*filter(None, self.accepting_sessions())][-1]

    def send_broker_heartbeat(self, **fields):
        self.broker.deliver(TO_SERVER.encode(BrokerHeartbeat(b"broker 1", 1, 1.0, **fields)))

    def request(self, service, **data):
        self.number += 1
        body = msgpack.packb({"service": service, "data": data})
        request = ForwardedRequest(b"broker 1" + self.number.to_bytes(8, "big"), 1, 4000, body)
        self.broker.take()
        self.broker.deliver(TO_SERVER.encode(Requests(self.session, (request,), 1, 1.0)))
        self.pass_time(0.2)
        (reply,) = [
            r for message in self.broker_messages() if isinstance(message, Replies) for r in message.replies
        ]
        self.assertEqual(reply.id, request.id)
        return reply.result, msgpack.unpackb(reply.body)["data"]

    def stop(self):
        stopping = self.server.stopService()
        self.pass_time(3)
        self.successResultOf(stopping)
        self.assertEqual(self.reactor.getDelayedCalls(), [])


class ServiceTests(ServiceCase):
    def test_connections_follow_the_machines_of_the_board(self):
        folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        machines = Machine("1", 1, "one", 5555, (1,)), Machine("2", 2, "two", 6000, (2,))
        topology = Topology("board", "1", machines)
        save_topology(folder, topology)
        server = self.make_server("alfa", OWN, "--machines", str(folder / TOPOLOGY_FILE))
        server.startService()
        self.addCleanup(server.stopService)
        own = {BROKER: "broker", PROXY: "proxy", REFERENCE: "reference"}
        for expected in (own | {"tcp://two:6001": "broker", "tcp://two:6002": "proxy"}, own):
            self.pass_time(0.5)
            connected = [each for each in self.sockets.transport.sockets if each.connect and each.open]
            for socket in connected:
                socket.locked_out = socket.connect == (PROXY,)
            self.assertCountEqual([socket.connect[0] for socket in connected], expected)
            rows = server.links.connections()
            self.assertEqual({row["address"]: row["role"] for row in rows}, expected)
            self.assertEqual([row["address"] for row in rows if row["wrong_key"]], [PROXY])
            self.assertEqual({row["role"] for row in rows if row["connected"]} - {"proxy"}, {"reference"})
            save_topology(folder, topology.without(["2"]))

    def test_stopped_server_frees_its_state_machine_for_a_takeover(self):
        self.become_ready()
        list(self.server.samples())
        settings = weakref.ref(self.server.core.replica.board.settings)
        self.stop()
        # The fake sockets keep their callbacks.
        del self.sockets, self.broker, self.reference
        vars(self.server.sockets).clear()
        vars(self.server.transport).clear()
        self.server.free_state()
        self.assertIsNone(settings())

    def test_server_in_a_pool_repeats_the_trace_hint_for_a_terminal_that_attaches_later(self):
        self.patch(service, "TRACE_HINT_INTERVAL_SECONDS", 1.0)
        self.patch(service, "TRACE_HINTS", 3)
        for pool, hints in ((None, 1), ("pool", 3)):
            server = self.make_server()
            server.options["data-pool"] = pool
            with capturedLogs() as events:
                server.startService()
                self.pass_time(5)
            self.assertEqual(sum("--trace" in event["log_format"] for event in events), hints)
            server.stopService()
            self.pass_time(1)

    def test_failed_password_hash_is_reported_until_the_server_can_hash_again(self):
        def lack_memory(*_):
            raise MemoryError("19 MiB")

        def reported_failure():
            self.pass_time(password_hashing.RECHECK_SECONDS + 2)
            requests = [reference_wire.read_request(frame).body for (frame,) in self.reference.take()]
            return [each.condition for each in requests if hasattr(each, "condition")][-1].password_failure

        self.patch(password_hashing, "Thread", lambda target, name: SimpleNamespace(start=target))
        self.become_ready()
        shortage = self.patch(password_hashing, "derive_key", lack_memory)
        self.assertEqual(
            self.request("login", user="ana", password="segredo", id="1")[1]["erro"],
            "falha_ao_conferir_senha",
        )
        self.assertEqual(len(self.flushLoggedErrors(MemoryError)), 1)
        self.assertIn("19 MiB", reported_failure())
        self.assertEqual(self.flushLoggedErrors(MemoryError), [], "a failure that goes on is logged once")
        shortage.restore()
        self.assertEqual(reported_failure(), "")
        self.assertEqual(self.request("login", user="ana", password="segredo", id="1")[0], SUCCESS)
        self.stop()

    def test_empty_server_registers_with_the_reference_and_accepts_no_requests(self):
        self.start()
        self.pass_time(1)
        requests = [reference_wire.read_request(frame).body for (frame,) in self.reference.take()]
        self.assertEqual(set(requests), {RankRequest("alfa", OWN, ME, None, 1)})
        self.assertEqual(set(self.accepting_sessions()), {0})
        health = self.server.health()
        self.assertFalse(health.ready)
        self.assertIn("has no data yet", health.reason)
        self.stop()

    def test_server_registers_the_port_that_it_bound(self):
        self.start(own="tcp://127.0.0.1:0")
        self.pass_time(TICK_SECONDS)
        (frame,) = self.reference.take()[-1]
        self.assertEqual(reference_wire.read_request(frame).body.endpoint, "tcp://127.0.0.1:40001")
        self.stop()

    def test_bootstrapped_single_server_becomes_leader_and_ready(self):
        self.become_ready()
        self.pass_time(HEARTBEAT_INTERVAL_SECONDS)
        self.assertTrue(self.current_session())
        health = self.server.health()
        self.assertEqual(health, Health(True, "Ready; alfa is the leader.", is_leader=True))
        self.stop()

    def test_requests_are_answered_and_posts_are_published(self):
        self.become_ready()
        self.assertEqual(self.request("channel", canal="geral"), (SUCCESS, ANY))
        result, posted = self.request("publish", user="ana", canal="geral", message="oi")
        self.assertEqual((result, posted["seq"]), (SUCCESS, 1))
        published = [publications.read(*frames) for frames in self.sockets.connected_to(PROXY).take()]
        self.assertIn(
            "oi",
            [
                publication.message
                for publication in published
                if isinstance(publication, publications.Published)
            ],
        )
        _, page = self.request("history", canal="geral")
        self.assertEqual([post["message"] for post in page["messages"]], ["oi"])
        self.stop()

    def test_data_survives_a_restart(self):
        self.become_ready()
        self.request("login", user="ana")
        self.stop()
        self.start()
        self.pass_time(2.5)
        self.session = self.current_session()
        self.send_broker_heartbeat()
        self.assertEqual(self.request("users")[1]["users"], ["ana"])
        requests = [reference_wire.read_request(frame).body for (frame,) in self.reference.take()]
        self.assertEqual(requests[0], RankRequest("alfa", OWN, ME, ONE_MEMBER.encode(), 1))
        self.stop()

    def test_bootstrapped_server_sends_heartbeats_to_the_reference(self):
        self.become_ready()
        self.pass_time(2)
        bodies = [reference_wire.read_request(frame).body for (frame,) in self.reference.take()]
        beats = [body for body in bodies if isinstance(body, HeartbeatRequest)]
        self.assertEqual(
            (beats[-1].user, beats[-1].member, beats[-1].cluster), ("alfa", ME, ONE_MEMBER.cluster)
        )
        self.stop()

    def test_shutdown_notifies_the_broker_and_leaves_no_timers(self):
        self.become_ready()
        self.broker.take()
        stopping = self.server.stopService()
        self.pass_time(0.2)
        self.assertIn(0, self.accepting_sessions())
        self.pass_time(1)
        self.successResultOf(stopping)
        self.assertEqual(self.reactor.getDelayedCalls(), [])
        self.assertFalse(self.server.health().ready)

    def test_server_connects_to_its_peers_and_drops_invalid_peer_messages(self):
        self.start()
        self.bootstrap(TWO_MEMBERS)
        self.pass_time(0.5)
        (first, *_) = self.sockets.connected_to(OTHER).take()
        frame = peer_wire.decode(first[0])
        self.assertEqual((frame.sender, frame.receiver, frame.cluster), (ME, PEER, TWO_MEMBERS.cluster))
        (router,) = self.sockets.routers
        router.deliver(((b"route",), [b"junk"]), ((b"route",), [peer_wire.encode(frame)]))
        self.pass_time(TICK_SECONDS)
        samples = {(s.name, tuple(s.labels.values())): s.value for s in self.server.samples()}
        self.assertEqual(samples["server_malformed_total", ("peers",)], 1)
        self.assertEqual(samples["server_peers_dropped_total", ()], 1)
        self.stop()

    def test_only_the_socket_to_a_broker_queues_messages(self):
        """The other protocols retransmit, and a queue would deliver stale messages after an outage."""
        self.start()
        self.bootstrap(TWO_MEMBERS)
        self.pass_time(0.5)
        self.assertEqual((self.sockets.connected_to(OTHER).max_backlog, self.reference.max_backlog), (0, 0))
        self.assertGreater(self.broker.max_backlog, 0)
        self.assertEqual(
            (self.sockets.routers[0].bounds, self.broker.bounds), (INTERNAL_BOUNDS, SERVER_TO_BROKERS_BOUNDS)
        )
        self.stop()

    def test_peer_that_moved_is_reconnected_and_its_old_socket_closed(self):
        self.start()
        self.bootstrap(TWO_MEMBERS)
        self.pass_time(1.2)
        before = self.sockets.connected_to(OTHER)
        (frame,) = self.reference.take()[-1]
        nonce = reference_wire.read_request(frame).nonce
        for moved in ("nowhere", "tcp://servidor:5561"):
            listed = (ListedServer("beta", 2, moved, PEER),)
            reply = ReferenceMessage(HeartbeatReply(True, None, listed), Dialect.SERVICE, 1, 1.0, nonce)
            self.reference.deliver(reference_wire.encode(reply))
            self.pass_time(TICK_SECONDS)
            self.assertEqual(before.open, moved == "nowhere")
        self.pass_time(0.5)
        self.assertTrue(self.sockets.connected_to("tcp://servidor:5561").take())
        self.stop()

    def test_peer_without_a_valid_address_is_skipped(self):
        self.start()
        self.bootstrap(document((ME, "alfa", OWN), (PEER, "beta", "nowhere")))
        self.pass_time(1)
        self.assertIsNotNone(self.server.core.bootstrap.document)
        self.assertEqual(self.failed, [])
        self.stop()

    def test_metrics_include_the_raft_role_and_the_state_digest(self):
        self.become_ready()
        samples = {(s.name, tuple(s.labels.values())): s.value for s in self.server.samples()}
        self.assertEqual(values_of(self.server.samples())["log_role", "leader"], 1.0)
        self.assertEqual(samples["log_lag", ()], 0)
        self.assertIn(("server_disk_writes_total", ()), samples)
        self.assertAlmostEqual(samples["server_tick_gap_seconds", ()], TICK_SECONDS)
        self.assertEqual(len([name for name, _ in samples if name == "board_digest"]), 1)
        self.stop()

    def test_every_scrape_reports_a_recent_reactor_stall(self):
        self.become_ready()
        self.reactor.advance(0.9)
        self.pass_time(1)
        for _ in range(3):
            gaps = [s.value for s in self.server.samples() if s.name == "server_tick_gap_seconds"]
            self.assertEqual([round(gap, 1) for gap in gaps], [0.9])
            self.pass_time(10)
        self.stop()

    def test_full_socket_drops_messages_without_stopping_the_server(self):
        self.become_ready()
        self.broker.full = self.reference.full = True
        self.pass_time(2)
        self.assertGreater(self.broker.counters.dropped, 0)
        self.broker.full = False
        self.send_broker_heartbeat()
        self.assertEqual(self.request("login", user="ana")[0], SUCCESS)
        self.assertEqual(self.failed, [])
        self.stop()

    def test_disk_failure_stops_the_server_with_an_error_message(self):
        self.become_ready()
        self.fail_disk(StoreError("The disk is gone: buy another one."))
        self.pass_time(TICK_SECONDS)
        self.assertEqual(self.failed, ["server: The disk is gone: buy another one."])
        self.broker.take()
        self.pass_time(1)
        self.assertEqual(self.broker_messages(), [])
        self.assertIn("not running", self.server.health().reason)
        self.stop()

    def test_writes_are_refused_until_the_disk_has_enough_free_space(self):
        self.become_ready()
        self.server.core.update_disk_space(free=60 * MIB, used=0)
        self.assertEqual(self.request("login", user="ana")[1]["erro"], "disco_cheio")
        self.assertEqual(self.request("users")[0], SUCCESS)
        full = [sample.value for sample in self.server.samples() if sample.name == "server_disk_full"]
        self.assertEqual(full, [1.0])
        self.assertIn("nearly full", self.server.health().reason)
        self.server.core.update_disk_space(free=100 * MIB, used=0)
        self.assertEqual(self.request("login", user="ana")[1]["erro"], "disco_cheio")
        self.server.core.update_disk_space(free=130 * MIB, used=0)
        self.assertEqual(self.request("login", user="ana")[0], SUCCESS)
        self.stop()

    def test_startup_is_retried_while_the_disk_is_full(self):
        opened = SimulatedStore.open
        self.patch(SimulatedStore, "open", self.raise_disk_full)
        self.server = self.make_server()
        self.server.startService()
        self.assertEqual(self.server.health().reason, "The disk is full: free 18 MiB there.")
        self.reactor.advance(DISK_CHECK_INTERVAL_SECONDS)
        self.assertIn("is full", self.server.health().reason)
        self.patch(SimulatedStore, "open", opened)
        self.reactor.advance(DISK_CHECK_INTERVAL_SECONDS)
        self.pass_time(TICK_SECONDS)
        self.assertIn("has no data yet", self.server.health().reason)
        self.stop()

    def test_internal_error_during_a_startup_retry_stops_the_server(self):
        """Otherwise the process would keep running without ever retrying."""
        self.patch(SimulatedStore, "open", self.raise_disk_full)
        self.server = self.make_server()
        self.server.startService()

        def broken(_store):
            raise ZeroDivisionError

        self.patch(SimulatedStore, "open", broken)
        self.reactor.advance(DISK_CHECK_INTERVAL_SECONDS)
        self.assertEqual(len(self.flushLoggedErrors(ZeroDivisionError)), 1)
        self.assertEqual(self.failed, [f"server: {INTERNAL_ERROR}"])
        self.stop()

    def test_server_can_be_stopped_while_waiting_for_disk_space(self):
        self.patch(SimulatedStore, "open", self.raise_disk_full)
        self.server = self.make_server()
        self.server.startService()
        self.stop()

    @staticmethod
    def raise_disk_full(_store):
        raise StoreFull("The disk is full: free 18 MiB there.")

    def test_server_without_argon2id_refuses_to_start(self):
        def unsupported(*_arguments, **_options):
            raise UnsupportedAlgorithm("This version of OpenSSL does not support argon2id")

        self.patch(password_hashing, "Argon2id", unsupported)
        error = self.assertRaises(StartError, self.make_server("alfa").startService)
        self.assertIn("Argon2id", str(error))
        self.assertEqual(self.stderr, [str(error)])
        self.reactor.pump([0, 0])

    def test_data_directory_of_another_server_is_refused(self):
        self.become_ready()
        self.stop()
        error = self.assertRaises(StartError, self.make_server("beta").startService)
        self.assertIn("'alfa'", str(error))
        self.assertEqual(self.stderr, [str(error)])
        self.reactor.pump([0, 0])


class OptionTests(ServiceCase):
    def setUp(self):
        super().setUp()
        self.data = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def test_each_option_changes_only_its_part_of_the_configuration(self):
        plain = ServerConfig("alfa", OWN, expect=1, version=version(), admin_command=ANY)
        for words, changes in (
            ("", {}),
            ("--advertise=tcp://alfa:7 --expect=5", {"endpoint": "tcp://alfa:7", "expect": 5}),
            (f"--broker={BROKER},tcp://127.0.0.1:7", {"brokers": 2}),
            ("--publications=flat --one-machine", {"flat_publications": True, "has_one_machine": True}),
            ("--clock-offset=-2 --clock-drift=30", {"clock_offset": -2, "clock_drift_ppm": 30}),
            ("--retain=7 --retain-seconds=9", {"retained": 7, "retain_seconds": 9}),
            ("--ballast=3 --trace", {"free_bytes_min": 24 * MIB, "trace": True}),
            ("--closed-until-setup", {"requires_policy": True}),
            ("--reached-at=10.0.0.1", {"requires_policy": True}),
            ("--refuse-commands=set:topico", {"refused_commands": {"set:topico"}}),
            ("--hold-upgrade", {"holds_upgrade": True}),
            ("", {"holds_upgrade": True}),  # the directory remembers it
        ):
            self.start("alfa", OWN, f"--data={self.data}", *words.split())
            self.assertEqual(self.server.core.config, attrs.evolve(plain, **changes))
            self.assertIn(f"--data {self.data}", self.server.core.config.admin_command)
            self.stop()

    def test_address_and_closed_policy_are_stored(self):
        self.become_ready("--address=https://board.example.org", "--closed-until-setup")
        about = self.request("about")[1]
        self.assertLessEqual({"https://board.example.org", "convite"}, {*map(str, about.values())})
        self.stop()

    def test_push_and_keys_of_login_providers_go_through_the_relay(self):
        self.patch(service, "WebPushGateway", gateway := Mock())
        self.patch(service, "KeyFetcher", fetcher := Mock())
        for words in (["--no-push"], ["--push-origins=https://push.example.org"]):
            self.start("alfa", OWN, "--push-relay=127.0.0.1:7", *words)
            self.stop()
        options = self.server.options
        gateway.assert_called_once_with(self.reactor, options["push-origins"], options["push-relay"])
        gateway.return_value.close.assert_called_once_with()
        fetcher.assert_called_with(self.reactor, options["push-relay"])

    def test_free_and_used_space_of_the_directory_are_measured(self):
        (self.data / "file").write_bytes(bytes(7))
        self.patch(shutil, "disk_usage", {self.data: SimpleNamespace(free=999 * MIB)}.get)
        self.start("alfa", OWN, f"--data={self.data}")
        self.assertEqual((self.server.core.disk.free, self.server.core.disk.used), (999 * MIB, 7))
        self.stop()


class ReportTests(ServiceCase):
    """What a server tells the administration commands and the terminal."""

    def answer_to(self, method, *arguments):
        answers = []
        method(*arguments, answers.append)
        self.pass_time(0.2 if self.server.core and self.server.core.leader else 5)
        (answer,) = answers
        return answer

    def state(self):
        return describe_server(self.server, self.answer_to(self.server.administer, ListServers()))

    def error_of_request(self):
        reply = self.answer_to(self.server.handle_request, b'{"service": "users", "data": {}}')
        return json.loads(reply)["data"].get("erro")

    def test_state_of_a_ready_server(self):
        self.become_ready()
        row = {"member": ME.hex(), "name": "alfa", "address": OWN, "votes": True, "leads": True}
        roles = {"broker": BROKER, "proxy": PROXY, "reference": REFERENCE}
        self.assertEqual(
            self.state(),
            {
                "name": "alfa",
                "version": version(),
                "installed": installed_version(),
                "level": NEWEST_LEVEL,
                "holds_upgrade": False,
                "board_level": self.server.core.replica.board.level,
                "ready": True,
                "reason": self.server.health().reason,
                "servers": [row | {"behind": 0, "silent": 0.0}],
                "files_missing": {ME.hex(): 0},
                "files_locations": {"alfa": ""},
                "foreign_claim": "",
                "files_failure": None,
                "files_at_risk": 0,
                "examples_at_risk": [],
                "roles": [
                    {"role": role, "address": address, "connected": True, "wrong_key": False}
                    for role, address in roles.items()
                ],
                "cluster": ONE_MEMBER.cluster.hex(),
                "other_boards": [],
                "unreachable": (),
                "placed": (),
                "pinned": (),
                "push_failures": {},
                "keys": str(self.server.keys.file),
            },
        )
        self.assertEqual((self.error_of_request(), self.answer_to(self.server.await_tables)), (None, True))
        self.stop()
        self.assertEqual(self.error_of_request(), "sem_servidores")
        self.assertIs(self.answer_to(self.server.await_tables), False)

    def test_without_a_leader_the_members_are_listed_without_their_progress(self):
        self.start()
        self.bootstrap(TWO_MEMBERS)
        self.pass_time(0.5)
        unknown = {"votes": True, "leads": False, "behind": None, "silent": None}
        self.assertEqual(
            self.state()["servers"],
            [
                {"member": ME.hex(), "name": "alfa", "address": OWN} | unknown,
                {"member": PEER.hex(), "name": "beta", "address": OTHER} | unknown,
            ],
        )
        self.assertIn("quorum", [*self.server.missing_roles()][-1])
        self.stop()

    def test_server_that_waits_for_disk_space_still_answers(self):
        self.patch(SimulatedStore, "open", ServiceTests.raise_disk_full)
        self.server = self.make_server()
        self.server.startService()
        state = self.state()
        self.assertEqual(
            [state[key] for key in ("ready", "servers", "roles", "cluster", "board_level", "other_boards")],
            [False, [], [], None, None, []],
        )
        self.assertEqual(self.error_of_request(), "disco_cheio")
        self.assertEqual(values_of(self.server.samples()), {("server_disk_full",): 1})
        self.assertEqual([*self.server.missing_roles()], [])
        self.stop()

    def test_each_missing_role_is_named_with_its_option(self):
        self.become_ready()
        self.assertEqual([*self.server.missing_roles()], [])
        for role, endpoint in (("proxy", PROXY), ("broker", BROKER), ("reference", REFERENCE)):
            self.sockets.connected_to(endpoint).is_fully_connected = False
            self.assertRegex(next(self.server.missing_roles()), f"a {role}.*--{role}.*{role}")
        self.stop()

    def test_other_board_at_a_broker_is_reported_while_it_is_seen(self):
        self.become_ready()
        other = b"o" * 16
        for fields, server in (
            ({"cluster": ONE_MEMBER.cluster, "foreign_cluster": other, "foreign_server": "zeta"}, "zeta"),
            ({"cluster": other}, ""),
        ):
            self.send_broker_heartbeat(**fields)
            state = self.state()
            self.assertEqual(
                state["other_boards"], [{"board": other.hex(), "address": BROKER, "server": server}]
            )
            self.assertEqual([row["connected"] for row in state["roles"]], [bool(server), bool(server), True])
        self.reactor.advance(SIGHTING_SECONDS)
        self.assertEqual(self.server.links.other_boards(), [])
        self.stop()
