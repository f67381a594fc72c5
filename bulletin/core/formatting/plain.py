"""A post's text without its marks, for pushes, mails and quotations."""

from collections.abc import Callable
from functools import lru_cache
from itertools import groupby
from typing import Final

from bulletin.core.formatting.blocks import FENCE, blocks
from bulletin.core.formatting.direction import with_direction_mark
from bulletin.core.formatting.links import url_starts
from bulletin.core.formatting.spans import Span, spans

PREVIEW_SOURCE_MAX: Final = 2048
"""A preview is made from this many characters, which bounds its cost but leaves room for links with long URLs."""


def plain_preview(text: str) -> str:
    """Return the beginning of a text without its marks. Of a link with a label, only the label remains."""
    return _without_marks(_head(text, PREVIEW_SOURCE_MAX))


def _head(text: str, length: int) -> str:
    """Return the beginning of a text, and close a code block that the cut has left open."""
    head = text[:length]
    if head.count(FENCE) % 2 and FENCE in text[length - len(FENCE) + 1 :]:
        return f"{head.rstrip('`')}\n{FENCE}"
    return head


@lru_cache(maxsize=16)  # one post may be pushed to thousands of devices
def _without_marks(text: str) -> str:
    return _render(text, lambda found: "".join(span.text for span in found))


@lru_cache(maxsize=64)  # one announcement may be mailed to thousands of people
def plain_excerpt(text: str, length_max: int) -> str:
    """Return a text without its marks, shortened with an ellipsis, for readers who lack the original.

    A link's URL follows its label. Struck text keeps its marks, or a cancelled date would look valid.
    """
    source_max = length_max * 3 // 2  # This leaves room for marks, but bounds the time of parsing.
    plain = _render(_head(text, _cut_outside_url(text, source_max)), _with_urls)
    if len(plain) <= length_max and len(text) <= source_max:
        return plain
    # Without the space, a mail program could take the ellipsis for a part of a URL.
    return f"{plain[: _cut_outside_url(plain, length_max - 1)].rstrip(' <')} …"


def _cut_outside_url(text: str, length: int) -> int:
    """Return ``length``, or the start of the URL that a cut there would turn into another address."""
    if length >= len(text) or text[length].isspace():
        return length
    word = text[: length + 1].rsplit(maxsplit=1)[-1]
    return length + 1 - len(word) + starts[0] if (starts := url_starts(word)) else length


def _with_urls(found: list[Span]) -> str:
    pieces = []
    for is_struck, group in groupby(found, lambda span: "struck" in span.styles):
        text = "".join(f"{span.text} <{span.href}>" if span.ends_label else span.text for span in group)
        pieces.append(f"~~{text}~~" if is_struck else text)
    return "".join(pieces)


def _render(text: str, join_spans: Callable[[list[Span]], str]) -> str:
    plain = "\n".join(
        ("• " if block.mark.startswith("-") else block.mark) + join_spans(spans(block))
        for block in blocks(text)
    )
    return with_direction_mark(plain)
