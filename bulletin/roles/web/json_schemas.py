"""Derives JSON schemas and their descriptions from the declarations of the wire's classes."""

from enum import Enum
from types import NoneType, UnionType
from typing import Any, Final, Union, get_args, get_origin

from bulletin.client.operation_descriptions import documentation, wire_type
from bulletin.core.board.commands import Value
from bulletin.core.board.model import File, Poll
from bulletin.core.board.reading.search import TypedFilter
from bulletin.core.board.settings import RULES
from bulletin.core.board.text.validation import CONTROL, Text
from bulletin.core.operations.english import CHOICES, SETTINGS, VALUES
from bulletin.core.operations.people_replies import About
from bulletin.core.operations.push import Subscription
from bulletin.core.operations.replies import TYPED_FILTER_FIELDS
from bulletin.core.operations.webhooks import NEW_KEY, NEW_KEY_PATTERN
from bulletin.core.wire.fields import Field, Schema, fields_of
from bulletin.core.wire.publications import FILE_FIELDS, POLL_FIELDS, Published

Json = dict[str, Any]

STRING: Final[Json] = {"type": "string"}

_PRIMITIVES: Final[dict[object, str]] = {
    str: "string", bytes: "string", bool: "boolean", int: "integer", float: "number", NoneType: "null"
}  # fmt: skip

_SEPARATE_FIELDS: Final[dict[type, Schema]] = {
    File: FILE_FIELDS, Poll: POLL_FIELDS, TypedFilter: TYPED_FILTER_FIELDS
}  # fmt: skip
"""The classes of the board's model, which have no wire annotations."""


def wire_fields(cls: type) -> Schema:
    """Return the fields of a class that a request or a reply contains."""
    return _SEPARATE_FIELDS.get(cls) or fields_of(cls)


def object_schema(properties: Json, *required: str) -> Json:
    return {"type": "object", "properties": properties, **({"required": list(required)} if required else {})}


def choice_of(wire_name: str) -> Json:
    return STRING | {"enum": list(dict.fromkeys(VALUES[wire_name].values()))}


def text_constraints(field: Field) -> Json:
    """Return what a schema can say about a text field. The board's limits count bytes, not characters."""
    if field is NEW_KEY or field.name == "arquivo":
        return {"pattern": f"^{NEW_KEY_PATTERN.pattern}$" if field is NEW_KEY else "^[0-9a-f]{32}$"}
    if isinstance(field.check, Text) and field.check.forbidden is CONTROL:
        return {"maxLength": field.check.bytes_max, "pattern": r"^[^\x00-\x1f\x7f-\x9f]*$"}
    return {}


class Schemas:
    """Describes types, and collects the classes among them in ``components``."""

    def __init__(self) -> None:
        self.components: Final[Json] = {}

    def of_request(self, cls: type, fields: Schema) -> Json:
        has_password = any(
            field.name == "senha" for _, field in fields
        )  # otherwise a token may name the user
        required = [field for _, field in fields if field.required and (has_password or field.name != "user")]
        properties = self._properties(cls, fields)
        for _, field in fields:
            schema = properties[field.english]
            if field.name == "ajuste":
                schema["enum"] = [SETTINGS[name] for name, rule in RULES.items() if rule.is_settable]
            elif field.name in CHOICES:
                schema |= choice_of(field.name)
            elif field.minimum is not None:
                schema["minimum"] = field.minimum
            elif schema.get("type") == "string" and "enum" not in schema:
                schema |= text_constraints(field) | ({"minLength": 1} if field in required else {})
        return object_schema(properties, *(field.english for field in required))

    def of_type(self, kind: Any) -> Json:
        origin, arguments = get_origin(kind), get_args(kind)
        if kind in _PRIMITIVES:
            return {"type": _PRIMITIVES[kind]}
        if kind is Any or kind == Value:
            return {}
        if origin in (Union, UnionType):
            return self._union(arguments)
        if origin is dict:
            return {"type": "object", "additionalProperties": self.of_type(arguments[1])}
        if origin is tuple:
            return {"type": "array", "items": self.of_type(arguments[0])}
        return (
            STRING | {"enum": [each.value for each in kind]} if issubclass(kind, Enum) else self._named(kind)
        )

    def _union(self, kinds: tuple[Any, ...]) -> Json:
        names = list(dict.fromkeys(_PRIMITIVES[kind] for kind in kinds))
        return {"type": names if len(names) > 1 else names[0]}

    def _named(self, cls: type) -> Json:
        if cls.__name__ not in self.components:
            fields = wire_fields(cls)
            extra, required = _UNDECLARED.get(cls, ({}, ()))
            sent = (field.english for _, field in fields if field.always)
            schema = object_schema(extra | self._properties(cls, fields), *required, *sent)
            self.components[cls.__name__] = schema | {"description": documentation(cls, fields)[0]}
        return {"$ref": f"#/components/schemas/{cls.__name__}"}

    def _properties(self, cls: type, fields: Schema) -> Json:
        texts = documentation(cls, fields)[1]
        return {
            field.english: self.of_type(wire_type(cls, attribute, field))
            | ({"description": texts[attribute]} if attribute in texts else {})
            for attribute, field in fields
        }


_UNDECLARED: Final[dict[type, tuple[Json, tuple[str, ...]]]] = {
    Published: (
        {"type": STRING | {"enum": ["channel", "user"]}, "user": STRING, "channel": STRING, "dst": STRING},
        ("type", "user", "message"),
    ),
    About: ({"access": choice_of("politica")}, ("access",)),
    Subscription: (
        {"endpoint": STRING, "keys": object_schema({"p256dh": STRING, "auth": STRING}, "p256dh", "auth")},
        ("endpoint", "keys"),
    ),
}
"""The properties that handwritten encoders add to a class's declared ones, and which of them are required."""
