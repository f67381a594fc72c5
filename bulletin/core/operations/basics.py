"""The basic requests: logins, channels and posts."""

from collections.abc import Iterable, Sequence
from functools import partial
from typing import Annotated, Any, Final

from bulletin.core.board.board_settings import BoardSettings
from bulletin.core.board.command_rules import Draft
from bulletin.core.board.commands import secret_hash
from bulletin.core.board.handlers import accounts, marks, posts
from bulletin.core.board.model import StreamKind
from bulletin.core.board.outcome import Outcome
from bulletin.core.board.reading.history import PageQuery
from bulletin.core.board.results import AtPost
from bulletin.core.board.settings import ROLE
from bulletin.core.board.state import BoardState
from bulletin.core.board.text import validation
from bulletin.core.errors import Code, Reason, Refusal
from bulletin.core.input_checks.chosen_text import check_label, is_emoji
from bulletin.core.input_checks.imitations import ChannelName, NameUse, UserName, check_shown_name
from bulletin.core.limits import (
    CLOCK_MAX,
    TOKEN_DAYS_MAX,
)
from bulletin.core.notifications.quiet_hours import find_zone
from bulletin.core.operations import budgets
from bulletin.core.operations.files import FILES, Attachment, WriteWithFiles
from bulletin.core.operations.replies import (
    Amended,
    ChannelCreated,
    ChannelNames,
    LoggedIn,
    Noted,
    Posted,
    PublishedPage,
    UserNames,
)
from bulletin.core.operations.request_fields import (
    BEFORE,
    CAREFUL,
    CHANNEL,
    LIMIT,
    MESSAGE,
    MINE,
    OPTIONAL_CHANNEL,
    OPTIONAL_USER,
    SEQ,
    SHARED,
    SINCE,
    USER,
    WHICH,
    is_true,
    multiline,
    number_field,
)
from bulletin.core.operations.table import (
    READ_LEVEL,
    VISIBLE_DELAY_SECONDS,
    Credential,
    Query,
    ReadLevel,
    Write,
    operation,
)
from bulletin.core.value_class import value
from bulletin.core.wire.fields import (
    Field,
    Fields,
    fields_of,
    from_fields,
)

PRESENCE_INTERVAL_SECONDS: Final = 20.0
"""The interval at which a client announces presence. After three missed intervals, the user is shown as away."""


EMOJI_BYTES_MAX: Final = 40
"""Maximum length of an emoji. A family emoji with skin tones has 35 bytes."""


def valid_emoji(raw: object, field: str) -> str:
    """Validate an emoji.

    This also accepts the texts that earlier versions stored as reactions, so that they can be removed. The proposing
    server checks new reactions strictly.
    """
    text = validation.name(raw, field)
    if len(text.encode()) > EMOJI_BYTES_MAX or " " in text or not any(char >= "\u2000" for char in text):
        raise Refusal(Code.INVALID_FIELD, field, Reason.UNKNOWN_VALUE)
    return text


_SENDER: Final = Field("user src from", validation.writable_name, english="user")
_EDITING_USER: Final = Field("user src from", validation.name, english="user")
_RECEIVER: Final = Field("receptor dst to", validation.writable_name)
_OPTIONAL_RECEIVER: Final = Field("receptor dst to", validation.name, "")
_PARTNER: Final = Field("com with", validation.name, None)
# The cursor of a list of names. Other clients use this field for something else, so non-strings are ignored.
_AFTER: Final = Field(
    "desde since",
    lambda raw, field: validation.name(raw, field) if isinstance(raw, str) else None,
    None,
    understands=lambda raw: isinstance(raw, str),
)


def _is_post_number(raw: Any) -> bool:
    # Some languages have only floats.
    return type(raw) in (int, float) and 0 <= raw <= CLOCK_MAX and raw == int(raw)


REPLY: Final = Field(
    "responde reply",
    # Other clients may use this field for something else, so non-integers are ignored.
    lambda raw, _: int(raw) if _is_post_number(raw) else 0,
    0,
    number=True,
    understands=_is_post_number,
)
SECRET: Final = Field("segredo secret", validation.secret, "")


_DEVICE_KEY: Final = Field("chave_aparelho device_key", validation.secret, None)


@value
class PasswordLogin(Write[LoggedIn]):
    """A request to log in with a password. If the user has no password yet, this sets it.

    :param password: the current password; None for an administrator on a server's machine, who doesn't need
        it.
    :param new: the new password, or None to keep the current one.
    :param device: a label, chosen by the user, for the device that gets the token.
    :param days: a fixed lifetime for the token, or None for a renewable token.
    :param device_key: the key from this device's last login, which exempts it from other devices' lockout.
    :param shared: whether the device is a shared computer, whose token expires soon unless it is extended.
    """

    credential = Credential.PASSWORD

    user: Annotated[str, USER]
    password: Annotated[str | None, Field("senha password", validation.secret, None)]
    new: Annotated[str | None, Field("nova new_password", validation.secret, None)] = None
    invite: Annotated[str | None, Field("convite invite", validation.secret, None)] = None
    device: Annotated[str, Field("aparelho device", validation.name, "")] = ""
    days: Annotated[int | None, number_field("dias days", 1, TOKEN_DAYS_MAX)] = None
    careful: Annotated[bool, CAREFUL] = False
    device_key: Annotated[str | None, _DEVICE_KEY] = None
    shared: Annotated[bool, SHARED] = False

    def names(self) -> Sequence[NameUse]:
        return [UserName(self.user, "user", may_create=True)]

    def check_texts(self, _board: BoardState) -> Refusal | None:
        return check_label(self.device, "aparelho")

    def cleanup_scope(self, settings: BoardSettings) -> Iterable[str] | None:
        return settings.by_subject(ROLE)


def _read_login(fields: Fields) -> Write:
    _, password, new, _ = (field.read(fields) for _, field in fields_of(PasswordLogin)[:4])
    return from_fields(Login if password is None and new is None else PasswordLogin, fields)


@operation(
    "login",
    "login",
    "register_user",
    budget=budgets.WRITE,
    read=_read_login,
    described_by=PasswordLogin,
    summary="Log in, and register a new name. With `password`, get a token; the first such login sets it.",
)
@value
class Login(Write[LoggedIn]):
    """A request to log in without a password. The first login registers the user.

    :param careful: whether to refuse a new name that differs from an existing one only in case. Other writes
        have the same flag.
    :param device_key: as in a `PasswordLogin`. Here it only tells a removed user from a namesake.
    """

    credential = Credential.NAME

    user: Annotated[str, USER]
    careful: Annotated[bool, CAREFUL] = False
    device_key: Annotated[str | None, _DEVICE_KEY] = None

    def draft(self) -> Draft:
        return accounts.LOGIN.draft("", None)

    def is_free_without_login(self) -> bool:
        return True

    def names(self) -> Sequence[NameUse]:
        return [UserName(self.user, "user", may_create=True)]

    def cleanup_scope(self, settings: BoardSettings) -> Iterable[str] | None:
        return settings.by_subject(ROLE)


PasswordLogin.operation = Login.operation


@operation("listar usuarios", "users", "listar", budget=budgets.NAMES)
@value
class ListUsers(Query[UserNames]):
    """A request for the users in order of registration, starting after the name ``after`` if it is given."""

    after: Annotated[str | None, _AFTER] = None


def _read_new_channel(fields: Fields) -> CreateChannel:
    request = from_fields(CreateChannel, fields)
    if request.announcements and request.threads:
        raise Refusal(Code.INVALID_FIELD, "fios", Reason.ONE_KIND)
    return request


@operation(
    "cadastrar canal",
    "channel",
    "cadastrarCanal",
    budget=budgets.WRITE,
    read=_read_new_channel,
)
@value
class CreateChannel(Write[ChannelCreated]):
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

    def names(self) -> Sequence[NameUse]:
        return [ChannelName(self.channel, "canal", may_create=True)]

    def changed_channels(self, outcome: Outcome, _board: BoardState) -> Sequence[str]:
        has_settings = self.private or self.announcements or self.threads
        return [self.channel] if has_settings and outcome.rows else []


@operation("listar canais", "channels", "listarCanal", "list_channels", budget=budgets.NAMES)
@value
class ListChannels(Query[ChannelNames]):
    """A request for the channels in order of creation, starting after the name ``after`` if it is given.

    :param mine: whether to list only the channels that the user may read.
    :param which: list only the channel with this name, or else one whose name differs only in case.
    """

    after: Annotated[str | None, _AFTER] = None
    mine: Annotated[bool, MINE] = False
    which: Annotated[str, WHICH] = ""


@operation("publicar mensagem", "publish", budget=budgets.WRITE)
@value
class Publish(WriteWithFiles[Posted]):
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

    def names(self) -> Sequence[NameUse]:
        return [ChannelName(self.channel, "canal"), UserName(self.user, "user", may_create=True)]


@operation("enviar mensagens para um usuario especifico", "message", budget=budgets.WRITE)
@value
class Send(WriteWithFiles[Posted]):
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

    def names(self) -> Sequence[NameUse]:
        return [UserName(self.receiver, "receptor"), UserName(self.user, "user", may_create=True)]


def _extras_of(request: Publish | Send) -> posts.PostExtras | None:
    if not (request.secret or request.reply or request.files):
        return None
    files = tuple(file.entry() for file in request.files)
    return posts.PostExtras(request.reply, secret_of(request.secret), files)


def secret_of(secret: str) -> bytes:
    """Return what a post stores of its secret, which may be empty."""
    return secret_hash(secret.encode()) if secret else b""


VOTER: Final = Field("votante voter", validation.name, "")
"""The only user whose vote is listed in a poll with many voters."""

SUMMARY_FOR: Final = Field("resumo_para summary_for", validation.name, "")
"""Asks for a summary where a post has many reactions: the counts, a few names, and this user's."""

QUOTES: Final = Field("citacoes quotes", is_true, default=False)

SKIPS_BULK_DELETED: Final = Field("pular_em_massa skip_bulk_deleted", is_true, default=False)

PAGE_FIELDS: Final = (
    ("partner", _PARTNER),
    ("since", SINCE),
    ("before", BEFORE),
    ("limit", LIMIT),
    ("with_quotes", QUOTES),
    ("skips_bulk_deleted", SKIPS_BULK_DELETED),
)


def _read_history(fields: Fields) -> History:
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
    budget=budgets.PAGE,
    read=_read_history,
    extra_fields=(("channel", OPTIONAL_CHANNEL), ("user", OPTIONAL_USER), *PAGE_FIELDS),
)
@value
class History(Query[PublishedPage]):
    """A request for one page of ``channel``, of the inbox of ``user``, or of their conversation ``with`` another."""

    query: PageQuery
    voter: Annotated[str, VOTER] = ""
    summary_for: Annotated[str, SUMMARY_FOR] = ""


@operation("buscar", "search", budget=budgets.SEARCH)
@value
class Search(Query[PublishedPage]):
    """A request for the posts that match a text, newest first.

    :param user: the user whose private messages are searched too, or empty.
    :param channel: the only channel to search, or None.
    :param before: select only posts with a Lamport clock below this; or None.
    :param utc_offset: the user's time zone in minutes east of UTC, for the dates in the text.
    :param time_zone: its IANA name, which covers daylight saving time. If known, it replaces the offset.
    """

    user: Annotated[str, OPTIONAL_USER]
    text: Annotated[str, Field("texto text", multiline(validation.message))]
    channel: Annotated[str | None, Field("canal channel name", validation.name, None)]
    before: Annotated[int | None, BEFORE]
    limit: Annotated[int, LIMIT]
    voter: Annotated[str, VOTER] = ""
    summary_for: Annotated[str, SUMMARY_FOR] = ""
    utc_offset: Annotated[int | None, number_field("fuso utc_offset", -1440, 1440)] = None
    time_zone: Annotated[str, Field("fuso_horario time_zone", validation.name, "", understands=find_zone)] = (
        ""
    )


@operation("buscar parecidas", "close_matches", budget=budgets.CANDIDATES)
@value
class SearchCloseMatches(Search):
    """A request for the posts that resemble a text, the best first. Filters and quotations must still match.

    :param only_respelled: select only the posts that have all the words, but split or joined differently,
        such as ``lista3`` for ``lista 3``. File names match in any spelling, including the typed one.
    """

    only_respelled: Annotated[bool, Field("outras_grafias other_spellings", is_true, default=False)] = False


_PLACE_OF_POST: Final = (("channel", OPTIONAL_CHANNEL), ("receiver", _OPTIONAL_RECEIVER))


def _read_edit(message: Field | None, fields: Fields) -> EditPost:
    text = "" if message is None else message.read(fields)
    user = _EDITING_USER.read(fields)
    stream, receiver = OPTIONAL_CHANNEL.read(fields), ""
    if not stream:
        receiver = _OPTIONAL_RECEIVER.read(fields) or CHANNEL.refuse_missing(fields)
    return EditPost(user, not stream, stream or receiver, SEQ.read(fields), text, SECRET.read(fields))


@operation(
    "apagar",
    "delete",
    budget=budgets.WRITE,
    read=partial(_read_edit, None),
    extra_fields=_PLACE_OF_POST,
    omits="message",
    summary="Delete a post in `channel`, or a private message to `dst`.",
)
@operation(
    "editar",
    "edit",
    budget=budgets.WRITE,
    read=partial(_read_edit, MESSAGE),
    extra_fields=(*_PLACE_OF_POST, ("text", MESSAGE)),
    omits="message",
    summary="Edit a post in `channel`, or a private message to `dst`.",
)
@value
class EditPost(Write[Amended]):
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

    def changed_posts(self, outcome: Outcome, _board: BoardState) -> Sequence[tuple[str, int]]:
        return [(self.stream, AtPost.of(outcome.answer).seq)]

    def cleanup_scope(self, _settings: BoardSettings) -> Iterable[str] | None:
        return None if self.message else [self.stream]


def _read_reaction(fields: Fields) -> React:
    stream = OPTIONAL_CHANNEL.read(fields)
    receiver = stream or _OPTIONAL_RECEIVER.read(fields) or CHANNEL.refuse_missing(fields)
    user, seq, emoji, removes = (field.read(fields) for _, field in fields_of(React))
    return React(user, not stream, receiver, seq, emoji, removes)


@operation(
    "reagir",
    "react",
    budget=budgets.WRITE,
    read=_read_reaction,
    extra_fields=_PLACE_OF_POST,
    commit_delay=VISIBLE_DELAY_SECONDS,
)
@value
class React(Write[Amended]):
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

    def check_texts(self, board: BoardState) -> Refusal | None:
        if self.removes:
            return None
        if not is_emoji(self.emoji):
            return Refusal(Code.INVALID_FIELD, "emoji", Reason.NOT_AN_EMOJI)
        return check_shown_name(board, self.user)

    def changed_posts(self, outcome: Outcome, _board: BoardState) -> Sequence[tuple[str, int]]:
        return [(self.stream, AtPost.of(outcome.answer).seq)]


@operation("presente", "present", budget=budgets.LOOKUP, safe=False)
@value
class Present(Query[Noted]):
    """A request to show a user as online. It is not stored, so repeat it every 20 s."""

    user: Annotated[str, USER]
    level: ReadLevel = ReadLevel.LOCAL

    def acting_user(self) -> str:
        return self.user
