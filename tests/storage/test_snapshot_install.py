"""A store installs a snapshot by replacing its database's file."""

import errno

from twisted.trial.unittest import SynchronousTestCase

from tests.storage.stores import SqliteHarness


class InstallTests(SynchronousTestCase):
    def setUp(self):
        self.source, self.disk = SqliteHarness(self), SqliteHarness(self, search=True)
        self.theirs, self.ours = self.source.begin(), self.disk.begin()
        self.addCleanup(self.source.stop)
        self.addCleanup(lambda: self.disk.store is None or self.disk.stop())
        for disk, scribe in ((self.source, self.theirs), (self.disk, self.ours)):
            commands = [scribe.channel("geral"), scribe.post("geral", "banana")]
            disk.write(scribe.persist(commands), scribe.apply())
        self.write(self.theirs.amend("geral", 1, "laranja"), self.theirs.post("geral", "manga"))

    def write(self, *commands):
        self.source.write(self.theirs.persist(commands), self.theirs.apply())

    def receive(self):
        offset = 0
        while offset is not None:
            offset = self.disk.ask(self.disk.store.take, self.source.ask(self.source.store.copy, offset))

    def test_the_received_file_becomes_the_database(self):
        """So the receiver needs no third copy on its disk or in its memory."""
        self.receive()
        received = (self.disk.directory / "incoming.sqlite").stat().st_ino
        self.disk.ask(self.disk.store.install)
        self.assertEqual((self.disk.directory / "board.sqlite").stat().st_ino, received)
        self.assertEqual(
            {path.name for path in self.disk.directory.glob("*.sqlite")} - {"search.sqlite"}, {"board.sqlite"}
        )

    def test_a_trim_that_waits_for_a_sync_does_not_touch_the_new_log(self):
        self.receive()
        journal, late = self.disk.journal, []
        journal.come = lambda *call: late.append(call)
        journal.trim(journal.last, erased=journal.last)
        journal.sync()
        installed = self.disk.ask(self.disk.store.install)
        ((function, *arguments),) = late
        function(*arguments)
        self.disk.stop()
        self.assertEqual(self.disk.failures, [])
        reopened = self.disk.start()
        self.assertEqual((reopened.notes, reopened.board), ((), installed.board))

    def test_closing_waits_for_the_installation(self):
        self.receive()
        self.disk.store.install(self.fail)
        self.disk.stop()
        self.assertEqual(self.disk.start().board.marks.applied, self.theirs.last_index)

    def test_a_failed_installation_is_reported_and_keeps_the_old_tables(self):
        self.receive()

        def fail(_source, _target):
            raise OSError(errno.EIO, "Input/output error")

        self.patch(self.disk.files, "rename", fail)
        self.assertIsNone(self.disk.ask(self.disk.store.install))
        self.disk.stop()
        self.assertEqual(self.disk.start().board.marks.applied, self.ours.last_index)

    def test_the_search_follows_the_snapshot(self):
        self.assertEqual(len(self.disk.search("banana").posts), 1)
        self.receive()
        self.disk.ask(self.disk.store.install)
        found = [len(self.disk.search(word).posts) for word in ("banana", "laranja", "manga")]
        self.assertEqual(found, [0, 1, 1])

    def test_an_abandoned_transfer_frees_its_space(self):
        self.receive()
        self.disk.ask(self.disk.store.take, None)
        self.assertFalse((self.disk.directory / "incoming.sqlite").exists())

    def test_a_snapshot_that_is_too_old_is_replaced(self):
        old = self.source.ask(self.source.store.copy, 0)
        self.write(self.theirs.post("geral", "later"))
        self.assertEqual(self.source.ask(self.source.store.copy, 0), old)
        new = self.source.ask(lambda done: self.source.store.copy(10**9, done, old.index + 1))
        self.assertEqual((new.index, new.offset), (old.index + 1, 0))

    def test_a_snapshot_that_the_sender_s_disk_has_damaged_is_made_again(self):
        self.source.ask(self.source.store.copy, 0)
        with (self.source.directory / "copy.sqlite").open("r+b") as file:
            file.seek(5000)
            file.write(b"rot")
        self.assertIsNone(self.disk.ask(self.disk.store.take, self.source.ask(self.source.store.copy, 0)))
        self.assertEqual(self.disk.failures, [])

    def test_a_start_removes_a_partial_snapshot_that_fills_the_disk(self):
        self.receive()
        self.disk.stop()
        partial = self.disk.directory / "incoming.sqlite"
        self.patch(self.disk.files, "free", lambda _path: 0 if partial.exists() else 2**30)
        self.assertEqual(self.disk.start().board.marks.applied, self.ours.last_index)

    def test_only_the_server_s_user_can_read_a_snapshot(self):
        self.receive()
        for path in (self.source.directory / "copy.sqlite", self.disk.directory / "incoming.sqlite"):
            self.assertEqual(path.stat().st_mode & 0o077, 0)
