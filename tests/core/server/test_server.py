"""One server alone, and what it does when it stands still, is congested, or drains."""

import msgpack
from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.server.brokers import PATIENCE
from bulletin.core.server.replica import BACKLOG_BYTES_MAX
from bulletin.core.wire.broker import (
    LATER,
    REFUSAL,
    SUCCESS,
    TO_BROKER,
    TO_SERVER,
    Replies,
    Reply,
    Request,
    Requests,
    ServerHeartbeat,
    ToBroker,
)
from tests.support.memory_cluster import Cluster


class ServerTests(SynchronousTestCase):
    def setUp(self) -> None:
        self.cluster = Cluster(7, size=1)
        self.cluster.form()
        (self.server,) = self.cluster.servers
        self.core = self.server.core
        self.told: list[ToBroker] = []
        self.patch(self.cluster, "to_broker", lambda server, frame: self.told.append(TO_BROKER.decode(frame)))
        self.number = 0

    def request(self, service: str = "login", attempt: int = 1, left: int = 4000, **data: object) -> Request:
        self.number += 1
        body = msgpack.packb({"service": service, "data": data or {"user": "ana"}})
        return Request(self.cluster.prefix + self.number.to_bytes(8, "big"), attempt, left, body)

    def deliver(self, *requests: Request, session: int | None = None) -> None:
        message = Requests(session or self.core.brokers.session, requests, 1, 1.0)
        self.server.input(self.core.from_broker, 0, [TO_SERVER.encode(message)])

    def congest(self, waiting: int) -> None:
        """So many bytes wait for the disk."""
        self.server.store.backlog = waiting

    def replies(self) -> list[Reply]:
        return [reply for message in self.told if isinstance(message, Replies) for reply in message.replies]

    def accepts(self) -> list[bool]:
        """Whether it took requests, by each heartbeat."""
        return [message.accepts for message in self.told if isinstance(message, ServerHeartbeat)]

    def code(self, reply: Reply) -> tuple[str, bool]:
        data = msgpack.unpackb(reply.body)["data"]
        return data["erro"], data["definitivo"]

    def test_a_full_disk_says_nothing_of_an_earlier_attempt(self) -> None:
        """That one may have reached the log through another server."""
        self.core.measured(0, 0)
        self.deliver(self.request(attempt=1), self.request(attempt=2))
        self.cluster.run(0.1)
        self.assertEqual([*map(self.code, self.replies())], [("disco_cheio", True), ("disco_cheio", False)])

    def test_an_earlier_attempt_that_comes_late_changes_nothing(self) -> None:
        """The broker drops refusals of any attempt but the last."""
        request = self.request("publish", attempt=2, user="ana", channel="none", message="oi")
        self.deliver(request, request._replace(attempt=1))
        self.cluster.run(0.1)
        self.assertEqual([(reply.result, reply.attempt) for reply in self.replies()], [(REFUSAL, 2)])

    def test_what_one_turn_brought_is_one_entry_and_one_message(self) -> None:
        before = self.server.replica.applied
        requests = [self.request(user=f"u{number}") for number in range(20)]
        self.deliver(*requests)
        self.cluster.run(0.5)
        messages = [message for message in self.told if isinstance(message, Replies)]
        self.assertEqual([len(message.replies) for message in messages], [20])
        self.assertEqual([reply.id for reply in messages[0].replies], [request.id for request in requests])
        self.assertEqual(self.server.replica.applied, before + 1)

    def test_many_lists_do_not_wait_for_the_clock(self) -> None:
        self.deliver(*[self.request("users", leitura="local") for _ in range(100)])
        self.cluster.run(0.1)
        self.assertEqual([reply.result for reply in self.replies()], [SUCCESS] * 100)

    def test_a_claim_of_replication_is_refused_and_told_in_the_log(self) -> None:
        body = msgpack.packb({"service": "login", "data": {"user": "ana"}, "replicado": True})
        self.deliver(Request(self.cluster.prefix + bytes(8), 1, 4000, body))
        self.cluster.run(0.1)
        self.assertIn("replicado", self.server.events[-1])

    def test_requests_of_an_earlier_session_are_dropped(self) -> None:
        self.core.brokers.renew()
        self.deliver(self.request(), session=self.core.brokers.session - 1)
        self.cluster.run(0.5)
        self.assertEqual((self.replies(), self.core.counters.dropped["requests"]), ([], 1))

    def test_standing_still_begins_a_new_session_before_anything_that_waited_is_looked_at(self) -> None:
        session = self.core.brokers.session
        self.server.pause()
        self.cluster.run(PATIENCE + 0.1)
        self.deliver(self.request())
        self.server.resume()
        self.cluster.run(0.5)
        self.assertEqual(self.replies(), [])
        self.assertEqual(self.core.brokers.session, session + 1)
        first = self.told[0]
        assert isinstance(first, ServerHeartbeat)
        self.assertEqual((first.session, first.accepts), (session + 1, True))
        self.deliver(self.request())
        self.cluster.run(0.5)
        self.assertEqual([reply.result for reply in self.replies()], [SUCCESS])

    def test_standing_still_while_it_takes_nothing_begins_a_new_session_too(self) -> None:
        """What was on its way when the server turned away is somebody else's by the time that it takes requests again."""
        session = self.core.brokers.session
        self.congest(BACKLOG_BYTES_MAX + 1)
        self.cluster.run(0.2)
        self.server.pause()
        self.cluster.run(PATIENCE + 0.1)
        self.congest(0)
        self.server.input(self.core.tick)
        self.deliver(self.request(), session=session)
        self.server.resume()
        self.assertTrue(self.core.brokers.accepting)
        self.cluster.run(0.5)
        self.assertEqual((self.replies(), self.core.counters.dropped["requests"]), ([], 1))

    def test_an_administrator_is_answered_after_a_pause_too(self) -> None:
        """No other server has these requests."""
        replies: list[bytes] = []
        for service, data in (("users", {}), ("set", {"setting": "politica", "value": "aberto"})):
            body = msgpack.packb({"service": service, "data": data})
            self.server.input(self.core.ask, body, replies.append)
        self.server.pause()
        self.cluster.run(PATIENCE + 0.1)
        self.server.resume()
        self.cluster.run(0.5)
        self.assertEqual(len(replies), 2)

    def test_a_shorter_pause_does_not(self) -> None:
        session = self.core.brokers.session
        self.server.pause()
        self.cluster.run(PATIENCE - 0.1)
        self.server.resume()
        self.cluster.run(0.2)
        self.assertEqual(self.core.brokers.session, session)

    def test_a_congested_disk_turns_requests_away_until_it_is_better(self) -> None:
        self.congest(BACKLOG_BYTES_MAX + 1)
        self.cluster.run(0.3)
        self.assertIn(False, self.accepts())
        self.deliver(self.request(), self.request(attempt=2))
        self.cluster.run(0.3)
        first, second = self.replies()
        self.assertEqual((first.result, self.code(first)), (LATER, ("sem_servidores", True)))
        self.assertEqual((second.result, self.code(second)), (LATER, ("sem_servidores", False)))
        self.assertIn("disk", self.core.unready() or "")
        self.congest(0)
        self.told.clear()
        self.cluster.run(0.3)
        self.assertIn(True, self.accepts())

    def test_draining(self) -> None:
        self.deliver(self.request())
        self.server.input(self.core.drain)
        self.assertFalse(self.core.is_drained(self.cluster.now))
        self.deliver(self.request())
        self.cluster.run(0.5)
        self.assertEqual([reply.result for reply in self.replies()], [LATER, SUCCESS])
        self.assertFalse(self.accepts()[0])
        self.assertTrue(self.core.is_drained(self.cluster.now))

    def test_what_has_no_time_left_is_handed_back(self) -> None:
        self.deliver(self.request(left=50), self.request("users", left=50, leitura="local"))
        self.cluster.run(0.2)
        self.assertEqual(
            [(reply.result, self.code(reply)) for reply in self.replies()],
            [(LATER, ("tempo_esgotado", True))] * 2,
        )

    def test_a_refused_request_is_refused_for_good(self) -> None:
        self.deliver(self.request(attempt=3, user=""))
        self.cluster.run(0.2)
        (reply,) = self.replies()
        self.assertEqual((reply.result, reply.attempt), (REFUSAL, 3))
        self.assertEqual(self.code(reply), ("campo_invalido", True))
