"""Tests a server's directory: its lock, its free space, and the quarantine of damaged data."""

import errno
import os
from pathlib import Path
from types import SimpleNamespace

import apsw
from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.limits import MIB
from bulletin.core.store.errors import StoreBusy, StoreError, StoreFull
from bulletin.storage.disk.filesystem import SystemFiles
from bulletin.storage.disk.server_directory import ServerDirectory, is_disk_full, is_out_of_descriptors
from tests.storage.system_calls import failing, open_files, record_syncs

RESERVE = 3 * MIB


class ServerDirectoryTests(SynchronousTestCase):
    def setUp(self):
        self.path = Path(self.mktemp()).resolve()
        self.path.mkdir()
        self.synced = record_syncs(self)
        self.files = SystemFiles()
        self.directory = ServerDirectory(self.path, self.files, RESERVE)
        self.addCleanup(self.directory.release)

    def assert_not_acquired(self, kind, *arguments):
        error = self.assertRaises(StoreError, self.directory.acquire, *arguments)
        self.assertEqual((type(error), open_files(self.path)), (kind, []))
        self.assertIn(str(self.path), str(error))

    def test_only_one_server_acquires_the_directory(self):
        self.directory.acquire()
        self.assertRaises(StoreBusy, ServerDirectory(self.path, self.files).acquire)

    def test_parent_is_synced_until_there_is_a_database(self):
        self.directory.acquire()
        self.directory.database.touch()
        self.directory.release()
        self.directory.acquire()
        self.assertEqual(self.synced, [self.path.parent])

    def test_reserve_must_be_free_after_the_cleanup(self):
        self.files.free = {self.path: RESERVE - 1}.get
        self.assert_not_acquired(StoreFull)
        self.directory.acquire(lambda: setattr(self.files, "free", {self.path: RESERVE + 5}.get))
        self.assertEqual([self.directory.has_free_space(size) for size in (5, 6)], [True, False])
        self.files.free = failing(errno.EIO)
        self.assertFalse(self.directory.has_free_space(0))

    def test_failed_start_releases_the_lock_and_says_whether_the_disk_is_full(self):
        cases = (errno.ENOSPC, StoreFull), (errno.EDQUOT, StoreFull), (errno.EROFS, StoreError)
        for number, kind in cases:
            self.assert_not_acquired(kind, failing(number))
        for number, kind in cases:
            self.patch(os, "open", failing(number))
            self.assert_not_acquired(kind)

    def test_errors_name_the_space_to_free_or_the_cause(self):
        self.assertIn(" 3 MiB", str(self.directory.disk_full_error()))
        self.assertIn(" 4 MiB", str(self.directory.disk_full_error(1)))
        self.assertIn(" 1 MiB", str(ServerDirectory(self.path, self.files).disk_full_error()))
        for error in OSError(errno.EIO, "the cause"), OSError("the cause"):
            self.assertIn(": the cause", str(self.directory.to_store_error(error)))

    def test_obsolete_files_are_removed_even_if_some_are_absent(self):
        for name in ("founding", "log.1"):
            (self.path / name).touch()
        self.directory.remove_obsolete()
        self.assertEqual(self.files.names(self.path), ["log.1"])

    def test_reason_for_damage_is_kept_until_the_quarantine(self):
        self.assertIsNone(self.directory.damage_reason())
        self.directory.mark_damaged("x" + "é" * 5000)  # The limit cuts a character in two.
        self.assertEqual(self.directory.damage_reason()[:4], "xééé")
        self.directory.quarantine("a bad checksum")
        self.assertEqual((self.directory.damage_reason(), open_files(self.path)), (None, []))

    def test_marker_of_an_earlier_version_is_read(self):
        (self.path / "damaged").write_text("a bad checksum")
        self.assertEqual(self.directory.damage_reason(), "a bad checksum")

    def test_quarantine_is_durable_and_never_overwrites_an_earlier_one(self):
        self.directory.database.write_text("first")
        self.directory.acquire()
        notice = self.directory.quarantine("a bad checksum")
        self.assertEqual(self.synced, [self.path, self.path / "damaged.new", self.path])
        self.assertEqual(self.files.names(self.path), ["damaged", "lock"])
        self.directory.database.write_text("second")
        error = self.assertRaises(StoreError, self.directory.quarantine, "a bad checksum")
        for text in notice, str(error):
            self.assertIn("a bad checksum", text)
            self.assertIn(str(self.path / "damaged"), text)
        self.assertEqual([path.read_text() for path in self.path.rglob("board.sqlite")], ["second", "first"])

    def test_database_that_cannot_be_examined_does_not_count_as_replaced(self):
        self.directory.database.touch()
        self.directory.record_database_identity()
        self.files.identity = failing(errno.EIO)
        self.assertIsNone(self.directory.replacement_error())


class ErrorKindTests(SynchronousTestCase):
    def test_io_error_of_sqlite_means_a_full_disk_only_for_a_write_with_such_an_errno(self):
        for code, number, is_full in (
            (apsw.SQLITE_IOERR_WRITE, errno.EDQUOT, True),
            (apsw.SQLITE_IOERR_SHMSIZE, errno.ENOSPC, True),
            (apsw.SQLITE_IOERR_WRITE, errno.EIO, False),
            (apsw.SQLITE_IOERR_READ, errno.ENOSPC, False),
        ):
            error = apsw.exception_for(code)
            self.assertIs(is_disk_full(error, SimpleNamespace(system_errno=number)), is_full)
            self.assertFalse(is_disk_full(error))
        errors = apsw.FullError(), StoreFull(), apsw.IOError(), apsw.BusyError()
        self.assertEqual([*map(is_disk_full, errors)], [True, True, False, False])

    def test_limits_of_the_process_and_of_the_system_both_mean_too_many_open_files(self):
        errors = (OSError(number, "") for number in (errno.EMFILE, errno.ENFILE, errno.EIO))
        self.assertEqual([*map(is_out_of_descriptors, errors)], [True, True, False])
