"""Tests the real SQLite on a simulated disk."""

from pathlib import Path
from random import Random

import apsw
from twisted.trial.unittest import SynchronousTestCase

from tests.support.simulated_disk.disk import SimulatedDisk
from tests.support.simulated_disk.power_loss import any_of
from tests.support.simulated_disk.vfs import seed_sqlite

DIRECTORY = Path("/db")
DATABASE = str(DIRECTORY / "x.sqlite")


class VfsTestCase(SynchronousTestCase):
    def setUp(self):
        self.disk = SimulatedDisk(Random(1))
        self.mount = self.disk.mount()
        self.mount.lock(DIRECTORY).acquire()
        self.mount.sync(Path("/"))
        self.connection = self.open(self.mount, apsw.SQLITE_OPEN_READWRITE | apsw.SQLITE_OPEN_CREATE)
        self.connection.pragma("journal_mode", "wal")
        self.connection.execute("CREATE TABLE t (x)")
        self.mount.sync(DIRECTORY)

    def open(self, mount, flags=apsw.SQLITE_OPEN_READWRITE):
        connection = apsw.Connection(DATABASE, flags=flags, vfs=mount.vfs)
        connection.config(apsw.SQLITE_DBCONFIG_NO_CKPT_ON_CLOSE, 1)
        connection.pragma("synchronous", "full")
        connection.pragma("wal_autocheckpoint", 0)
        self.addCleanup(connection.close)
        return connection

    def put(self, *values):
        for value in values:
            self.connection.execute("INSERT INTO t VALUES (?)", (value,))

    def rows(self, connection):
        return [row[0] for row in connection.execute("SELECT x FROM t ORDER BY x")]


class VfsTests(VfsTestCase):
    def test_reader_sees_the_commits_of_another_connection(self):
        reader = self.open(self.mount, apsw.SQLITE_OPEN_READONLY)
        self.put(1, 2)
        self.assertEqual(self.rows(reader), [1, 2])
        self.connection.wal_checkpoint(mode=apsw.SQLITE_CHECKPOINT_TRUNCATE)
        self.put(3)
        self.assertEqual(self.rows(reader), [1, 2, 3])
        self.assertRaises(apsw.ReadOnlyError, reader.execute, "INSERT INTO t VALUES (4)")

    def test_synced_commits_survive_any_power_loss(self):
        self.put(*range(30))
        self.connection.wal_checkpoint(mode=apsw.SQLITE_CHECKPOINT_PASSIVE)
        self.put(*range(30, 40))
        self.connection.pragma("synchronous", "normal")
        self.put(40)
        outcomes = set()
        for seed in range(40):
            image = self.disk.image(any_of(Random(seed)))
            rows = self.rows(self.open(image.mount()))
            self.assertEqual(rows[:40], list(range(40)))
            outcomes.add(len(rows))
        self.assertEqual(outcomes, {40, 41})

    def test_interrupted_transaction_is_rolled_back_from_the_journal(self):
        """A rollback journal's directory entry is synced with its content, but its removal only with ``extra``."""
        self.connection.pragma("journal_mode", "delete")
        self.connection.pragma("synchronous", "extra")
        self.put(*range(200))
        self.disk.stop_after(3, self.disk.cut_power)
        self.assertRaises(apsw.IOError, self.connection.execute, "UPDATE t SET x = x + 1000")
        self.assertEqual(self.rows(self.open(self.disk.mount())), list(range(200)))

    def test_full_disk_raises_full_error(self):
        self.disk.capacity = sum(map(len, self.disk.files().values())) + 5000
        self.assertRaises(apsw.FullError, self.put, *[bytes(4000)] * 3)

    def test_same_seed_produces_the_same_wal(self):
        outcomes = []
        for seed in (1, 1, 2):
            seed_sqlite(Random(seed))
            self.setUp()
            self.put(*range(5))
            outcomes.append(self.disk.files())
        self.assertEqual(outcomes[0], outcomes[1])
        self.assertNotEqual(outcomes[0], outcomes[2])
        self.assertEqual(apsw.vfs_names()[0], "unix")
