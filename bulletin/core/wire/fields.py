"""Messages as classes.  The annotation of each attribute says how it is encoded, decoded and checked.

::

    @value
    class ServerHeartbeat:
        name: Annotated[str, Field("user", Text(NAME_BYTES_MAX))]

    TO_BROKER: Final = Protocol[ToBroker]({"heartbeat": ServerHeartbeat, "reply": Replies})
"""

from collections.abc import Callable, Mapping
from enum import Enum
from functools import partial
from typing import Any, Final, Generic, TypeVar

import attrs

from bulletin.core import codec
from bulletin.core.errors import Code, Reason, Refusal
from bulletin.core.limits import CLOCK_MAX, FRAME_BYTES_MAX, KIB, NESTING_INTERNAL_MAX

Fields = Mapping[str, Any]
"""The inner map of a request or a reply."""

T = TypeVar("T")

_REQUIRED: Final = object()


class Field:
    """A field of a message.

    :param names: separated by blanks.  The first one that is neither null nor empty counts.  Without a name, the value's own
        fields stand beside the others (:class:`Beside`).
    :param check: called with the sent value and the field's name; returns the checked value, or raises a refusal.
    :param absent: the value if the field is missing; it is not sent.  Without one, the field is required.
    :param pack: converts the value to what is sent, if that is not the value itself.
    :param number: whether it holds a number, which a form or a query string has as text.
    :param always: whether it is sent although it has the value ``absent``.
    """

    def __init__(
        self,
        names: str,
        check: Callable[[Any, str], Any],
        absent: Any = _REQUIRED,
        *,
        pack: Callable[[Any], Any] | None = None,
        number: bool = False,
        always: bool = False,
    ) -> None:
        self.names = tuple(names.split(" "))
        self.name, *self.aliases = self.names
        self.check = check
        self.absent = absent
        self.required = absent is _REQUIRED
        self.pack = pack
        self.number = number
        self.always = always or self.required

    def read(self, fields: Fields) -> Any:
        """Read the field's value.

        :raises Refusal: it is missing or invalid.
        """
        for name in self.names:
            given = fields.get(name)
            if given or (given is not None and given != ""):
                return self.check(given, name)
        return self.missing(fields) if self.required else self.absent

    def missing(self, fields: Fields) -> Any:
        """Refuse a request without this field."""
        for name in self.names:
            if fields.get(name) == "":
                raise Refusal(Code.INVALID_FIELD, name, Reason.EMPTY)
        raise Refusal(Code.INVALID_FIELD, self.name, Reason.MISSING)


class Beside(Field):
    """An object whose fields stand beside those of the message, or None if one of them is missing or invalid."""

    def __init__(self, made: type) -> None:
        super().__init__("", lambda _given, _field: None, None, pack=sent)
        self.made = made

    def read(self, fields: Fields) -> Any:
        """The object, or None."""
        try:
            return make(self.made, fields)
        except Refusal:
            return None


def of_type(kind: type[T], given: object, field: str) -> T:
    """What was sent, if it is of this type."""
    if type(given) is not kind:
        raise Refusal(Code.INVALID_FIELD, field, Reason.WRONG_TYPE)
    return given


string: Final = partial(of_type, str)
"""The check of a field that may hold any text."""


Row = tuple[tuple[str, Field], ...]
"""The attributes of a class that are fields."""

_ROWS: Final[dict[type, Row]] = {}


def fields_of(made: type) -> Row:
    """See :data:`Row`."""
    row = _ROWS.get(made)
    if row is None:
        annotated = ((given.name, getattr(given.type, "__metadata__", ())) for given in attrs.fields(made))
        row = _ROWS[made] = tuple((name, about[0]) for name, about in annotated if about)
    return row


def make(made: type[T], fields: Fields) -> T:
    """An object from its fields.

    :raises Refusal: the first field that is missing or invalid.
    """
    values = []
    for _, field in fields_of(made):
        # The same as `Field.read`, without a call for each field of each request.
        for name in field.names:
            given = fields.get(name)
            if given or (given is not None and given != ""):
                values.append(field.check(given, name))
                break
        else:
            values.append(field.read(fields) if field.required or not field.name else field.absent)
    return made(*values)


def sent(value: object, row: Row | None = None, *, aliases: bool = False) -> dict[str, Any]:
    """The fields to send for an object.

    :param row: its fields, if they are not those of its class.
    :param aliases: under all names of each field, not only under the first.
    """
    fields: dict[str, Any] = {}
    for attribute, field in row or fields_of(type(value)):
        given = getattr(value, attribute)
        if field.always or given != field.absent:
            if field.pack is not None:
                given = field.pack(given)
            if not field.name:
                fields |= given
                continue
            fields[field.name] = given
            if aliases:
                for name in field.aliases:
                    fields[name] = given
    return fields


Message = TypeVar("Message")

ITEMS_MAX: Final = 16 * KIB
"""Values in a frame of a :class:`Protocol`."""


# The kinds of fields: each checks a sent value, and returns it.


@attrs.frozen
class Integer:
    """Whole numbers from ``low`` to ``high``."""

    low: int
    high: int

    def __call__(self, given: object, field: str) -> int:
        if type(given) is not int:
            raise Refusal(Code.INVALID_FIELD, field, Reason.WRONG_TYPE)
        if not self.low <= given <= self.high:
            raise Refusal(Code.INVALID_FIELD, field, Reason.OUT_OF_RANGE)
        return given


@attrs.frozen
class Real:
    """Finite numbers from ``low`` to ``high``, as floats."""

    low: float
    high: float

    def __call__(self, given: object, field: str) -> float:
        if type(given) is not float and type(given) is not int:
            raise Refusal(Code.INVALID_FIELD, field, Reason.WRONG_TYPE)
        if not self.low <= given <= self.high:  # NaN is out of any range
            raise Refusal(Code.INVALID_FIELD, field, Reason.OUT_OF_RANGE)
        return float(given)


@attrs.frozen
class Octets:
    """From ``low`` to ``high`` bytes.  Hexadecimal digits are accepted, too, since JSON has no bytes."""

    low: int
    high: int

    def __call__(self, given: object, field: str) -> bytes:
        if isinstance(given, str):
            try:
                given = bytes.fromhex(given)
            except ValueError:
                raise Refusal(Code.INVALID_FIELD, field, Reason.NOT_DECODABLE) from None
        octets = of_type(bytes, given, field)
        if not self.low <= len(octets) <= self.high:
            raise Refusal(Code.INVALID_FIELD, field, Reason.OUT_OF_RANGE)
        return octets


@attrs.frozen
class OneOf:
    """The members of an enumeration of strings, or the values of a tuple."""

    values: type[Enum] | tuple[object, ...]

    def __call__(self, given: object, field: str) -> Any:
        for value in self.values:
            if type(given) in (str, bool) and given == value:
                return value
        raise Refusal(Code.INVALID_FIELD, field, Reason.UNKNOWN_VALUE)


FLAG: Final = OneOf((False, True))


def each(check: Callable[[Any, str], T], most: int | None = None) -> Callable[[object, str], tuple[T, ...]]:
    """The check of a list; ``check`` is that of its items.

    :param most: the maximum number of items.
    """

    def check_all(given: object, field: str) -> tuple[T, ...]:
        items = of_type(list, given, field)
        if most is not None and len(items) > most:
            raise Refusal(Code.INVALID_FIELD, field, Reason.TOO_MANY_ITEMS)
        return tuple([check(item, field) for item in items])

    return check_all


def fields_in(made: type[T]) -> Callable[[object, str], T]:
    """The check of a map that has the fields of a class."""
    return lambda given, field: make(made, of_type(dict, given, field))


@attrs.frozen
class Rows:
    """A list of at most ``most`` objects of a class.  Use :func:`rows`, which also packs them."""

    made: type
    most: int

    def __call__(self, given: object, field: str) -> tuple[Any, ...]:
        return each(fields_in(self.made), self.most)(given, field)


def rows(name: str, made: type, most: int, **absent: Any) -> Field:
    """A field of objects; see :class:`Rows`."""
    return Field(name, Rows(made, most), pack=lambda values: list(map(sent, values)), **absent)


CLOCK: Final = Field("clock", Integer(0, CLOCK_MAX))
"""The sender's Lamport clock."""

TIMESTAMP: Final = Field("timestamp", Real(-1e12, 1e12))
"""The sender's time, in seconds since the epoch."""


class Protocol(Generic[Message]):
    """The messages in one direction between two roles.  Each is sent as an array: its name, then its fields in order.

    :param messages: the classes by their names on the wire.
    """

    def __init__(self, messages: Mapping[str, type[Message]], *, bytes_max: int = FRAME_BYTES_MAX) -> None:
        self.messages: Final = messages
        self._names: Final = {made: name for name, made in messages.items()}
        self._bytes_max: Final = bytes_max

    def encode(self, message: Message) -> bytes:
        made = type(message)
        parts: list[Any] = [self._names[made]]
        for name, field in fields_of(made):
            value = getattr(message, name)
            parts.append(value if field.pack is None else field.pack(value))
        return codec.pack(parts)

    def decode(self, frame: bytes) -> Message:
        """The message in a frame.

        :raises Refusal: the frame has none of these messages.
        """
        parts = codec.unpack(
            frame, bytes_max=self._bytes_max, nesting_max=NESTING_INTERNAL_MAX, items_max=ITEMS_MAX
        )
        made = (
            self.messages.get(parts[0]) if type(parts) is list and parts and type(parts[0]) is str else None
        )
        if made is None:
            raise Refusal(Code.UNKNOWN_OPERATION)
        row = fields_of(made)
        if len(parts) != len(row) + 1:
            raise Refusal(Code.MALFORMED)
        return made(*[field.check(part, field.name) for (_, field), part in zip(row, parts[1:], strict=True)])
