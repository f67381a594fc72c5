"""Tests that a store on a failing disk stops, reports the error once, and acknowledges no uncertain write."""

import contextlib
import errno
import os
from fnmatch import fnmatch
from functools import partial
from random import Random

from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.board.model import StreamKind
from bulletin.core.board.reading.history import PageQuery
from bulletin.core.store.errors import StoreError, StoreFull
from tests.storage.harness import SimulatedHarness
from tests.support.simulated_disk.power_loss import everything, nothing, some

QUERY = PageQuery(StreamKind.CHANNEL, "geral", None, None, None, 50)


class FailingDiskTests(SynchronousTestCase):
    def setUp(self):
        self.fails = {}
        """Maps a path suffix and an operation to the errno that the operation fails with."""
        self.disk = SimulatedHarness()
        self.disk.disk.fault = self.fault
        self.core = self.disk.begin()
        self.post("antes")

    def fault(self, path, kind):
        for (suffix, operation), number in self.fails.items():
            if operation == kind and fnmatch(path, f"*{suffix}"):
                return OSError(number, os.strerror(number))
        return None

    def post(self, text):
        """Post a message, and return whether it was stored."""
        core = self.core
        commands = [core.login("ana"), core.channel("geral"), core.post("geral", text)]
        return self.disk.write(core.persist(commands), core.apply())

    def assert_fail_stop(self):
        """Assert that the store failed once and accepts no more writes, and that the log survives a restart."""
        (error,) = self.disk.failures
        self.assertIsInstance(error, StoreError)
        self.assertNotIsInstance(error, StoreFull)  # only startup can wait for free space
        self.assertIn(str(self.disk.directory), str(error))
        self.fails.clear()
        self.disk.store.write(self.core.apply(), 1, self.fail)
        self.disk.stop()
        opened = self.disk.start()
        self.assertEqual((opened.board.applied_state().applied, opened.raft_log.last), (2, 3))
        self.assertEqual([post.message for post in self.disk.page(QUERY).posts], ["antes"])
        self.disk.stop()

    def test_write_error_stops_the_store(self):
        self.fails["-wal", "write"] = errno.EIO
        self.assertFalse(self.post("x"))
        self.assert_fail_stop()

    def test_full_disk_stops_the_store(self):
        self.fails["-wal", "write"] = errno.ENOSPC
        self.assertFalse(self.post("x"))
        self.assert_fail_stop()

    def test_start_fails_on_a_full_disk_and_succeeds_once_space_is_free(self):
        self.disk.stop()
        self.disk.disk.capacity = self.disk.disk.used + 1
        self.assertIn("MiB", str(self.assertRaises(StoreFull, self.disk.start)))
        self.disk.disk.capacity = None
        self.disk.start()
        self.disk.stop()

    def test_writing_an_existing_post_again_fails(self):
        """A duplicate post indicates a bug elsewhere, so it must not overwrite the stored one."""
        core = self.core
        record = core.persist([core.post("geral", "de novo")])
        applied = core.apply()
        self.assertTrue(self.disk.write(record, applied))
        self.assertFalse(self.disk.write(None, applied))
        self.disk.stop()


class CreationTests(SynchronousTestCase):
    """An interrupted first start must leave nothing behind that breaks the next start."""

    def test_store_recovers_from_an_io_error_at_any_point_of_its_first_start(self):
        for last in range(self.count_operations()):
            disk = SimulatedHarness()
            disk.disk.fault = FailAfter(last)
            with contextlib.suppress(StoreError):
                disk.start()
                disk.stop()  # the last operations to fail belong to the final checkpoint
            self.assert_recovers(disk)

    def test_store_recovers_from_a_power_loss_at_any_point_of_its_first_start(self):
        for keep in (nothing, everything, some(Random(1)), some(Random(2))):
            for last in range(self.count_operations()):
                disk = SimulatedHarness()
                disk.stop_in_start(last, partial(disk.disk.cut_power, keep))
                with contextlib.suppress(StoreError):
                    disk.start()
                    disk.stop()
                self.assert_recovers(disk)

    def count_operations(self):
        """Return the number of modifying disk operations in a first start and stop."""
        disk = SimulatedHarness()
        disk.start()
        disk.stop()
        self.assertGreater(disk.disk.operations, 50)
        return disk.disk.operations

    def assert_recovers(self, disk):
        disk.disk.fault = lambda _path, _kind: None
        disk.failures.clear()
        disk.begin()
        disk.stop()
        self.assertEqual(disk.start().raft_log.last, 1)
        disk.stop()


class FailAfter:
    """Lets a number of modifying operations succeed, and fails all later ones."""

    def __init__(self, count):
        self.left = count

    def __call__(self, _path, kind):
        if kind == "read":
            return None
        self.left -= 1
        return OSError(errno.EIO, "Input/output error") if self.left < 0 else None
