"""The other servers of the board: their addresses, the messages to them, which are silent, and whose data differs.

A machine may come back under another address.  Each server registers its present address with the reference, which answers heartbeats with
the addresses of all servers.  The leader also writes them into the roster, so that they are known without the reference.

Every server computes a digest of its data at each entry whose number is a multiple of :data:`COMPARED`, and sends it to the others.  If a
majority has the same other digest, this server is wrong and stops.  If only one server has another digest, that server stops by itself.
"""

from collections import Counter, defaultdict
from collections.abc import Callable, Iterable, Iterator
from typing import Any, Final

import attrs

from bulletin.core.clocks import Instant
from bulletin.core.log.interface import Log
from bulletin.core.log.membership import Roster, Seat
from bulletin.core.server.outlets import Notices, Reach
from bulletin.core.wire.peers import Frame, Message
from bulletin.core.wire.reference import ListedServer


class Addresses:
    """The known endpoints of all servers.

    :param notices: tell the operator which servers moved.
    """

    def __init__(self, member: bytes, notices: Notices) -> None:
        self._member = member
        self._notices = notices
        self._seated: dict[bytes, Seat] = {}
        self._listed: frozenset[bytes] = frozenset()
        self._known: dict[bytes, Reach] = {}
        self._due: dict[bytes, Reach] = {}

    def seat(self, roster: Roster) -> None:
        """Take over the servers and endpoints of a new roster."""
        before, self._seated = self._seated, {one.member: one for one in roster.members}
        for one in roster.members:
            known, reach = self._known.get(one.member), Reach(one.member, one.name, one.endpoint)
            if known is None:
                self._put(reach)
            elif before.get(one.member) != one and known.endpoint != one.endpoint:
                self._move(known, reach)
        self._forget()

    def hear(self, listed: Iterable[ListedServer]) -> None:
        """Take over the endpoints that the reference lists.  An empty list changes nothing."""
        rows = [Reach(row.member, row.name, row.endpoint) for row in listed if row.member and row.endpoint]
        if not rows:
            return
        self._listed = frozenset(row.member for row in rows)
        for row in rows:
            before = self._known.get(row.member)
            if before is None:
                self._put(row)
            elif before.name == row.name and before.endpoint != row.endpoint:
                self._move(before, row)
        self._forget()

    def _move(self, before: Reach, reach: Reach) -> None:
        self._put(reach)
        if reach.member != self._member and before.endpoint:  # empty after a backup was restored
            self._notices.say(f"Server {reach.name} moved from {before.endpoint} to {reach.endpoint}.")

    def _put(self, reach: Reach) -> None:
        self._known[reach.member] = reach
        if reach.member != self._member:
            self._due[reach.member] = reach

    def _forget(self) -> None:
        """Forget servers that neither the roster nor the reference lists."""
        wanted = {*self._seated, *self._listed, self._member}
        for gone in [reach for member, reach in self._known.items() if member not in wanted]:
            del self._known[gone.member]
            self._due[gone.member] = attrs.evolve(gone, endpoint="")

    def endpoint(self, member: bytes) -> str:
        """Where the others look for a server, this one included: all of them learn from the reference that a server moved."""
        known = self._known.get(member)
        return "" if known is None else known.endpoint

    def take(self) -> tuple[Reach, ...]:
        """The endpoints that have changed since the last call.  The first call returns all of them."""
        if not self._due:
            return ()
        due, self._due = self._due, {}
        return tuple(due.values())


COMPARED: Final = 1024
"""Servers compare their data each time after this many entries."""

DIGESTS_KEPT: Final = 64

SILENT_SECONDS: Final = 3.0
"""A server counts as silent if nothing came from it for this long."""

SAY_AFTER: Final = 10.0
"""The leader reports a follower that has not answered for this many seconds: a restart takes less."""

UNFIT_SECONDS: Final = 1.0
"""How often a server says that it should not lead."""


class Cluster:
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
        self._digests: dict[int, dict[bytes, bytes]] = {}
        """By entry and server."""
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
                self._compare(frame.entry, frame.sender, frame.digest)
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

    # Digests

    def reached(self, entry: int, digest: bytes) -> None:
        self._latest = entry, digest
        self._compare(entry, self._member, digest)

    def _compare(self, entry: int, member: bytes, digest: bytes) -> None:
        self._digests.setdefault(entry, {})[member] = digest
        while len(self._digests) > DIGESTS_KEPT:
            del self._digests[min(self._digests)]

    def difference(self) -> tuple[int, bool] | None:
        """An entry at which another server has different data, and whether a majority has the same different data; None: no entry."""
        counted = {seat.member for seat in self.roster.voters or self.roster.members}
        found = None
        for entry, digests in self._digests.items():
            own = digests.get(self._member)
            others = Counter(
                digest
                for member, digest in digests.items()
                if own is not None and digest != own and member in counted
            )
            if others:
                found = entry, max(others.values()) > len(counted) // 2
                if found[1]:
                    break
        return found
