from pathlib import Path
from unittest import mock

from twisted.internet.task import Clock
from twisted.logger import formatEvent, globalLogPublisher
from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.clocks import Instant
from bulletin.core.codec import pack
from bulletin.core.errors import Code
from bulletin.core.log.membership import BootstrapDocument
from bulletin.core.store.errors import StoreError
from bulletin.core.wire.envelope import Dialect
from bulletin.core.wire.reference import (
    HeartbeatRequest,
    ListRequest,
    RankReply,
    RankRequest,
    ReferenceMessage,
    decode_reply,
    encode,
)
from bulletin.roles.machine.topology import Machine, Topology
from bulletin.roles.machine.topology_file import TOPOLOGY_FILE, save_topology
from bulletin.roles.reference import LOG_LINES_PER_MINUTE, Options, Reference
from bulletin.runtime import shutdown
from bulletin.runtime.service import StartError
from bulletin.storage.reference_state import FILE_NAME, ReferenceStore
from tests.support.memory_sockets import Sockets
from tests.support.metric_samples import values_of


def frame(body):
    return encode(ReferenceMessage(body, Dialect.SERVICE, 1, 1.0))


def rank_request(name):
    return frame(RankRequest(name, f"tcp://{name}:1", name.encode().ljust(16), None, 3))


def heartbeat_request(name):
    return frame(HeartbeatRequest(name, name.encode().ljust(16), None))


class ReferenceTests(SynchronousTestCase):
    def setUp(self):
        self.directory = Path(self.mktemp())
        self.options = Options({})
        self.options.parseOptions(["--listen", "tcp://127.0.0.1:0", "--data", str(self.directory)])
        self.reactor = Clock()
        self.service = self.start_reference()

    def start_reference(self):
        self.sockets = Sockets()
        service = Reference(
            self.options,
            sockets=self.sockets,
            reactor=self.reactor,
            instant=lambda: Instant(self.reactor.seconds(), self.reactor.seconds()),
        )
        service.startService()
        self.addCleanup(lambda: self.stop(service))
        return service

    def deliver(self, *messages):
        """Deliver messages to the reference in one reactor turn."""
        self.sockets.routers[0].deliver(*(((route,), body) for route, *body in messages))

    def sent(self):
        return [(envelope[0], decode_reply(frame).body) for envelope, frame in self.sockets.routers[0].sent]

    def stop(self, service):
        if service.running:
            stopping = service.stopService()
            self.successResultOf(stopping)
        self.assertEqual(self.reactor.getDelayedCalls(), [])

    def test_rank_number_assigned_to_a_new_server_is_written_to_disk_before_the_reply_is_sent(self):
        written = []
        write = ReferenceStore.write
        self.patch(
            ReferenceStore, "write", lambda *arguments: written.append(self.sent()) or write(*arguments)
        )
        self.deliver((b"1", rank_request("a")), (b"2", frame(ListRequest())))
        self.assertEqual(written, [[]])
        self.assertEqual([route for route, _ in self.sent()], [b"1", b"2"])
        self.assertEqual(self.sent()[0][1], RankReply(1, None))

    def test_endless_registrations_do_not_flood_the_log(self):
        lines = []
        globalLogPublisher.addObserver(lines.append)
        self.addCleanup(globalLogPublisher.removeObserver, lines.append)
        for number in range(300):
            self.deliver((b"1", rank_request(f"name{number}")), (b"1", heartbeat_request(f"name{number}")))
        self.reactor.pump([0.25] * 40)
        messages = [
            formatEvent(event) for event in lines if event.get("log_namespace") == "bulletin.roles.reference"
        ]
        self.assertEqual(len(messages), LOG_LINES_PER_MINUTE)
        self.reactor.advance(60)
        self.deliver((b"1", rank_request("late")))
        messages = [
            formatEvent(event) for event in lines if event.get("log_namespace") == "bulletin.roles.reference"
        ]
        self.assertIn("were not logged", messages[LOG_LINES_PER_MINUTE])

    def test_control_characters_in_names_are_escaped_in_the_log(self):
        lines = []
        globalLogPublisher.addObserver(lines.append)
        self.addCleanup(globalLogPublisher.removeObserver, lines.append)
        self.deliver((b"1", rank_request("a\u2028\u202e{w}")))
        self.assertIn(" a\\u2028\\u202e{w} ", " ".join(formatEvent(event) or "" for event in lines))

    def test_ranks_survive_a_restart(self):
        self.deliver((b"1", rank_request("a")), (b"2", rank_request("b")))
        self.stop(self.service)
        self.start_reference()
        self.deliver((b"2", rank_request("b")))
        self.assertEqual(self.sent(), [(b"2", RankReply(2, None))])

    def test_initial_member_list_of_a_new_board_is_sent_to_the_servers_and_saved_to_disk(self):
        self.reactor.advance(2)
        for name in "abc":
            self.deliver((b"r", rank_request(name)))
            self.deliver((b"b", heartbeat_request(name)))
        (document,) = {getattr(body, "document", None) for _, body in self.sent()} - {None}
        self.assertEqual(
            [member.name for member in BootstrapDocument.decode(document).members], ["a", "b", "c"]
        )
        self.stop(self.service)
        store = ReferenceStore(self.directory)
        self.addCleanup(store.close)
        self.assertEqual(store.open().document, document)

    def test_failed_write_stops_the_process_without_replying(self):
        failures = []
        self.patch(shutdown, "fail", lambda reactor, message: failures.append(message))
        self.patch(ReferenceStore, "write", mock.Mock(side_effect=StoreError("the disk is full.")))
        self.deliver((b"1", rank_request("a")))
        self.assertEqual(failures, ["reference service: the disk is full."])
        self.assertEqual(self.sent(), [])

    def test_reference_of_a_machine_answers_on_a_full_disk_and_saves_once_there_is_room(self):
        self.stop(self.service)
        self.directory.mkdir(exist_ok=True)
        save_topology(self.directory, Topology("board", "1", (Machine("1", 1, "127.0.0.1", 5555, (1,)),)))
        self.options["machines"] = self.directory / TOPOLOGY_FILE
        service = self.start_reference()
        with mock.patch.object(ReferenceStore, "write", side_effect=StoreError("the disk is full.")):
            self.deliver((b"1", rank_request("a")))
            self.reactor.advance(1)
        self.assertEqual((self.sent(), service.health().ready), ([(b"1", RankReply(1, None))], False))
        self.reactor.advance(1)
        self.assertTrue(service.health().ready)
        self.stop(service)
        self.start_reference()
        self.deliver((b"2", rank_request("b")))
        self.assertEqual(self.sent(), [(b"2", RankReply(2, None))])

    def start_on_second_machine(self):
        self.stop(self.service)
        self.directory.mkdir(exist_ok=True)
        machines = tuple(Machine(str(n), n, f"127.0.0.{n}", 5555, (n,)) for n in (1, 2))
        self.topology = Topology("board", "2", machines, cluster=b"c" * 16)
        save_topology(self.directory, self.topology)
        self.options["machines"] = self.directory / TOPOLOGY_FILE
        return self.start_reference()

    def test_standby_relays_to_the_older_machine_until_that_is_removed(self):
        service, tag = self.start_on_second_machine(), b"relayed" + b"c" * 16
        active, (router,) = self.sockets.connected_to("tcp://127.0.0.1:5560"), self.sockets.routers
        active.deliver(*active.take()[0])  # the answer to a ping
        self.assertEqual(active.max_backlog, 1, "requests must not pile up for a machine that is down")
        self.deliver((b"1", b"request"))
        self.assertEqual(
            (active.take(), [*service.missing_roles()]), ([(tag, pack([b"1"]), b"", b"request")], [])
        )
        active.deliver(tag, pack([b"1"]), b"", b"reply")
        self.assertEqual(router.take(), [((b"1",), b"reply")])
        save_topology(self.directory, self.topology.without(["1"]))
        self.reactor.advance(1)
        self.deliver((b"1", rank_request("a")))
        self.assertEqual((active.open, len(self.sent())), (False, 1))

    def test_relayed_message_is_answered_unless_it_is_of_another_board(self):
        self.start_on_second_machine()
        (router,) = self.sockets.routers
        for cluster, answers in ((b"c" * 16, 1), (b"", 1), (b"o" * 16, 0)):
            router.deliver(((b"1", b"relayed" + cluster), [frame(ListRequest())]))
            self.assertEqual(len(router.take()), answers)

    def test_servers_are_missing_until_they_have_formed_a_board_and_while_all_are_silent(self):
        self.assertRegex(next(self.service.missing_roles()), "a server.*--expect 1.*--reference")
        self.reactor.advance(2)
        for name in "abc":
            self.deliver((b"r", rank_request(name)), (b"b", heartbeat_request(name)))
        self.assertEqual([*self.service.missing_roles()], [])
        self.assertEqual((self.service.health().ready, "3" in self.service.health().reason), (True, True))
        self.reactor.pump([1] * 5)
        self.assertNotIn("--expect", next(self.service.missing_roles()))

    def test_only_the_active_reference_reports_a_clock_state(self):
        service = self.start_on_second_machine()
        active = self.sockets.connected_to("tcp://127.0.0.1:5560")
        active.deliver(b"relayed", pack([]), b"", b"pong")
        self.assertIn("standby", service.health().reason)
        self.assertNotIn("clock_state", [each.name for each in service.samples()])
        self.reactor.pump([1] * 5)  # the other one stays silent
        self.assertIn("clock_state", [each.name for each in service.samples()])

    def test_malformed_requests_are_refused(self):
        self.deliver((b"1",), (b"2", b"\xc1"), (b"3", b"", b"x"))
        self.assertEqual({body.code for _, body in self.sent()}, {Code.MALFORMED})
        self.assertEqual(len(self.sent()), 3)

    def test_second_reference_cannot_use_the_same_directory(self):
        messages = []
        self.patch(shutdown, "print_error", messages.append)
        second = Reference(self.options, sockets=Sockets(), reactor=Clock())
        self.assertIn(str(self.directory), str(self.assertRaises(StartError, second.startService)))
        self.assertIn(str(self.directory), messages[0])

    def test_reference_is_ready_while_it_runs(self):
        self.assertTrue(self.service.health().ready)
        self.assertIn("reference_names", [key[0] for key in values_of(self.service.samples())])
        self.stop(self.service)
        self.assertFalse(self.service.health().ready)

    def test_damaged_state_file_prevents_startup(self):
        self.patch(shutdown, "print_error", lambda _: None)
        self.stop(self.service)
        self.directory.mkdir(exist_ok=True)
        (self.directory / FILE_NAME).write_bytes(b"junk")
        second = Reference(self.options, sockets=Sockets(), reactor=Clock())
        self.assertIn("is damaged", str(self.assertRaises(StartError, second.startService)))
