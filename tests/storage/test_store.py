"""Tests the SQLite store: erasure, batching, checkpoints, settings, and other programs that open its database."""

import stat
import time
from contextlib import closing
from random import Random

import apsw
from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.limits import MIB
from bulletin.core.log.membership import Membership
from bulletin.core.store.errors import StoreBusy, StoreError
from bulletin.storage import store
from bulletin.storage.sql.database import check_structure, open_writer
from tests.storage.harness import SqliteHarness

TABLES = (
    "streams",
    "heads",
    "posts",
    "conversations",
    "operations",
    "sessions",
)


class ErasureTests(SynchronousTestCase):
    def test_no_deleted_text_stays_in_the_database(self):
        disk = SqliteHarness.unsynced(self)
        core = disk.begin()
        texts = [f"{number:03}-segredo " * length for number, length in enumerate((1, 300, 4000))]
        commands = [core.channel("geral"), *(core.post("geral", text) for text in texts)]
        disk.write(core.persist(commands), core.apply())
        disk.write(core.persist([core.edit("geral", 1, "outro")]), core.apply())
        disk.stop()
        path = disk.directory / "board.sqlite"
        self.assertEqual(
            [f"{number:03}-segredo".encode() in path.read_bytes() for number in range(3)], [False, True, True]
        )
        disk.start()
        disk.write(core.persist([core.edit("geral", seq, "") for seq in (1, 2, 3)]), core.apply())
        disk.stop()
        self.assertNotIn(b"-segredo", path.read_bytes())

    def test_deleted_text_is_purged_from_the_wal_while_the_server_runs(self):
        self.patch(store, "ERASE_DELAY_SECONDS", 0.05)
        disk = SqliteHarness.unsynced(self)
        core = disk.begin()
        for commands in (
            [core.channel("geral"), core.post("geral", "segredo 1"), core.post("geral", "segredo 2")],
            [core.edit("geral", 2, "")],
            [core.remove("geral", 1)],
        ):
            disk.write(core.persist(commands), core.apply())
        paths = [disk.directory / "board.sqlite", disk.directory / "board.sqlite-wal"]
        deadline = time.monotonic() + 10
        while any(b"segredo" in path.read_bytes() for path in paths):
            self.assertLess(time.monotonic(), deadline)
            time.sleep(0.01)
        disk.stop()

    def test_space_of_removed_posts_is_reused(self):
        disk = SqliteHarness.unsynced(self)
        disk.window = disk.tuning["window"] = 1000
        core = disk.begin()
        disk.write(core.persist([core.login("ana"), core.channel("geral")]), core.apply())
        sizes = []
        for number in range(1, 7):
            for _ in range(10):
                disk.write(core.persist([core.post("geral", "x" * 100) for _ in range(100)]), core.apply())
            disk.write(core.persist([core.remove("geral", number * 1000 - 10)]), core.apply())
            disk.stop()
            sizes.append((disk.directory / "board.sqlite").stat().st_size)
            disk.start()
        self.assertLess(sizes[-1], 1.3 * sizes[0])
        disk.stop()


class InUseTests(SynchronousTestCase):
    def test_start_fails_while_another_program_holds_a_write_transaction(self):
        disk = SqliteHarness.unsynced(self)
        disk.begin()
        disk.stop()
        with closing(apsw.Connection(str(disk.directory / "board.sqlite"))) as shell:
            shell.execute("BEGIN IMMEDIATE")
            self.assertIn(str(disk.directory), str(self.assertRaises(StoreBusy, disk.start)))
        disk.start()
        disk.stop()

    def test_start_succeeds_while_another_program_reads_the_database(self):
        disk = SqliteHarness.unsynced(self)
        disk.begin()
        with closing(apsw.Connection(str(disk.directory / "board.sqlite"))) as shell:
            self.assertTrue(shell.execute("BEGIN; SELECT count(*) FROM sqlite_schema").get)
            disk.stop()
            disk.start()
            disk.stop()


class BatchingTests(SynchronousTestCase):
    """The same log must produce the same tables, however its entries are batched."""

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
        disk = SqliteHarness.unsynced(self)
        disk.window = disk.tuning["window"] = 30
        core = disk.begin()
        random = Random(seed)
        done = []
        writes = 0
        for number in range(60):
            commands = [
                core.post("geral", f"texto {number}", id_=f"{number % 20:x}:{number}"),
                core.post("b", f"texto {number}", user="rui"),
                core.send("ana", f"olá {number}", user="rui"),
                core.send("rui", f"olé {number}", user="ana"),
            ][: 1 + number % 4]
            if number == 0:
                commands = [
                    core.login("ana"),
                    core.login("rui"),
                    core.channel("geral"),
                    core.channel("b"),
                ]
            core.persist(commands)
            if random.randrange(4):
                writes += 1
                disk.store.write(core.apply(), 1, lambda: done.append(1))
            if random.randrange(3) == 0:
                disk.loop.run(lambda writes=writes: len(done) >= writes)
        core.persist(body=b"")
        self.assertIsNotNone(disk.call(disk.store.write, core.apply(), 1))
        disk.stop()
        self.assertEqual(disk.failures, [])
        return self.dump(disk.directory)

    def test_database_contents_are_the_same_however_the_writes_are_batched(self):
        first = self.run_with(1)
        self.assertEqual(len(first["operations"]), 2)
        self.assertEqual(len(first["sessions"]), 1)
        for seed in (2, 3):
            self.assertEqual(self.run_with(seed), first)


class CheckpointTests(SynchronousTestCase):
    def test_write_ahead_log_stays_bounded(self):
        disk = SqliteHarness.unsynced(self)
        core = disk.begin()
        wal = disk.directory / "board.sqlite-wal"
        sizes = []
        for _ in range(250):
            commands = [core.channel("geral"), core.post("geral", "x" * 60_000)]
            disk.write(core.persist(commands), core.apply())
            sizes.append(wal.stat().st_size)
        disk.stop()
        self.assertLess(max(sizes), 8 * MIB)
        self.assertEqual(wal.stat().st_size, 0)

    def test_start_reuses_the_existing_wal_file(self):
        """An SQLite shell may have the file open, and would checkpoint an outdated one into the database on exit."""
        disk = SqliteHarness.unsynced(self)
        disk.begin()
        disk.stop()
        wal = disk.directory / "board.sqlite-wal"
        with closing(apsw.Connection(str(disk.directory / "board.sqlite"))) as shell:
            shell.config(apsw.SQLITE_DBCONFIG_NO_CKPT_ON_CLOSE, 1)
            shell.execute(
                "CREATE TABLE of_somebody (x); DROP TABLE of_somebody"
            )  # makes the write-ahead log non-empty
            before = wal.stat()
            self.assertGreater(before.st_size, 0)
            disk.start()
            self.assertEqual(wal.stat().st_ino, before.st_ino)
            disk.stop()


class OptionsTests(SynchronousTestCase):
    """The SQLite settings that durability depends on must be in effect."""

    def test_writer_connection_has_the_expected_pragmas(self):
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

    def test_sqlite_version_includes_the_wal_reset_fix(self):
        """Before SQLite 3.51.3, a reset of the write-ahead log could corrupt the database."""
        self.assertGreaterEqual(tuple(map(int, apsw.sqlite_lib_version().split("."))), (3, 51, 3))

    def test_data_files_are_readable_only_by_their_owner(self):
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


class SwitchToEtcdTests(SynchronousTestCase):
    def test_switch_to_etcd_is_refused_while_the_log_has_unapplied_posts(self):
        """The posts would be lost, so the server does not start."""
        harness = SqliteHarness(self)
        core = harness.begin()
        harness.write(core.persist([core.channel("geral")]), core.apply())
        harness.stop()
        harness.has_raft_log = False
        self.assertIsNone(harness.start().raft_log)
        harness.stop()
        harness.has_raft_log = True
        harness.start()
        harness.write(core.persist([core.post("geral", "x")]))
        harness.stop()
        harness.has_raft_log = False
        with self.assertRaisesRegex(StoreError, "make a backup"):
            harness.start()

    def test_start_without_etcd_is_refused_and_leaves_the_data_of_an_etcd_board_alone(self):
        harness = SqliteHarness.unsynced(self)
        harness.has_raft_log = False
        core = harness.begin()
        core.persist([core.channel("geral")])
        core.board.store_membership(Membership(()).encode())
        harness.call(harness.store.write, core.apply(), core.term)
        harness.stop()
        harness.has_raft_log = True
        with self.assertRaisesRegex(StoreError, "--log"):
            harness.start()
        harness.has_raft_log = False
        self.assertEqual(harness.start().board.applied_state().applied, core.last_index)
