"""The basic requests: logins, channels, posts, attachments, settings and webhooks."""

import re
from base64 import b64decode
from functools import partial
from typing import Annotated, Final

from bulletin.core.board.command_rules import Draft
from bulletin.core.board.commands import Value, invite_hash, is_file_id, secret_hash, token_id
from bulletin.core.board.content.attachments import piece_count
from bulletin.core.board.handlers import accounts, marks, posts, setting_changes, uploads, webhooks
from bulletin.core.board.model import StreamKind
from bulletin.core.board.outcome import Answer
from bulletin.core.board.reading.history import PageQuery
from bulletin.core.board.setting_rules import Key, Scope
from bulletin.core.board.settings import (
    BANNED,
    BOARD_NAME,
    DISPLAY_NAME,
    INVITE,
    READ_GENERATION,
    READ_POSITION,
    RULES,
    TOPIC,
)
from bulletin.core.board.text import validation
from bulletin.core.errors import Code, Reason, Refusal
from bulletin.core.limits import (
    CLOCK_MAX,
    FILES_PER_POST,
    PIECE_BYTES,
    TOKEN_DAYS_DEFAULT,
    TOKEN_DAYS_MAX,
)
from bulletin.core.value_class import value
from bulletin.core.wire import budgets
from bulletin.core.wire.fields import (
    Field,
    Fields,
    fields_of,
    from_fields,
    list_of,
    object_of,
    string,
    text_or_bytes,
    to_fields,
)
from bulletin.core.wire.operations import (
    READ_LEVEL,
    Query,
    ReadLevel,
    Write,
    operation,
)
from bulletin.core.wire.pacing import CHUNK_PIECES_MAX, DOWNLOAD_PIECES, DOWNLOAD_PIECES_MAX
from bulletin.core.wire.replies import (
    TOKEN_PREFIX,
    Amended,
    ChannelCreated,
    ChannelNames,
    FileRead,
    LoggedIn,
    Noted,
    PieceStored,
    Posted,
    PublishedPage,
    Reply,
    SettingsShown,
    UserNames,
    WebhookCreated,
    WebhookList,
)
from bulletin.core.wire.request_fields import (
    BEFORE,
    CAREFUL,
    CHANNEL,
    LIMIT,
    ONLY_HIGHER,
    OPTIONAL_CHANNEL,
    OPTIONAL_USER,
    SEQ,
    SINCE,
    USER,
    WHICH,
    is_true,
    multiline,
    number_field,
)
from bulletin.core.wire.texts import normalize_secret, to_single_line

PRESENCE_INTERVAL_SECONDS: Final = 20.0
"""The interval at which a client announces presence. After three missed intervals, the user is shown as away."""


PIXELS_MAX: Final = 1_000_000
"""Maximum width or height that a post may declare for an image."""

UNKNOWN_TYPE: Final = "application/octet-stream"

MEDIA_TYPE_BYTES_MAX: Final = 128
"""Maximum length of a media type. Those of office documents have up to 80 bytes."""

EMOJI_BYTES_MAX: Final = 40
"""Maximum length of an emoji. A family emoji with skin tones has 35 bytes."""


# Field validators.


def _file(raw: object, field: str) -> str:
    if not is_file_id(raw):
        raise Refusal(Code.INVALID_FIELD, field, Reason.WRONG_TYPE)
    return str(raw)


def _media_type(raw: object, field: str) -> str:
    text = string(raw, field)
    validation.check_length(text, MEDIA_TYPE_BYTES_MAX, field)
    if not (text.isascii() and text.isprintable()):
        raise Refusal(Code.INVALID_FIELD, field, Reason.UNKNOWN_VALUE)
    return text


def valid_emoji(raw: object, field: str) -> str:
    """Validate an emoji.

    This also accepts the texts that earlier versions stored as reactions, so that they can be removed. The proposing
    server checks new reactions strictly.
    """
    text = validation.name(raw, field)
    if len(text.encode()) > EMOJI_BYTES_MAX or " " in text or not any(char >= "\u2000" for char in text):
        raise Refusal(Code.INVALID_FIELD, field, Reason.UNKNOWN_VALUE)
    return text


def _files(raw: object, field: str) -> tuple["Attachment", ...]:
    if not isinstance(raw, list) or len(raw) > FILES_PER_POST:
        raise Refusal(Code.INVALID_FIELD, field, Reason.OUT_OF_RANGE)
    return list_of(object_of(Attachment))(raw, field)


NEW_KEY_PATTERN: Final = re.compile(f"{TOKEN_PREFIX}[A-Za-z0-9_-]{{32,128}}")


def _new_key(raw: object, field: str) -> str:
    """Validate a new webhook's key or a new bot's token, which must be URL-safe and too long to guess."""
    key = string(raw, field)
    if NEW_KEY_PATTERN.fullmatch(key) is None:
        raise Refusal(Code.INVALID_FIELD, field, Reason.UNKNOWN_VALUE)
    return key


def _setting(raw: object, field: str) -> str:
    rule = RULES.get(raw) if isinstance(raw, str) else None
    if rule is None or not rule.is_settable:
        raise Refusal(Code.INVALID_FIELD, field, Reason.UNKNOWN_VALUE)
    return str(raw)


NEW_KEY: Final = Field("chave key", _new_key)
_SENDER: Final = Field("user src from", validation.writable_name)
_EDITING_USER: Final = Field("user src from", validation.name)
_RECEIVER: Final = Field("receptor dst to", validation.writable_name)
_OPTIONAL_RECEIVER: Final = Field("receptor dst to", validation.name, "")
_PARTNER: Final = Field("com with", validation.name, None)
MESSAGE: Final = Field("message content", multiline(validation.new_message))
# The cursor of a list of names. Other clients use this field for something else, so non-strings are ignored.
_AFTER: Final = Field(
    "desde since",
    lambda raw, field: validation.name(raw, field) if isinstance(raw, str) else None,
    None,
)
_SETTING: Final = Field("ajuste setting", _setting)
_VALUE: Final = Field("valor value", lambda raw, field: (raw, field), None)


@value
class Attachment:
    """An uploaded file that a request attaches to its post."""

    id: Annotated[str, Field("id", _file)]
    name: Annotated[str, Field("nome name", validation.file_name)]
    type: Annotated[str, Field("tipo type", _media_type, UNKNOWN_TYPE)]
    width: Annotated[int, number_field("largura width", 0, PIXELS_MAX, 0)] = 0
    height: Annotated[int, number_field("altura height", 0, PIXELS_MAX, 0)] = 0


REPLY: Final = Field(
    "responde reply",
    # Earlier versions ignored this field, and other clients may use it for something else, so non-integers
    # are ignored.
    lambda raw, _: raw if type(raw) is int and 0 <= raw <= CLOCK_MAX else 0,
    0,
    number=True,
)
_FILE: Final = Field("arquivo file", _file)
FILES: Final = Field("arquivos files", _files, (), pack=lambda files: [to_fields(file) for file in files])
SECRET: Final = Field("segredo secret", validation.secret, "")


@value
class PasswordLogin(Write):
    """A request to log in with a password. If the user has no password yet, this sets it.

    :param password: the current password; None for an administrator on a server's machine, who doesn't need
        it.
    :param new: the new password, or None to keep the current one.
    :param device: a label, chosen by the user, for the device that gets the token.
    :param device_key: the key from this device's last login, which exempts it from other devices' lockout.
    """

    user: Annotated[str, USER]
    password: Annotated[str | None, Field("senha password", validation.secret, None)]
    new: Annotated[str | None, Field("nova new_password", validation.secret, None)] = None
    invite: Annotated[str | None, Field("convite invite", validation.secret, None)] = None
    device: Annotated[str, Field("aparelho device", validation.name, "")] = ""
    days: Annotated[int, number_field("dias days", 1, TOKEN_DAYS_MAX, TOKEN_DAYS_DEFAULT)] = (
        TOKEN_DAYS_DEFAULT
    )
    careful: Annotated[bool, CAREFUL] = False
    device_key: Annotated[str | None, Field("chave_aparelho device_key", validation.secret, None)] = None


def _read_login(fields: Fields) -> Write:
    _, password, new, _ = (field.read(fields) for _, field in fields_of(PasswordLogin)[:4])
    return from_fields(Login if password is None and new is None else PasswordLogin, fields)


@operation(
    "login",
    "login",
    "register_user",
    result=LoggedIn,
    budget=budgets.WRITE,
    read=_read_login,
    described_by=PasswordLogin,
    summary="Log in, and register a new name. With `password`, get a token; the first such login sets it.",
)
@value
class Login(Write):
    """A request to log in without a password. The first login registers the user.

    :param careful: whether to refuse a new name that differs from an existing one only in case. Other writes
        have the same flag.
    """

    user: Annotated[str, USER]
    careful: Annotated[bool, CAREFUL] = False

    def draft(self) -> Draft:
        return accounts.LOGIN.draft("", None)


PasswordLogin.operation = Login.operation


@operation("listar usuarios", "users", "listar", result=UserNames, budget=budgets.NAMES)
@value
class ListUsers(Query):
    """A request for the users in order of registration, starting after the name ``after`` if it is given."""

    after: Annotated[str | None, _AFTER] = None


def _read_new_channel(fields: Fields) -> "CreateChannel":
    request = from_fields(CreateChannel, fields)
    if request.announcements and request.threads:
        raise Refusal(Code.INVALID_FIELD, "fios", Reason.ONE_KIND)
    return request


@operation(
    "cadastrar canal",
    "channel",
    "cadastrarCanal",
    result=ChannelCreated,
    budget=budgets.WRITE,
    read=_read_new_channel,
)
@value
class CreateChannel(Write):
    """A request to create a channel. ``private``, and one of ``announcements`` and ``threads``, need a token."""

    user: Annotated[str, OPTIONAL_USER]
    channel: Annotated[str, CHANNEL]
    careful: Annotated[bool, CAREFUL] = False
    private: Annotated[bool, Field("privado private", is_true, default=False)] = False
    announcements: Annotated[bool, Field("anuncios announcements", is_true, default=False)] = False
    threads: Annotated[bool, Field("fios threads", is_true, default=False)] = False

    def draft(self) -> Draft:
        kind = accounts.ChannelKind(self.private, self.announcements, self.threads)
        return accounts.CREATE_CHANNEL.draft(self.channel, None if kind == accounts.ChannelKind() else kind)


@operation(
    "listar canais", "channels", "listarCanal", "list_channels", result=ChannelNames, budget=budgets.NAMES
)
@value
class ListChannels(Query):
    """A request for the channels in order of creation, starting after the name ``after`` if it is given."""

    after: Annotated[str | None, _AFTER] = None


@operation("publicar mensagem", "publish", result=Posted, budget=budgets.WRITE)
@value
class Publish(Write):
    """A request to post to a channel."""

    user: Annotated[str, USER]
    channel: Annotated[str, CHANNEL]
    message: Annotated[str, MESSAGE]
    careful: Annotated[bool, CAREFUL] = False
    reply: Annotated[int, REPLY] = 0
    files: Annotated[tuple[Attachment, ...], FILES] = ()
    secret: Annotated[str, SECRET] = ""

    def draft(self) -> Draft:
        return posts.PUBLISH.draft(self.channel, _extras_of(self), self.message)


@operation("enviar mensagens para um usuario especifico", "message", result=Posted, budget=budgets.WRITE)
@value
class Send(Write):
    """A request to send a private message. Here ``reply`` is the ``clock`` of a message, not its ``seq``."""

    user: Annotated[str, _SENDER]
    receiver: Annotated[str, _RECEIVER]
    message: Annotated[str, MESSAGE]
    careful: Annotated[bool, CAREFUL] = False
    reply: Annotated[int, REPLY] = 0
    files: Annotated[tuple[Attachment, ...], FILES] = ()
    secret: Annotated[str, SECRET] = ""

    def draft(self) -> Draft:
        return posts.SEND.draft(self.receiver, _extras_of(self), self.message)


def _extras_of(request: Publish | Send) -> posts.PostExtras | None:
    if not (request.secret or request.reply or request.files):
        return None
    files = tuple([file.id, file.name, file.type, file.width, file.height] for file in request.files)
    return posts.PostExtras(request.reply, secret_of(request.secret), files)


def secret_of(secret: str) -> bytes:
    """Return what a post stores of its secret, which may be empty."""
    return secret_hash(secret.encode()) if secret else b""


def _read_upload(fields: Fields) -> "Upload":
    """Read an upload request, and check the length of its data.

    Every piece but the last must have the full size, so that a piece's offset follows from its number.
    """
    request = from_fields(Upload, fields)
    try:
        length = len(request.content())
    except ValueError:
        raise Refusal(Code.INVALID_FIELD, "dados", Reason.WRONG_TYPE) from None
    pieces = min(piece_count(length), CHUNK_PIECES_MAX if isinstance(request.data, bytes) else 1)
    if length != min(pieces * PIECE_BYTES, request.size - (request.number - 1) * PIECE_BYTES):
        raise Refusal(Code.INVALID_FIELD, "dados", Reason.OUT_OF_RANGE)
    return request


@operation(
    "guardar arquivo", "upload", result=PieceStored, budget=budgets.WRITE, read=_read_upload, has_steps=True
)
@value
class Upload(Write):
    """A request to store pieces of a file (see :mod:`bulletin.core.board.content.attachments`).

    :param size: the size of the whole file, in bytes.
    :param number: the first piece's number, starting at 1.
    :param data: one piece in base64, or the bytes of up to ``CHUNK_PIECES_MAX`` consecutive pieces.
    """

    user: Annotated[str, USER]
    file: Annotated[str, _FILE]
    size: Annotated[int, number_field("tamanho size", 0, CLOCK_MAX, required=True)]
    number: Annotated[int, number_field("parte part", 1, CLOCK_MAX, required=True)]
    data: Annotated[str | bytes, Field("dados data", text_or_bytes, "")] = ""

    def content(self) -> bytes:
        """Return the uploaded bytes.

        :raises ValueError: the data is not valid base64.
        """
        return self.data if isinstance(self.data, bytes) else b64decode(self.data, validate=True)


@operation("cancelar arquivo", "cancel_upload", result=Noted, budget=budgets.WRITE)
@value
class CancelUpload(Write):
    """A request to remove a file that is not attached to a post, and free its space."""

    user: Annotated[str, USER]
    file: Annotated[str, _FILE]

    def draft(self) -> Draft:
        return uploads.CANCEL_UPLOAD.draft(self.file, None)


@operation("ler arquivo", "download", result=FileRead, budget=budgets.PIECES)
@value
class Download(Query):
    """A request for the next pieces of a file, after the piece number ``since``.

    :param binary: whether a MessagePack reply should have bytes instead of base64.
    :param limit: the maximum number of pieces in the reply.
    """

    user: Annotated[str, OPTIONAL_USER]
    file: Annotated[str, _FILE]
    since: Annotated[int | None, SINCE] = None
    binary: Annotated[bool, Field("binario binary", lambda raw, _: raw is True, default=False)] = False
    limit: Annotated[int, number_field("limite limit", 1, DOWNLOAD_PIECES_MAX, DOWNLOAD_PIECES)] = (
        DOWNLOAD_PIECES
    )


VOTER: Final = Field("votante voter", validation.name, "")
"""The only user whose vote is listed in a poll with many voters."""

SUMMARY_FOR: Final = Field("resumo_para summary_for", validation.name, "")
"""Asks for a summary where a post has many reactions: the counts, a few names, and this user's."""

QUOTES: Final = Field("citacoes quotes", is_true, default=False)

SKIPS_BULK_DELETED: Final = Field("pular_em_massa skip_bulk_deleted", is_true, default=False)
"""Servers of level 18 ignore it, which is harmless: such a board records no bulk deletions."""

PAGE_FIELDS: Final = (
    ("partner", _PARTNER),
    ("since", SINCE),
    ("before", BEFORE),
    ("limit", LIMIT),
    ("with_quotes", QUOTES),
    ("skips_bulk_deleted", SKIPS_BULK_DELETED),
)


def _read_history(fields: Fields) -> "History":
    """Parse a request for the history of a channel (``canal``) or, if none is named, an inbox (``user``).

    If both ``desde`` (after) and ``antes`` (before) are given, the page holds the oldest posts between them.
    """
    kind, partner = StreamKind.CHANNEL, None
    stream = OPTIONAL_CHANNEL.read(fields)
    if not stream:
        kind, stream = StreamKind.INBOX, OPTIONAL_USER.read(fields) or CHANNEL.refuse_missing(fields)
        partner = _PARTNER.read(fields)
    since, before, limit, with_quotes, skips = (field.read(fields) for _, field in PAGE_FIELDS[1:])
    with_quotes &= kind is StreamKind.CHANNEL
    query = PageQuery(
        kind, stream, partner, since, before, limit, with_quotes=with_quotes, skips_bulk_deleted=skips
    )
    return History(READ_LEVEL.read(fields), query, VOTER.read(fields), SUMMARY_FOR.read(fields))


@operation(
    "listar historico",
    "history",
    "history_channel",
    "history_messages",
    result=PublishedPage,
    budget=budgets.PAGE,
    read=_read_history,
    extra_fields=(("channel", OPTIONAL_CHANNEL), ("user", OPTIONAL_USER), *PAGE_FIELDS),
)
@value
class History(Query):
    """A request for one page of ``channel``, of the inbox of ``user``, or of their conversation ``with`` another."""

    query: PageQuery
    voter: Annotated[str, VOTER] = ""
    summary_for: Annotated[str, SUMMARY_FOR] = ""


@operation("buscar", "search", result=PublishedPage, budget=budgets.PAGE)
@value
class Search(Query):
    """A request for the posts that match a text, newest first.

    :param user: the user whose private messages are searched too, or empty.
    :param channel: the only channel to search, or None.
    :param before: select only posts with a Lamport clock below this; or None.
    :param utc_offset: the user's time zone in minutes east of UTC, for the dates in the text.
    """

    user: Annotated[str, OPTIONAL_USER]
    text: Annotated[str, Field("texto text", multiline(validation.message))]
    channel: Annotated[str | None, Field("canal channel name", validation.name, None)]
    before: Annotated[int | None, BEFORE]
    limit: Annotated[int, LIMIT]
    voter: Annotated[str, VOTER] = ""
    summary_for: Annotated[str, SUMMARY_FOR] = ""
    utc_offset: Annotated[int | None, number_field("fuso utc_offset", -1440, 1440)] = None


_PLACE_OF_POST: Final = (("channel", OPTIONAL_CHANNEL), ("receiver", _OPTIONAL_RECEIVER))


def _read_edit(message: Field | None, fields: Fields) -> "EditPost":
    text = "" if message is None else message.read(fields)
    user = _EDITING_USER.read(fields)
    stream, receiver = OPTIONAL_CHANNEL.read(fields), ""
    if not stream:
        receiver = _OPTIONAL_RECEIVER.read(fields) or CHANNEL.refuse_missing(fields)
    return EditPost(user, not stream, stream or receiver, SEQ.read(fields), text, SECRET.read(fields))


@operation(
    "apagar",
    "delete",
    result=Amended,
    budget=budgets.WRITE,
    read=partial(_read_edit, None),
    extra_fields=_PLACE_OF_POST,
    omits="message",
    summary="Delete a post in `channel`, or a private message to `dst`.",
)
@operation(
    "editar",
    "edit",
    result=Amended,
    budget=budgets.WRITE,
    read=partial(_read_edit, MESSAGE),
    extra_fields=(*_PLACE_OF_POST, ("text", MESSAGE)),
    omits="message",
    summary="Edit a post in `channel`, or a private message to `dst`.",
)
@value
class EditPost(Write):
    """A request to edit or delete a post.

    :param inbox: whether ``stream`` is a recipient's inbox rather than a channel.
    :param message: the new text, or empty to delete the post.
    :param secret: the secret sent with the original post, which proves authorship without a password.
    """

    user: Annotated[str, _EDITING_USER]
    inbox: bool
    stream: str
    seq: Annotated[int, SEQ]
    message: Annotated[str, Field("message", multiline(validation.new_message), "")]
    secret: Annotated[str, SECRET] = ""

    def draft(self) -> Draft:
        return posts.EDIT.draft(self.stream, posts.PostEdit(self.inbox, self.seq, ""), self.message)


def _read_reaction(fields: Fields) -> "React":
    stream = OPTIONAL_CHANNEL.read(fields)
    receiver = stream or _OPTIONAL_RECEIVER.read(fields) or CHANNEL.refuse_missing(fields)
    user, seq, emoji, removes = (field.read(fields) for _, field in fields_of(React))
    return React(user, not stream, receiver, seq, emoji, removes)


@operation(
    "reagir", "react", result=Amended, budget=budgets.WRITE, read=_read_reaction, extra_fields=_PLACE_OF_POST
)
@value
class React(Write):
    """A request to add or remove an emoji reaction, in ``channel`` or on a private message to ``dst``.

    :param inbox: whether ``stream`` is a recipient's inbox rather than a channel.
    """

    user: Annotated[str, _EDITING_USER]
    inbox: bool
    stream: str
    seq: Annotated[int, SEQ]
    emoji: Annotated[str, Field("emoji", valid_emoji)]
    removes: Annotated[bool, Field("remover remove", is_true, default=False)] = False

    def draft(self) -> Draft:
        return marks.REACT.draft(self.stream, marks.Reaction(self.inbox, self.seq, self.emoji, self.removes))


_GENERATION: Final = number_field("geracao generation", 0, 2**40)
_KEEP_WEBHOOKS: Final = Field("manter_ganchos keep_webhooks", is_true, default=False)


def _read_set(fields: Fields) -> "SetSetting":
    """Read a change of a setting, and validate its value. Fields that the setting doesn't use are ignored.

    Permissions are checked later, by the state machine.
    """
    what = _SETTING.read(fields)
    rule = RULES[what]
    raw, field = _VALUE.read(fields) or (None, "")
    if raw is False:
        raw = None
    if what == TOPIC and isinstance(raw, str):
        raw = to_single_line(raw)
    elif what in (BOARD_NAME, DISPLAY_NAME) and isinstance(raw, str):
        raw = " ".join(raw.split()) or None
    if raw is not None:
        rule.values.check(raw, field)
    channel = which = ""
    if rule.of_channel:
        channel = OPTIONAL_CHANNEL.read(fields)
        if not channel and rule.scope is Scope.CHANNEL:
            CHANNEL.refuse_missing(fields)
    if rule.key is not Key.NONE or rule.scope is Scope.USER:
        which = WHICH.read(fields) or WHICH.refuse_missing(fields)
    elif what == DISPLAY_NAME:
        which = WHICH.read(fields)
    keeps_webhooks = what == BANNED and _KEEP_WEBHOOKS.read(fields)
    only_higher = what == READ_POSITION and raw is not None and ONLY_HIGHER.read(fields)
    generation = _GENERATION.read(fields) if what == READ_POSITION else None
    return SetSetting(
        OPTIONAL_USER.read(fields), what, channel, which, raw, keeps_webhooks, only_higher, generation
    )


@operation("ajustar", "set", result=Noted, budget=budgets.WRITE, read=_read_set)
@value
class SetSetting(Write):
    """A request to change a setting (see :mod:`bulletin.core.board.settings`).

    :param channel: the channel that the setting belongs to, or empty.
    :param value: the new value, or None to remove the setting.
    :param keeps_webhooks: whether the removal of a user leaves the webhooks that they created.
    :param only_higher: whether a read position stays if the new one is lower.
    :param generation: of a read position. The higher pair of generation and value stays.
    """

    user: Annotated[str, OPTIONAL_USER]
    what: Annotated[str, _SETTING]
    channel: Annotated[str, OPTIONAL_CHANNEL]
    which: Annotated[str, WHICH]
    value: Annotated[Value, _VALUE]
    keeps_webhooks: Annotated[bool, _KEEP_WEBHOOKS] = False
    only_higher: Annotated[bool, ONLY_HIGHER] = False
    generation: Annotated[int | None, _GENERATION] = None

    def first_level(self) -> int:
        return RULES[self.what if self.generation is None else READ_GENERATION].first_level

    def draft(self) -> Draft:
        what, subject, which, new = self.what, self.channel, self.which, self.value
        if what == INVITE and isinstance(new, str):
            new = invite_hash(normalize_secret(new))
        if what == DISPLAY_NAME:
            subject, which = which or self.user, ""
        elif RULES[what].scope is Scope.OWN:
            subject = self.user
        elif RULES[what].scope is Scope.USER:
            subject, which = which, ""
        return setting_changes.draft_change(
            what,
            subject,
            which,
            new,
            keeps_webhooks=self.keeps_webhooks,
            only_higher=self.only_higher,
            generation=self.generation,
        )


@operation("ajustes", "settings", result=SettingsShown, budget=budgets.LOOKUP)
@value
class ShowSettings(Query):
    """A request for a channel's settings, or for those of the board and the user if ``channel`` is empty.

    :param audit_log: whether to return only the audit log, which is for administrators.
    """

    user: Annotated[str, OPTIONAL_USER]
    channel: Annotated[str, OPTIONAL_CHANNEL]
    audit_log: Annotated[bool, Field("registro log", is_true, default=False)] = False


@operation("presente", "present", result=Noted, budget=budgets.LOOKUP, safe=False)
@value
class Present(Query):
    """A request to show a user as online. It is not stored, so repeat it every 20 s."""

    user: Annotated[str, USER]
    level: ReadLevel = ReadLevel.LOCAL


@operation("criar gancho", "create_webhook", result=WebhookCreated, budget=budgets.WRITE)
@value
class CreateWebhook(Write):
    """A request to create a webhook for a channel.

    :param name: the name under which the webhook posts.
    :param key: the webhook's secret. The client chooses it, so that a retry creates no second webhook.
    """

    user: Annotated[str, OPTIONAL_USER]
    channel: Annotated[str, Field("canal channel", validation.name)]
    name: Annotated[str, Field("nome name", lambda raw, _: validation.writable_name(raw, "nome"))]
    key: Annotated[str, NEW_KEY]

    def draft(self) -> Draft:
        change = webhooks.WebhookChange(token_id(self.key), self.name)
        return webhooks.CHANGE_WEBHOOK.draft(self.channel, change)

    def result(self, _answer: Answer) -> Reply:
        return WebhookCreated(token_id(self.key))


@operation("listar ganchos", "webhooks", result=WebhookList, budget=budgets.NAMES)
@value
class ListWebhooks(Query):
    """A request for a channel's webhooks, or for all webhooks and legacy tokens if ``channel`` is empty."""

    user: Annotated[str, OPTIONAL_USER]
    channel: Annotated[str, OPTIONAL_CHANNEL]


@operation("revogar gancho", "revoke_webhook", result=Noted, budget=budgets.WRITE)
@value
class RevokeWebhook(Write):
    """A request to revoke a channel's webhook by its id, or a legacy token if ``channel`` is empty."""

    user: Annotated[str, OPTIONAL_USER]
    channel: Annotated[str, OPTIONAL_CHANNEL]
    webhook: Annotated[str, Field("gancho webhook", validation.name)]

    def draft(self) -> Draft:
        return webhooks.CHANGE_WEBHOOK.draft(self.channel, webhooks.WebhookChange(self.webhook))


@operation("ver gancho", "check_webhook", result=Noted, budget=budgets.LOOKUP, safe=False, first_level=19)
@value
class CheckWebhook(Query):
    """A request to check that a key is that of a channel's webhook, or a login's token. It needs no login."""

    channel: Annotated[str, CHANNEL]
    key: Annotated[str, Field("chave key", validation.secret)]


@operation("publicar por gancho", "hook", result=Posted, budget=budgets.WRITE)
@value
class PublishByWebhook(Write):
    """A request to post to a channel through a webhook.

    Its token must be the webhook's key, or a login token that an earlier version put into a webhook URL. No
    other operation accepts these two kinds of token.
    """

    user: Annotated[str, USER]
    channel: Annotated[str, CHANNEL]
    message: Annotated[str, MESSAGE]

    def draft(self) -> Draft:
        return posts.PUBLISH.draft(self.channel, None, self.message)


# Programs may pass requests to `bulletin.client.Board.ask` under these earlier names.
Amend, Attached, Enter, Set = EditPost, Attachment, PasswordLogin, SetSetting
