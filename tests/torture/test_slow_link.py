"""Tests that slow links delay, drop and duplicate packets."""

from twisted.trial.unittest import SynchronousTestCase

from tests.equipment.torture.slow_link import QUEUE_PACKETS_MAX, DelayQueue, Quality


def quality(**fields):
    return Quality(**({"delay": 0.1, "jitter": 0.0, "loss": 0.0, "duplication": 0.0, "seed": 1} | fields))


class DelayQueueTests(SynchronousTestCase):
    def test_packet_arrives_after_the_delay(self):
        queue = DelayQueue(quality())
        self.assertIsNone(queue.seconds_until_due(5.0))
        queue.push(b"a", 5.0)
        self.assertAlmostEqual(queue.seconds_until_due(5.0), 0.1)
        self.assertEqual(list(queue.pop(5.09)), [])
        self.assertEqual(list(queue.pop(5.11)), [b"a"])
        self.assertEqual(len(queue), 0)

    def test_packets_keep_their_order_without_jitter(self):
        queue = DelayQueue(quality())
        packets = [bytes([number]) for number in range(50)]
        for packet in packets:
            queue.push(packet, 1.0)
        self.assertEqual(list(queue.pop(2.0)), packets)

    def test_jitter_reorders_packets(self):
        queue = DelayQueue(quality(jitter=1.0))
        packets = [bytes([number]) for number in range(50)]
        for packet in packets:
            queue.push(packet, 1.0)
        arrived = list(queue.pop(3.0))
        self.assertNotEqual(arrived, packets)
        self.assertEqual(sorted(arrived), packets)

    def test_loss_and_duplication_match_their_configured_shares(self):
        for fields, low, high in (
            ({"loss": 1.0}, 0, 0),
            ({"loss": 0.3}, 600, 800),
            ({"duplication": 1.0}, 2000, 2000),
            ({"duplication": 0.1}, 1050, 1150),
        ):
            queue = DelayQueue(quality(**fields))
            for _ in range(1000):
                queue.push(b"x", 0.0)
            self.assertTrue(low <= len(queue) <= high, (fields, len(queue)))

    def test_queue_length_is_bounded(self):
        queue = DelayQueue(quality())
        for _ in range(QUEUE_PACKETS_MAX + 10):
            queue.push(b"x", 0.0)
        self.assertEqual(len(queue), QUEUE_PACKETS_MAX)
