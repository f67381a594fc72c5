"""Tunes the C library's memory allocator for the large, short-lived buffers in which files travel."""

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
