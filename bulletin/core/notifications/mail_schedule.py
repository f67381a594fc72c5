"""Parses and evaluates the times of the summaries. They follow their zone's wall clock, like quiet hours."""

import re
from datetime import datetime, time, timedelta
from functools import lru_cache
from math import inf
from typing import Final

from bulletin.core.notifications.quiet_hours import TIME_PATTERN, load_zone

TIMES_MAX: Final = 24


def normalize_times(text: str) -> str | None:
    """Return typed times, such as ``18h, 7:00``, in their stored form ``07:00,18:00``; or None if invalid."""
    times = set()
    for word in text.lower().replace(",", " ").replace(";", " ").split():
        if (match := re.fullmatch(TIME_PATTERN, word)) is None:
            return None
        times.add(f"{int(match[1]) % 24:02}:{match[2] or '00'}")
    return ",".join(sorted(times)) if 0 < len(times) <= TIMES_MAX else None


@lru_cache(maxsize=4)  # The leader asks at every tick.
def next_time(times: str, zone: str, after: float) -> float:
    """Return the first scheduled time after a given one, in seconds since the epoch; or infinity."""
    if not times:
        return inf
    start = datetime.fromtimestamp(after, load_zone(zone))
    scheduled = (
        datetime.combine(start + timedelta(days), time.fromisoformat(each), start.tzinfo).timestamp()
        for days in (0, 1)
        for each in times.split(",")
    )
    return min((each for each in scheduled if each > after), default=inf)
