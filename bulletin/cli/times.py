"""Reads the time of a scheduled post or a reminder, and describes it."""

import re
from datetime import UTC, date, datetime, time, timedelta, tzinfo
from typing import Final

from bulletin.cli.moderation import parse_duration
from bulletin.cli.output import CommandContext, Printer
from bulletin.core.errors import N_
from bulletin.i18n import WEEKDAYS
from bulletin.runtime.errors import UsageError
from bulletin.transport.endpoints import quote_input

_DURATION: Final = re.compile("[0-9]+[a-z]+", re.IGNORECASE)
_TIME_OF_DAY: Final = re.compile("[0-9]{1,2}:[0-9]{2}")
_DATE_AND_TIME: Final = re.compile("[0-9-]+[Tt ][0-9].*")
"""A date alone would mean midnight, which nobody expects."""


def read_time(host: CommandContext, text: str) -> float:
    """Return the seconds since the epoch that a user means. The board refuses a time that is past.

    :raises UsageError: the text is no time, or the clocks skip it.
    """
    text, now, zone = text.strip(), host.now().wall, host.show.zone
    if _DURATION.fullmatch(text):
        return float(round(now) + parse_duration(text))
    try:
        moment = _parse(text, datetime.fromtimestamp(now, zone).replace(tzinfo=None))
        seconds = moment.replace(tzinfo=moment.tzinfo or zone).timestamp()
        is_skipped = moment.tzinfo is None and _wall_clock(seconds, zone) != moment
    except ValueError, OverflowError, OSError:
        message = N_("{given} is not a time. Type one such as 2h, 08:00 or {example}")
        example = f"{date.fromtimestamp(now) + timedelta(days=1)}T08:00"  # noqa: DTZ012 - only an example
        raise UsageError(message, given=quote_input(text), example=example) from None
    if is_skipped:
        message = N_("the clocks skip {given} when summer time begins. Choose another time")
        raise UsageError(message, given=quote_input(text))
    return seconds


def _parse(text: str, now: datetime) -> datetime:
    if _TIME_OF_DAY.fullmatch(text):
        today = datetime.combine(now.date(), time.fromisoformat(text.zfill(5)))
        return today if today > now else today + timedelta(days=1)
    if not _DATE_AND_TIME.fullmatch(text):
        raise ValueError(text)
    return datetime.fromisoformat(text.upper())


def _wall_clock(seconds: float, zone: tzinfo | None) -> datetime:
    return datetime.fromtimestamp(seconds, zone).replace(tzinfo=None)


def describe_time(show: Printer, seconds: float, weekly_zone: str = "") -> str:
    """Return a time with its weekday and offset, which show a slip in the date or the zone."""
    local = datetime.fromtimestamp(seconds, UTC).astimezone(show.zone)
    text = f"{show.translate(WEEKDAYS[local.weekday()])} {local.isoformat(' ', 'seconds')}"
    if not weekly_zone:
        return text
    return show.translate(N_("{time}, then every week ({zone})"), time=text, zone=weekly_zone)
