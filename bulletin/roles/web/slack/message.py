"""Extracts everything that Slack would display from a message: its text, blocks and attachments.

Values of the wrong type are skipped, and unknown block types are searched for the usual fields, because a
garbled alert is better than a lost one.
"""

import re
from collections.abc import Iterable, Iterator
from typing import Any, Final

from bulletin.roles.web.slack.colors import with_color
from bulletin.roles.web.slack.emoji import emoji
from bulletin.roles.web.slack.mrkdwn import (
    broadcast,
    date,
    from_mrkdwn,
    from_plain_text,
    link,
    with_link_targets,
)

Node = dict[str, Any]

_LINE_BREAK: Final = re.compile("\r\n|[\r\v\f\x85]")
_TERMINAL_CONTROL: Final = re.compile(r"\x1b\[[\d;?]*+[A-Za-z]|[\x00-\x08\x0e-\x1f\x7f-\x9f]")
"""Matches colour codes and other control characters, which build logs contain and the board refuses."""
_SURROGATE: Final = re.compile("[\ud800-\udfff]")
"""Matches a lone surrogate, which is left when a sender truncates its text in the middle of an emoji."""

_CONTENT_FIELDS: Final = (
    *("caption", "description", "author_name", "provider_name", "hero_image", "body", "status", "details", "output"),
    *("fields", "elements", "element", "child_blocks", "tasks", "sources", "accessory", "actions", "placeholder"),
    *("initial_value", "initial_date", "initial_time", "options", "option_groups", "hint", "subtext"),
)  # fmt: skip
"""The visible fields of blocks and elements, other than headings, text and links, in display order."""

_MENTIONS: Final = {
    "user": ("@", "user_id"),
    "usergroup": ("@", "usergroup_id"),
    "team": ("@", "team_id"),
    "channel": ("#", "channel_id"),
    "color": ("", "value"),
}
"""Maps rich text element types, such as mentions, to the prefix and the field that make up their text."""

_TITLE_FIELDS: Final = ("title", "subject")
_BODY_FIELDS: Final = ("message", "body", "content", "msg", "description", "details")
"""Where senders that don't use Slack's format, such as Apprise, put their text."""

_NESTED_BODY_FIELDS: Final = (*_BODY_FIELDS, "text", "embeds", "sections")
"""A list or an object in one of these is a body in an unsupported format, such as Discord's or Teams'."""

_OPTION_FIELDS: Final = ("version", "type", "channel", "username", "parse", "icon_url", "icon_emoji", "token")

_STYLES: Final = {"code": "`", "bold": "*", "italic": "_", "strike": "~~"}
_INDENT_MAX: Final = 8


def message_to_text(message: Node) -> str:
    """Return the text to post for a Slack message, or an empty string if it has no visible content.

    The top-level ``text`` is omitted if it only repeats a block or an attachment, as senders often do for
    notifications. All other repeated content is kept.
    """
    parts = _cleaned(_blocks(message.get("blocks")))
    shown = parts.copy()
    for attachment in _nodes(message.get("attachments")):
        pretext = _cleaned([from_mrkdwn(_string(attachment, "pretext"))])
        content = _cleaned(_attachment(attachment, has_pretext=bool(pretext)))
        parts += pretext + content
        # As in Slack, the colour marks what follows the pretext.
        above, colored = (pretext, content) if content else ([], pretext)
        shown += [*above, with_color("\n".join(colored), _string(attachment, "color"))] if colored else []
    convert = from_plain_text if message.get("mrkdwn") is False else from_mrkdwn
    text = _clean(convert(_string(message, "text")))
    if text and text not in parts and text != "\n".join(parts):
        shown.insert(0, text)
    return "\n".join(shown)


def webhook_text(message: Node) -> str:
    """Return the text to post for a message in Slack's format, or with a plain title and body.

    It is empty if the body was not understood, so that the sender gets an error. If Slack would accept the
    message, the post names the omitted body instead. Unknown fields are never posted, since they may hold
    credentials.
    """
    titles = _cleaned(from_plain_text(_string(message, field)) for field in _TITLE_FIELDS)
    values = (message.get(field) for field in _BODY_FIELDS)
    bodies = _cleaned(
        str(value) for value in values if type(value) in (str, int, float) and value != message.get("text")
    )
    files = _cleaned(_string(each, "filename") for each in _nodes(message.get("attachments")))
    slack_text = message_to_text(message)
    nested = {field for field, value in message.items() if value and isinstance(value, list | dict)}
    omissions = [f"⚠️ {field}: […]" for field in _NESTED_BODY_FIELDS if field in nested]
    if not slack_text or slack_text in titles:
        texts = {field for field, value in message.items() if value and isinstance(value, str)}
        unread = (nested | texts) - {*_TITLE_FIELDS, *_BODY_FIELDS, *_OPTION_FIELDS, "text"}
        has_only_title = not (slack_text or bodies or files)
        if omissions or (has_only_title and unread):
            return ""
        if not (bodies or files):  # The text only repeats the title, so the body is in an unknown field.
            omissions = [f"⚠️ {field}: […]" for field in _cleaned(sorted(unread))]
    extras = [text for text in dict.fromkeys(titles + bodies) if f"\n{text}\n" not in f"\n{slack_text}\n"]
    parts = [slack_text, *extras] if slack_text in titles else [*extras, slack_text]
    return "\n".join(filter(None, (*parts, *omissions, *(f"📎 {name}" for name in files))))


def _cleaned(texts: Iterable[str]) -> list[str]:
    return [cleaned for cleaned in map(_clean, filter(None, texts)) if cleaned]


def _clean(text: str) -> str:
    text = _TERMINAL_CONTROL.sub("", _LINE_BREAK.sub("\n", text))
    return _SURROGATE.sub("\ufffd", text).rstrip().lstrip("\n")


def _string(node: Node, field: str) -> str:
    """Return a field as text. Templates often produce numbers and booleans where Slack expects a string."""
    value = node.get(field, "")
    if isinstance(value, str):
        return value
    if isinstance(value, bool):
        return str(value).lower()
    return str(value) if isinstance(value, int | float) else ""


def _nodes(value: object) -> list[Node]:
    return [
        item for item in (value if isinstance(value, list) else [value]) if item and isinstance(item, dict)
    ]


def _count(node: Node, field: str) -> int:
    value = node.get(field)
    return max(0, value) if isinstance(value, int) else 0


# Attachments


def _attachment(attachment: Node, *, has_pretext: bool) -> list[str]:
    """Return the texts of an attachment that follow its pretext."""

    def text(field: str, node: Node = attachment) -> str:
        return from_mrkdwn(_string(node, field))

    fields = (
        ": ".join(filter(None, (text("title", field), text("value", field))))
        for field in _nodes(attachment.get("fields"))
    )
    content = [
        link(text("title"), _string(attachment, "title_link")),
        text("text"),
        *fields,
        *_blocks(attachment.get("blocks")),
    ]
    if not (has_pretext or "".join(content).strip()):
        content = [text("fallback")]
    buttons = (
        link(text("text", action), _string(action, "url")) for action in _nodes(attachment.get("actions"))
    )
    seconds = _string(attachment, "ts")
    return [
        link(text("author_name"), _string(attachment, "author_link")),
        *content,
        _string(attachment, "image_url"),
        _string(attachment, "thumb_url"),
        *buttons,
        " | ".join(filter(None, (text("footer"), "" if seconds in {"", "0"} else date(seconds)))),
    ]


# Blocks


def _blocks(value: object) -> Iterator[str]:
    """Yield the texts in a block, an element, a text object or a list of these."""
    if isinstance(value, str):
        yield from_mrkdwn(value)
    elif isinstance(value, list):
        for item in value:
            yield from _blocks(item)
    elif value and isinstance(value, dict):
        yield from _block(value)


def _block(block: Node) -> Iterator[str]:
    text = _string(block, "text")
    match block.get("type"):
        case "mrkdwn":
            yield from_mrkdwn(text)
        case "plain_text":
            yield from_plain_text(text, short_codes=block.get("emoji") is not False)
        case "markdown":
            yield from_plain_text(text)
        case "raw_text" | "raw_number":
            yield text or _string(block, "value")
        case "rich_text_section":
            yield _rich_text(block)
        case "rich_text_quote":
            yield "\n".join(f"> {line}" for line in _rich_text(block).splitlines())
        case "rich_text_preformatted":
            links = ((_string(each, "text"), _string(each, "url")) for each in _nodes(block.get("elements")))
            yield with_link_targets(f"```\n{_rich_text(block, styled=False)}\n```", links)
        case "rich_text_list":
            yield from _rich_text_list(block)
        case _:
            yield from _container(block)


def _container(block: Node) -> Iterator[str]:
    def text(field: str) -> str:
        return "\n".join(filter(None, _blocks(block[field]))) if field in block else ""

    yield link(text("title"), _string(block, "title_url"))
    yield from map(text, ("rich_text_title", "subtitle", "label"))
    yield link(text("text"), _string(block, "url"))
    yield link(text("alt_text"), _string(block, "image_url") or _string(block, "video_url"))
    for field in filter(block.__contains__, _CONTENT_FIELDS):
        yield from _blocks(block[field])
    rows = block.get("rows")
    for row in rows if isinstance(rows, list) else ():
        yield " | ".join(" ".join(filter(None, _blocks(cell))) for cell in _nodes(row))


# Rich text: its strings are literal, without markup or escapes.


def _rich_text_list(block: Node) -> Iterator[str]:
    indent = "  " * min(_count(block, "indent"), _INDENT_MAX)
    for number, item in enumerate(_nodes(block.get("elements")), _count(block, "offset") + 1):
        marker = f"{number}." if block.get("style") == "ordered" else "-"
        yield f"{indent}{marker} " + "\n".join(filter(None, _block(item)))


def _rich_text(section: Node, *, styled: bool = True) -> str:
    return "".join(_inline(element, styled=styled) for element in _nodes(section.get("elements")))


def _inline(element: Node, *, styled: bool) -> str:
    kind = _string(element, "type")
    if kind == "emoji":
        return _code_points(_string(element, "unicode")) or emoji(_string(element, "name"))
    if kind == "broadcast":
        return broadcast(_string(element, "range"))
    if kind in _MENTIONS:
        prefix, field = _MENTIONS[kind]
        return prefix + _string(element, field)
    text = _string(element, "text") or _string(element, "label")
    if kind == "date":
        text = _string(element, "fallback") or date(_string(element, "timestamp"))
    url = _string(element, "url")
    if not styled:
        return text or url
    text = _styled(text, element.get("style"))
    return link(text, url) if url else text


def _code_points(numbers: str) -> str:
    """Convert hexadecimal code points such as ``1f1e7-1f1f7`` to text. Return an empty string if invalid."""
    try:
        return "".join(chr(int(number, 16)) for number in numbers.split("-"))
    except (ValueError, OverflowError):
        return ""


def _styled(text: str, style: object) -> str:
    """Wrap text in the board's markers for bold, italics, strikethrough or code.

    Markers must touch the words and cannot span lines, so surrounding whitespace stays outside them and
    multi-line text is returned unchanged.
    """
    words = text.strip()
    if not isinstance(style, dict) or not words or "\n" in words:
        return text
    marked = words
    for name, mark in _STYLES.items():
        if style.get(name):
            marked = f"{mark}{marked}{mark}"
    return text.replace(words, marked, 1)
