"""Tests that damaged data is detected and quarantined, and that the server then starts empty."""

import shutil
import sqlite3
from contextlib import closing

import apsw
from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.board.model import StreamKind
from bulletin.core.board.reading.history import PageQuery
from bulletin.core.levels import NEWEST_LEVEL
from bulletin.core.store.errors import StoreDamaged, StoreError
from bulletin.core.store.records import RowDamaged
from bulletin.storage.sql.database import check_header
from tests.storage.harness import SqliteHarness

GENERAL = PageQuery(StreamKind.CHANNEL, "geral", None, None, None, 50)


class DamageTestCase(SynchronousTestCase):
    peer_ids = SqliteHarness.peer_ids

    def setUp(self):
        self.disk = SqliteHarness.unsynced(self)
        self.disk.peer_ids = self.peer_ids
        core = self.disk.begin()
        for number in range(40):
            commands = [
                core.post("geral", f"{number} " * 50),
                core.send("ana", f"olá {number}", user="rui"),
            ]
            if number == 0:
                commands = [core.login("ana"), core.channel("geral"), *commands]
            self.disk.write(core.persist(commands), core.apply())
        self.disk.stop()
        self.member = self.disk.start().member
        self.disk.stop()
        self.database = self.disk.directory / "board.sqlite"
        self.damaged = self.disk.directory / "damaged"

    def change(self, statement, *bindings):
        with closing(apsw.Connection(str(self.database))) as connection:
            connection.execute(statement, bindings)
            self.assertGreater(connection.changes(), 0)

    def assert_quarantined_on_start(self):
        """Assert that the next start quarantines all data, and that the server can then be bootstrapped again."""
        names = {path.name for path in self.disk.directory.iterdir()} - {"lock"}
        opened = self.disk.start()
        (note,) = opened.notes
        self.assertIn(str(self.damaged), note)
        self.assertIsNone(opened.board)
        self.assertNotEqual(opened.member, self.member)
        self.assertLessEqual(names, {path.name for path in self.damaged.iterdir()})
        self.disk.bootstrap(opened.member)
        self.disk.stop()
        self.assertEqual(self.disk.start().notes, ())
        self.disk.stop()


class HeaderTests(SynchronousTestCase):
    def test_one_flipped_bit_is_damage_but_more_mean_another_application(self):
        disk = SqliteHarness.unsynced(self)
        disk.start()
        disk.stop()
        path = disk.directory / "board.sqlite"
        header = path.read_bytes()[:100]
        for offset, bits, kind in (71, 1, RowDamaged), (21, 1, RowDamaged), (71, 3, StoreError):
            path.write_bytes(header[:offset] + bytes([header[offset] ^ bits]) + header[offset + 1 :])
            self.assertIn(path.name, str(self.assertRaises(kind, check_header, path, disk.files)))


class QuarantineTests(DamageTestCase):
    def test_damage_in_any_table_loaded_at_startup_is_quarantined(self):
        for statement in (
            "UPDATE settings SET body = x'00'",
            "UPDATE streams SET body = zeroblob(length(body)) WHERE number = 1",
            "UPDATE heads SET body = (SELECT body FROM heads WHERE number = 2) WHERE number = 1",
            "DELETE FROM streams WHERE number = 1",
            "UPDATE operations SET body = x'1234'",
            "DELETE FROM state WHERE key = 'board'",
            "DROP TABLE sessions",
        ):
            with self.subTest(statement):
                self.setUp()
                if "settings" in statement:
                    self.change("INSERT INTO settings VALUES ('topico\ngeral\n', x'1234')")
                with closing(apsw.Connection(str(self.database))) as connection:
                    connection.execute(statement)
                self.assert_quarantined_on_start()

    def test_file_that_is_not_a_database_is_quarantined(self):
        for content in (b"", b"hello", bytes(5000)):
            self.setUp()
            self.database.write_bytes(content)
            self.assert_quarantined_on_start()

    def test_log_without_its_database_is_quarantined(self):
        self.database.unlink()
        self.assert_quarantined_on_start()

    def test_write_ahead_log_without_its_database_is_quarantined(self):
        """A killed server leaves a write-ahead log, from which SQLite would recreate part of the tables."""
        self.disk.start()
        wal = self.database.with_name("board.sqlite-wal")
        wal_content = wal.read_bytes()
        self.disk.stop()
        self.database.unlink()
        wal.write_bytes(wal_content)
        self.assert_quarantined_on_start()

    def test_damaged_log_is_quarantined(self):
        path = self.disk.directory / "log.1"
        data = path.read_bytes()
        at = data.index(b"geral")
        path.write_bytes(data[:at] + b"G" + data[at + 1 :])
        self.assert_quarantined_on_start()

    def test_database_is_moved_aside_at_startup_if_its_log_files_are_missing(self):
        for path in self.disk.directory.glob("log.*"):
            path.unlink()
        self.assert_quarantined_on_start()

    def test_reading_a_damaged_post_stops_the_store(self):
        """The damaged post is never returned, and the next start quarantines the data."""
        self.change("UPDATE posts SET body = zeroblob(99) WHERE key = (SELECT max(key) FROM posts)")
        self.disk.start()
        self.assertIsNone(self.disk.page(GENERAL))
        self.assertIsInstance(self.disk.failures.pop(), StoreDamaged)
        self.disk.stop()
        self.assert_quarantined_on_start()

    def test_reading_a_missing_post_stops_the_store(self):
        self.change("DELETE FROM posts WHERE key = (SELECT max(key) FROM posts)")
        self.disk.start()
        self.assertIsNone(self.disk.page(GENERAL))
        self.disk.failures.clear()
        self.disk.stop()
        self.assert_quarantined_on_start()

    def test_data_marked_as_damaged_is_quarantined(self):
        self.disk.start()
        self.disk.store.mark_damaged("it differs")
        self.disk.stop()
        self.assert_quarantined_on_start()

    def test_server_refuses_to_start_when_data_is_damaged_a_second_time(self):
        """The disk may be failing, so nothing is moved until an operator has checked it."""
        self.database.write_bytes(b"")
        self.assert_quarantined_on_start()
        self.database.write_bytes(b"")
        for _ in range(2):
            error = self.assertRaises(StoreError, self.disk.start)
            self.assertIn(str(self.damaged), str(error))
            self.disk.store = None
        shutil.rmtree(self.damaged)
        self.assert_quarantined_on_start()

    def test_database_of_another_application_is_left_untouched(self):
        self.database.unlink()
        with closing(sqlite3.connect(self.database)) as connection, connection:
            connection.execute("CREATE TABLE notes (text)")
        before = self.database.read_bytes()
        self.assertRaises(StoreError, self.disk.start)
        self.disk.store = None
        self.assertEqual(self.database.read_bytes(), before)

    def test_data_of_a_newer_version_is_refused_but_not_quarantined(self):
        self.change("UPDATE meta SET value = ? WHERE key = 'compatible'", NEWEST_LEVEL + 1)
        self.assertIn("newer", str(self.assertRaises(StoreError, self.disk.start)))
        self.disk.store = None
        self.assertFalse(self.damaged.exists())


class SingleServerTests(DamageTestCase):
    peer_ids = ()

    def test_single_server_board_refuses_to_start_instead_of_quarantining_damaged_data(self):
        """No other server has the data, so it stays in place."""
        self.change("UPDATE heads SET body = x'00'")
        self.assertIn("backup", str(self.assertRaises(StoreError, self.disk.start)))
        self.disk.store = None
        self.assertFalse(self.damaged.exists())
