import os
from pathlib import Path

from hypothesis import strategies as st
from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.log.membership import BootstrapDocument, Member
from bulletin.core.reference.registration import ReferenceRecord
from bulletin.core.store.errors import StoreBusy, StoreError
from bulletin.storage.reference_state import FILE_NAME, ReferenceStore
from tests.support.properties import given, settings

CLUSTER = bytes(range(16))
DOCUMENT = BootstrapDocument(CLUSTER, (Member(bytes(16), "a", "tcp://a:1", 1),)).encode()
RECORD = ReferenceRecord((("a", 1), ("servidor é", 2)), DOCUMENT, CLUSTER)


class RankStoreTests(SynchronousTestCase):
    def setUp(self):
        self.directory = Path(self.mktemp())
        self.path = self.directory / FILE_NAME

    def open(self):
        store = ReferenceStore(self.directory)
        record = store.open()
        self.addCleanup(store.close)
        return store, record

    def write_record(self):
        store, _ = self.open()
        store.write(RECORD)
        store.close()
        return self.path.read_bytes()

    def test_new_directory_has_an_empty_record(self):
        self.assertEqual(self.open()[1], ReferenceRecord())

    def test_written_record_is_read_back(self):
        self.write_record()
        self.assertEqual(self.open()[1], RECORD)

    def test_second_reference_store_on_the_same_directory_raises_store_busy(self):
        self.open()
        self.assertRaises(StoreBusy, ReferenceStore(self.directory).open)

    def test_failed_write_reports_the_system_error(self):
        store, _ = self.open()

        def fail(_):
            raise OSError(28, "No space left on device")

        self.patch(os, "fsync", fail)
        self.assertIn("No space left on device", str(self.assertRaises(StoreError, store.write, RECORD)))

    def test_partial_file_from_a_crash_is_ignored(self):
        self.write_record()
        (self.directory / (FILE_NAME + ".new")).write_bytes(b"half")
        store, record = self.open()
        self.assertEqual(record, RECORD)
        store.write(ReferenceRecord())
        store.close()
        self.assertEqual(self.open()[1], ReferenceRecord())

    def test_file_of_a_newer_version_is_refused(self):
        data = self.write_record()
        self.path.write_bytes(data.replace(b"ranks 1\n", b"ranks 12\n"))
        self.assertIn("newer version", str(self.assertRaises(StoreError, self.open)))

    def test_failed_open_releases_the_lock(self):
        self.directory.mkdir()
        self.path.write_bytes(b"junk")
        self.assertRaises(StoreError, self.open)
        self.path.unlink()
        self.open()

    def test_unreadable_file_is_reported(self):
        self.path.mkdir(parents=True)
        self.assertIn("cannot be read", str(self.assertRaises(StoreError, self.open)))

    def test_any_corruption_or_truncation_is_detected(self):
        intact = self.write_record()

        @settings(max_examples=150)
        @given(st.integers(0, len(intact) - 1), st.integers(1, 255), st.booleans())
        def damage(offset, flip, truncate):
            data = bytearray(intact)
            data[offset] ^= flip
            self.path.write_bytes(bytes(intact[:offset] if truncate else data))
            error = self.assertRaises(StoreError, ReferenceStore(self.directory).open)
            self.assertIn(str(self.path), str(error))

        damage()
        self.path.write_bytes(intact + b"x")
        self.assertIn(str(self.path), str(self.assertRaises(StoreError, self.open)))
