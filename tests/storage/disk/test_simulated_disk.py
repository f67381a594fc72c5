"""Tests the simulated disk: synced data survives a power loss, and any part of the rest may be lost."""

import errno
import os
from pathlib import Path
from random import Random

from hypothesis import strategies as st
from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.store.errors import StoreBusy
from bulletin.storage.disk.filesystem import replace_durably
from tests.support.properties import given, settings
from tests.support.simulated_disk.disk import SimulatedDisk
from tests.support.simulated_disk.power_loss import SECTOR_BYTES, everything, nothing, some

DIRECTORY = Path("/board")
FILE = DIRECTORY / "file"
CREATE_FLAGS = os.O_RDWR | os.O_CREAT


class SimulatedDiskTestCase(SynchronousTestCase):
    def setUp(self):
        self.disk = SimulatedDisk(Random(1))
        self.mount = self.disk.mount()
        self.lock = self.mount.lock(DIRECTORY)
        self.lock.acquire()

    def content(self, keep):
        return self.disk.image(keep).files()

    def synced_file(self, data=b"old"):
        file = self.mount.open(FILE, CREATE_FLAGS)
        file.write(data, 0)
        file.sync()
        self.mount.sync(DIRECTORY)
        return file


class PowerCutTests(SimulatedDiskTestCase):
    def test_synced_data_survives_a_power_loss(self):
        file = self.synced_file()
        file.write(b"NEW", 1)
        self.assertEqual(file.read(10, 0), b"oNEW")
        self.assertEqual(self.content(nothing), {str(FILE): b"old"})
        self.assertEqual(self.content(everything), {str(FILE): b"oNEW"})
        file.sync()
        self.assertEqual(self.content(nothing), {str(FILE): b"oNEW"})

    def test_synced_file_can_be_lost_if_its_directory_is_not_synced(self):
        file = self.mount.open(FILE, CREATE_FLAGS)
        file.write(b"data", 0)
        file.sync()
        self.assertEqual(self.content(nothing), {})
        self.assertEqual(self.content(everything), {str(FILE): b"data"})

    def test_file_can_be_empty_if_only_its_directory_is_synced(self):
        self.mount.open(FILE, CREATE_FLAGS).write(b"data", 0)
        self.mount.sync(DIRECTORY)
        self.assertEqual(self.content(nothing), {str(FILE): b""})

    def test_unsynced_directory_is_lost_with_its_files(self):
        disk = SimulatedDisk(Random(1))
        mount = disk.mount()
        mount.create(str(DIRECTORY), is_directory=True)
        mount.open(FILE, CREATE_FLAGS)
        mount.sync(DIRECTORY)
        self.assertEqual(disk.image(nothing).files(), {})
        mount.sync(Path("/"))
        self.assertEqual(disk.image(nothing).files(), {str(FILE): b""})

    def test_removed_file_can_reappear_until_its_directory_is_synced(self):
        self.synced_file()
        self.mount.remove(FILE)
        self.assertFalse(self.mount.exists(FILE))
        self.assertEqual(self.content(nothing), {str(FILE): b"old"})
        self.mount.sync(DIRECTORY)
        self.assertEqual(self.content(nothing), {})

    def test_rename_is_atomic(self):
        self.synced_file()
        self.mount.rename(FILE, DIRECTORY / "other")
        outcomes = {tuple(self.content(some(Random(seed)))) for seed in range(50)}
        self.assertEqual(outcomes, {(str(FILE),), (str(DIRECTORY / "other"),)})

    @settings(max_examples=60)
    @given(st.integers(0, 20), st.integers(0, 10_000))
    def test_durably_replaced_file_has_the_old_or_the_new_content(self, operations, seed):
        disk = SimulatedDisk(Random(seed))
        disk.put(str(FILE), b"old")
        mount = disk.mount()
        disk.stop_after(operations, disk.cut_power)
        new = b"new" * 1000
        try:
            replace_durably(FILE, new, mount)
        except OSError:
            self.assertTrue(mount.dead)
            self.assertIn(disk.files()[str(FILE)], (b"old", new))
        else:
            disk.cut_power()
            self.assertEqual(disk.files()[str(FILE)], new)

    def test_last_write_can_be_torn_at_a_sector_boundary(self):
        file = self.synced_file(bytes(4 * SECTOR_BYTES))
        file.write(b"x" * 4 * SECTOR_BYTES, 0)
        outcomes = {self.content(some(Random(seed)))[str(FILE)].count(b"x") for seed in range(200)}
        self.assertEqual(outcomes, {0, SECTOR_BYTES, 2 * SECTOR_BYTES, 3 * SECTOR_BYTES, 4 * SECTOR_BYTES})

    def test_any_subset_of_unsynced_writes_can_be_lost(self):
        file = self.synced_file(b"....")
        for offset in range(4):
            file.write(b"x", offset)
        outcomes = {self.content(some(Random(seed)))[str(FILE)] for seed in range(300)}
        self.assertIn(b"x.x.", outcomes)
        self.assertIn(b"....", outcomes)
        self.assertEqual(len(outcomes), 8, "the last write is torn away, and each of the others may survive")

    def test_write_with_o_dsync_is_durable_without_a_sync(self):
        self.synced_file()
        self.mount.open(FILE, os.O_RDWR | os.O_DSYNC).write(b"new", 0)
        self.assertEqual(self.content(nothing), {str(FILE): b"new"})

    def test_power_loss_kills_the_process(self):
        file = self.synced_file()
        file.write(b"new", 0)
        self.disk.cut_power(nothing)
        self.assertTrue(self.mount.dead)
        self.assertRaises(OSError, file.write, b"late", 0)
        self.assertRaises(OSError, file.sync)
        self.assertEqual(self.disk.mount().open(FILE, os.O_RDONLY).read(9, 0), b"old")

    def test_unsynced_writes_survive_a_kill_but_not_a_power_loss(self):
        file = self.synced_file()
        file.write(b"new", 0)
        self.disk.kill()
        self.assertRaises(OSError, file.write, b"late", 0)
        self.assertEqual(self.disk.mount().open(FILE, os.O_RDONLY).read(9, 0), b"new")
        self.disk.cut_power(nothing)
        self.assertEqual(self.disk.files(), {str(FILE): b"old"})


class FaultTests(SimulatedDiskTestCase):
    def test_writes_lost_in_a_failed_sync_are_not_recovered_by_a_later_sync(self):
        lost = 0
        for seed in range(20):
            disk = SimulatedDisk(Random(seed))
            disk.put(str(FILE), b"old")
            file = disk.mount().open(FILE, os.O_RDWR)
            file.write(b"new", 0)
            disk.fault = lambda _path, kind: OSError(errno.EIO, "EIO") if kind == "sync" else None
            self.assertRaises(OSError, file.sync)
            disk.fault = lambda _path, _kind: None
            file.sync()
            self.assertEqual(file.read(3, 0), b"new")
            lost += disk.image(everything).files() == {str(FILE): b"old"}
        self.assertIn(lost, range(4, 17))

    def test_writes_beyond_the_capacity_fail_with_enospc(self):
        file = self.synced_file()
        self.disk.capacity = 10
        file.write(b"x" * 10, 0)
        error = self.assertRaises(OSError, file.write, b"x", 10)
        self.assertEqual(error.errno, errno.ENOSPC)
        self.assertRaises(OSError, self.mount.open(DIRECTORY / "other", CREATE_FLAGS).reserve, 1)
        self.mount.remove(FILE)
        unnamed = self.mount.unnamed()
        unnamed.write(b"x", 0)
        self.assertRaises(OSError, self.mount.open(DIRECTORY / "other", CREATE_FLAGS).reserve, 10)
        del unnamed
        self.mount.open(DIRECTORY / "other", CREATE_FLAGS).reserve(10)

    def test_data_is_lost_in_a_power_loss_if_the_disk_ignores_syncs(self):
        file = self.synced_file()
        self.disk.ignores_sync = lambda path: path == str(FILE)
        file.write(b"new", 0)
        file.sync()
        self.assertEqual(self.content(nothing), {str(FILE): b"old"})

    def test_injected_bit_flip_is_still_in_the_file_after_a_power_loss(self):
        self.synced_file()
        self.disk.flip(str(FILE), 9)
        self.assertEqual(self.disk.files()[str(FILE)], b"ond")
        self.assertEqual(self.content(nothing)[str(FILE)], b"ond")

    def test_watch_hook_runs_before_each_modifying_operation(self):
        file = self.synced_file()
        seen = []
        self.disk.watch = lambda path, kind: seen.append((path, kind, self.content(everything)[str(FILE)]))
        file.write(b"new", 0)
        file.read(1, 0)
        file.sync()
        self.assertEqual(seen, [(str(FILE), "write", b"old"), (str(FILE), "sync", b"new")])


class MountTests(SimulatedDiskTestCase):
    def test_directory_can_be_locked_only_once_at_a_time(self):
        self.assertRaises(StoreBusy, self.mount.lock(DIRECTORY).acquire)
        self.lock.release()
        self.mount.lock(DIRECTORY).acquire()

    def test_listing_and_open_flags_behave_like_posix(self):
        self.synced_file()
        self.assertEqual(self.mount.names(DIRECTORY), ["file"])
        self.assertRaises(FileNotFoundError, self.mount.open, DIRECTORY / "other", os.O_RDWR)
        self.assertRaises(FileNotFoundError, self.mount.open, Path("/nowhere/file"), CREATE_FLAGS)
        self.assertRaises(FileExistsError, self.mount.open, FILE, CREATE_FLAGS | os.O_EXCL)
        self.assertEqual(self.mount.open(FILE, os.O_RDWR | os.O_TRUNC).read(9, 0), b"")
