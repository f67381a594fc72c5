"""Reads the date on which an enrolment ends, however a spreadsheet has saved it."""

import re
from typing import Final

_NO_DATE: Final = re.compile(r"[-\u2013\u2014]+$|1900\D0?1\D0?1\b|0?1\D0?1\D1900\b")
"""Matches exports' placeholders for a missing end date: a dash, or the first day of 1900."""

_LOCAL_DATE: Final = re.compile(r"(\d\d?)[/.-](\d\d?)[/.-](\d{2,4})")
_YEAR_FIRST_DATE: Final = re.compile(r"(\d{4})[/.-](\d\d?)[/.-](\d\d?)|(\d{4})(\d\d)(\d\d)\b")


def has_passed(date: str, today: str) -> bool | None:
    """Return whether a date is before an ISO date, or None if that is unclear."""
    if _NO_DATE.match(date):
        return False
    verdicts = {each < today for each in _iso_dates(date)}
    return verdicts.pop() if len(verdicts) == 1 else None


def _iso_dates(text: str) -> list[str]:
    """Return each reading of a date. A spreadsheet may save the day or the month first."""
    if match := _YEAR_FIRST_DATE.match(text):
        year, month, day = (int(part) for part in match.groups() if part)
        readings = [(month, day)]
    elif match := _LOCAL_DATE.match(text):
        first, second, year = map(int, match.groups())
        year += 2000 if year < 100 else 0
        readings = [(first, second), (second, first)]
    else:
        return []
    return [f"{year:04}-{month:02}-{day:02}" for month, day in readings if 0 < month <= 12 and 0 < day <= 31]
