"""MessagePack and JSON encoding, and decoding of untrusted input within size limits.

Whatever the input, decoding either returns a value or raises :class:`~bulletin.core.errors.Refusal`.

A value is a dict, list, str, bytes (MessagePack only), int, float, bool or None. Map keys are str;
MessagePack also allows bytes keys, which match no field. Extension types are refused between roles, whose
messages never contain one. In a client's request, a timestamp becomes a float of seconds, because some
languages encode dates that way, and any other extension type becomes bytes.
"""

import encodings.utf_8_sig  # noqa: F401 - a lazy import could fail for lack of file descriptors
import json
import re
from collections.abc import Callable
from typing import Any, Final

import msgpack

from bulletin.core.errors import Code, Reason, Refusal

_INTEGER_DIGITS_MAX: Final = 64
"""Maximum number of digits parsed in a JSON integer. The rest are ignored, as it is out of range anyway."""

_NON_CONTAINER_BYTES: Final = bytes(
    head for head in range(256) if not (0x80 <= head < 0xA0 or 0xDC <= head < 0xE0)
)
"""All byte values that don't start a MessagePack map or array."""

_unpackb: Final = msgpack.unpackb
_pack: Final = msgpack.Packer().pack
"""One packer keeps its buffer, whereas growing a new one would double the cost of encoding a piece of a file."""


_DECLARED_LENGTH_ERROR: Final = re.compile(r"(\d+) exceeds max_(array|map)_len")


def _refusal_for(error: Exception, size: int) -> Refusal:
    """Convert a decoder's exception into a refusal.

    :param size: the size of the input, in bytes.
    """
    if isinstance(error, UnicodeDecodeError):
        return Refusal(Code.MALFORMED, reason=Reason.NOT_UNICODE)
    if isinstance(error, RecursionError | msgpack.StackError):
        return Refusal(Code.TOO_LARGE, reason=Reason.TOO_DEEP)
    declared = _DECLARED_LENGTH_ERROR.match(str(error))
    if declared is not None and int(declared[1]) <= size:  # with more values than bytes, it is malformed
        return Refusal(Code.TOO_LARGE, reason=Reason.TOO_MANY_ITEMS)
    return Refusal(Code.MALFORMED, reason=Reason.NOT_DECODABLE)


def _item_counter(items_max: int) -> Callable[[Any], Any]:
    """Return a MessagePack hook that stops decoding after ``items_max`` values.

    A small body can contain a million lists, which take half a second to build.
    """
    remaining = items_max

    def count(container: Any) -> Any:
        nonlocal remaining
        remaining -= len(container)
        if remaining < 0:
            raise Refusal(Code.TOO_LARGE, reason=Reason.TOO_MANY_ITEMS)
        return container

    return count


_JSON_STRING: Final = re.compile(r'"(?>[^"\\]++|\\.)*+(?:"|\\?\Z)', re.DOTALL)
"""Matches a JSON string, including an unterminated one at the end of the text.

Without the second case, matching would restart at every escaped quote of an unterminated string, which takes
quadratic time.
"""


def _check_json_item_count(text: str, items_max: int) -> None:
    """Refuse JSON with too many values before decoding it, by counting commas and colons outside strings."""
    if text.count(",") + text.count(":") < items_max:
        return
    skeleton, strings = _JSON_STRING.subn("", text, count=items_max + 1)
    if strings > items_max or skeleton.count(",") + skeleton.count(":") >= items_max:
        raise Refusal(Code.TOO_LARGE, reason=Reason.TOO_MANY_ITEMS)


def _check_limits(value: Any, nesting_max: int, items_max: int) -> None:
    """Refuse a decoded value that is nested too deeply or contains too many values."""
    level, items = [value], 1
    for _ in range(nesting_max):
        containers = [each for each in level if type(each) is dict or type(each) is list]
        if not containers:
            return
        level = []
        for container in containers:
            if type(container) is dict:
                items += 2 * len(container)
                level += container.values()
            else:
                items += len(container)
                level += container
        if items > items_max:
            raise Refusal(Code.TOO_LARGE, reason=Reason.TOO_MANY_ITEMS)
    if any(type(each) is dict or type(each) is list for each in level):
        raise Refusal(Code.TOO_LARGE, reason=Reason.TOO_DEEP)


def pack(value: Any) -> bytes:
    """Encode a value as canonical MessagePack: shortest integers and lengths, float64, maps in insertion order.

    The exceptions indicate a bug in the caller, so they are not refusals.

    :raises TypeError: a value has an unsupported type.
    :raises ValueError: a str contains lone surrogates.
    :raises OverflowError: an integer needs more than 64 bits.
    """
    packed: bytes = _pack(value)
    return packed


def _bytes_of_extension(_type: int, data: bytes) -> bytes:
    return data


def unpack(data: bytes, *, bytes_max: int, nesting_max: int, items_max: int, lenient: bool = False) -> Any:
    """Decode exactly one MessagePack value.

    :param bytes_max: the maximum size of ``data``.
    :param nesting_max: the maximum nesting depth of maps and arrays.
    :param items_max: the maximum number of values, including keys and containers.
    :param lenient: tolerate invalid content in a field, so that the caller can report or ignore that field.
        Invalid UTF-8 becomes lone surrogates, a timestamp a float of seconds, and any other extension type
        bytes.
    :raises Refusal: the input is malformed or exceeds a limit.
    """
    if len(data) > bytes_max:
        raise Refusal(Code.TOO_LARGE, reason=Reason.TOO_MANY_BYTES)
    # Every value takes at least one byte, so nearly all requests are known to be within the limit without
    # counting.
    is_small = len(data) <= items_max
    count = None if is_small else _item_counter(items_max)
    try:
        value = _unpackb(
            data,
            list_hook=count,
            object_hook=count,
            # The decoder allocates memory for as many values as a list declares.
            max_array_len=items_max,
            max_map_len=items_max,
            max_ext_len=len(data) if lenient else 0,
            ext_hook=_bytes_of_extension,
            timestamp=1,
            unicode_errors="surrogateescape" if lenient else "strict",
        )
    except (ValueError, msgpack.UnpackException) as error:
        raise _refusal_for(error, len(data)) from None
    if not is_small or len(data.translate(None, _NON_CONTAINER_BYTES)) > nesting_max:
        _check_limits(value, nesting_max, items_max)
    return value


def _parse_integer(digits: str) -> int:
    return int(digits[:_INTEGER_DIGITS_MAX])


_JSON_DECODER: Final = json.JSONDecoder(strict=False, parse_int=_parse_integer)
_JSON_ENCODER: Final = json.JSONEncoder(
    ensure_ascii=False, separators=(",", ":"), allow_nan=False, check_circular=False
)


def pack_json(value: Any) -> bytes:
    """Encode a value that contains no bytes as compact JSON in unescaped UTF-8.

    The exceptions indicate a bug in the caller, so they are not refusals.

    :raises TypeError: a value has an unsupported type.
    :raises ValueError: a value is NaN, an infinity, or a str with lone surrogates.
    """
    return _JSON_ENCODER.encode(value).encode("utf-8")


def unpack_json(
    data: bytes, *, bytes_max: int, nesting_max: int, items_max: int, lenient: bool = False
) -> Any:
    """Decode exactly one JSON value, ignoring a byte order mark and surrounding whitespace.

    NaN and the infinities are not valid JSON, but many libraries write them, so they are accepted as floats.
    If a key occurs twice in a map, the last one wins. The parameters are those of :func:`unpack`.

    :raises Refusal: the input is malformed or exceeds a limit.
    """
    if len(data) > bytes_max:
        raise Refusal(Code.TOO_LARGE, reason=Reason.TOO_MANY_BYTES)
    try:
        text = data.decode("utf-8-sig", "surrogateescape" if lenient else "strict").strip(" \t\r\n")
        _check_json_item_count(text, items_max)
        value = _JSON_DECODER.decode(text)
    except (ValueError, RecursionError) as error:
        raise _refusal_for(error, len(data)) from None
    _check_limits(value, nesting_max, items_max)
    return value
