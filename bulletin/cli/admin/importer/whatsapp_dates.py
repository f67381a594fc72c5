"""Reads the date and time with which a message of a WhatsApp chat begins. Their form depends on the phone's settings."""

import re
import unicodedata
from collections.abc import Iterable
from datetime import date, datetime, time, timedelta
from enum import StrEnum
from functools import lru_cache
from typing import Final, NamedTuple

from bulletin.core.errors import N_
from bulletin.i18n import UserError

MARKS: Final = "\u200e\u200f\u061c\u202a\u202b\u202c\u2066\u2067\u2068\u2069\ufeff"
"""The invisible direction marks that phones put around dates and names, and the byte order mark."""

_NO_MARKS: Final = dict.fromkeys(map(ord, MARKS))

_DATE: Final = r"(?P<a>\d{1,4})(?:[./-]|\.\s)(?P<b>\d{1,2})(?:[./-]|\.\s)(?P<c>[RH]?\d{1,4})"
_TIME: Final = r"(?P<hour>\d{1,2})(?:[:.]|\sh\s)(?P<minute>\d\d)(?:[:.](?P<second>\d\d))?"
_DATE_FIRST: Final = re.compile(rf"{_DATE}(?P<before>\D{{1,16}}){_TIME}(?P<after>[^\d:]{{0,20}})")
_TIME_FIRST: Final = re.compile(rf"(?P<before>\D{{0,8}}){_TIME}(?P<after>\D{{1,16}}){_DATE}\.?")

_AFTERNOON: Final = re.compile(
    r"^(?:pm|ip|ch|ös|μμ|pp|em|du|odp|م)$|noon|evening|tarde|nachm|mittag|abend|middag|avond|sore|siang|下午|中午|傍晚|午後|오후"
    r"|meiodia|mediod|शाम|दोपहर|अपराह्न|дня|вечера|אחה"
)
_MORNING: Final = re.compile(
    r"^(?:am|ap|sa|öö|πμ|дп|fm|de|dop|ص)$|morning|manh|mañana|madrugada|vorm|morgen|ochtend|pagi|上午|凌晨|清晨|早上|午前|오전"
    r"|सुबह|पूर्वाह्न|утра|לפנה"
)
_NIGHT: Final = re.compile(r"night|noite|noche|nacht|malam|晚上|रात|ночи")

_BUDDHIST_OFFSET: Final = 543
_JAPANESE_ERAS: Final = {"R": 2018, "H": 1988}


class DateOrder(StrEnum):
    """The order of day, month and year."""

    DMY = "dmy"
    MDY = "mdy"
    YMD = "ymd"


class Stamp(NamedTuple):
    """The date and time of a message.

    :param numbers: the parts of the date, in their written order.
    :param layout: what all stamps of one export have in common, unlike those in a pasted conversation.
    :param unknown_words: words beside the time that may or may not mean "afternoon".
    """

    numbers: tuple[str, str, str]
    time: time
    layout: tuple[bool, bool]
    unknown_words: str

    def moment(self, order: DateOrder) -> datetime | None:
        """Return the local time, or None if the date is invalid in this order."""
        day = _date(self.numbers, order)
        return None if day is None else datetime.combine(day, self.time)


def without_marks(text: str) -> str:
    return text if text.isascii() else text.translate(_NO_MARKS)


def parse_stamp(text: str) -> Stamp | None:
    text = unicodedata.normalize("NFKC", without_marks(text)).strip()
    match = _DATE_FIRST.fullmatch(text) or _TIME_FIRST.fullmatch(text)
    if match is None:
        return None
    hour, words = _hour(int(match["hour"]), match["before"] + match["after"])
    try:
        clock = time(hour, int(match["minute"]), int(match["second"] or 0))
    except ValueError:
        return None
    layout = match.re is _DATE_FIRST, match["second"] is None
    return Stamp((match["a"], match["b"], match["c"]), clock, layout, words)


@lru_cache(maxsize=256)
def _hour(hour: int, period: str) -> tuple[int, str]:
    """Return the hour of a 24-hour clock, and the words of ``period`` if their meaning is unknown."""
    words = re.sub(r"[\s,.\u060c-]|\bBE\b", "", period).lower()
    if hour > 12:
        return hour, ""
    if _MORNING.search(words):
        return hour % 12, ""
    if _NIGHT.search(words):
        return (hour + 12 if 5 < hour < 12 else hour % 12), ""
    if _AFTERNOON.search(words):
        return hour % 12 + 12, ""
    return hour, words


@lru_cache(maxsize=256)
def _date(numbers: tuple[str, str, str], order: DateOrder) -> date | None:
    parts = dict(zip(order.value, numbers, strict=True))
    written = parts["y"]
    if written[0] in _JAPANESE_ERAS:
        year = _JAPANESE_ERAS[written[0]] + int(written[1:])
    else:
        year = int(written) + (2000 if len(written) <= 2 else 0)
        year -= _BUDDHIST_OFFSET if year > 2500 else 0
    try:
        return date(year, int(parts["m"]), int(parts["d"])) if 2000 <= year < 2100 else None
    except ValueError:
        return None


def possible_orders(
    stamps: Iterable[tuple[int, Stamp, bool]], today: date, chosen: DateOrder | None
) -> list[DateOrder]:
    """Return the orders of day and month that fit a whole chat best. Several mean that it is ambiguous.

    All dates must be valid. Then dates in the future count against an order, and then steps back in time.

    :param stamps: the line number and stamp of each entry, and whether it has an author. Notices are often out of order.
    :param chosen: the only order to try, or None.
    :raises UserError: no order fits, or mornings can't be told from afternoons.
    """
    orders = [chosen] if chosen else list(DateOrder)
    future, steps_back = dict.fromkeys(orders, False), dict.fromkeys(orders, 0)
    previous: dict[DateOrder, date] = {}
    last_seen, has_different_days, unknown_words, latest_hour = None, False, set(), 0
    for line, stamp, has_author in stamps:
        unknown_words.add(stamp.unknown_words)
        latest_hour = max(latest_hour, stamp.time.hour)
        if (stamp.numbers, has_author) == last_seen:
            continue
        last_seen = stamp.numbers, has_author
        days = {order: day for order in orders if (day := _date(stamp.numbers, order))}
        if not days:
            template = N_(
                "The date {date} in line {line} is not valid in the order {orders}. Correct it, or choose "
                "another order with --date-order."
            )
            raise UserError(template, date="/".join(stamp.numbers), line=line, orders=", ".join(orders))
        orders = list(days)
        has_different_days |= days.get(DateOrder.DMY) != days.get(DateOrder.MDY)
        for order, day in days.items():
            future[order] |= day > today + timedelta(days=1)
            steps_back[order] += has_author and day < previous.get(order, day)
        previous |= days if has_author else {}
    if len(unknown_words - {""}) > 1 and latest_hour <= 12:
        template = N_(
            "Cannot tell which of these words mean morning and afternoon: {words}. Set the phone to the "
            "24-hour clock, and export the chat again."
        )
        raise UserError(template, words=", ".join(sorted(unknown_words - {""})[:8]))
    # Few phones put a year of two digits first, so that order loses a tie.
    scores = {order: (future[order], steps_back[order], order is DateOrder.YMD) for order in orders}
    best = [order for order in orders if scores[order] == min(scores.values())]
    return best if has_different_days else best[:1]
