"""Fetches blobs from peers. This is the only way in which blobs travel between servers."""

from collections.abc import Callable, Iterable, Sequence
from itertools import islice
from math import inf
from typing import Final

import attrs

from bulletin.core.board.content.attachments import blob_hash
from bulletin.core.server.context import ServerContext
from bulletin.core.wire.pacing import CHUNK_PIECES_MAX, Pacer
from bulletin.core.wire.peers import BlobData, BlobRequest, PeerMessage

TIMEOUT_SECONDS: Final = 2.0
"""A peer that doesn't answer for this long is taken not to have the blobs."""

SUSPECT_SECONDS: Final = 10.0
"""For this long after a timeout, a peer is asked last."""

Send = Callable[[bytes, PeerMessage], object]


@attrs.define(eq=False)
class _Job:
    """The blobs that one caller waits for.

    :param peers: the peers that are left to ask, starting with the current one.
    :param unasked: the wanted blobs that the current peer has not been asked for.
    """

    wanted: frozenset[bytes]
    peers: list[bytes]
    deadline: float
    done: Callable[[dict[bytes, bytes]], object]
    unasked: list[bytes]
    found: dict[bytes, bytes] = attrs.Factory(dict)


@attrs.frozen
class _InFlight:
    number: int
    peer: bytes
    hashes: list[bytes]
    deadline: float


class Fetcher:
    """A queue of fetches with one paced request in flight, so that it never fills the link to a peer."""

    def __init__(self, context: ServerContext, send: Send) -> None:
        self._context: Final = context
        self._send: Final = send
        self._jobs: list[_Job] = []
        self._in_flight: _InFlight | None = None
        self._pacers: Final[dict[bytes, Pacer]] = {}
        self._timed_out_at: Final[dict[bytes, float]] = {}

    def fetch(
        self,
        hashes: Iterable[bytes],
        peers: Sequence[bytes],
        done: Callable[[dict[bytes, bytes]], object],
        deadline: float = inf,
    ) -> None:
        """Ask the peers one after another. ``done`` receives the blobs that were found, verified by their hashes.

        :param deadline: when to stop asking, in monotonic seconds.
        """
        trusted_before = self._context.clock().monotonic - SUSPECT_SECONDS
        ordered = sorted(peers, key=lambda peer: self._timed_out_at.get(peer, -inf) > trusted_before)
        unasked = list(dict.fromkeys(hashes))
        self._jobs.append(_Job(frozenset(unasked), ordered, deadline, done, unasked))
        self._advance()

    def wanted(self) -> set[bytes]:
        """Return the hashes of the blobs that are being fetched."""
        return {hash_ for job in self._jobs for hash_ in job.wanted}

    def on_data(self, peer: bytes, message: BlobData) -> None:
        """Handle a peer's answer, if it belongs to this fetcher's request."""
        request = self._in_flight
        if request is None or (request.number, request.peer) != (message.number, peer):
            return
        self._in_flight = None
        self._timed_out_at.pop(peer, None)
        if message.blobs:
            self._pacers[peer].end(len(message.blobs), self._context.clock().monotonic)
        received = {blob_hash(data): data for data in message.blobs}
        self._context.counters.blob_bytes_fetched += sum(map(len, message.blobs))
        for job in self._jobs:
            job.found |= {hash_: data for hash_, data in received.items() if hash_ in job.wanted}
            answered = request.hashes if job.peers[:1] == [peer] else ()
            job.unasked = [hash_ for hash_ in job.unasked if hash_ not in answered and hash_ not in received]
        self._advance()

    def tick(self, now: float) -> None:
        """Give up on a peer that doesn't answer."""
        request = self._in_flight
        if request is not None and request.deadline <= now:
            self._in_flight, self._timed_out_at[request.peer] = None, now
            for job in self._jobs:
                if job.peers[:1] == [request.peer]:
                    job.unasked = []
        self._advance()

    def _advance(self) -> None:
        """Finish the jobs that can get no further, and send the next request."""
        now = self._context.clock().monotonic
        finished = []
        for job in self._jobs:
            if not job.unasked:
                job.peers, job.unasked = job.peers[1:], sorted(job.wanted - job.found.keys())
            if not (job.peers and job.unasked) or job.deadline <= now:
                finished.append(job)
        self._jobs = [job for job in self._jobs if job not in finished]
        if self._jobs and self._in_flight is None:
            self._request(self._jobs[0].peers[0], now)
        for job in finished:
            job.done(job.found)

    def _request(self, peer: bytes, now: float) -> None:
        paced = self._pacers.setdefault(peer, Pacer()).begin(now)
        pieces = CHUNK_PIECES_MAX if self._context.config.has_one_machine else paced
        unasked = dict.fromkeys(hash_ for job in self._jobs if job.peers[0] == peer for hash_ in job.unasked)
        hashes = list(islice(unasked, pieces))
        self._in_flight = _InFlight(self._context.rng.getrandbits(62), peer, hashes, now + TIMEOUT_SECONDS)
        self._send(peer, BlobRequest(self._in_flight.number, hashes))
