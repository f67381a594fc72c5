"""Brings the blobs of an upload onto a quorum, before the leader proposes the command that names them."""

from collections.abc import Callable, Iterable, Sequence
from functools import partial
from math import inf
from typing import Final

import attrs

from bulletin.core.errors import Code
from bulletin.core.log.membership import Membership
from bulletin.core.server.blobs.fetcher import Fetcher, Send
from bulletin.core.server.blobs.local import LocalBlobs
from bulletin.core.server.cluster.blob_census import is_quorum, keepers_of
from bulletin.core.server.context import ServerContext
from bulletin.core.server.request_steps import Request
from bulletin.core.store.blobs import BlobsUnavailable, NoRoomForBlobs
from bulletin.core.wire.peers import BlobOffer, BlobOfferReply

OFFER_RETRY_SECONDS: Final = 0.5

OFFER_SECONDS: Final = 3.0
"""A follower gives up on an offer after this long. It fetches the blobs later, in the background."""

WAITING_BLOBS_MAX: Final = 512
"""The maximum number of blobs that wait for a quorum, and of those that wait for the disk. Further uploads are refused."""

OFFERS_MAX: Final = 64
"""The maximum number of offers that a follower works on. It ignores further ones until the leader repeats them."""

RESERVATION_SAFETY_FACTOR: Final = 3
"""A reservation lasts this many times an upload's timeout, to tolerate clock drift between servers."""


@attrs.define(eq=False)
class _Upload:
    """An upload on its way to a quorum.

    :param holders: the servers that have reserved and synced all its blobs.
    :param full: the servers that have no room for them.
    """

    request: Request
    contents: dict[bytes, bytes]
    begun_at: float
    offered_at: float
    holders: set[bytes] = attrs.Factory(set)
    full: set[bytes] = attrs.Factory(set)


class OutgoingUploads:
    """The leader's side of uploads.

    :param memberships: returns each membership in which an upload needs a quorum. It returns none if this
        server is not the leader.
    :param no_room_code: returns the error for an upload that doesn't fit on this server's disk.
    """

    def __init__(
        self,
        context: ServerContext,
        local: LocalBlobs,
        send: Send,
        memberships: Callable[[], Sequence[Membership]],
        no_room_code: Callable[[], Code],
    ) -> None:
        self._context: Final = context
        self._local: Final = local
        self._send: Final = send
        self._memberships: Final = memberships
        self._no_room_code: Final = no_room_code
        self._uploads: Final[dict[int, _Upload]] = {}
        self._unstored = 0
        self._confirmed_at: Final[dict[bytes, float]] = {}
        """When each server last confirmed an upload that was still waiting for a quorum."""

    def begin(self, request: Request, contents: dict[bytes, bytes]) -> None:
        """Replicate blobs. The request resumes with the result of :class:`~bulletin.core.server.file_requests.ReplicateBlobs`."""
        waiting = sum(len(upload.contents) for upload in self._uploads.values())
        if max(waiting, self._unstored) >= WAITING_BLOBS_MAX:
            self._context.finished.append((request, request.refusal(Code.OVERLOADED)))
            return
        now, number = self._context.clock().monotonic, self._context.rng.getrandbits(62)
        upload = self._uploads[number] = _Upload(request, contents, now, now)
        self._unstored += len(contents)
        self._local.put(contents, partial(self._on_stored, number, len(contents)))
        self._offer(number, upload)

    def in_memory(self, hashes: Iterable[bytes]) -> dict[bytes, bytes]:
        """Return those blobs that belong to a waiting upload, so that followers need not wait for this disk."""
        wanted = set(hashes)
        return {
            hash_: upload.contents[hash_]
            for upload in self._uploads.values()
            for hash_ in wanted.intersection(upload.contents)
        }

    def _offer(self, number: int, upload: _Upload) -> None:
        if self._local.is_shared:
            return
        peers = {peer for membership in self._memberships() for peer in self._peers_for(upload, membership)}
        for peer in sorted(peers - upload.holders):
            self._send(peer, BlobOffer(number, list(upload.contents)))

    def _peers_for(self, upload: _Upload, membership: Membership) -> set[bytes]:
        """Return the peers that should get an offer.

        If those that have just confirmed other uploads make a quorum, the rest fetch the blobs from them in the
        background. That halves the load on the leader's link.
        """
        member, recently = self._context.member, self._context.clock().monotonic - OFFER_RETRY_SECONDS
        peers = {keeper.id for keeper in keepers_of(membership)} - upload.full - {member}
        quick = {peer for peer in peers if self._confirmed_at.get(peer, -inf) > recently}
        return quick if is_quorum(membership, {member, *quick}) else peers

    def _on_stored(self, number: int, blobs: int, error: BlobsUnavailable | None) -> None:
        self._unstored -= blobs
        if error is None:
            self.on_reply(self._context.member, BlobOfferReply(number, is_stored=True))
        elif number in self._uploads:
            self._refuse(
                number, self._no_room_code() if isinstance(error, NoRoomForBlobs) else Code.TIMED_OUT
            )

    def on_reply(self, server: bytes, reply: BlobOfferReply) -> None:
        upload = self._uploads.get(reply.number)
        if upload is None:
            return
        (upload.holders if reply.is_stored else upload.full).add(server)
        if reply.is_stored:
            self._confirmed_at[server] = self._context.clock().monotonic
        if self._is_durable(upload):
            del self._uploads[reply.number]
            self._context.finished.append((upload.request, partial(self._is_durable, upload)))
        elif upload.full and not all(
            is_quorum(membership, {member.id for member in membership.members} - upload.full)
            for membership in self._memberships()
        ):
            self._refuse(reply.number, Code.DISK_FULL)
        elif not reply.is_stored:
            self._offer(reply.number, upload)

    def _is_durable(self, upload: _Upload) -> bool:
        """Return whether a quorum has the blobs, and its reservations are certain to be still in force."""
        context, memberships = self._context, self._memberships()
        age = context.clock().monotonic - upload.begun_at
        return (
            age <= context.config.blob_reservation_seconds / RESERVATION_SAFETY_FACTOR
            and context.member in upload.holders
            and bool(memberships)
            and (self._local.is_shared or all(is_quorum(each, upload.holders) for each in memberships))
        )

    def tick(self, now: float) -> None:
        """Repeat unanswered offers, and refuse the uploads that can't succeed here."""
        for number, upload in list(self._uploads.items()):
            if not self._memberships():
                self._refuse(number, Code.NO_LEADER)
            elif upload.request.deadline <= now:
                self._refuse(number, Code.TIMED_OUT)
            elif now - upload.offered_at >= OFFER_RETRY_SECONDS:
                upload.offered_at = now
                self._offer(number, upload)

    def _refuse(self, number: int, code: Code) -> None:
        request = self._uploads.pop(number).request
        self._context.finished.append((request, request.refusal(code)))


class IncomingUploads:
    """A follower's side of uploads: it fetches and stores the blobs that the leader offers."""

    def __init__(self, context: ServerContext, local: LocalBlobs, send: Send) -> None:
        self._context: Final = context
        self._local: Final = local
        self._send: Final = send
        self.fetcher: Final = Fetcher(context, send)
        self._in_progress: Final[set[int]] = set()

    def on_offer(self, leader: bytes, offer: BlobOffer) -> None:
        if offer.number not in self._in_progress and len(self._in_progress) < OFFERS_MAX:
            self._in_progress.add(offer.number)
            self._local.keep(offer.hashes, partial(self._fetch_rest, leader, offer))

    def _fetch_rest(self, leader: bytes, offer: BlobOffer, kept: set[bytes]) -> None:
        lacking = [hash_ for hash_ in offer.hashes if hash_ not in kept]

        def on_fetched(found: dict[bytes, bytes]) -> None:
            is_complete = found.keys() >= set(lacking)
            self._local.put(found, partial(self._reply, leader, offer, is_complete))

        deadline = self._context.clock().monotonic + OFFER_SECONDS
        self.fetcher.fetch(lacking, [leader], on_fetched, deadline)

    def _reply(
        self, leader: bytes, offer: BlobOffer, is_complete: bool, error: BlobsUnavailable | None
    ) -> None:
        self._in_progress.discard(offer.number)
        if is_complete:  # Otherwise the leader repeats the offer.
            self._send(leader, BlobOfferReply(offer.number, is_stored=error is None))
