"""The steps between a blob's last use and its removal, and everything that can happen in between."""

from types import SimpleNamespace

from bulletin.core.server.blobs import collector
from bulletin.core.server.blobs.collector import BARRIER_TIMEOUT_SECONDS, Collector
from tests.core.server.blobs.case import CONFIG, HASHES, SELF, BlobPartCase, blobs
from tests.core.server.fakes import FakeLog

RESERVATION = CONFIG.blob_reservation_seconds
FOUR = HASHES[:4]


class CollectorCase(BlobPartCase):
    """The disk has four unused blobs, and the pause after the start is over."""

    def setUp(self):
        super().setUp()
        self.log = FakeLog()
        self.log.leader, self.log.is_leader = SELF, True
        self.replica = SimpleNamespace(log=self.log, written=5)
        self.claim = SimpleNamespace(allows_removal=True, verify=lambda _: None)
        self.collector = Collector(self.context, self.local, self.claim)
        self.local.on_reserved = self.collector.spare
        self.disk.put(blobs(FOUR))
        self.collector.consider(FOUR)
        self.now += RESERVATION

    def tick(self, seconds=0):
        self.now += seconds
        self.collector.tick(self.replica, self.now)

    def collect(self, seconds=0):
        """Let one batch run if it is due, and return the blobs that remain."""
        self.tick(seconds)
        while self.log.barriers:
            self.log.barriers.pop()(5)
        self.tick()
        self.finish_io()
        return sorted(self.disk.contents)

    def begin_removal(self):
        """Advance until the removal waits for the disk."""
        self.tick()
        self.log.barriers.pop()(5)
        self.tick()
        self.io.popleft()()


class LocalStoreTests(CollectorCase):
    def test_each_batch_removes_its_unused_blobs(self):
        self.patch(collector, "BATCH_BLOBS", 2)
        self.users[FOUR[1]] = [7]
        self.assertEqual([self.collect(), self.collect()], [FOUR[1:], FOUR[1:2]])
        self.tick()
        self.assertEqual(self.log.barriers, [])

    def test_nothing_is_removed_without_a_leader(self):
        self.log.leader = None
        self.assertEqual(self.collect(), FOUR)

    def test_tables_are_asked_only_once_they_have_reached_the_barrier(self):
        self.tick()
        self.log.barriers.pop()(6)
        self.assertEqual(self.collect(BARRIER_TIMEOUT_SECONDS), FOUR)
        self.users[FOUR[0]], self.replica.written = [7], 6
        self.tick()
        self.tick()
        self.assertEqual((len(self.io), self.collect()), (1, FOUR[:1]))

    def test_unanswered_barrier_is_requested_again(self):
        self.tick()
        self.log.barriers.clear()
        self.tick(BARRIER_TIMEOUT_SECONDS - 0.25)
        self.assertEqual(self.collect(), FOUR)
        self.tick(0.25)
        self.assertEqual(self.collect(), [])

    def test_blob_that_is_reserved_before_or_during_a_batch_stays_until_that_expires(self):
        self.local.keep(FOUR[:1], lambda _: None)
        self.collector.consider(FOUR[:1])
        self.tick(1)
        self.local.put(blobs(FOUR[1:2]), lambda _: None)
        remaining = [self.collect(seconds) for seconds in (0, RESERVATION - 1.25, 0.25, 1)]
        self.assertEqual(remaining, [FOUR[:2], FOUR[:2], FOUR[1:2], []])

    def test_renewed_reservation_does_not_hold_up_later_ones(self):
        for hashes in FOUR, FOUR[:1]:
            self.now += 1
            self.local.keep(hashes, lambda _: None)
        self.assertEqual(self.collect(RESERVATION - 1), FOUR[:1])

    def test_batch_that_is_abandoned_while_it_waits_for_the_tables_or_the_disk_removes_nothing(self):
        self.tick()
        self.log.barriers.pop()(5)
        for advance in self.tick, self.begin_removal:
            advance()
            self.collector.abandon_batch()
            self.finish_io()
            self.assertEqual(sorted(self.disk.contents), FOUR)
        self.assertEqual(self.collect(), [])

    def test_failed_removal_is_repeated_after_a_pause(self):
        fault = self.break_disk("remove")
        self.collect()
        fault.restore()
        self.assertEqual([self.collect(RESERVATION - 0.25), self.collect(0.25)], [FOUR, []])


class SharedStoreTests(CollectorCase):
    is_shared = True

    def test_batches_are_smaller_and_need_the_claim(self):
        self.patch(collector, "SHARED_BATCH_BLOBS", 3)
        self.claim.allows_removal = False
        self.assertEqual(self.collect(), FOUR)
        self.claim.allows_removal = True
        self.assertEqual([self.collect(), self.collect()], [FOUR[3:], []])

    def test_deposed_leader_stops_and_waits_for_its_successors_reservations_when_it_leads_again(self):
        self.begin_removal()
        self.log.is_leader = False
        self.assertEqual(self.collect(), FOUR)
        self.log.is_leader = True
        self.collector.consider(FOUR[:1])
        self.assertEqual([self.collect(RESERVATION - 0.25), self.collect(0.25)], [FOUR, FOUR[1:]])
