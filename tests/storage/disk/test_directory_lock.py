import errno
import fcntl
import os
import stat
import subprocess
import sys
import time
from pathlib import Path

from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.store.errors import StoreBusy, StoreError
from bulletin.storage.disk import directory_lock
from bulletin.storage.disk.directory_lock import DirectoryLock, make_directory
from tests.storage.system_calls import failing, open_files, record_syncs

HOLDER = """
import sys
from pathlib import Path
from bulletin.storage.disk.directory_lock import DirectoryLock
lock = DirectoryLock(Path(sys.argv[1]))
lock.acquire()
print("held", flush=True)
sys.stdin.read()
"""


class BriefLockTests(SynchronousTestCase):
    def test_waiting_for_a_lock_that_stays_taken_times_out(self):
        self.patch(directory_lock, "BRIEF_LOCK_TIMEOUT_SECONDS", 0.02)
        path = Path(self.mktemp())
        self.addCleanup(os.close, directory_lock.lock_file(path, is_brief=True))
        error = self.assertRaises(StoreBusy, directory_lock.lock_file, path, is_brief=True)
        self.assertIn(str(path), str(error))
        self.assertEqual(open_files(path), [path.resolve()])

    def test_lock_is_taken_as_soon_as_it_is_free(self):
        path = Path(self.mktemp())
        other = directory_lock.lock_file(path)
        self.patch(time, "sleep", lambda _: os.close(other))
        self.addCleanup(os.close, directory_lock.lock_file(path, is_brief=True))
        self.assertRaises(StoreBusy, directory_lock.lock_file, path)


class DirectoryLockTests(SynchronousTestCase):
    def setUp(self):
        self.directory = Path(self.mktemp()) / "deep"

    def acquire(self):
        lock = DirectoryLock(self.directory)
        lock.acquire()
        self.addCleanup(lock.release)
        return lock

    def test_directory_can_be_locked_only_once_at_a_time(self):
        first = self.acquire()
        error = self.assertRaises(StoreBusy, self.acquire)
        self.assertIn(str(self.directory), str(error))
        first.release()
        first.release()
        self.acquire()

    def test_a_process_that_is_killed_leaves_no_lock(self):
        holder = subprocess.Popen(
            [sys.executable, "-c", HOLDER, str(self.directory)], stdin=subprocess.PIPE, stdout=subprocess.PIPE
        )
        try:
            self.assertEqual(holder.stdout.readline(), b"held\n")
            self.assertRaises(StoreBusy, self.acquire)
        finally:
            holder.kill()
            holder.communicate()
        self.acquire()

    def test_releasing_the_lock_of_a_moved_directory_does_not_unlock_a_new_one_at_its_old_path(self):
        own = self.acquire()
        self.directory.rename(self.mktemp())
        self.acquire()
        own.release()
        self.assertRaises(StoreBusy, self.acquire)

    def test_release_removes_what_acquire_created_if_the_directory_was_not_used(self):
        self.acquire().release()
        self.assertFalse(self.directory.parent.exists())
        self.directory.mkdir(parents=True)
        self.acquire().release()
        self.assertEqual(list(self.directory.iterdir()), [])

    def test_release_keeps_a_directory_that_has_files(self):
        lock = self.acquire()
        (self.directory / "data").touch()
        lock.release()
        self.assertEqual(sorted(path.name for path in self.directory.iterdir()), ["data", "lock"])

    def test_release_keeps_parent_directories_that_have_files(self):
        lock = self.acquire()
        (self.directory.parent / "other").touch()
        lock.release()
        self.assertEqual([path.name for path in self.directory.parent.iterdir()], ["other"])

    def test_acquire_retries_if_the_lock_file_is_removed_before_it_is_locked(self):
        """Another process releases the lock and removes the file between our ``open`` and ``flock``."""
        first, lock = self.acquire(), DirectoryLock(self.directory)
        self.addCleanup(lock.release)
        flock, opened = fcntl.flock, []

        def delayed_flock(descriptor, how):
            opened.append(descriptor)
            if len(opened) == 1:
                first.release()
            flock(descriptor, how)

        self.patch(fcntl, "flock", delayed_flock)
        lock.acquire()
        self.assertEqual(len(opened), 2)
        self.assertRaises(StoreBusy, self.acquire)
        self.assertTrue((self.directory / "lock").exists())

    def test_acquire_recreates_a_parent_that_another_process_removed(self):
        """This happens when several servers start at once, with their directories in the same new parent."""
        tries = []

        def make(path, mode):
            tries.append(path)
            if len(tries) == 2:
                tries[0].rmdir()
            make_directory(path, mode)

        self.patch(directory_lock, "make_directory", make)
        self.acquire()
        parent = self.directory.parent
        self.assertEqual(tries, [parent, self.directory] * 2)

    def test_acquire_gives_up_if_the_directory_can_never_be_created(self):
        self.directory = Path("/proc/nothing/here")
        self.assertIn(str(self.directory), str(self.assertRaises(StoreError, self.acquire)))

    def test_new_directory_is_accessible_only_to_its_owner(self):
        self.acquire()
        self.assertEqual(stat.S_IMODE(self.directory.stat().st_mode), 0o700)

    def test_parents_of_new_directories_are_synced(self):
        synced = record_syncs(self)
        self.acquire()
        created = self.directory.absolute()
        self.assertEqual(synced[-2:], [created.parent.parent, created.parent])

    def test_acquire_succeeds_in_a_writable_but_unreadable_parent(self):
        self.fail_syncs(errno.EACCES)
        self.acquire()

    def test_acquire_succeeds_on_a_file_system_that_cannot_sync_directories(self):
        self.fail_syncs(errno.EINVAL)
        self.acquire()

    def test_new_directory_is_removed_if_its_sync_fails(self):
        self.fail_syncs(errno.EIO)
        self.assertRaises(StoreError, self.acquire)
        self.assertFalse(self.directory.parent.exists())

    def fail_syncs(self, error):
        self.patch(os, "fsync", failing(error))

    def test_file_system_without_locks_is_not_taken_for_another_process(self):
        self.patch(fcntl, "flock", failing(errno.ENOLCK))
        error = self.assertRaises(StoreError, self.acquire)
        self.assertEqual((type(error), open_files(self.directory)), (StoreError, []))
        self.assertIn(f"{self.directory}: {os.strerror(errno.ENOLCK)}", str(error))

    def test_new_directory_is_removed_if_its_lock_file_cannot_be_created(self):
        self.patch(directory_lock, "sync_parent", lambda _: None)
        self.patch(os, "open", failing(errno.EROFS))
        error = self.assertRaises(StoreError, self.acquire)
        self.assertIn(f"{self.directory}: {os.strerror(errno.EROFS)}", str(error))
        self.assertFalse(self.directory.parent.exists())

    def test_error_names_the_directory_that_cannot_be_created(self):
        self.directory.parent.write_text("a file is in the way")
        self.assertIn(str(self.directory), str(self.assertRaises(StoreError, self.acquire)))
