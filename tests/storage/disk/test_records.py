"""Tests the small files that a server keeps for its next start and for offline commands."""

from pathlib import Path

from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.board.failures import CommandFailure
from bulletin.core.log.interface import Entry, EntryKind
from bulletin.core.store.records import RowDamaged, RowUnreadable
from bulletin.storage.disk.failure_records import COMMAND_FILE, ENTRIES_FILE, ROW_FILE, FailureRecords
from bulletin.storage.disk.upgrade_hold import remember_hold
from tests.storage.system_calls import open_files, record_syncs

FAILURE = CommandFailure(193, "publish", "KeyError", was_new=True, servers=["sala 1"])
ENTRIES = [Entry(3, 2, EntryKind.OPERATIONS, b"first"), Entry(4, 5, EntryKind.OPERATIONS, b"second")]


class RecordTests(SynchronousTestCase):
    def setUp(self):
        self.directory = Path(self.mktemp()).resolve()
        self.directory.mkdir()
        self.synced = record_syncs(self)
        self.records = FailureRecords(self.directory)
        self.records.save_command(FAILURE, ENTRIES)
        self.records.save_row(RowUnreadable("settings", "topico\nJosé\n", "TypeError"))
        self.synced.clear()

    def read_all(self):
        return self.records.command(), self.records.entries(), self.records.row()

    def test_records_are_read_back_until_they_are_durably_cleared(self):
        command, entries, row = self.read_all()
        self.assertEqual((command, entries), (FAILURE, ENTRIES))
        self.assertEqual((row.table, row.key, row.cause), ("settings", "topico\nJosé\n", "TypeError"))
        self.assertEqual(open_files(self.directory), [])
        for _ in range(2):
            self.records.clear_command()
            self.records.clear_row()
        self.assertEqual(self.read_all(), (None, [], None))
        self.assertEqual(self.synced, [self.directory] * 3)

    def test_damaged_record_counts_as_absent(self):
        for content in (b"", b"\xff", b"[]", b'{"unknown": 1}'):
            for name in (COMMAND_FILE, ROW_FILE):
                (self.directory / name).write_bytes(content)
            self.assertEqual(self.read_all(), (None, ENTRIES, None))

    def test_damaged_entries_are_never_replayed(self):
        path = self.directory / ENTRIES_FILE
        for content in (path.read_bytes().replace(b"first", b"worst"), b""):
            path.write_bytes(content)
            self.assertIn(ENTRIES_FILE, str(self.assertRaises(RowDamaged, self.records.entries)))

    def test_hold_on_an_upgrade_is_durable_and_outlasts_the_option(self):
        self.assertFalse(remember_hold(self.directory, is_requested=False))
        self.assertTrue(remember_hold(self.directory, is_requested=True))
        self.assertTrue(remember_hold(self.directory, is_requested=False))
        self.assertEqual(self.synced, [self.directory])
