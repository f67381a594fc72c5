"""Tests that downloads share their reads from a slow store."""

from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.server.blobs.shared_reads import BATCH_BLOBS, CACHE_BLOBS_MAX, CACHE_SECONDS, SharedReads
from bulletin.core.server.blobs.shared_writes import TOO_SLOW
from tests.core.server.blobs.claim_case import ClaimCase
from tests.core.server.blobs.cluster_case import DATA, HASHES
from tests.core.server.case import PHOTO
from tests.equipment.simulation.blobs import SimulatedBlobStore


def blobs(numbers):
    return {b"hash %d" % number: b"data %d" % number for number in numbers}


class SharedReadsTests(SynchronousTestCase):
    def setUp(self):
        self.now = 0.0
        self.stored = blobs(range(CACHE_BLOBS_MAX + 1))
        self.asked, self.running, self.results = [], [], []
        self.reads = SharedReads(lambda *operation: self.running.append(operation), lambda: self.now)

    def get(self, numbers):
        self.reads.get(list(blobs(numbers)), self.results.append, self.now + 5)

    def answer_all(self):
        while self.running:
            ((hashes, done),), self.running = self.running, []
            self.asked.append(hashes)
            done({hash_: self.stored[hash_] for hash_ in hashes if hash_ in self.stored})

    def test_simultaneous_and_later_readers_share_one_read(self):
        for _ in range(30):
            self.get(range(3))
        self.answer_all()
        self.get(range(3))
        self.assertEqual((self.results, self.asked), ([blobs(range(3))] * 31, [list(blobs(range(3)))]))

    def test_readers_of_different_blobs_share_batches(self):
        for number in range(BATCH_BLOBS + 2):
            self.get([number])
        self.answer_all()
        self.assertEqual(list(map(len, self.asked)), [1, BATCH_BLOBS, 1])
        self.assertEqual(self.results, [blobs([number]) for number in range(BATCH_BLOBS + 2)])

    def test_unavailable_blob_is_asked_for_again(self):
        stored, self.stored = self.stored, blobs([0])
        self.get([0, 1])
        self.answer_all()
        self.stored = stored
        self.get([0, 1])
        self.answer_all()
        self.assertEqual(self.results, [blobs([0]), blobs([0, 1])])

    def test_nothing_is_read_for_a_reader_whose_deadline_has_passed(self):
        self.get([0])
        self.get([1])
        self.now = 5
        self.answer_all()
        self.assertEqual((self.results, self.asked), ([blobs([0]), {}], [list(blobs([0]))]))

    def test_cache_drops_the_least_recently_used_blob_and_then_expires(self):
        for numbers in (range(CACHE_BLOBS_MAX), [0], [CACHE_BLOBS_MAX]):
            self.get(numbers)
            self.answer_all()
        self.get([0, 1])
        self.answer_all()
        self.assertEqual(self.asked[-1], list(blobs([1])))
        self.reads.tick(CACHE_SECONDS)
        self.get([0])
        self.assertEqual(len(self.running), 1)


class DownloadTests(ClaimCase):
    def test_each_server_reads_a_file_once_and_serves_it_only_until_it_is_deleted(self):
        asked, get = [], self.store.get
        self.store.get = lambda hashes: asked.extend(hashes) or get(hashes)
        for server in self.cluster.servers * 3:
            self.assertEqual(self.read(PHOTO, server), DATA)
        self.assertCountEqual(asked, [*HASHES] * len(self.cluster.servers))
        self.delete(self.seq)
        self.refused("arquivo_inexistente", "download", file=PHOTO)

    def test_late_read_is_logged(self):
        held = []
        slowness = self.patch(SimulatedBlobStore, "run", lambda *operation: held.append(operation))
        self.refused("tempo_esgotado", "download", file=PHOTO)
        slowness.restore()
        for store, *operation in held:
            store.run(*operation)
        self.wait(1)
        self.assertIn(TOO_SLOW, [event for server in self.cluster.servers for event in server.events])
