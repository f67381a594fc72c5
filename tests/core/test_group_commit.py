"""Tests when small writes wait for each other."""

from twisted.internet.task import Clock
from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.group_commit import CONTENTION_SECONDS, LOOP_SECONDS, PENDING_MAX, GroupCommit


class GroupCommitTests(SynchronousTestCase):
    def setUp(self):
        self.clock, self.unanswered = Clock(), set()
        self.clock.advance(64)
        self.group = GroupCommit(
            self.unanswered,
            lambda seconds, function: self.clock.callLater(seconds, function).cancel,
            self.fail,
        )

    def submit(self, write, delay=0.5):
        """The write's first letter is its sender."""
        self.unanswered.add(write)
        return self.group.submit(write, write, write[0], delay, self.clock.seconds())

    def test_writes_wait_only_while_different_senders_have_recently_overlapped(self):
        self.assertEqual(self.submit("a1"), ["a1"])
        self.clock.advance(1)
        self.assertEqual(self.submit("a2"), ["a2"])
        for write in "b1", "c1":
            self.unanswered.clear()
            self.assertEqual(self.submit(write), [write])
        self.assertEqual(self.submit("d1", delay=5), [])
        for write, started in ("e1", []), ("f1", ["d1", "e1", "f1"]):
            self.unanswered.clear()
            self.clock.advance(CONTENTION_SECONDS / 2)
            self.assertEqual(self.submit(write, delay=5), started)
        self.assertEqual(self.clock.getDelayedCalls(), [])

    def test_write_that_cannot_wait_takes_the_others_along(self):
        started = [self.submit("a"), self.submit("b"), self.submit("c", delay=0)]
        self.assertEqual((started, self.clock.getDelayedCalls()), ([["a"], [], ["b", "c"]], []))

    def test_earliest_deadline_counts(self):
        self.submit("a")
        for write, delay, due in ("b", 2, 66), ("c", 3, 66), ("d", 1, 65):
            self.submit(write, delay)
            self.assertEqual([call.getTime() for call in self.clock.getDelayedCalls()], [due])

    def test_sender_in_a_loop_does_not_wait(self):
        self.submit("a1")
        for write, seconds, started in ("b1", 0, []), ("a2", 0.9, ["b1", "a2"]), ("a3", 1.1, []):
            self.clock.advance(seconds * LOOP_SECONDS)
            self.assertEqual(self.submit(write), started)

    def test_waiting_ends_once_enough_writes_are_unanswered(self):
        writes = [chr(ord("A") + number) for number in range(PENDING_MAX)]
        self.assertEqual([*map(self.submit, writes)], [writes[:1], *[[]] * (PENDING_MAX - 2), writes[1:]])
        self.unanswered.discard(writes[1])
        self.assertEqual(self.submit("z"), [])
