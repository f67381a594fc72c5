"""Emoji short codes, such as ``:fire:``, from the page's emoji table."""

import json
import re
from functools import cache
from importlib.resources import files
from typing import Final

from bulletin.core.board.text.indentation import is_preformatted

_CODES_OR_LITERAL: Final = re.compile(
    r"(`{3,9}).*?(?:\1|\Z)|`[^`\n]*`|[\w)\]]\[[^\[\]\n]*|://\S+"
    r"|(?<![^\W_]|[:/])(?P<codes>(?::[a-z\d_+-]{1,60}:){1,50})(?![^\W_])",
    re.DOTALL,
)
"""Matches consecutive short codes; or code, a slice or a URL, in which there are none."""


@cache
def short_codes() -> dict[str, str]:
    """Return the emoji of each short code, which is given without colons."""
    rows = json.loads(files("bulletin").joinpath("roles/web/page/widgets/emoji/table.json").read_bytes())
    tones = {f"skin-tone-{number}": tone for number, tone in enumerate("🏻🏼🏽🏾🏿", 2)}
    return {code: emoji for emoji, *_, codes in rows for code in codes.split()} | tones


def expand_short_codes(text: str) -> str:
    """Replace the known short codes in a text that a person has typed. Code and formulas stay unchanged."""
    if text.count(":") < 2:
        return text
    from bulletin.core.formatting.formulas import mask_formulas  # noqa: PLC0415 - its patterns compile slowly

    masked = mask_formulas(text)

    def expand(match: re.Match[str]) -> str:
        names = match[0][1:-1].split("::") if match["codes"] and masked[match.start()] == ":" else ()
        return "".join(short_codes().get(name, f":{name}:") for name in names) or match[0]

    is_code = any(map(is_preformatted, text.split("```")[::2]))
    return text if is_code else _CODES_OR_LITERAL.sub(expand, text)
