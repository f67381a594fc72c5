"""Describes the operations and their fields for people and programs, from their declarations."""

import re
from functools import reduce
from operator import or_
from types import GenericAlias, NoneType, UnionType
from typing import Annotated, Any, Final, Union, get_args, get_origin

import attrs

from bulletin.core.board.commands import Value
from bulletin.core.board.model import Post
from bulletin.core.operations import complete_table, erasure, imports
from bulletin.core.operations.feed import LinesField
from bulletin.core.operations.table import OPERATIONS_BY_NAME, Operation
from bulletin.core.operations.webhooks import PublishByWebhook
from bulletin.core.wire.fields import Field, Schema
from bulletin.core.wire.publications import Published

_DOCSTRING_START: Final = re.compile("^A request (for|to) ")
_PARAMETER: Final = re.compile(r":param (\w+): (.*?)(?=:param |\Z)")
_CODE_REFERENCE: Final = re.compile(
    r" \((see )?:\w+:`[^`]*`\)| :class:`[^`]*` describes the fields\.|:\w+:(?=`)"
)


def public_operations() -> list[Operation]:
    """Return the HTTP API's operations. Imports and erasure are internal; webhooks post at their own path."""
    complete_table()
    return [
        operation
        for operation in sorted(set(OPERATIONS_BY_NAME.values()), key=lambda each: each.names[1])
        if operation.request.__module__ not in (imports.__name__, erasure.__name__)
        and operation.request is not PublishByWebhook
    ]


def summary_of(operation: Operation) -> str:
    """Return what an operation does, in the imperative."""
    text = operation.summary or documentation(operation.request, operation.fields)[0]
    text = _DOCSTRING_START.sub(lambda match: "get " if match[1] == "for" else "", text)
    text = re.sub(", or (to|for) ", ", or ", text)
    return text[:1].upper() + text[1:]


def documentation(cls: type, fields: Schema) -> tuple[str, dict[str, str]]:
    """Return a class's first paragraph and its attributes' descriptions, in Markdown with English names."""
    names = {attribute: field.english for attribute, field in fields}

    def convert(text: str) -> str:
        text = _CODE_REFERENCE.sub("", " ".join(text.split())).replace("None", "omitted")
        return re.sub(r"``(.*?)``", lambda match: f"`{names.get(match[1], match[1])}`", text)

    sources = (Post, cls) if cls is Published else reversed(cls.__mro__)
    pairs = (pair for source in sources for pair in _PARAMETER.findall(convert(source.__doc__ or "")))
    return convert((cls.__doc__ or "").partition("\n\n")[0]), {name: text.strip() for name, text in pairs}


def wire_type(cls: type, attribute: str, field: Field) -> Any:
    """Return the type of the value that is sent for an attribute of ``cls``."""
    declared = attrs.fields_dict(cls).get(attribute)
    if declared is None or isinstance(field, LinesField):
        return int if field.number else bool if field.default is False else str
    kind = get_args(declared.type)[0] if get_origin(declared.type) is Annotated else declared.type
    if get_origin(kind) in (Union, UnionType) and not field.always and kind != Value:  # None is omitted
        kind = reduce(or_, (each for each in get_args(kind) if each is not NoneType))
    if get_origin(kind) is tuple and get_origin(item := get_args(kind)[0]) is tuple:
        return GenericAlias(dict, get_args(item))  # pairs are sent as a map
    return kind
