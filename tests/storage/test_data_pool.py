import re
import socket
import subprocess
import sys
import threading
from contextlib import closing
from pathlib import Path

from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.store.errors import StoreError
from bulletin.storage import data_pool as pool_module
from bulletin.storage.data_pool import Vacancies, acquire_slot
from bulletin.storage.disk.directory_lock import DirectoryLock
from bulletin.storage.disk.filesystem import SYSTEM_FILES
from bulletin.storage.disk.server_directory import DATABASE_FILE
from bulletin.storage.sql.database import create, open_writer
from bulletin.storage.sql.tables import write_bootstrap
from tests.storage.system_calls import record_syncs
from tests.support.fake_server_core import bootstrap_document

CLAIM_AT_ONCE = """
import multiprocessing, pathlib, signal, sys
from bulletin.storage.data_pool import acquire_slot

fork = multiprocessing.get_context("fork")

def acquire():
    start.wait()
    names.put(acquire_slot(pathlib.Path(sys.argv[1])).name)
    signal.pause()

for _ in range(2):  # in the second round, all directories exist and are free again
    start, names = fork.Barrier(4), fork.Queue()
    processes = [fork.Process(target=acquire, daemon=True) for _ in range(4)]
    for process in processes:
        process.start()
    print(*sorted(names.get(timeout=60) for _ in processes), flush=True)
    for process in processes:
        process.kill()
        process.join()
"""
"""A program whose children acquire directories. The test's own process has threads, so it can't fork."""


class PoolTests(SynchronousTestCase):
    def setUp(self):
        self.pool = Path(self.mktemp())
        self.acquired = []
        self.addCleanup(lambda: [slot.release() for slot in self.acquired])

    def acquire(self):
        slot = acquire_slot(self.pool)
        self.acquired.append(slot)
        return slot

    def release_slots(self, *names):
        """Release these directories, as if their processes had exited."""
        for slot in [slot for slot in self.acquired if slot.name in names]:
            self.acquired.remove(slot)
            slot.release()

    def create_database(self, name, cluster=b"", voter=b"m" * 16):
        """Create the database of a cluster member or, without ``cluster``, of a server waiting to join."""
        path = self.pool / name / DATABASE_FILE
        create(path, b"m" * 16, name, SYSTEM_FILES)
        if cluster:
            with closing(open_writer(path)) as connection:
                write_bootstrap(connection, bootstrap_document(voter))

    def acquire_on(self, host):
        self.patch(socket, "gethostname", lambda: host)
        return self.acquire().name

    def start_five(self):
        """Acquire three voters and two learners, on the hosts a to e."""
        names = [self.acquire_on(host) for host in "abcde"]
        for name in names:
            self.create_database(name, b"c", voter=(b"m" if name in names[:3] else b"x") * 16)
        return names

    def take_over(self, vacancies, now):
        if (slot := vacancies.acquire_voter(now, 10, None)) is None:
            return None
        self.acquired.append(slot)
        return slot.name

    def test_restarted_containers_keep_their_servers_and_new_ones_take_the_voters(self):
        names = self.start_five()
        self.release_slots(*names)
        self.assertEqual([self.acquire_on(host) for host in "edcba"], names[::-1])
        self.release_slots(*names)
        self.assertCountEqual([self.acquire_on(host) for host in "xyz"], names[:3])

    def test_each_vacant_voter_is_taken_over_once_after_the_grace_period(self):
        self.start_five()
        self.release_slots("servidor-2", "servidor-3", "servidor-4")
        learners = [Vacancies(self.pool) for _ in range(3)]
        for now in (0, 9):
            self.assertEqual([self.take_over(each, now) for each in learners], [None] * 3)
        self.assertEqual([self.take_over(each, 10) for each in learners], ["servidor-2", "servidor-3", None])

    def test_stopping_or_restarting_voter_is_not_taken_over(self):
        self.start_five()
        self.acquired[0].mark_stopping()
        vacancies = Vacancies(self.pool)
        for now in (0, 20, 40):
            self.release_slots("servidor-2")
            self.assertIsNone(self.take_over(vacancies, now))
            self.acquire_on("b")

    def test_failed_or_damaged_voter_is_not_taken_over(self):
        self.start_five()
        self.acquired[0].mark_failed()
        (self.pool / "servidor-2" / DATABASE_FILE).write_bytes(b"x" * 4096)
        self.release_slots("servidor-1", "servidor-2")
        vacancies = Vacancies(self.pool)
        self.assertEqual([self.take_over(vacancies, now) for now in (0, 60)], [None, None])

    def test_each_process_gets_its_own_directory_and_name(self):
        slots = [self.acquire() for _ in range(3)]
        self.assertEqual([slot.name for slot in slots], ["servidor-1", "servidor-2", "servidor-3"])
        self.assertEqual([slot.directory for slot in slots], [self.pool / slot.name for slot in slots])
        self.assertTrue(all(slot.directory.is_dir() for slot in slots))

    def test_pool_and_its_parent_directory_are_synced(self):
        synced = record_syncs(self)
        self.acquire()
        pool = self.pool.absolute()
        self.assertEqual(synced[-2:], [pool.parent, pool])

    def test_released_directory_is_reused_before_a_new_one_is_created(self):
        for _ in range(3):
            self.acquire()
        self.release_slots("servidor-2")
        self.assertEqual(self.acquire().name, "servidor-2")
        self.assertEqual(self.acquire().name, "servidor-4")

    def test_directories_with_cluster_data_are_acquired_first_then_unjoined_databases_then_empty_ones(self):
        names = [self.acquire().name for _ in range(5)]
        self.release_slots(*names)
        self.create_database("servidor-2")
        self.create_database("servidor-4", cluster=b"k" * 16)
        self.create_database("servidor-5", cluster=b"k" * 16)
        self.assertEqual(
            [self.acquire().name for _ in names],
            ["servidor-4", "servidor-5", "servidor-2", "servidor-1", "servidor-3"],
        )

    def test_directory_with_a_corrupt_database_is_acquired_before_those_that_never_joined_a_cluster(self):
        names = [self.acquire().name for _ in range(4)]
        self.release_slots(*names)
        for name in names[1:3]:
            self.create_database(name, cluster=b"k" * 16)
        for name in names[1:3]:
            (self.pool / name / DATABASE_FILE).write_bytes(b"junk")
        self.create_database(names[3])
        self.assertEqual([self.acquire().name for _ in names], [names[1], names[2], names[3], names[0]])

    def test_voters_are_acquired_before_learners(self):
        self.release_slots(self.acquire().name, self.acquire().name)
        self.create_database("servidor-1", cluster=b"k" * 16, voter=b"o" * 16)
        self.create_database("servidor-2", cluster=b"k" * 16)
        self.assertEqual(self.acquire().name, "servidor-2")

    def test_directory_of_a_stopping_server_is_waited_for(self):
        stopping = acquire_slot(self.pool)
        stopping.mark_stopping()
        threading.Timer(0.2, stopping.release).start()
        self.assertEqual(self.acquire().name, stopping.name)

    def test_restarts_alternate_between_free_directories(self):
        names = [self.acquire().name for _ in range(3)]
        for name in names:
            self.create_database(name, cluster=b"k" * 16)
        self.release_slots("servidor-1", "servidor-2")
        seen = []
        for _ in range(4):  # one process acquires a directory, fails and is restarted
            seen.append(self.acquire().name)
            self.release_slots(seen[-1])
        self.assertEqual(seen, ["servidor-1", "servidor-2"] * 2)

    def test_unusable_directory_is_skipped_and_causes_an_error_only_if_no_other_directory_is_free(self):
        """The unusable file may be either lock file or the database. No new directory is created as a substitute."""
        for file in (
            "servidor-1/lock",
            "servidor-1.lock",
            f"servidor-1/{DATABASE_FILE}",
        ):
            self.pool = Path(self.mktemp())
            names = [self.acquire().name for _ in range(2)]
            for name in names:
                self.create_database(name, cluster=b"k" * 16)
            self.release_slots(*names)
            (self.pool / file).unlink(missing_ok=True)
            (self.pool / file).mkdir()
            self.assertIn("servidor-2", {self.acquire().name, *self.try_acquire()}, file)
            self.assertFalse((self.pool / "servidor-3").exists(), file)

    def try_acquire(self):
        """Acquire one more directory, and return a list with its name, or an empty list if it is unusable."""
        try:
            return [self.acquire().name]
        except StoreError as error:
            self.assertRegex(str(error), r"servidor-1|Is a directory")
            return []

    def test_regular_file_named_like_a_server_directory_is_skipped(self):
        self.pool.mkdir()
        (self.pool / "servidor-1").touch()
        self.assertEqual([self.acquire().name for _ in range(2)], ["servidor-2", "servidor-3"])

    def test_directory_locked_outside_the_pool_is_skipped(self):
        self.release_slots(self.acquire().name)
        lock = DirectoryLock(self.pool / "servidor-1")
        lock.acquire()
        self.addCleanup(lock.release)
        self.assertEqual(self.acquire().name, "servidor-2")

    def test_unrelated_entries_in_the_pool_are_ignored(self):
        self.pool.mkdir()
        for name in ("servidor-01", "servidor-0", "servidor-x", "alfa", "servidor-1.bak"):
            (self.pool / name).mkdir()
        (self.pool / "servidor-7").touch()
        self.assertEqual(self.acquire().name, "servidor-1")

    def test_error_for_an_unusable_pool_names_its_path(self):
        self.pool.touch()
        self.assertRaisesRegex(StoreError, re.escape(str(self.pool)), acquire_slot, self.pool)

    def test_error_for_a_full_pool_names_the_limit(self):
        self.patch(pool_module, "DIRECTORIES_MAX", 2)
        self.acquire(), self.acquire()
        self.assertRaisesRegex(StoreError, "All 2 ", acquire_slot, self.pool)

    def test_concurrent_processes_get_distinct_directories_and_release_them_when_killed(self):
        output = subprocess.check_output([sys.executable, "-c", CLAIM_AT_ONCE, self.pool], text=True)
        self.assertEqual(output.splitlines(), ["servidor-1 servidor-2 servidor-3 servidor-4"] * 2)
