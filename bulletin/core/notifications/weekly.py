"""The time of a weekly post, which is stored as text: ``1,3 08:00:00 America/Sao_Paulo``.

The days are those of the zone, from 1 for Monday to 7 for Sunday. They need their commas, since level 26
would read ``12345`` as one day. The time follows the zone's wall clock. If the start of summer time skips
that time, the post comes an hour later, on that day only.
"""

from collections.abc import Iterable
from datetime import datetime, time, timedelta

from bulletin.core.notifications.quiet_hours import load_zone


def wall_time_of(due: float, zone: str, weekdays: Iterable[int] = ()) -> str:
    """Return the weekly time that repeats the time of day of ``due`` on ``weekdays``, or else on its own day."""
    local = datetime.fromtimestamp(due, load_zone(zone))
    days = sorted(set(weekdays)) or [local.isoweekday()]
    return f"{','.join(map(str, days))} {local:%H:%M:%S} {zone}"


def zone_of(weekly: str) -> str:
    return weekly.rpartition(" ")[2]


def weekdays_of(weekly: str) -> tuple[int, ...]:
    return tuple(map(int, weekly.partition(" ")[0].split(","))) if weekly else ()


def first_time(due: float, zone: str, weekdays: tuple[int, ...]) -> float:
    """Return when a weekly post is first sent.

    That is ``due``, unless ``weekdays`` are given and it is on none of them. Then it is the same time of day
    on the next of those days.
    """
    if not weekdays or datetime.fromtimestamp(due, load_zone(zone)).isoweekday() in weekdays:
        return due
    return next_time(wall_time_of(due, zone, weekdays), due)


def next_time(weekly: str, after: float) -> float:
    """Return the first instant of a weekly time that is later than ``after``."""
    _, clock, name = weekly.split(" ")
    zone, weekdays = load_zone(name), weekdays_of(weekly)
    today = datetime.fromtimestamp(after, zone).date()
    # Begin with yesterday, because the start of summer time can move yesterday's time past midnight.
    days = (today + timedelta(days=offset) for offset in range(-1, 8))
    times = (
        datetime.combine(day, time.fromisoformat(clock), zone).timestamp()
        for day in days
        if day.isoweekday() in weekdays
    )
    return next(each for each in times if each > after)
