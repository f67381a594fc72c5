"""Scripted tests for the broker's dispatcher. `test_interleavings` checks its invariants at random."""

from twisted.trial.unittest import SynchronousTestCase

from bulletin.core import codec
from bulletin.core.broker import (
    DRAIN_TIMEOUT_SECONDS,
    IN_FLIGHT_BYTES_PER_SERVER,
    IN_FLIGHT_REQUESTS_MAX,
    LARGE_REQUEST_BYTES,
    REQUEST_TIMEOUT_SECONDS,
    RETRY_AFTER_SECONDS,
    QueueLimits,
)
from bulletin.core.errors import Code, Refusal
from bulletin.core.limits import BATCH_BYTES_MAX, KIB, MIB, REQUEST_BYTES_MAX
from bulletin.core.operations import request_codec
from bulletin.core.operations.basics import React
from bulletin.core.wire import broker as wire, refusals
from tests.support.fake_broker_peers import PREFIX, DispatcherHarness, outer_map_of, refusal_of, request_body

A, B, C = b"A", b"B", b"C"


class RequestTests(SynchronousTestCase):
    def setUp(self):
        self.harness = DispatcherHarness()

    def test_request_is_forwarded_unchanged_and_the_reply_returns_to_the_client(self):
        self.harness.heartbeat(A, 7)
        self.harness.send_request(b"c1", b"\xc1 neither MessagePack nor JSON")
        (request,) = self.harness.pop_requests(A)
        self.assertEqual(request.body, b"\xc1 neither MessagePack nor JSON")
        self.assertEqual((request.attempt, request.milliseconds_left), (1, 4500))
        self.assertEqual(self.harness.answers, [])
        self.harness.reply(A, request, content=b"the reply")
        self.assertEqual(self.harness.answers, [((b"c1", b""), b"the reply")])
        self.assertFalse(self.harness.dispatcher.pending)

    def test_large_request_goes_to_the_leader_and_its_retry_to_another_server(self):
        for server, term in ((A, 0), (B, 2), (C, 0)):
            self.harness.heartbeat(server, term=term)
        for _ in range(3):
            self.harness.send_request(content=bytes(LARGE_REQUEST_BYTES))
        first, _, _ = self.harness.pop_requests(B)
        self.harness.reply(B, first, result=wire.RETRY_ELSEWHERE)
        (retry,) = self.harness.pop_requests(A) + self.harness.pop_requests(C)
        self.assertEqual((retry.id, retry.attempt), (first.id, 2))

    def test_marked_request_goes_to_the_leader(self):
        for server, term in ((A, 0), (B, 2), (C, 0)):
            self.harness.heartbeat(server, term=term)
        reaction = React("ana", False, "geral", 1, "👍", False)
        body = request_codec.write(reaction, clock=1, timestamp=0.0, is_for_leader=True)
        for _ in range(3):
            self.harness.send_request(content=body)
        self.assertEqual(len(self.harness.pop_requests(B)), 3)

    def test_request_id_is_the_broker_prefix_plus_a_counter(self):
        """The prefix keeps ids unique across restarts."""
        self.harness.heartbeat(A)
        for _ in range(3):
            self.harness.send_request()
        ids = [request.id for request in self.harness.pop_requests(A)]
        self.assertEqual(ids, [PREFIX + number.to_bytes(8, "big") for number in (1, 2, 3)])

    def test_refusal_from_a_server_is_forwarded_and_counted(self):
        self.harness.heartbeat(A)
        self.harness.send_request()
        self.harness.reply(A, *self.harness.pop_requests(A), result=wire.REFUSAL, content=b"no")
        self.assertEqual(self.harness.answers, [((b"c1", b""), b"no")])
        self.assertEqual(self.harness.counters.refused, {"servidor": 1})

    def test_message_without_exactly_one_body_frame_is_refused(self):
        """The refusal uses the dialect of the first frame."""
        self.harness.heartbeat(A)
        for frames in (
            [],
            [request_body(), request_body()],
            [b'{"service":"users","data":{"id":"7"}}', b"", b""],
        ):
            self.harness.dispatcher.receive_from_client((b"c1", b""), frames, self.harness.now)
        answers = [refusal_of(reply) for _, reply in self.harness.answers]
        self.assertEqual(answers, [("formato_invalido", True)] * 3)
        outer = outer_map_of(self.harness.answers[2][1])
        self.assertEqual((outer["service"], outer["data"]["id"]), ("users", "7"))
        self.assertEqual(self.harness.pop_requests(A), [])

    def test_request_over_the_size_limit_is_refused(self):
        """The refusal is in JSON if the request starts like JSON."""
        self.harness.heartbeat(A)
        self.harness.send_request(content=bytes(REQUEST_BYTES_MAX))
        self.assertEqual(len(self.harness.pop_requests(A)[0].body), REQUEST_BYTES_MAX)
        self.harness.send_request(content=b"{" + bytes(REQUEST_BYTES_MAX))
        self.assertEqual(self.harness.answers[0][1][:1], b"{")
        self.assertEqual(refusal_of(self.harness.answers[0][1]), ("grande_demais", True))

    def test_refusal_by_the_broker_has_a_later_lamport_clock_than_the_request(self):
        self.harness.dispatcher.receive_from_client((b"c1",), [request_body(clock=41)] * 2, self.harness.now)
        outer = outer_map_of(self.harness.answers[0][1])
        self.assertEqual((outer["clock"], outer["dados"]["clock"]), (42, 42))
        self.assertEqual(outer["timestamp"], self.harness.now.wall)


class LoadBalancingTests(SynchronousTestCase):
    def setUp(self):
        self.harness = DispatcherHarness()
        for identity in (A, B, C):
            self.harness.heartbeat(identity)

    def test_requests_are_distributed_round_robin(self):
        for _ in range(6):
            self.harness.send_request()
        self.assertEqual([len(self.harness.pop_requests(identity)) for identity in (A, B, C)], [2, 2, 2])

    def test_requests_of_one_reactor_turn_are_sent_in_one_message(self):
        self.harness.messages.clear()
        for _ in range(100):
            self.harness.send_request(turn=False)
        self.harness.dispatcher.turn_ended()
        ((_, message),) = self.harness.messages
        self.assertEqual(len(message.requests), 100)

    def test_retries_of_an_unanswered_request_reach_every_server(self):
        """This holds even if all servers are alive and other requests arrive in between."""
        for others in range(7):
            self.harness.send_request(b"waits")
            for _ in range(3):
                self.harness.advance(RETRY_AFTER_SECONDS, alive=(A, B, C))
                for _ in range(others):
                    self.harness.send_request()
            received_ids = [{row.id for row in self.harness.pop_requests(identity)} for identity in (A, B, C)]
            pending = self.harness.dispatcher.pending.values()
            (waiting_id,) = (request.id for request in pending if request.envelope[0] == b"waits")
            self.assertEqual([waiting_id in ids for ids in received_ids], [True] * 3)
            self.harness.advance(REQUEST_TIMEOUT_SECONDS, alive=(A, B, C))

    def test_server_gets_no_more_bytes_than_its_connection_can_buffer(self):
        """A server whose connection is full would count as lost."""
        for number in range(40):
            self.harness.send_request(b"c%d" % number, bytes(MIB - 100), turn=False)
        self.harness.dispatcher.turn_ended()
        dispatched = {identity: self.harness.pop_requests(identity) for identity in (A, B, C)}
        for requests_ in dispatched.values():
            self.assertLess(
                sum(len(request.body) for request in requests_), IN_FLIGHT_BYTES_PER_SERVER + BATCH_BYTES_MAX
            )
        for request in dispatched[A]:
            self.harness.reply(A, request)
        self.harness.dispatcher.turn_ended()
        self.assertTrue(self.harness.pop_requests(A))
        self.assertFalse(self.harness.pop_requests(B))

    def test_client_with_few_requests_does_not_wait_for_another_clients_whole_backlog(self):
        """The requests in flight are limited, and client connections take turns for the free slots."""
        for _ in range(IN_FLIGHT_REQUESTS_MAX + 100):
            self.harness.send_request(b"greedy")
        dispatched = {identity: self.harness.pop_requests(identity) for identity in (A, B, C)}
        self.assertEqual(sum(map(len, dispatched.values())), IN_FLIGHT_REQUESTS_MAX)
        for _ in range(2):
            self.harness.send_request(b"modest")
        clients = []
        for request in dispatched[A][:4]:
            self.harness.reply(A, request)
            (row,) = [row for identity in (A, B, C) for row in self.harness.pop_requests(identity)]
            clients.append(self.harness.dispatcher.pending[row.id].envelope[0])
        self.assertEqual(clients, [b"greedy", b"modest"] * 2)

    def test_large_requests_are_split_over_several_messages(self):
        self.harness.messages.clear()
        for number in range(9):
            self.harness.send_request(b"c%d" % number, bytes(REQUEST_BYTES_MAX), turn=False)
        self.harness.dispatcher.turn_ended()
        sizes = [
            sum(len(request.body) for request in message.requests) for _, message in self.harness.messages
        ]
        self.assertEqual(sum(sizes), 9 * REQUEST_BYTES_MAX)
        self.assertLessEqual(max(sizes), BATCH_BYTES_MAX)


class QueueLimitTests(SynchronousTestCase):
    def codes(self, harness):
        return [refusal_of(reply) for _, reply in harness.answers]

    def test_request_is_refused_as_overloaded_when_the_queue_holds_the_maximum_number_of_requests(self):
        harness = DispatcherHarness(bounds=QueueLimits(requests=3))
        for number in range(4):
            harness.send_request(b"c%d" % number)
        self.assertEqual(self.codes(harness), [("sobrecarregado", True)])

    def test_request_beyond_the_byte_limit_is_refused(self):
        harness = DispatcherHarness(bounds=QueueLimits(size=2 * MIB))
        for number in range(3):
            harness.send_request(b"c%d" % number, bytes(800 * KIB))
        self.assertEqual(self.codes(harness), [("sobrecarregado", True)])

    def test_one_connection_may_use_only_a_quarter_of_the_queue(self):
        """Other connections still have room, and an answer frees a slot."""
        harness = DispatcherHarness(bounds=QueueLimits(requests=12))
        for _ in range(4):
            harness.send_request(b"greedy")
        harness.send_request(b"modest")
        self.assertEqual([envelope[0] for envelope, _ in harness.answers], [b"greedy"])
        harness.heartbeat(A)
        harness.reply(A, harness.pop_requests(A)[0])
        harness.send_request(b"greedy")
        self.assertEqual(len(harness.answers), 2)

    def test_request_is_refused_when_its_connection_exceeds_its_share_of_the_queues_byte_limit(self):
        """A connection's first request is accepted even if it exceeds that share."""
        harness = DispatcherHarness(bounds=QueueLimits(size=3 * MIB))
        for _ in range(2):
            harness.send_request(content=bytes(REQUEST_BYTES_MAX))
        self.assertEqual(self.codes(harness), [("sobrecarregado", True)])


class RetryTests(SynchronousTestCase):
    """Each test starts with one request in flight to server A, while server B is idle."""

    def setUp(self):
        self.harness = DispatcherHarness()
        self.harness.heartbeat(A)
        self.harness.send_request()
        (self.first,) = self.harness.pop_requests(A)
        self.harness.heartbeat(B)

    def assert_retried_on_b(self):
        (retry,) = self.harness.pop_requests(B)
        self.assertEqual((retry.id, retry.attempt, retry.body), (self.first.id, 2, self.first.body))
        return retry

    def test_request_is_retried_when_its_server_falls_silent(self):
        self.harness.advance(wire.HEARTBEAT_TIMEOUT_SECONDS - 0.05, alive=[B])
        self.assertEqual(self.harness.pop_requests(B), [])
        self.harness.advance(0.1, alive=[B])
        self.assert_retried_on_b()

    def test_request_is_retried_when_its_server_disconnects(self):
        """The broker notices the disconnection when it sends the next heartbeat."""
        self.harness.disconnected.add(A)
        self.harness.advance(wire.HEARTBEAT_INTERVAL_SECONDS + 0.05, alive=[B])
        self.assert_retried_on_b()

    def test_failed_send_to_a_disconnected_server_does_not_increase_the_requests_attempt_number(self):
        self.harness.disconnected.add(A)
        for _ in range(2):
            self.harness.send_request()
        attempts = sorted(request.attempt for request in self.harness.pop_requests(B))
        self.assertEqual(attempts, [1, 1, 2])

    def test_request_is_retried_when_its_servers_heartbeat_shows_a_new_session_number(self):
        """A server starts a new session after a pause, and forgets the requests that it had."""
        self.harness.heartbeat(A, 2)
        (retry,) = self.harness.pop_requests(A) + self.harness.pop_requests(B)
        self.assertEqual((retry.id, retry.attempt), (self.first.id, 2))

    def test_stopping_server_gets_no_new_requests_but_may_still_reply(self):
        self.harness.heartbeat(A, accepts=False)
        for _ in range(3):
            self.harness.send_request()
        self.assertEqual((len(self.harness.pop_requests(A)), len(self.harness.pop_requests(B))), (0, 3))
        self.harness.reply(A, self.first)
        self.assertEqual(len(self.harness.answers), 1)

    def test_request_is_retried_once_when_the_leader_changes(self):
        """The old leader may have held the request, whichever server it was sent to."""
        self.harness.heartbeat(B, term=2)
        (retry,) = self.harness.pop_requests(A) + self.harness.pop_requests(B)
        self.assertEqual((retry.id, retry.attempt), (self.first.id, 2))
        self.harness.heartbeat(B, term=2)
        self.assertEqual(self.harness.pop_requests(A) + self.harness.pop_requests(B), [])

    def test_retry_waits_until_the_new_leader_accepts_requests(self):
        self.harness.heartbeat(B, accepts=False, term=2)
        self.assertEqual(self.harness.pop_requests(A) + self.harness.pop_requests(B), [])
        self.harness.heartbeat(B, term=2)
        (retry,) = self.harness.pop_requests(B)
        self.assertEqual((retry.id, retry.attempt), (self.first.id, 2))

    def test_request_with_no_reply_in_time_is_retried_even_if_its_server_is_alive(self):
        """A live server may have forwarded the request to a dead one."""
        self.harness.advance(RETRY_AFTER_SECONDS + 0.05, alive=[A, B])
        (retry,) = self.harness.pop_requests(A) + self.harness.pop_requests(B)
        self.assertEqual((retry.id, retry.attempt), (self.first.id, 2))

    def test_late_success_from_the_first_server_is_accepted_after_a_retry(self):
        """The second server's reply is then dropped."""
        self.harness.advance(wire.HEARTBEAT_TIMEOUT_SECONDS + 0.05, alive=[B])
        retry = self.assert_retried_on_b()
        self.harness.reply(A, self.first, content=b"first")
        self.harness.reply(B, retry, content=b"second")
        self.assertEqual([reply for _, reply in self.harness.answers], [b"first"])
        self.assertEqual(self.harness.counters.stray, 1)

    def test_reply_is_accepted_from_a_server_that_was_not_sent_the_request(self):
        """The leader may answer a request that was sent to a follower."""
        self.harness.reply(B, self.first, content=b"done")
        self.assertEqual([reply for _, reply in self.harness.answers], [b"done"])
        self.harness.advance(REQUEST_TIMEOUT_SECONDS, alive=[B])
        self.assertEqual(self.harness.pop_requests(B), [])

    def test_late_refusal_from_the_first_server_is_ignored_once_the_request_was_retried_on_another(self):
        """The retry may still succeed. A late ``RETRY_ELSEWHERE`` reply is ignored, too."""
        self.harness.advance(wire.HEARTBEAT_TIMEOUT_SECONDS + 0.05, alive=[B])
        retry = self.assert_retried_on_b()
        for result in (wire.REFUSAL, wire.RETRY_ELSEWHERE):
            self.harness.reply(A, self.first, result, b"no")
        self.assertEqual(self.harness.answers, [])
        self.harness.reply(B, retry, content=b"second")
        self.assertEqual([reply for _, reply in self.harness.answers], [b"second"])

    def test_reply_to_an_attempt_that_was_never_made_is_ignored(self):
        self.harness.reply(A, self.first, attempt=2)
        self.assertEqual(self.harness.answers, [])


class LaterReplyTests(SynchronousTestCase):
    def setUp(self):
        self.harness = DispatcherHarness()
        self.harness.heartbeat(A)
        self.harness.heartbeat(B)
        self.harness.send_request()

    def decline(self, seconds, refusal):
        """Make both servers answer ``RETRY_ELSEWHERE`` for a while, and return the number of attempts."""
        attempts = 0
        end = self.harness.now.monotonic + seconds
        while self.harness.now.monotonic < end:
            for identity in (A, B):
                for request in self.harness.pop_requests(identity):
                    attempts += 1
                    self.harness.reply(identity, request, wire.RETRY_ELSEWHERE, refusal)
            self.harness.advance(0.1, alive=[A, B], step=0.1)
        return attempts

    def test_request_goes_to_another_server_at_once_if_the_first_answers_retry_elsewhere(self):
        (first,), other = (
            (self.harness.pop_requests(A), B)
            if A in self.harness.dispatched
            else (self.harness.pop_requests(B), A)
        )
        self.harness.reply(A, first, wire.RETRY_ELSEWHERE, b"no leader")
        (retry,) = self.harness.pop_requests(other)
        self.assertEqual((retry.id, retry.attempt), (first.id, 2))

    def test_client_gets_the_last_servers_error_if_all_servers_keep_answering_retry_elsewhere(self):
        """The number of attempts is bounded."""
        refusal = refusals.refuse(request_codec.read(b"{}").header, Refusal(Code.NO_LEADER), 1, 1.0)
        attempts = self.decline(REQUEST_TIMEOUT_SECONDS + 0.2, refusal)
        self.assertEqual([reply for _, reply in self.harness.answers], [refusal])
        self.assertEqual(self.harness.counters.refused, {"sem_lider": 1})
        self.assertLess(attempts, 2 * REQUEST_TIMEOUT_SECONDS / 0.1 + 3)

    def test_timeout_reports_an_unknown_outcome_if_early_attempts_were_refused_but_one_got_no_reply(self):
        """The unanswered attempt may have taken effect."""
        self.decline(0.3, b"definite")
        self.harness.advance(0.2, alive=[A, B])
        self.harness.advance(REQUEST_TIMEOUT_SECONDS + 0.1)
        self.assertEqual(refusal_of(self.harness.answers[0][1]), ("tempo_esgotado", False))


class TimeoutTests(SynchronousTestCase):
    def setUp(self):
        self.harness = DispatcherHarness()

    def answers(self):
        return [refusal_of(reply) for _, reply in self.harness.answers]

    def test_request_never_sent_to_a_server_times_out_with_an_error_that_guarantees_no_effect(self):
        self.harness.send_request()
        self.harness.advance(REQUEST_TIMEOUT_SECONDS - 0.1)
        self.assertEqual(self.harness.answers, [])
        self.harness.advance(0.2)
        self.assertEqual(self.answers(), [("sem_servidores", True)])

    def test_queued_request_is_dispatched_when_a_server_connects(self):
        self.harness.send_request()
        self.harness.advance(3.0)
        self.harness.heartbeat(A)
        (request,) = self.harness.pop_requests(A)
        self.assertEqual((request.attempt, round(request.milliseconds_left, -2)), (1, 1500))

    def test_dispatched_request_times_out_with_an_unknown_outcome(self):
        """The request may still take effect. A reply after the timeout is dropped."""
        self.harness.heartbeat(A)
        for alive in ([A], []):
            self.harness.send_request()
            request = self.harness.pop_requests(A)[-1]
            self.harness.advance(REQUEST_TIMEOUT_SECONDS + 0.1, alive=alive)
            self.harness.reply(A, request)
        self.assertEqual(self.answers(), [("tempo_esgotado", False)] * 2)

    def test_timeout_reply_uses_the_envelope_format_and_id_of_the_request(self):
        self.harness.send_request(content=b'{"service":"publish","data":{"user":"ana","id":"q:1"}}')
        self.harness.advance(REQUEST_TIMEOUT_SECONDS + 0.1)
        outer = outer_map_of(self.harness.answers[0][1])
        self.assertEqual((outer["service"], outer["data"]["id"]), ("publish", "q:1"))

    def test_latency_from_arrival_to_answer_is_counted(self):
        self.harness.heartbeat(A)
        self.harness.send_request()
        self.harness.advance(0.25, alive=[A])
        self.harness.reply(A, *self.harness.pop_requests(A))
        self.assertEqual(self.harness.counters.answered, 1)
        self.assertAlmostEqual(self.harness.counters.latency_seconds, 0.25)


class HeartbeatTests(SynchronousTestCase):
    def test_server_gets_a_heartbeat_at_once_and_then_periodically(self):
        harness = DispatcherHarness()
        harness.heartbeat(A)
        self.assertEqual(len(harness.messages), 1)
        harness.advance(10 * wire.HEARTBEAT_INTERVAL_SECONDS, alive=[A])
        self.assertTrue(8 <= len(harness.messages) <= 12)

    def test_malformed_message_is_counted_and_does_not_keep_a_server_alive(self):
        harness = DispatcherHarness()
        harness.heartbeat(A)
        junk = [b"", b"\xc1", codec.pack([]), wire.TO_SERVER.encode(wire.Requests(1, (), 1, 1.0))]
        for _ in range(30):
            harness.advance(0.05)
            for frame in junk:
                harness.dispatcher.receive_from_server(A, frame, harness.now)
        self.assertEqual(harness.counters.malformed, 30 * len(junk))
        self.assertFalse(harness.dispatcher.servers)

    def test_broker_adopts_a_very_large_lamport_clock_from_a_servers_heartbeat(self):
        harness = DispatcherHarness()
        harness.send_from_server(A, wire.ServerHeartbeat("A", 1, True, 0, 2**40, 1.0))
        self.assertEqual(harness.messages[-1][1].clock, 2**40 + 1)


class DrainTests(SynchronousTestCase):
    def test_draining_broker_refuses_new_requests_but_awaits_replies(self):
        harness = DispatcherHarness()
        harness.heartbeat(A)
        harness.send_request(b"old")
        harness.dispatcher.drain(harness.now)
        harness.send_request(b"new")
        self.assertEqual([envelope[0] for envelope, _ in harness.answers], [b"new"])
        self.assertEqual(refusal_of(harness.answers[0][1]), ("sem_servidores", True))
        harness.reply(A, *harness.pop_requests(A))
        self.assertFalse(harness.dispatcher.pending)

    def test_requests_left_after_the_drain_timeout_get_an_unknown_outcome(self):
        harness = DispatcherHarness()
        harness.heartbeat(A)
        harness.send_request()
        harness.dispatcher.drain(harness.now)
        harness.advance(DRAIN_TIMEOUT_SECONDS - 0.1, alive=[A])
        self.assertEqual(harness.answers, [])
        harness.advance(0.2, alive=[A])
        self.assertEqual([refusal_of(reply) for _, reply in harness.answers], [("tempo_esgotado", False)])
