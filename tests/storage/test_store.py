"""The store on a disk as a whole: batches, processes that are killed, directories that others use."""

import stat
import time
from contextlib import closing
from random import Random

import apsw
from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.limits import MIB
from bulletin.core.store.interface import StoreBusy, StoreError
from bulletin.storage import store
from bulletin.storage.database import check_structure, open_writer
from tests.storage.stores import SqliteHarness

TABLES = (
    "streams",
    "heads",
    "posts",
    "conversations",
    "operations",
    "sessions",
)


class DeletedTests(SynchronousTestCase):
    def test_no_deleted_text_stays_in_the_database(self):
        disk = SqliteHarness.hasty(self)
        scribe = disk.begin()
        texts = [f"{number:03}-segredo " * length for number, length in enumerate((1, 300, 4000))]
        commands = [scribe.channel("geral"), *(scribe.post("geral", text) for text in texts)]
        disk.write(scribe.persist(commands), scribe.apply())
        disk.write(scribe.persist([scribe.amend("geral", 1, "outro")]), scribe.apply())
        disk.stop()
        path = disk.directory / "board.sqlite"
        self.assertEqual(
            [f"{number:03}-segredo".encode() in path.read_bytes() for number in range(3)], [False, True, True]
        )
        disk.start()
        disk.write(scribe.persist([scribe.amend("geral", seq, "") for seq in (1, 2, 3)]), scribe.apply())
        disk.stop()
        self.assertNotIn(b"-segredo", path.read_bytes())

    def test_it_goes_from_the_write_ahead_log_while_the_server_runs(self):
        self.patch(store, "ERASE_SECONDS", 0.05)
        disk = SqliteHarness.hasty(self)
        scribe = disk.begin()
        for commands in (
            [scribe.channel("geral"), scribe.post("geral", "segredo 1"), scribe.post("geral", "segredo 2")],
            [scribe.amend("geral", 2, "")],
            [scribe.remove("geral", 1)],
        ):
            disk.write(scribe.persist(commands), scribe.apply())
        paths = [disk.directory / "board.sqlite", disk.directory / "board.sqlite-wal"]
        end = time.monotonic() + 10
        while any(b"segredo" in path.read_bytes() for path in paths):
            self.assertLess(time.monotonic(), end)
            time.sleep(0.01)
        disk.stop()

    def test_removed_posts_take_no_room(self):
        disk = SqliteHarness.hasty(self)
        disk.window = disk.tuning["window"] = 1000
        scribe = disk.begin()
        disk.write(scribe.persist([scribe.login("ana"), scribe.channel("geral")]), scribe.apply())
        sizes = []
        for number in range(1, 7):
            for _ in range(10):
                disk.write(
                    scribe.persist([scribe.post("geral", "x" * 100) for _ in range(100)]), scribe.apply()
                )
            disk.write(scribe.persist([scribe.remove("geral", number * 1000 - 10)]), scribe.apply())
            disk.stop()
            sizes.append((disk.directory / "board.sqlite").stat().st_size)
            disk.start()
        self.assertLess(sizes[-1], 1.3 * sizes[0])
        disk.stop()


class InUseTests(SynchronousTestCase):
    def test_somebody_who_looks_into_the_database_in_a_transaction(self):
        disk = SqliteHarness.hasty(self)
        disk.begin()
        disk.stop()
        with closing(apsw.Connection(str(disk.directory / "board.sqlite"))) as shell:
            shell.execute("BEGIN IMMEDIATE")
            self.assertIn(str(disk.directory), str(self.assertRaises(StoreBusy, disk.start)))
        disk.start()
        disk.stop()

    def test_somebody_who_only_reads_keeps_no_server_from_its_start(self):
        disk = SqliteHarness.hasty(self)
        disk.begin()
        with closing(apsw.Connection(str(disk.directory / "board.sqlite"))) as shell:
            self.assertTrue(shell.execute("BEGIN; SELECT count(*) FROM sqlite_schema").get)
            disk.stop()
            disk.start()
            disk.stop()


class BatchingTests(SynchronousTestCase):
    """The same log, applied by other steps and stored by other batches, gives the same tables."""

    def dump(self, directory):
        connection = open_writer(directory / "board.sqlite")
        check_structure(connection)
        dump = {
            table: connection.execute(f"SELECT * FROM {table} ORDER BY 1, 2, 3").fetchall()
            if table == "conversations"
            else connection.execute(f"SELECT * FROM {table} ORDER BY 1").fetchall()
            for table in TABLES
        }
        dump["marks"] = connection.execute("SELECT body FROM state WHERE key = 'board'").fetchall()
        self.assertEqual(connection.pragma("integrity_check"), "ok")
        connection.close()
        return dump

    def run_with(self, seed):
        disk = SqliteHarness.hasty(self)
        disk.window = disk.tuning["window"] = 30
        scribe = disk.begin()
        random = Random(seed)
        done = []
        writes = 0
        for number in range(60):
            commands = [
                scribe.post("geral", f"texto {number}", id_=f"{number % 20:x}:{number}"),
                scribe.post("b", f"texto {number}", user="rui"),
                scribe.send("ana", f"olá {number}", user="rui"),
                scribe.send("rui", f"olé {number}", user="ana"),
            ][: 1 + number % 4]
            if number == 0:
                commands = [
                    scribe.login("ana"),
                    scribe.login("rui"),
                    scribe.channel("geral"),
                    scribe.channel("b"),
                ]
            scribe.persist(commands)
            if random.randrange(4):
                writes += 1
                disk.store.write(scribe.apply(), 1, lambda: done.append(1))
            if random.randrange(3) == 0:
                disk.loop.run(lambda writes=writes: len(done) >= writes)
        scribe.persist(body=b"")
        self.assertIsNotNone(disk.ask(disk.store.write, scribe.apply(), 1))
        disk.stop()
        self.assertEqual(disk.failures, [])
        return self.dump(disk.directory)

    def test_the_same_tables(self):
        first = self.run_with(1)
        self.assertEqual(len(first["operations"]), 2)
        self.assertEqual(len(first["sessions"]), 1)
        for seed in (2, 3):
            self.assertEqual(self.run_with(seed), first)


class FoldingTests(SynchronousTestCase):
    def test_the_write_ahead_log_does_not_grow_for_ever(self):
        disk = SqliteHarness.hasty(self)
        scribe = disk.begin()
        wal = disk.directory / "board.sqlite-wal"
        sizes = []
        for _ in range(250):
            commands = [scribe.channel("geral"), scribe.post("geral", "x" * 60_000)]
            disk.write(scribe.persist(commands), scribe.apply())
            sizes.append(wal.stat().st_size)
        disk.stop()
        self.assertLess(max(sizes), 8 * MIB)
        self.assertEqual(wal.stat().st_size, 0)

    def test_a_start_goes_on_with_the_same_file(self):
        """Somebody's shell may have it open, and would fold an old one into the database when it closes."""
        disk = SqliteHarness.hasty(self)
        disk.begin()
        disk.stop()
        wal = disk.directory / "board.sqlite-wal"
        with closing(apsw.Connection(str(disk.directory / "board.sqlite"))) as shell:
            shell.config(apsw.SQLITE_DBCONFIG_NO_CKPT_ON_CLOSE, 1)
            shell.execute(
                "CREATE TABLE of_somebody (x); DROP TABLE of_somebody"
            )  # so that there is something in it
            before = wal.stat()
            self.assertGreater(before.st_size, 0)
            disk.start()
            self.assertEqual(wal.stat().st_ino, before.st_ino)
            disk.stop()


class OptionsTests(SynchronousTestCase):
    """What RAFT's storage rests on is really turned on."""

    def test_the_writer(self):
        disk = SqliteHarness(self)
        disk.start()
        disk.stop()
        connection = open_writer(disk.directory / "board.sqlite")
        self.addCleanup(connection.close)
        for pragma, value in (
            ("journal_mode", "wal"),
            ("synchronous", 1),
            ("journal_size_limit", 16 * MIB),
            ("mmap_size", 0),
            ("busy_timeout", 0),
        ):
            self.assertEqual(connection.pragma(pragma), value, pragma)
        self.assertEqual(connection.config(apsw.SQLITE_DBCONFIG_NO_CKPT_ON_CLOSE, -1), 1)

    def test_the_library_has_no_bug_that_corrupts(self):
        """Before SQLite 3.51.3 a reset of the write-ahead log could corrupt it."""
        self.assertGreaterEqual(tuple(map(int, apsw.sqlite_lib_version().split("."))), (3, 51, 3))

    def test_nobody_else_reads_the_files(self):
        disk = SqliteHarness(self)
        disk.start()
        disk.stop()
        self.assertEqual(
            sorted(path.name for path in disk.directory.iterdir()),
            [
                "board.sqlite",
                "board.sqlite-shm",
                "board.sqlite-wal",
                "lock",
            ],
        )
        modes = {path.name: oct(stat.S_IMODE(path.stat().st_mode)) for path in disk.directory.iterdir()}
        self.assertEqual(modes, dict.fromkeys(modes, "0o600"))


class MovingTests(SynchronousTestCase):
    """Etcd is to have the log from now on."""

    def test_posts_that_only_the_log_has(self):
        """They would be lost, so the server does not start."""
        harness = SqliteHarness(self)
        scribe = harness.begin()
        harness.write(scribe.persist([scribe.channel("geral")]), scribe.apply())
        harness.stop()
        harness.has_journal = False
        self.assertIsNone(harness.start().journal)
        harness.stop()
        harness.has_journal = True
        harness.start()
        harness.write(scribe.persist([scribe.post("geral", "x")]))
        harness.stop()
        harness.has_journal = False
        with self.assertRaisesRegex(StoreError, "make a backup"):
            harness.start()
