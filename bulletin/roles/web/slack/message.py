"""Extracts everything that Slack would display from a message, as marked text: see ``marks.py``.

Values of the wrong type are skipped, and unknown block types are searched for the usual fields, because a
garbled alert is better than a lost one.
"""

from collections.abc import Callable, Iterable, Iterator
from itertools import groupby
from typing import Any, Final

from bulletin.roles.web.slack.colors import with_color
from bulletin.roles.web.slack.emoji import emoji
from bulletin.roles.web.slack.marks import (
    BOLD,
    FENCED,
    ITALIC,
    MENTION,
    STRUCK,
    clean,
    comparable,
    inline_code,
    literal,
    mark,
    quiet,
    quoted,
    styled,
    table,
)
from bulletin.roles.web.slack.mrkdwn import (
    broadcast,
    date,
    formatted_date,
    from_markdown,
    from_mrkdwn,
    from_plain_text,
    from_unformatted,
    link,
    with_code,
    with_targets,
)
from bulletin.roles.web.slack.post import to_post, with_lost_mentions

Node = dict[str, Any]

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
}
"""Maps the mentions of rich text to their prefix and the field with their id."""

_TITLE_FIELDS: Final = ("title", "subject")
_BODY_FIELDS: Final = ("message", "body", "content", "msg", "description", "details")
"""Where senders that don't use Slack's format, such as Apprise, put their text."""

_NESTED_BODY_FIELDS: Final = (*_BODY_FIELDS, "text", "embeds", "sections")
"""A list or an object in one of these is a body in an unsupported format, such as Discord's or Teams'."""

_OPTION_FIELDS: Final = ("version", "type", "channel", "username", "parse", "icon_url", "icon_emoji", "token")

_STYLES: Final = {"strike": STRUCK, "italic": ITALIC, "bold": BOLD}
_INDENT_MAX: Final = 8


def message_to_text(message: Node) -> str:
    """Return the text to post for a Slack message, or an empty string if it has no visible content."""
    return with_lost_mentions(from_message(message))


def from_message(message: Node) -> str:
    """Return the marked text of a Slack message.

    The top-level ``text`` is omitted if it only repeats a block or an attachment, as senders often do for
    notifications. All other repeated content is kept.
    """
    bare = _bare_mentions(message)
    parts = _cleaned(_blocks(message.get("blocks")))
    shown = parts.copy()
    for attachment in _nodes(message.get("attachments")):
        pretext = _cleaned([bare(from_mrkdwn(_string(attachment, "pretext")))])
        content = _cleaned(_attachment(attachment, bare, has_pretext=bool(pretext)))
        parts += pretext + content
        # As in Slack, the colour marks what follows the pretext.
        above, colored = (pretext, content) if content else ([], pretext)
        shown += [*above, with_color("\n".join(colored), _string(attachment, "color"))] if colored else []
    convert = from_unformatted if message.get("mrkdwn") is False else from_mrkdwn
    for text in _cleaned([bare(convert(_string(message, "text")))]):
        # Keep the text if its @name is a mention, while the same @name in the block is defused.
        repeats = (comparable(form(part)) for part in (*parts, "\n".join(parts)) for form in (str, quiet))
        if comparable(text) not in repeats:
            shown.insert(0, text)
    return "\n".join(shown)


def _bare_mentions(message: Node) -> Callable[[str], str]:
    """Return `quiet` if the message's options say that a bare ``@name`` is no mention, or else `str`."""
    setting, parse = _string(message, "link_names").lower(), message.get("parse")
    is_off = setting in {"0", "false"} if setting else parse == "none" or message.get("mrkdwn") is False
    return quiet if is_off and parse != "full" else str


def webhook_text(message: Node) -> str:
    """Return the text to post for a message in Slack's format, or with a plain title and body.

    It is empty if the body was not understood, so that the sender gets an error. If Slack would accept the
    message, the post names the omitted body instead. Unknown fields are never posted, since they may hold
    credentials.
    """

    def plain(texts: Iterable[str]) -> list[str]:
        return _cleaned(to_post(_bare_mentions(message)(with_code(clean(text)))) for text in texts)

    titles = plain(from_plain_text(_string(message, field)) for field in _TITLE_FIELDS)
    values = (message.get(field) for field in _BODY_FIELDS)
    bodies = plain(
        str(each) for each in values if type(each) in (str, int, float) and each != message.get("text")
    )
    files = plain(_string(each, "filename") for each in _nodes(message.get("attachments")))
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
            omissions = [f"⚠️ {field}: […]" for field in plain(sorted(unread))]
    extras = [text for text in dict.fromkeys(titles + bodies) if f"\n{text}\n" not in f"\n{slack_text}\n"]
    parts = [slack_text, *extras] if slack_text in titles else [*extras, slack_text]
    return "\n".join(filter(None, (*parts, *omissions, *(f"📎 {name}" for name in files))))


def _cleaned(texts: Iterable[str]) -> list[str]:
    return [trimmed for text in texts if (trimmed := text.rstrip().lstrip("\n"))]


def _string(node: Node, field: str) -> str:
    """Return a field as text. Templates often produce numbers and booleans where Slack expects a string."""
    value = node.get(field, "")
    if isinstance(value, str):
        return clean(value)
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


def _attachment(attachment: Node, bare: Callable[[str], str], *, has_pretext: bool) -> list[str]:
    """Return the texts of an attachment that follow its pretext. ``bare`` is from `_bare_mentions`."""

    def text(field: str, node: Node = attachment) -> str:
        return bare(from_mrkdwn(_string(node, field)))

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
        *(link("", _string(attachment, field)) for field in ("image_url", "thumb_url")),
        *buttons,
        " | ".join(filter(None, (text("footer"), "" if seconds in {"", "0"} else date(seconds)))),
    ]


# Blocks


def _blocks(value: object) -> Iterator[str]:
    """Yield the texts in a block, an element, a text object or a list of these."""
    if isinstance(value, str):
        yield from_mrkdwn(clean(value))
    elif isinstance(value, list):
        for item in value:
            yield from _blocks(item)
    elif value and isinstance(value, dict):
        yield from _block(value)


def _block(block: Node) -> Iterator[str]:
    text = _string(block, "text")
    match block.get("type"):
        case "mrkdwn":
            yield quiet(from_mrkdwn(text)) if block.get("verbatim") is True else from_mrkdwn(text)
        case "plain_text":
            yield quiet(from_plain_text(text, short_codes=block.get("emoji") is not False))
        case "markdown":
            yield from_plain_text(from_markdown(text))
        case "raw_text" | "raw_number":
            yield quiet(literal(text or _string(block, "value")))
        case "rich_text":  # A section may end with a line break, which joining must not double.
            yield "\n".join(part.removesuffix("\n") for part in _container(block) if part)
        case "rich_text_section":
            yield _rich_text(block)
        case "rich_text_quote":
            yield quoted(_rich_text(block))
        case "rich_text_preformatted":
            yield _code(_nodes(block.get("elements")), lambda code: mark(FENCED, f"\n{code}\n"))
        case "rich_text_list":
            yield from map(quoted if block.get("border") else str, _rich_text_list(block))
        case _:
            yield from _container(block)


def _container(block: Node) -> Iterator[str]:
    def text(field: str) -> str:
        return "\n".join(filter(None, _blocks(block[field]))) if field in block else ""

    yield link(text("title"), _string(block, "title_url"))
    yield from map(text, ("rich_text_title", "subtitle", "label"))
    yield link(text("text"), _string(block, "url"))
    yield link(quiet(text("alt_text")), _string(block, "image_url") or _string(block, "video_url"))
    for field in filter(block.__contains__, _CONTENT_FIELDS):
        yield from _blocks(block[field])
    if isinstance(rows := block.get("rows"), list):
        cells = (row if isinstance(row, list) else [row] for row in rows)
        yield table([[" ".join(filter(None, _blocks(cell))) for cell in row] for row in cells])


# Rich text: its strings are literal, without markup or escapes.


def _rich_text_list(block: Node) -> Iterator[str]:
    indent = "  " * min(_count(block, "indent"), _INDENT_MAX)
    for number, item in enumerate(_nodes(block.get("elements")), _count(block, "offset") + 1):
        marker = f"{number}." if block.get("style") == "ordered" else "-"
        yield f"{indent}{marker} " + "\n".join(filter(None, _block(item)))


def _rich_text(section: Node) -> str:
    runs = groupby(_nodes(section.get("elements")), _emphasis)
    return quiet(literal("".join(styled("".join(_inline(run)), marks) for marks, run in runs), "*_~"))


def _has_style(element: Node, name: str) -> bool:
    return any(style.get(name) for style in _nodes(element.get("style")))


def _emphasis(element: Node) -> str:
    return "".join(marks for name, marks in _STYLES.items() if _has_style(element, name))


def _inline(elements: Iterable[Node]) -> Iterator[str]:
    # Slack splits a piece of code at each word that it takes for a link.
    for is_code, run in groupby(elements, lambda element: _has_style(element, "code")):
        if is_code:
            yield _code(list(run), inline_code)
        else:
            yield from (
                link(_words(each), url) if (url := _string(each, "url")) else _words(each) for each in run
            )


def _code(elements: list[Node], enclose: Callable[[str], str]) -> str:
    code = enclose("".join(_words(each) or _string(each, "url") for each in elements))
    return with_targets(code, ((_string(each, "text"), _string(each, "url")) for each in elements))


def _words(element: Node) -> str:
    kind = _string(element, "type")
    if kind == "emoji":
        tone = emoji(f"skin-tone-{element['skin_tone']}") if _count(element, "skin_tone") else ""
        return clean(_code_points(_string(element, "unicode"))) or emoji(_string(element, "name")) + tone
    if kind == "broadcast":
        return broadcast(_string(element, "range"))
    if kind in _MENTIONS:
        prefix, field = _MENTIONS[kind]
        return mark(MENTION, prefix + _string(element, field))
    if kind == "date":
        return formatted_date(*(_string(element, field) for field in ("timestamp", "format", "fallback")))
    return _string(element, "value" if kind == "color" else "text") or _string(element, "label")


def _code_points(numbers: str) -> str:
    """Convert hexadecimal code points such as ``1f1e7-1f1f7`` to text. Return an empty string if invalid."""
    try:
        return "".join(chr(int(number, 16)) for number in numbers.split("-"))
    except ValueError, OverflowError:
        return ""
