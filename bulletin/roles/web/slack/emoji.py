"""Slack's emoji short codes, such as ``:fire:``."""

import unicodedata
from typing import Final

_ALIASES: Final = {
    "+1": "👍",
    "-1": "👎",
    "100": "💯",
    "arrow_down": "⬇️",
    "arrow_forward": "▶️",
    "arrow_left": "⬅️",
    "arrow_right": "➡️",
    "arrow_up": "⬆️",
    "arrows_counterclockwise": "🔄",
    "bangbang": "‼️",
    "black_circle": "⚫",
    "blush": "😊",
    "book": "📖",
    "boom": "💥",
    "bulb": "💡",
    "clap": "👏",
    "cloud": "☁️",
    "coffee": "☕",
    "computer": "💻",
    "construction": "🚧",
    "cry": "😢",
    "disappointed": "😞",
    "email": "✉️",
    "exclamation": "❗",
    "gear": "⚙️",
    "green_circle": "🟢",
    "grey_exclamation": "❕",
    "grey_question": "❔",
    "grinning": "😀",
    "hammer_and_wrench": "🛠️",
    "heart": "❤️",
    "heavy_check_mark": "✔️",
    "heavy_exclamation_mark": "❗",
    "heavy_multiplication_x": "✖️",
    "hourglass_flowing_sand": "⏳",
    "information_source": "ℹ️",
    "joy": "😂",
    "link": "🔗",
    "loudspeaker": "📢",
    "mag": "🔍",
    "mega": "📣",
    "muscle": "💪",
    "new": "🆕",
    "no_entry_sign": "🚫",
    "ok": "🆗",
    "ok_hand": "👌",
    "point_right": "👉",
    "pray": "🙏",
    "question": "❓",
    "rage": "😡",
    "raised_hands": "🙌",
    "recycle": "♻️",
    "red_circle": "🔴",
    "rotating_light": "🚨",
    "scream": "😱",
    "shield": "🛡️",
    "skull_and_crossbones": "☠️",
    "small_red_triangle": "🔺",
    "small_red_triangle_down": "🔻",
    "smile": "😄",
    "smiley": "😃",
    "sob": "😭",
    "sos": "🆘",
    "star": "⭐",
    "stopwatch": "⏱️",
    "sunny": "☀️",
    "tada": "🎉",
    "thumbsdown": "👎",
    "thumbsup": "👍",
    "unlock": "🔓",
    "warning": "⚠️",
    "wave": "👋",
    "white_check_mark": "✅",
    "white_circle": "⚪",
    "wink": "😉",
    "x": "❌",
    "yellow_circle": "🟡",
    "zap": "⚡",
    "zzz": "💤",
    **{f"skin-tone-{tone}": chr(0x1F3F9 + tone) for tone in range(2, 7)},
}
"""Common short codes that differ from the Unicode name of their emoji."""


def emoji(name: str) -> str:
    """Return the emoji for a short code given without colons. An unknown code is returned as ``:name:``."""
    if name in _ALIASES:
        return _ALIASES[name]
    try:
        character = unicodedata.lookup(name.replace("_", " "))
    except (KeyError, UnicodeEncodeError):
        return f":{name}:"
    # Unicode also names letters and punctuation. Only wide symbols are emoji.
    is_emoji = (
        len(character) == 1
        and unicodedata.category(character) == "So"
        and unicodedata.east_asian_width(character) == "W"
    )
    return character if is_emoji else f":{name}:"
