"""Switches a server from blobs in its data directory to blobs in a bucket, and refuses any other switch."""

import random
import shlex
import time
from collections.abc import Callable, Iterable, Mapping, Sequence
from itertools import pairwise
from typing import Final

from bulletin.core.store.blobs import FIRST_HASH, LAST_HASH, BlobsUnavailable
from bulletin.core.store.errors import StoreError
from bulletin.storage.blobs.blob_directory import BlobDirectory
from bulletin.storage.blobs.s3_address import record_address, recorded_address
from bulletin.storage.blobs.s3_blobs import S3Blobs
from bulletin.storage.blobs.s3_bucket import PARALLEL_REQUESTS, Bucket
from bulletin.storage.disk.server_directory import ServerDirectory

MOVE_PAUSE_SECONDS: Final = 30.0
"""The pause before looking for local blobs again, after a complete pass or a failure."""

MOVE_BATCH_SECONDS: Final = 0.75
"""Batches of the move shrink when they take longer, since uploads and downloads wait behind them."""

_FOLDERS: Final = tuple(pairwise([FIRST_HASH, *(bytes([first]) + LAST_HASH[1:] for first in range(256))]))
"""The range of hashes in each local folder."""

LATE_DELETION_SECONDS: Final = 900.0
"""A deletion is assumed to take effect within this time, after which S3 rejects a request's signature."""


def check_switch(directory: ServerDirectory, bucket: Bucket | None) -> None:
    """Check that a server may start with this ``--files``, and record it.

    Only a new address is tried out, so that a server also starts while its store is down.

    :raises StoreError: the blobs are somewhere else.
    :raises BlobsUnavailable: the new address doesn't work.
    """
    recorded = recorded_address(directory.path, directory.files)
    if recorded is not None and (bucket is None or bucket.address.location != recorded.location):
        raise StoreError(
            f"This board keeps its attachments in S3. Start it with --files {shlex.quote(str(recorded))}. To "
            "move them elsewhere, make a backup and restore it."
        )
    if bucket is not None and bucket.address != recorded:
        _try_out(bucket.patient())  # The first write to a new bucket may be slow.
        record_address(directory.path, bucket.address, directory.files)


def _try_out(bucket: Bucket) -> None:
    key = f"probe-{time.time_ns()}"
    bucket.put(key, b"probe")
    works = bucket.get(key, len(b"probe")) == b"probe" and bool(list(bucket.objects(key)))
    bucket.delete(key)
    if not works:
        raise BlobsUnavailable(f"{bucket.address} does not return what was stored there. Check --files.")


class SwitchingBlobs:
    """Implements :class:`bulletin.core.store.blobs.SharedBlobs` in a bucket, and moves the server's local blobs there.

    Blobs are local after a switch, a restore or a migration. They stay readable while they wait for their turn.

    A deletion can take effect after equal contents were uploaded again, if the store is slow or an old leader was
    paused. So such an upload also gets a local copy, whose move is delayed and then repairs the bucket.

    :param notify: receives notices for the operator.
    """

    is_shared: Final = True

    def __init__(
        self,
        bucket: Bucket,
        local: BlobDirectory,
        notify: Callable[[str], object],
        monotonic: Callable[[], float],
    ) -> None:
        self._bucket: Final = bucket
        self._local: Final = local
        self._notify: Final = notify
        self._monotonic: Final = monotonic
        self._board_blobs: S3Blobs | None = None
        self._unlisted: list[tuple[bytes, bytes]] | None = None
        """The folders that this pass has yet to list, or None between passes."""
        self._batch_size = 1
        self._waiting: list[bytes] = []
        self._moved = 0
        self._move_at = 0.0
        self._deleted_at: Final[dict[bytes, float]] = {}
        """The blobs for which a deletion may be on its way, each with the last time that suggested so."""

    def begin(self, board: bytes) -> None:
        """Use the prefix of this board. An empty server learns the id only when it joins."""
        self._board_blobs = S3Blobs(self._bucket, board)

    @property
    def _remote(self) -> S3Blobs:
        if self._board_blobs is None:
            raise BlobsUnavailable
        return self._board_blobs

    def put(self, blobs: Mapping[bytes, bytes]) -> None:
        endangered = {hash_: data for hash_, data in blobs.items() if hash_ in self._deleted_at}
        self.expect_deletion(endangered)
        self._local.put(endangered)
        self._remote.put(blobs)

    def get(self, hashes: Sequence[bytes]) -> dict[bytes, bytes]:
        found = self._local.get(hashes)
        return found | self._remote.get([hash_ for hash_ in hashes if hash_ not in found])

    def keep(self, hashes: Sequence[bytes]) -> set[bytes]:
        kept = self._local.keep(hashes)
        return kept | self._remote.keep([hash_ for hash_ in hashes if hash_ not in kept])

    def present(self, hashes: Sequence[bytes]) -> set[bytes]:
        return self._local.present(hashes) | self._remote.present(hashes)

    def between(self, after: bytes, last: bytes) -> set[bytes]:
        return self._local.between(after, last) | self._remote.between(after, last)

    def recent(self, after: bytes, last: bytes) -> set[bytes]:
        return self._remote.recent(after, last)

    @property
    def claim_url(self) -> str:
        return self._remote.claim_url

    def read_claim(self) -> str | None:
        return self._remote.read_claim()

    def write_claim(self, token: str) -> None:
        self._remote.write_claim(token)

    def expect_deletion(self, hashes: Iterable[bytes]) -> None:
        """Note that some leader may ask the store to delete these blobs. Any thread may call this."""
        self._deleted_at.update(dict.fromkeys(hashes, self._monotonic()))

    def remove(self, hashes: Sequence[bytes]) -> None:
        self.expect_deletion(hashes)
        self._remote.remove(hashes)
        self._local.remove(hashes)

    def move_some(self) -> float:
        """Move a few local blobs into the bucket, between operations. Return the seconds until the next call."""
        begun_at = self._monotonic()
        if begun_at >= self._move_at:
            try:
                has_more = self._move_batch()
            except BlobsUnavailable as error:
                has_more = False
                if str(error):
                    self._notify(str(error))
            seconds = self._monotonic() - begun_at
            if has_more and seconds <= MOVE_BATCH_SECONDS:
                self._batch_size = min(self._batch_size + 1, PARALLEL_REQUESTS)
            else:
                self._batch_size = max(self._batch_size // 2, 1)
            # Users get the thread and the link for half of the time, but cannot starve the move.
            pause = min(seconds, MOVE_PAUSE_SECONDS) if has_more else MOVE_PAUSE_SECONDS
            self._move_at = self._monotonic() + pause
        return max(0.0, self._move_at - self._monotonic())

    def _move_batch(self) -> bool:
        if self._unlisted is None:
            self._forget_old_deletions()
            # In the same order, all servers would upload each blob at the same time.
            self._unlisted = random.sample(_FOLDERS, len(_FOLDERS))
        while not self._waiting and self._unlisted:
            self._waiting = list(self._local.between(*self._unlisted.pop()))
            random.shuffle(self._waiting)
        if not self._waiting:
            if self._moved:
                self._notify(f"This server's attachments have been moved to {self._bucket.address.location}.")
            self._unlisted, self._moved = None, 0
            return False
        hashes = [hash_ for hash_ in self._waiting[: self._batch_size] if hash_ not in self._deleted_at]
        stored = self._remote.keep(hashes)  # Other servers move the same blobs.
        intact = self._local.get([hash_ for hash_ in hashes if hash_ not in stored])
        self._remote.put(intact)
        self._local.remove([*stored, *intact])
        if not self._moved and (stored or intact):
            self._notify(f"Moving this server's attachments to {self._bucket.address.location}.")
        self._moved += len(stored) + len(intact)
        del self._waiting[: self._batch_size]
        return True

    def _forget_old_deletions(self) -> None:
        oldest = self._monotonic() - LATE_DELETION_SECONDS
        for hash_ in list(self._deleted_at):  # a copy, since other threads add to it
            if self._deleted_at[hash_] < oldest:
                del self._deleted_at[hash_]
