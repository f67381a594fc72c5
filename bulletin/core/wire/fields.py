"""Declarative message classes: each attribute's annotation says how it is encoded, decoded and validated.

::

    @value
    class ServerHeartbeat:
        name: Annotated[str, Field("user", Text(NAME_BYTES_MAX))]

    TO_BROKER: Final = MessageCodec[ToBroker]({"heartbeat": ServerHeartbeat, "reply": Replies})
"""

from collections.abc import Callable, Mapping
from enum import Enum
from functools import cache, partial
from typing import Any, Final

import attrs

from bulletin.core import codec
from bulletin.core.errors import Code, Reason, Refusal
from bulletin.core.limits import CLOCK_MAX, FRAME_BYTES_MAX, KIB, NESTING_INTERNAL_MAX

Fields = Mapping[str, Any]
"""The inner map of a request or a reply."""


_REQUIRED: Final = object()

ADDED_NAMES: Final[dict[str, str]] = {}
"""The English names that only HTTP and Python know, by wire name.

Each applies in every reply with that field.
"""


def add_english_name(name: str, english: str) -> None:
    if name != english and ADDED_NAMES.setdefault(name, english) != english:
        raise ValueError(f"the field {name!r} is already called {ADDED_NAMES[name]!r}")


class Field:
    """The wire format of one attribute of a message.

    :param names: the field's name and aliases, separated by spaces. The first one that is neither null nor
        empty is used. If there is no name, the value's own fields are inlined into the message
        (:class:`InlineObject`).
    :param check: called with the raw value and the field's name; returns the validated value, or raises a
        refusal.
    :param default: the default for a missing field, which is omitted when encoding. Without a default, the
        field is required.
    :param english: the name that HTTP documents, if that is not the first alias. Unlike an alias, it is not
        sent over ZeroMQ.
    :param pack: converts the value to its wire form, if that differs.
    :param number: whether the field holds a number, so that text from a form or query string must be
        converted.
    :param minimum: the lowest number that ``check`` accepts, for the description of the API.
    :param always: whether the field is sent even if it has its default value.
    :param is_extension: whether the previous release lacks the field; see :class:`MessageCodec`.
    :param understands: for a field whose ``check`` tolerates some values instead of refusing them. It returns
        false for those values, so that HTTP can report them.
    """

    def __init__(
        self,
        names: str,
        check: Callable[[Any, str], Any],
        default: Any = _REQUIRED,
        *,
        english: str = "",
        pack: Callable[[Any], Any] | None = None,
        number: bool = False,
        minimum: int | None = None,
        always: bool = False,
        is_extension: bool = False,
        understands: Callable[[Any], object] | None = None,
    ) -> None:
        self.names = tuple(names.split(" "))
        self.name, *self.aliases = self.names
        self.english = english or (self.aliases or self.names)[0]
        if english:
            add_english_name(self.name, english)
        self.check = check
        self.default = default
        self.required = default is _REQUIRED
        self.pack = pack
        self.number = number
        self.minimum = minimum
        self.always = always or self.required
        self.is_extension = is_extension
        self.understands = understands

    def read(self, fields: Fields) -> Any:
        """Read and validate the field's value.

        :raises Refusal: the field is missing or invalid.
        """
        for name in self.names:
            raw = fields.get(name)
            if raw or (raw is not None and raw != ""):
                return self.check(raw, name)
        return self.refuse_missing(fields) if self.required else self.default

    def refuse_missing(self, fields: Fields) -> Any:
        """Raise the refusal for a request in which this field is missing or empty."""
        for name in self.names:
            if fields.get(name) == "":
                raise Refusal(Code.INVALID_FIELD, name, Reason.EMPTY)
        raise Refusal(Code.INVALID_FIELD, self.name, Reason.MISSING)


class InlineObject(Field):
    """An optional object whose fields are inlined into the enclosing message."""

    def __init__(self, cls: type) -> None:
        super().__init__("", lambda _raw, _field: None, None, pack=to_fields)
        self.cls = cls

    def read(self, fields: Fields) -> Any:
        """Return the object, or None if one of its fields is missing or invalid."""
        try:
            return from_fields(self.cls, fields)
        except Refusal:
            return None


def of_type[T](kind: type[T], raw: object, field: str) -> T:
    """Return a raw value if it has exactly the type ``kind``, and refuse it otherwise."""
    if type(raw) is not kind:
        raise Refusal(Code.INVALID_FIELD, field, Reason.WRONG_TYPE)
    return raw


string: Final = partial(of_type, str)
"""A validator that accepts any string."""


def text_or_bytes(raw: object, field: str) -> str | bytes:
    return raw if type(raw) is bytes else string(raw, field)


Schema = tuple[tuple[str, Field], ...]
"""The wire fields of a class, as pairs of attribute name and field."""


def _declared_fields(cls: type) -> Schema:
    annotated = (
        (attribute.name, getattr(attribute.type, "__metadata__", ())) for attribute in attrs.fields(cls)
    )
    return tuple((name, metadata[0]) for name, metadata in annotated if metadata)


fields_of: Final[Callable[[type], Schema]] = cache(_declared_fields)
"""Returns the wire fields that a class declares in its annotations."""


def from_fields[T](cls: type[T], fields: Fields) -> T:
    """Build an instance of ``cls`` from decoded fields.

    :raises Refusal: for the first field that is missing or invalid.
    """
    values = []
    for _, field in fields_of(cls):
        # `Field.read` is inlined here to save a call for each field of each request.
        for name in field.names:
            raw = fields.get(name)
            if raw or (raw is not None and raw != ""):
                values.append(field.check(raw, name))
                break
        else:
            values.append(field.read(fields) if field.required or not field.name else field.default)
    return cls(*values)


def to_fields(value: object, schema: Schema | None = None, *, aliases: bool = False) -> dict[str, Any]:
    """Return the map of wire fields for an object.

    :param schema: the fields to encode, if not those of the object's class.
    :param aliases: whether to repeat each value under all aliases of its field.
    """
    fields: dict[str, Any] = {}
    for attribute, field in schema or fields_of(type(value)):
        attribute_value = getattr(value, attribute)
        if field.always or attribute_value != field.default:
            if field.pack is not None:
                attribute_value = field.pack(attribute_value)
            if not field.name:
                fields |= attribute_value
                continue
            fields[field.name] = attribute_value
            if aliases:
                for name in field.aliases:
                    fields[name] = attribute_value
    return fields


ITEMS_MAX: Final = 16 * KIB
"""Maximum number of values in one frame of a :class:`MessageCodec`."""


# Validators: each checks a raw value, and returns the validated one.


@attrs.frozen
class Integer:
    """A validator for integers from ``low`` to ``high``."""

    low: int
    high: int

    def __call__(self, raw: object, field: str) -> int:
        if type(raw) is not int:
            raise Refusal(Code.INVALID_FIELD, field, Reason.WRONG_TYPE)
        if not self.low <= raw <= self.high:
            raise Refusal(Code.INVALID_FIELD, field, Reason.OUT_OF_RANGE)
        return raw


@attrs.frozen
class Real:
    """A validator for finite numbers from ``low`` to ``high``, which converts them to floats."""

    low: float
    high: float

    def __call__(self, raw: object, field: str) -> float:
        if type(raw) is not float and type(raw) is not int:
            raise Refusal(Code.INVALID_FIELD, field, Reason.WRONG_TYPE)
        if not self.low <= raw <= self.high:  # NaN is out of any range
            raise Refusal(Code.INVALID_FIELD, field, Reason.OUT_OF_RANGE)
        return float(raw)


@attrs.frozen
class Octets:
    """A validator for ``low`` to ``high`` bytes. It also accepts hexadecimal strings, since JSON has no bytes."""

    low: int
    high: int

    def __call__(self, raw: object, field: str) -> bytes:
        if isinstance(raw, str):
            try:
                raw = bytes.fromhex(raw)
            except ValueError:
                raise Refusal(Code.INVALID_FIELD, field, Reason.NOT_DECODABLE) from None
        octets = of_type(bytes, raw, field)
        if not self.low <= len(octets) <= self.high:
            raise Refusal(Code.INVALID_FIELD, field, Reason.OUT_OF_RANGE)
        return octets


@attrs.frozen
class OneOf:
    """A validator that accepts the members of a string enum, or the values of a tuple."""

    values: type[Enum] | tuple[object, ...]

    def __call__(self, raw: object, field: str) -> Any:
        for value in self.values:
            if type(raw) in (str, bool) and raw == value:
                return value
        raise Refusal(Code.INVALID_FIELD, field, Reason.UNKNOWN_VALUE)


FLAG: Final = OneOf((False, True))
"""A validator for the booleans that the board sends. A client's request needs ``is_true``."""


def list_of[T](
    check: Callable[[Any, str], T], items_max: int | None = None
) -> Callable[[object, str], tuple[T, ...]]:
    """Return a validator for a list whose items pass ``check``.

    :param items_max: the maximum number of items.
    """

    def check_all(raw: object, field: str) -> tuple[T, ...]:
        items = of_type(list, raw, field)
        if items_max is not None and len(items) > items_max:
            raise Refusal(Code.INVALID_FIELD, field, Reason.TOO_MANY_ITEMS)
        return tuple([check(item, field) for item in items])

    return check_all


def object_of[T](cls: type[T]) -> Callable[[object, str], T]:
    """Return a validator that builds an instance of ``cls`` from a map."""
    return lambda raw, field: from_fields(cls, of_type(dict, raw, field))


@attrs.frozen
class ObjectList:
    """A validator for a list of up to ``items_max`` objects. Use it through :func:`object_list_field`, which also encodes."""

    cls: type
    items_max: int

    def __call__(self, raw: object, field: str) -> tuple[Any, ...]:
        return list_of(object_of(self.cls), self.items_max)(raw, field)


def object_list_field(name: str, cls: type, items_max: int, **options: Any) -> Field:
    """Return a field that holds a list of up to ``items_max`` instances of ``cls``."""
    return Field(
        name, ObjectList(cls, items_max), pack=lambda values: list(map(to_fields, values)), **options
    )


CLOCK: Final = Field("clock", Integer(0, CLOCK_MAX))
"""The sender's Lamport clock."""

TIMESTAMP: Final = Field("timestamp", Real(-1e12, 1e12))
"""The sender's time, in seconds since the epoch."""


class MessageCodec[Message]:
    """A codec for the messages in one direction between two roles.

    Each message is sent as an array: its name, then its fields in order. The previous release drops an array
    of another length. So a new field goes last, as an *extension*, and is omitted while it has its default.

    :param messages: the classes by their names on the wire.
    """

    def __init__(self, messages: Mapping[str, type[Message]], *, bytes_max: int = FRAME_BYTES_MAX) -> None:
        self.messages: Final = messages
        self._names: Final = {cls: name for name, cls in messages.items()}
        self._bytes_max: Final = bytes_max

    def encode(self, message: Message) -> bytes:
        cls = type(message)
        parts: list[Any] = [self._names[cls]]
        for name, field in fields_of(cls):
            value = getattr(message, name)
            parts.append(value if field.pack is None else field.pack(value))
        for name, field in reversed(fields_of(cls)):
            if not (field.is_extension and getattr(message, name) == field.default):
                break
            parts.pop()
        return codec.pack(parts)

    def decode(self, frame: bytes) -> Message:
        """Decode the message in a frame.

        :raises Refusal: the frame is not a valid message of this protocol.
        """
        parts = codec.unpack(
            frame, bytes_max=self._bytes_max, nesting_max=NESTING_INTERNAL_MAX, items_max=ITEMS_MAX
        )
        cls = self.messages.get(parts[0]) if type(parts) is list and parts and type(parts[0]) is str else None
        if cls is None:
            raise Refusal(Code.UNKNOWN_OPERATION)
        schema = fields_of(cls)
        omitted = len(schema) + 1 - len(parts)
        if omitted and (omitted < 0 or not all(field.is_extension for _, field in schema[-omitted:])):
            raise Refusal(Code.MALFORMED)
        return cls(
            *[field.check(part, field.name) for (_, field), part in zip(schema, parts[1:], strict=False)]
        )
