"""Tests what the store's workers do in batches, later, or after an error. Disk and clock are simulated."""

import errno
from collections import Counter
from hashlib import sha256

import apsw
import attrs
from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.board.failures import CommandFailure
from bulletin.core.board.model import StreamKind
from bulletin.core.board.reading.history import PageQuery, PostCounts, ThreadPage
from bulletin.core.board.reading.selections import Listed, ThreadRoots, ThreadSizes, Unanswered
from bulletin.core.board.reading.staff_history import StaffHistory
from bulletin.core.limits import MIB
from bulletin.core.store import snapshots as chunks
from bulletin.core.store.blobs import BlobsUnavailable, NoRoomForBlobs
from bulletin.core.store.errors import StoreBusy, StoreDamaged, StoreError
from bulletin.core.store.records import RowDamaged, RowUnreadable
from bulletin.storage import store
from bulletin.storage.disk.failure_records import FailureRecords
from bulletin.storage.indexes import question_queries, queue_cache, root_cache, search, search_index
from bulletin.storage.indexes.search_index import IndexUnusable, SearchIndex
from bulletin.storage.sql import bulk_insert, snapshots
from tests.storage.harness import SimulatedHarness
from tests.storage.system_calls import failing
from tests.support.simulated_disk.power_loss import nothing


def raising(error):
    def fail(*_arguments):
        raise error

    return fail


class StoreTestCase(SynchronousTestCase):
    has_search = False

    def setUp(self):
        self.disk = SimulatedHarness(search=self.has_search)
        self.disk.now = 5000.0
        self.core = self.disk.begin()
        self.addCleanup(lambda: self.disk.store and self.disk.stop())
        self.write(self.core.channel("geral"), self.core.post("geral", "café 0"))

    def write(self, *commands):
        self.assertTrue(self.disk.write(self.core.persist(commands), self.core.apply()))

    def exists(self, name):
        return self.disk.files.exists(self.disk.directory / name)

    def content(self, name):
        return self.disk.files.open(self.disk.directory / name, 0).read(100 * MIB, 0)


class IndexingTests(StoreTestCase):
    has_search = True

    def found(self, text="café", **query):
        page = self.disk.search(text, **query)
        return None if page.is_incomplete else [post.message for post in reversed(page.posts)]

    def rebuild(self):
        self.disk.stop()
        search_index.remove_index(self.disk.directory / "search.sqlite", self.disk.files)
        self.disk.start()

    def test_every_post_is_indexed_however_the_batches_end(self):
        channels = ["geral", "b", "c", "d"]
        texts = [f"café {number}" for number in range(12)]
        self.write(*map(self.core.channel, channels[1:]))
        self.write(*(self.core.post(channels[number // 3], texts[number]) for number in range(1, 12)))
        self.patch(bulk_insert, "_ROWS_PER_STATEMENT", 2)
        self.patch(search_index, "_POSTS_PER_STATEMENT", 2)
        for streams, posts, size in (1, 3, MIB), (2, 2, MIB), (5, 7, MIB), (3, 100, 1), (3, 100, 200):
            self.patch(search, "BATCH_STREAMS_MAX", streams)
            self.patch(search, "BATCH_POSTS_MAX", posts)
            self.patch(search, "BATCH_BYTES_MAX", size)
            self.rebuild()
            self.assertEqual(self.found(readable=frozenset(channels)), texts, (streams, posts, size))

    def test_edits_that_a_restart_has_left_unindexed_are_found_in_several_batches(self):
        self.patch(search, "BATCH_POSTS_MAX", 2)
        self.write(*(self.core.post("geral", "café") for _ in range(4)))
        for word, count in ("chá", 4), ("mate", 5):
            self.found()
            self.write(*(self.core.edit("geral", seq + 1, word) for seq in range(count)))
            self.disk.stop()
            self.disk.start()
            self.assertEqual((self.found(word), self.found()), ([word] * count, ["café"] * (5 - count)))

    def test_open_threads_are_listed_from_more_blocks_than_the_cache_holds(self):
        self.patch(root_cache, "_BLOCK_BITS", 1)
        self.patch(root_cache, "_BLOCKS_MAX", 2)
        self.write(*(self.core.post("geral", "café") for _ in range(7)))
        number = self.core.board.streams.by_name["geral"].number
        for before, seqs in (
            (None, [8, 7, 6, 3, 2, 1]),
            (7, [6, 3, 2, 1]),
            (2, [1]),
            (None, [8, 7, 6, 3, 2, 1]),
        ):
            page = self.disk.search("", selection=ThreadRoots(number, 0, before, {"4", "5"}))
            self.assertEqual([post.seq for post in page.posts], seqs)

    def test_queue_is_scanned_in_steps_and_stays_right_when_its_cache_overflows(self):
        def waiting(name="geral"):
            threads = ThreadRoots(
                self.core.board.streams.by_name[name].number, 0, None, (), last_reopening=None
            )
            page = self.disk.search("", channel=name, selection=Unanswered(threads, StaffHistory({})))
            return [post.seq for post in page.posts], page.more

        self.patch(question_queries, "SCANNED_MAX", 2)
        self.patch(queue_cache, "_CHANNELS_MAX", 1)
        self.patch(queue_cache, "_CHANGED_POSTS_MAX", 2)
        self.write(self.core.channel("b"), *(self.core.post("geral", "café") for _ in range(3)))
        self.assertEqual([waiting(), waiting()], [([3, 4], True), ([1, 2, 3, 4], False)])
        self.write(self.core.edit("geral", 2, ""), self.core.edit("geral", 3, ""))
        self.assertEqual([waiting()[0], waiting()], [[1, 4], ([1, 4], False)])
        self.write(*(self.core.post("geral", "café") for _ in range(3)))
        for _ in range(2):
            self.assertEqual([waiting()[0], waiting()[0], waiting("b")], [[6, 7], [4, 5, 6, 7], ([], False)])

    def test_posts_are_indexed_at_an_interval_without_any_search(self):
        self.disk.advance(search.INDEX_INTERVAL_SECONDS)
        self.write(self.core.post("geral", "zeppelin"))
        for is_indexed in False, True:
            self.disk.advance(search.INDEX_INTERVAL_SECONDS / 2)
            self.assertIs(b"zeppelin" in self.content("search.sqlite-wal"), is_indexed)

    def test_index_that_fails_in_a_query_is_rebuilt_at_once_and_the_operator_is_told_each_time(self):
        for count in (1, 2):
            broken = self.patch(SearchIndex, "find", raising(IndexUnusable("the cause")))
            self.assertIsNone(self.found())
            broken.restore()
            self.assertEqual(self.found(), ["café 0"])
            self.assertEqual(["the cause" in notice for notice in self.disk.notices], [True] * count)

    def test_index_that_fails_again_is_rebuilt_only_after_a_delay(self):
        broken = self.patch(SearchIndex, "put", raising(IndexUnusable("the cause")))
        self.assertEqual([self.found(), self.found()], [None, None])
        broken.restore()
        self.disk.advance(search.REBUILD_DELAY_SECONDS - 1)
        self.assertEqual((self.found(), self.exists("search.sqlite")), (None, False))
        self.disk.advance(1)
        self.assertEqual((self.found(), len(self.disk.notices), self.disk.failures), (["café 0"], 1, []))

    def test_without_an_index_each_query_gets_its_kind_of_page_and_no_queue_looks_complete(self):
        self.patch(SearchIndex, "open", raising(IndexUnusable("the cause")))
        self.rebuild()
        number = self.core.board.streams.by_name["geral"].number
        threads = ThreadRoots(number, 0, None, None)
        for selection, page in (
            (threads, ThreadPage((), more=False)),
            (Unanswered(threads, StaffHistory({})), ThreadPage((), more=True)),
            (ThreadSizes(number, 0, None), PostCounts((), more=False)),
        ):
            self.assertEqual(
                self.disk.search("", selection=selection), attrs.evolve(page, is_incomplete=True)
            )
        self.assertEqual(self.found("", selection=Listed(((number, 1),))), ["café 0"])

    def test_operator_is_told_once_of_a_full_disk_and_of_a_long_rebuild(self):
        self.patch(search, "BATCH_POSTS_MAX", 1)
        self.patch(search, "REBUILD_THRESHOLD_POSTS", 2)
        self.disk.disk.capacity = self.disk.disk.used + search.FREE_BYTES_MIN // 2
        self.assertEqual([self.found(), self.found(), len(self.disk.notices)], [None, None, 1])
        self.disk.disk.capacity = None
        self.assertEqual((self.found(), len(self.disk.notices)), (["café 0"], 1))
        self.write(*(self.core.post("geral", "café") for _ in range(5)))
        self.assertEqual(len(self.found()), 6)
        self.assertEqual([str(self.disk.directory) in notice for notice in self.disk.notices], [True, True])

    def test_deleted_words_are_purged_after_a_delay(self):
        self.write(self.core.post("geral", "zeppelin"))
        self.found()
        self.write(self.core.edit("geral", 2, ""))
        self.disk.advance(search.INDEX_INTERVAL_SECONDS)
        for seconds, is_stored in (search.PURGE_DELAY_SECONDS - 10, True), (10, False):
            for step in seconds, 0, 0, 0:
                self.disk.advance(step)
            files = self.content("search.sqlite") + self.content("search.sqlite-wal")
            self.assertIs(b"zeppelin" in files, is_stored)


class WritingTests(StoreTestCase):
    def test_backlog_counts_the_queued_writes_until_each_is_reported_in_order(self):
        written, backlogs = [], [self.disk.store.backlog]
        for text in "a", "b" * 10_001:
            self.core.persist([self.core.post("geral", text)])
            self.disk.store.write(self.core.apply(), 1, lambda text=text: written.append(text[0]))
            backlogs.append(self.disk.store.backlog)
        self.assertEqual((backlogs[0], backlogs[2] - 2 * backlogs[1]), (0, 10_000))
        self.assertGreater(backlogs[1], 100)
        self.disk.advance(0)
        self.assertEqual((written, self.disk.store.backlog), (["a", "b"], 0))

    def test_deleted_text_leaves_the_wal_after_a_delay_or_once_no_reader_blocks_that(self):
        def is_stored_after(seconds):
            self.disk.advance(seconds)
            return b"segredo" in self.content("board.sqlite-wal")

        self.write(self.core.post("geral", "segredo"))
        self.write(self.core.edit("geral", 2, ""))
        self.assertTrue(is_stored_after(store.ERASE_DELAY_SECONDS - 1))
        self.write(self.core.edit("geral", 1, ""))  # Further deletions don't put it off.
        with self.disk.reading_tables() as reader:
            reader.execute("BEGIN; SELECT count(*) FROM posts").fetchall()
            self.assertTrue(is_stored_after(1))
        self.assertFalse(is_stored_after(store.CHECK_INTERVAL_SECONDS))

    def test_close_completes_the_pending_reads_and_blob_operations(self):
        results = []
        for _ in range(50):  # So many don't finish by chance while the other workers stop.
            self.disk.store.blobs.run(lambda _: "blobs", results.append)
        self.disk.store.list_blobs(b"", 1, lambda _: results.append("list"))
        self.disk.store.read_snapshot_chunk(0, lambda _: results.append("snapshot"))
        self.disk.stop()
        self.assertEqual(Counter(results), {"blobs": 50, "list": 1, "snapshot": 1})
        self.assertFalse(self.exists("copy.sqlite"))


class FailureTests(StoreTestCase):
    def test_each_failure_of_a_worker_is_reported_as_its_kind_and_only_damage_is_marked(self):
        path = str(self.disk.directory)
        for error, kind, named in (
            (StoreBusy("the cause"), StoreBusy, ["the cause"]),
            (BlobsUnavailable("the cause"), StoreError, ["the cause"]),
            (NoRoomForBlobs("the cause"), StoreError, ["the cause"]),
            (apsw.FullError(), StoreError, [path, "MiB"]),
            (apsw.BusyError(), StoreBusy, [path]),
            (OSError(errno.EIO, "the cause"), StoreError, [path, "the cause"]),
            (apsw.ReadOnlyError("the cause"), StoreError, [path, "ReadOnlyError", "the cause"]),
            (RowUnreadable("posts", 77, "KeyError"), StoreError, [path, "77", "doctor"]),
            (RowDamaged("the cause"), StoreDamaged, [path, "the cause", "doctor"]),
        ):
            self.disk.stop()
            self.disk.start()
            self.patch(store, "read_page", raising(error))
            self.assertIsNone(self.disk.page(PageQuery(StreamKind.CHANNEL, "geral", None, None, None, 1)))
            failure = self.disk.failures.pop()
            self.assertEqual((type(failure), [each for each in named if each in str(failure)]), (kind, named))
            self.assertIs(self.exists("damage"), kind is StoreDamaged)
            row = FailureRecords(self.disk.directory, self.disk.files).row()
            self.assertEqual(row and row.key, 77 if isinstance(error, RowUnreadable) else None)
        self.assertIn(b"the cause", self.content("damage"))

    def test_recorded_failure_and_the_tables_before_it_survive_a_power_loss(self):
        failure = CommandFailure(193, "publish", "KeyError", servers=[])
        self.disk.store.record_failure(failure, [])
        self.disk.advance(0)
        self.disk.disk.cut_power(nothing)
        opened = self.disk.start()
        self.assertEqual((opened.failure, opened.board.last_seq("geral")), (failure, 1))
        self.disk.store.clear_failure()
        self.disk.advance(0)
        self.disk.disk.cut_power(nothing)
        self.assertIsNone(self.disk.start().failure)

    def test_too_many_open_files_fail_only_the_blob_operation(self):
        result = self.disk.call(self.disk.store.blobs.run, failing(errno.EMFILE))
        self.assertEqual((type(result), self.disk.failures), (BlobsUnavailable, []))
        self.assertIsNone(self.disk.call(self.disk.store.blobs.run, failing(errno.EIO)))


class SnapshotTests(StoreTestCase):
    def read(self, offset=0):
        return self.disk.call(self.disk.store.read_snapshot_chunk, offset)

    def accept(self, chunk):
        return self.disk.call(self.disk.store.accept_snapshot_chunk, chunk)

    def test_snapshot_is_transferred_however_full_its_last_chunk_is(self):
        self.patch(snapshots, "_PAGES_PER_STEP", 7)
        size = self.read().size
        for chunk_bytes, count in (size, 1), (size // 2, 2), (size // 2 - 1, 3):
            for module in snapshots, chunks:
                self.patch(module, "CHUNK_BYTES", chunk_bytes)
            offsets = [0]
            for _ in range(count):
                offsets.append(self.accept(self.read(offsets[-1])))
            self.assertEqual(offsets, [*range(0, size, chunk_bytes), None])
            self.assertEqual(self.content("incoming.sqlite"), self.content("copy.sqlite"))
        self.assertEqual(self.read(size).offset, 0)

    def test_snapshot_that_is_not_what_it_claims_is_requested_again(self):
        chunk = self.read()
        self.assertEqual(self.accept(attrs.evolve(chunk, index=chunk.index + 1)), 0)
        data = bytes(5000)
        self.assertEqual(
            self.accept(attrs.evolve(chunk, size=5000, data=data, hash=sha256(data).digest())), 0
        )

    def test_snapshot_is_removed_once_nobody_has_asked_for_it_for_a_while(self):
        for _ in range(2):
            self.read()
            self.disk.advance(snapshots.IDLE_TIMEOUT_SECONDS - 1)
            self.assertTrue(self.exists("copy.sqlite"))
        self.disk.advance(1)
        self.assertFalse(self.exists("copy.sqlite"))

    def test_no_snapshot_is_made_that_would_leave_too_little_room_for_writes(self):
        needed = self.read().size + 5 * self.disk.tuning["reserve"]
        self.disk.advance(snapshots.IDLE_TIMEOUT_SECONDS)
        for free, is_made in (needed - 1, False), (needed, True):
            self.patch(self.disk.files, "free", lambda _, free=free: free)
            self.assertEqual((self.read() is not None, self.exists("copy.sqlite")), (is_made, is_made))
