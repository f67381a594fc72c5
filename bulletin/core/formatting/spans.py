"""Splits a block into spans of code, links and emphasized text."""

import re
from collections import deque
from collections.abc import Iterable, Iterator
from typing import Final

import attrs

from bulletin.core.board.text.mentions import UNSPACED
from bulletin.core.formatting.blocks import Block, Kind
from bulletin.core.formatting.emphasis import STYLES, WORD, ends_in_italics, find_marks
from bulletin.core.formatting.formulas import split_formulas
from bulletin.core.formatting.links import (
    host_of,
    is_honest_label,
    label_start,
    may_have_url,
    url_at,
    url_starts,
    with_scheme,
)
from bulletin.core.value_class import value

_CODE: Final = re.compile(
    rf"(`{{3,9}}).+?\1|(?<!(?!{UNSPACED.pattern})[{WORD}`])`[^`\s](?:[^`\n]*[^`\s])?`(?!`)", re.DOTALL
)
"""Matches inline code. The accent in "a` noite" begins no code."""

_LINKED_LINE: Final = re.compile(r"^(?=[^@\n]*+@)(.*(?:://|[wW]{3}\.|\.[a-z]{2,4}/).*)", re.MULTILINE)
"""Matches a line that has an ``@``, and may have a link."""


@value
class Span:
    """A piece of text with one appearance.

    :param styles: any of ``code``, ``bold``, ``italic``, ``struck`` and ``formula``, which keeps its delimiters.
    :param href: where the text links to, or empty.
    :param ends_label: whether this is the last span of a link's label, after which its target must be shown.
    """

    text: str
    styles: frozenset[str] = frozenset()
    href: str = ""
    ends_label: bool = False


def spans(block: Block) -> list[Span]:
    """Return what a block shows, without its marks."""
    if block.kind is Kind.CODE:
        return list(_with_links(block.text, bare=False))
    if block.table:
        return [
            span
            for row in block.table.rows
            for column, cell in enumerate(row)
            for span in (Span(" | " if column else "\n"), *spans(Block(Kind.TEXT, cell)))
        ][1:]
    if block.kind is Kind.FORMULA:
        return [Span(block.text, frozenset({"formula"}))]
    if block.kind is Kind.TYPED:
        return list(_with_code(block.text, keeps_marks=True))
    return _emphasized(list(_with_formulas(_with_code(block.text, keeps_marks=False))))


def link_targets(text: str) -> Iterator[str]:
    """Return the URLs to which a post's text links. Blocks and emphasis don't matter, and are slow to parse."""
    return (span.href for span in _with_code(text, keeps_marks=True) if span.href)


def linked_length(text: str) -> int:
    """Count the characters in which :func:`prose_pieces` looks for links, which is slow."""
    return sum(map(len, _LINKED_LINE.findall(text)))


def prose_pieces(text: str) -> Iterator[tuple[int, int]]:
    """Yield the start and the end of the pieces that have all of a text's ``@`` outside code and links."""
    end, italic = 0, False
    for match in (*_CODE.finditer(text), None):
        prose = text[end : match.start() if match else None]
        if "@" in prose and not may_have_url(prose):
            yield end, end + len(prose)
        elif "@" in prose:
            for index, lines in enumerate(_LINKED_LINE.split(prose)):
                italic &= "\n" not in lines
                for span in _with_links(lines, italic=italic) if index % 2 else [Span(lines)]:
                    start, end = end, end + len(span.text)
                    if not span.href and "@" in span.text:
                        yield start, end
        if match:
            end, italic = match.end(), ends_in_italics(prose, italic=italic)


def _with_formulas(found: Iterable[Span]) -> Iterator[Span]:
    for span in found:
        if span.href or span.styles:
            yield span
        else:
            for index, piece in enumerate(split_formulas(span.text)):
                yield Span(piece, frozenset({"formula"} if index % 2 else ()))


def _with_code(text: str, *, keeps_marks: bool) -> Iterator[Span]:
    end, italic = 0, False
    for match in _CODE.finditer(text):
        prose = text[end : match.start()]
        yield from _with_links(prose, labels=not keeps_marks, italic=italic)
        italic = ends_in_italics(prose, italic=italic)
        code, end = match[0], match.end()
        if keeps_marks:
            yield from _with_links(code, bare=False)
        else:
            marks = len(match[1] or "`")
            yield from (
                attrs.evolve(span, styles=frozenset({"code"}))
                for span in _with_links(code[marks:-marks], bare=False)
            )
    yield from _with_links(text[end:], labels=not keeps_marks, italic=italic)


def _with_links(
    text: str, *, labels: bool = False, italic: bool = False, bare: bool = True
) -> Iterator[Span]:
    """Yield the links of a text, and the plain spans between them.

    :param labels: whether a link may be written as ``[label](URL)``.
    :param italic: whether italics are open where the text begins.
    :param bare: whether ``forms.gle/abc`` is a link. In code, it is more often a division.
    """
    end = examined = 0
    for url_start in url_starts(text, bare=bare):
        start = url_start
        if start < examined:  # inside the previous URL
            continue
        italic = ends_in_italics(text[examined:start], italic=italic)
        if labels and (labelled := _labelled_link(text, examined, start)):
            start, examined, link = labelled
        else:
            url = url_at(text, start, italic=italic)
            examined, link = start + len(url), [Span(url, href=with_scheme(url))]
            if host_of(link[0].href) is None:
                continue
        if start > end:
            yield Span(text[end:start])
        yield from link
        end = examined
    if end < len(text):
        yield Span(text[end:])


def _labelled_link(text: str, earliest: int, url_start: int) -> tuple[int, int, list[Span]] | None:
    """Return the start, end and spans of the ``[label](URL)`` around a URL, or None if there is none."""
    offset = label_start(text[earliest:url_start])
    if offset is None:
        return None
    url = url_at(text, url_start, enclosed=True)
    start, end, href = earliest + offset, url_start + len(url), with_scheme(url)
    host = host_of(href)
    if host is None or not text.startswith(")", end):
        return None
    label = _emphasized(list(_with_formulas([Span(text[start + 1 : url_start - 2])])))
    if not is_honest_label("".join(span.text for span in label), host):
        return None
    return start, end + 1, [Span(span.text, span.styles, href, span is label[-1]) for span in label]


def _emphasized(plain: list[Span]) -> list[Span]:
    """Replace the marks of emphasis with styles. Code and links stay whole."""
    masked = "".join("x" * len(span.text) if span.href or span.styles else span.text for span in plain)
    marks = deque(find_marks(masked))
    result: list[Span] = []
    styles: frozenset[str] = frozenset()
    start = 0
    for span in plain:
        done = 0
        while marks and marks[0][0] < start + len(span.text):
            offset, mark = marks.popleft()
            result.append(Span(span.text[done : offset - start], styles))
            styles ^= STYLES[mark]
            done = offset - start + len(mark)
        result.append(Span(span.text[done:], span.styles | styles, span.href, span.ends_label))
        start += len(span.text)
    return [span for span in result if span.text]
