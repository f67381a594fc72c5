"""Tracks the network address of every server.

A machine may come back with a different address. Each server registers its current address with the
reference, which answers heartbeats with the addresses of all servers. The leader also records them in the
membership, so that they are known without the reference.
"""

from collections.abc import Iterable

import attrs

from bulletin.core.log.membership import Member, Membership
from bulletin.core.server.interfaces import PeerAddress
from bulletin.core.server.reporting.notices import Notices
from bulletin.core.wire.reference import ListedServer


class Addresses:
    """The known endpoints of all servers.

    :param member: the id of this server.
    :param notices: receives a notice when a server moves.
    """

    def __init__(self, member: bytes, notices: Notices) -> None:
        self._member = member
        self._notices = notices
        self._members: dict[bytes, Member] = {}
        self._listed: frozenset[bytes] = frozenset()
        self._known: dict[bytes, PeerAddress] = {}
        self._changed: dict[bytes, PeerAddress] = {}
        self.connected: set[bytes] = set()
        """The peers to which this server's connection is up."""

    def update_from_membership(self, membership: Membership) -> None:
        """Adopt the members and endpoints of a new membership."""
        before, self._members = self._members, {member.id: member for member in membership.members}
        for member in membership.members:
            known, address = (
                self._known.get(member.id),
                PeerAddress(member.id, member.name, member.endpoint),
            )
            if known is None:
                self._put(address)
            elif before.get(member.id) != member and known.endpoint != member.endpoint:
                self._move(known, address)
        self._forget_unlisted()

    def update_from_reference(self, listed: Iterable[ListedServer]) -> None:
        """Adopt the endpoints that the reference lists. An empty list changes nothing."""
        rows = [
            PeerAddress(row.member, row.name, row.endpoint) for row in listed if row.member and row.endpoint
        ]
        if not rows:
            return
        self._listed = frozenset(row.member for row in rows)
        for row in rows:
            before = self._known.get(row.member)
            if before is None:
                self._put(row)
            elif before.name == row.name and before.endpoint != row.endpoint:
                self._move(before, row)
        self._forget_unlisted()

    def _move(self, before: PeerAddress, address: PeerAddress) -> None:
        self._put(address)
        if address.member != self._member and before.endpoint:  # It is empty after a backup was restored.
            self._notices.add(f"Server {address.name} moved from {before.endpoint} to {address.endpoint}.")

    def _put(self, address: PeerAddress) -> None:
        self._known[address.member] = address
        if address.member != self._member:
            self._changed[address.member] = address

    def _forget_unlisted(self) -> None:
        """Forget the addresses of servers that are neither cluster members nor listed by the reference service."""
        current = {*self._members, *self._listed, self._member}
        for gone in [address for member, address in self._known.items() if member not in current]:
            del self._known[gone.member]
            self._changed[gone.member] = attrs.evolve(gone, endpoint="")

    def endpoint(self, member: bytes) -> str:
        """Return the endpoint at which the peers expect a server, which may be this one, or "" if it is unknown."""
        known = self._known.get(member)
        return "" if known is None else known.endpoint

    def unreachable_names(self) -> tuple[str, ...]:
        """Return the names of the other members to which this server has no connection."""
        reached = {
            self._members[each].name for each in {self._member, *self.connected} & self._members.keys()
        }
        return tuple(sorted({member.name for member in self._members.values()} - reached))

    def drain_changes(self) -> tuple[PeerAddress, ...]:
        """Return the addresses that have changed since the last call. The first call returns all of them."""
        if not self._changed:
            return ()
        changed, self._changed = self._changed, {}
        self.connected -= changed.keys()  # their connections are replaced
        return tuple(changed.values())
