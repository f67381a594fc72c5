"""Keeps a backup from taking the disk space that its board needs."""

from collections.abc import Iterable
from pathlib import Path
from typing import Final

from bulletin.core.limits import MIB
from bulletin.core.server.blobs.room import SUCCESSOR_FREE_BYTES_MIN
from bulletin.storage.blobs.s3_address import recorded_address
from bulletin.storage.disk.filesystem import SYSTEM_FILES
from bulletin.storage.offline.offline_errors import FREE_BYTES_MIN

ROOM_WITH_BUCKET_BYTES: Final = 192 * MIB
"""A server whose attachments are in S3 needs room for posts only."""

_POOL_TOLERANCE_BYTES: Final = MIB


def space_to_leave(target: Path, servers: Iterable[Path]) -> int:
    """Return how many bytes a backup of these servers must leave free in the directory ``target``."""
    rooms = (
        SUCCESSOR_FREE_BYTES_MIN if recorded_address(server) is None else ROOM_WITH_BUCKET_BYTES
        for server in servers
        if _share_space(target, server)
    )
    return max(rooms, default=FREE_BYTES_MIN)


def _share_space(one: Path, other: Path) -> bool:
    # Btrfs subvolumes and ZFS datasets have device numbers of their own, but report their pool's free space.
    return (
        one.stat().st_dev == other.stat().st_dev
        or abs(SYSTEM_FILES.free(one) - SYSTEM_FILES.free(other)) < _POOL_TOLERANCE_BYTES
    )
