"""Encodes replies in the dialect and encoding of the request, and decodes them for our own client.

In the ``service`` envelope, ``success``, short lists and an error's ``message`` are also beside ``data``, since old clients read them
there.  That adds some 10 bytes to a reply without a list, and 8 KiB to a page of 50 short posts.

Some clients search the bytes of a JSON reply for words.  So the board's own words in a reply of success never contain ``erro``,
and those in a reply of error never contain ``OK`` or ``sucesso``.  A reply repeats nothing that the client sent, except for the
request's ``id``, the operation's name, and names and texts in lists and histories.  A refusal may suggest an existing name, but
in JSON only if that has none of these words.
"""

from typing import Annotated, Any, Final

import attrs

from bulletin.core.board import validation
from bulletin.core.board.history import Page
from bulletin.core.codec import pack
from bulletin.core.errors import BY_WORD, REASON_BY_WORD, Code, Reason, Refusal
from bulletin.core.limits import (
    BESIDE_ITEMS_MAX,
    CLOCK_MAX,
    FRAME_BYTES_MAX,
    ITEMS_INTERNAL_MAX,
    NESTING_INTERNAL_MAX,
)
from bulletin.core.value import value
from bulletin.core.wire.envelope import (
    Dialect,
    Encoding,
    Heading,
    clock_of,
    open_envelope,
    repeatable,
    seal,
)
from bulletin.core.wire.fields import (
    FLAG,
    Field,
    Integer,
    Octets,
    Real,
    each,
    fields_in,
    fields_of,
    make,
    of_type,
    sent,
    string,
)
from bulletin.core.wire.publications import Published, flat, read_flat
from bulletin.core.wire.texts import seconds_of

_NATIVE: Final = Dialect.NATIVE

_OLD_HISTORY: Final = "history_channel"
"""Some clients that use this name read ``messages`` beside ``data``, others ``publications``."""

_SHORT_SUCCESS: Final = frozenset({"publish", "message", "listar", "listarCanal", "cadastrarCanal"})
"""Names whose replies in the ``service`` envelope say ``OK``: clients compare with exactly that."""

SUCCESS: Final = "sucesso"
SUCCESS_SHORT: Final = "OK"
ERROR: Final = "erro"

TOKEN_MARK: Final = "bib_"  # noqa: S105 - no token
"""Prefix of tokens.  Clients of other boards send fields of the same name, which mean nothing here."""


# The kinds of fields.


def _text(given: object, field: str) -> str:
    text = string(given, field)
    try:
        text.encode()
    except UnicodeEncodeError:  # the reply's bytes are no UTF-8 there
        raise Refusal(Code.INVALID_FIELD, field, Reason.WRONG_TYPE) from None
    return text


def _settings(given: object, field: str) -> dict[str, Any]:
    settings = of_type(dict, given, field)
    try:
        pack(settings)
    except (ValueError, OverflowError):  # a lone surrogate, or a number beyond 64 bits, at any depth
        raise Refusal(Code.INVALID_FIELD, field, Reason.WRONG_TYPE) from None
    return settings


def _token(given: object, field: str) -> str:
    if not (isinstance(given, str) and given.startswith(TOKEN_MARK) and given.isascii()):
        raise Refusal(Code.INVALID_FIELD, field, Reason.WRONG_TYPE)
    return given


_COUNT: Final = Integer(0, CLOCK_MAX)
_EXISTING: Final = Field("existente", FLAG)
_MORE: Final = Field("mais more", FLAG)
_SEQ: Final = Field("seq", _COUNT)
_NAMES: Final = each(validation.name)
_SEQS: Final = each(lambda seq, field: None if seq is None else _COUNT(seq, field))


# Results.


@value
class Reply:
    """The result of a request that was not refused."""


RESULTS: Final[dict[str, type[Reply]]] = {}
"""The class of the result, by the operation's name.  The table in :mod:`bulletin.core.wire.requests` fills it."""


@value
class LoggedIn(Reply):
    """Reply to a login.

    :param existing: whether the user was registered before.
    :param token: proves the user's name from now on; empty if the login had no password.
    """

    existing: Annotated[bool, _EXISTING]
    token: Annotated[str, Field("ficha token", _token, "")] = ""


@value
class ChannelCreated(Reply):
    """Reply to a channel's creation: ``existing`` tells whether the channel existed before."""

    existing: Annotated[bool, _EXISTING]


@value
class UserNames(Reply):
    """Users in the order in which they registered.

    :param more: whether the list goes on after the last of them.
    :param accounts: the users that have a password, if an administrator asks.
    :param administrators: likewise.
    """

    names: Annotated[tuple[str, ...], Field("users lista", _NAMES)]
    more: Annotated[bool, _MORE] = False
    accounts: Annotated[tuple[str, ...], Field("contas", _NAMES, ())] = ()
    administrators: Annotated[tuple[str, ...], Field("administradores", _NAMES, ())] = ()


@value
class ChannelNames(Reply):
    """Channels in the order in which they were created; ``more`` as in :class:`UserNames`.

    :param seqs: the number of each channel's last post; None if the client may not read it.  An older board sends no numbers.
    :param titles: of the channels that have one.
    :param archived: the channels that are read-only.
    """

    names: Annotated[tuple[str, ...], Field("channels users lista", _NAMES)]
    more: Annotated[bool, _MORE] = False
    seqs: Annotated[tuple[int | None, ...], Field("seqs", _SEQS, ())] = ()
    titles: Annotated[dict[str, str], Field("titulos titles", _settings, {})] = attrs.Factory(dict)
    archived: Annotated[tuple[str, ...], Field("arquivados archived", _NAMES, ())] = ()


@value
class Receipt:
    """Proves later that the board has accepted a post (``recibo``).

    :param index: of the post's entry in the log.
    :param term: of that entry.
    :param chain: the chain hash of the channel or inbox after this post, 32 bytes.
    """

    index: Annotated[int, Field("indice", _COUNT)]
    term: Annotated[int, Field("termo", _COUNT)]
    chain: Annotated[bytes, Field("hash", Octets(0, 64), pack=bytes.hex)]


@value
class Posted(Reply):
    """Reply to a post or a private message.

    :param seq: the post's number in its channel or inbox.
    """

    id: Annotated[str, Field("id", validation.operation_id)]
    seq: Annotated[int, _SEQ]
    receipt: Annotated[Receipt, Field("recibo", fields_in(Receipt), pack=sent)]


@value
class PublishedPage(Reply):
    """A page of history as a client gets it: a :class:`~bulletin.core.board.history.Page` without internal fields."""

    posts: Annotated[
        tuple[Published, ...],
        Field("messages", each(lambda post, _: read_flat(post)), pack=lambda posts: list(map(flat, posts))),
    ]
    more: Annotated[bool, _MORE]
    gone: Annotated[int, Field("apagado_ate", _COUNT, 0)] = 0

    @property
    def head(self) -> int:
        """The number of the stream's last post, even if that was removed.  Only for a page of the newest posts."""
        return self.posts[-1].seq if self.posts else self.gone


@value
class PieceStored(Reply):
    """Reply to a piece of a file: how many pieces the board has."""

    pieces: Annotated[int, Field("partes parts", _COUNT)]


@value
class FileRead(Reply):
    """Pieces of a file, in base64; ``more`` says that others follow."""

    name: Annotated[str, Field("nome", _text)]
    type: Annotated[str, Field("tipo type", _text, "", always=True)]
    size: Annotated[int, Field("tamanho size", _COUNT)]
    pieces: Annotated[tuple[str, ...], Field("partes parts", each(_text))]
    more: Annotated[bool, _MORE]


@value
class Amended(Reply):
    """Reply to an edit, a deletion or a reaction: the post's number."""

    seq: Annotated[int, _SEQ]


@value
class Noted(Reply):
    """Reply without data, such as to the change of a setting."""


@value
class SettingsShown(Reply):
    """Settings by their names.  If a setting has a value for each user, this is a map of values by users."""

    settings: Annotated[dict[str, Any], Field("ajustes settings", _settings)]


@value
class WebhookCreated(Reply):
    """Reply to a webhook's creation: the id by which it is listed and revoked."""

    id: Annotated[str, Field("gancho webhook", _text)]


@value
class Webhook:
    """A webhook in a list.  Its key is not stored, so no list has it.

    :param channel: empty for a legacy token, which posts wherever its name may.
    :param name: under which it posts.
    :param creator: empty if that is unknown.
    :param created: in seconds since the epoch.
    """

    id: Annotated[str, Field("id", _text)]
    channel: Annotated[str, Field("canal channel", validation.name, "", always=True)]
    name: Annotated[str, Field("nome name", validation.name)]
    creator: Annotated[str, Field("criador creator", validation.name, "", always=True)]
    created: Annotated[float, Field("criado created", Real(-1e18, 1e18))]


@value
class WebhookList(Reply):
    """Webhooks, the oldest first; ``more`` says that the list was cut off."""

    webhooks: Annotated[
        tuple[Webhook, ...],
        Field(
            "ganchos webhooks",
            each(fields_in(Webhook)),
            pack=lambda webhooks: [sent(webhook, aliases=True) for webhook in webhooks],
        ),
    ]
    more: Annotated[bool, _MORE] = False


Result = Reply | Page
"""The result of a request at a server."""

_CONFIRMATIONS: Final[dict[type, str]] = {
    LoggedIn: "Login feito.",
    ChannelCreated: "O canal está pronto.",
    UserNames: "Estes são os usuários.",
    ChannelNames: "Estes são os canais.",
    Posted: "A mensagem foi gravada.",
    Page: "Este é o histórico.",
    PublishedPage: "Este é o histórico.",
    Amended: "A mensagem foi alterada.",
    SettingsShown: "Estes são os ajustes.",
    WebhookCreated: "O webhook está pronto.",
    WebhookList: "Estes são os webhooks.",
}
"""``msg`` of a reply of success in the native envelope, if it is not "Anotado."."""


def fields_of_result(heading: Heading, result: Result) -> dict[str, Any]:
    """The inner map of a reply of success, without clock and timestamp."""
    short = heading.name in _SHORT_SUCCESS and heading.dialect is Dialect.SERVICE
    inner: dict[str, Any] = {"status": SUCCESS_SHORT if short else SUCCESS}
    if heading.id is not None:
        inner["id"] = heading.id
    inner |= sent(result, fields_of(PublishedPage) if type(result) is Page else None, aliases=True)
    if heading.name.startswith("history_"):
        inner["publications"] = inner["messages"]
    elif isinstance(result, ChannelNames):
        inner["seqs"] = result.seqs  # also if the list is empty: older boards send no field
    elif "contas" in inner:
        inner.setdefault("administradores", ())
    return inner


def write(heading: Heading, result: Result, clock: int, timestamp: float) -> bytes:
    """The body of a reply of success.

    :param clock: the sender's Lamport clock, ticked for this send.
    :param timestamp: the sender's time, seconds since the epoch.
    """
    inner = fields_of_result(heading, result)
    if heading.dialect is _NATIVE:
        inner["msg"] = _CONFIRMATIONS.get(type(result), "Anotado.")
        return seal(heading, inner, clock, timestamp)
    beside: dict[str, Any] = {"success": True}
    lists = [key for key in ("channels", "users", "messages", "publications") if key in inner]
    # Clients that search the text of a JSON reply would find each post twice.  The other lists have always been there twice.
    once = heading.encoding is Encoding.JSON and lists == ["messages"]
    if lists and not once and len(inner[lists[0]]) <= BESIDE_ITEMS_MAX:
        beside |= {key: inner[key] for key in (lists if heading.name == _OLD_HISTORY else lists[:1])}
    return seal(heading, inner, clock, timestamp, beside)


def fields_of_refusal(heading: Heading, refusal: Refusal, sentence: str) -> dict[str, Any]:
    """The inner map of a reply of error, without clock and timestamp.

    :param sentence: the message for a person.
    """
    inner: dict[str, Any] = {
        "status": ERROR,
        "erro": refusal.word,
        "description": sentence,
        "message": sentence,
        "definitivo": refusal.definite,
    }
    if refusal.retry_after is not None:
        inner["tente_em"] = refusal.retry_after
    if refusal.field is not None:
        inner["campo"] = refusal.field
    if refusal.reason is not None:
        inner["motivo"] = refusal.reason.word
    if refusal.similar is not None:
        inner["parecido"] = refusal.similar
    if heading.dialect is Dialect.NATIVE:
        inner["msg"] = sentence
    if heading.id is not None:
        inner["id"] = heading.id
    return inner


def refuse(heading: Heading, refusal: Refusal, clock: int, timestamp: float) -> bytes:
    """The body of a reply of error; the arguments are those of :func:`write`."""
    similar = refusal.similar
    if similar is not None and heading.encoding is Encoding.JSON and repeatable(similar) != similar:
        refusal = attrs.evolve(refusal, similar=None)
    inner = fields_of_refusal(heading, refusal, refusal.sentence())
    beside = {} if heading.dialect is Dialect.NATIVE else {"success": False, "message": inner["message"]}
    return seal(heading, inner, clock, timestamp, beside)


@value
class Received:
    """A decoded reply.

    :param heading: dialect, encoding, the operation's name and the request's id, as the reply has them.
    :param result: of the request, or why it was refused.
    :param sentence: of a refusal, the board's own sentence for a person; else empty.
    """

    heading: Heading
    clock: int | None
    timestamp: float | None
    result: Result | Refusal
    sentence: str = ""


def _shown(fields: dict[str, Any], name: str) -> str:
    """A text that is only shown to a person; empty if it is missing, or could control a terminal."""
    given = fields.get(name)
    return given if isinstance(given, str) and given.isprintable() else ""


def _similar(given: object) -> str | None:
    """A name that a refusal proposes, if it can be one."""
    try:
        return validation.name(given, "parecido")
    except Refusal:
        return None


def read_refusal(fields: dict[str, Any]) -> Refusal:
    """A refusal from its reply.  Even if a newer board's code is unknown here, the refusal says whether it is definite."""
    word, reason = fields.get("erro"), fields.get("motivo")
    return Refusal(
        BY_WORD.get(word, Code.UNSPECIFIED) if isinstance(word, str) else Code.UNSPECIFIED,
        _shown(fields, "campo") or None,
        REASON_BY_WORD.get(reason) if isinstance(reason, str) else None,
        FLAG(fields.get("definitivo"), "definitivo"),
        _similar(fields.get("parecido")),
    )


def read(body: bytes) -> Received:
    """Decode a reply.

    :raises Refusal: the body is no reply.  There are no other exceptions.
    """
    envelope = open_envelope(
        body, bytes_max=FRAME_BYTES_MAX, nesting_max=NESTING_INTERNAL_MAX, items_max=ITEMS_INTERNAL_MAX
    )
    fields = of_type(dict, envelope.inner, envelope.inner_key)
    id_ = fields.get("id")
    heading = Heading(
        envelope.dialect,
        envelope.encoding,
        repeatable(envelope.name),
        None if id_ is None else validation.operation_id(id_, "id"),
    )
    clock, timestamp = clock_of(fields.get("clock")), seconds_of(fields.get("timestamp"))
    status = fields.get("status")
    if status == ERROR:
        return Received(heading, clock, timestamp, read_refusal(fields), _shown(fields, "description"))
    if status not in (SUCCESS, SUCCESS_SHORT):
        raise Refusal(
            Code.INVALID_FIELD, "status", Reason.MISSING if status is None else Reason.UNKNOWN_VALUE
        )
    row = RESULTS.get(heading.name)
    if row is None:
        raise Refusal(Code.UNKNOWN_OPERATION)
    result = make(row, fields)
    if isinstance(result, ChannelNames) and len(result.seqs) not in {0, len(result.names)}:
        raise Refusal(Code.INVALID_FIELD, "seqs", Reason.OUT_OF_RANGE)
    return Received(heading, clock, timestamp, result)
