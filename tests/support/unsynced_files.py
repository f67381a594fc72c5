"""Provides real files that skip fsync, so that a test can open a hundred databases in a second or two."""

import os

import apsw

from bulletin.storage.disk.filesystem import SystemFiles


class UnsyncedVFS(apsw.VFS):
    NAME = "unsynced"

    def __init__(self):
        super().__init__(self.NAME, base="")

    def xOpen(self, name, flags):
        return UnsyncedFile("", name, flags)


class UnsyncedFile(apsw.VFSFile):
    def xSync(self, flags):
        pass


class UnsyncedFiles(SystemFiles):
    """Skips fsync both in SQLite and for the store's other files."""

    VFS = UnsyncedVFS()

    @property
    def vfs(self):
        return self.VFS.NAME

    def open(self, path, flags):
        return super().open(path, flags & ~os.O_DSYNC)

    def sync(self, path):
        pass
