"""Exchanges frames with the other servers, and tracks which of them are unresponsive or unfit to lead."""

from collections import defaultdict
from collections.abc import Callable, Iterator
from typing import Final

from bulletin.core.clocks import Instant
from bulletin.core.log.interface import Log
from bulletin.core.log.membership import Membership
from bulletin.core.server.cluster.addresses import Addresses
from bulletin.core.server.cluster.digests import Digests
from bulletin.core.server.reporting.notices import Notices
from bulletin.core.wire.peers import Frame, PeerMessage

SILENT_SECONDS: Final = 3.0
"""A peer counts as silent if nothing has arrived from it for this long."""

SILENCE_WARNING_SECONDS: Final = 10.0
"""The leader warns about a follower that has been silent for this long. A restart takes less."""

STEP_DOWN_ANNOUNCE_INTERVAL_SECONDS: Final = 1.0
"""The interval at which a server announces that it is unfit to lead."""


class Peers:
    """A server's view of its peers, with the messages that are waiting to be sent to them.

    :param board: the id of the board.
    :param member: the id of this server.
    """

    def __init__(self, board: bytes, member: bytes, addresses: Addresses, notices: Notices) -> None:
        self._board: Final = board
        self._member: Final = member
        self._addresses: Final = addresses
        self._notices: Final = notices
        self.membership = Membership(())
        self._messages: defaultdict[bytes, list[PeerMessage]] = defaultdict(list)
        self.heard_at: dict[bytes, float] = {}
        """When each peer's latest frame arrived."""
        self.dropped = 0
        """The number of incoming frames that were dropped because this server should not have received them.

        They came from another cluster, had this server's own id as the sender, or were addressed to another
        server.
        """
        self.digests: Final = Digests(member)
        self._latest_digest = (0, b"")
        self._announced_digest_index = 0
        self.should_step_down = True
        """Whether this server should avoid being the leader.

        That is the case when its disk is nearly full, when it is stopping, or when no broker reaches it.
        """
        self._step_down_requested_at: dict[bytes, float] = {}
        """When each peer last announced that it is unfit to lead."""
        self._step_down_announced_at = float("-inf")
        self.has_room = False
        """Whether this server can take over from a leader that has no disk space for uploads."""
        self._with_room: set[bytes] = set()
        self._reported_silent: set[bytes] = set()
        """The followers that have been reported to the operator as silent."""
        self.forked: set[bytes] = set()
        """The peers whose history forks from this server's. Their frames are ignored.

        A peer may return with the right data, so it is forgotten when it falls silent or its connection changes.
        """

    def name_of(self, member: bytes | None) -> str | None:
        peer = None if member is None else self.membership.find(member)
        return None if peer is None else peer.name

    def _peer_ids(self) -> list[bytes]:
        return [peer.id for peer in self.membership.members if peer.id != self._member]

    # Sending

    def send(self, receiver: bytes, message: PeerMessage) -> None:
        """Queue a message for a peer. It is sent at the end of this reactor turn."""
        self._messages[receiver].append(message)

    def broadcast(self, message: PeerMessage) -> None:
        for receiver in self._peer_ids():
            self.send(receiver, message)

    def drain_frames(self, clock: Callable[[], int], now: Instant) -> Iterator[Frame]:
        """Empty the outgoing queues, and yield one frame per peer with the messages queued for that peer.

        Every peer gets a frame, even without messages, when this server has to announce a new hash of its
        state, or that it should not be the leader.
        """
        entry, digest = self._latest_digest
        if entry == self._announced_digest_index:
            entry, digest = 0, b""
        if entry or (
            self.should_step_down
            and now.monotonic - self._step_down_announced_at >= STEP_DOWN_ANNOUNCE_INTERVAL_SECONDS
        ):
            self._announced_digest_index, self._step_down_announced_at = self._latest_digest[0], now.monotonic
            for receiver in self._peer_ids():
                self._messages[receiver] += ()  # Every peer gets a frame, even one without messages.
        if self._messages:
            messages, self._messages = self._messages, defaultdict(list)
            for receiver, batch in messages.items():
                header = self._board, self._member, receiver, clock(), self.should_step_down, entry, digest
                yield Frame(*header, batch, self.has_room)

    # Receiving

    def accept(self, frame: Frame, now: Instant) -> bool:
        """Return whether a frame comes from this board and is meant for this server, and record its header if so.

        The sender may be unknown, because a joining or long-absent server has an outdated membership.
        """
        if frame.cluster != self._board:
            reason = "from another board. Check which servers connect to this address"
        elif frame.receiver != self._member:
            reason = "for a previous server at this address. This is normal after a disk replacement"
        elif frame.sender == self._member:
            reason = "from a duplicate of this server. Stop the duplicate"
        else:
            self.heard_at[frame.sender] = now.monotonic
            if frame.sender in self.forked:
                return False
            if frame.entry:
                self.digests.record(frame.entry, frame.sender, frame.digest)
            (self._with_room.add if frame.has_room else self._with_room.discard)(frame.sender)
            if frame.should_step_down:
                self._step_down_requested_at[frame.sender] = now.monotonic
            elif self._step_down_requested_at:
                self._step_down_requested_at.pop(frame.sender, None)
            return True
        self.dropped += 1
        self._notices.add_rate_limited("foreign frame", f"Dropped a replication message {reason}.", now)
        return False

    def forget_silent_forks(self, now: Instant) -> None:
        self.forked = {peer for peer in self.forked if now.monotonic - self.heard_at[peer] < SILENT_SECONDS}

    def stepping_down(self, now: Instant) -> frozenset[bytes]:
        cutoff = now.monotonic - 3 * STEP_DOWN_ANNOUNCE_INTERVAL_SECONDS
        return frozenset(
            member for member, announced_at in self._step_down_requested_at.items() if announced_at >= cutoff
        )

    def with_room(self, now: Instant) -> set[bytes]:
        """Return the responsive peers that are fit to lead, and have disk space for uploads."""
        return {peer for peer in self._with_room if now.monotonic - self.heard_at[peer] < SILENT_SECONDS}

    def silent_voters(self, now: Instant) -> list[str]:
        """Return the names of the other voters that have sent nothing for :data:`SILENT_SECONDS`."""
        cutoff = now.monotonic - SILENT_SECONDS
        voters = self.membership.voters or self.membership.members
        return [
            peer.name
            for peer in voters
            if peer.id != self._member and self.heard_at.get(peer.id, cutoff) <= cutoff
        ]

    def report_silence(self, log: Log, now: Instant) -> None:
        """Tell the operator which followers have stopped answering, and which have recovered."""
        silent = set()
        for follower in log.followers():
            name = self.name_of(follower.member)
            silence = now.monotonic - max(follower.heard_at, self.heard_at.get(follower.member, 0.0))
            if silence < SILENT_SECONDS and follower.member in self._reported_silent:
                self._notices.add(f"Server {name} answers again.")
            elif silence >= SILENT_SECONDS and (
                silence >= SILENCE_WARNING_SECONDS or follower.member in self._reported_silent
            ):
                silent.add(follower.member)
                if follower.member not in self._reported_silent:
                    self._notices.add(
                        f"Server {name} does not answer. Check that it is running, and that this machine can connect to"
                        f" {self._addresses.endpoint(follower.member)}.",
                        urgent=True,
                    )
        self._reported_silent = silent

    def announce_digest(self, entry: int, digest: bytes) -> None:
        """Record the hash of this server's state after log entry ``entry``, and queue it for all peers.

        Servers compare these hashes to detect diverging data.
        """
        self._latest_digest = entry, digest
        self.digests.record(entry, self._member, digest)
