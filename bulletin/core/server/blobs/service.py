"""Connects the parts that handle blobs to a server's requests, messages and timers."""

from functools import partial
from math import inf
from typing import Final

from bulletin.core.board.content.attachments import referenced_hash
from bulletin.core.board.model import StreamKind
from bulletin.core.board.rows import PostRow, WriteBatch
from bulletin.core.clocks import Instant
from bulletin.core.errors import Code
from bulletin.core.log.membership import Membership
from bulletin.core.server.blobs.claim import Claim, UseBlobs
from bulletin.core.server.blobs.collector import Collector
from bulletin.core.server.blobs.fetcher import Fetcher
from bulletin.core.server.blobs.inventory import Inventory
from bulletin.core.server.blobs.local import LocalBlobs
from bulletin.core.server.blobs.room import UploadRoom
from bulletin.core.server.blobs.shared_reads import SharedReads
from bulletin.core.server.blobs.shared_writes import TOO_SLOW
from bulletin.core.server.blobs.uploads import IncomingUploads, OutgoingUploads
from bulletin.core.server.cluster.blob_census import REPORT_REPEAT_SECONDS, REPORT_SECONDS
from bulletin.core.server.context import ServerContext
from bulletin.core.server.file_requests import LoadBlobs, ReplicateBlobs
from bulletin.core.server.replica import Replica
from bulletin.core.server.request_steps import Request
from bulletin.core.server.requests import Requests
from bulletin.core.store.blobs import BlobUsers
from bulletin.core.wire.peers import (
    BlobData,
    BlobMessage,
    BlobOffer,
    BlobOfferReply,
    BlobReport,
    BlobRequest,
    PeerMessage,
)

LOADING_BLOBS_MAX: Final = 512
"""The maximum number of blobs that downloads wait for. Further downloads are refused, which bounds their memory."""


class BlobService:
    """Everything that a server does with blobs. It outlives the replica, so reservations survive a snapshot."""

    def __init__(self, context: ServerContext, requests: Requests) -> None:
        self._context: Final = context
        self._replica: Replica | None = None
        self._local: Final = LocalBlobs(context)
        self.claim: Final = Claim(context, requests)
        self._collector: Final = Collector(context, self._local, self.claim)
        self.room: Final = UploadRoom(context)
        self._outgoing: Final = OutgoingUploads(
            context, self._local, self._send, self._memberships, self._no_room_code
        )
        self._incoming: Final = IncomingUploads(context, self._local, self._send)
        self._read_fetcher: Final = Fetcher(context, self._send)
        self._shared_reads: Final = SharedReads(self._local.get, lambda: context.clock().monotonic)
        self.inventory = self._new_inventory(0)
        self._loading = 0
        self._reported: tuple[bytes, BlobReport] | None = None
        """The last report, and the leader that it went to."""
        self._reported_at = self._report_checked_at = -inf
        self._local.on_no_room = self.room.note_failure
        self._local.on_reserved = self._collector.spare
        self._local.on_stored = lambda hashes: self.inventory.forget(hashes)  # noqa: PLW0108 - the inventory changes

    def _new_inventory(self, written: int) -> Inventory:
        return Inventory(self._context, self._local, self._send, written, self._collector.consider)

    def use_replica(self, replica: Replica | None) -> None:
        """Work with new tables from now on, or with none while a snapshot is being installed."""
        self._replica = replica
        self._collector.abandon_batch()
        self.inventory.is_closed = True
        if replica is not None:
            self.inventory = self._new_inventory(replica.written)
            replica.on_written = self._on_written

    def _send(self, peer: bytes, message: PeerMessage) -> None:
        if self._replica is not None:
            self._replica.peers.send(peer, message)
            self._context.schedule_turn()

    def _memberships(self) -> list[Membership]:
        replica = self._replica
        if replica is None or not replica.log.is_leader:
            return []
        planned = replica.membership_manager.planned(self._context.clock())
        return [replica.log.membership, *([] if planned is None else [planned])]

    def _no_room_code(self) -> Code:
        return self.room.refusal_code(self._replica)

    def _peers(self) -> list[bytes]:
        """Return the other members. The leader comes last, to spare its link.

        They are asked even if the store is shared, since some may not have moved their blobs there yet.
        """
        if self._replica is None:
            return []
        log = self._replica.log
        peers = [member.id for member in log.membership.members if member.id != self._context.member]
        return sorted(peers, key=lambda peer: peer == log.leader)

    # Requests

    def run_step(self, request: Request, step: ReplicateBlobs | LoadBlobs | UseBlobs) -> None:
        """Start a step. The request resumes when it has ended."""
        if isinstance(step, UseBlobs):
            self._local.run(step.operation, lambda result: self._context.finished.append((request, result)))
        elif isinstance(step, ReplicateBlobs) and self.room.is_low:
            self._context.finished.append((request, request.refusal(self._no_room_code())))
        elif isinstance(step, ReplicateBlobs):
            self._outgoing.begin(request, step.contents)
        elif self._loading >= LOADING_BLOBS_MAX:
            self._context.finished.append((request, request.refusal(Code.OVERLOADED)))
        else:
            self._loading += len(step.hashes)
            on_read = partial(self._on_read, request, step.hashes)
            if self._local.is_shared:
                self._shared_reads.get(step.hashes, on_read, request.deadline)
            else:
                self._local.get(step.hashes, on_read)

    def _on_read(self, request: Request, hashes: list[bytes], own: dict[bytes, bytes]) -> None:
        now = self._context.clock()
        lacking = [hash_ for hash_ in hashes if hash_ not in own]
        if self._local.is_shared and request.deadline <= now.monotonic:
            self._context.notices.add_rate_limited("blobs", TOO_SLOW, now, urgent=True)
            # Blobs that an overloaded store didn't get to are not suspect, and checking them would add to its load.
            lacking = []

        def finish(fetched: dict[bytes, bytes]) -> None:
            self._loading -= len(hashes)
            self._context.finished.append((request, own | fetched))
            if fetched:
                self._local.put(fetched, lambda _: None)
            if lacking:
                self.inventory.suspect(lacking)

        # The leader comes first, because it is known to be up.
        self._read_fetcher.fetch(lacking, self._peers()[::-1], finish, request.deadline)

    # Peers

    def on_message(self, peer: bytes, message: BlobMessage, replica: Replica, now: Instant) -> None:
        match message:
            case BlobOffer():
                self._incoming.on_offer(peer, message)
            case BlobOfferReply():
                self._outgoing.on_reply(peer, message)
            case BlobRequest():
                self._serve(peer, message)
            case BlobData():
                for fetcher in (self._incoming.fetcher, self._read_fetcher, self.inventory.fetcher):
                    fetcher.on_data(peer, message)
            case BlobReport() if replica.log.membership.find(peer) is not None:
                replica.membership_manager.census.record(peer, message, now.monotonic)
                location = message.location.decode(errors="replace")
                self._check_location(replica.peers.name_of(peer), location, now)

    def _check_location(self, peer: str | None, location: str, now: Instant) -> None:
        own = self._context.config.blob_location
        if location != own:
            self._context.notices.add_rate_limited(
                f"blob location {peer}",
                f"Server {peer} keeps attachments in {location or 'its data directory'}, and this server in "
                f"{own or 'its data directory'}. Start all servers with the same --files.",
                now,
                urgent=True,
            )

    def _serve(self, peer: bytes, request: BlobRequest) -> None:
        in_memory = self._outgoing.in_memory(request.hashes)
        rest = [hash_ for hash_ in request.hashes if hash_ not in in_memory]

        def answer(stored: dict[bytes, bytes]) -> None:
            found = in_memory | stored
            self._send(peer, BlobData(request.number, [found[hash_] for hash_ in sorted(found)]))
            if len(stored) < len(rest):
                self.inventory.suspect([hash_ for hash_ in rest if hash_ not in stored])

        if rest:
            self._local.get(rest, answer)
        else:
            answer({})

    # The tables, and timers

    def _on_written(self, batch: WriteBatch) -> None:
        added: BlobUsers = {}
        file = StreamKind.FILE  # Looking up an enum member costs more than the rest of this loop.
        for row in batch.rows:
            if type(row) is PostRow and row.post.kind is file:
                hash_ = referenced_hash(row.post.message)
                if hash_ is not None:
                    added.setdefault(hash_, []).append(row.number)
        released = self._context.store.drain_released_blobs()
        self.inventory.on_written(batch.applied_state.applied, added, released)
        self._collector.consider(released)

    def tick(self, now: Instant) -> None:
        seconds, replica = now.monotonic, self._replica
        self._outgoing.tick(seconds)
        self._incoming.fetcher.tick(seconds)
        self._read_fetcher.tick(seconds)
        self._shared_reads.tick(seconds)
        if replica is not None:
            self.inventory.tick(seconds, self._peers(), self._incoming.fetcher.wanted)
            self._collector.tick(replica, seconds)
            self.room.tick(replica, now)
            self._report(replica, seconds)

    def _report(self, replica: Replica, now: float) -> None:
        leader, census = replica.log.leader, replica.membership_manager.census
        census.expire(now)
        if leader is None or now - self._report_checked_at < REPORT_SECONDS:
            return
        self._report_checked_at, report = now, self.inventory.report()
        if leader == self._context.member:
            census.record(leader, report, now)
        elif (leader, report) != self._reported or now - self._reported_at >= REPORT_REPEAT_SECONDS:
            self._reported, self._reported_at = (leader, report), now
            self._send(leader, report)
