"""Parses the timestamps that clients send: seconds, milliseconds or ISO 8601."""

from datetime import UTC, datetime
from typing import Final

_EPOCH: Final = datetime(1970, 1, 1, tzinfo=UTC)

_SECONDS_MIN: Final = -62_135_596_800.0
"""The start of year 1. Lower numbers are not valid timestamps."""

_SECONDS_END: Final = 253_402_300_800.0
"""The end of year 9999. This and higher numbers are not valid timestamps."""

_SECONDS_MAX: Final = 1e11
"""The largest timestamp that is read as seconds. Higher numbers are read as milliseconds."""

_ISO_CHARACTERS_MAX: Final = 64


def parse_timestamp(value: object) -> float | None:
    """Convert seconds, milliseconds or an ISO 8601 string (UTC by default) to seconds since the epoch.

    :returns: None for any other value, and for a time outside the years 1 to 9999.
    """
    if isinstance(value, str):
        return _parse_iso(value)
    if type(value) is not float and type(value) is not int:
        return None
    if _SECONDS_MIN <= value <= _SECONDS_MAX:
        return float(value)
    if _SECONDS_MAX < value < _SECONDS_END * 1000:
        return _within_calendar(value / 1000)
    return None


def _within_calendar(seconds: float) -> float | None:
    """Return ``seconds``, or None if a time zone or rounding has moved it outside the years 1 to 9999."""
    return seconds if _SECONDS_MIN <= seconds < _SECONDS_END else None


def _parse_iso(text: str) -> float | None:
    if len(text) > _ISO_CHARACTERS_MAX or not (text.isascii() and text.isprintable()):
        return None
    try:
        moment = datetime.fromisoformat(text)
    except ValueError:
        return None
    if moment.tzinfo is None:
        moment = moment.replace(tzinfo=UTC)
    return _within_calendar((moment - _EPOCH).total_seconds())


def parse_first_timestamp(*values: object) -> tuple[float | None, int | float | str | None]:
    """Find the first valid timestamp among ``values``, and return the pair ``(seconds, original)``.

    ``seconds`` counts from the epoch. ``original`` is the value as it was given, or None if that was already
    a float of seconds. If no value is valid, the result is ``(None, None)``.
    """
    for value in values:
        if value is None:
            continue
        if type(value) is float and 0.0 <= value <= _SECONDS_MAX:
            return value, None
        seconds = parse_timestamp(value)
        if seconds is not None and isinstance(value, int | float | str):
            return seconds, None if isinstance(value, float) and value == seconds else value
    return None, None
