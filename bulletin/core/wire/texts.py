"""Normalises line breaks in clients' texts, and locates invalid characters for error messages."""

import re
from collections.abc import Mapping
from datetime import UTC, datetime
from typing import Any, Final

import attrs

from bulletin.core.board.validation import CONTROL, CONTROL_IN_TEXT
from bulletin.core.errors import Character, Reason, Refusal

MULTILINE_FIELDS: Final = ("message", "content", "texto", "text")
"""The fields whose text may have several lines."""

_UNSTORED_BREAK: Final = re.compile("[\v\f\x85]")
"""Matches vertical tab, form feed and NEL. All other line breaks are stored unchanged, for compatibility."""

_BREAKS: Final = re.compile("[\r\n\v\f\x85]+")
_ANY_BREAK: Final = re.compile("\r\n|[\r\n\v\f\x85\u2028\u2029]")


def with_line_feeds(text: str) -> str:
    """Replace the line breaks that the board does not store with line feeds."""
    return _UNSTORED_BREAK.sub("\n", text)


def in_one_line(text: str) -> str:
    """Replace line breaks with spaces, for a single-line value such as a topic."""
    return _BREAKS.sub(" ", text).strip() if _BREAKS.search(text) else text


def located(refusal: Refusal, fields: Mapping[str, Any]) -> Refusal:
    """Return the refusal with the invalid character and its position added, if it is about one."""
    text = fields.get(refusal.field or "")
    if refusal.reason not in (Reason.CONTROL_CHARACTER, Reason.NOT_UNICODE) or not isinstance(text, str):
        return refusal
    match = (
        CONTROL_IN_TEXT.search(with_line_feeds(text))
        if refusal.field in MULTILINE_FIELDS
        else CONTROL.search(text)
    )
    if match is None:
        return refusal
    *before, line = _ANY_BREAK.split(text[: match.start()])
    return attrs.evolve(refusal, character=Character(ord(match[0]), len(before) + 1, len(line) + 1))


_EPOCH: Final = datetime(1970, 1, 1, tzinfo=UTC)

_SECONDS_MIN: Final = -62_135_596_800.0
"""The start of year 1. Lower numbers are not valid timestamps."""

_SECONDS_END: Final = 253_402_300_800.0
"""The end of year 9999. This and higher numbers are not valid timestamps."""

_SECONDS_MAX: Final = 1e11
"""The largest timestamp that is read as seconds. Higher numbers are read as milliseconds."""

_ISO_CHARACTERS_MAX: Final = 64


def seconds_of(value: object) -> float | None:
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


def understand(*values: object) -> tuple[float | None, int | float | str | None]:
    """Parse the first of the values that is a valid timestamp.

    :returns: the seconds since the epoch, and the original value unless it already was a float of seconds.
        Both are None if no value is valid.
    """
    for value in values:
        if value is None:
            continue
        if type(value) is float and 0.0 <= value <= _SECONDS_MAX:
            return value, None
        seconds = seconds_of(value)
        if seconds is not None and isinstance(value, int | float | str):
            return seconds, None if isinstance(value, float) and value == seconds else value
    return None, None
