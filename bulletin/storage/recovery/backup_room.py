"""Works out the disk space that a board needs next to a backup, and after a recovery."""

from collections.abc import Iterable
from pathlib import Path
from typing import Final

from bulletin.core.limits import MIB, SUCCESSOR_FREE_BYTES_MIN
from bulletin.core.server.admission.disk_space import ROOM_FOR_POSTS_BYTES
from bulletin.storage.blobs.blob_directory import BlobDirectory
from bulletin.storage.blobs.s3_address import recorded_address
from bulletin.storage.disk.filesystem import SYSTEM_FILES
from bulletin.storage.disk.server_directory import BLOBS_DIRECTORY
from bulletin.storage.offline.offline_errors import FREE_BYTES_MIN

_POOL_TOLERANCE_BYTES: Final = MIB


def space_to_leave(target: Path, servers: Iterable[Path]) -> int:
    """Return how many bytes a backup of these servers must leave free in the directory ``target``."""
    rooms = (
        SUCCESSOR_FREE_BYTES_MIN if recorded_address(server) is None else ROOM_FOR_POSTS_BYTES
        for server in servers
        if _share_space(target, server)
    )
    return max(rooms, default=FREE_BYTES_MIN)


def space_lacking_for_copies(server: Path, copies: int) -> int:
    """Return how many bytes must be freed before more servers like a stopped one can work on its disk."""
    size = sum(path.stat().st_size for path in server.glob("*") if path.is_file())
    size += BlobDirectory(server / BLOBS_DIRECTORY).size()
    return max(0, copies * size + space_to_leave(server, [server]) - SYSTEM_FILES.free(server))


def _share_space(one: Path, other: Path) -> bool:
    # Btrfs subvolumes and ZFS datasets have device numbers of their own, but report their pool's free space.
    return (
        one.stat().st_dev == other.stat().st_dev
        or abs(SYSTEM_FILES.free(one) - SYSTEM_FILES.free(other)) < _POOL_TOLERANCE_BYTES
    )
