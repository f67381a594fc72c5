"""Builds HTML in which all text is escaped, and formats the text of a post."""

import re
from collections.abc import Iterator
from html import escape
from typing import Final

from bulletin.cli.output import escaped_lines
from bulletin.runtime.escape import escape_controls

_EMPHASIS_TAGS: Final = {"**": "strong", "*": "strong", "_": "em", "~~": "s"}

_FORMATTED: Final = re.compile(
    r"```(?:[^\s`]*\n)?(?P<block>.+?)\n?```\n?"
    r"|(?<![\w`])`(?P<code>[^`\n]+)`"
    r"|\[(?P<label>[^\[\]\n]{1,200})\]\((?P<target>https?://[^\s<>\"()]{1,2000})\)"
    r"|(?P<url>https?://(?:[^\s<>\"()]|\([^\s<>\"()]*\))+(?<![.,;:!?'*_~]))"
    r"|(?<![^\s(])(?P<mark>\*\*|\*|_|~~)(?P<marked>\w[^*_~\n]*)(?<!\s)(?P=mark)(?![^\s.,;:!?)])",
    re.DOTALL,
)
"""Matches code, links and emphasis. Other marks, such as those of lists and quotes, read well as typed."""


class Html(str):
    """Markup that is safe to write as it is. `element` escapes every other string."""

    __slots__ = ()


def escaped(text: str) -> Html:
    """Return a text as markup, with its control characters made visible. Markup is returned unchanged."""
    return text if isinstance(text, Html) else Html(escape(escape_controls(text)))


def start_tag(name: str, **attributes: str) -> Html:
    """Return a start tag. ``class_`` stands for ``class``, and ``data_x`` for ``data-x``."""
    pairs = "".join(
        f' {key.rstrip("_").replace("_", "-")}="{escaped(value)}"' for key, value in attributes.items()
    )
    return Html(f"<{name}{pairs}>")


def element(name: str, *children: str, **attributes: str) -> Html:
    """Return an element whose text and attribute values are escaped."""
    return Html(f"{start_tag(name, **attributes)}{''.join(map(escaped, children))}</{name}>")


def format_text(text: str) -> Iterator[Html]:
    """Yield the markup for the text of a post."""
    text, end = "\n".join(escaped_lines(text)), 0
    for match in _FORMATTED.finditer(text):
        yield Html(escape(text[end : match.start()]))
        end = match.end()
        if match["block"]:
            yield element("pre", Html(escape(match["block"])))
        elif match["code"]:
            yield element("code", match["code"])
        elif match["label"]:  # the URL stays visible, so that a label can't hide where it leads
            yield Html(f"{escaped(match['label'])} ({_link(match['target'])})")
        elif match["url"]:
            yield _link(match["url"])
        else:
            yield element(_EMPHASIS_TAGS[match["mark"]], *format_text(match["marked"]))
    yield Html(escape(text[end:]))


def without_marks(text: str) -> str:
    """Return the text of a post without the marks of its formatting, for a quotation."""
    return _FORMATTED.sub(
        lambda match: match["block"] or match["code"] or match["label"] or match["marked"] or match[0], text
    )


def _link(url: str) -> Html:
    return element("a", url, href=url, rel="noreferrer", dir="ltr")
