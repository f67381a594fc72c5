"""Recognizes phone numbers in names."""

import re
from typing import Final

_PHONE_NUMBER: Final = re.compile(r"(?<!\w)\+?(?:[\s().\u2010-\u2015-]*\d){8,15}")


def is_phone_number(name: str) -> bool:
    return _PHONE_NUMBER.fullmatch(name) is not None


def has_phone_number(name: str) -> bool:
    return _PHONE_NUMBER.search(name) is not None
