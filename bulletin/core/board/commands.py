"""The commands in the replicated log, and their encoding.

A command is one MessagePack array: the format number, then the fields of :class:`Command` in order. Format 1
has no payload, format 3 adds a revision, and format 4 the proposing server's :class:`Findings`.

Some commands, such as a password login, an edit or a change of a setting, carry extra data called their
*payload*. A payload is an array too, packed separately and embedded as bytes. Add new fields at its end, with a
default.

A log entry can never be removed, and a server that cannot decode it has to stop. So requests are validated
before they are proposed (:mod:`bulletin.core.operations.basics`), and every new form of a command gets a new
format, kind or payload.
"""

import re
from enum import IntEnum
from hashlib import blake2b
from operator import attrgetter
from typing import Any, Final, NamedTuple, Self

import attrs
import msgpack

from bulletin.core.board.gates import REVISION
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


_EMPTY_SECRET_HASH: Final = blake2b(digest_size=SECRET_HASH_BYTES)


def secret_hash(secret: bytes) -> bytes:
    """Return a fast hash of a secret.

    It is easy to brute-force, so use it only for secrets that are unguessable or merely need comparing.
    """
    return blake2b(secret, digest_size=SECRET_HASH_BYTES).digest()


def token_id(token: str) -> str:
    """Return the id under which a token or a webhook key is stored: a one-way hash of it."""
    digest = _EMPTY_SECRET_HASH.copy()  # Faster than a new one, and a poll hashes each listener's token.
    digest.update(token.encode())
    return digest.hexdigest()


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
class Findings(Payload):
    """The results of the checks that the proposing server ran on a request.

    A retry may have other findings, so they are not part of the hash by which it is recognised.

    :param refusal: the code with which to refuse the command unless it is a retry, or empty. Such a refusal is not
        remembered, so the client can correct the request and keep its id.
    :param rejected_token: the id of the request's token, if that was not valid.
    :param anonymous_content: the content hash of the request as it was sent, if it had a token but named no user.
    :param author: the author of the post to edit, delete or resolve. It is empty if a webhook wrote the post under the
        requesting user's name, so that the user is not mistaken for the author.
        For a scheduled reply that keeps its question waiting: the asker.
    :param has_secret: whether the request had that post's secret, and the secret had not expired.
    :param by_administrator: whether that post has an administrator's badge.
    :param is_hook: whether the request came to a webhook's URL, but with a login's token, as a legacy webhook's does.
    :param mentions: the users whom the text of a post or an edit mentions by name.
    :param mentions_all: whether that text has ``@all`` or a synonym. The state machine checks the permission.
    :param thread: the first post of the thread that the command replies in, follows or resolves; or 0 if unknown.
    :param thread_authors: the authors of the posts that a reply answers, as far as the server has read them.
    :param posts: the stream and the ``seq`` of each post to delete. For a read position in a thread: the
        last post, in each channel that may lose such a position, up to which no mention is unread.
        For a scheduled post that is sent at once: the version that was inspected, and its next weekly time.
    :param lacks_blobs: whether an upload's blobs are not stored, because the server expects a refusal. Unlike with
        ``refusal``, that refusal is remembered. An upload that is permitted after all gets ``TIMED_OUT``, which is not.
    :param content: the content hash of the whole request, if its text is left out for the same reason.
    :param already_deleted: how many of ``posts`` were deleted before, and only join a bulk-deleted range.
        For a scheduled reply that keeps its question waiting: 1 if that question is gone.
    :param copy: the text of the post to report, its time, and whether a webhook wrote it. For a
        reminder: only its sentence with the link.
    """

    refusal: str = ""
    field: str = ""
    rejected_token: bytes = b""
    anonymous_content: bytes = b""
    author: str = ""
    has_secret: bool = False
    by_administrator: bool = False
    is_hook: bool = False
    mentions: tuple[str, ...] | list[str] = ()
    mentions_all: bool = False
    thread: int = 0
    thread_authors: tuple[str, ...] | list[str] = ()
    posts: tuple[Any, ...] | list[Any] = ()
    lacks_blobs: bool = False
    content: bytes = b""
    already_deleted: int = 0
    copy: tuple[Any, ...] | list[Any] = ()


NO_FINDINGS: Final = Findings()

FORMAT_PLAIN: Final = 1
FORMAT_WITH_PAYLOAD: Final = 2
FORMAT_WITH_REVISION: Final = 3
FORMAT_WITH_FINDINGS: Final = 4
"""The format numbers of an encoded command. Each adds one field to the previous one."""

SALT_BYTES: Final = 16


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

    The command goes into the log all the same, because it may be the retry of one that was applied.
    """
    WEBHOOK = 4
    """Authenticated by a webhook's key. The name is the webhook's, and need not be a registered user."""
    IMPORTED = 5
    """Marks a post that was imported from another service. No command has it."""
    ANONYMOUS = 6
    """Marks a post that is stored under the pseudonym of anonymous askers. No command has it."""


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

    :param kind: the number of its :class:`~bulletin.core.board.command_rules.CommandRule`.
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
    :param revision: the revision of the rules; see :mod:`bulletin.core.board.gates`.
    :param findings: the packed :class:`Findings`, or empty.
    """

    kind: int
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
    findings: bytes = b""

    @property
    def operation(self) -> OperationId:
        return OperationId(self.scope, self.user if self.scope is IdScope.USER else "", self.id)


_COMMON_FIELDS: Final = 12
"""Gives the length of an encoded command: in format N, the array has ``_COMMON_FIELDS + N`` elements."""

_FORMATS: Final = (FORMAT_PLAIN, FORMAT_WITH_PAYLOAD, FORMAT_WITH_REVISION, FORMAT_WITH_FINDINGS)
_SCOPES: Final = {int(scope): scope for scope in IdScope}
_AUTH_METHODS: Final = {int(method): method for method in AuthMethod}
_NUMBERS: Final = frozenset((int, float))
_FIELD_NAMES: Final = tuple(attrs.fields_dict(Command))
_SCOPE_INDEX: Final = _FIELD_NAMES.index("scope")
_AUTH_INDEX: Final = _FIELD_NAMES.index("auth")
_values_of: Final = attrgetter(*_FIELD_NAMES)
_pack: Final = msgpack.Packer().pack


def encode(command: Command) -> bytes:
    values = _values_of(command)
    if command.findings:
        format_ = FORMAT_WITH_FINDINGS
    elif command.revision:
        format_ = FORMAT_WITH_REVISION
    else:
        format_ = FORMAT_WITH_PAYLOAD if command.payload else FORMAT_PLAIN
    packed: bytes = _pack((format_, *values[: _COMMON_FIELDS + format_]))
    return packed


def decode(data: bytes) -> Command:
    """Decode a command, without looking up its kind or decoding its payload.

    :raises ValueError: the bytes are not a command that this version knows.
    """
    try:
        fields = msgpack.unpackb(data, max_array_len=256)
        format_ = fields.pop(0)
        if format_ not in _FORMATS or len(fields) != _COMMON_FIELDS + format_:
            raise ValueError(f"unsupported format {format_}")
        fields[_SCOPE_INDEX] = _SCOPES[fields[_SCOPE_INDEX]]
        if type(fields[_AUTH_INDEX]) is not bytes:
            fields[_AUTH_INDEX] = _AUTH_METHODS[fields[_AUTH_INDEX]]
        command = Command(*fields)
        if type(command.kind) is not int:
            raise ValueError("the kind is not a number")
        if not type(command.id) is type(command.user) is type(command.target) is type(command.message) is str:
            raise ValueError("a name or the message is not text")
        if not type(command.salt) is type(command.payload) is type(command.findings) is bytes:
            raise ValueError("the salt, the payload or the findings are not bytes")
        bound = 0 if command.bound is None else command.bound
        if not _NUMBERS.issuperset((type(command.timestamp), type(command.time), type(bound))):
            raise ValueError("a time is not a number")
        if not 0 <= command.clock <= CLOCK_MAX:
            raise ValueError("the Lamport clock is out of range")
        if not 0 <= command.revision <= REVISION:
            raise ValueError(f"unsupported rules revision {command.revision}")
    except (AttributeError, TypeError, LookupError, msgpack.UnpackException) as error:
        raise ValueError(f"invalid command: {error!r}") from error
    return command
