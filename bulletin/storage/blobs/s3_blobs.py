"""Keeps a board's blobs in a bucket, under a prefix that is named after the board's id.

::

    BOARD/files/HASH     a blob
    BOARD/holds/RANDOM   present while a backup runs; no blob is removed meanwhile
    BOARD/claim          tells the board from its plain copies; see :mod:`bulletin.core.server.blobs.claim`

A restored or rescued board has a new id, so it never deletes what the original needs.
"""

import os
import re
from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager, suppress
from itertools import compress, takewhile
from threading import Event, Thread
from typing import Final

from bulletin.core.board.content.attachments import blob_hash
from bulletin.core.limits import PIECE_BYTES
from bulletin.core.store.blobs import BlobsUnavailable
from bulletin.storage.blobs.s3_bucket import Bucket

HOLD_SECONDS: Final = 600.0
"""The hold of a backup that was killed expires after this long."""

_HOLD_RENEWAL_SECONDS: Final = HOLD_SECONDS / 10

RECENT_SECONDS: Final = 7 * 24 * 3600.0
"""Blobs that the tables don't name are spared for this long, since the tables may be a stale copy."""

_BLOB_NAME: Final = re.compile("[0-9a-f]{64}")


class S3Blobs:
    """Implements :class:`bulletin.core.store.blobs.SharedBlobs` in a bucket.

    :param board: the board's cluster id.
    """

    is_shared: Final = True

    def __init__(self, bucket: Bucket, board: bytes) -> None:
        self._bucket: Final = bucket
        self._files: Final = f"{board.hex()}/files/"
        self._holds: Final = f"{board.hex()}/holds/"
        self._claim: Final = f"{board.hex()}/claim"
        self.claim_url: Final = f"{bucket.address.location}/{self._claim}"

    def _key(self, hash_: bytes) -> str:
        return self._files + hash_.hex()

    def put(self, blobs: Mapping[bytes, bytes]) -> None:
        self._bucket.each(lambda hash_: self._bucket.put(self._key(hash_), blobs[hash_]), blobs)

    def get(self, hashes: Sequence[bytes]) -> dict[bytes, bytes]:
        contents = self._bucket.each(lambda hash_: self._bucket.get(self._key(hash_), PIECE_BYTES), hashes)
        return {
            hash_: data
            for hash_, data in zip(hashes, contents, strict=True)
            if data is not None and blob_hash(data) == hash_
        }

    def keep(self, hashes: Sequence[bytes]) -> set[bytes]:
        return set(self.get(hashes))

    def present(self, hashes: Sequence[bytes]) -> set[bytes]:
        return set(compress(hashes, self._bucket.each(self._bucket.exists, map(self._key, hashes))))

    def between(self, after: bytes, last: bytes) -> set[bytes]:
        return set(self._ages(after, last))

    def recent(self, after: bytes, last: bytes) -> set[bytes]:
        return {hash_ for hash_, age in self._ages(after, last).items() if age < RECENT_SECONDS}

    def _ages(self, after: bytes, last: bytes) -> dict[bytes, float]:
        in_range = takewhile(
            lambda each: each[0] <= last.hex(), self._bucket.objects(self._files, after.hex())
        )
        return {bytes.fromhex(name): age for name, age in in_range if _BLOB_NAME.fullmatch(name)}

    def remove(self, hashes: Sequence[bytes]) -> None:
        if not hashes:
            return
        holds = dict(self._bucket.objects(self._holds))
        if any(age < HOLD_SECONDS for age in holds.values()):
            raise BlobsUnavailable  # A backup is running, which is nothing to report.
        expired = (self._holds + name for name in holds)
        self._bucket.each(self._bucket.delete, (*expired, *map(self._key, hashes)))

    def read_claim(self) -> str | None:
        token = self._bucket.get(self._claim, PIECE_BYTES)
        return None if token is None else token.decode(errors="replace")

    def write_claim(self, token: str) -> None:
        self._bucket.put(self._claim, token.encode())

    @contextmanager
    def prevent_removal(self) -> Iterator[None]:
        """Keep the leader, which may run on another machine, from removing blobs."""
        key, ended = self._holds + os.urandom(8).hex(), Event()

        def renew() -> None:
            while not ended.wait(_HOLD_RENEWAL_SECONDS):
                with suppress(BlobsUnavailable):  # The hold outlasts several failed renewals.
                    self._bucket.put(key, b"hold")

        self._bucket.put(key, b"hold")
        renewer = Thread(target=renew, name="bulletin-s3-hold", daemon=True)
        renewer.start()
        try:
            yield
        finally:
            ended.set()
            renewer.join()
            with suppress(BlobsUnavailable):  # It expires by itself.
                self._bucket.delete(key)
