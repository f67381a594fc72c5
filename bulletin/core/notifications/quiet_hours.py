"""Parses and evaluates quiet hours and quiet days, which are stored as text.

Hours look like ``22:00-07:00 America/Sao_Paulo``. Days look like ``67 Europe/Berlin``, where 1 is Monday.

Both follow the zone's wall clock, so a night is an hour shorter when daylight saving time begins. No command
depends on them, so servers may have different time zone databases.
"""

import re
from collections.abc import Iterable
from datetime import UTC, datetime, tzinfo
from functools import cache, lru_cache
from typing import Final
from zoneinfo import ZoneInfo, ZoneInfoNotFoundError, available_timezones

from bulletin.core.errors import Code, Reason, Refusal

TIME_PATTERN: Final = "([01]?[0-9]|2[0-3]|24(?![:h.](?!00)[0-9]))(?:[:h.]([0-5][0-9])|h)?"
_HOURS: Final = re.compile(rf"{TIME_PATTERN} ?[-\u2013] ?{TIME_PATTERN} (.+)", re.IGNORECASE)
_DAYS: Final = re.compile("([1-7](?:,? ?[1-7]){0,6}) (.+)")
"""Matches at most seven days, so that it stays cheap: a request is parsed before its login is checked."""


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


def normalize_quiet_days(text: object, field: str) -> str:
    """Return the stored form of weekdays and their time zone, or raise `Refusal`."""
    match = _DAYS.fullmatch(" ".join(text.split())) if isinstance(text, str) else None
    if match and (zone := find_zone(match[2])):
        return f"{''.join(day for day in '1234567' if day in match[1])} {zone}"
    raise Refusal(Code.INVALID_FIELD, field, Reason.INVALID_QUIET_DAYS)


@cache
def load_zone(name: str) -> tzinfo:
    try:
        return ZoneInfo(name)
    except ZoneInfoNotFoundError:
        return UTC  # A server with a newer database has accepted the name.


@lru_cache(maxsize=4096)
def covers(stored: str, minute: int) -> bool:
    """Return whether stored quiet hours or days include a minute since the epoch. Hours exclude their end."""
    period, zone = stored.split(" ")
    local = datetime.fromtimestamp(minute * 60, load_zone(zone))
    if period.isdigit():
        return str(local.isoweekday()) in period
    start, end = period.split("-")
    clock = f"{local:%H:%M}"
    return start <= clock < end if start < end else not end <= clock < start


def covers_any(stored: str | None, times: Iterable[float]) -> bool:
    """Return whether quiet hours or days are set, and include any of these seconds since the epoch."""
    return bool(stored and any(covers(stored, int(time // 60)) for time in times))
