"""The terms in which :mod:`bulletin.core.board.settings` declares a setting.

Values are numbers, strings, bytes, True, named tuples (:mod:`bulletin.core.board.setting_values`), or lists
of those.

A restriction that is no `Closure` needs ``restricts=True`` and a check in ``access.permissions``.
"""

import re
from collections.abc import Callable, Mapping, Sequence
from enum import Enum, Flag, auto
from math import isfinite
from typing import Any, Final, Literal, NamedTuple

import attrs

from bulletin.core.board.merges import Merge, MergeFunction
from bulletin.core.board.text.validation import CONTROL, check_length, is_blank
from bulletin.core.errors import Code, Reason, Refusal, Subject
from bulletin.core.levels import SERVED_LEVEL
from bulletin.core.limits import CLOCK_MAX, NAME_BYTES_MAX


class Scope(Enum):
    """The scope of a setting, which determines its ``subject``."""

    BOARD = auto()
    CHANNEL = auto()
    CHANNEL_OR_BOARD = auto()
    OWN = auto()
    """The user who makes the request."""
    USER = auto()
    """The user whom the request names."""
    POST = auto()
    """A post, by its :func:`~bulletin.core.board.model.post_key`."""
    FILE = auto()


class Key(Enum):
    """The type of a setting's key, ``which``."""

    NONE = auto()
    """A subject has a single value."""
    USER = auto()
    CHANNEL = auto()
    SEQ = auto()
    """The number of a post in the channel that is the subject."""
    POST = auto()
    """A post of any stream, by its :func:`~bulletin.core.board.model.post_key`."""
    OTHER = auto()


class Writer(Enum):
    """The permission that ``set`` requires for a setting. Administrators have every client permission."""

    SELF = auto()
    """Its user, if authenticated."""
    NAME = auto()
    """Its user, even without a password."""
    MODERATOR = auto()
    OWNER = auto()
    ADMINISTRATOR = auto()
    SERVER = auto()
    """No client. A server proposes the change on its own."""
    HANDLER = auto()
    """Nobody. Only the handlers of other commands change it."""


class Reader(Enum):
    """The permission that ``settings`` requires to return a setting's stored values.

    The reply has the value, or a map from key to value, but nothing with ``Scope.POST`` or ``Scope.FILE``. On
    an open board, ``MEMBERS`` shows a user's setting to any visitor who asks under that name. A setting with
    ``Key.POST`` needs ``NOBODY`` and a query or field of its own, since its user may have lost access to the
    post.
    """

    MEMBERS = auto()
    """The readers of its channel or, for a setting without a channel, all users of the board."""
    SELF = auto()
    """Its user; everybody, if the user has no password."""
    NOBODY = auto()
    """A query may still show something of it, after a check of its own."""


class Audit(Enum):
    """The audit log's level of detail for a change by an authenticated user."""

    VALUE = auto()
    REDACTED = auto()
    """Only whether there is a value."""
    BY_HANDLER = auto()
    """Whatever the handler that changes it passes to :func:`~bulletin.core.board.access.audit_log.audit`."""
    NOTHING = auto()


class Ends(Flag):
    """The events that remove a setting's values. Each concerns the values whose subject or key it names.

    Leaving a private channel ends nothing. An event that names the key visits every subject of the setting.
    """

    NEVER = 0
    WITH_CHANNEL = auto()
    """The channel is deleted. Its name can then be used again."""
    WITH_POST = auto()
    """The post is deleted or purged, or its channel is deleted."""
    WITH_PASSWORD = auto()
    """The user's password is removed, so anybody can claim the name."""
    WITH_REMOVAL = auto()
    """The user is removed from the board."""
    WITH_ACCESS = WITH_PASSWORD | WITH_REMOVAL


class Place(Enum):
    """The part of a stored setting that holds a user name."""

    SUBJECT = auto()
    KEY = auto()
    KEY_SUFFIX = auto()
    """The key, after its first space. It may list several users, one a line."""
    VALUE = auto()


class Erasure(Enum):
    """What erasing a user does to the values that name them."""

    REMOVES = auto()
    KEEPS = auto()
    """The value may hold nothing personal but the user name or a hash."""
    BY_HANDLER = auto()
    """:mod:`bulletin.core.board.handlers.erasure` has a step for it."""


@attrs.frozen
class Personal:
    """Declares that a setting's values are personal data of the user named at ``place``.

    :param place: a string names a field of a compound value.
    :param export: True exports the whole value, and False nothing. A mapping gives the labels of a
        compound value's fields, and omits the others, such as secrets.
        An empty one shows only that the value exists.
    :param key_label: exports a ``Key.OTHER`` under this label. By default it is omitted, as it may be secret.
    """

    place: Place | str
    export: bool | Mapping[str, str] = attrs.field(kw_only=True)
    erasure: Erasure = attrs.field(default=Erasure.REMOVES, kw_only=True)
    key_label: str = attrs.field(default="", kw_only=True)


@attrs.frozen(kw_only=True)
class Closure:
    """Says who may still write in a channel while a setting of that channel has a value.

    It doesn't affect ``set``. Edits and webhooks get no ``reason``, and of several closures the first
    declared gives it.

    :param roles: the roles that may. Administrators count as owners.
    :param webhooks: whether the channel's webhooks may.
    :param only_posts: whether it stops only new posts and edits, and not also deletions, reactions and pins.
    :param announces: whether the channel then counts as an announcement channel, for the board's channel policy and
        the default notification level.
    :param reason: explains the refusal to those who may read the channel.
    """

    roles: tuple[str, ...]
    webhooks: bool
    only_posts: bool
    announces: bool
    reason: Reason | None = None


@attrs.frozen
class Values[T]:
    """The type of a setting's values, and those that ``set`` accepts apart from None, which removes a value.

    :param default: what readers get if there is no value.
    :param bytes_max: the maximum length, if the values are texts.
    :param subject: what a refusal calls a text that is too long.
    :param fields: the field names of a compound value.
    :param decode: converts the stored form, if that differs from the value.
    :param reason: why a value is not accepted.
    :param words: all accepted values, if they are a few words.
    :param english: the English form of each word that clients or the audit log get as a value.
    """

    accepts: Callable[[Any], bool]
    default: Any = None
    bytes_max: int | None = None
    subject: Subject | None = None
    fields: tuple[str, ...] = ()
    decode: Callable[[Any], T] | None = None
    reason: Reason = Reason.UNKNOWN_VALUE
    words: tuple[str, ...] = ()
    english: Mapping[str, str] = attrs.field(factory=dict, eq=False)

    def check(self, value: object, field: str) -> object:
        """Validate a request's value, and return it.

        :raises Refusal: the value is not accepted.
        """
        if self.bytes_max is not None and isinstance(value, str):
            check_length(value, self.bytes_max, field, self.subject)
        if not self.accepts(value):
            raise Refusal(Code.INVALID_FIELD, field, self.reason)
        return value


def count(default: int | None = None, *, minimum: int = 1, maximum: int = CLOCK_MAX) -> Values[int]:
    return Values(lambda value: type(value) is int and minimum <= value <= maximum, default)


def one_of(words: Mapping[str, str], default: str | None = None) -> Values[str]:
    """Accept one of a few words. ``words`` maps each word, as it is stored, to its English form."""
    return Values(
        lambda value: type(value) is str and value in words, default, words=(*words,), english=words
    )


def line(bytes_max: int, subject: Subject | None = None) -> Values[str]:
    """Accept a single line that is not blank."""
    return Values(
        lambda value: (
            type(value) is str
            and CONTROL.search(value) is None
            and len(value.encode()) <= bytes_max
            and value.strip() != ""
        ),
        "",
        bytes_max,
        subject,
    )


_BIDI_CONTROL: Final = re.compile("[\u202a-\u202e\u2066-\u2069]")
"""Matches the characters that reverse text, with which ``anA`` could be shown as ``Ana``."""


def visible_name(subject: Subject | None = None) -> Values[str]:
    """Accept a name that has a visible character, and reads as it is stored."""
    text = line(NAME_BYTES_MAX, subject)
    return attrs.evolve(
        text,
        accepts=lambda value: text.accepts(value) and not (is_blank(value) or _BIDI_CONTROL.search(value)),
    )


_WEB_URL: Final = re.compile(r"(?ai:https?)://[^\s/\\?#@]+(?:[/?#]\S*)?")


def web_url(bytes_max: int) -> Values[str]:
    """Accept a URL to which a page can safely link: HTTP or HTTPS, without credentials."""
    text = line(bytes_max, Subject.PAGE)
    return attrs.evolve(
        text,
        accepts=lambda value: text.accepts(value) and _WEB_URL.fullmatch(value) is not None,
        reason=Reason.NOT_A_URL,
    )


TRUE: Final[Values[Literal[True]]] = Values(lambda value: value is True, False)
SECONDS: Final[Values[float]] = Values(
    lambda value: type(value) in (int, float) and isfinite(value) and 0 < value <= 1e10
)


def _accept_nothing(_value: object) -> bool:
    return False


def internal[T](_type: type[T]) -> Values[T]:
    """Describe plain values that only the servers write. A client can at most remove one."""
    return Values(_accept_nothing)


def record[Record: NamedTuple](
    type_: type[Record], audited: Mapping[str, str] | None = None
) -> Values[Record]:
    """Like `internal`, for a named tuple.

    :param audited: maps each word that the setting's handler writes to the audit log to its English form.
    """
    build: Callable[..., Record] = type_
    return Values(
        _accept_nothing, fields=type_._fields, decode=lambda stored: build(*stored), english=audited or {}
    )


def records[Record: NamedTuple](type_: type[Record]) -> Values[list[Record]]:
    """Like `internal`, for a list of named tuples."""
    return Values(_accept_nothing, decode=lambda stored: [*map(type_._make, stored)])


@attrs.frozen
class SettingRule:
    """The declaration of a setting.

    :param restricts: whether a value can make the board refuse a write or a read that it would otherwise allow.
        While no such setting has a value, permissions are not checked. A `Closure` also is the restriction.
    :param merge: what a restore stores if the backup's value differs from that of the board which it replaces.
    :param first_level: the lowest level of a board that may store it (:mod:`bulletin.core.levels`).
    :param personal: every place that names a user, or None to derive them; see `personal_data`.
    :param disposable: what is lost if a recovery drops a damaged value, for the operator's manual.
        Without it, no value can be dropped. Give it only if the loss lets nobody read or do more, and no other
        row depends on the value. ``restricts=False`` is not enough: dropping ``BARRED`` opens access.
    """

    scope: Scope
    key: Key
    values: Values[Any]
    writer: Writer
    reader: Reader
    audit: Audit
    ends: Ends
    restricts: bool | Closure
    merge: Merge | MergeFunction[Any]
    first_level: int = SERVED_LEVEL
    personal: Sequence[Personal] | None = None
    disposable: str = ""

    def __attrs_post_init__(self) -> None:
        has_post = self.scope is Scope.POST or self.key in (Key.SEQ, Key.POST)
        is_secret = self.of_user and self.reader is Reader.NOBODY
        is_opaque = self.values.accepts is _accept_nothing or self.key is Key.OTHER or is_secret
        places = {each.place for each in self.personal_data}
        named_fields = {place for place in places if isinstance(place, str)}
        named_fields.update(
            *(each.export for each in self.personal_data if not isinstance(each.export, bool))
        )
        for applies, is_met, problem in (
            (Ends.WITH_CHANNEL in self.ends, self.of_channel or self.key is Key.CHANNEL, "has no channel"),
            (Ends.WITH_ACCESS & self.ends, self.of_user or self.key is Key.USER, "has no user"),
            (Ends.WITH_POST in self.ends, has_post, "has no post"),
            (has_post, self.writer is Writer.HANDLER, "has a post, which only a handler can check"),
            (self.writer in (Writer.SELF, Writer.NAME), self.of_user, "has no user who could change it"),
            (self.writer in (Writer.MODERATOR, Writer.OWNER), self.of_channel, "has no channel with roles"),
            (self.reader is Reader.SELF, self.of_user, "has no user who could read it"),
            (self.audit in (Audit.VALUE, Audit.REDACTED), self.is_settable, "is audited only by its handler"),
            (isinstance(self.restricts, Closure), self.scope is Scope.CHANNEL, "has no channel to close"),
            (
                has_post or self.scope is Scope.FILE,
                self.merge in (Merge.BACKUP, Merge.BY_STEP),
                "can't be merged by its key, which may mean another post or file after a restore",
            ),
            (self.disposable, not self.restricts, "restricts access, so it can't be disposable"),
            (is_opaque, self.personal is not None, "may hold names or secrets, so it needs `personal`"),
            (self.of_user, Place.SUBJECT in places, "lacks a `Personal` for its subject"),
            (self.key is Key.USER, Place.KEY in places, "lacks a `Personal` for its key"),
            (named_fields, named_fields <= {*self.values.fields}, "has a `Personal` with an unknown field"),
        ):
            if applies and not is_met:
                raise ValueError(f"inconsistent declaration: the setting {problem}")

    @property
    def personal_data(self) -> Sequence[Personal]:
        """The places that name a user. By default, one user's value about another is exported to the first."""
        if self.personal is not None:
            return self.personal
        subject = [Personal(Place.SUBJECT, export=True)] if self.of_user else []
        key = [Personal(Place.KEY, export=not self.of_user)] if self.key is Key.USER else []
        return subject + key

    @property
    def of_channel(self) -> bool:
        return self.scope in (Scope.CHANNEL, Scope.CHANNEL_OR_BOARD)

    @property
    def of_user(self) -> bool:
        return self.scope in (Scope.OWN, Scope.USER)

    @property
    def is_settable(self) -> bool:
        """Whether the ``set`` operation knows the setting."""
        return self.writer not in (Writer.SERVER, Writer.HANDLER)
