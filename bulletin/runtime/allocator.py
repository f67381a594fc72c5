"""Tunes how much freed memory the C library's allocator keeps."""

import ctypes
from typing import Final

from bulletin.core.limits import MIB

_M_TRIM_THRESHOLD: Final = -1
_M_MMAP_THRESHOLD: Final = -3


def reuse_large_buffers() -> None:
    """Keep a few MiB of freed memory for reuse; see mallopt(3).

    By default, glibc returns it to the kernel after each message, and the next one causes a page fault for every
    4 KiB. Only the roles that carry files need this: the web role, the broker and the servers.
    """
    mallopt = getattr(ctypes.CDLL(None), "mallopt", None)  # musl has none
    if mallopt is not None:
        mallopt(_M_MMAP_THRESHOLD, 4 * MIB)
        mallopt(_M_TRIM_THRESHOLD, 12 * MIB)


def release_freed_memory() -> None:
    """Return the heap's free pages to the kernel; see malloc_trim(3)."""
    malloc_trim = getattr(ctypes.CDLL(None), "malloc_trim", None)  # musl has none
    if malloc_trim is not None:
        malloc_trim(0)
