"""Tests the Raft log's real files: what is synced and when, and what happens while a sync is pending."""

import errno
import os
import stat
import threading
from pathlib import Path

from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.raft.write_ahead_log import WriteAheadLog, pack_record
from bulletin.core.store.errors import StoreError, StoreFull
from bulletin.storage.disk.filesystem import SYSTEM_FILES
from bulletin.storage.disk.log_files import SystemLogFiles
from bulletin.storage.disk.log_reader import read_log
from bulletin.storage.disk.server_directory import ServerDirectory
from tests.storage.system_calls import failing, open_files, path_of, record_syncs, shorten_writes


class LogFilesTests(SynchronousTestCase):
    def setUp(self):
        self.directory = Path(self.mktemp()).resolve()
        self.directory.mkdir()
        self.one, self.two = self.directory / "log.1", self.directory / "log.2"
        self.events = record_syncs(self)
        """The synced paths, and in between what was reported to the reactor."""
        self.failures = []
        self.files = self.open()

    def open(self):
        files = SystemLogFiles(
            ServerDirectory(self.directory, SYSTEM_FILES),
            lambda function, *arguments: function(*arguments),
            self.failures.append,
        )
        self.addCleanup(files.close)
        return files

    def write(self, *numbers):
        for number in numbers:
            self.files.create(number, 8)
            self.files.write(number, 0, b"abc")

    def sync(self, name="done"):
        self.files.sync(lambda: self.events.append(name))

    def synced_now(self):
        self.events.clear()
        self.files.sync_now()
        return self.events

    def stall_the_disk_until_somebody_waits(self):
        is_awaited, join = threading.Event(), threading.Thread.join
        self.addCleanup(is_awaited.set)

        def fdatasync(descriptor):
            is_awaited.wait()
            self.events.append(path_of(descriptor))

        self.patch(os, "fdatasync", fdatasync)
        self.patch(threading.Thread, "join", lambda thread: (is_awaited.set(), join(thread)))

    def test_close_waits_for_the_pending_syncs_and_then_closes_the_files(self):
        self.stall_the_disk_until_somebody_waits()
        self.write(1, 2)
        self.sync("first")
        self.files.write(2, 3, b"d")
        self.sync("second")
        self.assertEqual(self.events, [])
        self.files.close()
        self.assertEqual(self.events, [self.one, self.two, self.directory, "first", self.two, "second"])
        self.assertEqual((self.files.syncs, self.failures, open_files(self.directory)), (2, [], []))

    def test_removed_file_stays_open_for_a_pending_sync(self):
        self.stall_the_disk_until_somebody_waits()
        self.write(1, 2)
        self.sync()
        self.files.remove(1)
        self.files.close()
        self.assertEqual(self.events[1:], [self.two, self.directory, "done"])
        self.assertEqual((self.files.numbers(), self.failures, open_files(self.directory)), ([2], [], []))

    def test_sync_covers_exactly_what_has_changed_since_the_last_one(self):
        self.assertEqual(self.synced_now(), [self.directory], "a killed process may have left entries")
        self.assertEqual(self.synced_now(), [])
        self.write(1, 2)
        self.assertEqual(self.synced_now(), [self.one, self.two, self.directory])
        self.files.write(1, 3, b"d")
        self.assertEqual(self.synced_now(), [self.one])
        self.files.write(1, 4, b"e")
        self.files.remove(1)
        self.assertEqual(self.synced_now(), [self.directory])

    def test_no_sync_is_reported_after_one_has_failed(self):
        """The kernel drops the data after a failed fsync, so the next one would only appear to succeed."""
        self.patch(os, "fdatasync", failing(errno.EIO))
        self.write(1)
        self.sync("failed")
        self.sync("with nothing to write")
        self.files.close()
        (error,) = self.failures
        self.assertEqual((type(error), self.events), (StoreError, []))
        self.assertIn(str(self.directory), str(error))

    def test_full_disk_is_told_apart_from_a_failing_one(self):
        self.write(1)
        for number, kind in (errno.ENOSPC, StoreFull), (errno.EDQUOT, StoreFull), (errno.EIO, StoreError):
            self.patch(os, "pwrite", failing(number))
            self.patch(os, "posix_fallocate", failing(number))
            self.assertIs(type(self.assertRaises(StoreError, self.files.write, 1, 0, b"x")), kind)
            self.assertIs(type(self.assertRaises(StoreError, self.files.create, number, 8)), kind)

    def test_new_file_is_private_and_zeroed_and_gets_all_of_a_short_write(self):
        self.one.touch(0o600)
        self.one.write_bytes(b"from an earlier process")
        shorten_writes(self, 2)
        for number in (1, 2):
            self.files.create(number, 10)
        self.files.write(1, 1, b"abcdefg")
        self.assertEqual((self.one.read_bytes(), self.files.read(1, 2, 3)), (b"\0abcdefg\0\0", b"bcd"))
        self.assertEqual(stat.S_IMODE(self.two.stat().st_mode), 0o600)

    def test_existing_files_are_listed_by_number_and_synced_before_they_are_read(self):
        for name in ("log.10", "log.2", "log.2.bak"):
            (self.directory / name).write_text(name)
        self.assertEqual(self.files.numbers(), [2, 10])
        self.assertEqual((self.files.content(2), self.events), (b"log.2", [self.two]))
        self.files.write(2, 0, b"L")
        self.assertEqual(self.two.read_bytes(), b"Log.2")

    def test_reader_tolerates_a_file_that_the_server_trims_meanwhile(self):
        self.files.file_bytes = 512
        log = WriteAheadLog(self.files)
        log.reset(0, 0)
        log.append(pack_record(1, 1, b"old"))
        log.trim(0, erased=1)
        log.append(pack_record(2, 1, b"new"))
        log.sync_now()
        self.one.unlink()
        self.one.symlink_to("gone")  # It is listed, but can't be opened.
        read = read_log(self.directory)
        self.assertEqual((read.first, read.last, read.data(2)), (2, 2, b"new"))
