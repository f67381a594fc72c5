"""Parses and evaluates quiet hours, which are stored as text: ``22:00-07:00 America/Sao_Paulo``.

They follow the zone's wall clock, so a night is an hour shorter when daylight saving time begins. No command
depends on them, so servers may have different time zone databases.
"""

import re
from datetime import UTC, datetime, tzinfo
from functools import cache, lru_cache
from typing import Final
from zoneinfo import ZoneInfo, ZoneInfoNotFoundError, available_timezones

from bulletin.core.errors import Code, Reason, Refusal

TIME_PATTERN: Final = "([01]?[0-9]|2[0-3]|24(?![:h.](?!00)[0-9]))(?:[:h.]([0-5][0-9])|h)?"
_HOURS: Final = re.compile(rf"{TIME_PATTERN} ?[-\u2013] ?{TIME_PATTERN} (.+)", re.IGNORECASE)


@cache
def _zone_names() -> dict[str, str]:
    return {name.lower(): name for name in available_timezones() - {"localtime"}}


def find_zone(text: str) -> str | None:
    """Return the IANA name of a time zone that is typed in any case, or None."""
    return _zone_names().get(text.strip().replace(" ", "_").lower())


def normalize_quiet_hours(text: object, field: str) -> str:
    """Return the stored form of an interval and its time zone, or raise `Refusal`."""
    if isinstance(text, str) and (match := _HOURS.fullmatch(" ".join(text.split()))):
        start, end = (f"{int(match[group]) % 24:02}:{match[group + 1] or '00'}" for group in (1, 3))
        if start != end and (zone := find_zone(match[5])):
            return f"{start}-{end} {zone}"
    raise Refusal(Code.INVALID_FIELD, field, Reason.INVALID_QUIET_HOURS)


@cache
def load_zone(name: str) -> tzinfo:
    try:
        return ZoneInfo(name)
    except ZoneInfoNotFoundError:
        return UTC  # A server with a newer database has accepted the name.


@lru_cache(maxsize=4096)
def covers(hours: str, minute: int) -> bool:
    """Return whether stored quiet hours include a minute since the epoch. They exclude their end."""
    interval, zone = hours.split(" ")
    start, end = interval.split("-")
    local = f"{datetime.fromtimestamp(minute * 60, load_zone(zone)):%H:%M}"
    return start <= local < end if start < end else not end <= local < start
