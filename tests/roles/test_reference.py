from pathlib import Path
from unittest import mock

from twisted.internet.task import Clock
from twisted.logger import formatEvent, globalLogPublisher
from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.clocks import Instant
from bulletin.core.errors import Code
from bulletin.core.log.membership import FoundingDocument
from bulletin.core.store.interface import StoreError
from bulletin.core.wire.envelope import Dialect
from bulletin.core.wire.reference import (
    Addressed,
    HeartbeatRequest,
    ListRequest,
    RankReply,
    RankRequest,
    decode_reply,
    encode,
)
from bulletin.roles.reference import SENTENCES_A_MINUTE, Options, Reference
from bulletin.runtime import shutdown
from bulletin.runtime.service import StartError
from bulletin.storage.reference_state import FILE_NAME, RankStore
from tests.support.memory_sockets import Sockets


def frame(body):
    return encode(Addressed(body, Dialect.SERVICE, 1, 1.0))


def rank(name):
    return frame(RankRequest(name, f"tcp://{name}:1", name.encode().ljust(16), None, 3))


def beat(name):
    return frame(HeartbeatRequest(name, name.encode().ljust(16), None))


class ReferenceTests(SynchronousTestCase):
    def setUp(self):
        self.directory = Path(self.mktemp())
        self.options = Options({})
        self.options.parseOptions(["--listen", "tcp://127.0.0.1:0", "--data", str(self.directory)])
        self.reactor = Clock()
        self.service = self.make()

    def make(self):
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
        """One turn of the reactor."""
        self.sockets.routers[0].deliver(*(((route,), body) for route, *body in messages))

    def sent(self):
        return [(envelope[0], decode_reply(frame).body) for envelope, frame in self.sockets.routers[0].sent]

    def stop(self, service):
        if service.running:
            stopping = service.stopService()
            self.successResultOf(stopping)
        self.assertEqual(self.reactor.getDelayedCalls(), [])

    def test_a_rank_is_answered_when_it_is_on_the_disk(self):
        written = []
        write = RankStore.write
        self.patch(RankStore, "write", lambda *given: written.append(self.sent()) or write(*given))
        self.deliver((b"1", rank("a")), (b"2", frame(ListRequest())))
        self.assertEqual(written, [[]])
        self.assertEqual([route for route, _ in self.sent()], [b"1", b"2"])
        self.assertEqual(self.sent()[0][1], RankReply(1, None))

    def test_names_without_end_do_not_fill_the_log(self):
        lines = []
        globalLogPublisher.addObserver(lines.append)
        self.addCleanup(globalLogPublisher.removeObserver, lines.append)
        for number in range(300):
            self.deliver((b"1", rank(f"name{number}")), (b"1", beat(f"name{number}")))
        self.reactor.pump([0.25] * 40)
        said = [
            formatEvent(event) for event in lines if event.get("log_namespace") == "bulletin.roles.reference"
        ]
        self.assertEqual(len(said), SENTENCES_A_MINUTE)
        self.reactor.advance(60)
        self.deliver((b"1", rank("late")))
        said = [
            formatEvent(event) for event in lines if event.get("log_namespace") == "bulletin.roles.reference"
        ]
        self.assertIn("were not logged", said[SENTENCES_A_MINUTE])

    def test_a_name_cannot_deceive_who_reads_the_log(self):
        lines = []
        globalLogPublisher.addObserver(lines.append)
        self.addCleanup(globalLogPublisher.removeObserver, lines.append)
        self.deliver((b"1", rank("a\u2028\u202e{w}")))
        self.assertIn(" a\\u2028\\u202e{w} ", " ".join(formatEvent(event) or "" for event in lines))

    def test_ranks_outlive_the_process(self):
        self.deliver((b"1", rank("a")), (b"2", rank("b")))
        self.stop(self.service)
        self.make()
        self.deliver((b"2", rank("b")))
        self.assertEqual(self.sent(), [(b"2", RankReply(2, None))])

    def test_a_cluster_is_founded_and_kept(self):
        self.reactor.advance(2)
        for name in "abc":
            self.deliver((b"r", rank(name)))
            self.deliver((b"b", beat(name)))
        (document,) = {getattr(body, "document", None) for _, body in self.sent()} - {None}
        self.assertEqual(
            [member.name for member in FoundingDocument.decode(document).members], ["a", "b", "c"]
        )
        self.stop(self.service)
        store = RankStore(self.directory)
        self.addCleanup(store.close)
        self.assertEqual(store.open().document, document)

    def test_a_failed_write_ends_the_process_and_answers_nobody(self):
        failures = []
        self.patch(shutdown, "fail", lambda reactor, sentence: failures.append(sentence))
        self.patch(RankStore, "write", mock.Mock(side_effect=StoreError("the disk is full.")))
        self.deliver((b"1", rank("a")))
        self.assertEqual(failures, ["reference: the disk is full."])
        self.assertEqual(self.sent(), [])

    def test_junk_is_answered(self):
        self.deliver((b"1",), (b"2", b"\xc1"), (b"3", b"", b"x"))
        self.assertEqual({body.code for _, body in self.sent()}, {Code.MALFORMED})
        self.assertEqual(len(self.sent()), 3)

    def test_the_directory_is_kept_to_one_process(self):
        said = []
        self.patch(shutdown, "say", said.append)
        second = Reference(self.options, sockets=Sockets(), reactor=Clock())
        self.assertIn(str(self.directory), str(self.assertRaises(StartError, second.startService)))
        self.assertIn(str(self.directory), said[0])

    def test_health_tells_how_far_the_cluster_is(self):
        self.assertTrue(self.service.health().ready)
        self.assertIn("reference_names", [sample.name for sample in self.service.samples()])
        self.stop(self.service)
        self.assertFalse(self.service.health().ready)

    def test_a_damaged_file_is_one_sentence(self):
        self.patch(shutdown, "say", lambda _: None)
        self.stop(self.service)
        self.directory.mkdir(exist_ok=True)
        (self.directory / FILE_NAME).write_bytes(b"junk")
        second = Reference(self.options, sockets=Sockets(), reactor=Clock())
        self.assertIn("is damaged", str(self.assertRaises(StartError, second.startService)))
