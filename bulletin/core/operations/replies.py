"""Encodes replies in the envelope format and encoding of their request, and decodes them for our own client.

In the ``service``/``data`` envelope, ``success``, short lists and an error's ``message`` are repeated outside ``data``,
because old clients read them there. That adds about 10 bytes to a reply without a list, and 8 KiB to a page
of 50 short posts.

Some clients search the bytes of a JSON reply for certain words. So the board's own text never contains
``erro`` in a success reply, or ``OK`` or ``sucesso`` in an error reply. A reply echoes nothing that the
client sent, except the request's ``id``, the operation's name, and the names and texts in lists and
histories. A refusal may suggest an existing name, but in JSON only if the name contains none of these words.
"""

from typing import Annotated, Any, Final

import attrs

from bulletin.core.board.model import StreamKind
from bulletin.core.board.reading.history import HistoryPage
from bulletin.core.board.reading.search import TypedFilter
from bulletin.core.board.text import validation
from bulletin.core.codec import pack
from bulletin.core.errors import (
    Code,
    Reason,
    Refusal,
)
from bulletin.core.limits import (
    CLOCK_MAX,
    TOP_LEVEL_ITEMS_MAX,
)
from bulletin.core.value_class import value
from bulletin.core.wire.envelope import (
    Dialect,
    Encoding,
    Header,
    decode_reply_envelope,
    echoable_name,
    encode_envelope,
    parse_clock,
)
from bulletin.core.wire.fields import (
    FLAG,
    Field,
    Integer,
    Octets,
    Real,
    fields_of,
    from_fields,
    list_of,
    object_of,
    of_type,
    string,
    to_fields,
)
from bulletin.core.wire.publications import Published, read_flat_or_placeholder, to_flat_fields
from bulletin.core.wire.refusals import ERROR, printable_text, read_refusal
from bulletin.core.wire.timestamps import parse_timestamp

_OLD_HISTORY: Final = "history_channel"
"""A legacy name of the history operation.

Clients that use it expect the posts at the reply's top level: some under ``messages``, others under
``publications``.
"""

_SHORT_SUCCESS: Final = frozenset({"publish", "message", "listar", "listarCanal", "cadastrarCanal"})
"""The operations whose success status is ``OK`` instead of ``sucesso``, because clients expect it.

This applies only to replies in the ``service``/``data`` envelope format.
"""

SUCCESS: Final = "sucesso"
SUCCESS_SHORT: Final = "OK"

TOKEN_PREFIX: Final = "bib_"  # noqa: S105 - a prefix, not a token
"""The prefix of the tokens that we issue.

Clients written for other implementations of the protocol send unrelated values in the same fields. The prefix
tells our tokens apart from those values.
"""


# Field validators.


def _piece(raw: object, field: str) -> str | bytes:
    return raw if type(raw) is bytes else _text(raw, field)


def _text(raw: object, field: str) -> str:
    text = string(raw, field)
    try:
        text.encode()
    except UnicodeEncodeError:  # the field held invalid UTF-8
        raise Refusal(Code.INVALID_FIELD, field, Reason.WRONG_TYPE) from None
    return text


def _settings(raw: object, field: str) -> dict[str, Any]:
    settings = of_type(dict, raw, field)
    try:
        pack(settings)
    except ValueError, OverflowError:  # a lone surrogate, or a number beyond 64 bits, at any depth
        raise Refusal(Code.INVALID_FIELD, field, Reason.WRONG_TYPE) from None
    return settings


def _token(raw: object, field: str) -> str:
    if not (isinstance(raw, str) and raw.startswith(TOKEN_PREFIX) and raw.isascii()):
        raise Refusal(Code.INVALID_FIELD, field, Reason.WRONG_TYPE)
    return raw


_COUNT: Final = Integer(0, CLOCK_MAX)
_EXISTING: Final = Field("existente", FLAG, english="existing")
MORE: Final = Field("mais more", FLAG)
_SEQ: Final = Field("seq", _COUNT)
_NAMES: Final = list_of(validation.name)
_SEQS: Final = list_of(lambda seq, field: None if seq is None else _COUNT(seq, field))


# Results.


@value
class Reply:
    """Base class of the results of successful requests."""


RESULTS: Final[dict[str, type[Reply]]] = {}
"""Maps each operation's name to the class of its result. The decorator ``operation`` fills it in."""


@value
class LoggedIn(Reply):
    """The result of a login.

    :param existing: whether the user was already registered.
    :param token: the authentication token for later requests; empty for a login without a password.
    :param device_key: the key to send with this device's next login; empty without a password.
    """

    existing: Annotated[bool, _EXISTING]
    token: Annotated[str, Field("ficha token", _token, "")] = ""
    device_key: Annotated[str, Field("chave_aparelho device_key", validation.secret, "")] = ""


@value
class ChannelCreated(Reply):
    """The result of creating a channel. ``existing`` says whether the channel already existed."""

    existing: Annotated[bool, _EXISTING]


@value
class UserNames(Reply):
    """One page of user names, in order of registration.

    :param more: whether more names follow.
    :param accounts: the users that have a password; sent only to administrators.
    :param administrators: the users that are administrators; sent only to administrators.
    """

    names: Annotated[tuple[str, ...], Field("users lista", _NAMES, english="users")]
    more: Annotated[bool, MORE] = False
    accounts: Annotated[tuple[str, ...], Field("contas", _NAMES, (), english="accounts")] = ()
    administrators: Annotated[
        tuple[str, ...], Field("administradores", _NAMES, (), english="administrators")
    ] = ()


@value
class ChannelNames(Reply):
    """One page of channel names, in order of creation.

    :param more: whether more names follow.
    :param seqs: the number of each channel's last post, or None if the client may not read it.
    :param titles: the titles of the channels that have one.
    :param archived: the channels that are read-only.
    :param spaces: the space of each channel that has one. Its title is unique only there.
    :param space_titles: the titles of those spaces that have one.
    :param in_trash: whether the channel that the request names is in the trash.
    """

    names: Annotated[tuple[str, ...], Field("channels users lista", _NAMES, english="channels")]
    more: Annotated[bool, MORE] = False
    seqs: Annotated[tuple[int | None, ...], Field("seqs", _SEQS, ())] = ()
    titles: Annotated[dict[str, str], Field("titulos titles", _settings, {})] = attrs.Factory(dict)
    archived: Annotated[tuple[str, ...], Field("arquivados archived", _NAMES, ())] = ()
    spaces: Annotated[dict[str, str], Field("espacos spaces", _settings, {})] = attrs.Factory(dict)
    space_titles: Annotated[dict[str, str], Field("titulos_espacos space_titles", _settings, {})] = (
        attrs.Factory(dict)
    )
    in_trash: Annotated[bool, Field("in_trash", FLAG, default=False)] = False


@value
class Receipt:
    """Evidence that the board accepted a post (``recibo``), which can be verified later.

    :param index: the index of the post's log entry.
    :param term: the term of that entry.
    :param chain: the stream's chain hash after this post, 32 bytes.
    """

    index: Annotated[int, Field("indice", _COUNT, english="index")]
    term: Annotated[int, Field("termo", _COUNT, english="term")]
    chain: Annotated[bytes, Field("hash", Octets(0, 64), pack=bytes.hex)]


@value
class Posted(Reply):
    """The result of publishing a post or sending a private message.

    :param seq: the post's number in its channel or inbox.
    :param stream: that channel, or the recipient. Like ``kind``, the client library fills it in.
    """

    id: Annotated[str, Field("id", validation.operation_id)]
    seq: Annotated[int, _SEQ]
    receipt: Annotated[Receipt, Field("recibo", object_of(Receipt), english="receipt", pack=to_fields)]
    kind: StreamKind = attrs.field(default=StreamKind.CHANNEL, eq=False, repr=False)
    stream: str = attrs.field(default="", eq=False, repr=False)


TYPED_FILTER_FIELDS: Final = (
    ("text", Field("filtro", string, english="filter")),
    ("problem", Field("problema", string, "", english="problem")),
)


def _read_filter(raw: object, name: str) -> TypedFilter:
    return TypedFilter(*(field.read(of_type(dict, raw, name)) for _, field in TYPED_FILTER_FIELDS))


def _pack_filters(filters: tuple[TypedFilter, ...]) -> list[dict[str, Any]]:
    return [to_fields(each, TYPED_FILTER_FIELDS) for each in filters]


_read_posts: Final = list_of(lambda post, _: read_flat_or_placeholder(post))


def _pack_posts(posts: tuple[Published, ...]) -> list[dict[str, Any]]:
    return list(map(to_flat_fields, posts))


POSTS: Final = Field("messages", _read_posts, pack=_pack_posts)


@value
class PublishedPage(Reply):
    """A page of posts, as a client receives it.

    :param more: whether there may be further posts that this page lacks.
    :param gone: in a history, the ``seq`` of the last post that a retention limit has deleted, or 0.
    :param filters: the filters in the text of a search.
    :param quoted: on request, excerpts of the posts that these reply to.
    :param is_incomplete: whether the server's search index was behind, so that posts may be missing.
    """

    posts: Annotated[tuple[Published, ...], POSTS]
    more: Annotated[bool, MORE]
    gone: Annotated[int, Field("apagado_ate", _COUNT, 0, english="purged_up_to")] = 0
    filters: Annotated[
        tuple[TypedFilter, ...],
        Field("filtros", list_of(_read_filter), (), english="filters", pack=_pack_filters),
    ] = ()
    quoted: Annotated[tuple[Published, ...], Field("quoted", _read_posts, (), pack=_pack_posts)] = ()
    is_incomplete: Annotated[bool, Field("incomplete", FLAG, default=False)] = False

    @property
    def head(self) -> int:
        """The ``seq`` of the stream's last post, even if that post was purged.

        Only the newest page gives the right value.
        """
        return self.posts[-1].seq if self.posts else self.gone


@value
class PieceStored(Reply):
    """The result of uploading a piece: the number of the file's pieces that are now stored.

    If the account's quota is nearly used up, the last piece's result also has its usage, in bytes.
    """

    pieces: Annotated[int, Field("partes parts", _COUNT)]
    quota_used: Annotated[int, Field("quota_used", _COUNT, 0)] = 0
    quota: Annotated[int, Field("quota", _COUNT, 0)] = 0
    quota_in_trash: Annotated[int, Field("quota_in_trash", _COUNT, 0)] = 0


@value
class FileRead(Reply):
    """Consecutive pieces of a file, in base64 or, on request, as bytes. ``more`` says whether further pieces follow.

    ``board`` changes with a restore, after which the same file id may stand for other contents.
    ``photo`` says that the file is a profile photo.
    """

    name: Annotated[str, Field("nome", _text, english="name")]
    type: Annotated[str, Field("tipo type", _text, "", always=True)]
    size: Annotated[int, Field("tamanho size", _COUNT)]
    pieces: Annotated[tuple[str | bytes, ...], Field("partes parts", list_of(_piece))]
    more: Annotated[bool, MORE]
    board: Annotated[str, Field("mural board", _text, "")] = ""
    is_photo: Annotated[bool, Field("photo", FLAG, default=False)] = False


@value
class Amended(Reply):
    """The result of an edit, a deletion or a reaction: the post's number."""

    seq: Annotated[int, _SEQ]


@value
class Noted(Reply):
    """The result of a request that returns no data, such as a change of a setting."""


@value
class SettingsShown(Reply):
    """The values of settings, by name. A per-user setting is a map from user names to values."""

    settings: Annotated[dict[str, Any], Field("ajustes settings", _settings)]


@value
class WebhookCreated(Reply):
    """The result of creating a webhook: the id by which it is listed and revoked."""

    id: Annotated[str, Field("gancho webhook", _text)]


@value
class Webhook:
    """One webhook in a list. Its key is not stored, so it cannot be listed.

    :param channel: the webhook's channel; empty for a legacy token, which can post wherever its user may.
    :param name: the name under which it posts.
    :param creator: the user who created it, or empty if unknown.
    :param created: the creation time, in seconds since the epoch.
    """

    id: Annotated[str, Field("id", _text)]
    channel: Annotated[str, Field("canal channel", validation.name, "", always=True)]
    name: Annotated[str, Field("nome name", validation.name)]
    creator: Annotated[str, Field("criador creator", validation.name, "", always=True)]
    created: Annotated[float, Field("criado created", Real(-1e18, 1e18))]


@value
class WebhookList(Reply):
    """A list of webhooks, oldest first. ``more`` says whether the list was truncated.

    :param protected: the ids of those that the asker may not revoke, because somebody else created them.
    """

    webhooks: Annotated[
        tuple[Webhook, ...],
        Field(
            "ganchos webhooks",
            list_of(object_of(Webhook)),
            pack=lambda webhooks: [to_fields(webhook, aliases=True) for webhook in webhooks],
        ),
    ]
    more: Annotated[bool, MORE] = False
    protected: Annotated[tuple[str, ...], Field("protected", list_of(_text), ())] = ()


Result = Reply | HistoryPage
"""The result of a successful request, as a server produces it."""

_CONFIRMATIONS: Final[dict[type, str]] = {
    LoggedIn: "Login feito.",
    ChannelCreated: "O canal está pronto.",
    UserNames: "Estes são os usuários.",
    ChannelNames: "Estes são os canais.",
    Posted: "A mensagem foi gravada.",
    HistoryPage: "Este é o histórico.",
    PublishedPage: "Este é o histórico.",
    Amended: "A mensagem foi alterada.",
    SettingsShown: "Estes são os ajustes.",
    WebhookCreated: "O webhook está pronto.",
    WebhookList: "Estes são os webhooks.",
}
"""The confirmation text (``msg``) of a success reply, by result class. The default is "Anotado." (noted).

Only replies in the ``opcao``/``dados`` envelope format have this text.
"""


def fields_of_result(header: Header, result: Result) -> dict[str, Any]:
    """Return the fields that go inside a success reply's envelope, except the clock and the timestamp."""
    short = header.name in _SHORT_SUCCESS and header.dialect is Dialect.SERVICE
    inner: dict[str, Any] = {"status": SUCCESS_SHORT if short else SUCCESS}
    if header.id is not None:
        inner["id"] = header.id
    inner |= to_fields(
        result, fields_of(PublishedPage) if type(result) is HistoryPage else None, aliases=True
    )
    if header.name.startswith("history_"):
        inner["publications"] = inner["messages"]
    elif isinstance(result, ChannelNames):
        inner["seqs"] = result.seqs  # Clients expect the field even if it is empty.
    elif "contas" in inner:
        inner.setdefault("administradores", ())
    return inner


def write(header: Header, result: Result, clock: int, timestamp: float) -> bytes:
    """Encode a success reply.

    :param clock: the sender's Lamport clock, already ticked for this send.
    :param timestamp: the sender's time, in seconds since the epoch.
    """
    inner = fields_of_result(header, result)
    if header.dialect is Dialect.NATIVE:
        inner["msg"] = _CONFIRMATIONS.get(type(result), "Anotado.")
        return encode_envelope(header, inner, clock, timestamp)
    outer_fields: dict[str, Any] = {"success": True}
    lists = [key for key in ("channels", "users", "messages", "publications") if key in inner]
    # Don't repeat posts in JSON: clients that search the raw text would find each twice. Other lists are
    # repeated for compatibility.
    skip_repeat = header.encoding is Encoding.JSON and lists == ["messages"]
    if lists and not skip_repeat and len(inner[lists[0]]) <= TOP_LEVEL_ITEMS_MAX:
        outer_fields |= {key: inner[key] for key in (lists if header.name == _OLD_HISTORY else lists[:1])}
    return encode_envelope(header, inner, clock, timestamp, outer_fields)


@value
class DecodedReply:
    """A decoded reply.

    :param header: the envelope format, encoding, operation name and request id of the reply.
    :param result: the result, or the refusal.
    :param message: the server's error message for a refusal; otherwise empty.
    """

    header: Header
    clock: int | None
    timestamp: float | None
    result: Result | Refusal
    message: str = ""


def read(body: bytes) -> DecodedReply:
    """Decode a reply.

    :raises Refusal: the body is not a valid reply. No other exception is raised.
    """
    envelope = decode_reply_envelope(body)
    fields = of_type(dict, envelope.inner, envelope.inner_key)
    id_ = fields.get("id")
    header = Header(
        envelope.dialect,
        envelope.encoding,
        echoable_name(envelope.name),
        None if id_ is None else validation.operation_id(id_, "id"),
    )
    clock, timestamp = parse_clock(fields.get("clock")), parse_timestamp(fields.get("timestamp"))
    status = fields.get("status")
    if status == ERROR:
        return DecodedReply(
            header, clock, timestamp, read_refusal(fields), printable_text(fields, "description")
        )
    if status not in (SUCCESS, SUCCESS_SHORT):
        raise Refusal(
            Code.INVALID_FIELD, "status", Reason.MISSING if status is None else Reason.UNKNOWN_VALUE
        )
    cls = RESULTS.get(header.name)
    if cls is None:
        raise Refusal(Code.UNKNOWN_OPERATION)
    result = from_fields(cls, fields)
    if isinstance(result, ChannelNames) and len(result.seqs) not in {0, len(result.names)}:
        raise Refusal(Code.INVALID_FIELD, "seqs", Reason.OUT_OF_RANGE)
    return DecodedReply(header, clock, timestamp, result)
