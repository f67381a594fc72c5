"""Tests the real file system implementation and atomic file replacement."""

import errno
import os
import stat
from pathlib import Path
from types import SimpleNamespace

from twisted.trial.unittest import SynchronousTestCase

from bulletin.storage.disk.filesystem import SYSTEM_FILES, atomic_write, replace_durably
from tests.storage.system_calls import failing, open_files, record_syncs, shorten_writes


class ReplaceDurablyTests(SynchronousTestCase):
    def setUp(self):
        directory = Path(self.mktemp())
        directory.mkdir()
        self.path = directory / "file"

    def test_new_content_replaces_the_old_without_leaving_temporary_files(self):
        for data in (b"first", b"", b"x" * 100_000):
            replace_durably(self.path, data)
            self.assertEqual(self.path.read_bytes(), data)
        self.assertEqual([path.name for path in self.path.parent.iterdir()], ["file"])

    def test_failed_write_keeps_the_old_content(self):
        replace_durably(self.path, b"old")
        patch = self.patch(os, "fsync", failing(errno.ENOSPC))
        self.assertRaises(OSError, replace_durably, self.path, b"new and long")
        self.assertEqual((self.path.read_bytes(), open_files(self.path.parent)), (b"old", []))
        patch.restore()
        replace_durably(self.path, b"short")
        self.assertEqual(self.path.read_bytes(), b"short")

    def test_file_is_synced_before_the_rename_and_the_directory_after_it(self):
        steps = []
        sync, replace = os.fsync, os.replace

        def fsync(descriptor):
            steps.append("directory" if Path(f"/proc/self/fd/{descriptor}").is_dir() else "file")
            sync(descriptor)

        def rename(path, target):
            steps.append("rename")
            return replace(path, target)

        self.patch(os, "fsync", fsync)
        self.patch(os, "replace", rename)
        replace_durably(self.path, b"data")
        self.assertEqual(steps, ["file", "rename", "directory"])


class SystemFilesTests(SynchronousTestCase):
    def setUp(self):
        self.directory = Path(self.mktemp()).resolve()
        self.directory.mkdir()

    def test_new_file_is_private_and_supports_positional_reads_and_writes(self):
        path = self.directory / "file"
        file = SYSTEM_FILES.open(path, os.O_RDWR | os.O_CREAT | os.O_EXCL)
        self.addCleanup(file.close)
        shorten_writes(self, 2)
        file.write(b"abcdef", 2)
        file.sync()
        self.assertEqual(file.read(3, 3), b"bcd")
        self.assertEqual(file.read(100, 6), b"ef")
        self.assertEqual(stat.S_IMODE(path.stat().st_mode), 0o600)
        self.assertRaises(FileExistsError, SYSTEM_FILES.open, path, os.O_CREAT | os.O_EXCL)

    def test_atomic_write_removes_leftovers_and_renames_the_finished_file(self):
        path, synced = self.directory / "file", record_syncs(self)
        for leftover in ("file.new", "file.new-wal"):
            (self.directory / leftover).write_bytes(b"half")
        with atomic_write(path, SYSTEM_FILES) as draft:
            self.assertEqual(SYSTEM_FILES.names(self.directory), [])
            draft.write_bytes(b"whole")
        self.assertEqual(SYSTEM_FILES.names(self.directory), ["file"])
        self.assertEqual((path.read_bytes(), synced), (b"whole", [draft, self.directory]))

    def test_interrupted_atomic_write_leaves_only_the_old_file(self):
        path = self.directory / "file"
        path.write_bytes(b"old")
        with self.assertRaises(KeyboardInterrupt), atomic_write(path, SYSTEM_FILES) as draft:
            draft.write_bytes(b"half")
            raise KeyboardInterrupt
        self.assertEqual((SYSTEM_FILES.names(self.directory), path.read_bytes()), (["file"], b"old"))

    def test_new_directory_is_private(self):
        for _ in range(2):
            SYSTEM_FILES.make_directory(self.directory / "new")
        self.assertEqual(stat.S_IMODE((self.directory / "new").stat().st_mode), 0o700)

    def test_file_system_that_reports_no_size_is_not_full(self):
        self.patch(os, "statvfs", lambda _: SimpleNamespace(f_blocks=9, f_bavail=3, f_frsize=512))
        self.assertEqual(SYSTEM_FILES.free(self.directory), 1536)
        self.patch(os, "statvfs", lambda _: SimpleNamespace(f_blocks=0, f_bavail=0, f_frsize=512))
        self.assertGreater(SYSTEM_FILES.free(self.directory), 1 << 50)
