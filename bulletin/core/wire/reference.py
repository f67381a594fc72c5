"""The requests to the reference, and its replies.

Servers of other teams use these messages, too (``docs/reference/protocol.md``).  Requests may use both envelopes in both encodings, and
the reply uses the same.  In JSON, bytes are hexadecimal.
"""

from typing import Annotated, Any, Final

from bulletin.core.board.validation import Text
from bulletin.core.clocks import SECONDS_MAX, Standing, State
from bulletin.core.errors import ENGLISH, N_, Code, Reason, Refusal
from bulletin.core.limits import ENDPOINT_BYTES_MAX, KIB, MEMBERS_MAX, NAME_BYTES_MAX, RANK_MAX
from bulletin.core.log.membership import ID_BYTES
from bulletin.core.value import value
from bulletin.core.wire.envelope import (
    UNREADABLE,
    Dialect,
    Encoding,
    Envelope,
    Heading,
    clock_of,
    open_envelope,
    seal,
    unreadable,
)
from bulletin.core.wire.fields import (
    FLAG,
    Beside,
    Field,
    Integer,
    Octets,
    OneOf,
    Real,
    make,
    rows,
    sent,
)
from bulletin.core.wire.replies import fields_of_refusal, read_refusal
from bulletin.core.wire.texts import seconds_of

INTERVAL: Final = 1.0
"""Seconds between two heartbeats of a server."""

SILENCE: Final = 3 * INTERVAL
"""Seconds without a message after which either side counts as gone."""

REQUEST_BYTES_MAX: Final = 128 * KIB
"""Enough for a founding document of 64 members in hexadecimal."""

REPLY_BYTES_MAX: Final = 512 * KIB
"""Enough for a list of 1024 servers."""

DOCUMENT_BYTES_MAX: Final = 48 * KIB
SERVERS_MAX: Final = 2048
COUNT_MAX: Final = 2**63 - 1
ROUND_MAX: Final = 2**53
PROBES_MAX: Final = 64
SENTENCE_BYTES_MAX: Final = 1024

NO_BROKER: Final = N_("No broker answers. Start one, or check --broker.")
"""The problem of a server without a broker."""

_COUNT: Final = Integer(0, COUNT_MAX)
_SECONDS: Final = Real(-SECONDS_MAX, SECONDS_MAX)
_LENGTH: Final = Real(0.0, SECONDS_MAX)
_ID: Final = Octets(ID_BYTES, ID_BYTES)
_NAME: Final = Text(NAME_BYTES_MAX)

_USER: Final = Field("user", _NAME)
_MEMBER: Final = Field("membro", _ID, None)
_DOCUMENT: Final = Field("documento", Octets(1, DOCUMENT_BYTES_MAX), None)
_RANK: Final = Field("rank", Integer(1, RANK_MAX))
_ROUND: Final = Field("rodada", Integer(0, ROUND_MAX))
_PROBE: Final = Field("sonda", Integer(1, PROBES_MAX))
_LEFT: Final = Field("resta", _SECONDS, 0.0, always=True)
_RATE: Final = Field("taxa", Real(-1e6, 1e6), 0.0, always=True)
_STATE: Final = Field("estado", OneOf(State))
_NONCE: Final = Field("pedido", _COUNT, None)


def known(given: object, field: str) -> bool:
    """Whether a status is ``OK``, not ``unknown``."""
    return bool(OneOf(("OK", "unknown"))(given, field) == "OK")


_KNOWN: Final = Field("status", known, pack=lambda is_known: "OK" if is_known else "unknown")


class ReferenceRequest:
    """A request to the reference, or an answer to its probe."""

    __slots__ = ()


class ReferenceReply:
    """A reply of the reference, or another message that it sends."""

    __slots__ = ()


# Servers


@value
class LogState:
    """A server's log, as the server itself sees it.

    :param leader: the leader's name, or None if the server knows none.
    """

    term: Annotated[int, Field("termo", _COUNT)]
    last: Annotated[int, Field("indice", _COUNT)]
    commit: Annotated[int, Field("confirmado", _COUNT)]
    leader: Annotated[str | None, Field("coordinator", _NAME, None)] = None


def _shortened(sentence: str) -> str:
    return sentence.encode(errors="replace")[:SENTENCE_BYTES_MAX].decode(errors="ignore")


@value
class Condition:
    """What a server says about itself.

    :param problem: why it doesn't do all of its work, in one sentence; None if it does.
    :param free: free bytes on its disk.
    :param used: bytes of its directory.
    """

    version: Annotated[str, Field("versao", Text(64))]
    problem: Annotated[str | None, Field("problema", Text(SENTENCE_BYTES_MAX), None, pack=_shortened)] = None
    free: Annotated[int | None, Field("livres", _COUNT, None)] = None
    used: Annotated[int | None, Field("ocupados", _COUNT, None)] = None


@value
class RankRequest(ReferenceRequest):
    """Register, and get the rank.  Old clients send only their name.

    :param endpoint: where other servers reach this one.
    :param member: the random id of its directory.
    :param document: the founding document if it has one, so that a reference that lost its disk learns it.
    :param expect: how many servers found a new cluster.
    """

    user: Annotated[str, _USER]
    endpoint: Annotated[str, Field("endereco", Text(ENDPOINT_BYTES_MAX), "")]
    member: Annotated[bytes | None, _MEMBER]
    document: Annotated[bytes | None, _DOCUMENT]
    expect: Annotated[int | None, Field("esperados", Integer(1, MEMBERS_MAX), None)]


@value
class RankReply(ReferenceReply):
    """The rank, and the founding document if there is one."""

    rank: Annotated[int, _RANK]
    document: Annotated[bytes | None, _DOCUMENT]


@value
class ListRequest(ReferenceRequest):
    """Asks for the servers that are alive."""


@value
class ListedServer:
    """A server in a list.  Only members of the cluster get ``member`` and ``alive``."""

    name: Annotated[str, Field("name", _NAME)]
    rank: Annotated[int, _RANK]
    endpoint: Annotated[str, Field("endereco", Text(ENDPOINT_BYTES_MAX), "", always=True)]
    member: Annotated[bytes | None, _MEMBER] = None
    alive: Annotated[bool, Field("vivo", FLAG, absent=True)] = True


@value
class ListReply(ReferenceReply):
    """The servers that are alive, by rank."""

    servers: Annotated[tuple[ListedServer, ...], rows("list", ListedServer, SERVERS_MAX)]


@value
class HeartbeatRequest(ReferenceRequest):
    """The server is alive.

    :param cluster: the cluster's id, or None if the server is empty.
    :param roster: all servers of the board (:class:`bulletin.core.log.membership.Roster`); the leader sends it.
    """

    user: Annotated[str, _USER]
    member: Annotated[bytes | None, _MEMBER]
    cluster: Annotated[bytes | None, Field("cluster", _ID, None)]
    log: Annotated[LogState | None, Beside(LogState)] = None
    condition: Annotated[Condition | None, Beside(Condition)] = None
    roster: Annotated[bytes | None, Field("servidores", Octets(1, DOCUMENT_BYTES_MAX), None)] = None


@value
class HeartbeatReply(ReferenceReply):
    """The answer to a heartbeat.

    :param known: if not, the server has to ask for its rank again.
    :param members: for a server with data: the servers of its cluster that have registered, and those that want to join.
    """

    known: Annotated[bool, _KNOWN]
    document: Annotated[bytes | None, _DOCUMENT]
    members: Annotated[tuple[ListedServer, ...], rows("list", ListedServer, SERVERS_MAX, absent=())] = ()


@value
class MembersRequest(ReferenceRequest):
    """Asks for the state of the servers."""


@value
class MemberRow:
    """A server, as the reference knows it.

    :param age: seconds since its last heartbeat, or None if there was none since the reference started.
    :param beats: its heartbeats since then.
    """

    name: Annotated[str, Field("name", _NAME)]
    rank: Annotated[int, _RANK]
    alive: Annotated[bool, Field("vivo", FLAG)]
    age: Annotated[float | None, Field("idade", _LENGTH, None)] = None
    beats: Annotated[int, Field("batidas", _COUNT, 0, always=True)] = 0
    log: Annotated[LogState | None, Beside(LogState)] = None
    condition: Annotated[Condition | None, Beside(Condition)] = None


@value
class MembersReply(ReferenceReply):
    """The members of the cluster, alive or not; before there is one, the servers that are alive.  By rank."""

    members: Annotated[tuple[MemberRow, ...], rows("members", MemberRow, MEMBERS_MAX)]


# Clocks


@value
class ClockRequest(ReferenceRequest):
    """Asks for the board's time."""


@value
class ClockReply(ReferenceReply):
    """The board's time, in seconds since the epoch."""

    time: Annotated[float, Field("time", _SECONDS)]


@value
class Probe(ReferenceReply):
    """The reference asks what a server's clock shows.

    :param round: no other round has this number, not even one of an earlier start.
    :param number: from 1 in each round.
    """

    round: Annotated[int, _ROUND]
    number: Annotated[int, _PROBE]


@value
class ProbeAnswer(ReferenceRequest):
    """A server's answer to a :class:`Probe`.

    :param time: the time of its corrected clock.
    :param bound: the largest error of that, or None if the clock was never set.
    :param left: seconds that it still has to correct.
    :param machine: the time of the machine's own clock.  Servers of other teams don't send it.
    """

    user: Annotated[str, _USER]
    round: Annotated[int, _ROUND]
    number: Annotated[int, _PROBE]
    time: Annotated[float, Field("hora", _SECONDS)]
    bound: Annotated[float | None, Field("incerteza", _LENGTH, None)]
    left: Annotated[float, _LEFT]
    ppm: Annotated[float, _RATE]
    state: Annotated[State, _STATE]
    machine: Annotated[float | None, Field("maquina", _SECONDS, None)] = None


@value
class Adjustment(ReferenceReply):
    """How far a server's clock is off.  It names the time that it refers to, so it is still right if it comes late.

    :param shown: the time in one of the server's answers.
    :param difference: the board's time at that moment, minus ``shown``.
    :param error: the largest error of that.
    :param source: changes if the reference's clock has jumped or was started anew.
    """

    shown: Annotated[float, Field("hora", _SECONDS)]
    difference: Annotated[float, Field("ajuste", _SECONDS)]
    error: Annotated[float, Field("incerteza", _LENGTH)]
    source: Annotated[int, Field("fonte", Integer(0, ROUND_MAX))]


@value
class RoundRequest(ReferenceRequest):
    """A server asks for a round of the clocks."""

    user: Annotated[str, _USER]


@value
class RoundReply(ReferenceReply):
    """Whether the reference knows the server by this connection, and so holds a round soon."""

    known: Annotated[bool, _KNOWN]


@value
class ClocksRequest(ReferenceRequest):
    """Asks for the state of all clocks."""


@value
class ClockRow:
    """A clock in the latest round.

    :param rank: the server's; 0 is the reference.
    :param offset: how far the clock was ahead of the board's time; ``error`` is the largest error of that.
    :param bound: the clock's largest error by its server's own account.
    :param trip: the shortest round trip.
    :param age: seconds since the measurement.
    """

    name: Annotated[str, Field("name", _NAME)]
    rank: Annotated[int, Field("rank", Integer(0, RANK_MAX))]
    offset: Annotated[float | None, Field("offset", _SECONDS, None, always=True)] = None
    error: Annotated[float | None, Field("margem", _LENGTH, None, always=True)] = None
    bound: Annotated[float | None, Field("incerteza", _LENGTH, None, always=True)] = None
    left: Annotated[float, _LEFT] = 0.0
    ppm: Annotated[float, _RATE] = 0.0
    trip: Annotated[float | None, Field("ida_e_volta", _LENGTH, None, always=True)] = None
    age: Annotated[float | None, Field("idade", _LENGTH, None, always=True)] = None
    state: Annotated[State, _STATE] = State.NEVER
    standing: Annotated[Standing | None, Field("rodada", OneOf(Standing), None, always=True)] = None


@value
class ClocksReply(ReferenceReply):
    """All clocks: the reference's first, then by rank."""

    time: Annotated[float, Field("time", _SECONDS)]
    rounds: Annotated[int, Field("rodadas", Integer(0, ROUND_MAX))]
    clocks: Annotated[tuple[ClockRow, ...], rows("clocks", ClockRow, 2 * MEMBERS_MAX + 1)]


REQUESTS: Final[dict[object, type[ReferenceRequest]]] = {
    "rank": RankRequest,
    "list": ListRequest,
    "heartbeat": HeartbeatRequest,
    "members": MembersRequest,
    "clock": ClockRequest,
    "sonda": ProbeAnswer,
    "rodada": RoundRequest,
    "clocks": ClocksRequest,
}
REPLIES: Final[dict[object, type[ReferenceReply]]] = {
    "rank": RankReply,
    "list": ListReply,
    "heartbeat": HeartbeatReply,
    "members": MembersReply,
    "clock": ClockReply,
    "sonda": Probe,
    "ajuste": Adjustment,
    "rodada": RoundReply,
    "clocks": ClocksReply,
}
_NAMES: Final[dict[type, str]] = {
    made: str(name) for table in (REQUESTS, REPLIES) for name, made in table.items()
}


@value
class Addressed:
    """A request or a reply, with the data of its envelope.

    :param body: if a request is not valid, the refusal to reply with; in a reply, it may be the reference's refusal.
    :param nonce: the request's number, which its reply repeats; old clients send none.
    :param name: the operation's name, which a refusal does not have.
    """

    body: ReferenceRequest | ReferenceReply | Refusal
    dialect: Dialect = Dialect.SERVICE
    clock: int | None = None
    timestamp: float | None = None
    nonce: int | None = None
    encoding: Encoding = Encoding.MSGPACK
    name: str = ""


def encode(message: Addressed) -> bytes:
    body = message.body
    heading = Heading(message.dialect, message.encoding, _NAMES.get(type(body), message.name or UNREADABLE))
    if isinstance(body, Refusal):
        fields = fields_of_refusal(heading, body, body.sentence(ENGLISH))
        fields["msg"] = fields["message"]
    else:
        answers = isinstance(body, ReferenceReply) and not isinstance(body, Probe | Adjustment)
        fields = ({"status": "sucesso"} if answers else {}) | sent(body)
    if message.nonce is not None:
        fields["pedido"] = message.nonce
    if message.encoding is Encoding.JSON:
        fields = _with_hex(fields)
    return seal(heading, fields, message.clock, message.timestamp)


def _with_hex(value: Any) -> Any:
    """The same value with hexadecimal digits in place of bytes."""
    if isinstance(value, bytes):
        return value.hex()
    if isinstance(value, dict):
        return {key: _with_hex(item) for key, item in value.items()}
    if isinstance(value, list):
        return [_with_hex(item) for item in value]
    return value


def read_request(frame: bytes) -> Addressed:
    """The request in a frame.  If it can't be read, its body is the refusal to answer with."""
    heading = unreadable(frame)
    try:
        envelope = _open(frame, REQUEST_BYTES_MAX)
    except Refusal as refusal:
        return Addressed(refusal, heading.dialect, None, None, None, heading.encoding, heading.name)
    made = REQUESTS.get(envelope.name) if isinstance(envelope.name, str) else None
    name = heading.name if made is None else str(envelope.name)
    clock = nonce = None
    body: ReferenceRequest | Refusal
    try:
        fields = _fields_in(envelope)
        nonce = _NONCE.read(fields)
        clock = clock_of(_beside(envelope, "clock"))
        if made is None:
            raise Refusal(Code.UNKNOWN_OPERATION)
        body = make(made, fields)
    except Refusal as refusal:
        body = refusal
    timestamp = seconds_of(_beside(envelope, "timestamp"))
    return Addressed(body, envelope.dialect, clock, timestamp, nonce, envelope.encoding, name)


def decode_reply(frame: bytes) -> Addressed:
    """The reply in a frame.

    :raises Refusal: the frame has no valid reply.
    """
    envelope = _open(frame, REPLY_BYTES_MAX)
    fields = _fields_in(envelope)
    name = envelope.name if isinstance(envelope.name, str) else ""
    body: ReferenceReply | Refusal
    if fields.get("status") == "erro":
        body = read_refusal(fields)
    elif name in REPLIES:
        body = make(REPLIES[name], fields)
    else:
        raise Refusal(Code.UNKNOWN_OPERATION)
    clock, timestamp = clock_of(_beside(envelope, "clock")), seconds_of(_beside(envelope, "timestamp"))
    return Addressed(body, envelope.dialect, clock, timestamp, _NONCE.read(fields), envelope.encoding, name)


def _open(frame: bytes, bytes_max: int) -> Envelope:
    return open_envelope(frame, bytes_max=bytes_max, nesting_max=4, items_max=16 * KIB)


def _fields_in(envelope: Envelope) -> dict[str, Any]:
    if envelope.inner is None:
        raise Refusal(Code.MALFORMED, envelope.inner_key, Reason.NOT_A_MAP)
    return envelope.inner


def _beside(envelope: Envelope, name: str) -> Any:
    """A field of the inner map, or, without it, of the outer one."""
    value = None if envelope.inner is None else envelope.inner.get(name)
    return envelope.outer.get(name) if value is None else value
