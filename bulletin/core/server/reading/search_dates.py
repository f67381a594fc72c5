"""Parses the dates of ``before:`` and ``after:``, and converts them to a period in the user's time zone."""

import re
from calendar import monthrange
from datetime import date, datetime, time, timedelta, timezone, tzinfo
from math import inf
from typing import Final
from zoneinfo import ZoneInfo

from bulletin.core.notifications.quiet_hours import find_zone

_DAYS_AGO: Final = {"today": 0, "hoje": 0, "yesterday": 1, "ontem": 1, "anteontem": 2}
_YEAR_FIRST: Final = re.compile(r"(\d{4})[-/.](\d\d?)[-/.](\d\d?)")
_YEAR_LAST: Final = re.compile(r"(\d\d?)º?[-/.](\d\d?)(?:[-/.](\d{4})|[/.](\d\d))?")
_LEAP_YEAR_GAP_MAX: Final = 8
_HALF_YEAR: Final = timedelta(days=183)
_OFFSET_MINUTES_MAX: Final = 24 * 60 - 1


def user_zone(name: str, offset_minutes: int) -> tzinfo:
    """Return the time zone with an IANA name or, if the name is empty or unknown, a fixed offset."""
    if name and (known := find_zone(name)):
        return ZoneInfo(known)
    return timezone(timedelta(minutes=max(-_OFFSET_MINUTES_MAX, min(offset_minutes, _OFFSET_MINUTES_MAX))))


class DateFilters:
    """Collects the dates of one search.

    Without a year, ``after:`` means the latest such day, and ``before:`` the first one that follows it. A
    lone ``before:`` is in the current year, unless that is more than half a year ahead.
    """

    def __init__(self, now: float, zone: tzinfo) -> None:
        self._zone = zone
        self._today = datetime.fromtimestamp(now, zone).date()
        self._before: list[list[date]] = []
        self._after: list[list[date]] = []

    def add(self, text: str, *, is_before: bool, is_day_first: bool) -> bool:
        """Add a filter, and return whether its date is valid."""
        if days := self._candidates(text, is_day_first=is_day_first):
            (self._before if is_before else self._after).append(days)
        return bool(days)

    def period(self) -> tuple[float, float] | None:
        """Return the half-open range of Unix times that the filters select, or None if there are none."""
        if not (self._before or self._after):
            return None
        limit = min([self._today, *(days[-1] for days in self._before)])
        after = max((_latest(days, limit) for days in self._after), default=None)
        before = min((self._end_day(days, after) for days in self._before), default=None)
        return (
            -inf if after is None else inf if after == date.max else self._start(after + timedelta(days=1)),
            inf if before is None else self._start(before),
        )

    def _end_day(self, days: list[date], after: date | None) -> date:
        if after is not None:
            return next((day for day in days if day >= after), days[-1])
        return _latest(days, min(self._today + _HALF_YEAR, date(self._today.year, 12, 31)))

    def _start(self, day: date) -> float:
        return datetime.combine(day, time.min, self._zone).timestamp()

    def _candidates(self, text: str, *, is_day_first: bool) -> list[date]:
        """Return the days that a text may mean, in order: several without a year, none if it is invalid."""
        if text in _DAYS_AGO:
            return [self._today - timedelta(days=_DAYS_AGO[text])]
        if match := _YEAR_FIRST.fullmatch(text):
            typed_year, month, day = match[1], int(match[2]), int(match[3])
        elif match := _YEAR_LAST.fullmatch(text):
            typed_year, month, day = f"20{match[4]}" if match[4] else match[3], int(match[2]), int(match[1])
            if not is_day_first:
                month, day = sorted((month, day))
                if month < day <= 12:  # in English, 03/04 may be in March or in April
                    return []
        else:
            return []
        recent = range(self._today.year - _LEAP_YEAR_GAP_MAX, self._today.year + 2)
        return [
            date(year, month, day)
            for year in ([int(typed_year)] if typed_year else recent)
            if year and 1 <= month <= 12 and 1 <= day <= monthrange(year, month)[1]
        ]


def _latest(days: list[date], limit: date) -> date:
    return max((day for day in days if day <= limit), default=days[0])
