"""Reads a request from plain fields, as they come from HTTP, the command line or `Board.api`."""

import re
from functools import cache
from typing import Any, Final, get_args, get_origin

import attrs

from bulletin.client.operation_descriptions import wire_type
from bulletin.core.board.settings import RULES
from bulletin.core.errors import Code, Reason, Refusal
from bulletin.core.operations import files, request_codec
from bulletin.core.operations.english import wire_value
from bulletin.core.operations.table import OPERATIONS_BY_NAME, Operation
from bulletin.core.wire.envelope import Dialect, Encoding, Envelope

_NUMBER: Final = re.compile(r"(-?\d{1,16})(?:\.0+|(\.\d+))?")

SECRET_FIELDS: Final = frozenset({"ficha", "token"})
"""These fields are ignored in a query string, because URLs end up in logs and browser histories."""

COMMON_FIELDS: Final = frozenset({"user", "consistency", "leitura", "careful", "conferir"})
"""Clients add these to every request, so they are not reported where an operation has no use for them."""


class _WatchedFields(dict[str, Any]):
    """A request's fields, which record the names that its reader looks up."""

    def __init__(self, fields: dict[str, Any], read: set[str]) -> None:
        super().__init__(fields)
        self.read: Final = read

    def __or__(self, other: Any, /) -> Any:
        return _WatchedFields({**self, **other}, self.read)

    def get(self, name: str, default: Any = None, /) -> Any:
        self.read.add(name)
        return super().get(name, default)


@cache
def _field_types(operation: Operation) -> dict[str, Any]:
    """Return the type of each of an operation's fields, by all its names."""
    return {
        name: wire_type(operation.request, attribute, field)
        for attribute, field in operation.fields
        for name in field.names
    }


def convert_form(name: str, pairs: list[tuple[str, str]]) -> dict[str, Any]:
    """Convert the texts of a form to the numbers and lists that the operation expects.

    A form repeats a list's field for each item. Empty items are omitted, unless the list has a fixed length.
    """
    types = _field_types(OPERATIONS_BY_NAME[name])
    fields: dict[str, Any] = {}
    for field, text in pairs:
        kind = types.get(field)
        items = get_args(kind) if get_origin(kind) is tuple else ()
        value = _to_number(text) if kind in (int, float) or int in items else text
        if items:
            fields.setdefault(field, []).extend([value] if text or ... not in items else [])
        else:
            fields[field] = value
    # A value's type depends on its setting: "30" is a number for a limit in days, but a text for a topic.
    if rule := RULES.get(wire_value("ajuste", fields.get("ajuste") or fields.get("setting"))):
        for field in fields.keys() & {"valor", "value"}:
            if not rule.values.accepts(fields[field]) and rule.values.accepts(_to_number(fields[field])):
                fields[field] = _to_number(fields[field])
    return fields


def _to_number(text: str) -> int | float | str:
    """Return the number that a text spells, or else the text, which its field will refuse."""
    if not (number := _NUMBER.fullmatch(text)):
        return text
    return float(text) if number[2] else int(number[1])


def _decode(name: str, fields: _WatchedFields) -> request_codec.DecodedRequest:
    incoming = request_codec.read_envelope(Envelope(Dialect.SERVICE, Encoding.JSON, name, fields, {}))
    match incoming.request:
        case Refusal(field="user", reason=Reason.MISSING) if fields["token"] and not incoming.token:
            return attrs.evolve(incoming, request=Refusal(Code.NOT_AUTHORIZED, reason=Reason.INVALID_TOKEN))
        case files.Download() as download:  # JSON has no bytes
            return attrs.evolve(incoming, request=attrs.evolve(download, binary=False))
    return incoming


def _ignored(name: str, fields: _WatchedFields, incoming: request_codec.DecodedRequest) -> set[str]:
    """Return the fields that had no effect. They can't be refused, because old clients send some."""
    sent = {each for each, raw in fields.items() if raw not in (None, "") and each.isprintable()}
    ignored = sent - fields.read - COMMON_FIELDS
    if not isinstance(fields.get("user"), str | None):
        ignored.add("user")
    for _, field in OPERATIONS_BY_NAME[name].fields:
        if field.understands:
            used = fields.read.intersection(field.names, sent)
            ignored.update(each for each in used if not field.understands(fields[each]))
    metadata: dict[str, object] = {"clock": incoming.clock, **dict.fromkeys(SECRET_FIELDS, incoming.token)}
    metadata |= dict.fromkeys(("timestamp", "time"), incoming.timestamp)
    return ignored | {each for each in sent & metadata.keys() if metadata[each] is None}


def read_operation(
    name: str, fields: dict[str, Any], bearer: str | None = None
) -> tuple[request_codec.DecodedRequest, set[str]]:
    """Read an operation from fields with wire names. Also return the names of those that have no effect."""
    # With a token, the request need not name its user.
    watched = _WatchedFields(fields | {"token": fields.get("token") or bearer}, set())
    incoming = _decode(name, watched)
    if isinstance(incoming.request, Refusal):
        return incoming, set()
    # Report only fields that the client sent. The token may have come from the header.
    return incoming, _ignored(name, watched, incoming) & fields.keys()
