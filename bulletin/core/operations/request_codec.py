"""Encodes and decodes requests. ``read`` turns any bytes into a request, or into the refusal to reply with.

Parsing is liberal where that is harmless: all names of operations and fields are valid in both envelope
formats, and unknown fields are ignored. Everything that is stored is validated strictly by
:mod:`bulletin.core.board.text.validation`.
"""

import re
from typing import Any, Final, cast

import attrs

from bulletin.core.board.model import StreamKind
from bulletin.core.board.outcome import Answer
from bulletin.core.board.state import BoardState
from bulletin.core.board.text import validation
from bulletin.core.errors import CODE_BY_WIRE_NAME, REASON_BY_WIRE_NAME, Code, Reason, Refusal
from bulletin.core.input_checks.yes_no import yes_or_no
from bulletin.core.limits import (
    MESSAGE_BYTES_MAX,
    REQUEST_BYTES_MAX,
)
from bulletin.core.operations.anonymous import AskAnonymously
from bulletin.core.operations.basics import PAGE_FIELDS, EditPost, History, Publish, React, Send
from bulletin.core.operations.replies import (
    TOKEN_PREFIX,
    Posted,
    Result,
)
from bulletin.core.operations.table import (
    OPERATIONS_BY_NAME,
    WRITE_NAMES,
    Operation,
    Query,
    Write,
)
from bulletin.core.operations.texts import locate_invalid_character
from bulletin.core.value_class import value
from bulletin.core.wire.envelope import (
    Dialect,
    Encoding,
    Envelope,
    Header,
    decode_envelope,
    encode_envelope,
    fallback_header,
    header_of,
)
from bulletin.core.wire.fields import (
    to_fields,
)
from bulletin.core.wire.timestamps import parse_first_timestamp

_OPERATION_PREFIX: Final = re.compile(rb"[^a-z]*(?:opcao|service)[^A-Za-z]*([A-Za-z_ ]+)")
"""Matches the start of a body in either encoding, and captures the operation's name."""


def result_of(request: Write, answer: Answer, board: BoardState) -> Result | Refusal:
    """Convert the state machine's answer to a write into the result for the client."""
    if answer.code:
        code = CODE_BY_WIRE_NAME[answer.code]
        if request.operation.by_webhook and code in (Code.NAME_IN_USE, Code.FULL):
            # Without a valid key, the state machine treats the webhook's name as a new user's, and checks
            # that first.
            return Refusal(Code.NOT_AUTHORIZED, answer.field or None)
        return Refusal(code, answer.field or None, REASON_BY_WIRE_NAME.get(answer.reason))
    return request.result(answer, board)


@value
class DecodedRequest:
    """A decoded request with its metadata.

    :param header: the properties that the reply echoes.
    :param clock: the sender's Lamport clock, or None if it is missing or invalid.
    :param timestamp: the sender's time in seconds since the epoch, or None if it is missing or invalid.
    :param sent: the sender's time in its original form, if that was not a float of seconds; otherwise None.
    :param request: the request, or the refusal if it is invalid.
    :param token: the sender's authentication token, or None.
    :param is_for_leader: whether the sender has asked the broker to choose the leader. The leader doesn't
        delay such a write for a group commit, because the sender has already delayed it if that was useful.
    """

    header: Header
    clock: int | None
    timestamp: float | None
    sent: int | float | str | None
    request: Write | Query | Refusal
    token: str | None = None
    is_for_leader: bool = False


def _read_as_token_holder(operation: Operation, fields: dict[str, Any]) -> Write | Query:
    """Read a request that has a token, and may therefore omit its user. The server then fills that in."""
    try:
        return operation.read(fields)
    except Refusal as refusal:
        if refusal.field != "user" or fields.get("user") not in (None, ""):
            raise
        request: Any = operation.read(fields | {"user": "placeholder"})
        if hasattr(request, "password") or request.operation.by_webhook:
            raise  # the token is not the user's
    return cast("Write | Query", attrs.evolve(request, user=""))


def _read_request(envelope: Envelope, inner: dict[str, Any], *, has_token: bool) -> Write | Query:
    if envelope.inner is None:
        raise Refusal(Code.INVALID_FIELD, envelope.inner_key, Reason.WRONG_TYPE)
    for claim in (inner.get("replicado"), envelope.outer.get("replicado")):
        if claim is not None and claim is not False:
            raise Refusal(Code.REPLICATED_FORBIDDEN)
    name = envelope.name
    operation = OPERATIONS_BY_NAME.get(name) if isinstance(name, str) else None
    if operation is not None:
        return _read_as_token_holder(operation, inner) if has_token else operation.read(inner)
    if name is None or name == "":
        field = envelope.dialect.value[0]
        raise Refusal(Code.INVALID_FIELD, field, Reason.MISSING if name is None else Reason.EMPTY)
    raise Refusal(Code.UNKNOWN_OPERATION)


def read(body: bytes) -> DecodedRequest:
    """Decode a client's request within the size limits. This never raises, whatever the bytes are."""
    try:
        envelope = decode_envelope(body)
    except Refusal as refusal:
        return DecodedRequest(fallback_header(body), None, None, None, refusal.as_value())
    return read_envelope(envelope)


def read_envelope(envelope: Envelope) -> DecodedRequest:
    """Read the request from a decoded envelope."""
    outer, inner = envelope.outer, envelope.inner or {}
    token = inner.get("ficha") or inner.get("token")
    if token is not None and not (type(token) is str and token.startswith(TOKEN_PREFIX) and token.isascii()):
        token = None
    header, clock, invalid = header_of(envelope)
    request: Write | Query | Refusal
    try:
        request = invalid or _read_request(envelope, inner, has_token=token is not None)
    except Refusal as refusal:
        request = refusal.as_value()
    if isinstance(request, Refusal):
        request = locate_invalid_character(request, inner)
    timestamp, sent = parse_first_timestamp(
        inner.get("timestamp"), inner.get("time"), outer.get("timestamp"), outer.get("time")
    )
    # The course's clients send a timestamp and no token, and may have fields of their own.
    if (token or timestamp is None) and isinstance(request, Write):
        request = _refuse_misplaced_field(request, inner) or request
    return DecodedRequest(header, clock, timestamp, sent, request, token, inner.get("agrupado") is True)


def _refuse_misplaced_field(request: Write, fields: dict[str, Any]) -> Refusal | None:
    """Refuse a post with ``at`` or ``anonymous``, if its operation doesn't have that field.

    Other unknown fields are ignored. Ignoring these would publish the post too early, or under its author's
    name.
    """
    if request.operation.result is not Posted:
        return None
    for name in ("quando", "at"):
        if fields.get(name):
            return Refusal(Code.INVALID_FIELD, name, Reason.POSTS_AT_ONCE)
    for name in () if isinstance(request, AskAnonymously) else ("anonima", "anonymous"):
        if (flag := fields.get(name)) and not (isinstance(flag, str) and yes_or_no(flag) is False):
            return Refusal(Code.INVALID_FIELD, name, Reason.POSTS_WITH_NAME)
    return None


def starts_like_write(body: bytes) -> bool:
    """Return whether a body begins with a write's name, which a follower can forward without decoding it.

    This only saves time: any other body is decoded, and is then forwarded too if it is a write.
    """
    match = _OPERATION_PREFIX.match(body)
    return match is not None and match[1] in WRITE_NAMES


def first_level_of(request: Write | Query) -> int:
    """Return the lowest level of a board that can execute a request."""
    return request.first_level() if isinstance(request, Write) else request.operation.first_level


def operation_of(request: Write | Query) -> Operation:
    """Return the operation that a request is sent as."""
    return (
        OPERATIONS_BY_NAME["editar"]
        if isinstance(request, EditPost) and request.message
        else request.operation
    )


def _wire_fields(request: Write | Query) -> dict[str, Any]:
    """Return a request's wire fields under their canonical names."""
    fields = to_fields(request)
    if isinstance(request, EditPost | React):
        fields["receptor" if request.inbox else "canal"] = request.stream
    elif isinstance(request, History):
        query = request.query
        fields["canal" if query.kind is StreamKind.CHANNEL else "user"] = query.stream
        fields |= to_fields(query, PAGE_FIELDS)
    return fields


def oversized_text_refusal(request: Write | Query) -> Refusal | None:
    """Return the refusal of a post whose text is so long that the request might not reach a server.

    A broker refuses such a request without decoding it, or drops the connection, so only the client can name the cause.
    """
    if (
        isinstance(request, Publish | Send | EditPost)
        and isinstance(request.message, str)
        and len(request.message.encode(errors="replace")) > REQUEST_BYTES_MAX // 2
    ):
        try:
            validation.check_length(request.message, MESSAGE_BYTES_MAX, "message")
        except Refusal as refusal:
            return refusal.as_value()
    return None


def with_invalid_character(refusal: Refusal, request: Write | Query) -> Refusal:
    """Add the offending character to a refusal that says a request contains an invalid character.

    The server's reply does not name the character, so the client looks for it in the request that it sent.
    """
    return locate_invalid_character(refusal, _wire_fields(request))


def write(
    request: Write | Query,
    *,
    clock: int,
    timestamp: float,
    id: str | None = None,  # noqa: A002 - the field's name on the wire
    token: str | None = None,
    is_for_leader: bool = False,
    dialect: Dialect = Dialect.NATIVE,
    encoding: Encoding = Encoding.MSGPACK,
) -> bytes:
    """Encode a client's request. This is the inverse of :func:`read`.

    :param clock: the client's Lamport clock, already ticked for this send.
    :param timestamp: the client's time, in seconds since the epoch.
    :param id: the request's idempotency key, unique per user; or None to let the broker assign one.
    :param token: the user's authentication token, or None.
    """
    inner = _wire_fields(request)
    if id is not None:
        inner["id"] = id
    if token is not None:
        inner["ficha"] = token
    if is_for_leader:
        inner["agrupado"] = True
    header = Header(dialect, encoding, operation_of(request).name_in(dialect))
    return encode_envelope(header, inner, clock, timestamp)
