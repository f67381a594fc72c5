"""Hypothesis strategies that mutate seeds, so that the targets can be tested without atheris."""

import msgpack
from hypothesis import strategies as st

MALFORMED_FRAGMENTS = (
    b"\xdd\xff\xff\xff\xff",
    b"\xdf\x7f\xff\xff\xff",
    b"\xdb\xff\xff\xff\xff",
    b"\xc6\xff\xff\xff\xff",
    b"\xdc\xff\xff" * 40,
    b"\x91" * 40,
    b"[" * 40,
    b'{"":' * 10,
    b"\xd6\xff\0\0\0\0",
    b"\xc1",
    b"\xff",
    b"\\ud800",
    b"NaN",
    b"1e999",
    b"9" * 40,
)
"""Fragments that declare more data than follows, nest deeply, or are almost valid."""

NUMBERS = (0, 1, -1, 2**7, 2**16, 2**31, 2**47, 2**53, 2**53 + 1, 2**63 - 1, 2**63, 2**64 - 1, -(2**63))

EDGE_CASE_VALUES = st.recursive(
    st.none()
    | st.booleans()
    | st.sampled_from(NUMBERS)
    | st.floats()
    | st.text(max_size=8)
    | st.sampled_from(("x" * 65, "é" * 33, "\0", "a\x1b[2J", "ana", "geral", "OK", "erro"))
    | st.sampled_from((b"", b"m" * 15, b"m" * 16, b"h" * 32))
    | st.binary(max_size=8),
    lambda inner: st.lists(inner, max_size=3) | st.dictionaries(st.text(max_size=2), inner, max_size=2),
    max_leaves=4,
)
"""MessagePack values of the types that decoders expect, or close to them."""


@st.composite
def mutate_bytes(draw, seed: bytes) -> bytes:
    """Draw a copy of the seed with bytes overwritten, deleted, inserted or truncated."""
    data = bytearray(seed)
    for _ in range(draw(st.integers(1, 3))):
        index = draw(st.integers(0, len(data)))
        match draw(st.integers(0, 4)):
            case 0:
                data[index : index + 1] = bytes([draw(st.integers(0, 255))])
            case 1:
                del data[index : index + draw(st.integers(1, 8))]
            case 2:
                data[index:index] = draw(st.binary(min_size=1, max_size=8))
            case 3:
                data[index:index] = draw(st.sampled_from(MALFORMED_FRAGMENTS))
            case _:
                del data[index:]
    return bytes(data)


@st.composite
def mutate_structure(draw, seed: bytes) -> bytes:
    """Draw a copy of a MessagePack seed with one value replaced, removed or duplicated.

    A seed that is not MessagePack is returned unchanged.
    """
    try:
        value = msgpack.unpackb(seed, strict_map_key=False)
        packed = msgpack.packb(_mutate_value(draw, value))
    except ValueError, TypeError, OverflowError, msgpack.UnpackException:
        return seed
    return packed


def _mutate_value(draw, value):
    if isinstance(value, dict) and value and draw(st.integers(0, 5)):
        key = draw(st.sampled_from(list(value)))
        copy = dict(value)
        if draw(st.integers(0, 7)):
            copy[key] = _mutate_value(draw, value[key])
        else:
            del copy[key]
        return copy
    if isinstance(value, list) and value and draw(st.integers(0, 5)):
        index = draw(st.integers(0, len(value) - 1))
        copy = list(value)
        match draw(st.integers(0, 9)):
            case 0:
                del copy[index]
            case 1:
                copy.insert(index, value[index])
            case _:
                copy[index] = _mutate_value(draw, value[index])
        return copy
    return draw(EDGE_CASE_VALUES)


def inputs_like(seeds: list[bytes]) -> st.SearchStrategy[bytes]:
    """Return a strategy for random bytes and for mutations of the seeds."""
    drawn = st.sampled_from(seeds)
    return st.one_of(st.binary(max_size=100), drawn.flatmap(mutate_bytes), drawn.flatmap(mutate_structure))
