"""The time of a weekly post, which is stored as text: ``1 08:00:00 America/Sao_Paulo`` is on Mondays.

It follows the zone's wall clock. A time that summer time skips comes an hour later, in that week only.
"""

from datetime import datetime, time, timedelta

from bulletin.core.notifications.quiet_hours import load_zone


def wall_time_of(due: float, zone: str) -> str:
    """Return the weekly time that includes the instant ``due``."""
    local = datetime.fromtimestamp(due, load_zone(zone))
    return f"{local.isoweekday()} {local:%H:%M:%S} {zone}"


def zone_of(weekly: str) -> str:
    return weekly.rpartition(" ")[2]


def next_time(weekly: str, after: float) -> float:
    """Return the first instant of a weekly time that is later than ``after``."""
    weekday, clock, name = weekly.split(" ")
    zone = load_zone(name)
    today = datetime.fromtimestamp(after, zone).date()
    day = today + timedelta(days=(int(weekday) - today.isoweekday()) % 7)
    this_week, next_week = (
        datetime.combine(each, time.fromisoformat(clock), zone).timestamp()
        for each in (day, day + timedelta(weeks=1))
    )
    return this_week if this_week > after else next_week
