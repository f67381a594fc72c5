"""The requests to the reference, and its replies.

Third-party servers use these messages too (``docs/reference/protocol.md``). A request may use either envelope format and either
encoding, and its reply uses the same. In JSON, bytes are sent as hexadecimal strings.
"""

from typing import Annotated, Any, Final

from bulletin.core.board.text.validation import Text
from bulletin.core.clocks import SECONDS_MAX, RoundResult, SyncState
from bulletin.core.errors import N_, Code, Reason, Refusal
from bulletin.core.languages import ENGLISH
from bulletin.core.levels import FIRST_LEVEL
from bulletin.core.limits import ENDPOINT_BYTES_MAX, KIB, MEMBERS_MAX, NAME_BYTES_MAX, RANK_MAX
from bulletin.core.log.membership import ID_BYTES
from bulletin.core.utf8 import decode_prefix
from bulletin.core.value_class import value
from bulletin.core.wire.envelope import (
    UNREADABLE_OPERATION,
    Dialect,
    Encoding,
    Envelope,
    Header,
    decode_envelope,
    encode_envelope,
    fallback_header,
    parse_clock,
)
from bulletin.core.wire.fields import (
    FLAG,
    Field,
    InlineObject,
    Integer,
    Octets,
    OneOf,
    Real,
    from_fields,
    list_of,
    object_list_field,
    string,
    to_fields,
)
from bulletin.core.wire.refusals import fields_of_refusal, read_refusal
from bulletin.core.wire.timestamps import parse_timestamp

HEARTBEAT_INTERVAL_SECONDS: Final = 1.0
"""The interval between a server's heartbeats."""

HEARTBEAT_TIMEOUT_SECONDS: Final = 3 * HEARTBEAT_INTERVAL_SECONDS
"""Silence after which a server or the reference considers the other dead."""

REQUEST_BYTES_MAX: Final = 128 * KIB
"""Maximum size of a request: enough for a bootstrap document of 64 members in hexadecimal."""

REPLY_BYTES_MAX: Final = 512 * KIB
"""Maximum size of a reply: enough for a list of 1024 servers."""

DOCUMENT_BYTES_MAX: Final = 48 * KIB
SERVERS_MAX: Final = 2048
COUNT_MAX: Final = 2**63 - 1
ROUND_MAX: Final = 2**53
PROBES_MAX: Final = 64
PROBLEM_BYTES_MAX: Final = 1024

NO_BROKER: Final = N_("No broker answers. Start one, or check --broker.")
"""The problem that a server reports while it cannot reach a broker."""

_COUNT: Final = Integer(0, COUNT_MAX)
_SECONDS: Final = Real(-SECONDS_MAX, SECONDS_MAX)
_DURATION: Final = Real(0.0, SECONDS_MAX)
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
_STATE: Final = Field("estado", OneOf(SyncState))
_LEVEL: Final = Field("nivel", Integer(FIRST_LEVEL, COUNT_MAX), None)
_HOLDS_UPGRADE: Final = Field("retem", FLAG, default=False)
_NONCE: Final = Field("pedido", _COUNT, None)


def is_status_ok(raw: object, field: str) -> bool:
    """Validate a status, and return True for ``OK`` or False for ``unknown``."""
    return bool(OneOf(("OK", "unknown"))(raw, field) == "OK")


_KNOWN: Final = Field("status", is_status_ok, pack=lambda is_known: "OK" if is_known else "unknown")


class ReferenceRequest:
    """Base class of the messages sent to the reference: requests, and the clock readings that it asked for."""

    __slots__ = ()


class ReferenceReply:
    """Base class of the reference's messages: replies, requests for clock readings, and clock corrections."""

    __slots__ = ()


# Servers


@value
class LogState:
    """The state of a server's log, as the server reports it.

    :param leader: the leader's name, or None if the server knows of none.
    """

    term: Annotated[int, Field("termo", _COUNT)]
    last: Annotated[int, Field("indice", _COUNT)]
    commit: Annotated[int, Field("confirmado", _COUNT)]
    leader: Annotated[str | None, Field("coordinator", _NAME, None)] = None


def _truncate(message: str) -> str:
    return decode_prefix(message.encode(errors="replace"), PROBLEM_BYTES_MAX)


def _read_names(raw: object, field: str) -> tuple[str, ...]:
    """Read names that are sent as lines of one text. A list would nest a reply more deeply than clients accept."""
    return list_of(_NAME, MEMBERS_MAX)(string(raw, field).split("\n"), field)


@value
class ServerHealth:
    """A server's version, health and disk usage, as the server reports them.

    :param problem: a one-sentence description of what impairs the server, or None if it is healthy.
    :param free: the free bytes on its disk.
    :param used: the size of its data directory, in bytes.
    :param unreachable: the names of the peers to which it has no connection.
    :param installed: the version that it would run after a restart.
    :param level: the highest level that it supports (:mod:`bulletin.core.levels`).
    :param holds_upgrade: whether it runs with ``--hold-upgrade``.
    :param backup_problem: the code of a finding about its machine's backups, or empty.
    :param password_failure: the error that keeps it from hashing passwords, or empty.
    """

    version: Annotated[str, Field("versao", Text(64))]
    problem: Annotated[str | None, Field("problema", Text(PROBLEM_BYTES_MAX), None, pack=_truncate)] = None
    free: Annotated[int | None, Field("livres", _COUNT, None)] = None
    used: Annotated[int | None, Field("ocupados", _COUNT, None)] = None
    unreachable: Annotated[tuple[str, ...], Field("inalcancaveis", _read_names, (), pack="\n".join)] = ()
    installed: Annotated[str | None, Field("instalada", Text(64), None)] = None
    level: Annotated[int | None, _LEVEL] = None
    holds_upgrade: Annotated[bool, _HOLDS_UPGRADE] = False
    backup_problem: Annotated[str, Field("copia", Text(64), "")] = ""
    password_failure: Annotated[str, Field("senhas", Text(PROBLEM_BYTES_MAX), "", pack=_truncate)] = ""


@value
class RankRequest(ReferenceRequest):
    """A request to register a server and get its rank. Third-party servers send only their name.

    :param endpoint: the address at which peers reach the server.
    :param member: the random id of its data directory.
    :param document: its bootstrap document, if any, so that a reference that lost its disk can recover it.
    :param expect: the number of servers that bootstrap a new cluster.
    """

    user: Annotated[str, _USER]
    endpoint: Annotated[str, Field("endereco", Text(ENDPOINT_BYTES_MAX), "")]
    member: Annotated[bytes | None, _MEMBER]
    document: Annotated[bytes | None, _DOCUMENT]
    expect: Annotated[int | None, Field("esperados", Integer(1, MEMBERS_MAX), None)]


@value
class RankReply(ReferenceReply):
    """The server's rank, and the bootstrap document if there is one."""

    rank: Annotated[int, _RANK]
    document: Annotated[bytes | None, _DOCUMENT]


@value
class ListRequest(ReferenceRequest):
    """A request for the list of live servers."""


@value
class ListedServer:
    """One server in a list. The fields from ``member`` on are sent only to members of the cluster.

    :param level: the highest level that it supports, or None if that is unknown.
    :param free: like ``used`` and ``backup_problem``, as in its latest `ServerHealth`.
    """

    name: Annotated[str, Field("name", _NAME)]
    rank: Annotated[int, _RANK]
    endpoint: Annotated[str, Field("endereco", Text(ENDPOINT_BYTES_MAX), "", always=True)]
    member: Annotated[bytes | None, _MEMBER] = None
    alive: Annotated[bool, Field("vivo", FLAG, default=True)] = True
    level: Annotated[int | None, _LEVEL] = None
    holds_upgrade: Annotated[bool, _HOLDS_UPGRADE] = False
    free: Annotated[int | None, Field("livres", _COUNT, None)] = None
    used: Annotated[int | None, Field("ocupados", _COUNT, None)] = None
    backup_problem: Annotated[str, Field("copia", Text(64), "")] = ""


@value
class ListReply(ReferenceReply):
    """The live servers, sorted by rank."""

    servers: Annotated[tuple[ListedServer, ...], object_list_field("list", ListedServer, SERVERS_MAX)]


@value
class HeartbeatRequest(ReferenceRequest):
    """A server's heartbeat to the reference.

    :param cluster: the cluster's id, or None if the server has no data yet.
    :param membership: the encoded :class:`~bulletin.core.log.membership.Membership`. Only the leader sends it.
    """

    user: Annotated[str, _USER]
    member: Annotated[bytes | None, _MEMBER]
    cluster: Annotated[bytes | None, Field("cluster", _ID, None)]
    log: Annotated[LogState | None, InlineObject(LogState)] = None
    condition: Annotated[ServerHealth | None, InlineObject(ServerHealth)] = None
    membership: Annotated[bytes | None, Field("servidores", Octets(1, DOCUMENT_BYTES_MAX), None)] = None


@value
class HeartbeatReply(ReferenceReply):
    """The reference's reply to a server's heartbeat.

    :param known: whether the server is registered. If not, it must register again by requesting its rank.
    :param members: the registered servers of the same cluster, and the servers that want to join it. The list
        is sent only to a server that already stores the cluster's data.
    """

    known: Annotated[bool, _KNOWN]
    document: Annotated[bytes | None, _DOCUMENT]
    members: Annotated[
        tuple[ListedServer, ...], object_list_field("list", ListedServer, SERVERS_MAX, default=())
    ] = ()


@value
class MembersRequest(ReferenceRequest):
    """A request for the status of the cluster's members."""


@value
class MemberRow:
    """The status of one server, as the reference knows it.

    :param age: the seconds since its last heartbeat, or None if there was none since the reference started.
    :param beats: the number of its heartbeats since the reference started.
    :param votes: whether it counts towards the quorum. No server does if the log is in etcd.
    """

    name: Annotated[str, Field("name", _NAME)]
    rank: Annotated[int, _RANK]
    alive: Annotated[bool, Field("vivo", FLAG)]
    age: Annotated[float | None, Field("idade", _DURATION, None)] = None
    beats: Annotated[int, Field("batidas", _COUNT, 0, always=True)] = 0
    log: Annotated[LogState | None, InlineObject(LogState)] = None
    condition: Annotated[ServerHealth | None, InlineObject(ServerHealth)] = None
    votes: Annotated[bool, Field("vota", FLAG, True)] = True


@value
class MembersReply(ReferenceReply):
    """The cluster's members, alive or not, sorted by rank. Before bootstrap, it lists the live servers instead."""

    members: Annotated[tuple[MemberRow, ...], object_list_field("members", MemberRow, MEMBERS_MAX)]


# Clocks


@value
class ClockRequest(ReferenceRequest):
    """A request for the board's time."""


@value
class ClockReply(ReferenceReply):
    """The board's time, in seconds since the epoch."""

    time: Annotated[float, Field("time", _SECONDS)]


@value
class Probe(ReferenceReply):
    """The reference's request for a reading of a server's clock.

    :param round: the id of the synchronisation round, which is unique even across restarts.
    :param number: the probe's number within the round, starting at 1.
    """

    round: Annotated[int, _ROUND]
    number: Annotated[int, _PROBE]


@value
class ProbeAnswer(ReferenceRequest):
    """A server's clock reading, sent when the reference asks for it during clock synchronisation.

    :param time: the reading of its corrected clock.
    :param bound: the error bound of that reading, or None if the clock was never synchronised.
    :param left: the seconds of correction that are still to be applied.
    :param machine: the reading of the machine's own clock. Third-party servers don't send it.
    """

    user: Annotated[str, _USER]
    round: Annotated[int, _ROUND]
    number: Annotated[int, _PROBE]
    time: Annotated[float, Field("hora", _SECONDS)]
    bound: Annotated[float | None, Field("incerteza", _DURATION, None)]
    left: Annotated[float, _LEFT]
    ppm: Annotated[float, _RATE]
    state: Annotated[SyncState, _STATE]
    machine: Annotated[float | None, Field("maquina", _SECONDS, None)] = None


@value
class Adjustment(ReferenceReply):
    """A correction for a server's clock.

    It is relative to an earlier clock reading, so it stays valid if delayed.

    :param reading: the clock reading from one of the server's answers.
    :param difference: the board's time at that moment, minus ``reading``.
    :param error: the error bound of ``difference``.
    :param source: changes whenever the reference's clock has jumped or restarted.
    :param delayed_jump: the seconds of a jump of the machines' date that the board has not followed yet.
    """

    reading: Annotated[float, Field("hora", _SECONDS)]
    difference: Annotated[float, Field("ajuste", _SECONDS)]
    error: Annotated[float, Field("incerteza", _DURATION)]
    source: Annotated[int, Field("fonte", Integer(0, ROUND_MAX))]
    delayed_jump: Annotated[float, Field("salto", _DURATION, 0.0)] = 0.0


@value
class RoundRequest(ReferenceRequest):
    """A server's request for a clock synchronisation round."""

    user: Annotated[str, _USER]


@value
class RoundReply(ReferenceReply):
    """The reference's reply when a server asks it to synchronise the clocks.

    :param known: whether the requesting server is registered on this connection. If so, synchronisation
        starts soon.
    """

    known: Annotated[bool, _KNOWN]


@value
class ClocksRequest(ReferenceRequest):
    """A request for the status of all clocks."""


@value
class ClockRow:
    """The status of one clock in the latest round.

    :param rank: the server's rank, or 0 for the reference.
    :param offset: how far the clock was ahead of the board's time.
    :param error: the error bound of ``offset``.
    :param bound: the error bound that the server reports for its own clock.
    :param trip: the shortest round-trip time.
    :param age: the seconds since the measurement.
    :param machine: how far the wall clock of the server's machine was ahead of the board's time.
    """

    name: Annotated[str, Field("name", _NAME)]
    rank: Annotated[int, Field("rank", Integer(0, RANK_MAX))]
    offset: Annotated[float | None, Field("offset", _SECONDS, None, always=True)] = None
    error: Annotated[float | None, Field("margem", _DURATION, None, always=True)] = None
    bound: Annotated[float | None, Field("incerteza", _DURATION, None, always=True)] = None
    left: Annotated[float, _LEFT] = 0.0
    ppm: Annotated[float, _RATE] = 0.0
    trip: Annotated[float | None, Field("ida_e_volta", _DURATION, None, always=True)] = None
    age: Annotated[float | None, Field("idade", _DURATION, None, always=True)] = None
    state: Annotated[SyncState, _STATE] = SyncState.NEVER
    standing: Annotated[RoundResult | None, Field("rodada", OneOf(RoundResult), None, always=True)] = None
    machine: Annotated[float | None, Field("maquina", _SECONDS, None)] = None


@value
class ClocksReply(ReferenceReply):
    """The status of all clocks: the reference's first, then the servers' by rank."""

    time: Annotated[float, Field("time", _SECONDS)]
    rounds: Annotated[int, Field("rodadas", Integer(0, ROUND_MAX))]
    clocks: Annotated[tuple[ClockRow, ...], object_list_field("clocks", ClockRow, 2 * MEMBERS_MAX + 1)]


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
    cls: str(name) for table in (REQUESTS, REPLIES) for name, cls in table.items()
}


@value
class ReferenceMessage:
    """A request to the reference service or a reply from it, with the metadata of its envelope.

    :param body: the message, or a refusal. A decoded request has a refusal here if it is invalid, and a
        decoded reply if the reference refused the request.
    :param nonce: the request's number, which its reply echoes. Third-party servers send none.
    :param name: the operation's name, which is needed to encode a refusal.
    """

    body: ReferenceRequest | ReferenceReply | Refusal
    dialect: Dialect = Dialect.SERVICE
    clock: int | None = None
    timestamp: float | None = None
    nonce: int | None = None
    encoding: Encoding = Encoding.MSGPACK
    name: str = ""


def encode(message: ReferenceMessage) -> bytes:
    body = message.body
    header = Header(
        message.dialect, message.encoding, _NAMES.get(type(body), message.name or UNREADABLE_OPERATION)
    )
    if isinstance(body, Refusal):
        fields = fields_of_refusal(header, body, body.sentence(ENGLISH))
        fields["msg"] = fields["message"]
    else:
        is_reply = isinstance(body, ReferenceReply) and not isinstance(body, Probe | Adjustment)
        fields = ({"status": "sucesso"} if is_reply else {}) | to_fields(body)
    if message.nonce is not None:
        fields["pedido"] = message.nonce
    if message.encoding is Encoding.JSON:
        fields = _with_hex(fields)
    return encode_envelope(header, fields, message.clock, message.timestamp)


def _with_hex(value: Any) -> Any:
    """Return a copy of a value with all bytes replaced by hexadecimal strings."""
    if isinstance(value, bytes):
        return value.hex()
    if isinstance(value, dict):
        return {key: _with_hex(item) for key, item in value.items()}
    if isinstance(value, list):
        return [_with_hex(item) for item in value]
    return value


def read_request(frame: bytes) -> ReferenceMessage:
    """Decode a request. If it is invalid, the result's body is the refusal to reply with."""
    header = fallback_header(frame)
    try:
        envelope = _open(frame, REQUEST_BYTES_MAX)
    except Refusal as refusal:
        return ReferenceMessage(refusal, header.dialect, None, None, None, header.encoding, header.name)
    cls = REQUESTS.get(envelope.name) if isinstance(envelope.name, str) else None
    name = header.name if cls is None else str(envelope.name)
    clock = nonce = None
    body: ReferenceRequest | Refusal
    try:
        try:  # a refusal echoes a valid nonce and follows a valid clock, whatever else is invalid
            clock = parse_clock(_inner_or_outer(envelope, "clock"))
        finally:
            fields = _inner_map(envelope)
            nonce = _NONCE.read(fields)
        if cls is None:
            raise Refusal(Code.UNKNOWN_OPERATION)
        body = from_fields(cls, fields)
    except Refusal as refusal:
        body = refusal
    timestamp = parse_timestamp(_inner_or_outer(envelope, "timestamp"))
    return ReferenceMessage(body, envelope.dialect, clock, timestamp, nonce, envelope.encoding, name)


def decode_reply(frame: bytes) -> ReferenceMessage:
    """Decode a reply.

    :raises Refusal: the frame is not a valid reply.
    """
    envelope = _open(frame, REPLY_BYTES_MAX)
    fields = _inner_map(envelope)
    name = envelope.name if isinstance(envelope.name, str) else ""
    body: ReferenceReply | Refusal
    if fields.get("status") == "erro":
        body = read_refusal(fields)
    elif name in REPLIES:
        body = from_fields(REPLIES[name], fields)
    else:
        raise Refusal(Code.UNKNOWN_OPERATION)
    clock, timestamp = (
        parse_clock(_inner_or_outer(envelope, "clock")),
        parse_timestamp(_inner_or_outer(envelope, "timestamp")),
    )
    return ReferenceMessage(
        body, envelope.dialect, clock, timestamp, _NONCE.read(fields), envelope.encoding, name
    )


def _open(frame: bytes, bytes_max: int) -> Envelope:
    return decode_envelope(frame, bytes_max=bytes_max, nesting_max=4, items_max=16 * KIB)


def _inner_map(envelope: Envelope) -> dict[str, Any]:
    if envelope.inner is None:
        raise Refusal(Code.MALFORMED, envelope.inner_key, Reason.NOT_A_MAP)
    return envelope.inner


def _inner_or_outer(envelope: Envelope, name: str) -> Any:
    """Return a field from a message's ``dados`` or ``data`` map, or else from the message's top level."""
    value = None if envelope.inner is None else envelope.inner.get(name)
    return envelope.outer.get(name) if value is None else value
