"""Tests that a page of history reads only a small part of a large stream from the disk."""

import apsw
from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.board.model import StreamKind
from bulletin.core.board.reading.history import PageQuery
from bulletin.core.limits import PAGE_BYTES_MAX
from tests.storage.harness import SqliteHarness
from tests.support.unsynced_files import UnsyncedFile, UnsyncedFiles

POSTS = 120
TEXT = "x" * 60_000
READ_BYTES_MAX = POSTS * len(TEXT) // 3
"""This exceeds the size of one page of history plus the B-tree pages that lead to it."""


class CountingVFS(apsw.VFS):
    NAME = "counting"

    def __init__(self):
        super().__init__(self.NAME, base="")
        self.read = 0

    def xOpen(self, name, flags):
        return CountingFile(name, flags, self)


class CountingFile(UnsyncedFile):
    def __init__(self, name, flags, vfs):
        super().__init__("", name, flags)
        self.vfs = vfs

    def xRead(self, amount, offset):
        self.vfs.read += amount
        return super().xRead(amount, offset)


class CountingFiles(UnsyncedFiles):
    VFS = CountingVFS()


class ReadAmplificationTests(SynchronousTestCase):
    """The board has 7 MB of posts in one channel, and another 7 MB in one conversation."""

    def setUp(self):
        self.disk = SqliteHarness(self, files=CountingFiles())
        self.core = self.disk.begin()
        self.write(self.core.login("ana"), self.core.login("rui"), self.core.channel("c"))
        for _ in range(POSTS):
            self.write(self.core.post("c", TEXT))
            self.write(self.core.send("rui", TEXT))
        self.addCleanup(lambda: self.disk.store is None or self.disk.stop())

    def write(self, *commands):
        record = self.core.persist(commands)
        self.disk.write(record, self.core.apply())

    def measure_reads(self, call, *args):
        """Call a function, and return its result and the number of bytes that SQLite read for it."""
        before = CountingFiles.VFS.read
        result = call(*args)
        return result, CountingFiles.VFS.read - before

    def test_page_reads_only_a_small_part_of_a_large_stream(self):
        for partner, stream, kind in ((None, "c", StreamKind.CHANNEL), ("ana", "rui", StreamKind.INBOX)):
            for since in (None, 0):
                page, read = self.measure_reads(
                    self.disk.page, PageQuery(kind, stream, partner, since, None, POSTS)
                )
                self.assertEqual(len(page.posts), PAGE_BYTES_MAX // len(TEXT))
                self.assertLess(read, READ_BYTES_MAX)
