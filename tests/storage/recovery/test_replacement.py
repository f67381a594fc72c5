"""Tests putting a new server in the place of an old board: durability, owners, and interruptions."""

import json
import os
from contextlib import closing
from pathlib import Path

import attrs
from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.reference.registration import ReferenceRecord
from bulletin.storage.data_pool import DEFAULT_POOL
from bulletin.storage.disk.directory_lock import DirectoryLock
from bulletin.storage.disk.server_directory import DATABASE_FILE
from bulletin.storage.disk.upgrade_hold import HOLD_FILE
from bulletin.storage.recovery import replacement
from bulletin.storage.recovery.replacement import (
    DirectoryInUse,
    RecoveryReport,
    is_replacement_unfinished,
    replace_board,
    resume_replacement,
)
from bulletin.storage.reference_state import DEFAULT_REFERENCE_DIRECTORY, ReferenceStore
from tests.storage.system_calls import record_syncs

REPORT = RecoveryReport(("geral #1 a.pdf",), True, "https://mural.example", ("topico/geral/",))


def write_server(directory, content="new"):
    directory.mkdir(parents=True)
    (directory / DATABASE_FILE).write_text(content)
    return REPORT


def write_reference(directory):
    with closing(ReferenceStore(directory)) as store:
        store.open()
        store.write(ReferenceRecord())


class ReplacementTests(SynchronousTestCase):
    def setUp(self):
        self.events = record_syncs(self)
        self.patch(replacement, "read_board_id", lambda _: b"cluster-16-bytes")
        self.data = Path(self.mktemp()).resolve().with_name(DEFAULT_POOL)
        self.place = self.data / "server 1"
        write_server(self.place, "old")

    def servers(self):
        paths = self.data.rglob(DATABASE_FILE)
        return {str(path.parent.relative_to(self.data)): path.read_text() for path in paths}

    def lock(self, directory):
        lock = DirectoryLock(directory)
        lock.acquire()
        self.addCleanup(lock.release)
        return lock

    def test_old_board_is_touched_only_after_the_commit_is_durable(self):
        rename = Path.rename
        self.patch(
            Path, "rename", lambda path, target: self.events.append(target.name) or rename(path, target)
        )
        result = replace_board(self.data, self.place, write_server)
        self.assertEqual(result, ([self.data / "server 1.old"], REPORT))
        self.assertEqual(
            self.events[-5:], ["server 1.rescued", self.data, "server 1.old", "server 1", self.data]
        )
        self.assertEqual(self.servers(), {"server 1": "new", "server 1.old": "old"})
        self.assertEqual([path.name for path in self.place.iterdir()], [DATABASE_FILE])

    def test_on_a_mount_point_each_step_is_durable_before_the_database_moves(self):
        def build(draft):
            write_server(draft)
            (draft / "files").mkdir()
            return REPORT

        rename, place = Path.rename, self.place
        self.patch(os.path, "ismount", lambda path: path == place)
        self.patch(Path, "rename", lambda path, to: self.events.append(to.name) or rename(path, to))
        (place / "log.1").touch()
        self.assertEqual(replace_board(self.data, place, build), ([place / "data.old"], REPORT))
        moving_aside = ["log.1", DATABASE_FILE, place / "data.old", place]
        moving_in = [place / "files", place, DATABASE_FILE, place, place]
        self.assertEqual(self.events[2:], [".rescued", place, *moving_aside, *moving_in])
        self.assertEqual(self.servers(), {"server 1": "new", "server 1/data.old": "old"})

    def test_any_running_part_of_the_board_prevents_a_replacement(self):
        nested, reference = (
            self.data / "machine" / "server 2",
            self.data.with_name(DEFAULT_REFERENCE_DIRECTORY),
        )
        write_server(nested)
        write_reference(reference)
        for directory in self.place, nested, nested.parent, self.data, self.data / "reference", reference:
            lock = self.lock(directory)
            error = self.assertRaises(DirectoryInUse, replace_board, self.data, self.place, self.fail)
            self.assertEqual(error.values, {"directory": directory})
            lock.release()

    def test_board_that_is_started_meanwhile_is_kept_and_the_draft_is_discarded(self):
        def build(draft):
            self.lock(self.place)
            return write_server(draft)

        self.assertRaises(DirectoryInUse, replace_board, self.data, self.place, build)
        self.assertFalse(is_replacement_unfinished(self.data))
        self.assertIsNone(resume_replacement(self.data))
        self.assertEqual(self.servers(), {"server 1": "old"})

    def test_draft_that_another_process_is_writing_is_not_discarded(self):
        draft = self.data / "server 1.rescuing"
        write_server(draft)
        self.lock(draft)
        error = self.assertRaises(DirectoryInUse, resume_replacement, self.data)
        self.assertEqual((error.values, len(self.servers())), ({"directory": draft}, 2))

    def test_committed_replacement_is_finished_once_the_board_is_stopped_whichever_version_began_it(self):
        for fields, report in (
            (attrs.asdict(REPORT), REPORT),
            ({"missing_files": [], "uses_etcd": True}, RecoveryReport(uses_etcd=True)),
            (None, RecoveryReport()),
        ):
            complete = self.data / "server 1.rescued"
            write_server(complete)
            if fields:
                (complete / "rescue.json").write_text(json.dumps(fields))
            lock = self.lock(self.place)
            self.assertRaises(DirectoryInUse, resume_replacement, self.data)
            lock.release()
            self.assertTrue(is_replacement_unfinished(self.data))
            self.assertEqual(resume_replacement(self.data)[::2], (self.place, report))
            self.assertFalse(is_replacement_unfinished(self.data))

    def test_leftovers_count_at_each_depth_but_not_in_data_that_was_moved_aside(self):
        for name, counts in (
            (f"../{DEFAULT_POOL}.rescued", True),
            ("machine/server.rescued", True),
            ("machine/mount/.rescued", True),
            ("machine.old/server.rescued", False),
        ):
            (self.data / name).mkdir(parents=True)
            self.assertIs(is_replacement_unfinished(self.data), counts, name)
            (self.data / name).rmdir()

    def test_root_gives_every_new_file_to_the_owner_of_the_old_data(self):
        reference = self.data.with_name(DEFAULT_REFERENCE_DIRECTORY)
        write_reference(reference)
        (self.place / HOLD_FILE).touch()
        owners, old = {}, self.place.stat()
        self.patch(os, "geteuid", lambda: 0)
        self.patch(os, "chown", lambda path, *owner: owners.update({path.stat().st_ino: owner}))
        aside, _ = replace_board(self.data, self.place, write_server)
        self.assertIn(reference.with_name(reference.name + ".old"), aside)
        for path in self.place, self.place / DATABASE_FILE, self.place / HOLD_FILE, *reference.iterdir():
            self.assertEqual(owners.get(path.stat().st_ino), (old.st_uid, old.st_gid), path)

    def test_other_users_change_no_owner(self):
        self.patch(os, "geteuid", lambda: 1)
        self.patch(os, "chown", lambda path, *_: self.fail(path))
        self.assertEqual(replace_board(self.data, self.data / "new", write_server)[1], REPORT)
