"""Tests what the broker retries and refuses when the servers can't keep up."""

from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.broker import (
    IN_FLIGHT_REQUESTS_MAX,
    LARGE_REQUEST_BYTES,
    OVERLOAD_SECONDS,
    QUEUE_TIMEOUT_SECONDS,
    RETRY_AFTER_SECONDS,
    UNREPORTED_RETRY_SECONDS,
)
from bulletin.core.operations import basics as requests, files, request_codec, table
from bulletin.core.wire import broker as wire
from tests.support.fake_broker_peers import WALL, DispatcherHarness, refusal_of

SERVERS = b"A", b"B"
READ = request_codec.write(requests.ListUsers(table.ReadLevel.LINEARIZABLE), clock=1, timestamp=WALL, id="1")
DOWNLOAD = request_codec.write(
    files.Download(table.ReadLevel.LOCAL, user="", file="ab" * 16), clock=1, timestamp=WALL, id="3"
)
WRITE = request_codec.write(requests.Publish("ana", "geral", "oi"), clock=1, timestamp=WALL, id="2")


class OverloadTests(SynchronousTestCase):
    def setUp(self):
        self.harness = DispatcherHarness()
        for server in SERVERS:
            self.harness.heartbeat(server)

    def dispatched(self):
        return [(server, request) for server in SERVERS for request in self.harness.pop_requests(server)]

    def read_from_busy_servers(self):
        """Return the servers that were asked."""
        self.harness.send_request(content=READ)
        asked = []
        while found := self.dispatched():
            ((server, request),) = found
            asked.append(server)
            self.harness.reply(server, request, wire.BUSY, b"busy")
        self.assertEqual(self.harness.answers.pop()[1], b"busy")
        return asked

    def test_read_tries_a_second_server_unless_that_has_just_been_useless(self):
        self.assertCountEqual(self.read_from_busy_servers(), SERVERS)
        self.assertEqual(len(self.read_from_busy_servers()), 1)
        self.harness.advance(OVERLOAD_SECONDS + 0.1, alive=SERVERS)
        self.assertCountEqual(self.read_from_busy_servers(), SERVERS)
        self.assertEqual(self.harness.counters.refused, {"sobrecarregado": 3})

    def test_request_is_resent_as_soon_as_no_server_works_on_it(self):
        self.harness.send_request(content=WRITE)
        ((_, request),) = self.dispatched()
        for server in SERVERS:  # one of them has got it from the other
            self.harness.in_progress = {server: (request.id,)}
            self.harness.advance(RETRY_AFTER_SECONDS + 0.1, alive=SERVERS)
            self.assertEqual(self.dispatched(), [])
        self.harness.in_progress = {}
        self.harness.advance(0.1, alive=SERVERS)
        self.assertEqual([each.id for _, each in self.dispatched()], [request.id])

    def test_read_of_a_dead_server_is_resent_during_overload(self):
        self.read_from_busy_servers()
        self.harness.send_request(content=READ)
        ((dead, _),) = self.dispatched()
        self.harness.advance(wire.HEARTBEAT_TIMEOUT_SECONDS + 0.05, alive={*SERVERS} - {dead})
        self.assertEqual([request.body for _, request in self.dispatched()], [READ])

    def test_server_that_reports_nothing_gets_one_long_timeout(self):
        self.harness.in_progress = dict.fromkeys(SERVERS)
        bodies = [READ, WRITE, DOWNLOAD, bytes(LARGE_REQUEST_BYTES)]
        for body in bodies:
            self.harness.send_request(content=body)
        self.dispatched()
        self.harness.advance(UNREPORTED_RETRY_SECONDS - 0.1, alive=SERVERS)
        self.assertEqual(self.dispatched(), [])
        self.harness.advance(0.2, alive=SERVERS)
        self.assertCountEqual([request.body for _, request in self.dispatched()], bodies)

    def test_download_leaves_a_silent_server_as_soon_as_other_reads(self):
        self.harness.send_request(content=DOWNLOAD)
        ((silent, _),) = self.dispatched()
        self.harness.advance(RETRY_AFTER_SECONDS + 0.05, alive={*SERVERS} - {silent})
        self.assertEqual([request.body for _, request in self.dispatched()], [DOWNLOAD])

    def fill_queue(self):
        for _ in range(IN_FLIGHT_REQUESTS_MAX + 100):
            self.harness.send_request(content=WRITE, turn=False)
        self.harness.dispatcher.turn_ended()

    def test_requests_that_queue_too_long_behind_others_are_refused_without_effect(self):
        self.fill_queue()
        first = self.dispatched()
        for _ in range(round(2 * QUEUE_TIMEOUT_SECONDS) + 1):
            self.harness.reply(*first.pop())
            self.harness.advance(0.5, alive=SERVERS)
        refusals = [refusal_of(body) for _, body in self.harness.answers if body != b"done"]
        self.assertEqual(set(refusals), {("sobrecarregado", True)})
        self.assertEqual(len(self.harness.dispatcher.pending), IN_FLIGHT_REQUESTS_MAX)

    def test_requests_that_queue_because_of_an_outage_wait_for_its_end(self):
        self.fill_queue()
        self.harness.advance(4.0, alive=SERVERS)
        self.assertEqual(self.harness.answers, [])
