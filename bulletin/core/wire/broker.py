"""The messages between brokers and servers. One frame carries all requests or replies of one reactor turn."""

import typing
from collections.abc import Iterable, Iterator
from enum import StrEnum
from typing import Annotated, Any, Final, NamedTuple

import attrs

from bulletin.core.board.text.validation import Text
from bulletin.core.errors import Code, Reason, Refusal
from bulletin.core.limits import BATCH_BYTES_MAX, CLOCK_MAX, NAME_BYTES_MAX
from bulletin.core.value_class import value
from bulletin.core.wire.fields import (
    CLOCK,
    FLAG,
    ITEMS_MAX,
    TIMESTAMP,
    Field,
    Integer,
    MessageCodec,
    Octets,
    OneOf,
    list_of,
    string,
)

HEARTBEAT_INTERVAL_SECONDS: Final = 0.4
"""The interval between heartbeats."""

HEARTBEAT_TIMEOUT_SECONDS: Final = 1.0
"""A broker considers a server dead after this long without a heartbeat from it.

A server that was stalled this long therefore drops its pending requests and announces a new session number.
"""

ID_BYTES: Final = 16
BROKER_ID_BYTES: Final = 8
"""Length of the random prefix of request ids, which a broker chooses at startup."""

SESSION_MAX: Final = 2**53
ATTEMPT_MAX: Final = 2**31 - 1
MILLISECONDS_MAX: Final = 2**31 - 1

SUCCESS, REFUSAL, RETRY_ELSEWHERE, BUSY = range(4)
"""The result codes in a server's reply to a broker.

``RETRY_ELSEWHERE`` asks the broker to try another server, or to pass this reply to the client if none is
left. ``BUSY`` refuses a read because of overload: another server is worth a try only if it has room.
"""


class ForwardedRequest(NamedTuple):
    """A client's request, as a broker forwards it to a server.

    :param attempt: how many times the broker has forwarded it, starting at 1.
    :param milliseconds_left: the time until the broker gives up and answers the client itself.
    """

    id: bytes
    attempt: int
    milliseconds_left: int
    body: bytes


class ForwardedReply(NamedTuple):
    """A server's reply to a request that a broker forwarded.

    The replying server need not be the one to which the broker sent the request.

    :param body: the reply for the client, in the client's envelope and encoding.
    """

    id: bytes
    attempt: int
    result: int
    body: bytes


@attrs.frozen
class TupleList:
    """A validator for lists of requests or replies. Items are plain arrays for speed, as a frame has hundreds.

    :param third_max: the maximum of the third element: a request's time left, or a reply's result.
    """

    cls: type[Any]
    third_max: int

    def __call__(self, raw: object, field: str) -> tuple[Any, ...]:
        if type(raw) is not list:
            raise Refusal(Code.INVALID_FIELD, field, Reason.WRONG_TYPE)
        for row in raw:
            if type(row) is not list or [*map(type, row)] != [bytes, int, int, bytes]:
                raise Refusal(Code.INVALID_FIELD, field, Reason.WRONG_TYPE)
            if len(row[0]) != ID_BYTES or not (1 <= row[1] <= ATTEMPT_MAX and 0 <= row[2] <= self.third_max):
                raise Refusal(Code.INVALID_FIELD, field, Reason.OUT_OF_RANGE)
        return tuple(map(self.cls._make, raw))


class _Sized(typing.Protocol):
    @property
    def body(self) -> bytes: ...


def batches[Row: _Sized](rows: Iterable[Row]) -> Iterator[tuple[Row, ...]]:
    """Split requests or replies into batches that each fit into one frame."""
    batch: list[Row] = []
    size = 0
    for row in rows:
        size += len(row.body)
        if batch and (size > BATCH_BYTES_MAX or len(batch) >= ITEMS_MAX // 6):
            yield tuple(batch)
            batch, size = [], len(row.body)
        batch.append(row)
    if batch:
        yield tuple(batch)


_SESSION: Final = Field("sessao", Integer(1, SESSION_MAX))
_CLUSTER: Final = Field("cluster", Octets(0, ID_BYTES))


class ReferenceVerdict(StrEnum):
    """The reference's latest reply to a server."""

    UNKNOWN = "unknown"
    ACCEPTED = "accepted"
    REJECTED = "rejected"


@value
class ServerHeartbeat:
    """A server's heartbeat to a broker.

    :param session: changes whenever the server has dropped its pending requests.
    :param term: the term in which the server is the leader, or 0.
    :param cluster: the id of the server's cluster, or empty if it has no data yet.
    :param waiting_reason: the wire name of the `Reason` why it has no data yet, or empty.
    """

    name: Annotated[str, Field("user", Text(NAME_BYTES_MAX))]
    session: Annotated[int, _SESSION]
    accepts: Annotated[bool, Field("aceita", FLAG)]
    term: Annotated[int, Field("termo", Integer(0, CLOCK_MAX))]
    clock: Annotated[int, CLOCK]
    timestamp: Annotated[float, TIMESTAMP]
    cluster: Annotated[bytes, _CLUSTER] = b""
    verdict: Annotated[ReferenceVerdict, Field("referencia", OneOf(ReferenceVerdict))] = (
        ReferenceVerdict.UNKNOWN
    )
    waiting_reason: Annotated[str, Field("motivo", string, "", is_extension=True)] = ""


@value
class Replies:
    """A batch of replies from a server."""

    replies: Annotated[tuple[ForwardedReply, ...], Field("respostas", TupleList(ForwardedReply, BUSY))]
    clock: Annotated[int, CLOCK]
    timestamp: Annotated[float, TIMESTAMP]


@value
class InProgress:
    """The requests that a server is working on, which need no retry. It replaces the previous list.

    It follows each heartbeat.

    :param received: the clock of the last batch from this broker. Later requests are still on their way.
    """

    ids: Annotated[tuple[bytes, ...], Field("pedidos", list_of(Octets(ID_BYTES, ID_BYTES)))]
    received: Annotated[int, Field("recebido", Integer(0, CLOCK_MAX))]
    clock: Annotated[int, CLOCK]
    timestamp: Annotated[float, TIMESTAMP]


@value
class BrokerHeartbeat:
    """A broker's heartbeat to a server.

    :param broker: the prefix of the broker's request ids.
    :param cluster: the id of the cluster that the broker serves, or empty.
    :param foreign_cluster: the id of another cluster whose servers connect to the broker, or empty.
    :param foreign_server: the name of one of those servers.
    """

    broker: Annotated[bytes, Field("broker", Octets(BROKER_ID_BYTES, BROKER_ID_BYTES))]
    clock: Annotated[int, CLOCK]
    timestamp: Annotated[float, TIMESTAMP]
    cluster: Annotated[bytes, _CLUSTER] = b""
    foreign_cluster: Annotated[bytes, _CLUSTER] = b""
    foreign_server: Annotated[str, Field("user", string)] = ""


@value
class Requests:
    """A batch of client requests from a broker to a server.

    :param session: the session number from the server's heartbeat. The server drops the batch if its number
        has changed since.
    """

    session: Annotated[int, _SESSION]
    requests: Annotated[
        tuple[ForwardedRequest, ...], Field("pedidos", TupleList(ForwardedRequest, MILLISECONDS_MAX))
    ]
    clock: Annotated[int, CLOCK]
    timestamp: Annotated[float, TIMESTAMP]


ToBroker = ServerHeartbeat | Replies | InProgress
ToServer = BrokerHeartbeat | Requests

TO_BROKER: Final = MessageCodec[ToBroker](
    {"heartbeat": ServerHeartbeat, "reply": Replies, "claims": InProgress}
)
TO_SERVER: Final = MessageCodec[ToServer]({"heartbeat": BrokerHeartbeat, "request": Requests})
