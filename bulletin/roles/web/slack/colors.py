"""Represents the colour of a Slack attachment by an emoji, which the page, the terminal, exports and pushes all show."""

import re
from colorsys import rgb_to_hsv
from typing import Final

from bulletin.core.board.text.indentation import LIST_MARK
from bulletin.roles.web.slack.marks import CELL, FENCED

_NAMED: Final = {
    "good": "🟢", "warning": "🟡", "danger": "🔴",
    "red": "🔴", "orange": "🟠", "yellow": "🟡", "green": "🟢", "blue": "🔵", "purple": "🟣",
}  # fmt: skip

_HEX: Final = re.compile(r"#?([0-9a-f]{6}|[0-9a-f]{3})")

_BY_HUE: Final = ((15, "🔴"), (36, "🟠"), (70, "🟡"), (175, "🟢"), (255, "🔵"), (325, "🟣"), (360, "🔴"))
"""The emoji for the hues up to each angle of the colour wheel."""

_BLOCK_START: Final = re.compile(rf"{FENCED}|{CELL}|> |{LIST_MARK}|\s")
"""Matches the marks that take effect only at the start of a line."""


def with_color(text: str, color: str) -> str:
    """Put the circle that is closest to a colour before a marked text. An invalid colour is ignored."""
    circle = _circle(color.strip().lower())
    if not circle or text.lstrip().startswith(circle):
        return text
    return circle + ("\n" if _BLOCK_START.match(text) else " ") + text


def _circle(color: str) -> str:
    match = _HEX.fullmatch(color)
    if match is None:
        return _NAMED.get(color, "")
    digits = match[1] if len(match[1]) == 6 else "".join(2 * digit for digit in match[1])
    hue, saturation, brightness = rgb_to_hsv(*(byte / 255 for byte in bytes.fromhex(digits)))
    if saturation < 0.15 or brightness < 0.15:
        return "⚫" if brightness < 0.4 else "⚪"
    return next(circle for limit, circle in _BY_HUE if hue * 360 <= limit)
