"""The reference's data: server registrations, the conditions for bootstrap, and the record that it stores."""

from collections.abc import Sequence
from typing import Final, Self

import attrs

from bulletin.core.clocks import Instant
from bulletin.core.codec import pack, unpack
from bulletin.core.errors import Refusal
from bulletin.core.limits import MEMBERS_MAX
from bulletin.core.wire.reference import (
    HEARTBEAT_TIMEOUT_SECONDS,
    HeartbeatRequest,
    RankRequest,
    ServerHealth,
)


@attrs.define
class Registration:
    """What the reference service knows about a server that has registered since the service started.

    :param heard_at: when it last sent anything, in monotonic seconds.
    :param heartbeats: the number of heartbeats that it has sent.
    :param reported_alive: whether the operator's log last reported it as alive.
    """

    request: RankRequest
    heard_at: float
    last_heartbeat: HeartbeatRequest | None = None
    heartbeats: int = 0
    reported_alive: bool = True

    @property
    def member(self) -> bytes | None:
        """The random id of the server's data directory, or None for a third-party server."""
        return self.request.member

    @property
    def is_empty(self) -> bool:
        """Whether the server has no data yet, and is waiting to be told which cluster it belongs to."""
        has_data = self.request.document or (self.last_heartbeat and self.last_heartbeat.cluster)
        return self.member is not None and not has_data

    @property
    def health(self) -> ServerHealth | None:
        """The server's last report."""
        return None if self.last_heartbeat is None else self.last_heartbeat.condition

    def is_alive(self, now: Instant) -> bool:
        """Return whether the server has been heard from recently."""
        return now.monotonic - self.heard_at < HEARTBEAT_TIMEOUT_SECONDS


def bootstrap_blocker(candidates: Sequence[RankRequest]) -> str | None:
    """Return the reason why a new cluster cannot be formed yet, or None if it can.

    :param candidates: the registration requests of the servers that have no data, sorted by rank.
    """
    if not candidates:
        return "No server has registered yet. Start the servers."
    expect = candidates[0].expect
    if expect is None or any(request.expect != expect for request in candidates):
        values = ", ".join(f"{request.user} {request.expect or 'none'}" for request in candidates)
        return (
            f"The servers were started with different values of --expect: {values}. Restart them with "
            "the same value."
        )
    initial = candidates[:expect]
    names = ", ".join(request.user for request in initial)
    if len(initial) < expect == MEMBERS_MAX:
        return f"Only empty servers of an existing board have registered: {names}. Start a server that has its data."
    if len(initial) < expect:
        return (
            f"A new cluster needs {expect} servers, and {len(initial)} registered: {names}. Start the others."
        )
    if not all(request.endpoint for request in initial):
        return f"One of {names} registered without an address, so it runs an incompatible version. Stop it."
    if len({request.member for request in initial}) != expect:
        return (
            f"Two of {names} use copies of one data directory. Start each with an empty directory of its own."
        )
    if len({request.endpoint for request in initial}) != expect:
        return f"Two of {names} advertise the same address. Give each a different --advertise."
    return None


FORMAT: Final = 1

NAMES_MAX: Final = 1024
"""Maximum number of names that have a rank. A rank is never released."""

RECORD_BYTES_MAX: Final = 512 * 1024


@attrs.frozen
class ReferenceRecord:
    """The reference's durable state.

    :param ranks: pairs of name and rank, sorted by rank.
    :param document: the bootstrap document, or None if it is not known.
    :param cluster: the cluster's id, which may be known before the document is.
    """

    ranks: tuple[tuple[str, int], ...] = ()
    document: bytes | None = None
    cluster: bytes | None = None

    def encode(self) -> bytes:
        return pack([FORMAT, [list(pair) for pair in self.ranks], self.document, self.cluster])

    @classmethod
    def decode(cls, data: bytes) -> Self:
        """Decode a record whose checksum has already been verified.

        :raises ValueError: :meth:`encode` would not have produced these bytes.
        """
        try:
            value = unpack(data, bytes_max=RECORD_BYTES_MAX, nesting_max=3, items_max=4 * NAMES_MAX)
            format_, pairs, document, cluster = value
            record = cls(tuple((name, rank) for name, rank in pairs), document, cluster)
        except (Refusal, TypeError, ValueError) as error:
            raise ValueError(f"the record is damaged: {error!r}") from error
        if format_ != FORMAT:
            raise ValueError(f"the record has format {format_}, this version reads {FORMAT}")
        if record.encode() != data:
            raise ValueError("the record is not in canonical form")
        return record
