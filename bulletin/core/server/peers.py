"""Exchanges frames with the other servers, and tracks which of them are unresponsive or unfit to lead."""

from collections import defaultdict
from collections.abc import Callable, Iterator
from typing import Any, Final

from bulletin.core.clocks import Instant
from bulletin.core.log.interface import Log
from bulletin.core.log.membership import Roster
from bulletin.core.server.addresses import Addresses
from bulletin.core.server.digests import Digests
from bulletin.core.server.notices import Notices
from bulletin.core.wire.peers import Frame, Message

SILENT_SECONDS: Final = 3.0
"""A server counts as silent if nothing came from it for this long."""

SAY_AFTER: Final = 10.0
"""The leader reports a follower that has not answered for this many seconds: a restart takes less."""

UNFIT_SECONDS: Final = 1.0
"""How often a server says that it should not lead."""


class Peers:
    """The other servers, as one server sees them."""

    def __init__(self, board: bytes, member: bytes, addresses: Addresses, notices: Notices) -> None:
        self._board: Final = board
        self._member: Final = member
        self._addresses: Final = addresses
        self._notices: Final = notices
        self.roster = Roster(())
        self._messages: defaultdict[bytes, list[Message]] = defaultdict(list)
        self._heard: dict[bytes, float] = {}
        self.dropped = 0
        """Frames from another board, for another server, or from a copy of this one."""
        self.digests: Final = Digests(member)
        self._latest = (0, b"")
        self._told = 0
        self.is_unfit = True
        """Whether another server should lead: this one's disk is nearly full, it is stopping, or no broker reaches it."""
        self._unfit: dict[bytes, float] = {}
        """When each server last said that another one should lead."""
        self._unfit_told = float("-inf")
        self._silent: set[bytes] = set()
        """Followers that the operator was told are silent."""

    def name(self, member: bytes | None) -> str | None:
        seat = None if member is None else self.roster.find(member)
        return None if seat is None else seat.name

    def _others(self) -> list[bytes]:
        return [seat.member for seat in self.roster.members if seat.member != self._member]

    # Sending

    def tell(self, receiver: bytes, *message: Any) -> None:
        """Send a message at the end of this turn."""
        self._messages[receiver].append(message)

    def take(self, clock: Callable[[], int], now: Instant) -> Iterator[Frame]:
        """The frames of this turn."""
        entry, digest = self._latest
        if entry == self._told:
            entry, digest = 0, b""
        if entry or (self.is_unfit and now.monotonic - self._unfit_told >= UNFIT_SECONDS):
            self._told, self._unfit_told = self._latest[0], now.monotonic
            for receiver in self._others():
                self._messages[receiver] += ()  # each gets a frame, even without a message
        if self._messages:
            messages, self._messages = self._messages, defaultdict(list)
            for receiver, some in messages.items():
                yield Frame(self._board, self._member, receiver, clock(), self.is_unfit, entry, digest, some)

    # Receiving

    def accept(self, frame: Frame, now: Instant) -> bool:
        """Whether a frame is from a server of this board, for this one.

        The sender may be unknown: a server that joins, or was away for long, has an old list of servers.
        """
        if frame.cluster != self._board:
            why = "from another board. Check which servers connect here"
        elif frame.receiver != self._member:
            why = "for another server at this address. That is normal after its disk was replaced"
        elif frame.sender == self._member:
            why = "from a copy of this server. Stop the copy"
        else:
            self._heard[frame.sender] = now.monotonic
            if frame.entry:
                self.digests.record(frame.entry, frame.sender, frame.digest)
            if frame.unfit:
                self._unfit[frame.sender] = now.monotonic
            elif self._unfit:
                self._unfit.pop(frame.sender, None)
            return True
        self.dropped += 1
        self._notices.remind("foreign frame", f"Dropped a message {why}.", now)
        return False

    def unfit(self, now: Instant) -> frozenset[bytes]:
        latest = now.monotonic - 3 * UNFIT_SECONDS
        return frozenset(member for member, told in self._unfit.items() if told >= latest)

    def silent(self, now: Instant) -> list[str]:
        """The names of the other voters that have sent nothing for :data:`SILENT_SECONDS`."""
        latest = now.monotonic - SILENT_SECONDS
        voters = self.roster.voters or self.roster.members
        return [
            seat.name
            for seat in voters
            if seat.member != self._member and self._heard.get(seat.member, latest) <= latest
        ]

    def report_silence(self, log: Log, now: Instant) -> None:
        """Tell the operator which followers do not answer, and which do again."""
        silent = set()
        for follower in log.followers():
            name = self.name(follower.member)
            silence = now.monotonic - max(follower.heard, self._heard.get(follower.member, 0.0))
            if silence < SILENT_SECONDS and follower.member in self._silent:
                self._notices.say(f"Server {name} answers again.")
            elif silence >= SILENT_SECONDS and (silence >= SAY_AFTER or follower.member in self._silent):
                silent.add(follower.member)
                if follower.member not in self._silent:
                    self._notices.say(
                        f"Server {name} does not answer. Check that it is running, and that this machine can connect to"
                        f" {self._addresses.endpoint(follower.member)}.",
                        urgent=True,
                    )
        self._silent = silent

    def announce_digest(self, entry: int, digest: bytes) -> None:
        """Record this server's digest at an entry, and send it to all peers at the end of the turn."""
        self._latest = entry, digest
        self.digests.record(entry, self._member, digest)
