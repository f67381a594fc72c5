from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.clocks import Instant
from bulletin.core.limits import BATCH_BYTES_MAX
from bulletin.core.server.cluster.brokers import Brokers
from bulletin.core.wire.broker import (
    HEARTBEAT_INTERVAL_SECONDS,
    HEARTBEAT_TIMEOUT_SECONDS,
    SUCCESS,
    BrokerHeartbeat,
    ForwardedReply,
    InProgress,
    ReferenceVerdict,
    Replies,
    ServerHeartbeat,
    ToBroker,
)


class BrokersTests(SynchronousTestCase):
    def setUp(self) -> None:
        self.clock = 0
        self.time = 100.0
        self.brokers = Brokers("alfa", 2)

    def stamp(self) -> tuple[int, float]:
        self.clock += 1
        return self.clock, 5.0

    @property
    def now(self) -> Instant:
        return Instant(self.time, 5.0)

    def drain(self) -> list[tuple[int, ToBroker]]:
        return self.brokers.drain(self.stamp, self.now)

    def test_report_of_no_requests_in_progress_is_repeated_only_after_a_change(self) -> None:
        def reports() -> list[tuple[bytes, ...]]:
            sent = []
            for _ in range(5):
                self.time += 1.01 * HEARTBEAT_INTERVAL_SECONDS
                sent += [each.ids for _, each in self.drain() if isinstance(each, InProgress)]
            return sent

        ids: list[bytes] = []
        self.brokers.in_progress = lambda _: ids
        self.brokers.record_heartbeat(0, BrokerHeartbeat(b"broker 1", 1, 1.0), self.now)
        self.assertEqual(reports(), [()] * 3)
        self.assertEqual(reports(), [])
        self.brokers.received[0] = 7
        self.assertEqual(reports(), [()] * 3)
        ids.append(b"broker 1 request")
        self.assertEqual(reports(), [tuple(ids)] * 5)
        ids.clear()
        self.assertEqual(reports(), [()] * 3)

    def test_heartbeats_are_sent_periodically_and_after_every_state_change(self) -> None:
        beats = [(broker, ServerHeartbeat("alfa", 1, False, 0, broker + 1, 5.0)) for broker in (0, 1)]
        self.assertEqual(self.drain(), beats)
        self.assertEqual(self.drain(), [])
        self.time += 1.01 * HEARTBEAT_INTERVAL_SECONDS
        self.assertEqual(len(self.drain()), 2)
        self.brokers.advertise(True, 7)
        self.assertEqual(self.drain()[0][1], ServerHeartbeat("alfa", 1, True, 7, 5, 5.0))
        self.brokers.advertise(True, 7)
        self.assertEqual(self.drain(), [])
        self.brokers.renew_session()
        self.assertEqual(self.drain()[0][1], ServerHeartbeat("alfa", 2, True, 7, 7, 5.0))

    def test_replies_of_one_reactor_turn_are_batched_into_one_message(self) -> None:
        self.drain()
        self.brokers.record_heartbeat(1, BrokerHeartbeat(b"broker 2", 1, 1.0), self.now)
        replies = tuple(ForwardedReply(b"broker 2" + bytes([n]) * 8, 1, SUCCESS, b"body") for n in range(3))
        for reply in replies:
            self.brokers.reply(reply)
        self.brokers.reply(ForwardedReply(bytes(16), 1, SUCCESS, b"for a broker that was started again"))
        self.assertEqual(self.drain(), [(1, Replies(replies, 3, 5.0))])
        self.assertEqual(self.drain(), [])

    def test_reply_batches_are_split_at_the_size_limit(self) -> None:
        self.drain()
        self.brokers.record_heartbeat(1, BrokerHeartbeat(bytes(8), 1, 1.0), self.now)
        big = b"x" * (BATCH_BYTES_MAX // 2)
        for body in (big, big, big, b"", big + big + big):
            self.brokers.reply(ForwardedReply(bytes(16), 1, SUCCESS, body))
        messages = [message for _, message in self.drain() if isinstance(message, Replies)]
        self.assertEqual([len(message.replies) for message in messages], [2, 2, 1])

    def test_broker_counts_as_connected_until_its_heartbeats_stop(self) -> None:
        self.assertEqual(self.brokers.connected_count(self.now), 0)
        self.brokers.record_heartbeat(0, BrokerHeartbeat(bytes(8), 1, 1.0), self.now)
        self.assertEqual(self.brokers.connected_count(self.now), 1)
        self.time += HEARTBEAT_TIMEOUT_SECONDS
        self.assertEqual(self.brokers.connected_count(self.now), 0)

    def test_broker_of_another_cluster_does_not_count_as_connected(self):
        self.brokers.identify(b"a" * 16, ReferenceVerdict.ACCEPTED)
        for cluster, connected in ((b"a" * 16, 1), (b"b" * 16, 0)):
            self.brokers.record_heartbeat(0, BrokerHeartbeat(bytes(8), 1, 1.0, cluster), self.now)
            self.assertEqual(self.brokers.connected_count(self.now), connected)
