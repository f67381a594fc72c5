"""Tests copying blobs in several batches, waiting for absent ones, and reading them from a damaged file."""

from pathlib import Path
from types import SimpleNamespace

from twisted.internet.task import Clock
from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.board.content.attachments import blob_hash
from bulletin.storage.recovery import backup_blobs
from bulletin.storage.recovery.backup_blobs import (
    BackupTruncated,
    BlobAppender,
    copy_blobs,
    read_appended_blobs,
)
from tests.storage.harness import MemoryHarness


def blobs_of(*contents):
    return {blob_hash(data): data for data in contents}


class Source:
    def __init__(self, blobs=()):
        self.blobs = dict(blobs)
        self.given = []

    def get(self, hashes):
        self.given += filter(self.blobs.__contains__, hashes)
        return {hash_: self.blobs[hash_] for hash_ in hashes if hash_ in self.blobs}


class CopyTests(SynchronousTestCase):
    def setUp(self):
        self.clock = Clock()
        self.clock.advance(1000)
        fake_time = SimpleNamespace(monotonic=self.clock.seconds, sleep=self.clock.advance)
        self.patch(backup_blobs, "time", fake_time)
        self.patch(backup_blobs, "BATCH_BLOBS", 2)
        self.patch(backup_blobs, "describe_files", lambda _tables, hashes: hashes)
        disk = MemoryHarness()
        disk.begin()
        self.tables = disk.disk.database
        self.blobs = sorted(blobs_of(b"a", b"b", b"c", b"d", b"e").items())

    def copy(self, count, *sources, **options):
        """Copy the first blobs, each of which two pieces have. Return the hashes of those that are missing."""
        self.tables.execute("DELETE FROM pieces")
        rows = enumerate(hash_ for hash_, _ in self.blobs[:count] * 2)
        self.tables.executemany("INSERT INTO pieces VALUES (?, ?)", rows)
        self.written, self.progress = [], []
        return copy_blobs(
            self.tables,
            sources,
            lambda batch: self.written.extend(sorted(batch.items())),
            lambda _step, *numbers: self.progress.append(numbers),
            **options,
        )

    def test_every_blob_is_copied_once_however_full_the_last_batch_is(self):
        for count, done in (0, []), (2, [2]), (4, [2, 4]), (5, [2, 4, 5]):
            self.assertEqual(self.copy(count, Source(self.blobs)), [])
            self.assertEqual(self.written, self.blobs[:count])
            self.assertEqual(self.progress, [(each, count) for each in done])

    def test_later_sources_supply_only_what_is_neither_copied_nor_found(self):
        hashes = [hash_ for hash_, _ in self.blobs]
        first, second = Source(self.blobs[1:3]), Source(self.blobs[1:])
        missing = self.copy(5, first, second, already_copied=lambda batch: {*batch} & {hashes[4]})
        self.assertEqual((missing, first.given, second.given), (hashes[:1], hashes[1:3], hashes[3:4]))
        self.assertEqual((self.written, self.progress[-1]), (self.blobs[1:4], (4, 5)))
        self.assertEqual(self.clock.seconds(), 1000)

    def test_absent_blobs_are_awaited_as_long_as_some_keep_arriving(self):
        source = Source()
        for seconds, blob in zip((4, 8, 12, 16, 22), reversed(self.blobs), strict=True):
            self.clock.callLater(seconds, source.blobs.update, [blob])
        self.assertEqual(self.copy(5, source, wait_seconds=5), [self.blobs[0][0]])
        self.assertEqual(self.written, self.blobs[:0:-1])
        self.assertAlmostEqual(self.clock.seconds(), 1021, delta=0.5)

    def test_waiting_ends_once_nothing_is_absent(self):
        source = Source()
        self.clock.callLater(1, source.blobs.update, self.blobs)
        self.assertEqual((self.copy(5, source, wait_seconds=5), self.written), ([], self.blobs))
        self.assertAlmostEqual(self.clock.seconds(), 1001, delta=0.3)


class AppendedBlobTests(SynchronousTestCase):
    DATABASE = b"the database"

    def setUp(self):
        self.patch(backup_blobs, "BATCH_BLOBS", 2)
        self.patch(backup_blobs, "PIECE_BYTES", 16)
        self.path = Path(self.mktemp())

    def write(self, *contents):
        self.wanted = set(blobs_of(*contents))
        with self.path.open("wb") as file:
            file.write(self.DATABASE)
            appender = BlobAppender(file)
            for batch in contents[:2], contents[2:]:
                appender.write(blobs_of(*batch))
            appender.finish()
        return self.path.read_bytes()

    def read(self, content):
        self.path.write_bytes(content)
        self.progress = []
        batches = read_appended_blobs(
            self.path,
            len(self.DATABASE),
            self.wanted,
            lambda _, done, all_: self.progress.append(done / all_),
        )
        return [[*batch.values()] for batch in batches if batch]

    def test_blobs_are_read_in_batches_however_full_the_last_one_is(self):
        for batches in [], [[b"a", b""]], [[b"a", b"b"], [b"c" * 16, b"d"], [b"e"]]:
            content = self.write(*(data for batch in batches for data in batch))
            self.assertEqual(self.read(content), batches)
        self.assertEqual([round(fraction, 1) for fraction in self.progress], [0.3, 0.7])

    def test_damage_costs_only_its_own_blob_wherever_the_next_one_begins(self):
        for size in range(1, 17):
            damaged = b"!" * size
            for contents in (damaged, b"a", b"b"), (b"a", b"b", damaged):
                content = self.write(*contents)
                start, length = content.index(blob_hash(damaged)), 36 + size
                for filler in b"\0", b"\xff":
                    garbled = content[:start] + filler * length + content[start + length :]
                    self.assertEqual(self.read(garbled), [[b"a", b"b"]])

    def test_file_that_is_cut_or_zeroed_from_any_point_on_is_refused(self):
        content = self.write(b"first", b"second")
        for size in range(len(self.DATABASE), len(content), 3):
            self.assertRaises(BackupTruncated, self.read, content[:size])
            self.assertRaises(BackupTruncated, self.read, content[:size].ljust(len(content), b"\0"))
