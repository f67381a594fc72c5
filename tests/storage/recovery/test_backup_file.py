"""Tests how a backup's file comes into being, and how much room it leaves on the disk."""

from pathlib import Path
from types import SimpleNamespace

from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.limits import MIB, SUCCESSOR_FREE_BYTES_MIN
from bulletin.core.server.admission.disk_space import ROOM_FOR_POSTS_BYTES
from bulletin.i18n import UserError
from bulletin.storage.disk.filesystem import SystemFiles
from bulletin.storage.offline.offline_errors import FREE_BYTES_MIN, require_free_space
from bulletin.storage.recovery import backup_room
from bulletin.storage.recovery.backup import atomic_backup_file
from bulletin.storage.recovery.backup_room import space_lacking_for_copies, space_to_leave
from tests.storage.system_calls import open_files, record_syncs


class DirectoryTestCase(SynchronousTestCase):
    def setUp(self):
        self.directory = Path(self.mktemp()).resolve()
        self.directory.mkdir()
        self.file = self.directory / "my board"


class AtomicBackupFileTests(DirectoryTestCase):
    def contents(self):
        self.assertEqual(open_files(self.directory), [])
        return {path.name: path.read_text() for path in self.directory.iterdir()}

    def test_backup_starts_afresh_and_is_synced_before_and_after_it_gets_its_name(self):
        synced = record_syncs(self)
        for suffix in ("", "-wal", "-shm", "-journal"):
            (self.directory / f"my board.part{suffix}").write_text("from a killed backup")
        with atomic_backup_file(self.file) as draft, draft.open("a") as file:
            file.write("whole")
        self.assertEqual((self.contents(), synced), ({"my board": "whole"}, [draft, self.directory]))

    def test_second_backup_to_the_same_name_is_refused_and_does_not_disturb_the_first(self):
        with atomic_backup_file(self.file) as draft:
            draft.write_text("first")
            error = self.assertRaises(UserError, atomic_backup_file(self.file).__enter__)
        self.assertEqual((error.values, self.contents()), ({"file": self.file}, {"my board": "first"}))

    def test_file_that_appears_meanwhile_is_not_overwritten(self):
        with self.assertRaises(UserError) as caught, atomic_backup_file(self.file) as draft:
            draft.with_name(draft.name + "-journal").touch()
            self.file.write_text("somebody's")
        self.assertEqual(caught.exception.values, {"file": self.file})
        self.assertEqual(self.contents(), {"my board": "somebody's"})


class RoomTests(DirectoryTestCase):
    def test_room_is_left_only_for_servers_that_share_the_backups_space(self):
        class Disk(SimpleNamespace):
            def stat(self):
                return self

        self.patch(SystemFiles, "free", lambda _, disk: disk.free)
        self.patch(backup_room, "recorded_address", lambda disk: disk.bucket)
        target, elsewhere = Disk(st_dev=1, free=900 * MIB), Disk(st_dev=2, free=800 * MIB, bucket=None)
        for device, free, bucket, room in (
            (1, 0, None, SUCCESSOR_FREE_BYTES_MIN),
            (1, 0, "s3://files", ROOM_FOR_POSTS_BYTES),
            (3, 900 * MIB + 4096, None, SUCCESSOR_FREE_BYTES_MIN),  # two datasets of one pool
            (3, 902 * MIB, None, FREE_BYTES_MIN),
        ):
            server = Disk(st_dev=device, free=free, bucket=bucket)
            self.assertEqual(space_to_leave(target, [elsewhere, server]), room)

    def test_each_copy_of_a_server_needs_room_for_its_tables_and_its_blobs(self):
        blob = self.directory / "files" / "ab" / "abcd"
        blob.parent.mkdir(parents=True)
        blob.write_bytes(bytes(30))
        self.file.write_bytes(bytes(100))
        self.patch(SystemFiles, "free", lambda *_: SUCCESSOR_FREE_BYTES_MIN + 200)
        self.assertEqual([space_lacking_for_copies(self.directory, copies) for copies in (1, 2)], [0, 60])

    def test_refusal_names_the_directory_and_the_space_to_free(self):
        self.patch(SystemFiles, "free", lambda *_: 200 * MIB)
        for reserve, values in (FREE_BYTES_MIN, {}), (100 * MIB, {"reserve": 100}):
            require_free_space(self.file, 200 * MIB - reserve, reserve)
            for excess, number in (1, 1), (3 * MIB, 3):
                size = 200 * MIB - reserve + excess
                error = self.assertRaises(UserError, require_free_space, self.file, size, reserve)
                self.assertEqual(error.values, {"directory": self.directory, "number": number, **values})
