"""Converts Slack's inline markup: links, mentions, dates, escapes and emoji short codes.

Senders often forget to escape ``<`` and ``>``, so only what has the exact form of a link or a mention is taken for one.  Bold, italics, quotes
and code are written as on the board, and pass through.  Each pattern takes linear time, since anybody can send a megabyte.
"""

import re
from datetime import UTC, datetime
from typing import Final

from bulletin.roles.web.slack.emoji import emoji

_ENTITIES: Final = {"&lt;": "<", "&gt;": ">", "&amp;": "&"}
_ENTITY: Final = re.compile("|".join(_ENTITIES))

_CODE: Final = re.compile(r"(```.+?```|`[^`\n]+`)", re.DOTALL)

_CONTROL_SEQUENCE: Final = re.compile(
    r"""<(?:
        (?P<url>(?:[a-z][a-z\d+.-]*+://|mailto:|tel:|sms:|www\.)[^<>|\n]*+)
      | (?P<mention>[@\#][\w.-]++)
      | !(?P<group>here|channel|everyone|group|subteam\^\w++)
      | !date\^(?P<seconds>\d++)\^[^<>|^]*+(?:\^(?P<date_url>[^<>|]*+))?
    )(?:\|(?P<label>[^<>]*+))?>""",
    re.VERBOSE | re.IGNORECASE,
)

_SHORT_CODES: Final = re.compile(r"://[^\s|>]++|(?<![^\W_]|:)((?::[a-z\d_+-]{1,60}+:){1,50})(?![^\W_])")
"""An address, which is skipped, or a run of short codes.  Times, IPv6 addresses and ``a:b:c`` have none."""

_STRUCK: Final = re.compile(r"(?<!\S)~(?=\S)[^~\n]++(?<=\S)~(?![^\s.,;:!?)])")


def from_mrkdwn(text: str) -> str:
    """Convert a text in Slack's ``mrkdwn``."""
    if not text:
        return ""
    pieces = _CODE.split(text)
    pieces[::2] = (_with_emoji(_STRUCK.sub(r"~\g<0>~", prose)) for prose in pieces[::2])
    return _unescape(_CONTROL_SEQUENCE.sub(_expand, "".join(pieces)))


def from_plain_text(text: str, *, short_codes: bool = True) -> str:
    """Convert a text that has no links or formatting."""
    return _unescape(_with_emoji(text) if short_codes else text)


def _unescape(text: str) -> str:
    """Undo the three escapes that Slack knows."""
    return _ENTITY.sub(lambda found: _ENTITIES[found[0]], text)


def link(label: str, url: str) -> str:
    """A label with its address in full, so that the label cannot pose as another address.  Either may be empty."""
    if not label.strip() or label == url:
        return url
    return f"{label} ({url})" if url else label


def date(seconds: str) -> str:
    """A Unix time in UTC, since the readers' time zones are unknown.  Anything else is returned as it is."""
    try:
        return f"{datetime.fromtimestamp(float(seconds), UTC):%Y-%m-%d %H:%M:%S} UTC"
    except (ValueError, OverflowError, OSError):
        return seconds


def _with_emoji(text: str) -> str:
    def replace(found: re.Match[str]) -> str:
        return "".join(map(emoji, found[1][1:-1].split("::"))) if found[1] else found[0]

    return _SHORT_CODES.sub(replace, text)


def _expand(found: re.Match[str]) -> str:
    label = found["label"] or ""
    if found["url"]:
        return link(label, found["url"])
    if found["seconds"]:
        return link(label or date(found["seconds"]), found["date_url"] or "")
    name = found["mention"] or "@" + found["group"].rpartition("^")[2]
    return name[0] + label.removeprefix(name[0]) if label else name
