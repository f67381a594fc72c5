"""Decodes clients' requests: ``read`` turns any bytes into one, or into the refusal to reply with.

The classes with ``@operation`` are the table of operations.  A new operation is one more of them, and the code that does it.

Requests are read liberally where that does no harm: every name of every operation and field counts in both envelopes, and unknown
fields are ignored.  But there are strict rules for everything that is stored: :mod:`bulletin.core.board.validation`.
"""

import re
from base64 import b64decode
from collections.abc import Callable
from enum import StrEnum
from functools import partial
from typing import Annotated, Any, ClassVar, Final, TypeVar

import attrs

from bulletin.core.board import validation
from bulletin.core.board.commands import Value, is_file_id, token_id
from bulletin.core.board.history import PageQuery
from bulletin.core.board.outcome import Answer, StreamKind
from bulletin.core.board.settings import READ, RULES, TOKEN, TOPIC, Level, Place
from bulletin.core.errors import BY_WORD, Code, Reason, Refusal
from bulletin.core.limits import (
    CLOCK_MAX,
    FILES_PER_POST,
    PAGE_POSTS_DEFAULT,
    PAGE_POSTS_MAX,
    PIECE_BYTES,
    TOKEN_DAYS,
    TOKEN_DAYS_MAX,
)
from bulletin.core.value import value
from bulletin.core.wire.envelope import (
    Dialect,
    Encoding,
    Envelope,
    Heading,
    clock_of,
    open_envelope,
    repeatable,
    seal,
    unreadable,
)
from bulletin.core.wire.fields import (
    Field,
    Fields,
    OneOf,
    Row,
    each,
    fields_in,
    fields_of,
    make,
    of_type,
    sent,
    string,
)
from bulletin.core.wire.replies import (
    RESULTS,
    TOKEN_MARK,
    Amended,
    ChannelCreated,
    ChannelNames,
    FileRead,
    LoggedIn,
    Noted,
    PieceStored,
    Posted,
    PublishedPage,
    Receipt,
    Reply,
    Result,
    SettingsShown,
    UserNames,
    WebhookCreated,
    WebhookList,
)
from bulletin.core.wire.texts import in_one_line, located, understand, with_line_feeds

PRESENT_SECONDS: Final = 20.0
"""Seconds between two signs of a user's presence.  After three times as long without one, the user is shown as away."""


PIXELS_MAX: Final = 1_000_000
"""The width or height of a picture, as its post says."""

UNKNOWN_TYPE: Final = "application/octet-stream"

MEDIA_TYPE_BYTES_MAX: Final = 128
"""A file's media type.  Those of office documents have up to 80."""

EMOJI_BYTES_MAX: Final = 40
"""An emoji: a family with its skin tones has 35."""


class ReadLevel(StrEnum):
    """How fresh a read must be."""

    LINEARIZABLE = "linearizavel"
    LOCAL = "local"


# The kinds of fields.


def _text(rule: Callable[[object, str], str]) -> Callable[[object, str], str]:
    """The check of a text that may have several lines."""
    return lambda given, field: rule(
        with_line_feeds(given) if isinstance(given, str) and not given.isprintable() else given, field
    )


def _is_true(given: object, _field: str) -> bool:
    return given is True


def _number(names: str, least: int, most: int, absent: int | None = None, *, required: bool = False) -> Field:
    """A number; if it is higher than ``most``, it counts as ``most``."""

    def check(given: object, field: str) -> int:
        if type(given) is float and given.is_integer():
            given = int(given)  # some languages have no other numbers
        if type(given) is not int:
            raise Refusal(Code.INVALID_FIELD, field, Reason.WRONG_TYPE)
        if given < least:
            raise Refusal(Code.INVALID_FIELD, field, Reason.OUT_OF_RANGE)
        return min(given, most)

    return Field(names, check, number=True) if required else Field(names, check, absent, number=True)


def _file(given: object, field: str) -> str:
    if not is_file_id(given):
        raise Refusal(Code.INVALID_FIELD, field, Reason.WRONG_TYPE)
    return str(given)


def _media_type(given: object, field: str) -> str:
    text = string(given, field)
    if not (text.isascii() and text.isprintable() and len(text) <= MEDIA_TYPE_BYTES_MAX):
        raise Refusal(Code.INVALID_FIELD, field, Reason.UNKNOWN_VALUE)
    return text


def _emoji(given: object, field: str) -> str:
    """Check an emoji.  Letters and smileys like ``:-)`` are refused: emojis have higher code points than most scripts."""
    text = validation.name(given, field)
    if len(text.encode()) > EMOJI_BYTES_MAX or " " in text or not any(char >= "\u2000" for char in text):
        raise Refusal(Code.INVALID_FIELD, field, Reason.UNKNOWN_VALUE)
    return text


def _files(given: object, field: str) -> tuple["Attached", ...]:
    if not isinstance(given, list) or len(given) > FILES_PER_POST:
        raise Refusal(Code.INVALID_FIELD, field, Reason.OUT_OF_RANGE)
    return each(fields_in(Attached))(given, field)


_WEBHOOK_KEY: Final = re.compile(f"{TOKEN_MARK}[A-Za-z0-9_-]{{32,128}}")


def _webhook_key(given: object, field: str) -> str:
    """Check a webhook's secret: it must fit into a URL, and be too long to guess."""
    key = string(given, field)
    if _WEBHOOK_KEY.fullmatch(key) is None:
        raise Refusal(Code.INVALID_FIELD, field, Reason.UNKNOWN_VALUE)
    return key


def _setting(given: object, field: str) -> str:
    rule = RULES.get(given) if isinstance(given, str) else None
    if rule is None or rule.level is Level.SERVER:
        raise Refusal(Code.INVALID_FIELD, field, Reason.UNKNOWN_VALUE)
    return str(given)


_LEVEL: Final = Field("leitura", OneOf(ReadLevel), ReadLevel.LINEARIZABLE)
_CAREFUL: Final = Field("conferir", _is_true, absent=False)
_USER: Final = Field("user", validation.own_name)
_ASKING: Final = Field("user", validation.name, "")
_SENDER: Final = Field("user src from", validation.own_name)
_AMENDING: Final = Field("user src from", validation.name)
_CHANNEL: Final = Field("canal channel name", validation.own_name)
_ASKED_CHANNEL: Final = Field("canal channel name", validation.name, "")
_RECEIVER: Final = Field("receptor dst to", validation.own_name)
_ASKED_RECEIVER: Final = Field("receptor dst to", validation.name, "")
_PARTNER: Final = Field("com with", validation.name, None)
_MESSAGE: Final = Field("message content", _text(validation.new_message))
# The name after which a list goes on.  Other clients use the field for something else, so only a string counts.
_AFTER: Final = Field(
    "desde since",
    lambda given, field: validation.name(given, field) if isinstance(given, str) else None,
    None,
)
_SINCE: Final = _number("desde since", 0, CLOCK_MAX)
_BEFORE: Final = _number("antes before", 0, CLOCK_MAX)
_LIMIT: Final = _number("limite limit", 1, PAGE_POSTS_MAX, PAGE_POSTS_DEFAULT)
_SEQ: Final = _number("seq", 1, CLOCK_MAX, required=True)
_SETTING: Final = Field("ajuste setting", _setting)
_WHICH: Final = Field("qual which", validation.name, "")
_VALUE: Final = Field("valor value", lambda given, field: (given, field), None)


@value
class Attached:
    """A file that a post names."""

    id: Annotated[str, Field("id", _file)]
    name: Annotated[str, Field("nome name", validation.file_name)]
    type: Annotated[str, Field("tipo type", _media_type, UNKNOWN_TYPE)]
    width: Annotated[int, _number("largura width", 0, PIXELS_MAX, 0)] = 0
    height: Annotated[int, _number("altura height", 0, PIXELS_MAX, 0)] = 0


_REPLY: Final = Field(
    "responde reply",
    # Earlier versions ignored this field, and other clients may use it for something else.  So only a number counts.
    lambda given, _: given if type(given) is int and 0 <= given <= CLOCK_MAX else 0,
    0,
    number=True,
)
_FILE: Final = Field("arquivo file", _file)
_FILES: Final = Field("arquivos files", _files, (), pack=lambda files: [sent(file) for file in files])
_SECRET: Final = Field("segredo secret", validation.secret, "")


# The table.


@value
class Write:
    """A request that changes the board."""

    operation: ClassVar["Operation"]

    user: str


@value
class Query:
    """A request that changes nothing."""

    operation: ClassVar["Operation"]

    level: Annotated[ReadLevel, _LEVEL]


@attrs.frozen(eq=False)
class Operation:
    """An operation that clients can request.

    :param names: in the native envelope, in the ``service`` envelope, and others.  All count in both.
    :param read: makes the request from its fields.
    :param safe: whether it may be requested with HTTP's GET.
    :param numbers: the names of fields that hold numbers.
    """

    names: tuple[str, ...]
    read: Callable[[Fields], Write | Query]
    safe: bool
    numbers: frozenset[str]

    def name_in(self, dialect: Dialect) -> str:
        """The canonical name in an envelope."""
        return self.names[dialect is Dialect.SERVICE]


BY_NAME: Final[dict[str, Operation]] = {}

_QUERIES: Final[set[bytes]] = set()
"""The names of all queries."""

_BEGINNING: Final = re.compile(rb"[^a-z]*(?:opcao|service)[^A-Za-z]*([A-Za-z_ ]+)")
"""The beginning of a body in any encoding, up to the operation's name."""

Request = TypeVar("Request", bound=Write | Query)


def operation(
    *names: str,
    result: type[Reply],
    read: Callable[[Fields], Write | Query] | None = None,
    safe: bool | None = None,
    also: Row = (),
) -> Callable[[type[Request]], type[Request]]:
    """Add a request to the table.

    :param read: makes the request from its fields, if these depend on each other.
    :param safe: whether it may be requested with HTTP's GET; by default, each query and no write.
    :param also: fields that are not attributes of the request.
    """

    def add(asked: type[Request]) -> type[Request]:
        fields = [field for _, field in (*also, *fields_of(asked))]
        asked.operation = Operation(
            names,
            read or partial(make, asked),
            issubclass(asked, Query) if safe is None else safe,
            frozenset(name for field in fields if field.number for name in field.names),
        )
        BY_NAME.update(dict.fromkeys(names, asked.operation))
        RESULTS.update(dict.fromkeys(names, result))
        if issubclass(asked, Query):
            _QUERIES.update(name.encode() for name in names)
        return asked

    return add


@value
class Enter(Write):
    """Log in with a password.  If the name has none yet, this one protects it from now on.

    :param password: the present one.  An administrator of a server's machine doesn't need it: None.
    :param new: the new password; None: the present one stays.
    :param device: what the user calls the device that gets the token.
    """

    user: Annotated[str, _USER]
    password: Annotated[str | None, Field("senha password", validation.secret, None)]
    new: Annotated[str | None, Field("nova new_password", validation.secret, None)] = None
    invite: Annotated[str | None, Field("convite invite", validation.secret, None)] = None
    device: Annotated[str, Field("aparelho device", validation.name, "")] = ""
    days: Annotated[int, _number("dias days", 1, TOKEN_DAYS_MAX, TOKEN_DAYS)] = TOKEN_DAYS
    careful: Annotated[bool, _CAREFUL] = False


def _login(fields: Fields) -> Write:
    _, password, new, _ = (field.read(fields) for _, field in fields_of(Enter)[:4])
    return make(Login if password is None and new is None else Enter, fields)


@operation("login", "login", "register_user", result=LoggedIn, read=_login, also=fields_of(Enter))
@value
class Login(Write):
    """Log in.  The first login registers the user.

    :param careful: in all writes: refuse a new name that differs from another in capitals only.
    """

    user: Annotated[str, _USER]
    careful: Annotated[bool, _CAREFUL] = False


Enter.operation = Login.operation


@operation("listar usuarios", "users", "listar", result=UserNames)
@value
class ListUsers(Query):
    """The users, in the order in which they registered, after the name ``after`` (None: from the first)."""

    after: Annotated[str | None, _AFTER] = None


@operation("cadastrar canal", "channel", "cadastrarCanal", result=ChannelCreated)
@value
class CreateChannel(Write):
    """Create a channel; ``user`` is empty if the request names none."""

    user: Annotated[str, _ASKING]
    channel: Annotated[str, _CHANNEL]
    careful: Annotated[bool, _CAREFUL] = False


@operation("listar canais", "channels", "listarCanal", "list_channels", result=ChannelNames)
@value
class ListChannels(Query):
    """The channels, in the order in which they were created, after the name ``after`` (None: from the first)."""

    after: Annotated[str | None, _AFTER] = None


@operation("publicar mensagem", "publish", result=Posted)
@value
class Publish(Write):
    """A post to a channel."""

    user: Annotated[str, _USER]
    channel: Annotated[str, _CHANNEL]
    message: Annotated[str, _MESSAGE]
    careful: Annotated[bool, _CAREFUL] = False
    reply: Annotated[int, _REPLY] = 0
    files: Annotated[tuple[Attached, ...], _FILES] = ()
    secret: Annotated[str, _SECRET] = ""


@operation("enviar mensagens para um usuario especifico", "message", result=Posted)
@value
class Send(Write):
    """A private message."""

    user: Annotated[str, _SENDER]
    receiver: Annotated[str, _RECEIVER]
    message: Annotated[str, _MESSAGE]
    careful: Annotated[bool, _CAREFUL] = False
    reply: Annotated[int, _REPLY] = 0
    files: Annotated[tuple[Attached, ...], _FILES] = ()
    secret: Annotated[str, _SECRET] = ""


def _upload(fields: Fields) -> "Upload":
    """Refuse a piece with the wrong length.  All pieces but the last are full, so that readers can compute where a byte is."""
    asked = make(Upload, fields)
    try:
        length = len(b64decode(asked.data, validate=True))
    except ValueError:
        raise Refusal(Code.INVALID_FIELD, "dados", Reason.WRONG_TYPE) from None
    if length != min(PIECE_BYTES, asked.size - (asked.number - 1) * PIECE_BYTES):
        raise Refusal(Code.INVALID_FIELD, "dados", Reason.OUT_OF_RANGE)
    return asked


@operation("guardar arquivo", "upload", result=PieceStored, read=_upload)
@value
class Upload(Write):
    """A piece of a file: see :mod:`bulletin.core.board.state`.

    :param number: from 1.
    :param size: of the whole file, in bytes.
    """

    user: Annotated[str, _USER]
    file: Annotated[str, _FILE]
    size: Annotated[int, _number("tamanho size", 0, CLOCK_MAX, required=True)]
    number: Annotated[int, _number("parte part", 1, CLOCK_MAX, required=True)]
    data: Annotated[str, Field("dados data", string, "")] = ""


@operation("cancelar arquivo", "cancel_upload", result=Noted)
@value
class CancelUpload(Write):
    """Remove a file that no post names, and free its space."""

    user: Annotated[str, _USER]
    file: Annotated[str, _FILE]


@operation("ler arquivo", "download", result=FileRead)
@value
class Download(Query):
    """Some pieces of a file, after the number ``since``."""

    user: Annotated[str, _ASKING]
    file: Annotated[str, _FILE]
    since: Annotated[int | None, _SINCE] = None


_PAGE: Final = (("partner", _PARTNER), ("since", _SINCE), ("before", _BEFORE), ("limit", _LIMIT))


def _history(fields: Fields) -> "History":
    """``canal`` wins over ``user``.  With both ``desde`` and ``antes`` the page is the first one between them."""
    kind, partner = StreamKind.CHANNEL, None
    stream = _ASKED_CHANNEL.read(fields)
    if not stream:
        kind, stream = StreamKind.INBOX, _ASKING.read(fields) or _CHANNEL.missing(fields)
        partner = _PARTNER.read(fields)
    since, before, limit = (field.read(fields) for _, field in _PAGE[1:])
    return History(_LEVEL.read(fields), PageQuery(kind, stream, partner, since, before, limit))


@operation(
    "listar historico",
    "history",
    "history_channel",
    "history_messages",
    result=PublishedPage,
    read=_history,
    also=_PAGE,
)
@value
class History(Query):
    """A page of a channel, an inbox, or a private conversation."""

    query: PageQuery


@operation("buscar", "search", result=PublishedPage)
@value
class Search(Query):
    """Posts with some words, the newest first.

    :param user: whose private messages are searched as well, or empty.
    :param channel: the only one to be searched, or None.
    :param before: only posts with a clock below this one, or None.
    """

    user: Annotated[str, _ASKING]
    text: Annotated[str, Field("texto text", _text(validation.message))]
    channel: Annotated[str | None, Field("canal channel name", validation.name, None)]
    before: Annotated[int | None, _BEFORE]
    limit: Annotated[int, _LIMIT]


def _amend(message: Field | None, fields: Fields) -> "Amend":
    text = "" if message is None else message.read(fields)
    user = _AMENDING.read(fields)
    stream, receiver = _ASKED_CHANNEL.read(fields), ""
    if not stream:
        receiver = _ASKED_RECEIVER.read(fields) or _CHANNEL.missing(fields)
    return Amend(user, not stream, stream or receiver, _SEQ.read(fields), text, _SECRET.read(fields))


@operation("apagar", "delete", result=Amended, read=partial(_amend, None))
@operation("editar", "edit", result=Amended, read=partial(_amend, _MESSAGE))
@value
class Amend(Write):
    """Edit a post, or delete it.

    :param inbox: whether ``stream`` is a receiver's inbox, not a channel.
    :param message: the new text; empty: the post is deleted.
    :param secret: the post's, in place of a password.
    """

    user: Annotated[str, _AMENDING]
    inbox: bool
    stream: str
    seq: Annotated[int, _SEQ]
    message: Annotated[str, Field("message", _text(validation.new_message), "")]
    secret: Annotated[str, _SECRET] = ""


def _react(fields: Fields) -> "React":
    stream = _ASKED_CHANNEL.read(fields)
    receiver = stream or _ASKED_RECEIVER.read(fields) or _CHANNEL.missing(fields)
    user, seq, emoji, removes = (field.read(fields) for _, field in fields_of(React))
    return React(user, not stream, receiver, seq, emoji, removes)


@operation("reagir", "react", result=Amended, read=_react)
@value
class React(Write):
    """React to a post with an emoji, or take that back; ``inbox`` and ``stream`` as in :class:`Amend`."""

    user: Annotated[str, _AMENDING]
    inbox: bool
    stream: str
    seq: Annotated[int, _SEQ]
    emoji: Annotated[str, Field("emoji", _emoji)]
    removes: Annotated[bool, Field("remover remove", _is_true, absent=False)] = False


def _set(fields: Fields) -> "Set":
    """Check the value of a setting; the board checks who may set it.  Fields that the setting does not have are ignored."""
    what = _SETTING.read(fields)
    rule = RULES[what]
    given, field = _VALUE.read(fields) or (None, "")
    if given is False:
        given = None
    if what == TOPIC and isinstance(given, str):
        given = in_one_line(given)
    if given is not None and not rule.takes(given):
        raise Refusal(Code.INVALID_FIELD, field, Reason.UNKNOWN_VALUE)
    channel = which = ""
    if rule.place in (Place.CHANNEL, Place.ANYWHERE):
        channel = _ASKED_CHANNEL.read(fields)
        if not channel and rule.place is Place.CHANNEL:
            _CHANNEL.missing(fields)
    if rule.names or rule.place is Place.USER or what in (READ, TOKEN):
        which = _WHICH.read(fields) or _WHICH.missing(fields)
    return Set(_ASKING.read(fields), what, channel, which, given)


@operation("ajustar", "set", result=Noted, read=_set)
@value
class Set(Write):
    """Change a setting: see :mod:`bulletin.core.board.settings`.

    :param channel: whose setting it is, or empty.
    :param value: None removes the setting.
    """

    user: Annotated[str, _ASKING]
    what: Annotated[str, _SETTING]
    channel: Annotated[str, _ASKED_CHANNEL]
    which: Annotated[str, _WHICH]
    value: Annotated[Value, _VALUE]


@operation("ajustes", "settings", result=SettingsShown)
@value
class ShowSettings(Query):
    """The settings of a channel; or, without one, the board's and the user's.

    :param acts: show only the record of who did what, for an administrator.
    """

    user: Annotated[str, _ASKING]
    channel: Annotated[str, _ASKED_CHANNEL]
    acts: Annotated[bool, Field("registro log", _is_true, absent=False)] = False


@operation("presente", "present", result=Noted, safe=False)
@value
class Present(Query):
    """A user is present.  This is published but not stored, so clients repeat it every :data:`PRESENT_SECONDS`."""

    user: Annotated[str, _USER]
    level: ReadLevel = ReadLevel.LOCAL


@operation("criar gancho", "create_webhook", result=WebhookCreated)
@value
class CreateWebhook(Write):
    """Create a webhook for a channel.

    :param name: under which it posts.
    :param key: its secret.  The client chooses it, so that a retry creates no second webhook.
    """

    user: Annotated[str, _ASKING]
    channel: Annotated[str, Field("canal channel", validation.name)]
    name: Annotated[str, Field("nome name", lambda given, _: validation.own_name(given, "nome"))]
    key: Annotated[str, Field("chave key", _webhook_key)]


@operation("listar ganchos", "webhooks", result=WebhookList)
@value
class ListWebhooks(Query):
    """The webhooks of a channel; without one, all of the board, with legacy tokens."""

    user: Annotated[str, _ASKING]
    channel: Annotated[str, _ASKED_CHANNEL]


@operation("revogar gancho", "revoke_webhook", result=Noted)
@value
class RevokeWebhook(Write):
    """Revoke a webhook of a channel by its id; without a channel, a legacy token."""

    user: Annotated[str, _ASKING]
    channel: Annotated[str, _ASKED_CHANNEL]
    webhook: Annotated[str, Field("gancho webhook", validation.name)]


@operation("publicar por gancho", "hook", result=Posted)
@value
class PublishByWebhook(Write):
    """A post that needs a valid token.  It is the only operation that accepts a webhook's key, or a legacy token."""

    user: Annotated[str, _USER]
    channel: Annotated[str, _CHANNEL]
    message: Annotated[str, _MESSAGE]


def result_of(request: Write, answer: Answer) -> Result | Refusal:
    """The client's result of a write, from the board's (first) answer."""
    if answer.code:
        code = BY_WORD[answer.code]
        if isinstance(request, PublishByWebhook) and code in (Code.NAME_IN_USE, Code.FULL):
            # Without a valid key, the board takes the webhook's name for a new user's, and checks that first.
            code = Code.NOT_AUTHORIZED
        reason = Reason.FILE_TOO_LARGE if code is Code.TOO_LARGE and isinstance(request, Upload) else None
        return Refusal(code, answer.field or None, reason)
    match request:
        case Publish() | Send() | PublishByWebhook():
            return Posted(answer.id, answer.seq, Receipt(answer.index, answer.term, answer.chain))
        case Amend() | React():
            return Amended(answer.seq)
        case Upload():
            return PieceStored(answer.seq)
        case Set() | CancelUpload() | RevokeWebhook():
            return Noted()
        case CreateWebhook():
            return WebhookCreated(token_id(request.key))
        case CreateChannel():
            return ChannelCreated(answer.existing)
    return LoggedIn(answer.existing)


@value
class Incoming:
    """A decoded body.

    :param heading: the data that its reply needs.
    :param clock: the sender's Lamport clock, or None if it sent no valid one.
    :param timestamp: the sender's time in seconds since the epoch, or None if it sent none that is understood.
    :param sent: the sender's time as it came, if that was not a float of seconds; else None.
    :param request: the request, or why it is refused.
    :param token: proves the sender's name, or None.
    """

    heading: Heading
    clock: int | None
    timestamp: float | None
    sent: int | float | str | None
    request: Write | Query | Refusal
    token: str | None = None


def _asked(envelope: Envelope, inner: Fields) -> Write | Query:
    of_type(dict, envelope.inner, envelope.inner_key)
    for claim in (inner.get("replicado"), envelope.outer.get("replicado")):
        if claim is not None and claim is not False:
            raise Refusal(Code.REPLICATED_FORBIDDEN)
    name = envelope.name
    operation = BY_NAME.get(name) if isinstance(name, str) else None
    if operation is not None:
        return operation.read(inner)
    if name is None or name == "":
        field = envelope.dialect.value[0]
        raise Refusal(Code.INVALID_FIELD, field, Reason.MISSING if name is None else Reason.EMPTY)
    raise Refusal(Code.UNKNOWN_OPERATION)


def read(body: bytes) -> Incoming:
    """Decode a client's body.  This never raises, whatever the bytes are, and keeps to the bounds of ``limits``."""
    try:
        envelope = open_envelope(body)
    except Refusal as refusal:
        return Incoming(unreadable(body), None, None, None, refusal.as_value())
    return read_envelope(envelope)


def read_envelope(envelope: Envelope) -> Incoming:
    """The request in a decoded body."""
    outer, inner = envelope.outer, envelope.inner or {}
    id_ = clock = None
    request: Write | Query | Refusal
    try:
        # Read the id first, since the replies to all other refusals have it.  Then read the clock, since a request
        # counts as received even if it is refused for its content.
        given = inner.get("id")
        if given is not None and given != "":
            id_ = validation.operation_id(given, "id")
        clock = clock_of(inner.get("clock"))
        if clock is None:  # the one beside the inner map counts
            clock = clock_of(outer.get("clock"))
        request = _asked(envelope, inner)
    except Refusal as refusal:
        request = located(refusal.as_value(), inner)
    timestamp, sent = understand(
        inner.get("timestamp"), inner.get("time"), outer.get("timestamp"), outer.get("time")
    )
    name = envelope.name
    if type(name) is not str or name not in BY_NAME:
        name = repeatable(name)
    token = inner.get("ficha") or inner.get("token")
    if token is not None and not (type(token) is str and token.startswith(TOKEN_MARK) and token.isascii()):
        token = None
    heading = Heading(envelope.dialect, envelope.encoding, name, id_)
    return Incoming(heading, clock, timestamp, sent, request, token)


def may_be_query(body: bytes) -> bool:
    """A quick look at a client's body, without decoding it: whether it begins with the name of a query, as clients write it."""
    found = _BEGINNING.match(body)
    return found is not None and found[1] in _QUERIES


def operation_of(request: Write | Query) -> Operation:
    """The operation of a request."""
    return BY_NAME["editar"] if isinstance(request, Amend) and request.message else request.operation


def _fields_of(request: Write | Query) -> dict[str, Any]:
    """A request's own fields, by their first names."""
    fields = sent(request)
    if isinstance(request, Amend | React):
        fields["receptor" if request.inbox else "canal"] = request.stream
    elif isinstance(request, History):
        query = request.query
        fields["canal" if query.kind is StreamKind.CHANNEL else "user"] = query.stream
        fields |= sent(query, _PAGE)
    return fields


def explained(refusal: Refusal, request: Write | Query) -> Refusal:
    """Add the character that is refused to the refusal of our own request, since replies don't have it."""
    return located(refusal, _fields_of(request))


def write(
    request: Write | Query,
    *,
    clock: int,
    timestamp: float,
    id: str | None = None,  # noqa: A002 - the field's name on the wire
    token: str | None = None,
    dialect: Dialect = Dialect.NATIVE,
    encoding: Encoding = Encoding.MSGPACK,
) -> bytes:
    """The body of a client's request; the inverse of :func:`read`.

    :param clock: the client's Lamport clock, ticked for this send.
    :param timestamp: the client's time, seconds since the epoch.
    :param id: names the operation within its user, for a retry; None: the broker gives it one.
    :param token: that the user got for the password, or None.
    """
    inner = _fields_of(request)
    if id is not None:
        inner["id"] = id
    if token is not None:
        inner["ficha"] = token
    heading = Heading(dialect, encoding, operation_of(request).name_in(dialect))
    return seal(heading, inner, clock, timestamp)
