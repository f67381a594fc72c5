"""A disk that fails: the store stops, says so once, and acknowledges nothing of which it does not know that it is there."""

import contextlib
import errno
import os
from fnmatch import fnmatch
from functools import partial
from random import Random

from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.board.history import PageQuery
from bulletin.core.board.outcome import StreamKind
from bulletin.core.store.interface import StoreError, StoreFull
from tests.storage.stores import SimulatedHarness
from tests.support.simulated_disk.keeping import everything, nothing, some

QUERY = PageQuery(StreamKind.CHANNEL, "geral", None, None, None, 50)


class FailingDiskTests(SynchronousTestCase):
    def setUp(self):
        self.fails = {}
        """(end of the path, operation) -> the system's error."""
        self.disk = SimulatedHarness()
        self.disk.disk.fault = self.fault
        self.scribe = self.disk.begin()
        self.post("antes")

    def fault(self, path, what):
        for (end, operation), number in self.fails.items():
            if operation == what and fnmatch(path, f"*{end}"):
                return OSError(number, os.strerror(number))
        return None

    def post(self, text):
        """Whether it was stored."""
        scribe = self.scribe
        commands = [scribe.login("ana"), scribe.channel("geral"), scribe.post("geral", text)]
        return self.disk.write(scribe.persist(commands), scribe.apply())

    def ends(self):
        """The store has failed: nothing is tried again, and the next start has what the log has."""
        (error,) = self.disk.failures
        self.assertIsInstance(error, StoreError)
        self.assertNotIsInstance(error, StoreFull)  # only a start waits for room
        self.assertIn(str(self.disk.directory), str(error))
        self.fails.clear()
        self.disk.store.write(self.scribe.apply(), 1, self.fail)
        self.disk.stop()
        opened = self.disk.start()
        self.assertEqual((opened.board.marks.applied, opened.journal.last), (2, 3))
        self.assertEqual([post.message for post in self.disk.page(QUERY).posts], ["antes"])
        self.disk.stop()

    def test_tables_that_cannot_be_written(self):
        self.fails["-wal", "write"] = errno.EIO
        self.assertFalse(self.post("x"))
        self.ends()

    def test_a_full_disk(self):
        self.fails["-wal", "write"] = errno.ENOSPC
        self.assertFalse(self.post("x"))
        self.ends()

    def test_a_start_waits_for_room(self):
        self.disk.stop()
        self.disk.disk.capacity = self.disk.disk.used + 1
        self.assertIn("MiB", str(self.assertRaises(StoreFull, self.disk.start)))
        self.disk.disk.capacity = None
        self.disk.start()
        self.disk.stop()

    def test_rows_that_contradict_the_tables(self):
        """A post that exists already: a defect somewhere, and not to be written over."""
        scribe = self.scribe
        record = scribe.persist([scribe.post("geral", "de novo")])
        applied = scribe.apply()
        self.assertTrue(self.disk.write(record, applied))
        self.assertFalse(self.disk.write(None, applied))
        self.disk.stop()


class CreationTests(SynchronousTestCase):
    """A start in a new directory that ends anywhere leaves nothing that the next one stumbles over."""

    def test_a_first_start_that_fails_anywhere(self):
        for last in range(self.operations()):
            disk = SimulatedHarness()
            disk.disk.fault = FailsFrom(last)
            with contextlib.suppress(StoreError):
                disk.start()
                disk.stop()  # what fails late is the fold at the end
            self.goes_on(disk)

    def test_a_first_start_in_which_the_power_fails_anywhere(self):
        for keep in (nothing, everything, some(Random(1)), some(Random(2))):
            for last in range(self.operations()):
                disk = SimulatedHarness()
                disk.stop_in_start(last, partial(disk.disk.cut, keep))
                with contextlib.suppress(StoreError):
                    disk.start()
                    disk.stop()
                self.goes_on(disk)

    def operations(self):
        """How many a first start has, and a stop."""
        disk = SimulatedHarness()
        disk.start()
        disk.stop()
        self.assertGreater(disk.disk.operations, 50)
        return disk.disk.operations

    def goes_on(self, disk):
        disk.disk.fault = lambda _path, _what: None
        disk.failures.clear()
        disk.begin()
        disk.stop()
        self.assertEqual(disk.start().journal.last, 1)
        disk.stop()


class FailsFrom:
    """Lets so many operations that change something happen, and no further one."""

    def __init__(self, count):
        self.left = count

    def __call__(self, _path, what):
        if what == "read":
            return None
        self.left -= 1
        return OSError(errno.EIO, "Input/output error") if self.left < 0 else None
