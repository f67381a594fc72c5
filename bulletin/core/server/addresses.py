"""Tracks the network address of every server.

A machine may come back under another address.  Each server registers its present address with the reference, which answers heartbeats with
the addresses of all servers.  The leader also writes them into the roster, so that they are known without the reference.
"""

from collections.abc import Iterable

import attrs

from bulletin.core.log.membership import Roster, Seat
from bulletin.core.server.interfaces import Reach
from bulletin.core.server.notices import Notices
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
