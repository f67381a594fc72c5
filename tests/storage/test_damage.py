"""Damaged data is noticed and moved away, and the server begins anew."""

import shutil
import sqlite3
from contextlib import closing

import apsw
from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.board.history import PageQuery
from bulletin.core.board.outcome import StreamKind
from bulletin.core.store.interface import StoreDamaged, StoreError
from bulletin.storage.tables import VERSION
from tests.storage.stores import SqliteHarness

GENERAL = PageQuery(StreamKind.CHANNEL, "geral", None, None, None, 50)


class DamageTests(SynchronousTestCase):
    fellows = SqliteHarness.fellows

    def setUp(self):
        self.disk = SqliteHarness.hasty(self)
        self.disk.fellows = self.fellows
        scribe = self.disk.begin()
        for number in range(40):
            commands = [
                scribe.post("geral", f"{number} " * 50),
                scribe.send("ana", f"olá {number}", user="rui"),
            ]
            if number == 0:
                commands = [scribe.login("ana"), scribe.channel("geral"), *commands]
            self.disk.write(scribe.persist(commands), scribe.apply())
        self.disk.stop()
        self.member = self.disk.start().member
        self.disk.stop()
        self.database = self.disk.directory / "board.sqlite"
        self.damaged = self.disk.directory / "damaged"

    def change(self, statement, *bindings):
        with closing(apsw.Connection(str(self.database))) as connection:
            connection.execute(statement, bindings)
            self.assertGreater(connection.changes(), 0)

    def begins_anew(self):
        """A start moves everything away."""
        names = {path.name for path in self.disk.directory.iterdir()} - {"lock"}
        opened = self.disk.start()
        (note,) = opened.notes
        self.assertIn(str(self.damaged), note)
        self.assertIsNone(opened.board)
        self.assertNotEqual(opened.member, self.member)
        self.assertLessEqual(names, {path.name for path in self.damaged.iterdir()})
        self.disk.found(opened.member)
        self.disk.stop()
        self.assertEqual(self.disk.start().notes, ())
        self.disk.stop()


class BeginningAnewTests(DamageTests):
    def test_what_a_start_reads(self):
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
                self.begins_anew()

    def test_files_that_are_no_database(self):
        for content in (b"", b"hello", bytes(5000)):
            self.setUp()
            self.database.write_bytes(content)
            self.begins_anew()

    def test_a_log_without_its_database(self):
        self.database.unlink()
        self.begins_anew()

    def test_a_write_ahead_log_without_its_database(self):
        """A killed server leaves one, from which SQLite would make some of the tables."""
        self.disk.start()
        wal = self.database.with_name("board.sqlite-wal")
        left = wal.read_bytes()
        self.disk.stop()
        self.database.unlink()
        wal.write_bytes(left)
        self.begins_anew()

    def test_a_damaged_log(self):
        path = self.disk.directory / "log.1"
        data = path.read_bytes()
        at = data.index(b"geral")
        path.write_bytes(data[:at] + b"G" + data[at + 1 :])
        self.begins_anew()

    def test_a_log_that_lacks_entries(self):
        for path in self.disk.directory.glob("log.*"):
            path.unlink()
        self.begins_anew()

    def test_a_post_that_somebody_reads(self):
        """It is never shown.  The server ends, and its next start moves the data away."""
        self.change("UPDATE posts SET body = zeroblob(99) WHERE key = (SELECT max(key) FROM posts)")
        self.disk.start()
        self.assertIsNone(self.disk.page(GENERAL))
        self.assertIsInstance(self.disk.failures.pop(), StoreDamaged)
        self.disk.stop()
        self.begins_anew()

    def test_a_post_that_is_missing(self):
        self.change("DELETE FROM posts WHERE key = (SELECT max(key) FROM posts)")
        self.disk.start()
        self.assertIsNone(self.disk.page(GENERAL))
        self.disk.failures.clear()
        self.disk.stop()
        self.begins_anew()

    def test_data_that_differs_from_that_of_the_others(self):
        self.disk.start()
        self.disk.store.distrust("it differs")
        self.disk.stop()
        self.begins_anew()

    def test_a_second_time(self):
        """The disk may be failing: nothing is moved, and a person has to look."""
        self.database.write_bytes(b"")
        self.begins_anew()
        self.database.write_bytes(b"")
        for _ in range(2):
            error = self.assertRaises(StoreError, self.disk.start)
            self.assertIn(str(self.damaged), str(error))
            self.disk.store = None
        shutil.rmtree(self.damaged)
        self.begins_anew()

    def test_another_application_s_file(self):
        self.database.unlink()
        with closing(sqlite3.connect(self.database)) as connection, connection:
            connection.execute("CREATE TABLE notes (text)")
        before = self.database.read_bytes()
        self.assertRaises(StoreError, self.disk.start)
        self.disk.store = None
        self.assertEqual(self.database.read_bytes(), before)

    def test_a_newer_version_s_data(self):
        self.change("UPDATE meta SET value = ? WHERE key = 'compatible'", VERSION + 1)
        self.assertIn("newer", str(self.assertRaises(StoreError, self.disk.start)))
        self.disk.store = None
        self.assertFalse(self.damaged.exists())


class AloneTests(DamageTests):
    fellows = ()

    def test_the_only_server_of_a_board(self):
        """Nobody else has the data, so it stays where it is."""
        self.change("UPDATE heads SET body = x'00'")
        self.assertIn("backup", str(self.assertRaises(StoreError, self.disk.start)))
        self.disk.store = None
        self.assertFalse(self.damaged.exists())
