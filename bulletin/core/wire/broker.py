"""The messages between brokers and servers.  One frame has all requests or replies of one turn of the reactor."""

from collections.abc import Iterable, Iterator
from typing import Annotated, Any, Final, NamedTuple, Protocol as Shape, TypeVar

import attrs

from bulletin.core.board.validation import Text
from bulletin.core.errors import Code, Reason, Refusal
from bulletin.core.limits import BATCH_BYTES_MAX, CLOCK_MAX, NAME_BYTES_MAX
from bulletin.core.value import value
from bulletin.core.wire.fields import (
    CLOCK,
    FLAG,
    ITEMS_MAX,
    TIMESTAMP,
    Field,
    Integer,
    Octets,
    Protocol,
)

BEAT: Final = 0.4
"""Seconds between two heartbeats."""

SILENCE: Final = 1.0
"""A broker gives up a server that is silent for this many seconds.  A server that stood still for as long begins a new session."""

ID_BYTES: Final = 16
BROKER_BYTES: Final = 8
"""A request's id begins with this many random bytes, which a broker chooses at its start."""

SESSION_MAX: Final = 2**53
ATTEMPT_MAX: Final = 2**31 - 1
MILLISECONDS_MAX: Final = 2**31 - 1

SUCCESS, REFUSAL, LATER = range(3)
"""Results of a request.  ``LATER`` asks the broker to try another server; its body is the client's answer if there is none."""


class Request(NamedTuple):
    """A client's request.

    :param attempt: 1, 2, 3, …: how often the broker has given it to a server.
    :param milliseconds_left: until the broker answers the client itself.
    """

    id: bytes
    attempt: int
    milliseconds_left: int
    body: bytes


class Reply(NamedTuple):
    """A server's reply to one attempt.  It need not come from the server that was asked.

    :param body: the client's reply, in its envelope and encoding.
    """

    id: bytes
    attempt: int
    result: int
    body: bytes


@attrs.frozen
class Arrays:
    """Reads requests or replies.  Each is a plain array, for speed: there are hundreds in a frame.

    :param third_max: the largest third value.
    """

    made: type[Any]
    third_max: int

    def __call__(self, given: object, field: str) -> tuple[Any, ...]:
        if type(given) is not list:
            raise Refusal(Code.INVALID_FIELD, field, Reason.WRONG_TYPE)
        for row in given:
            if type(row) is not list or [*map(type, row)] != [bytes, int, int, bytes]:
                raise Refusal(Code.INVALID_FIELD, field, Reason.WRONG_TYPE)
            if len(row[0]) != ID_BYTES or not (1 <= row[1] <= ATTEMPT_MAX and 0 <= row[2] <= self.third_max):
                raise Refusal(Code.INVALID_FIELD, field, Reason.OUT_OF_RANGE)
        return tuple(map(self.made._make, given))


class _Sized(Shape):
    @property
    def body(self) -> bytes: ...


Row = TypeVar("Row", bound=_Sized)


def batches(rows: Iterable[Row]) -> Iterator[tuple[Row, ...]]:
    """Divide requests or replies into parts that fit into a frame each."""
    part: list[Row] = []
    size = 0
    for row in rows:
        size += len(row.body)
        if part and (size > BATCH_BYTES_MAX or len(part) >= ITEMS_MAX // 6):
            yield tuple(part)
            part, size = [], len(row.body)
        part.append(row)
    if part:
        yield tuple(part)


_SESSION: Final = Field("sessao", Integer(1, SESSION_MAX))


@value
class ServerHeartbeat:
    """The server is alive.

    :param session: a new number if the server has forgotten the requests that it had.
    :param term: the term that it leads, or 0.
    """

    name: Annotated[str, Field("user", Text(NAME_BYTES_MAX))]
    session: Annotated[int, _SESSION]
    accepts: Annotated[bool, Field("aceita", FLAG)]
    term: Annotated[int, Field("termo", Integer(0, CLOCK_MAX))]
    clock: Annotated[int, CLOCK]
    timestamp: Annotated[float, TIMESTAMP]


@value
class Replies:
    """A server's replies."""

    replies: Annotated[tuple[Reply, ...], Field("respostas", Arrays(Reply, LATER))]
    clock: Annotated[int, CLOCK]
    timestamp: Annotated[float, TIMESTAMP]


@value
class BrokerHeartbeat:
    """The broker is alive, and knows the server.

    :param broker: the bytes with which the ids of its requests begin.
    """

    broker: Annotated[bytes, Field("broker", Octets(BROKER_BYTES, BROKER_BYTES))]
    clock: Annotated[int, CLOCK]
    timestamp: Annotated[float, TIMESTAMP]


@value
class Requests:
    """Requests for a server, in its session."""

    session: Annotated[int, _SESSION]
    requests: Annotated[tuple[Request, ...], Field("pedidos", Arrays(Request, MILLISECONDS_MAX))]
    clock: Annotated[int, CLOCK]
    timestamp: Annotated[float, TIMESTAMP]


ToBroker = ServerHeartbeat | Replies
ToServer = BrokerHeartbeat | Requests

TO_BROKER: Final = Protocol[ToBroker]({"heartbeat": ServerHeartbeat, "reply": Replies})
TO_SERVER: Final = Protocol[ToServer]({"heartbeat": BrokerHeartbeat, "request": Requests})
