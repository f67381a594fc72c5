"""A directory that is removed or replaced under a running server."""

import shutil
from pathlib import Path

from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.store.interface import StoreError, StoreFull
from bulletin.storage import store
from bulletin.storage.server_directory import DATABASE
from tests.storage.stores import SqliteHarness


class LostDirectoryTests(SynchronousTestCase):
    def setUp(self):
        self.disk = SqliteHarness.hasty(self)
        self.patch(store, "LOOK_SECONDS", 0.01)
        self.disk.begin()
        self.addCleanup(self.disk.stop)

    def notices(self):
        self.disk.loop.run(lambda: self.disk.failures)
        (error,) = self.disk.failures
        self.assertIsInstance(error, StoreError)
        self.assertNotIsInstance(error, StoreFull)  # it would wait for room
        self.assertIn(str(self.disk.directory), str(error))

    def contents(self, directory):
        return {path.name: path.read_bytes() for path in directory.iterdir()}

    def test_removed(self):
        shutil.rmtree(self.disk.directory)
        self.notices()

    def test_moved_away(self):
        self.disk.directory.rename(self.mktemp())
        self.notices()

    def test_replaced_by_a_copy(self):
        """The copy stays as it is: another server may use it."""
        copy = Path(self.mktemp())
        shutil.copytree(self.disk.directory, copy)
        before = self.contents(copy)
        self.disk.directory.rename(self.mktemp())
        copy.rename(self.disk.directory)
        self.notices()
        self.disk.stop()
        self.assertEqual(self.contents(self.disk.directory), before)
        self.disk.start()

    def test_a_file_in_the_place_of_its_folder(self):
        shutil.rmtree(self.disk.directory)
        self.disk.directory.write_text("no folder")
        self.notices()

    def test_its_database_removed(self):
        (self.disk.directory / DATABASE).unlink()
        self.notices()
