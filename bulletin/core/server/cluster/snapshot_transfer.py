"""Transfers a snapshot to a server that needs entries which the log no longer has.

The receiver requests one chunk at a time. Each request keeps the sender from trimming its log for a while
longer. Replication can therefore resume from the snapshot, however long the transfer takes.
"""

from collections import Counter
from collections.abc import Callable
from functools import partial
from math import inf
from typing import Final

import attrs

from bulletin.core.clocks import Instant
from bulletin.core.errors import N_
from bulletin.core.limits import MIB
from bulletin.core.log.interface import Log
from bulletin.core.raft.divergence import FORKED_SNAPSHOT
from bulletin.core.store.interface import Store
from bulletin.core.store.snapshots import SnapshotChunk
from bulletin.core.wire.peers import PeerMessage, SnapshotData, SnapshotRequest

CHUNK_TIMEOUT_SECONDS: Final = 3.0
"""The timeout of a request for a chunk. The sender may have to create the snapshot first."""

WAITING: Final = N_(
    "The server is too far behind, and is waiting for a snapshot (a full copy of the data). "
    "If this takes long, check the leader's log file."
)
RECEIVING: Final = N_("The server is receiving a snapshot of the data. Wait until it is complete.")
NO_ROOM: Final = N_(
    "The server's disk is too full to receive a snapshot (a full copy of the data). "
    "Free space on that disk, at least the number of MiB that follows."
)
INSTALLING: Final = N_("The server is installing a snapshot of the data. Wait a moment.")


@attrs.frozen
class TransferContext:
    """The parts of a server that a snapshot transfer uses.

    :param send: sends a message to a peer.
    :param dispatch: runs a callback, such as the result of a disk read, as one of the server's event
        handlers.
    :param events: counts events by name, for metrics.
    """

    log: Log
    store: Store
    send: Callable[[bytes, PeerMessage], object]
    dispatch: Callable[..., object]
    events: Counter[str]


class SnapshotSender:
    """Answers requests for the chunks of a snapshot.

    :param no_room: called if the disk has no room for a snapshot.
    """

    def __init__(self, context: TransferContext, no_room: Callable[[], object]) -> None:
        self._context: Final = context
        self._no_room: Final = no_room
        self._pending: Final[set[bytes]] = set()
        """The peers for which a chunk is being read from disk.

        Further requests from these peers are ignored, or they would pile up while a large snapshot is
        created.
        """
        self.sent_bytes = 0

    def on_request(self, peer: bytes, offset: int, min_index: int, now: Instant) -> None:
        """Send the chunk at ``offset`` of a snapshot that contains the entry ``min_index``."""
        context = self._context
        context.log.holds.hold(peer, 0, now.monotonic)
        if peer not in self._pending:
            self._pending.add(peer)
            context.store.read_snapshot_chunk(offset, partial(context.dispatch, self._send, peer), min_index)

    def _send(self, peer: bytes, chunk: SnapshotChunk | None) -> None:
        self._pending.discard(peer)
        if chunk is None:
            self._context.log.holds.release(peer)
            self._no_room()
            return
        self.sent_bytes += len(chunk.data)
        self._context.events["snapshot_parts_sent"] += 1
        self._context.send(peer, SnapshotData(chunk.encode()))


class SnapshotReceiver:
    """Fetches a snapshot from the peer that the log names as its source.

    :param room: returns how many bytes a snapshot may take on the disk.
    :param install: called when a snapshot is complete and still needed.
    :param refuse: called with the sender of a snapshot that forks from this server's history.
    """

    def __init__(
        self,
        context: TransferContext,
        room: Callable[[], float],
        install: Callable[[], object],
        refuse: Callable[[bytes], object],
    ) -> None:
        self._context: Final = context
        self._room: Final = room
        self._install: Final = install
        self._refuse: Final = refuse
        self._source: bytes | None = None
        self._snapshot = b""
        """The id of the snapshot that is being received."""
        self._offset = self._size = 0
        self._now = self._requested_at = -inf
        self._is_writing = False

    def progress(self) -> str:
        """Describe the transfer's progress for the operator.

        The result is a fixed phrase, which can be translated, followed by any sizes in parentheses.
        """
        if self._missing_room():
            return f"{NO_ROOM} ({self._missing_room() // MIB + 1} MiB)"
        if not self._offset:
            return WAITING
        return f"{RECEIVING} ({self._offset // MIB} / {self._size // MIB + 1} MiB)"

    def _missing_room(self) -> int:
        return 0 if self._offset else int(max(0, self._size - self._room()))

    def tick(self, now: Instant) -> None:
        """Start or abandon a transfer, or retry a request that has timed out."""
        self._now = now.monotonic
        if self._is_writing:
            return
        source = self._context.log.snapshot_source
        if source != self._source:
            self._discard()
            self._source, self._size, self._requested_at = source, 0, -inf
            self._context.events["snapshots_begun"] += source is not None
        if self._now - self._requested_at >= CHUNK_TIMEOUT_SECONDS:
            self._request()

    def _discard(self) -> None:
        if self._snapshot:
            self._context.events["snapshots_abandoned"] += 1
            self._context.store.accept_snapshot_chunk(None, lambda _: None)
        self._snapshot, self._offset = b"", 0

    def _request(self) -> None:
        if self._source is not None and not self._missing_room():
            self._requested_at = self._now
            self._context.send(self._source, SnapshotRequest(self._offset, self._context.log.snapshot_index))

    def on_chunk(self, peer: bytes, encoded: bytes) -> None:
        """Write a received chunk to disk, if it is the next one."""
        chunk, context = SnapshotChunk.decode(encoded), self._context
        if chunk is None or peer != self._source or self._is_writing:
            return
        if chunk.snapshot_id != self._snapshot:
            self._discard()
            self._size = chunk.size
        if chunk.offset == self._offset and not self._missing_room():
            self._snapshot, self._is_writing = chunk.snapshot_id, True
            context.events["snapshot_parts_received"] += 1
            context.store.accept_snapshot_chunk(
                chunk, partial(context.dispatch, self._on_chunk_written, peer, chunk.index)
            )

    def _on_chunk_written(self, peer: bytes, index: int, next_offset: int | None) -> None:
        self._is_writing = False
        log = self._context.log
        if next_offset == FORKED_SNAPSHOT:
            self._discard()
            self._refuse(peer)
        elif next_offset is not None:
            self._offset = next_offset
            self._request()
        elif log.snapshot_source is not None and index >= log.snapshot_index:
            self._install()
        else:  # The log has moved on, and may have acknowledged entries that the snapshot lacks.
            self._discard()
