"""Reads the time of a scheduled post or a reminder, and describes it."""

import re
from collections.abc import Iterable, Sequence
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
_HOURS_ON_DIAL: Final = 12
_HALF_DAY: Final = r"(?:[ap]m|[AP]M|Pm|[apAP]\.\s?[mM]\.?)"
"""Matches the spellings of ``am`` and ``pm``, except ``Am``, which may begin a text such as "Am I late?"."""
_TWELVE_HOURS: Final = re.compile(rf"(.*?)(?<![0-9:-])([0-9]{{1,2}})(:[0-9]{{2}})?\s*({_HALF_DAY})")
_TIME_IN_PIECES: Final = re.compile(
    rf"(?:[0-9]{{4}}-[0-9-]+\s+(?=[0-9]))?(?:\S*[0-9]\s+{_HALF_DAY}(?=[,:]?(?:\s|$))|\S+)"
)
_COMPLETE_TIME: Final = re.compile(r".*:[0-9]{2}(?:[Zz]|[+-][0-9:]+)")
_MORE_TIME: Final = re.compile(
    r"(?:[0-9]+\s?(?:[smhd]|min|minut[eo]s?|hours?|horas?)|[0-9]{1,2}:[0-9]{2}|[0-9]{4}-[0-9-]+|[+-][0-9:]{2,5}"
    r"|[ap]\.\s?m|(?-i:[ap]m|[AP]M|UTC|GMT|BRT|BST|[CEW]ES?T|[ECMP][SD]?T)"
    r"|(?:in\sthe|at|d[ae]|(?:de|por)\sla)\s(?:morning|afternoon|evening|night|manhã|mañana|tarde|noite|noche))\b",
    re.IGNORECASE,
)
"""Matches words at the start of a text that may still be part of the time, in the chat's languages."""
_DAY: Final = re.compile(
    r"(?:(?:on|next|every|this|de|n[ao]|el|tod[ao]|cada|próxim[ao])\s)*"
    r"(?:tonight|tomorrow|amanhã|mañana|(?:mon|tues|wednes|thurs|fri|satur|sun)days?"
    r"|segunda|terça|quarta|quinta|sexta|sábado|domingo|lunes|martes|miércoles|jueves|viernes)\b",
    re.IGNORECASE,
)
"""Words that may say which day a time of day means."""


def split_time(host: CommandContext, at: str, text: str) -> tuple[str, str]:
    """Return the time and the text, after moving words such as ``pm`` from the text's start to the time.

    :raises UsageError: the text begins with words that may be part of the time, but `read_time` doesn't
        understand them.
    """
    line = f"{at} {text}".strip()
    if " " not in at and (whole := _TIME_IN_PIECES.match(line)) and whole[0] != at:
        at, text = whole[0], line[whole.end() :].lstrip(",:").lstrip()
    lacks_day = not (_DURATION.fullmatch(_in_24_hours(at)) or _DATE_AND_TIME.fullmatch(at))
    more = _MORE_TIME.match(text) or (_DAY.match(text) if lacks_day else None)
    if more and not _COMPLETE_TIME.fullmatch(at):
        understood = datetime.fromtimestamp(read_time(host, at), UTC).astimezone(host.show.zone)
        message = N_(
            "{words} could be part of the time, so nothing was scheduled. Type the whole time in this form: "
            "{example}"
        )
        example = understood.isoformat(timespec="minutes")
        raise UsageError(message, words=quote_input(more[0]), example=example)
    return at, text


def _in_24_hours(text: str) -> str:
    """Rewrite a time with ``am`` or ``pm``, and return any other text as it is."""
    match = _TWELVE_HOURS.fullmatch(text)
    if match is None or not 1 <= int(match[2]) <= _HOURS_ON_DIAL:
        return text
    hour = int(match[2]) % _HOURS_ON_DIAL + (_HOURS_ON_DIAL if match[4][0] in "pP" else 0)
    return f"{match[1]}{hour:02}{match[3] or ':00'}"


def read_time(host: CommandContext, text: str) -> float:
    """Return the seconds since the epoch that a user means. The board refuses a time that is past.

    :raises UsageError: the text is no time, or the clocks skip it.
    """
    text, now, zone = _in_24_hours(text.strip()), host.now().wall, host.show.zone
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


def name_weekdays(show: Printer, weekdays: Iterable[int]) -> str:
    """Return the names of days, of which 1 is Monday."""
    return ", ".join(show.translate(WEEKDAYS[day - 1]) for day in weekdays)


def describe_time(show: Printer, seconds: float, weekly_zone: str = "", weekdays: Sequence[int] = ()) -> str:
    """Return a time with its weekday and offset, which show a slip in the date or the zone."""
    local = datetime.fromtimestamp(seconds, UTC).astimezone(show.zone)
    text = f"{show.translate(WEEKDAYS[local.weekday()])} {local.isoformat(' ', 'seconds')}"
    if not weekly_zone:
        return text
    if len(weekdays) > 1:
        days = name_weekdays(show, weekdays)
        return show.translate(
            N_("{time}, then every {days} ({zone})"), time=text, days=days, zone=weekly_zone
        )
    return show.translate(N_("{time}, then every week ({zone})"), time=text, zone=weekly_zone)
