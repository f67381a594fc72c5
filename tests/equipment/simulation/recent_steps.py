"""Keeps the most recent steps of a run, and formats them only if the run fails."""

from collections import deque
from typing import Final

import attrs

STEPS_KEPT: Final = 40

_BYTES_SHOWN: Final = 4
_ITEMS_SHOWN: Final = 3


class Steps:
    """The last :data:`STEPS_KEPT` steps of a run."""

    def __init__(self) -> None:
        self._steps: Final[deque[tuple[float, str, tuple[object, ...]]]] = deque(maxlen=STEPS_KEPT)

    def add(self, seconds: float, what: str, *details: object) -> None:
        """Record a step.

        :param seconds: the simulated time of the step.
        :param what: a short label.
        :param details: values that :func:`format_value` formats.
        """
        self._steps.append((seconds, what, details))

    def format_lines(self) -> list[str]:
        """Return one line per step."""
        return [
            f"{seconds:9.4f} s  {what} {' '.join(map(format_value, details))}"
            for seconds, what, details in self._steps
        ]


def format_value(value: object) -> str:
    """Format a value for a report, shortening long bytes and lists and omitting empty fields."""
    if isinstance(value, bytes):
        return value.hex() if len(value) <= _BYTES_SHOWN else f"{value[:_BYTES_SHOWN].hex()}…"
    if isinstance(value, tuple | list | frozenset):
        shown = [format_value(item) for item in list(value)[:_ITEMS_SHOWN]]
        more = len(value) - len(shown)
        return f"[{', '.join(shown)}{f', and {more} more' if more else ''}]"
    cls = type(value)
    if attrs.has(cls):
        fields = ((field.name, getattr(value, field.name)) for field in attrs.fields(cls))
        parts = (
            f"{name} {format_value(part)}" for name, part in fields if part not in (None, (), b"", False)
        )
        return f"{cls.__name__}({', '.join(parts)})"
    return str(value)
