"""Tests what the broker retries and refuses when the servers can't keep up."""

from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.broker import (
    COSTLY_RETRY_AFTER_SECONDS,
    IN_FLIGHT_REQUESTS_MAX,
    LARGE_REQUEST_BYTES,
    OVERLOAD_SECONDS,
    QUEUE_TIMEOUT_SECONDS,
    RETRY_AFTER_SECONDS,
)
from bulletin.core.wire import broker as wire, requests
from tests.support.fake_broker_peers import WALL, DispatcherHarness, refusal_of

SERVERS = b"A", b"B"
READ = requests.write(requests.ListUsers(requests.ReadLevel.LINEARIZABLE), clock=1, timestamp=WALL, id="1")
DOWNLOAD = requests.write(
    requests.Download(requests.ReadLevel.LOCAL, "", "ab" * 16), clock=1, timestamp=WALL, id="3"
)
WRITE = requests.write(requests.Publish("ana", "geral", "oi"), clock=1, timestamp=WALL, id="2")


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

    def test_only_writes_are_resent_to_live_servers_during_overload(self):
        self.read_from_busy_servers()
        for body in (READ, WRITE):
            self.harness.send_request(content=body)
        self.dispatched()
        self.harness.advance(RETRY_AFTER_SECONDS + 0.1, alive=SERVERS)
        self.assertEqual([request.body for _, request in self.dispatched()], [WRITE])

    def test_read_of_a_dead_server_is_resent_during_overload(self):
        self.read_from_busy_servers()
        self.harness.send_request(content=READ)
        ((dead, _),) = self.dispatched()
        self.harness.advance(wire.HEARTBEAT_TIMEOUT_SECONDS + 0.05, alive={*SERVERS} - {dead})
        self.assertEqual([request.body for _, request in self.dispatched()], [READ])

    def test_download_or_search_stays_with_a_live_server_longer_than_other_reads(self):
        downloads = [
            DOWNLOAD,
            b'{"service": "ler arquivo", "data": {}}',
            b'{"opcao":"download"}',
            b'{"service": "search", "data": {}}',
        ]
        for body in (READ, *downloads):
            self.harness.send_request(content=body)
        self.dispatched()
        self.harness.advance(COSTLY_RETRY_AFTER_SECONDS - 0.1, alive=SERVERS)
        self.assertEqual({request.body for _, request in self.dispatched()}, {READ})
        self.harness.advance(0.2, alive=SERVERS)
        self.assertCountEqual([request.body for _, request in self.dispatched()], downloads)

    def test_download_leaves_a_silent_server_as_soon_as_other_reads(self):
        self.harness.send_request(content=DOWNLOAD)
        ((silent, _),) = self.dispatched()
        self.harness.advance(RETRY_AFTER_SECONDS + 0.05, alive={*SERVERS} - {silent})
        self.assertEqual([request.body for _, request in self.dispatched()], [DOWNLOAD])

    def test_upload_stays_with_its_server_while_that_leads(self):
        self.harness.heartbeat(b"A", term=1)
        self.harness.send_request(content=bytes(LARGE_REQUEST_BYTES))
        self.dispatched()
        for term in (1, 1, 1, 1, 0):
            self.assertEqual(self.dispatched(), [])
            self.harness.heartbeat(b"A", term=term)
            self.harness.advance(0.5, alive=[b"B"])
        self.assertEqual([server for server, _ in self.dispatched()], [b"B"])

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
