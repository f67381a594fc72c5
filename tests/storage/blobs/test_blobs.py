"""Tests of blobs on disk, and of moving the files of older formats out of the database."""

import errno
import os
import shutil
from base64 import b64encode
from contextlib import closing
from pathlib import Path
from random import Random

import apsw
import attrs
from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.board.content.attachments import blob_hash, file_stream_name, referenced_hash, split_pieces
from bulletin.core.board.handlers.uploads import UploadPiece
from bulletin.core.board.model import StreamKind
from bulletin.core.board.reading.history import PageQuery
from bulletin.core.limits import PIECE_BYTES
from bulletin.core.store.blobs import FIRST_HASH, LAST_HASH, BlobsUnavailable, NoRoomForBlobs
from bulletin.core.store.errors import StoreFull
from bulletin.i18n import UserError
from bulletin.storage.blobs.blob_directory import BlobDirectory, prevent_removal
from bulletin.storage.recovery.backup import back_up
from bulletin.storage.recovery.restore import find_missing_files, restore
from bulletin.storage.sql import inline_pieces
from bulletin.storage.sql.database import BACKUP_APPLICATION_ID
from bulletin.storage.sql.tables import verify_tables
from tests.equipment.linearizability.command_kinds import CommandKind
from tests.storage.harness import SimulatedHarness, SqliteHarness, ignore_progress
from tests.storage.system_calls import failing, open_files, record_syncs
from tests.support.simulated_disk.power_loss import everything, nothing, some
from tests.support.unsynced_files import UnsyncedFiles

FILE = "ab" * 16
DATA = Random(2).randbytes(3 * PIECE_BYTES + 5)
BLOBS = {blob_hash(data): data for data in (b"", b"one", b"two")}


def old_upload(core, data):
    """Return the commands by which storage format 10 logged an upload."""
    return [
        attrs.evolve(
            core.post(FILE, b64encode(piece).decode()),
            kind=CommandKind.UPLOAD,
            payload=UploadPiece(number, len(data)).pack(),
        )
        for number, piece in enumerate(split_pieces(data), 1)
    ]


def read_file(disk):
    """Return the file's contents, as a running store has them."""
    page = disk.page(PageQuery(StreamKind.FILE, file_stream_name(FILE), None, 0, None, 50))
    hashes = [referenced_hash(post.message) for post in page.posts]
    found = disk.call(disk.store.blobs.run, lambda blobs: blobs.get(hashes))
    return b"".join(found[hash_] for hash_ in hashes)


def make_old(case, disk, data=DATA):
    """Leave a stopped server with a file in its tables, as storage format 10 had it."""
    core = disk.begin()
    patch = case.patch(inline_pieces, "move_inline_pieces", lambda *_: None)
    disk.write(core.persist(old_upload(core, data)), core.apply())
    patch.restore()
    disk.store._connection.execute(  # no other connection reaches a simulated disk
        "DROP TABLE pieces; UPDATE meta SET value = 10 WHERE key = 'compatible'; PRAGMA user_version = 10"
    )
    disk.stop()
    return disk


class BlobDirectoryTests(SynchronousTestCase):
    def setUp(self):
        self.server = Path(self.mktemp())
        self.server.mkdir()
        self.blobs = BlobDirectory(self.server / "files", UnsyncedFiles())
        self.blobs.put(BLOBS)

    def test_damaged_blob_is_not_returned_until_it_is_stored_again(self):
        damaged = blob_hash(b"one")
        self.blobs.path_of(damaged).write_bytes(b"uno")
        self.assertEqual(self.blobs.keep(list(BLOBS)), BLOBS.keys() - {damaged})
        self.blobs.put(BLOBS)
        self.assertEqual(self.blobs.get(list(BLOBS)), BLOBS)

    def test_listing_has_the_blobs_in_its_range_and_ignores_other_files(self):
        first, second, third = sorted(BLOBS)
        self.blobs.path_of(first).with_name("notes.txt").touch()
        self.assertEqual(self.blobs.between(FIRST_HASH, second), {first, second})
        self.assertEqual(self.blobs.between(second, LAST_HASH), {third})

    def test_nothing_is_removed_during_a_backup(self):
        with prevent_removal(self.server):
            self.assertRaises(BlobsUnavailable, self.blobs.remove, list(BLOBS))
            self.assertEqual(self.blobs.present(list(BLOBS)), BLOBS.keys())
        self.blobs.remove(list(BLOBS))
        self.assertEqual(self.blobs.present(list(BLOBS)), set())

    def test_new_blob_is_refused_if_it_would_use_the_reserve(self):
        files = UnsyncedFiles()
        files.free = {self.server: 103}.get
        blobs = BlobDirectory(self.blobs.path, files, reserve=100)
        self.assertRaises(NoRoomForBlobs, blobs.put, {blob_hash(b"four"): b"four"})
        blobs.put(BLOBS | {blob_hash(b"new"): b"new"})
        files.free = {self.server: 0}.get
        blobs.put(BLOBS)

    def test_write_that_fills_the_disk_leaves_no_draft_and_other_errors_are_raised(self):
        new = {blob_hash(data): data for data in (b"a", b"b")}
        for number, kind in (errno.ENOSPC, NoRoomForBlobs), (errno.EIO, OSError):
            self.patch(os, "pwrite", failing(number))
            self.assertRaises(kind, self.blobs.put, new)
            self.assertIs(any(self.blobs.path.glob("*.new")), kind is OSError)
        self.blobs.remove_drafts()
        self.assertEqual(([*self.blobs.path.glob("*.new")], open_files(self.server)), ([], []))
        self.assertEqual((self.blobs.get([*new, *BLOBS]), self.blobs.size()), (BLOBS, 6))

    def test_lack_of_descriptors_is_not_taken_for_missing_blobs(self):
        self.patch(os, "open", failing(errno.EMFILE))
        self.assertRaises(OSError, self.blobs.get, list(BLOBS))

    def test_folders_are_synced_for_blobs_that_are_kept_or_stored_again_after_their_deletion(self):
        blobs, hash_ = BlobDirectory(self.blobs.path.resolve()), blob_hash(b"one")
        synced, folders = record_syncs(self), [blobs.path, blobs.path.parent]
        for expected in folders, []:
            self.assertEqual(blobs.keep([hash_]), {hash_})
            self.assertEqual(synced, [*expected, blobs.path_of(hash_).parent])
            synced.clear()
        shutil.rmtree(blobs.path)
        blobs.put({hash_: b"one"})
        self.assertEqual((synced[:2], len(synced), blobs.get([hash_])), (folders, 4, {hash_: b"one"}))

    def test_stored_blobs_survive_a_power_loss(self):
        disk = SimulatedHarness()
        disk.begin()
        disk.call(disk.store.blobs.run, lambda blobs: blobs.put(BLOBS) or True)
        after = SimulatedHarness(disk.disk.image(nothing))
        after.start()
        self.assertEqual(after.call(after.store.blobs.run, lambda blobs: blobs.get(list(BLOBS))), BLOBS)


class MigrationTests(SynchronousTestCase):
    def test_files_leave_the_database_which_shrinks_and_still_verifies(self):
        disk = make_old(self, SqliteHarness.unsynced(self))
        database = disk.directory / "board.sqlite"
        self.assertGreater(database.stat().st_size, len(DATA))
        disk.start()
        self.assertEqual(read_file(disk), DATA)
        disk.stop()
        self.assertLess(database.stat().st_size, PIECE_BYTES)
        with closing(apsw.Connection(str(database))) as connection:
            verify_tables(connection, disk.window)

    def test_migration_survives_a_kill_or_a_power_loss_at_any_point(self):
        data = DATA[: PIECE_BYTES + 5]
        self.patch(inline_pieces, "BATCH_PIECES", 1)
        disk, images = make_old(self, SimulatedHarness(), data), []
        policies = (nothing, everything, some(Random(1)))  # Keeping everything is what a kill does.
        disk.disk.watch = lambda *_: images.append(disk.disk.image(policies[len(images) % 3]))
        disk.start()
        self.assertGreater(len(images), 60)
        for number, image in enumerate(images):
            again = SimulatedHarness(image)
            self.assertEqual(again.start().notes, (), number)
            self.assertEqual(read_file(again), data, number)
            again.stop()

    def test_too_small_a_disk_is_reported_before_anything_is_changed(self):
        disk = make_old(self, SqliteHarness.unsynced(self))
        before = (disk.directory / "board.sqlite").read_bytes()
        disk.files.free = lambda _: len(DATA)
        self.assertRaises(StoreFull, disk.start)
        self.assertEqual((disk.directory / "board.sqlite").read_bytes(), before)

    def test_old_log_entry_that_is_applied_after_the_upgrade_yields_blobs(self):
        disk = SqliteHarness.unsynced(self)
        core = disk.begin()
        disk.write(core.persist(old_upload(core, DATA)), core.apply())
        self.assertEqual(read_file(disk), DATA)
        disk.stop()


class BackupFileTests(SynchronousTestCase):
    def setUp(self):
        self.disk = SqliteHarness.unsynced(self)
        core = self.disk.begin()
        self.disk.write(core.persist(old_upload(core, DATA)), core.apply())
        self.disk.stop()
        self.file = Path(self.mktemp()).absolute()

    def test_restored_board_has_the_files_even_if_only_another_server_had_a_piece(self):
        other = Path(self.mktemp())
        blob = next(self.disk.directory.glob("files/*/*"))
        (other / "files").mkdir(parents=True)
        blob.parent.rename(other / "files" / blob.parent.name)
        incomplete = back_up(self.disk.directory, Path(self.mktemp()).absolute(), ignore_progress)
        complete = back_up(self.disk.directory, self.file, ignore_progress, others=[other])
        self.assertEqual((incomplete.missing_files, complete.missing_files), ((FILE,), ()))
        restored = SqliteHarness.unsynced(self)
        restore(self.file, restored.directory, "server-1", ignore_progress)
        restored.start()
        self.assertEqual(read_file(restored), DATA)
        restored.stop()

    def test_backup_of_format_10_has_its_files_in_the_tables(self):
        old = SqliteHarness.unsynced(self)
        make_old(self, old, b"small")
        with closing(apsw.Connection(str(old.directory / "board.sqlite"))) as tables:
            tables.pragma("application_id", BACKUP_APPLICATION_ID)
            tables.execute("VACUUM INTO ?", (str(self.file),))
        self.assertEqual(find_missing_files(self.file, ignore_progress), ())
        restored = SqliteHarness.unsynced(self)
        self.assertEqual(
            restore(self.file, restored.directory, "server-1", ignore_progress).missing_files, ()
        )
        restored.start()
        self.assertEqual(read_file(restored), b"small")
        restored.stop()

    def test_backup_whose_files_are_cut_off_is_refused_and_a_damaged_file_is_named(self):
        back_up(self.disk.directory, self.file, ignore_progress)
        whole, target = self.file.read_bytes(), Path(self.mktemp())
        for content in (whole[:-1], whole[:-PIECE_BYTES]):
            self.file.write_bytes(content)
            self.assertRaises(UserError, restore, self.file, target, "server-1", ignore_progress)
            self.assertEqual({path.name for path in target.glob("*")} - {"lock"}, set())
        self.file.write_bytes(
            whole[:-37] + bytes([whole[-37] ^ 1]) + whole[-36:]
        )  # the last blob's last byte
        self.assertEqual(restore(self.file, target, "server-1", ignore_progress).missing_files, (FILE,))

    def test_damaged_record_head_costs_only_its_own_blob(self):
        back_up(self.disk.directory, self.file, ignore_progress)
        whole, pieces = self.file.read_bytes(), split_pieces(DATA)
        for piece in pieces:
            hash_, start = blob_hash(piece), whole.rindex(piece) - 36
            wrong_lengths = (hash_ + length.to_bytes(4, "big") for length in (1, len(piece) - 1, 2**31))
            for head in (*wrong_lengths, bytes(36)):
                self.file.write_bytes(whole[:start] + head + whole[start + 36 :])
                target = Path(self.mktemp())
                missing = restore(self.file, target, "server-1", ignore_progress).missing_files
                lost = set(pieces) - {path.read_bytes() for path in target.glob("files/*/*")}
                self.assertLessEqual(lost, {piece})
                self.assertEqual(missing, (FILE,) if lost else ())
