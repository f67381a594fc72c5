"""Compares two state machines attribute by attribute, so that a new index is covered without being listed."""

from collections import Counter, defaultdict, deque
from collections.abc import Mapping
from enum import Enum

NOT_COMPARED = {
    "StateMachine._position": "it counts from the server's start",
    "BoardSettings._watchers": "they are functions",
    "Posts.last_reopening": "only its identity matters, to caches",
    "WordIndex._sorted": "the first search builds it",
}
"""The attributes in which a reloaded board may differ, with the reason."""

UNORDERED = {
    "NameIndex._by_lowercase",
    "ClaimedNames._by_lowercase",
    "LookalikeIndex._by_key",
    "WordIndex._users",
    "Files._by_post",
}
"""The dictionaries whose values are sets, but are kept as tuples or lists to save memory."""

_ABSENT = "(absent)"


def assert_same_state(running, reloaded):
    differences = list(_differences(running, reloaded, "board", set()))
    assert not differences, f"the running board differs from the reloaded one: {differences[:5]}"


def _differences(left, right, path, seen):
    if left == right or callable(left):
        return
    left_parts, right_parts = _parts(left), _parts(right)
    if left_parts is None or right_parts is None:
        yield f"{path}: {left!r:.200} != {right!r:.200}"
        return
    if hasattr(left, "__dict__"):  # Indexes refer to each other.
        if id(left) in seen:
            return
        seen.add(id(left))
    for key in left_parts | right_parts:
        pair = left_parts.get(key, _ABSENT), right_parts.get(key, _ABSENT)
        yield from _differences(*pair, f"{path}.{key}", seen)


def _parts(value):
    """Return the items or attributes of a value, or None if it has none."""
    if value is None or isinstance(value, str | bytes | int | float | Enum):
        return None
    if isinstance(value, Mapping):
        # An index may keep an empty collection or a count of 0 for what was removed.
        empty = (set(), {}, 0) if isinstance(value, Counter | defaultdict) else (set(), {})
        return {key: item for key, item in value.items() if item not in empty}
    if isinstance(value, set | frozenset):
        return dict.fromkeys(value, "(present)")
    if isinstance(value, list | tuple | deque):
        return dict(enumerate(value))
    names = getattr(value, "__dict__", None) or getattr(value, "__slots__", None)
    if names is None:
        return None
    parts = {}
    for name in names:
        part, full_name = getattr(value, name), f"{type(value).__name__}.{name}"
        if full_name in UNORDERED:
            parts[name] = {key: sorted(items) for key, items in part.items()}
        elif full_name not in NOT_COMPARED:
            parts[name] = part
    return parts
