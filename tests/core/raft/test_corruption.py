"""Tests that the journal distinguishes a lost sector of synced data from a torn write."""

from random import Random

from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.raft.write_ahead_log import Journal, JournalDamaged, pack_record
from bulletin.simulation.disk import SimulatedFiles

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
        self.journal = Journal(self.files)
        self.journal.reset(1, 1)

    def append(self, size):
        self.journal.append(pack_record(self.journal.last + 1, 2, b"x" * size))

    def append_and_sync(self, *sizes):
        for size in sizes:
            self.append(size)
            self.journal.when_synced(lambda: None)
            self.journal.sync()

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
                self.assertRaises(JournalDamaged, Journal, files)
                self.assertEqual(contents(files), before)

    def test_missing_last_file_is_detected_as_corruption(self):
        self.append_and_sync(*[700] * 10)
        self.files.remove(self.files.numbers()[-1])
        self.assertRaises(JournalDamaged, Journal, self.files)

    def test_zeroed_sector_before_the_last_sync_is_detected_after_a_power_cut(self):
        self.append_and_sync(700, 700, 700)
        files = copy_of(self.files.after_power_loss())
        files.write(1, 2 * SECTOR, bytes(SECTOR))  # in the second entry
        self.assertRaises(JournalDamaged, Journal, files)

    def test_zeroed_sector_in_entries_recovered_at_restart_is_detected(self):
        """These entries were not synced before the restart, but the server acknowledges them afterwards."""
        self.append(2000)
        Journal(self.files)
        files = copy_of(self.files.after_power_loss())
        files.write(1, SECTOR, bytes(SECTOR))
        self.assertRaises(JournalDamaged, Journal, files)

    def test_hole_in_unsynced_entries_is_treated_as_a_torn_write(self):
        self.append_and_sync(100)
        for _ in range(3):
            self.append(700)
        self.files.write(1, SECTOR, bytes(SECTOR))
        self.assertEqual(Journal(self.files).last, 2)

    def test_file_that_ends_midway_through_an_unsynced_entry_loads_without_that_entry(self):
        self.append_and_sync(100)
        self.append(2000)
        start = self.files.content(1)[: 2 * SECTOR]
        self.files.create(1, 0)
        self.files.write(1, 0, start)
        self.assertEqual(Journal(self.files).last, 2)

    def test_read_only_journal_loads_the_entries_before_the_damage(self):
        self.append_and_sync(*[700] * 10)
        self.files.write(1, 2 * SECTOR, bytes(SECTOR))
        before = contents(self.files)
        journal = Journal(self.files, read_only=True)
        self.assertEqual((journal.last, journal.unreadable_entries), (2, 9))
        self.assertEqual(contents(self.files), before)

    def test_lost_entries_flag_survives_file_rotation_and_a_power_cut(self):
        self.journal.mark_lost()
        self.journal.sync()
        self.assertTrue(Journal(copy_of(self.files.after_power_loss())).has_lost_entries)
        self.append_and_sync(*[700] * 10)
        self.journal.save_vote(3, b"")
        self.journal.trim(self.journal.last)
        self.journal.sync()
        self.assertTrue(Journal(self.files).has_lost_entries)
