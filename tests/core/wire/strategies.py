"""Hypothesis strategies for message classes with declared fields."""

from typing import Any

from hypothesis import strategies as st

from bulletin.core.board.text.validation import Text
from bulletin.core.wire import broker
from bulletin.core.wire.fields import (
    Field,
    InlineObject,
    Integer,
    ObjectList,
    Octets,
    OneOf,
    Real,
    fields_of,
    string,
)
from bulletin.core.wire.reference import is_status_ok


def messages(cls: type) -> st.SearchStrategy[Any]:
    """Return a strategy that generates any valid message of a class."""
    return st.builds(cls, *[_values(field) for _, field in fields_of(cls)])


def _values(field: Field) -> st.SearchStrategy[Any]:
    if isinstance(field, InlineObject):
        return st.none() | messages(field.cls)
    match field.check:
        case Integer(low, high):
            strategy = st.integers(low, high)
        case Real(low, high):
            strategy = st.floats(low, high)
        case Text(bytes_max=bytes_max):
            strategy = st.text("abç日😀 '", min_size=1, max_size=bytes_max // 4)
        case Octets(low, high):
            strategy = st.binary(min_size=low, max_size=min(high, low + 50))
        case OneOf(options):
            strategy = st.sampled_from([*options])
        case ObjectList(cls):
            strategy = st.lists(messages(cls), max_size=3).map(tuple)
        case broker.TupleList(cls, third_max):
            octets = st.binary(min_size=broker.ID_BYTES, max_size=broker.ID_BYTES)
            attempts, thirds = st.integers(1, broker.ATTEMPT_MAX), st.integers(0, third_max)
            strategy = st.lists(st.builds(cls, octets, attempts, thirds, st.binary()), max_size=3).map(tuple)
        case _ if "pedidos" in field.names:
            ids = st.binary(min_size=broker.ID_BYTES, max_size=broker.ID_BYTES)
            strategy = st.lists(ids, max_size=3).map(tuple)
        case check if check is string:
            strategy = st.text("abç日", max_size=20)
        case _ if field.default == ():  # a list of names
            strategy = st.lists(st.text("abç", min_size=1, max_size=8), max_size=3).map(tuple)
        case check if check is is_status_ok:
            strategy = st.booleans()
        case check:
            raise AssertionError(f"{check} needs a strategy")
    return strategy if field.required else st.just(field.default) | strategy
