"""Intercepts system calls, because SQLite may treat a real failure differently from a simulated one."""

import ctypes
import os
from pathlib import Path

import apsw

CALL = ctypes.CFUNCTYPE(
    ctypes.c_ssize_t, ctypes.c_int, ctypes.c_void_p, ctypes.c_size_t, ctypes.c_int64, use_errno=True
)


def record_syncs(case):
    """Replace ``os.fsync`` for the duration of a test, and return the list of paths that it is called for."""
    synced = []
    case.patch(os, "fsync", lambda descriptor: synced.append(Path(f"/proc/self/fd/{descriptor}").readlink()))
    return synced


class FailingCalls:
    """Replaces ``pwrite`` or ``pread`` in SQLite's Unix VFS for the duration of a test.

    :param fails: takes a file's name, and returns the errno to fail with, or 0.
    """

    def __init__(self, case, call, fails=lambda _name: 0):
        self.fails = fails
        self.calls = 0
        self.real = ctypes.CDLL(None, use_errno=True)[f"{call}64"]
        self.real.restype, self.real.argtypes = ctypes.c_ssize_t, CALL._argtypes_
        self.replacement = CALL(self.intercept)
        self.vfs = apsw.VFS("failing-calls", "unix")
        names = (call, f"{call}64")  # SQLite uses one of the two, depending on the build
        self.originals = {name: self.vfs.xGetSystemCall(name) for name in names}
        self.set(dict.fromkeys(names, ctypes.cast(self.replacement, ctypes.c_void_p).value))
        case.addCleanup(self.restore)

    def set(self, pointers):
        for name, pointer in pointers.items():
            if self.originals[name]:
                self.vfs.xSetSystemCall(name, pointer)

    def restore(self):
        self.set(self.originals)
        self.vfs.unregister()

    def intercept(self, descriptor, data, size, offset):
        self.calls += 1
        error = self.fails(Path(f"/proc/self/fd/{descriptor}").readlink().name)
        if error:
            ctypes.set_errno(error)
            return -1
        return self.real(descriptor, data, size, offset)
