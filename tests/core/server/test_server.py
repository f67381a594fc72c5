"""Tests of a single server that is paused, congested or draining."""

import msgpack
from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.server.cluster.brokers import PAUSE_TIMEOUT_SECONDS
from bulletin.core.server.replica import BACKLOG_BYTES_MAX
from bulletin.core.wire.broker import (
    REFUSAL,
    RETRY_ELSEWHERE,
    SUCCESS,
    TO_BROKER,
    TO_SERVER,
    ForwardedReply,
    ForwardedRequest,
    Replies,
    Requests,
    ServerHeartbeat,
    ToBroker,
)
from tests.support.memory_cluster import MemoryCluster


class ServerTests(SynchronousTestCase):
    def setUp(self) -> None:
        self.cluster = MemoryCluster(7, size=1)
        self.cluster.form()
        (self.server,) = self.cluster.servers
        self.core = self.server.core
        self.sent: list[ToBroker] = []
        self.patch(self.cluster, "to_broker", lambda server, frame: self.sent.append(TO_BROKER.decode(frame)))
        self.number = 0

    def request(
        self, service: str = "login", attempt: int = 1, left: int = 4000, **data: object
    ) -> ForwardedRequest:
        self.number += 1
        body = msgpack.packb({"service": service, "data": data or {"user": "ana"}})
        return ForwardedRequest(self.cluster.prefix + self.number.to_bytes(8, "big"), attempt, left, body)

    def deliver(self, *requests: ForwardedRequest, session: int | None = None) -> None:
        message = Requests(session or self.core.brokers.session, requests, 1, 1.0)
        self.server.input(self.core.from_broker, 0, [TO_SERVER.encode(message)])

    def congest(self, waiting: int) -> None:
        """Set the number of bytes that are waiting to be written to disk."""
        self.server.store.backlog = waiting

    def replies(self) -> list[ForwardedReply]:
        return [reply for message in self.sent if isinstance(message, Replies) for reply in message.replies]

    def accepts(self) -> list[bool]:
        """Return for each heartbeat whether the server accepted requests."""
        return [message.accepts for message in self.sent if isinstance(message, ServerHeartbeat)]

    def code(self, reply: ForwardedReply) -> tuple[str, bool]:
        data = msgpack.unpackb(reply.body)["data"]
        return data["erro"], data["definitivo"]

    def test_disk_full_refusal_guarantees_that_nothing_was_written_only_on_the_first_attempt(self) -> None:
        """An earlier attempt may have reached the log through another server."""
        self.core.update_disk_space(0, 0)
        self.deliver(self.request(attempt=1), self.request(attempt=2))
        self.cluster.run(0.1)
        self.assertEqual([*map(self.code, self.replies())], [("disco_cheio", True), ("disco_cheio", False)])

    def test_reply_carries_the_highest_attempt_number_even_if_attempts_arrive_out_of_order(self) -> None:
        """The broker ignores a refusal unless it carries the number of the request's latest attempt."""
        request = self.request("publish", attempt=2, user="ana", channel="none", message="oi")
        self.deliver(request, request._replace(attempt=1))
        self.cluster.run(0.1)
        self.assertEqual([(reply.result, reply.attempt) for reply in self.replies()], [(REFUSAL, 2)])

    def test_requests_of_one_reactor_turn_share_one_log_entry_and_one_reply_message(self) -> None:
        before = self.server.replica.applied
        requests = [self.request(user=f"u{number}") for number in range(20)]
        self.deliver(*requests)
        self.cluster.run(0.5)
        messages = [message for message in self.sent if isinstance(message, Replies)]
        self.assertEqual([len(message.replies) for message in messages], [20])
        self.assertEqual([reply.id for reply in messages[0].replies], [request.id for request in requests])
        self.assertEqual(self.server.replica.applied, before + 1)

    def test_100_user_list_requests_are_all_answered_without_waiting_for_timer_ticks(self) -> None:
        self.deliver(*[self.request("users", leitura="local") for _ in range(100)])
        self.cluster.run(0.1)
        self.assertEqual([reply.result for reply in self.replies()], [SUCCESS] * 100)

    def test_request_with_the_replicado_field_causes_a_message_in_the_operator_log(self) -> None:
        body = msgpack.packb({"service": "login", "data": {"user": "ana"}, "replicado": True})
        self.deliver(ForwardedRequest(self.cluster.prefix + bytes(8), 1, 4000, body))
        self.cluster.run(0.1)
        self.assertIn("replicado", self.server.events[-1])

    def test_requests_of_an_earlier_session_are_dropped(self) -> None:
        self.core.brokers.renew_session()
        self.deliver(self.request(), session=self.core.brokers.session - 1)
        self.cluster.run(0.5)
        self.assertEqual((self.replies(), self.core.counters.dropped["requests"]), ([], 1))

    def check_long_pause(self) -> None:
        """Pause the server while a request arrives. It must drop that, warn, and start a new session."""
        session, warnings = self.core.brokers.session, len(self.server.warnings)
        self.server.pause()
        self.cluster.run(PAUSE_TIMEOUT_SECONDS + 0.1)
        self.deliver(self.request())
        self.server.resume()
        self.cluster.run(0.5)
        self.assertEqual(self.replies(), [])
        self.assertEqual((self.core.brokers.session, len(self.server.warnings)), (session + 1, warnings + 1))

    def test_long_pause_starts_a_new_session_before_queued_requests_are_handled(self) -> None:
        session = self.core.brokers.session
        self.check_long_pause()
        first = self.sent[0]
        assert isinstance(first, ServerHeartbeat)
        self.assertEqual((first.session, first.accepts), (session + 1, True))
        self.deliver(self.request())
        self.cluster.run(0.5)
        self.assertEqual([reply.result for reply in self.replies()], [SUCCESS])

    def test_long_pause_between_an_input_and_its_turn_is_noticed_too(self) -> None:
        self.core.tick()
        self.check_long_pause()

    def test_long_pause_discards_in_transit_requests_even_if_the_server_was_not_accepting_any(self) -> None:
        """By the time this server accepts requests again, the broker has given those requests to other servers."""
        session = self.core.brokers.session
        self.congest(BACKLOG_BYTES_MAX + 1)
        self.cluster.run(0.2)
        self.server.pause()
        self.cluster.run(PAUSE_TIMEOUT_SECONDS + 0.1)
        self.congest(0)
        self.server.input(self.core.tick)
        self.deliver(self.request(), session=session)
        self.server.resume()
        self.assertTrue(self.core.brokers.is_accepting)
        self.cluster.run(0.5)
        self.assertEqual((self.replies(), self.core.counters.dropped["requests"]), ([], 1))

    def test_administrator_requests_are_answered_after_a_long_pause(self) -> None:
        """No other server could answer them."""
        replies: list[bytes] = []
        for service, data in (("users", {}), ("set", {"setting": "politica", "value": "aberto"})):
            body = msgpack.packb({"service": service, "data": data})
            self.server.input(self.core.admin_request, body, replies.append)
        self.server.pause()
        self.cluster.run(PAUSE_TIMEOUT_SECONDS + 0.1)
        self.server.resume()
        self.cluster.run(0.5)
        self.assertEqual(len(replies), 2)

    def test_pause_shorter_than_the_timeout_keeps_the_servers_session_with_the_brokers(self) -> None:
        session = self.core.brokers.session
        self.server.pause()
        self.cluster.run(PAUSE_TIMEOUT_SECONDS - 0.1)
        self.server.resume()
        self.cluster.run(0.2)
        self.assertEqual(self.core.brokers.session, session)

    def test_requests_are_handed_back_to_the_broker_while_the_disk_is_congested(self) -> None:
        self.congest(BACKLOG_BYTES_MAX + 1)
        self.cluster.run(0.3)
        self.assertIn(False, self.accepts())
        self.deliver(self.request(), self.request(attempt=2))
        self.cluster.run(0.3)
        first, second = self.replies()
        self.assertEqual((first.result, self.code(first)), (RETRY_ELSEWHERE, ("sem_servidores", True)))
        self.assertEqual((second.result, self.code(second)), (RETRY_ELSEWHERE, ("sem_servidores", False)))
        self.assertIn("disk", self.core.not_ready_reason() or "")
        self.congest(0)
        self.sent.clear()
        self.cluster.run(0.3)
        self.assertIn(True, self.accepts())

    def test_draining_server_finishes_open_requests_and_hands_back_new_ones(self) -> None:
        self.deliver(self.request())
        self.server.input(self.core.drain)
        self.assertFalse(self.core.is_drained(self.cluster.now))
        self.deliver(self.request())
        self.cluster.run(0.5)
        self.assertEqual([reply.result for reply in self.replies()], [RETRY_ELSEWHERE, SUCCESS])
        self.assertFalse(self.accepts()[0])
        self.assertTrue(self.core.is_drained(self.cluster.now))

    def test_request_too_close_to_its_deadline_is_handed_back_to_the_broker(self) -> None:
        self.deliver(self.request(left=50), self.request("users", left=50, leitura="local"))
        self.cluster.run(0.2)
        self.assertEqual(
            [(reply.result, self.code(reply)) for reply in self.replies()],
            [(RETRY_ELSEWHERE, ("tempo_esgotado", True))] * 2,
        )

    def test_invalid_request_is_refused_as_certainly_not_executed_even_on_a_retry(self) -> None:
        self.deliver(self.request(attempt=3, user=""))
        self.cluster.run(0.2)
        (reply,) = self.replies()
        self.assertEqual((reply.result, reply.attempt), (REFUSAL, 3))
        self.assertEqual(self.code(reply), ("campo_invalido", True))
