"""Any message of a class that declares its fields."""

from typing import Any

from hypothesis import strategies as st

from bulletin.core.board.validation import Text
from bulletin.core.wire import broker
from bulletin.core.wire.fields import Beside, Field, Integer, Octets, OneOf, Real, Rows, fields_of
from bulletin.core.wire.reference import known


def messages(made: type) -> st.SearchStrategy[Any]:
    """All messages of a class."""
    return st.builds(made, *[_values(field) for _, field in fields_of(made)])


def _values(field: Field) -> st.SearchStrategy[Any]:
    if isinstance(field, Beside):
        return st.none() | messages(field.made)
    match field.check:
        case Integer(low, high):
            found = st.integers(low, high)
        case Real(low, high):
            found = st.floats(low, high)
        case Text(bytes_max=most):
            found = st.text("abç日😀 '", min_size=1, max_size=most // 4)
        case Octets(low, high):
            found = st.binary(min_size=low, max_size=min(high, low + 50))
        case OneOf(options):
            found = st.sampled_from([*options])
        case Rows(made):
            found = st.lists(messages(made), max_size=3).map(tuple)
        case broker.Arrays(made, third_max):
            octets = st.binary(min_size=broker.ID_BYTES, max_size=broker.ID_BYTES)
            attempts, thirds = st.integers(1, broker.ATTEMPT_MAX), st.integers(0, third_max)
            found = st.lists(st.builds(made, octets, attempts, thirds, st.binary()), max_size=3).map(tuple)
        case check if check is known:
            found = st.booleans()
        case check:
            raise AssertionError(f"{check} needs a strategy")
    return found if field.required else st.just(field.absent) | found
