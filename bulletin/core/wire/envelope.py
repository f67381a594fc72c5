"""The envelope around clients' requests and replies, in two dialects and two encodings.

An envelope is a map with the operation's name under one key and an inner map under another. ``timestamp`` and
``clock`` appear in both the inner and the outer map. Dialect and encoding are independent of each other, and
are detected from the bytes. A reply uses those of its request.
"""

from collections.abc import Mapping
from enum import Enum
from typing import Any, Final

from bulletin.core.board.text import validation
from bulletin.core.codec import pack, pack_json, unpack, unpack_json
from bulletin.core.errors import Code, Reason, Refusal
from bulletin.core.limits import (
    CLOCK_MAX,
    FRAME_BYTES_MAX,
    ITEMS_INTERNAL_MAX,
    ITEMS_MAX,
    NAME_BYTES_MAX,
    NESTING_INTERNAL_MAX,
    NESTING_MAX,
    REQUEST_BYTES_MAX,
)
from bulletin.core.value_class import value

UNREADABLE_OPERATION: Final = "error"
"""The operation name in a reply if the request's name is unreadable or unsafe to echo."""

LEADER_MARK: Final = b"\xa8agrupado\xc3"
"""The MessagePack encoding of ``agrupado: true``, which marks a request for the leader.

A broker searches a request for these bytes, so that it needn't decode the request.
"""

NAMES_HEADER: Final = "Bulletin-Names"
WIRE_NAMES: Final = "wire"
"""The value of that HTTP header with which our own clients decline the English names."""

_JSON_START: Final = b"{"
_JSON_WHITESPACE: Final = b" \t\r\n\xef\xbb\xbf"
"""Whitespace and the byte order mark. In MessagePack these bytes are integers, so no valid body starts with them."""


class Dialect(Enum):
    """The key names that a message uses. Each value is (key of the operation's name, key of its arguments)."""

    NATIVE = ("opcao", "dados")
    SERVICE = ("service", "data")


class Encoding(Enum):
    """The serialisation format of a body."""

    MSGPACK = "msgpack"
    JSON = "json"


_KEYS: Final = {dialect: dialect.value for dialect in Dialect}

_DIALECT_BY_KEY: Final = tuple((dialect.value[place], dialect) for place in (0, 1) for dialect in Dialect)


@value
class Header:
    """The properties of a request that its reply echoes.

    :param name: the operation's name as the client sent it, or ``error`` if it was unreadable.
    :param id: the ``id`` that the client chose, or None.
    """

    dialect: Dialect
    encoding: Encoding
    name: str
    id: str | None = None


@value
class Envelope:
    """A decoded body whose fields have not been validated yet.

    :param name: the value under the operation's key, of any type.
    :param inner: the inner map, or None if that value is not a map.
    :param outer: the whole map, since some fields may be outside the inner map.
    """

    dialect: Dialect
    encoding: Encoding
    name: object
    inner: dict[str, Any] | None
    outer: dict[str, Any]

    @property
    def inner_key(self) -> str:
        key: str = self.dialect.value[1]
        return key


def detect_encoding(body: bytes) -> Encoding:
    """Detect a body's encoding: JSON if it starts with ``{`` after any whitespace, otherwise MessagePack."""
    first = body[:1]
    if first == _JSON_START or (
        first in _JSON_WHITESPACE and body[:64].lstrip(_JSON_WHITESPACE)[:1] == _JSON_START
    ):
        return Encoding.JSON
    return Encoding.MSGPACK


def fallback_header(body: bytes) -> Header:
    """Return the default format and operation name for the reply to an undecodable or oversized request."""
    encoding = Encoding.JSON if body[:1] == _JSON_START else Encoding.MSGPACK
    return Header(Dialect.SERVICE, encoding, UNREADABLE_OPERATION)


def _detect_dialect(outer: dict[str, Any]) -> Dialect:
    """Detect whether a body uses the keys ``opcao``/``dados`` or ``service``/``data``.

    A non-empty ``opcao`` wins, then a non-empty ``service``. If there is neither, the mere presence of a key
    decides: first ``opcao`` or ``service``, then ``dados`` or ``data``. The default is ``service``/``data``.
    """
    if outer.get("opcao"):
        return Dialect.NATIVE
    if outer.get("service"):
        return Dialect.SERVICE
    for key, dialect in _DIALECT_BY_KEY:
        if key in outer:
            return dialect
    return Dialect.SERVICE


def decode_envelope(
    body: bytes,
    *,
    bytes_max: int = REQUEST_BYTES_MAX,
    nesting_max: int = NESTING_MAX,
    items_max: int = ITEMS_MAX,
    lenient: bool = True,
) -> Envelope:
    """Decode a body within the given limits, and detect its dialect and encoding.

    If ``lenient``, invalid Unicode is passed on as lone surrogates, so that the refusal can name the field. The caller must
    validate a string before storing or echoing it. MessagePack timestamps are converted to floats of seconds.

    :raises Refusal: the body is undecodable, exceeds a limit, or is not a map.
    """
    encoding = detect_encoding(body)
    decode = unpack if encoding is Encoding.MSGPACK else unpack_json
    outer = decode(body, bytes_max=bytes_max, nesting_max=nesting_max, items_max=items_max, lenient=lenient)
    if type(outer) is not dict:
        raise Refusal(Code.MALFORMED, reason=Reason.NOT_A_MAP)
    dialect = _detect_dialect(outer)
    name_key, inner_key = _KEYS[dialect]
    inner = outer.get(inner_key)
    if not inner and (inner is None or inner == ""):
        # Accept a body that mixes the keys of both dialects. Our clients never send one, but the meaning is
        # clear.
        other = Dialect.SERVICE if dialect is Dialect.NATIVE else Dialect.NATIVE
        inner = outer.get(other.value[1])
        if inner is None or inner == "":
            inner = {}
    return Envelope(dialect, encoding, outer.get(name_key), inner if isinstance(inner, dict) else None, outer)


def decode_reply_envelope(body: bytes) -> Envelope:
    """Decode a reply, which may be larger than a request, and must be valid Unicode."""
    return decode_envelope(
        body,
        bytes_max=FRAME_BYTES_MAX,
        nesting_max=NESTING_INTERNAL_MAX,
        items_max=ITEMS_INTERNAL_MAX,
        lenient=False,
    )


def header_of(envelope: Envelope) -> tuple[Header, int | None, Refusal | None]:
    """Return a request's header, its Lamport clock, and the refusal of an invalid id or clock.

    Every reply echoes a valid id and follows a valid clock, even if the other of the two is invalid.
    """
    inner = envelope.inner or {}
    id_ = clock = invalid = None
    try:
        try:
            clock = parse_clock(inner.get("clock"))
            if clock is None:  # fall back to the outer map
                clock = parse_clock(envelope.outer.get("clock"))
        finally:
            raw = inner.get("id")
            if raw is not None and raw != "":
                id_ = validation.operation_id(raw, "id")
    except Refusal as refusal:
        invalid = refusal.as_value()
    return Header(envelope.dialect, envelope.encoding, echoable_name(envelope.name), id_), clock, invalid


def read_header(body: bytes) -> tuple[Header, int | None]:
    """Return the header and the Lamport clock of a request. This never raises, whatever the bytes are."""
    try:
        envelope = decode_envelope(body)
    except Refusal:
        return fallback_header(body), None
    return header_of(envelope)[:2]


def encode_envelope(
    header: Header,
    inner: dict[str, Any],
    clock: int | None,
    timestamp: float | None,
    outer_fields: Mapping[str, Any] | None = None,
) -> bytes:
    """Encode an envelope. ``clock`` and ``timestamp`` are added to ``inner`` (in place) and to the outer map.

    :param outer_fields: further fields for the outer map.
    """
    inner["timestamp"] = timestamp
    inner["clock"] = clock
    name_key, inner_key = _KEYS[header.dialect]
    outer = {name_key: header.name, inner_key: inner, "timestamp": timestamp, "clock": clock}
    if outer_fields is not None:
        outer.update(outer_fields)
    return pack(outer) if header.encoding is Encoding.MSGPACK else pack_json(outer)


def parse_clock(raw: object) -> int | None:
    """Return a field's value as a Lamport clock, or None if it is not an integer.

    :raises Refusal: ``INVALID_CLOCK`` if the integer is out of range.
    """
    if type(raw) is not int:
        return None
    if not 0 <= raw <= CLOCK_MAX:
        raise Refusal(Code.INVALID_CLOCK, "clock", Reason.OUT_OF_RANGE)
    return raw


def echoable_name(name: object) -> str:
    """Return the operation name to put into a reply: the request's own, or ``error`` if that is unsafe.

    A name is unsafe if it is long or unprintable, or contains ``OK`` or ``sucesso``. Some clients treat any
    reply that contains one of these words as a success.
    """
    if (
        isinstance(name, str)
        and 0 < len(name) <= NAME_BYTES_MAX
        and name.isprintable()
        and "OK" not in name
        and "sucesso" not in name
    ):
        return name
    return UNREADABLE_OPERATION
