"""Tests that the databases of earlier versions are migrated without loss.

Each fixture was written by its own version and copied while the server ran, so its last entries are only in
the log.
"""

from contextlib import closing
from pathlib import Path

import apsw
import attrs
from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.board.model import StreamKind
from bulletin.core.board.reading.history import PageQuery
from bulletin.core.levels import FIRST_LEVEL
from bulletin.core.store.errors import StoreError
from bulletin.storage.disk.log_reader import read_entry
from bulletin.storage.sql import migrations
from bulletin.storage.sql.log_replay import apply_entry
from bulletin.storage.sql.tables import verify_tables
from tests.recorded.archives import unpack
from tests.storage.harness import SqliteHarness

WINDOW = 40
PEER = b"another-16-bytes"
GENERAL = PageQuery(StreamKind.CHANNEL, "geral", None, None, None, 50)


class UpgradeTests(SynchronousTestCase):
    def disk(self, version):
        """Return a harness on a data directory that this version wrote."""
        disk = SqliteHarness.unsynced(self)
        disk.window = disk.tuning["window"] = WINDOW
        unpack(Path(__file__).with_name(f"version-{version}.tar.xz"), disk.directory)
        return disk

    def assert_intact(self, disk):
        path = str(disk.directory / "board.sqlite")
        connection = apsw.Connection(path, flags=apsw.SQLITE_OPEN_READONLY)
        self.addCleanup(connection.close)
        self.assertEqual(connection.pragma("user_version"), FIRST_LEVEL)
        verify_tables(connection, WINDOW)

    def test_migration_keeps_edits_deletions_and_removals(self):
        for version, remaining, digest in ((6, 20, "c1566623950bbb8a"), (7, 0, "86df442cce3e7ed7")):
            disk = self.disk(version)
            opened = disk.start()
            self.assertEqual(opened.notes, ())
            raft_log = opened.raft_log
            self.assertEqual(
                (opened.board.applied_state().applied, raft_log.first, raft_log.last), (23, 24, 24)
            )
            posts = disk.page(GENERAL).posts
            texts = [f"texto {number}" for number in range(11, 21)]
            texts[1:4] = "editado", "de novo", ""
            self.assertEqual([post.message for post in posts], texts)
            self.assertEqual([post.seq for post in posts if post.deleted], [14])
            self.assertEqual([post.seq for post in posts if post.edited is not None], [12, 13])
            inbox = PageQuery(StreamKind.INBOX, "ana", "rui", None, None, 50)
            texts = [f"{text} {number}" for number in range(1, 21) for text in ("olá", "olé")]
            self.assertEqual([post.message for post in disk.page(inbox).posts], texts)
            outro = attrs.evolve(GENERAL, stream="outro")
            self.assertEqual(len(disk.page(outro).posts), remaining)
            board, stored = opened.board, disk.stored_state()
            apply_entry(board, read_entry(raft_log, 24))
            self.assertEqual(board.applied_state().digest.hex()[:16], digest)
            disk.stop()
            self.assert_intact(disk)
            names = {path.name for path in disk.directory.iterdir()} - {"lock"}
            self.assertEqual({name.split("-")[0] for name in names}, {"board.sqlite", "log.1"})
            again = disk.start()
            self.assertEqual((disk.stored_state(), again.raft_log.last), (stored, 24))
            disk.stop()
            self.assertEqual(disk.failures, [])

    def test_migration_from_version_4_keeps_the_log_vote_and_posts(self):
        disk = self.disk(4)
        opened = disk.start()
        raft_log = opened.raft_log
        self.assertEqual((raft_log.first, raft_log.last, raft_log.term, raft_log.vote), (15, 16, 3, PEER))
        self.assertEqual([raft_log.term_of(index) for index in (14, 15, 16)], [1, 3, 3])
        messages = [post.message for post in disk.page(GENERAL).posts]
        self.assertEqual(messages, [f"texto {number}" for number in range(12)])
        disk.stop()
        self.assert_intact(disk)

    def test_attachments_from_version_9_are_searchable_by_name(self):
        disk = SqliteHarness.unsynced(self)
        core = disk.begin()
        commands = core.channel("geral"), *core.post_with_file("geral", "vejam", "ab" * 16, "plano.pdf")
        disk.write(core.persist(commands), core.apply())
        disk.stop()
        with closing(apsw.Connection(str(disk.directory / "board.sqlite"))) as connection:
            connection.execute(
                "DROP TABLE pieces; DROP TABLE attachments; UPDATE meta SET value = 9 WHERE key = 'compatible'"
            )
            connection.pragma("user_version", 9)
        disk.tuning["search"] = True
        disk.start()
        self.assertEqual([post.message for post in disk.search("plano").posts], ["vejam"])
        disk.stop()

    def test_interrupted_migration_is_repeated_at_the_next_start(self):
        disk = self.disk(7)
        patch = self.patch(migrations, "replace_post_text", lambda *_: 1 // 0)
        self.assertRaises(ZeroDivisionError, disk.start)
        patch.restore()
        disk.start()
        self.assertEqual(len(disk.page(GENERAL).posts), 10)
        disk.stop()

    def test_database_from_before_the_first_release_is_refused(self):
        disk = self.disk(4)
        with apsw.Connection(str(disk.directory / "board.sqlite")) as connection:
            connection.pragma("user_version", 3)
        self.assertRaises(StoreError, disk.start)
        disk.store = None
