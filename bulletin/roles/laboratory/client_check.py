"""Finds the rules of the protocol that a client breaks, from the requests and replies of its connection."""

from collections import deque
from enum import StrEnum
from typing import Final

from bulletin.core.errors import Code, Refusal
from bulletin.core.operations.replies import DecodedReply
from bulletin.core.operations.request_codec import DecodedRequest
from bulletin.roles.laboratory.descriptions import Event

READING_SECONDS: Final = 1.0
"""How long a reply may remain unread by a client that can send while it waits, such as a DEALER."""

REMEMBERED_MAX: Final = 256
"""The number of requests and replies that are remembered for one connection."""


class Rule(StrEnum):
    """A rule that a client can break."""

    CLOCK_MISSING = "clockMissing"
    """Every request carries the client's Lamport clock."""
    CLOCK_NOT_INCREMENTED = "clockNotIncremented"
    """The clock grows before each request."""
    REPLY_IGNORED = "replyIgnored"
    """After a reply, the clock is at least the reply's."""
    ID_REUSED = "idReused"
    """An id is used again only to retry the same request."""
    CLOCK_BEHIND = "clockBehind"
    """A doubt, not a verdict: a client that sends while it waits may be retrying, or not have read the reply."""


class ClientCheck:
    """Checks one client connection. It blames a client only for what is certain.

    :param awaits_replies: whether the client's socket can't send before it has read the previous reply.
    """

    def __init__(self, *, awaits_replies: bool) -> None:
        self._awaits_replies = awaits_replies
        self._reading_seconds = 0.0 if awaits_replies else READING_SECONDS
        self._received: int | None = None
        """The largest clock of the replies that the client must have read."""
        self._unread: deque[tuple[float, int]] = deque(maxlen=REMEMBERED_MAX)
        self._ids: deque[str | None] = deque(maxlen=REMEMBERED_MAX)
        self._clocks: deque[int] = deque(maxlen=REMEMBERED_MAX)

    def request(self, request: DecodedRequest, now: float) -> Event | None:
        """Return the rule that a request breaks, with the clocks that show it, or None."""
        while self._unread and now - self._unread[0][0] >= self._reading_seconds:
            self._received = max(self._received or 0, self._unread.popleft()[1])
        clock, id_ = request.clock, request.header.id
        if clock is None:  # an invalid request may have been refused before its clock was read
            return None if isinstance(request.request, Refusal) else {"rule": Rule.CLOCK_MISSING}
        if id_ is not None and id_ in self._ids:
            return None  # a retry may repeat the original bytes
        previous = self._clocks[-1] if self._clocks else -1
        # Among several requests in flight, one with an old clock may be a retry from an earlier connection.
        is_stuck = clock <= previous if self._awaits_replies else clock in self._clocks
        self._ids.append(id_)
        self._clocks.append(clock)
        if is_stuck:
            return {"rule": Rule.CLOCK_NOT_INCREMENTED, "sent": clock, "known": previous}
        if self._received is not None and clock <= self._received:
            rule = Rule.CLOCK_NOT_INCREMENTED if clock == self._received else Rule.REPLY_IGNORED
            rule = rule if self._awaits_replies else Rule.CLOCK_BEHIND
            return {"rule": rule, "sent": clock, "known": self._received}
        return None

    def reply(self, reply: DecodedReply, now: float) -> Event | None:
        """Record a reply to the client, and return the rule that it says was broken, or None."""
        if reply.clock is not None:
            self._unread.append((now, reply.clock))
        is_reused = isinstance(reply.result, Refusal) and reply.result.code is Code.ID_REUSED
        return {"rule": Rule.ID_REUSED} if is_reused else None
