"""Tests that the log distinguishes a lost sector of synced data from a torn write."""

from random import Random

from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.raft.write_ahead_log import LogDamaged, WriteAheadLog, pack_record
from tests.equipment.simulation.disk import SimulatedFiles

SECTOR = 512


def copy_of(files):
    copy = SimulatedFiles(lambda done: done(), files.file_bytes)
    copy.copy_from(files)
    return copy


def contents(files):
    return {number: files.content(number) for number in files.numbers()}


class CorruptionTests(SynchronousTestCase):
    def setUp(self):
        self.files = SimulatedFiles(lambda done: done(), file_bytes=8 * SECTOR)
        self.raft_log = WriteAheadLog(self.files)
        self.raft_log.reset(1, 1)

    def append(self, size):
        self.raft_log.append(pack_record(self.raft_log.last + 1, 2, b"x" * size))

    def append_and_sync(self, *sizes):
        for size in sizes:
            self.append(size)
            self.raft_log.when_synced(lambda: None)
            self.raft_log.sync()

    def corrupted_copies(self, fill):
        """Yield copies of the files as they are after ``kill -9``, each with a different sector overwritten."""
        for number, content in contents(self.files).items():
            for start in range(0, len(content), SECTOR):
                files = copy_of(self.files)
                files.write(number, start, fill)
                yield files

    def test_any_zeroed_or_garbled_sector_is_detected_without_modifying_the_files(self):
        self.append_and_sync(*[20, 700, 100] * 12)
        self.assertGreater(len(self.files.numbers()), 2)
        for fill in (bytes(SECTOR), Random(1).randbytes(SECTOR)):
            for files in self.corrupted_copies(fill):
                before = contents(files)
                self.assertRaises(LogDamaged, WriteAheadLog, files)
                self.assertEqual(contents(files), before)

    def test_missing_last_file_is_detected_as_corruption(self):
        self.append_and_sync(*[700] * 10)
        self.files.remove(self.files.numbers()[-1])
        self.assertRaises(LogDamaged, WriteAheadLog, self.files)

    def test_zeroed_sector_before_the_last_sync_is_detected_after_a_power_cut(self):
        self.append_and_sync(700, 700, 700)
        files = copy_of(self.files.after_power_loss())
        files.write(1, 2 * SECTOR, bytes(SECTOR))  # in the second entry
        self.assertRaises(LogDamaged, WriteAheadLog, files)

    def test_zeroed_sector_in_entries_recovered_at_restart_is_detected(self):
        """These entries were not synced before the restart, but the server acknowledges them afterwards."""
        self.append(2000)
        WriteAheadLog(self.files)
        files = copy_of(self.files.after_power_loss())
        files.write(1, SECTOR, bytes(SECTOR))
        self.assertRaises(LogDamaged, WriteAheadLog, files)

    def test_hole_in_unsynced_entries_is_treated_as_a_torn_write(self):
        self.append_and_sync(100)
        for _ in range(3):
            self.append(700)
        self.files.write(1, SECTOR, bytes(SECTOR))
        self.assertEqual(WriteAheadLog(self.files).last, 2)

    def test_file_that_ends_midway_through_an_unsynced_entry_loads_without_that_entry(self):
        self.append_and_sync(100)
        self.append(2000)
        start = self.files.content(1)[: 2 * SECTOR]
        self.files.create(1, 0)
        self.files.write(1, 0, start)
        self.assertEqual(WriteAheadLog(self.files).last, 2)

    def test_read_only_log_loads_the_entries_before_the_damage(self):
        self.append_and_sync(*[700] * 10)
        self.files.write(1, 2 * SECTOR, bytes(SECTOR))
        before = contents(self.files)
        raft_log = WriteAheadLog(self.files, read_only=True)
        self.assertEqual((raft_log.last, raft_log.unreadable_entries), (2, 9))
        self.assertEqual(contents(self.files), before)

    def test_lost_entries_flag_survives_file_rotation_and_a_power_cut(self):
        self.raft_log.mark_lost()
        self.raft_log.sync()
        self.assertTrue(WriteAheadLog(copy_of(self.files.after_power_loss())).has_lost_entries)
        self.append_and_sync(*[700] * 10)
        self.raft_log.save_vote(3, b"")
        self.raft_log.trim(self.raft_log.last)
        self.raft_log.sync()
        self.assertTrue(WriteAheadLog(self.files).has_lost_entries)
