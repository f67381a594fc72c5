"""A post's text without its marks, for pushes and quotations."""

from functools import lru_cache
from typing import Final

from bulletin.core.formatting.blocks import FENCE, blocks
from bulletin.core.formatting.direction import with_direction_mark
from bulletin.core.formatting.spans import spans

PREVIEW_SOURCE_MAX: Final = 2048
"""A preview is made from this many characters, which bounds its cost but leaves room for links with long URLs."""


def plain_preview(text: str) -> str:
    """Return the beginning of a text without its marks. Of a link with a label, only the label remains."""
    head = text[:PREVIEW_SOURCE_MAX]
    if head.count(FENCE) % 2 and FENCE in text[PREVIEW_SOURCE_MAX - len(FENCE) + 1 :]:
        head = f"{head.rstrip('`')}\n{FENCE}"
    return _without_marks(head)


@lru_cache(maxsize=16)  # one post may be pushed to thousands of devices
def _without_marks(text: str) -> str:
    plain = "\n".join(
        ("• " if block.mark.startswith("-") else block.mark) + "".join(span.text for span in spans(block))
        for block in blocks(text)
    )
    return with_direction_mark(plain)
