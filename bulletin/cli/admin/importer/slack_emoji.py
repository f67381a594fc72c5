"""Converts the short codes that a Slack message's rich text marks as emoji.

The ``text`` field alone is ambiguous: ``valeu:tada:`` has an emoji, and ``1:100:2`` has none.
"""

import re
from collections import Counter, defaultdict
from collections.abc import Iterator
from typing import Any, Final

from bulletin.roles.web.slack.message import message_to_text
from bulletin.roles.web.slack.mrkdwn import from_plain_text

_CANDIDATE: Final = re.compile(r"(?=(?P<code>:(?P<name>[^\s:]{1,100}+):(?::skin-tone-[2-6]:)?))")
"""Matches before each possible short code. It is a lookahead because in ``a:b:tada:`` they overlap."""

_LINK: Final = re.compile(r"<[^<>]*+>")


def with_marked_emoji(message: dict[str, Any]) -> dict[str, Any]:
    """Return a message with emoji in its ``text``, and in that of the messages that it forwards."""
    text, attachments = message.get("text"), message.get("attachments")
    if isinstance(text, str) and _CANDIDATE.search(text):
        message = message | {"text": _replace(text, message.get("blocks") or message.get("message_blocks"))}
    if isinstance(attachments, list):
        converted = [with_marked_emoji(each) if isinstance(each, dict) else each for each in attachments]
        message = message | {"attachments": converted}
    return message


def _replace(text: str, blocks: object) -> str:
    """Pair each short code in the text with the same occurrence in the rich text, which says what it is."""
    counts: Counter[str] = Counter()
    marked = []
    for element in _elements(blocks):
        if element.get("type") == "emoji":
            name = str(element.get("name"))
            marked.append((name, counts[name], element))
            counts[name] += 1
        elif element.get("type") == "text":
            counts.update(match["name"] for match in _CANDIDATE.finditer(str(element.get("text"))))
    spans = defaultdict(list)
    for match in _CANDIDATE.finditer(_LINK.sub(lambda link: " " * len(link[0]), text)):
        spans[match["name"]].append(match.span("code"))
    parts, position = [], 0
    for name, occurrence, element in marked:
        if len(spans[name]) == counts[name] and spans[name][occurrence][0] >= position:
            start, end = spans[name][occurrence]
            parts += [text[position:start], _symbol(text[start:end], element)]
            position = end
    return "".join(parts) + text[position:]


def _symbol(code: str, element: dict[str, Any]) -> str:
    symbol = from_plain_text(code)
    if symbol.startswith(":"):  # newer than our table, or translated; the element has its code points
        return message_to_text({"blocks": [{"type": "rich_text_section", "elements": [element]}]})
    return symbol


def _elements(node: object) -> Iterator[dict[str, Any]]:
    """Yield the nodes of rich text in reading order."""
    if isinstance(node, list):
        for child in node:
            yield from _elements(child)
    elif isinstance(node, dict):
        yield node
        yield from _elements(node.get("elements") or node.get("message") or node.get("blocks"))
