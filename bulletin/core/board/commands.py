"""The commands in the replicated log, and their encoding.

A command is one MessagePack array: the format number, then the fields of :class:`Command` in order. Format 1
has no payload, and only format 3 has a revision.

Some commands, such as a password login, an edit or a change of a setting, carry extra data called their
*payload*. A payload is an array too, packed separately and embedded as bytes. Add new fields at its end, with a
default.

A log entry can never be removed, and a server that cannot decode it has to stop. So requests are validated
before they are proposed (:mod:`bulletin.core.wire.requests`), and every new form of a command gets a new
format, kind or payload.
"""

import re
from enum import IntEnum
from hashlib import blake2b
from operator import attrgetter
from typing import Any, Final, NamedTuple, Self

import attrs
import msgpack

from bulletin.core.board.settings import RULES
from bulletin.core.limits import CLOCK_MAX
from bulletin.core.value_class import value

SECRET_HASH_BYTES: Final = 16
"""Length of the result of :func:`secret_hash`."""

Value = str | int | float | bytes | bool | list[Any] | None
"""The value of a setting. None means that it is not set."""

_FILE_ID: Final = re.compile("[0-9a-f]{32}")


def is_file_id(raw: object) -> bool:
    """Return whether a value is a valid file id: 32 hexadecimal digits."""
    return type(raw) is str and _FILE_ID.fullmatch(raw) is not None


def secret_hash(secret: bytes) -> bytes:
    """Return a fast hash of a secret.

    It is easy to brute-force, so use it only for secrets that are unguessable or merely need comparing.
    """
    return blake2b(secret, digest_size=SECRET_HASH_BYTES).digest()


def token_id(token: str) -> str:
    """Return the id under which a token or a webhook key is stored: a one-way hash of it."""
    return secret_hash(token.encode()).hex()


def invite_hash(code: str | None) -> str:
    """Return the hash that is stored for an invitation code, or an empty string for None."""
    return "" if code is None else secret_hash(code.encode()).hex()


class Payload:
    """Base class of the extra data that some kinds of commands carry."""

    __slots__ = ()

    def pack(self) -> bytes:
        """Encode the payload as a MessagePack array.

        Fields at the end that have their default value are omitted, so that older versions, which lack those
        fields, can still decode the payload.
        """
        fields = attrs.fields(type(self))  # type: ignore[arg-type]
        values = [getattr(self, field.name) for field in fields]
        while values and values[-1] == fields[len(values) - 1].default:
            values.pop()
        packed: bytes = msgpack.packb(values)
        return packed

    @classmethod
    def unpack(cls, data: bytes) -> Self:
        """Decode the payload, which is the part of a command that is specific to its kind.

        :raises ValueError: the bytes are not a payload that this version knows.
        """
        try:
            return cls(*msgpack.unpackb(data, max_map_len=0, max_ext_len=0))
        except (TypeError, msgpack.UnpackException) as error:
            raise ValueError(f"invalid command payload: {error!r}") from error


@value
class NewToken(Payload):
    """The payload of a password login. The proposing server has already checked the password.

    :param checked_verifier_hash: the hash of the verifier that the password was checked against; empty if the user had no
        password.
    :param verifier: the verifier of a new password; empty if the password is unchanged.
    :param token: the id of the new token (:func:`token_id`).
    :param expires_at: when the token expires, in seconds since the epoch.
    :param invite: the hash of the invitation code in the request, or empty.
    :param link: the id of the setup or reset link that authorizes the login, or empty.
    :param request: identifies the request that uses the link, and its retries.
    :param setup: with a setup link, the board's name, its policy and its first channel.
    """

    checked_verifier_hash: bytes
    verifier: bytes
    token: str
    device: str
    expires_at: float
    invite: str
    link: str = ""
    request: bytes = b""
    setup: tuple[str, ...] | list[str] = ()


@value
class PostEdit(Payload):
    """The payload of a command that edits or deletes a post.

    :param inbox: whether the post is a private message.
    :param author: the post's author, looked up in advance by the server that proposed the command. This is
        safe because an author never changes. It is empty if a webhook wrote the post under the requesting
        user's name, so that the user is not mistaken for the author.
    :param has_secret: whether the proposing server found a valid, unexpired secret for this post in the
        request. The secret lets a sender edit a post for a limited time.
    """

    inbox: bool
    seq: int
    author: str
    has_secret: bool = False


@value
class PostExtras(Payload):
    """The optional data of a post: the post it replies to, a secret for editing it, and attachments.

    :param reply: identifies the post that this one replies to: by its sequence number in a channel, or by its
        Lamport clock in a private conversation. It is 0 if this post is not a reply.
    :param secret: the hash of the secret that lets the sender edit the post for a while; empty if there is
        none.
    :param files: the id, name, media type, width and height of each attachment.
    """

    reply: int = 0
    secret: bytes = b""
    files: tuple[list[Any], ...] | list[list[Any]] = ()


@value
class UploadPiece(Payload):
    """The payload of a command that stores one piece of an upload.

    :param number: the piece's number, starting at 1.
    :param size: the size of the whole file, in bytes.
    """

    number: int
    size: int


@value
class Reaction(Payload):
    """The payload of a command that adds or removes an emoji reaction.

    :param inbox: whether the post is a private message.
    """

    inbox: bool
    seq: int
    emoji: str
    removes: bool = False


@value
class WebhookChange(Payload):
    """The payload of a command that creates or revokes a webhook.

    :param id: the :func:`token_id` of the webhook's key.
    :param name: the name under which the new webhook posts; empty to revoke the webhook.
    """

    id: str
    name: str = ""


@value
class LinkChange(Payload):
    """The payload of a command that creates or revokes a link (see :mod:`bulletin.core.board.links`).

    :param id: the :func:`token_id` of the link's key.
    :param kind: the new link's kind; empty to revoke the link.
    :param user: the user whose password the link resets, or empty.
    """

    id: str
    kind: str = ""
    user: str = ""
    days: int = 0


@value
class Pin(Payload):
    """The payload of a command that pins or unpins a post."""

    seq: int
    removes: bool = False


@value
class SettingChange(Payload):
    """The payload of a command that changes a setting (see :mod:`bulletin.core.board.settings`).

    :param value: the new value, or None to remove the setting.
    """

    setting: str
    subject: str
    which: str
    value: Value

    @classmethod
    def unpack(cls, data: bytes) -> Self:
        """Decode the payload, and raise ``ValueError`` if this version doesn't know the setting."""
        change = super().unpack(data)
        if change.setting not in RULES:
            raise ValueError(f"unknown setting {change.setting!r}")
        return change


FORMAT_PLAIN: Final = 1
FORMAT_WITH_PAYLOAD: Final = 2
FORMAT_WITH_REVISION: Final = 3
"""The format numbers of an encoded command. Format 2 adds a payload, and format 3 also a ``REVISION``."""

REVISION: Final = 2
"""The current version of the rules by which commands are applied.

Each command records its revision and is applied under those rules, so replaying an old log entry gives the
same result as before. Revision 1 changed three rules: a new upload evicts idle uploads, emojis that differ
only in U+FE0F count as one reaction, and muting and archiving also restrict changes to topics and titles.
Revision 2 records in a post whether its author was allowed to mention everyone.

The hash by which a retry is recognised excludes the revision, so a request that is retried after an upgrade
still gets its original answer.
"""

SALT_BYTES: Final = 16


class CommandKind(IntEnum):
    """The type of a command."""

    LOGIN = 1
    CREATE_CHANNEL = 2
    PUBLISH = 3
    SEND = 4
    EDIT = 5
    """Edits a post, or deletes it."""
    SET = 6
    """Changes a setting."""
    UPLOAD = 7
    """Stores a piece of a file."""
    REACT = 8
    """Adds or removes an emoji reaction."""
    CANCEL_UPLOAD = 9
    """Removes a file that is not attached to a post."""
    WEBHOOK = 10
    """Creates or revokes a webhook."""
    LINK = 11
    """Creates or revokes a setup, invitation or reset link."""
    PIN = 12
    """Pins or unpins a post."""


class IdScope(IntEnum):
    """The namespace of an operation id: chosen by the user, or assigned by a broker."""

    USER = 0
    BROKER = 1


class AuthMethod(IntEnum):
    """How the user of a command was authenticated."""

    UNAUTHENTICATED = 0
    """Not authenticated: anybody can claim this name (``aberto``)."""
    TOKEN = 1
    """Authenticated by a token from a password login."""
    ADMINISTRATOR = 2
    """Authenticated by access to a server's data directory. The user name may be empty."""
    INVALID_TOKEN = 3
    """The request's token has expired or was revoked.

    The command will be refused, but still goes into the log, because an earlier attempt may have been
    applied.
    """
    WEBHOOK = 4
    """Authenticated by a webhook's key. The name is the webhook's, and need not be a registered user."""


class OperationId(NamedTuple):
    """The idempotency key of an operation: a retry with the same key takes effect only once.

    :param user: the user named in the request. It is empty if a broker assigned the id (``IdScope.BROKER``).
    """

    scope: IdScope
    user: str
    id: str


@value
class Command:
    """One operation as it is stored in the log.

    :param user: the requesting user; may be empty when a channel is created, or for an administrator.
    :param auth: how the user was authenticated; or the id of a token or webhook, which must still exist when
        the command is applied.
    :param target: the channel, the recipient or the file; empty for a login.
    :param timestamp: the sender's time, in seconds since the epoch.
    :param sent: the sender's time in its original form, if that was not a float of seconds; otherwise None.
    :param clock: the Lamport clock of the server that accepted the request.
    :param time: the board's time on that server, in seconds since the epoch.
    :param bound: the error bound of ``time`` in seconds, or None if the clock was never synchronised.
    :param salt: random bytes that are hashed with the text.
    :param payload: the packed :class:`Payload`, or empty.
    :param revision: see :data:`REVISION`. It is 0 in commands that have neither a payload nor an ``@`` in
        their text, whose rules have never changed.
    """

    kind: CommandKind
    scope: IdScope
    id: str
    user: str
    auth: AuthMethod | bytes
    target: str
    message: str
    timestamp: float
    sent: int | float | str | None
    clock: int
    time: float
    bound: float | None
    salt: bytes
    payload: bytes = b""
    revision: int = 0

    @property
    def operation(self) -> OperationId:
        return OperationId(self.scope, self.user if self.scope is IdScope.USER else "", self.id)


_COMMON_FIELDS: Final = 12
"""Gives the length of an encoded command: in format N, the array has ``_COMMON_FIELDS + N`` elements."""

_KINDS: Final = {int(kind): kind for kind in CommandKind}
_SCOPES: Final = {int(scope): scope for scope in IdScope}
_AUTH_METHODS: Final = {int(method): method for method in AuthMethod}
_PAYLOADS: Final[dict[CommandKind, type[Payload]]] = {
    CommandKind.LOGIN: NewToken,
    CommandKind.PUBLISH: PostExtras,
    CommandKind.SEND: PostExtras,
    CommandKind.EDIT: PostEdit,
    CommandKind.SET: SettingChange,
    CommandKind.UPLOAD: UploadPiece,
    CommandKind.REACT: Reaction,
    CommandKind.WEBHOOK: WebhookChange,
    CommandKind.LINK: LinkChange,
    CommandKind.PIN: Pin,
}
_values_of: Final = attrgetter(*(field.name for field in attrs.fields(Command)))
_pack: Final = msgpack.Packer().pack


def encode(command: Command) -> bytes:
    values = _values_of(command)
    format_ = (
        FORMAT_WITH_REVISION if command.revision else FORMAT_WITH_PAYLOAD if command.payload else FORMAT_PLAIN
    )
    packed: bytes = _pack((format_, *values[: _COMMON_FIELDS + format_]))
    return packed


def decode(data: bytes) -> Command:
    """Decode a command.

    :raises ValueError: the bytes are not a command that this version knows.
    """
    try:
        fields = msgpack.unpackb(data, max_array_len=256)
        if (
            fields[0] not in (FORMAT_PLAIN, FORMAT_WITH_PAYLOAD, FORMAT_WITH_REVISION)
            or len(fields) != 1 + _COMMON_FIELDS + fields[0]
        ):
            raise ValueError(f"unsupported format {fields[0]}")
        _, kind, scope, id_, user, auth_number, *rest = fields
        auth = auth_number if type(auth_number) is bytes else _AUTH_METHODS[auth_number]
        command = Command(_KINDS[kind], _SCOPES[scope], id_, user, auth, *rest)
        if not 0 <= command.clock <= CLOCK_MAX:
            raise ValueError("the Lamport clock is out of range")
        if not 0 <= command.revision <= REVISION:
            raise ValueError(f"unsupported rules revision {command.revision}")
    except (TypeError, LookupError, msgpack.UnpackException) as error:
        raise ValueError(f"invalid command: {error!r}") from error
    return command


def decode_payload(command: Command) -> Payload | None:
    """Decode a command's payload. Return None if the payload is empty and optional for this kind of command.

    :raises ValueError: a required payload is missing, or this version of the server can't decode it.
    """
    kind = command.kind
    if not command.payload and (kind <= CommandKind.SEND or kind is CommandKind.CANCEL_UPLOAD):
        return None
    if kind not in _PAYLOADS:
        raise ValueError("unknown command payload")
    return _PAYLOADS[kind].unpack(command.payload)
