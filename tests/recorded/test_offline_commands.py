"""Commands that read a data directory work on every released format, before any server has upgraded it."""

import tempfile
from pathlib import Path

from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.repairs.merge_report import Kept
from bulletin.storage.disk.directory_lock import DirectoryLock
from bulletin.storage.offline.later_data import find_later_data
from bulletin.storage.offline.offline_reader import find_server_directories, rank_servers
from bulletin.storage.offline.repairs import Repairs
from bulletin.storage.recovery.backup import back_up
from bulletin.storage.recovery.rescue import inspect_server, most_up_to_date, rescue
from bulletin.storage.recovery.restore import restore
from tests.recorded.archives import unpack
from tests.recorded.sample_data import LATEST, LATEST_POSTS

RECORDED = Path(__file__).parent
BOARDS = sorted(RECORDED.glob("*/board.tar.xz"))
"""Boards killed right after their last post. ``93ae7fd`` (format 4) and ``6b43ca79`` (7) have one channel."""
ETCD = RECORDED / "2834dba" / "etcd.tar.xz"


def no_progress(_step, _done, _total):
    pass


def stored_bytes(directory):
    paths = [path for path in directory.rglob("*") if path.is_file()]
    return {path: path.read_bytes() for path in paths if not path.name.endswith(("lock", "-shm"))}


class OfflineCommandTests(SynchronousTestCase):
    def unpack(self, archive):
        folder = tempfile.TemporaryDirectory(prefix="bulletin-offline-")
        self.addCleanup(folder.cleanup)
        self.folder = Path(folder.name)
        unpack(archive, self.folder / "data")
        return self.folder / "data"

    def test_backup_restore_and_rescue_yield_the_same_contents(self):
        for archive in (*BOARDS, ETCD):
            with self.subTest(archive):
                data = self.unpack(archive)
                before = stored_bytes(data)
                saved = back_up(rank_servers(data)[0][0], self.folder / "backup", no_progress)
                self.assertGreater(saved.posts, 10)
                self.assertEqual(
                    restore(self.folder / "backup", self.folder / "new", "one", no_progress), saved
                )
                best = most_up_to_date([inspect_server(server) for server in find_server_directories(data)])
                self.assertEqual((best.contents, best.unreadable_entries), (saved, 0))
                self.assertEqual(stored_bytes(data), before, "an older version must still open it")
                rescue(best, self.folder / "rescued", "one", self.folder / "empty", no_progress)
                self.assertEqual(inspect_server(self.folder / "rescued").contents, saved)

    def test_every_backup_restores_over_the_board_that_went_on_after_it(self):
        for archive in sorted(RECORDED.glob("*/backup.tar.xz")):
            with self.subTest(archive):
                data, file = self.unpack(archive.with_name("board.tar.xz")), self.folder / "backup"
                unpack(archive, self.folder)
                later, unreadable = find_later_data(data, file)
                self.assertEqual(unreadable, {})
                repairs = Repairs(later=later.board)
                merged = restore(file, self.folder / "new", "one", no_progress, repairs=repairs)
                self.assertGreater(merged.posts, 10)
                self.assertEqual(merged.kept.names[Kept.LOCKED], set())

    def test_backup_includes_posts_that_are_only_in_the_log(self):
        for archive in BOARDS:
            with self.subTest(archive):
                back_up(rank_servers(self.unpack(archive))[0][0], self.folder / "backup", no_progress)
                self.assertTrue(
                    f"{LATEST} {LATEST_POSTS - 1}".encode() in (self.folder / "backup").read_bytes()
                )

    def test_backup_works_while_an_older_server_holds_the_lock(self):
        server = rank_servers(self.unpack(RECORDED / "2834dba" / "board.tar.xz"))[0][0]
        lock = DirectoryLock(server)
        lock.acquire()
        self.addCleanup(lock.release)
        self.assertGreater(back_up(server, self.folder / "backup", no_progress).posts, 10)
