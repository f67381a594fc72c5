"""Finding and fetching the blobs that a server lacks, in several steps and with a failing store."""

from bulletin.core.server.blobs import inventory
from bulletin.core.server.blobs.inventory import PAUSE_FACTOR, PAUSE_SECONDS_MIN, RETRY_SECONDS, Inventory
from bulletin.core.wire.peers import BlobData, BlobReport
from tests.core.server.blobs.case import BLOBS, HASHES, NEAR, BlobPartCase, blobs


class InventoryTests(BlobPartCase):
    """The tables are at entry 5. They name the first four blobs, each for a file of its own."""

    def setUp(self):
        super().setUp()
        self.users = {hash_: [number] for number, hash_ in enumerate(HASHES[:4])}
        self.disk.put(blobs(self.users))
        self.surplus, self.at_peer, self.in_transit = [], {}, set()
        self.inventory = Inventory(self.context, self.local, self.send, 5, self.surplus.extend)
        self.local.on_stored = self.inventory.forget

    def tick(self, seconds=0):
        """Tick once, let the disk and the peer answer, and return the hashes that the peer was asked for."""
        self.now += seconds
        self.inventory.tick(self.now, [NEAR], lambda: self.in_transit)
        self.finish_io()
        asked = []
        while self.sent:
            [(peer, request)] = self.take_sent()
            asked += request.hashes
            found = [self.at_peer[each] for each in request.hashes if each in self.at_peer]
            self.inventory.fetcher.on_data(peer, BlobData(request.number, found))
            self.finish_io()
        return asked

    def lose(self, *hashes):
        for hash_ in hashes:
            del self.disk.contents[hash_]

    def test_scan_in_full_steps_finds_every_missing_and_surplus_blob_once(self):
        self.patch(inventory, "SCAN_STEP_BLOBS", 2)
        self.lose(HASHES[1], HASHES[2])
        self.disk.put(blobs(HASHES[4:6]))
        self.at_peer = BLOBS
        for _ in range(2):
            self.tick(1)
            self.assertEqual((self.inventory.scan_age, self.inventory.report().settled), (None, 0))
        self.tick(1)
        self.assertEqual((self.disk.contents, self.surplus), (blobs(HASHES[:6]), HASHES[4:6]))
        self.assertEqual(
            (self.inventory.scan_age, self.inventory.report()), (2, BlobReport(5, b"", 0, b"", []))
        )

    def test_slow_scan_is_followed_by_a_longer_pause(self):
        self.tick(PAUSE_SECONDS_MIN / 2)
        self.tick(PAUSE_FACTOR * PAUSE_SECONDS_MIN / 2 - 1)
        self.assertGreater(self.inventory.scan_age, PAUSE_SECONDS_MIN)
        self.tick(1)
        self.assertEqual(self.inventory.scan_age, 0)

    def test_failed_scan_is_logged_and_continues_after_a_pause(self):
        fault = self.break_disk("between")
        self.tick()
        fault.restore()
        self.assertEqual([each.urgent for each in self.context.notices.drain()], [True])
        for seconds, age in (RETRY_SECONDS - 0.25, None), (0.25, 0):
            self.tick(seconds)
            self.assertEqual(self.inventory.scan_age, age)

    def test_scrub_reaches_a_damaged_blob_in_its_last_step(self):
        self.patch(inventory, "SCRUB_STEP_BLOBS", 2)
        self.disk.contents[HASHES[3]], self.at_peer = b"garbled", BLOBS
        asked = [self.tick(seconds) for seconds in (PAUSE_SECONDS_MIN - 1, 1, 0, 0)]
        self.assertEqual((asked, self.disk.contents), ([[], [], [], HASHES[3:4]], blobs(self.users)))

    def test_unreadable_store_is_no_evidence_of_damage(self):
        for method in "get", "keep":
            self.break_disk(method)
        self.inventory.suspect(HASHES[:1])
        self.tick(PAUSE_SECONDS_MIN)
        self.assertEqual(self.inventory.missing_count, 0)

    def test_missing_blobs_are_fetched_in_batches_except_those_on_their_way(self):
        self.patch(inventory, "FETCH_BLOBS", 2)
        self.lose(*self.users)
        self.at_peer, self.in_transit, stored = BLOBS, {HASHES[0]}, []
        self.local.on_stored = lambda hashes: (stored.append([*hashes]), self.inventory.forget(hashes))
        self.tick()
        self.tick()
        self.assertEqual((stored, self.inventory.missing_count), ([HASHES[1:3], HASHES[3:4]], 1))

    def test_blobs_that_no_peer_has_are_reported_and_retried_until_they_are_put_back_or_unused(self):
        self.lose(*HASHES[:2])
        self.tick()
        asked = [self.tick(seconds) for seconds in (0, RETRY_SECONDS - 0.25, 0.25, 0)]
        self.assertEqual(asked, [HASHES[:2], [], HASHES[:2], []])
        report = self.inventory.report()
        self.assertEqual(
            (report.settled, len(report.lost), report.incomplete, report.files), (5, 32, 2, [0, 1])
        )
        self.disk.put(blobs(HASHES[:1]))
        del self.users[HASHES[1]]
        self.assertEqual(
            (self.tick(RETRY_SECONDS), self.inventory.report()), ([], BlobReport(5, b"", 0, b"", []))
        )

    def test_full_disk_pauses_the_fetching(self):
        self.lose(HASHES[0])
        self.at_peer, self.disk.is_full = BLOBS, True
        self.tick()
        asked = [self.tick(seconds) for seconds in (0, RETRY_SECONDS - 0.25, 0.25)]
        self.assertEqual(asked, [HASHES[:1], [], HASHES[:1]])

    def test_new_piece_without_its_blob_holds_back_the_settled_index_and_counts_in_the_second_report(self):
        self.tick()
        self.inventory.on_written(8, {HASHES[0]: [8], HASHES[5]: [9]}, [])
        self.finish_io()
        self.assertEqual(self.inventory.report(), BlobReport(5, b"", 0, b"", []))
        self.inventory.on_written(9, {HASHES[5]: [10]}, [])
        self.finish_io()
        self.assertEqual(self.inventory.report(), BlobReport(5, b"", 2, b"", [9, 10]))
        self.inventory.on_written(10, {}, HASHES[5:6])
        self.assertEqual(self.inventory.report(), BlobReport(10, b"", 0, b"", []))

    def test_new_piece_that_cannot_be_checked_counts_as_missing(self):
        self.break_disk("present")
        self.inventory.on_written(8, {HASHES[0]: [8]}, [])
        self.finish_io()
        self.assertEqual(self.inventory.missing_count, 1)
