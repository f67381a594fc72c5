"""The commands in the log, one for each operation.

A command is one MessagePack array: the number of the format, then the fields of :class:`Command` in their order.  Format 1 has no detail,
and only format 3 has a revision.
Some commands have more data, called their detail: a login with a password, a change of a post, a setting.  A detail is an array, too, which
is packed once more in the command; new fields go to its end, with a default.

An entry of the log can never be taken back, and a server that cannot read it has to stop.  So requests are checked before they get there
(:mod:`bulletin.core.wire.requests`), and a new form of a command gets a new format, kind or detail.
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
from bulletin.core.value import value

HASH_BYTES: Final = 16
"""Size of a hash that only has to tell secrets apart."""

Value = str | int | float | bytes | bool | list[Any] | None
"""The value of a setting; None: it is not set."""

_FILE_ID: Final = re.compile("[0-9a-f]{32}")


def is_file_id(given: object) -> bool:
    """Whether something can be a file's id: 32 hexadecimal digits."""
    return type(given) is str and _FILE_ID.fullmatch(given) is not None


def secret_hash(secret: bytes) -> bytes:
    """A fast hash, for secrets that cannot be guessed, or that only have to be recognised."""
    return blake2b(secret, digest_size=HASH_BYTES).digest()


def token_id(token: str) -> str:
    """The id by which the board stores a token or a webhook's key: a hash, from which the secret can't be computed."""
    return secret_hash(token.encode()).hex()


def invite_hash(code: str | None) -> str:
    """The hash that is stored for an invitation code; empty for none."""
    return "" if code is None else secret_hash(code.encode()).hex()


class Detail:
    """The further data of a command."""

    __slots__ = ()

    def pack(self) -> bytes:
        """Encode the detail.  Defaults at the end are left out, so that versions without these fields can read it."""
        fields = attrs.fields(type(self))  # type: ignore[arg-type]
        values = [getattr(self, field.name) for field in fields]
        while values and values[-1] == fields[len(values) - 1].default:
            values.pop()
        packed: bytes = msgpack.packb(values)
        return packed

    @classmethod
    def unpack(cls, data: bytes) -> Self:
        """A detail from its bytes.

        :raises ValueError: this version does not know it.
        """
        try:
            return cls(*msgpack.unpackb(data, max_map_len=0, max_ext_len=0))
        except (TypeError, msgpack.UnpackException) as error:
            raise ValueError(f"not a detail: {error!r}") from error


@value
class Entrance(Detail):
    """Detail of a login with a password, which the server that proposes the command has checked.

    :param known: hash of the verifier that the password was checked with; empty: the name had no password.
    :param verifier: of a new password; empty: the password stays.
    :param token: the id of the new token: a hash of it.
    :param invite: hash of the invitation code that came with it, or empty.
    """

    known: bytes
    verifier: bytes
    token: str
    device: str
    until: float
    invite: str


@value
class Amendment(Detail):
    """Detail of a command that edits or deletes a post.

    :param inbox: whether it is a private message.
    :param author: who wrote the post, as the server that proposes the command has read.  It never changes.  Empty if it was a webhook
        that had the name of the command's user.
    :param owned: whether the request had the post's secret, in time.  The same server has checked this.
    """

    inbox: bool
    seq: int
    author: str
    owned: bool = False


@value
class Extras(Detail):
    """Detail of a post that has more than a text.

    :param reply: see :class:`~bulletin.core.board.outcome.Post`, as for ``secret``.
    :param files: id, name, type, width and height of each.
    """

    reply: int = 0
    secret: bytes = b""
    files: tuple[list[Any], ...] | list[list[Any]] = ()


@value
class Piece(Detail):
    """Detail of a command that stores a piece of a file.

    :param number: from 1.
    :param size: of the whole file, in bytes.
    """

    number: int
    size: int


@value
class Reaction(Detail):
    """Detail of a reaction to a post with an emoji, or of its removal.

    :param inbox: whether it is a private message.
    """

    inbox: bool
    seq: int
    emoji: str
    removes: bool = False


@value
class WebhookChange(Detail):
    """Detail of a command that creates or revokes a webhook.

    :param id: see :func:`token_id`.
    :param name: under which the new webhook posts; empty: the webhook is revoked.
    """

    id: str
    name: str = ""


@value
class Change(Detail):
    """Detail of the change of a setting: see :mod:`bulletin.core.board.settings`.

    :param value: None removes the setting.
    """

    what: str
    whose: str
    which: str
    value: Value

    @classmethod
    def unpack(cls, data: bytes) -> Self:
        """See :meth:`Detail.unpack`."""
        change = super().unpack(data)
        if change.what not in RULES:
            raise ValueError(f"there is no setting {change.what!r}")
        return change


PLAIN: Final = 1
DETAILED: Final = 2
REVISED: Final = 3
"""The formats: without a detail, with one, and with a detail and a revision."""

REVISION: Final = 1
"""The latest revision of the rules.  A command is applied by the rules of its own revision, so old entries keep their results.

In revision 1, a new upload evicts idle ones, emojis that differ only in U+FE0F are one reaction, and mutes and archives restrict topics
and titles.  The revision is not part of a command's content: a request that is repeated after an upgrade gets its first answer.
"""

SALT_BYTES: Final = 16


class Kind(IntEnum):
    """What a command does."""

    LOGIN = 1
    CREATE_CHANNEL = 2
    PUBLISH = 3
    SEND = 4
    AMEND = 5
    """Edits a post, or deletes it."""
    SET = 6
    """Changes a setting."""
    UPLOAD = 7
    """Stores a piece of a file."""
    REACT = 8
    """Reacts to a post with an emoji."""
    CANCEL_UPLOAD = 9
    """Removes a file that no post names."""
    WEBHOOK = 10
    """Creates or revokes a webhook."""


class Scope(IntEnum):
    """Who chose an operation's id: ids of two scopes are never the same."""

    USER = 0
    BROKER = 1


class Proof(IntEnum):
    """How an actor's name was proven."""

    OPEN = 0
    """Not at all: anybody can claim this name (``aberto``)."""
    TOKEN = 1
    """By a token, which the user got for the password."""
    ADMINISTRATOR = 2
    """By access to a server's directory; then there may be no name."""
    ENDED = 3
    """Not proven: the token has ended.  The command is refused, but goes into the log, since an earlier copy of it may be there."""
    WEBHOOK = 4
    """By the key of a channel's webhook.  The name is the webhook's, and need not be that of a user."""


class OperationId(NamedTuple):
    """Identifies an operation, so that it takes effect only once if it is sent again.

    :param user: the user that the request names; always empty in the broker's scope.
    """

    scope: Scope
    user: str
    id: str


@value
class Command:
    """One operation, as it stands in the log.

    :param user: who asks; may be empty for a channel's creation, or for an administrator.
    :param proof: how that name was proven; or the id of the token or the webhook, which must still exist when the command is applied.
    :param target: the channel, the receiver or the file; empty for a login.
    :param timestamp: the sender's time, seconds since the epoch.
    :param sent: the sender's time as it came, if that was not a float of seconds; else None.
    :param clock: the Lamport clock of the server that took the request.
    :param time: the board's time there, seconds since the epoch.
    :param bound: the error bound of ``time`` in seconds, or None while it was never synchronised.
    :param salt: random bytes, for the text's hash.
    :param detail: the packed :class:`Detail`, or empty.
    :param revision: see :data:`REVISION`.  It is 0 in commands without a detail, whose rules have not changed.
    """

    kind: Kind
    scope: Scope
    id: str
    user: str
    proof: Proof | bytes
    target: str
    message: str
    timestamp: float
    sent: int | float | str | None
    clock: int
    time: float
    bound: float | None
    salt: bytes
    detail: bytes = b""
    revision: int = 0

    @property
    def operation(self) -> OperationId:
        return OperationId(self.scope, self.user if self.scope is Scope.USER else "", self.id)


_COMMON_FIELDS: Final = 12
"""A command of format N has N fields more than this."""

_KINDS: Final = {int(kind): kind for kind in Kind}
_SCOPES: Final = {int(scope): scope for scope in Scope}
_PROOFS: Final = {int(proof): proof for proof in Proof}
_DETAILS: Final[dict[Kind, type[Detail]]] = {
    Kind.LOGIN: Entrance,
    Kind.PUBLISH: Extras,
    Kind.SEND: Extras,
    Kind.AMEND: Amendment,
    Kind.SET: Change,
    Kind.UPLOAD: Piece,
    Kind.REACT: Reaction,
    Kind.WEBHOOK: WebhookChange,
}
_values_of: Final = attrgetter(*(field.name for field in attrs.fields(Command)))
_pack: Final = msgpack.Packer().pack


def encode(command: Command) -> bytes:
    values = _values_of(command)
    format_ = REVISED if command.revision else DETAILED if command.detail else PLAIN
    packed: bytes = _pack((format_, *values[: _COMMON_FIELDS + format_]))
    return packed


def decode(data: bytes) -> Command:
    """A command from its bytes.

    :raises ValueError: this version does not know such a command.
    """
    try:
        fields = msgpack.unpackb(data, max_array_len=256)
        if fields[0] not in (PLAIN, DETAILED, REVISED) or len(fields) != 1 + _COMMON_FIELDS + fields[0]:
            raise ValueError(f"format {fields[0]}")
        _, kind, scope, id_, user, proof, *others = fields
        proven = proof if type(proof) is bytes else _PROOFS[proof]
        command = Command(_KINDS[kind], _SCOPES[scope], id_, user, proven, *others)
        if not 0 <= command.clock <= CLOCK_MAX:
            raise ValueError("a clock that can't be counted on from")
        if not 0 <= command.revision <= REVISION:
            raise ValueError(f"revision {command.revision} of the rules")
    except (TypeError, LookupError, msgpack.UnpackException) as error:
        raise ValueError(f"not a command: {error!r}") from error
    return command


def detail_of(command: Command) -> Detail | None:
    """A command's detail.

    :raises ValueError: this version does not know it, or it is missing.
    """
    kind = command.kind
    if not command.detail and (kind <= Kind.SEND or kind is Kind.CANCEL_UPLOAD):
        return None
    if kind not in _DETAILS:
        raise ValueError("a detail that is not known")
    return _DETAILS[kind].unpack(command.detail)
