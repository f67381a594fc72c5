"""Who asks how long rows are does not read them: a log has hundreds of megabytes, and the writer's time is everybody's."""

import apsw
from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.board.history import PageQuery
from bulletin.core.board.outcome import StreamKind
from bulletin.core.limits import PAGE_BYTES_MAX
from tests.storage.stores import SqliteHarness
from tests.support.unsynced_files import HastyFile, HastyFiles

POSTS = 120
TEXT = "x" * 60_000
FEW = POSTS * len(TEXT) // 3
"""More than any part that is handed out or removed at once, and the pages that lead to it."""


class CountingVFS(apsw.VFS):
    NAME = "counting"

    def __init__(self):
        super().__init__(self.NAME, base="")
        self.read = 0

    def xOpen(self, name, flags):
        return CountingFile(name, flags, self)


class CountingFile(HastyFile):
    def __init__(self, name, flags, vfs):
        super().__init__("", name, flags)
        self.vfs = vfs

    def xRead(self, amount, offset):
        self.vfs.read += amount
        return super().xRead(amount, offset)


class CountingFiles(HastyFiles):
    VFS = CountingVFS()


class ReadsTests(SynchronousTestCase):
    """A board with 7 MB in one channel, and as much in one conversation."""

    def setUp(self):
        self.disk = SqliteHarness(self, files=CountingFiles())
        self.scribe = self.disk.begin()
        self.write(self.scribe.login("ana"), self.scribe.login("rui"), self.scribe.channel("c"))
        for _ in range(POSTS):
            self.write(self.scribe.post("c", TEXT))
            self.write(self.scribe.send("rui", TEXT))
        self.addCleanup(lambda: self.disk.store is None or self.disk.stop())

    def write(self, *commands):
        persist = self.scribe.persist(commands)
        self.disk.write(persist, self.scribe.apply())

    def reads(self, call, *args):
        """What a call gives, and how many bytes were read for it."""
        before = CountingFiles.VFS.read
        given = call(*args)
        return given, CountingFiles.VFS.read - before

    def test_a_page(self):
        for partner, stream, kind in ((None, "c", StreamKind.CHANNEL), ("ana", "rui", StreamKind.INBOX)):
            for since in (None, 0):
                page, read = self.reads(self.disk.page, PageQuery(kind, stream, partner, since, None, POSTS))
                self.assertEqual(len(page.posts), PAGE_BYTES_MAX // len(TEXT))
                self.assertLess(read, FEW)
