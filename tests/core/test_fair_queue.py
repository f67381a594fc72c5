from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.fair_queue import FairQueue


class FairQueueTests(SynchronousTestCase):
    def setUp(self):
        self.queue = FairQueue()
        for item in ("ax1", "ax2", "ax3", "ay1", "bx1", "bx2"):
            self.queue.append(item, item[0], item[1])

    def drain(self):
        return [self.queue.popleft() for _ in range(len(self.queue))]

    def test_keys_take_turns_at_each_depth(self):
        self.assertEqual(self.drain(), ["ax1", "bx1", "ay1", "bx2", "ax2", "ax3"])

    def test_busiest_loses_its_newest_and_removal_keeps_the_order(self):
        self.assertEqual(self.queue.pop(), "ax3")
        self.assertEqual(self.queue.remove(lambda item: item.endswith("1")), ["ax1", "ay1", "bx1"])
        self.assertEqual(self.drain(), ["ax2", "bx2"])

    def test_removal_from_one_lane_spares_the_others_and_an_emptied_lane_gets_no_turn(self):
        self.assertEqual(self.queue.remove(lambda item: "x" in item, "b"), ["bx1", "bx2"])
        self.assertEqual((self.queue.longest_lane, len(self.queue.lane("b"))), (4, 0))
        self.assertEqual([self.queue.pop() for _ in range(3)], ["ax3", "ax2", "ay1"])
        self.assertEqual((self.drain(), self.queue.longest_lane), (["ax1"], 0))
