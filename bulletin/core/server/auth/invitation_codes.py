"""Generates invitation codes, in a form that tells them from those that people choose."""

import re
from base64 import b32encode
from collections.abc import Callable
from typing import Final

_GENERATED: Final = re.compile(r"(?=(?:.*[2-7][a-z]){2})[a-z2-7]{16}")
"""People hardly choose exactly 16 such characters with digits in two places between the letters."""


def new_invitation_code(random_bytes: Callable[[int], bytes]) -> str:
    while not looks_generated(code := b32encode(random_bytes(10)).decode().lower()):
        pass
    return code


def looks_generated(code: str) -> bool:
    return _GENERATED.fullmatch(code) is not None
