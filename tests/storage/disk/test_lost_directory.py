"""Tests that a running store fails when its directory is removed or replaced."""

import shutil
from pathlib import Path

from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.store.errors import StoreError, StoreFull
from bulletin.storage import store
from bulletin.storage.disk.server_directory import DATABASE_FILE
from tests.storage.harness import SqliteHarness


class LostDirectoryTests(SynchronousTestCase):
    def setUp(self):
        self.disk = SqliteHarness.unsynced(self)
        self.patch(store, "CHECK_INTERVAL_SECONDS", 0.01)
        self.disk.begin()
        self.addCleanup(self.disk.stop)

    def assert_store_fails(self):
        self.disk.loop.run(lambda: self.disk.failures)
        (error,) = self.disk.failures
        self.assertIsInstance(error, StoreError)
        self.assertNotIsInstance(error, StoreFull)  # StoreFull would make the server wait for free space
        self.assertIn(str(self.disk.directory), str(error))

    def contents(self, directory):
        return {path.name: path.read_bytes() for path in directory.iterdir()}

    def test_store_fails_when_its_directory_is_removed(self):
        shutil.rmtree(self.disk.directory)
        self.assert_store_fails()

    def test_store_fails_when_its_directory_is_moved(self):
        self.disk.directory.rename(self.mktemp())
        self.assert_store_fails()

    def test_store_fails_when_its_directory_is_replaced_by_a_copy(self):
        """The copy must stay unchanged, because another server may be using it."""
        copy = Path(self.mktemp())
        shutil.copytree(self.disk.directory, copy)
        before = self.contents(copy)
        self.disk.directory.rename(self.mktemp())
        copy.rename(self.disk.directory)
        self.assert_store_fails()
        self.disk.stop()
        self.assertEqual(self.contents(self.disk.directory), before)
        self.disk.start()

    def test_store_fails_when_its_directory_is_replaced_by_a_file(self):
        shutil.rmtree(self.disk.directory)
        self.disk.directory.write_text("no folder")
        self.assert_store_fails()

    def test_store_fails_when_its_database_is_removed(self):
        (self.disk.directory / DATABASE_FILE).unlink()
        self.assert_store_fails()
