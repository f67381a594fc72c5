"""Tests how a store sends, receives and installs snapshots."""

import errno
from pathlib import Path

from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.raft.divergence import FORKED_SNAPSHOT
from bulletin.core.store.errors import StoreDamaged, StoreError
from bulletin.storage.disk.filesystem import SYSTEM_FILES
from bulletin.storage.disk.server_directory import ServerDirectory
from bulletin.storage.sql import snapshots
from tests.storage.harness import SqliteHarness


class InstallTests(SynchronousTestCase):
    def setUp(self):
        self.source, self.disk = SqliteHarness(self), SqliteHarness(self, search=True)
        self.source_core, self.receiver_core = self.source.begin(), self.disk.begin()
        self.addCleanup(self.source.stop)
        self.addCleanup(lambda: self.disk.store is None or self.disk.stop())
        for disk, core in ((self.source, self.source_core), (self.disk, self.receiver_core)):
            commands = [core.channel("geral"), core.post("geral", "banana")]
            disk.write(core.persist(commands), core.apply())
        self.write(self.source_core.edit("geral", 1, "laranja"), self.source_core.post("geral", "manga"))

    def write(self, *commands):
        self.source.write(self.source_core.persist(commands), self.source_core.apply())

    def receive(self):
        offset = 0
        while offset is not None:
            offset = self.disk.call(
                self.disk.store.accept_snapshot_chunk,
                self.source.call(self.source.store.read_snapshot_chunk, offset),
            )

    def verdict_after(self, *commands):
        """Apply commands on the receiver only, and return its answer to a snapshot of one chunk."""
        self.disk.write(self.receiver_core.persist(commands), self.receiver_core.apply())
        chunk = self.source.call(self.source.store.read_snapshot_chunk, 0)
        return self.disk.call(self.disk.store.accept_snapshot_chunk, chunk)

    def test_snapshot_with_another_post_in_place_of_a_committed_one_is_refused(self):
        self.assertEqual(self.verdict_after(self.receiver_core.post("geral", "uva")), FORKED_SNAPSHOT)

    def test_snapshot_that_lacks_a_channel_with_posts_is_refused(self):
        core = self.receiver_core
        self.assertEqual(self.verdict_after(core.channel("b"), core.post("b", "uva")), FORKED_SNAPSHOT)

    def test_snapshot_that_has_removed_the_receivers_posts_is_no_fork(self):
        self.write(self.source_core.remove("geral", 2))
        self.assertIsNone(self.verdict_after(self.receiver_core.login("bia")))

    def test_snapshot_of_an_unknown_level_is_refused_before_it_replaces_the_tables(self):
        chunk = self.source.call(self.source.store.read_snapshot_chunk, 0)
        self.patch(snapshots, "NEWEST_LEVEL", 17)
        directory = ServerDirectory(Path(self.mktemp()), SYSTEM_FILES)
        directory.path.mkdir()
        self.assertRaises(StoreError, snapshots.SnapshotReceiver(directory, None).accept_chunk, chunk)

    def test_snapshot_older_than_the_tables_is_no_fork(self):
        core = self.receiver_core
        self.disk.write(core.persist([core.channel("b")]), core.apply())
        self.assertIsNone(self.verdict_after(core.post("b", "uva")))

    def test_received_snapshot_is_renamed_to_become_the_database(self):
        """Renaming means that the receiver needs no third copy on disk or in memory."""
        self.receive()
        received = (self.disk.directory / "incoming.sqlite").stat().st_ino
        self.disk.call(self.disk.store.install_snapshot)
        self.assertEqual((self.disk.directory / "board.sqlite").stat().st_ino, received)
        self.assertEqual(
            {path.name for path in self.disk.directory.glob("*.sqlite")} - {"search.sqlite"}, {"board.sqlite"}
        )

    def test_log_trim_that_completes_after_a_snapshot_installation_leaves_the_installed_state_intact(self):
        self.receive()
        raft_log, late = self.disk.raft_log, []
        raft_log.dispatch = lambda *call: late.append(call)
        raft_log.trim(raft_log.last, erased=raft_log.last)
        raft_log.sync()
        self.disk.call(self.disk.store.install_snapshot)
        installed = self.disk.stored_state()
        ((function, *arguments),) = late
        function(*arguments)
        self.disk.stop()
        self.assertEqual(self.disk.failures, [])
        reopened = self.disk.start()
        self.assertEqual((reopened.notes, self.disk.stored_state()), ((), installed))

    def test_close_waits_for_a_snapshot_installation(self):
        self.receive()
        self.disk.store.install_snapshot(self.fail)
        self.disk.stop()
        self.assertEqual(self.disk.start().board.applied_state().applied, self.source_core.last_index)

    def test_failed_snapshot_installation_returns_none_and_keeps_the_old_database(self):
        self.receive()

        def fail(_source, _target):
            raise OSError(errno.EIO, "Input/output error")

        self.patch(self.disk.files, "rename", fail)
        self.assertIsNone(self.disk.call(self.disk.store.install_snapshot))
        self.disk.stop()
        self.assertEqual(self.disk.start().board.applied_state().applied, self.receiver_core.last_index)

    def test_log_corruption_found_during_a_snapshot_installation_is_reported_as_damage(self):
        self.receive()
        self.disk.raft_log.sync_now()
        with (self.disk.directory / "log.1").open("r+b") as log:
            log.seek(60)
            log.write(b"garbage")
        self.assertIsNone(self.disk.call(self.disk.store.install_snapshot))
        self.assertEqual([type(failure) for failure in self.disk.failures], [StoreDamaged])
        self.assertTrue((self.disk.directory / "damage").exists())

    def test_search_index_reflects_an_installed_snapshot(self):
        self.assertEqual(len(self.disk.search("banana").posts), 1)
        self.receive()
        self.disk.call(self.disk.store.install_snapshot)
        found = [len(self.disk.search(word).posts) for word in ("banana", "laranja", "manga")]
        self.assertEqual(found, [0, 1, 1])

    def test_an_abandoned_transfer_frees_its_space(self):
        self.receive()
        self.disk.call(self.disk.store.accept_snapshot_chunk, None)
        self.assertFalse((self.disk.directory / "incoming.sqlite").exists())

    def test_sender_creates_a_new_snapshot_if_the_receiver_needs_a_later_index(self):
        old = self.source.call(self.source.store.read_snapshot_chunk, 0)
        self.write(self.source_core.post("geral", "later"))
        self.assertEqual(self.source.call(self.source.store.read_snapshot_chunk, 0), old)
        new = self.source.call(lambda done: self.source.store.read_snapshot_chunk(10**9, done, old.index + 1))
        self.assertEqual((new.index, new.offset), (old.index + 1, 0))

    def test_snapshot_corrupted_on_the_senders_disk_is_recreated(self):
        self.source.call(self.source.store.read_snapshot_chunk, 0)
        with (self.source.directory / "copy.sqlite").open("r+b") as file:
            file.seek(5000)
            file.write(b"rot")
        self.assertIsNone(
            self.disk.call(
                self.disk.store.accept_snapshot_chunk,
                self.source.call(self.source.store.read_snapshot_chunk, 0),
            )
        )
        self.assertEqual(self.disk.failures, [])

    def test_startup_removes_a_partial_snapshot_that_fills_the_disk(self):
        self.receive()
        self.disk.stop()
        partial = self.disk.directory / "incoming.sqlite"
        self.patch(self.disk.files, "free", lambda _path: 0 if partial.exists() else 2**30)
        self.assertEqual(self.disk.start().board.applied_state().applied, self.receiver_core.last_index)

    def test_snapshot_files_are_readable_only_by_their_owner(self):
        self.receive()
        for path in (self.source.directory / "copy.sqlite", self.disk.directory / "incoming.sqlite"):
            self.assertEqual(path.stat().st_mode & 0o077, 0)
