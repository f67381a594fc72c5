"""Converts Slack's inline markup to marked text: links, mentions, code, dates, escapes and emoji.

Senders often forget to escape ``<`` and ``>``, so only well-formed links and mentions are converted. Bold
and italics have the same syntax on the board, and pass through unchanged. Every pattern runs in
linear time, since anyone can send a megabyte.
"""

import re
from collections.abc import Iterable
from datetime import UTC, datetime
from typing import Final

from bulletin.core.board.text.mentions import UNSPACED
from bulletin.core.formatting.links import url_starts, with_scheme
from bulletin.core.formatting.tables import split_markdown_tables
from bulletin.roles.web.slack.emoji import emoji
from bulletin.roles.web.slack.marks import (
    CODE,
    END,
    FENCED,
    MENTION,
    URL,
    comparable,
    inline_code,
    labelled,
    literal,
    mark,
    quiet,
    quoted,
)

_ENTITIES: Final = {"&lt;": "<", "&gt;": ">", "&amp;": "&"}
_ENTITY: Final = re.compile("|".join(_ENTITIES))

_CODE: Final = re.compile(
    rf"(```.+?```|`(?<!(?!{UNSPACED.pattern})[^\W_]`)(?<!``)(?![^`\s][^`\n]*+(?<=\s)`\w)[^`\n]+`)", re.DOTALL
)
"""Matches a code block or inline code. Two backticks in a row are not code, nor is Ruby's "`a' for `b'"."""

_MARKDOWN_CODE: Final = re.compile(
    r"(?P<fence>`{3,9})(?P<block>.+?)(?P=fence)|(?<![a-zA-Z0-9`])`(?P<inline>(?!\s)[^`\n]++)(?<!\s)`",
    re.DOTALL,
)
_MARKDOWN_CODE_OR_ESCAPE: Final = re.compile(
    rf"{_MARKDOWN_CODE.pattern}|\\(?P<escaped>[!-/:-@\[-`{{-~])", _MARKDOWN_CODE.flags
)
_ESCAPED_BLOCK_MARK: Final = re.compile(r"(?:\A|\n) *(?:\\[-+*#>]|\d{1,9}\\[.)])\Z")

_CONTROL_SEQUENCE: Final = re.compile(
    r"""<(?:
        (?P<url>(?:[a-z][a-z\d+.-]*+://|mailto:|tel:|sms:|www\.)[^<>|\n]*+)
      | (?P<bare_url>(?<!\w<)(?>[a-z\d-]++\.)++[a-z]{2,}+(?::\d++)?(?:[/?\#][^<>|\s]*+|(?=\|)))
      | (?P<mention>[@\#][\w.-]++)
      | !(?P<audience>here|channel|everyone|group)
      | !subteam\^(?P<group>[\w.-]++)
      | !date\^(?P<seconds>\d++)\^(?P<date_format>[^<>|^]*+)(?:\^(?P<date_url>[^<>|]*+))?
    )(?:\|(?P<label>[^<>]*+))?>""",
    re.VERBOSE | re.IGNORECASE,
)

_CODE_OR_CONTROL_SEQUENCE: Final = re.compile(
    f"(?P<code>{_CODE.pattern})|{_CONTROL_SEQUENCE.pattern}", _CODE.flags | _CONTROL_SEQUENCE.flags
)
"""Matches whichever begins first, since code can contain a link, and a link's label can contain code."""

_ADDED_SCHEME: Final = re.compile(r"\A(?:https?://|mailto:)")
_NEEDLESS_URL: Final = re.compile(r"http://[^/:?#]++/?|(?:mailto:|https?://www\.).*")
"""Matches what Slack makes of a word with a dot, and addresses that work without their scheme."""

_FENCE_BEFORE_WORD: Final = re.compile(r"\A```(?=[\w+#.-]++ *+[\r\n])")

_SHORT_CODES: Final = re.compile(r"://[^\s|>]++|(?<![^\W_]|:)((?::[a-z\d_+-]{1,60}+:){1,50})(?![^\W_])")
"""Matches consecutive emoji short codes. It also matches URLs, so that codes inside them are left alone.

Times, IPv6 addresses and ``a:b:c`` do not match.
"""

_LONG_QUOTE: Final = re.compile(r"^(?:&gt;){3} ?\n?(.+)", re.MULTILINE | re.DOTALL)
"""Matches ``>>>``, which quotes the rest of a message."""

_TIGHT_QUOTE: Final = re.compile(r"^(?:>|&gt;)(?!>|&gt;)(?=\S)", re.MULTILINE)
"""Matches a quote mark without the space that the board needs."""

_DATE_TOKEN: Final = re.compile(r"\{(?:(time(?:_secs)?)|\w++)\}")

_STRIKETHROUGH: Final = re.compile(r"(?<!\S)([*_(]*+)(~(?=\S)[^~\n]++(?<=\S)~)(?![^\s*_.,;:!?)])")


def from_mrkdwn(text: str) -> str:
    """Convert text in Slack's ``mrkdwn`` format."""
    marked = _STRIKETHROUGH.sub(r"\1~\2~", _CODE_OR_CONTROL_SEQUENCE.sub(_convert, text))
    marked = _LONG_QUOTE.sub(lambda match: quoted(match[1]), _with_emoji(marked))
    return _unescape(_TIGHT_QUOTE.sub("> ", marked))


def from_unformatted(text: str) -> str:
    """Convert the text of a message with ``mrkdwn: false``, which still has links and mentions."""
    return from_plain_text(_CONTROL_SEQUENCE.sub(_expand, text))


def from_markdown(text: str) -> str:
    """Convert the code and the escapes in Markdown. The board understands the rest as it is."""
    has_table = len(split_markdown_tables(text)) > 1

    def convert(match: re.Match[str]) -> str:
        sign = match["escaped"]
        if sign is None:
            return _markdown_code(match)
        if sign == "|" and has_table:
            return match[0]
        if _ESCAPED_BLOCK_MARK.search(text, max(0, match.start() - 20), match.end()):
            return "\u2060" + literal(sign)
        return quiet(literal(sign))

    return _MARKDOWN_CODE_OR_ESCAPE.sub(convert, text)


def with_code(text: str) -> str:
    """Mark the code in a plain body, in which a backslash escapes nothing."""
    return _MARKDOWN_CODE.sub(_markdown_code, text)


def _markdown_code(code: re.Match[str]) -> str:
    return mark(FENCED, code["block"]) if code["fence"] else mark(CODE, code["inline"])


def without_language_labels(text: str) -> str:
    """Move a word that follows an opening fence to its own line. Slack and WhatsApp show it as code."""
    return _CODE.sub(lambda code: _FENCE_BEFORE_WORD.sub("```\n", code[0]), text)


def with_targets(code: str, links: Iterable[tuple[str, str]]) -> str:
    """Append the URLs of the links in marked code, except those that Slack has derived from the code itself.

    :param links: the label and the URL of each link.
    """
    return code + "".join(
        f" ({mark(URL, url)})"
        for label, url in links
        if label and url and label not in {url, _ADDED_SCHEME.sub("", url)} and not url.startswith("tel:")
    )


def with_double_tildes(text: str) -> str:
    """Convert ``~strikethrough~`` outside code to the board's ``~~strikethrough~~``."""
    if "~" not in text:
        return text
    segments = _CODE.split(text)
    segments[::2] = (_STRIKETHROUGH.sub(r"\1~\2~", prose) for prose in segments[::2])
    return "".join(segments)


def from_plain_text(text: str, *, short_codes: bool = True) -> str:
    """Convert Slack plain text, which can contain escapes and short codes but no links or formatting."""
    return _unescape(_with_emoji(text) if short_codes else text)


def _unescape(text: str) -> str:
    """Replace ``&lt;``, ``&gt;`` and ``&amp;``, the only entities that Slack uses."""
    return _ENTITY.sub(lambda match: _ENTITIES[match[0]], text)


def _is_autolink(text: str, url: str) -> bool:
    """Return whether Slack made this link from the text, as it does with ``setup.py`` or a phone number."""
    if url.startswith("tel:"):
        return re.sub(r"\D", "", url) == re.sub(r"\D", "", text)
    is_repeated = text.rstrip("/") == _ADDED_SCHEME.sub("", url).rstrip("/")
    return text == url or (is_repeated and _NEEDLESS_URL.fullmatch(url) is not None)


def link(label: str, url: str) -> str:
    """Mark a link. Its label or its URL may be empty."""
    url = url.strip()
    if not label.strip():
        return mark(URL, url.removeprefix("mailto:"))
    for words in (label, comparable(label).strip("*_~")):
        if _is_autolink(words, url):
            is_unmarked_url = END not in label and url_starts(words)
            return label.replace(words, mark(URL, words), 1) if is_unmarked_url else label
    return labelled(label, url) if url else label


def broadcast(audience: str) -> str:
    """Return the mention for one of Slack's words for everybody. The board knows only two of them."""
    return mark(MENTION, f"@{audience}" if audience in {"here", "channel"} else "@all")


def date(seconds: str) -> str:
    """Format a Unix time as a date and time, or return ``seconds`` unchanged if it is not a valid time.

    The result is in UTC, because the time zones of the people who will read the post are unknown.
    """
    try:
        return f"{datetime.fromtimestamp(float(seconds), UTC):%Y-%m-%d %H:%M:%S} UTC"
    except ValueError, OverflowError, OSError:
        return seconds


def formatted_date(seconds: str, format_: str, fallback: str) -> str:
    """Fill in a date's format, such as ``Due {date} at {time}``.

    The fallback serves only for an invalid time, since it may be "just now" forever.
    """
    moment = date(seconds)
    if moment == seconds:
        return fallback or seconds
    kinds = {bool(time) for time in _DATE_TOKEN.findall(format_)}
    # A day without its time, or a time without its day, would be ambiguous in another time zone.
    day, time = moment.split(" ", 1) if len(kinds) == 2 else (moment, moment)
    return _DATE_TOKEN.sub(lambda token: time if token[1] else day, format_) if kinds else format_ or moment


def _with_emoji(text: str) -> str:
    def replace(match: re.Match[str]) -> str:
        return "".join(map(emoji, match[1][1:-1].split("::"))) if match[1] else match[0]

    return _SHORT_CODES.sub(replace, text)


def _convert(match: re.Match[str]) -> str:
    if match["code"] is None:
        return _expand(match)
    code = without_language_labels(_CONTROL_SEQUENCE.sub(_expand_in_code, match["code"]))
    marked = mark(FENCED, code[3:-3]) if code.startswith("```") else inline_code(code[1:-1])
    return with_targets(
        marked, ((each["label"], each["url"]) for each in _CONTROL_SEQUENCE.finditer(match[0]))
    )


def _expand_in_code(match: re.Match[str]) -> str:
    if match["seconds"]:
        return formatted_date(match["seconds"], match["date_format"], match["label"])
    if match["bare_url"]:
        return match[0]
    return (match["label"] or match["url"]) if match["url"] else _expand(match)


def _expand(match: re.Match[str]) -> str:
    label = match["label"] or ""
    if match["seconds"]:
        label = formatted_date(match["seconds"], match["date_format"], label)
    url = with_scheme(match["bare_url"]) if match["bare_url"] else match["url"] or match["date_url"] or ""
    if url or match["seconds"]:
        return quiet(link(_CODE_OR_CONTROL_SEQUENCE.sub(_convert, label), url))
    if match["audience"]:
        return broadcast(match["audience"])
    return mark(MENTION, f"{match['mention'] or '@' + match['group']}|{label}")
