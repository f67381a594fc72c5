"""Tests blobs in a bucket, with the real client library and an in-memory store."""

import errno
import os
import socket
import time
from pathlib import Path
from types import SimpleNamespace

import attrs
from twisted.python.monkey import MonkeyPatcher
from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.board.content.attachments import blob_hash, split_pieces
from bulletin.core.store.blobs import FIRST_HASH, LAST_HASH, BlobsUnavailable
from bulletin.core.store.errors import StoreError
from bulletin.i18n import UserError
from bulletin.storage.blobs import s3_bucket
from bulletin.storage.blobs.blob_directory import BlobDirectory
from bulletin.storage.blobs.blob_worker import QUEUE_SECONDS_MAX, BlobWorker
from bulletin.storage.blobs.s3_address import S3Address
from bulletin.storage.blobs.s3_blobs import HOLD_SECONDS, RECENT_SECONDS, S3Blobs
from bulletin.storage.blobs.s3_bucket import FAILURE_REPORT_SECONDS, PAUSE_SECONDS, Bucket
from bulletin.storage.blobs.s3_switch import (
    LATE_DELETION_SECONDS,
    MOVE_BATCH_SECONDS,
    MOVE_PAUSE_SECONDS,
    SwitchingBlobs,
)
from bulletin.storage.recovery.backup import back_up
from bulletin.storage.recovery.rescue import inspect_server, rescue
from tests.equipment.torture.waiting import until
from tests.storage.board_with_files import BoardWithFiles, contents_of
from tests.storage.harness import ignore_progress
from tests.support.fake_s3 import FakeS3
from tests.support.unsynced_files import UnsyncedFiles

BLOBS = {blob_hash(data): data for data in (b"", *(b"blob %d" % number for number in range(7)))}


class AddressTests(SynchronousTestCase):
    def test_variables_supply_what_the_address_leaves_out(self):
        variables = {"AWS_ENDPOINT_URL": "http://127.0.0.1:1/", "AWS_REGION": "south"}
        address = S3Address.parse(" S3://school/a/b/?region=north ", variables)
        self.assertEqual(address, S3Address("school", "a/b/", "http://127.0.0.1:1", "north"))
        self.assertEqual(S3Address.parse(str(address), {}), address)
        self.assertEqual(S3Address.parse("s3://school", {}), S3Address("school"))

    def test_malformed_address_is_refused_without_repeating_it(self):
        for text in (
            "",
            "school",
            "s3://",
            "s3://k:hush@b1",
            "s3://b1/../x",
            "s3://b1?key=hush",
            "s3://b1?endpoint=hush",
        ):
            self.assertNotIn("hush", str(self.assertRaises(UserError, S3Address.parse, text, {})))


class S3BlobsTests(SynchronousTestCase):
    def setUp(self):
        self.s3, self.now = FakeS3(self), 0.0
        self.bucket = Bucket(self.s3.address, monotonic=lambda: self.now)
        self.blobs = S3Blobs(self.bucket, b"one")
        self.blobs.put(BLOBS)

    def test_boards_list_read_and_remove_only_their_own_blobs(self):
        hashes, other = sorted(BLOBS), S3Blobs(self.bucket, b"two")
        self.assertEqual((other.get(hashes), other.present(hashes)), ({}, set()))
        other.remove(hashes)
        self.assertEqual(self.blobs.get(hashes), BLOBS)
        self.assertEqual(self.blobs.between(hashes[0], hashes[6]), set(hashes[1:7]))
        self.blobs.remove(hashes[1:])
        self.assertEqual(self.blobs.between(FIRST_HASH, LAST_HASH), {hashes[0]})
        (key,) = self.s3.objects
        self.s3.objects[key] = b"rotten"
        self.assertEqual((self.blobs.get(hashes), self.blobs.present(hashes)), ({}, {hashes[0]}))

    def test_nothing_is_removed_until_a_backup_ends_or_its_hold_expires(self):
        first, second, *_ = BLOBS
        with self.blobs.prevent_removal():
            self.assertRaises(BlobsUnavailable, self.blobs.remove, [first])
        self.blobs.remove([first])
        with self.blobs.prevent_removal():
            self.s3.modified = {key: time - HOLD_SECONDS - 2 for key, time in self.s3.modified.items()}
            self.blobs.remove([second])
            self.assertEqual(len(self.s3.objects), len(BLOBS) - 2)

    def test_each_board_has_a_claim_of_its_own_at_the_url_that_it_names(self):
        self.blobs.write_claim("token")
        self.assertEqual(
            (self.blobs.read_claim(), S3Blobs(self.bucket, b"two").read_claim()), ("token", None)
        )
        del self.s3.objects[self.blobs.claim_url.removeprefix(f"{self.s3.address.location}/")]
        self.assertIsNone(self.blobs.read_claim())

    def test_transient_errors_are_retried(self):
        self.patch(s3_bucket, "BACKOFF_SECONDS", 0.0)
        bucket = Bucket(self.s3.address, monotonic=lambda: self.now)
        errors = [(503, "SlowDown"), (500, "InternalError"), (409, "OperationAborted"), (0, "")]
        for request, expected in (
            (lambda: bucket.put("key", b"x"), None),
            (lambda: bucket.get("key", 1), b"x"),
            (lambda: len([*bucket.objects("key")]), 1),
            (lambda: bucket.delete("key"), None),
        ):
            self.s3.next_errors = errors.copy()
            self.assertEqual((request(), self.s3.next_errors), (expected, []))
        self.assertIsNone(bucket.current_failure())

    def test_retries_end_at_a_permanent_error_or_the_deadline(self):
        pauses = []
        self.patch(s3_bucket, "time", SimpleNamespace(sleep=pauses.append))
        for error, is_patient, seconds in (
            ((403, "AccessDenied"), True, 0),
            ((400, "RequestTimeout"), False, s3_bucket.RETRY_WINDOW_SECONDS),
            ((503, "SlowDown"), True, s3_bucket.PATIENT_RETRY_WINDOW_SECONDS),
        ):
            pauses.clear()
            bucket = Bucket(self.s3.address, monotonic=lambda: sum(pauses), is_patient=is_patient)
            self.s3.next_errors = [error] * 12
            self.assertRaises(BlobsUnavailable, bucket.put, "key", b"x")
            self.assertAlmostEqual(sum(pauses), seconds)

    def test_write_takes_one_round_trip(self):
        self.assertEqual((len(self.s3.objects), self.s3.continues), (len(BLOBS), 0))

    def test_blobs_count_as_recent_for_a_week(self):
        old = min(self.s3.modified)
        self.s3.modified[old] -= RECENT_SECONDS + 2
        self.assertEqual(self.blobs.recent(FIRST_HASH, LAST_HASH), set(sorted(BLOBS)[1:]))

    def test_failure_is_not_taken_for_missing_blobs_and_pauses_further_requests(self):
        self.s3.error = "InternalError"
        self.assertRaises(BlobsUnavailable, self.blobs.get, list(BLOBS))
        self.s3.error = None
        self.assertRaises(BlobsUnavailable, self.blobs.get, list(BLOBS))
        self.now += PAUSE_SECONDS
        self.assertEqual(self.blobs.get(list(BLOBS)), BLOBS)

    def test_failure_is_reported_until_the_same_kind_of_request_works_or_it_is_old(self):
        self.s3.error = "QuotaExceeded"
        self.assertRaises(BlobsUnavailable, self.blobs.put, BLOBS)
        self.s3.error = None
        self.now += PAUSE_SECONDS
        self.blobs.get(list(BLOBS))
        self.assertEqual(self.bucket.current_failure().reason, "QuotaExceeded")
        self.blobs.put(BLOBS)
        self.assertEqual((self.blobs.read_claim(), self.bucket.current_failure()), (None, None))
        self.s3.error = "ExpiredToken"
        self.assertRaises(BlobsUnavailable, self.blobs.read_claim)
        self.assertIn("AWS_SESSION_TOKEN", self.bucket.current_failure().hint)
        self.now += FAILURE_REPORT_SECONDS
        self.assertIsNone(self.bucket.current_failure())

    def test_store_is_not_blamed_for_this_machine_or_for_an_unknown_error(self):
        def failure_after(error):
            def connect(*_):
                raise error

            bucket = Bucket(self.s3.address, monotonic=lambda: self.now)
            with MonkeyPatcher((socket.socket, "connect", connect)):
                self.assertRaises(BlobsUnavailable, bucket.put, "key", b"x")
            return bucket.current_failure()

        self.patch(s3_bucket, "RETRY_WINDOW_SECONDS", 0.0)
        no_descriptor = OSError(errno.EMFILE, "Too many open files")
        refused, *shortages = map(failure_after, (ConnectionRefusedError(), MemoryError(), no_descriptor))
        self.assertEqual(
            [each.reason for each in shortages], [os.strerror(errno.ENOMEM), "Too many open files"]
        )
        self.bucket.put("key", b"x")
        self.assertRaises(BlobsUnavailable, self.bucket.get, "key", size_max=None)  # stands for a bug
        unknown = self.bucket.current_failure()
        self.assertIn(f"TypeError in {s3_bucket.__name__}", unknown.reason)
        self.assertNotIn(refused.hint, [each.hint for each in (*shortages, unknown)])

    def test_operations_that_have_waited_too_long_for_a_slow_store_are_dropped(self):
        jobs, results = [], []
        thread = SimpleNamespace(submit=lambda job, _done: jobs.append(job))
        worker = BlobWorker(self.blobs, lambda: thread, lambda: self.now)
        worker.run(lambda blobs: blobs.remove(list(BLOBS)), results.append)
        self.now += QUEUE_SECONDS_MAX + 1
        self.assertIsInstance(jobs[0](), BlobsUnavailable)
        self.assertEqual(len(self.s3.objects), len(BLOBS))


class MoveTests(SynchronousTestCase):
    def move(self, seconds_per_blob):
        """Move 20 blobs of one folder. Return their order, and each batch's duration and following pause."""
        s3, batches = FakeS3(self), []
        contents = [data for number in range(9000) if blob_hash(data := b"%d" % number)[0] == 0][:20]
        local = BlobDirectory(Path(self.mktemp()), UnsyncedFiles(), 0)
        local.put({blob_hash(data): data for data in contents})

        def now():
            return len(s3.objects) * seconds_per_blob + sum(pause for _, pause in batches)

        blobs = SwitchingBlobs(Bucket(s3.address), local, lambda _: None, now)
        blobs.begin(b"one")
        while local.between(FIRST_HASH, LAST_HASH):
            self.assertLess(len(batches), len(contents))
            begun_at, pause = now(), blobs.move_some()
            blobs.move_some()  # as after an operation that was waiting
            batches.append((now() - begun_at, pause))
        self.assertCountEqual(s3.objects.values(), contents)
        return list(s3.objects), batches

    def test_move_over_a_slow_link_takes_short_turns_with_operations(self):
        _, batches = self.move(0.5)
        for seconds, pause in batches:
            self.assertLess(seconds, 2 * MOVE_BATCH_SECONDS)
            self.assertGreaterEqual(pause, seconds)
        self.assertLess(len(self.move(1 / 64)[1]), len(batches) / 2)

    def test_blobs_are_found_in_both_places_and_a_failed_move_is_reported_and_repeated_later(self):
        s3, now, notices = FakeS3(self), [0.0], []
        local = BlobDirectory(Path(self.mktemp()), UnsyncedFiles(), 0)
        blobs = SwitchingBlobs(
            Bucket(s3.address, monotonic=lambda: now[0]), local, notices.append, lambda: now[0]
        )
        first, second, third = hashes = list(BLOBS)[:3]
        local.put({first: BLOBS[first]})
        self.assertEqual((blobs.move_some(), notices), (MOVE_PAUSE_SECONDS, []), "it has no board yet")
        blobs.begin(b"one")
        blobs.put({second: BLOBS[second]})
        found = (
            blobs.get(hashes),
            blobs.keep(hashes),
            blobs.present(hashes),
            blobs.between(FIRST_HASH, LAST_HASH),
        )
        self.assertEqual([*map(set, found)], [{first, second}] * 4)
        for error, pause in ("AccessDenied", MOVE_PAUSE_SECONDS), (None, 0):
            s3.error, now[0] = error, now[0] + MOVE_PAUSE_SECONDS
            self.assertEqual((blobs.move_some(), len(local.present(hashes))), (pause, bool(error)))
        self.assertEqual(blobs.move_some(), MOVE_PAUSE_SECONDS)
        self.assertEqual(["AccessDenied" in notice for notice in notices], [True, False, False])
        local.put({third: BLOBS[third]})
        blobs.remove([first, third])
        self.assertEqual(blobs.present(hashes), {second})

    def test_servers_move_blobs_in_different_orders(self):
        self.assertNotEqual(self.move(1.0)[0], self.move(1.0)[0])


class ServerTests(SynchronousTestCase):
    def setUp(self):
        self.patch(os, "fsync", lambda _: None)
        self.s3 = FakeS3(self)
        self.board = BoardWithFiles.new(self, "a.pdf")
        self.board.stop()

    def start(self, **changes):
        self.board.bucket = Bucket(attrs.evolve(self.s3.address, **changes))
        self.board.start()

    def switch(self):
        """Start with the bucket, and keep reading the file until it has been moved."""
        self.start()

        def is_moved():
            remaining = list(self.board.directory.glob("files/*/*"))
            self.assertTrue(self.board.has("a.pdf"))
            return not remaining

        until(is_moved, "the end of the move", 20.0)
        self.assertEqual((len(self.s3.blobs()), list(self.board.directory.glob("files/*/*"))), (2, []))

    def test_switch_needs_a_working_bucket_and_is_refused_in_any_other_direction(self):
        self.assertRaises(UserError, Bucket, self.s3.address, {})
        self.assertRaises(StoreError, self.start, bucket="mistyped")
        self.switch()
        self.board.stop()
        self.assertRaises(StoreError, self.start, folder="other/")
        self.board.bucket = None
        self.assertIn(str(self.s3.address), str(self.assertRaises(StoreError, self.board.start)))

    def test_server_starts_and_writes_its_tables_while_the_store_hangs(self):
        self.switch()
        self.s3.answers.clear()
        results = []
        self.board.store.blobs.run(lambda blobs: blobs.put(BLOBS), results.append)
        self.board.attach("b.pdf")
        self.assertEqual(results, [])
        self.s3.answers.set()
        self.board.stop()
        self.s3.error = "InternalError"
        self.start()
        self.assertIsInstance(self.board.blobs(lambda blobs: blobs.put(BLOBS)), BlobsUnavailable)
        self.assertEqual(self.board.failures, [])

    def test_upload_survives_a_late_deletion_of_equal_contents_by_an_earlier_leader(self):
        now = [time.monotonic()]
        self.board.monotonic = lambda: now[0]
        self.switch()
        keys, pieces = self.s3.blobs(), {blob_hash(each): each for each in split_pieces(contents_of("a.pdf"))}
        self.board.delete(1)
        self.board.blobs(lambda blobs: blobs.put(pieces))
        for _ in range(2):
            now[0] += LATE_DELETION_SECONDS / 3
            self.board.blobs(lambda _: None)
        self.s3.objects.clear()
        self.assertEqual(self.board.blobs(lambda blobs: set(blobs.get(list(pieces)))), [set(pieces)])
        now[0] += LATE_DELETION_SECONDS
        for _ in range(20):  # The move takes one step between operations, and pauses after each.
            now[0] += MOVE_PAUSE_SECONDS
            self.board.blobs(lambda _: None)
        self.assertEqual((self.s3.blobs(), list(self.board.directory.glob("files/*/*"))), (keys, []))

    def test_restored_and_rescued_boards_have_the_files_and_cannot_delete_the_originals(self):
        self.switch()
        file, originals = Path(self.mktemp()).absolute(), self.s3.blobs()
        self.assertEqual(back_up(self.board.directory, file, ignore_progress).missing_files, ())
        self.assertTrue(BoardWithFiles.restored(self, file).has("a.pdf"))
        self.board.stop()
        rescued = BoardWithFiles(self, self.board.bucket)
        best = inspect_server(self.board.directory)
        rescue(best, rescued.directory, "server-1", rescued.directory, ignore_progress, bucket=rescued.bucket)
        rescued.start()
        for copy in (rescued, BoardWithFiles.restored(self, file, self.board.bucket)):
            self.assertTrue(copy.has("a.pdf"))
            copy.blobs(lambda blobs: blobs.remove(list(blobs.between(FIRST_HASH, LAST_HASH))))
        self.assertEqual(set(self.s3.objects), originals)
