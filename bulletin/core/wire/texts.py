"""Understands what clients write in many forms: line breaks, characters that the board refuses, and times."""

import re
from collections.abc import Mapping
from datetime import UTC, datetime
from typing import Any, Final

import attrs

from bulletin.core.board.validation import CONTROL, CONTROL_IN_TEXT
from bulletin.core.errors import Character, Reason, Refusal

MESSAGES: Final = ("message", "content", "texto", "text")
"""Fields whose text may have several lines."""

_FOREIGN_BREAK: Final = re.compile("[\v\f\x85]")
"""Rare line breaks, of presentations, printers and mainframes.  Others are stored as they come, as the board always did."""

_BREAKS: Final = re.compile("[\r\n\v\f\x85]+")
_ANY_BREAK: Final = re.compile("\r\n|[\r\n\v\f\x85\u2028\u2029]")


def with_line_feeds(text: str) -> str:
    """A text with line feeds in place of the line breaks that the board does not store."""
    return _FOREIGN_BREAK.sub("\n", text)


def in_one_line(text: str) -> str:
    """A text for a place that has one line, such as a topic."""
    return _BREAKS.sub(" ", text).strip() if _BREAKS.search(text) else text


def located(refusal: Refusal, fields: Mapping[str, Any]) -> Refusal:
    """Add the character that is refused, and its position, to a refusal."""
    text = fields.get(refusal.field or "")
    if refusal.reason not in (Reason.CONTROL_CHARACTER, Reason.NOT_UNICODE) or not isinstance(text, str):
        return refusal
    found = (
        CONTROL_IN_TEXT.search(with_line_feeds(text)) if refusal.field in MESSAGES else CONTROL.search(text)
    )
    if found is None:
        return refusal
    *before, line = _ANY_BREAK.split(text[: found.start()])
    return attrs.evolve(refusal, character=Character(ord(found[0]), len(before) + 1, len(line) + 1))


_EPOCH: Final = datetime(1970, 1, 1, tzinfo=UTC)

_SECONDS_MIN: Final = -62_135_596_800.0
"""The beginning of year 1: lower numbers are not understood as a time."""

_SECONDS_END: Final = 253_402_300_800.0
"""The end of year 9999: numbers from it on are not understood as a time."""

_SECONDS_MAX: Final = 1e11
"""Higher numbers are milliseconds."""

_ISO_CHARACTERS_MAX: Final = 64


def seconds_of(value: object) -> float | None:
    """Seconds since the epoch: from a number of seconds, of milliseconds, or an ISO-8601 string (no zone: UTC).

    :returns: None for anything else, and for a time outside of the years 1 to 9999.
    """
    if isinstance(value, str):
        return _seconds_of_text(value)
    if type(value) is not float and type(value) is not int:
        return None
    if _SECONDS_MIN <= value <= _SECONDS_MAX:
        return float(value)
    if _SECONDS_MAX < value < _SECONDS_END * 1000:
        return _of_a_year(value / 1000)
    return None


def _of_a_year(seconds: float) -> float | None:
    """The same time, or None if a zone or a rounding has moved it out of the years 1 to 9999."""
    return seconds if _SECONDS_MIN <= seconds < _SECONDS_END else None


def _seconds_of_text(text: str) -> float | None:
    if len(text) > _ISO_CHARACTERS_MAX or not (text.isascii() and text.isprintable()):
        return None
    try:
        moment = datetime.fromisoformat(text)
    except ValueError:
        return None
    if moment.tzinfo is None:
        moment = moment.replace(tzinfo=UTC)
    return _of_a_year((moment - _EPOCH).total_seconds())


def understand(*values: object) -> tuple[float | None, int | float | str | None]:
    """The first of several fields that holds a time.

    :returns: the time in seconds since the epoch, and the original value if that was not a float of seconds already;
        None and None if no field holds a time.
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
