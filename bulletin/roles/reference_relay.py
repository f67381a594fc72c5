"""Lets the references of several machines act as one.

Programs talk only to the reference on their own machine. The *active* reference is that of the oldest machine
that answers, and the others relay all messages to and from it. To a server, a failover looks like a restart of
its reference: it registers again, and the new reference adopts the time of the running cluster.

A relayed message is never relayed again, so references that disagree about who is active form no loop. It
names its cluster, and the reference of another board at the same address ignores it.
"""

from collections.abc import Callable
from contextlib import suppress
from functools import partial
from math import inf
from typing import TYPE_CHECKING, Final

from twisted.logger import Logger

from bulletin.core.codec import pack, unpack
from bulletin.core.limits import KIB
from bulletin.core.wire.reference import HEARTBEAT_TIMEOUT_SECONDS, ClockRequest, ReferenceMessage, encode
from bulletin.roles.machine.topology import Port, Topology
from bulletin.transport.bounds import QueueFull

if TYPE_CHECKING:
    from bulletin.runtime.service import Role
    from bulletin.transport.sockets import Dealer

Envelope = tuple[bytes, ...]

_RELAYED: Final = b"relayed"
"""The first frame of a relayed message is this, followed by the cluster id. The original envelope follows, packed into one frame."""

_PING: Final = (pack([]), b"", encode(ReferenceMessage(ClockRequest())))

_log = Logger()


class ReferenceRelay:
    """Tracks the references of older machines, and relays to the first one that answers.

    :param reply: sends a frame to the local program with the given envelope.
    :param stand_by: called when another machine's reference takes over from the local one.
    """

    def __init__(
        self, role: Role, reply: Callable[[Envelope, bytes], object], stand_by: Callable[[], object]
    ) -> None:
        self._role = role
        self._reply = reply
        self._stand_by = stand_by
        self._tag = _RELAYED
        self._has_peers = False
        self._older: dict[str, Dealer] = {}
        self._heard_at: dict[str, float] = {}
        self.active: str | None = None
        """The endpoint of the active reference, or None if it is the local one."""

    def topology_changed(self, topology: Topology) -> None:
        role, before = self._role, self._older
        self._tag, self._has_peers = _RELAYED + topology.cluster, bool(topology.peers)
        older = [
            each.endpoint(Port.REFERENCE) for each in topology.peers if each.number < topology.own.number
        ]
        self._older = {
            endpoint: before.pop(endpoint)
            if endpoint in before
            else role.sockets.Dealer(
                role.transport, connect=[endpoint], received=partial(self._received, endpoint), max_backlog=1
            )
            for endpoint in older
        }
        for dealer in before.values():
            dealer.close()
        self.tick()

    def tick(self) -> None:
        """Ping the older machines' references, and fail over if the active one is silent. Call this every second."""
        for dealer in self._older.values():
            with suppress(QueueFull):  # it is down
                dealer.send(self._tag, *_PING)
        self._choose()

    def forward(self, envelope: Envelope, body: list[bytes]) -> bool:
        """Relay a message to the active reference, or drop it. Return False if the local one must handle it."""
        if len(envelope) > 1 and envelope[1].startswith(_RELAYED):
            # A tag without an id is from a topology that hasn't learned it yet.
            return not (self._has_peers and len({envelope[1], self._tag} - {_RELAYED}) <= 1)
        if self.active is None:
            return False
        with suppress(QueueFull):  # the sender retries
            self._older[self.active].send(self._tag, pack(list(envelope)), b"", *body)
        return True

    def _received(self, endpoint: str, parts: list[bytes]) -> None:
        _, packed, _, frame = parts
        self._heard_at[endpoint] = self._role.now().monotonic
        self._choose()
        envelope = tuple(unpack(packed, bytes_max=64 * KIB, nesting_max=1, items_max=KIB))
        if envelope and endpoint == self.active:
            self._reply(envelope, frame)

    def _choose(self) -> None:
        cutoff = self._role.now().monotonic - HEARTBEAT_TIMEOUT_SECONDS
        before = self.active
        self.active = next((each for each in self._older if self._heard_at.get(each, -inf) > cutoff), None)
        if self.active != before:
            _log.info("The active reference service is {which} now.", which=self.active or "this one")
            if before is None:
                self._stand_by()
