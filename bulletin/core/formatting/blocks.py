"""Splits a text into blocks: paragraphs, quotes, list items, tables and code."""

import re
from collections.abc import Iterator
from enum import StrEnum
from itertools import groupby
from typing import Final

from bulletin.core.board.text.indentation import LINE_BREAK, LIST_MARK, is_preformatted, mask_indented_code
from bulletin.core.formatting.formulas import mask_formulas, split_formula_blocks
from bulletin.core.formatting.tables import Table, split_tables
from bulletin.core.value_class import value

FENCE: Final = "```"

_FENCED: Final = re.compile("```(.+?)```", re.DOTALL)
_OPENING: Final = re.compile(r"([A-Za-z][\w+#.-]{0,19})? *\n(?!\Z)", re.ASCII)
"""Matches the rest of a code block's first line, if that is empty or may name a language."""

_LINE: Final = re.compile(rf"[ \t]*{LIST_MARK}.*(?:\n+(?![ \t]*{LIST_MARK})(?:  |\t).*)*\n?|.*\n|.+")
"""Matches a list item with the indented lines that continue it, or any other line."""

_ITEM: Final = re.compile(rf"([ \t]*)({LIST_MARK})")
_INDENT: Final = re.compile(r"(?<=\n)[ \t]+")
_FINAL_BREAK: Final = re.compile(r"(?<=[^\n])\n\Z")

_FENCE_PREFIX: Final = re.compile(rf"([ \t>]*)({LIST_MARK})?`")
"""Matches a line up to its first backtick, if it opens a code block inside a list or a quote."""

_CODE_SIGN: Final = re.compile(
    r"""[{}\\]|\w[(\[]|^[ \t]*(?:[\w.]+ ?=|(?:if|for|while) .*:$)|\$[a-zA-Z_(]|["'`]\$|[#/] \$|/\*|</""",
    re.ASCII | re.MULTILINE,
)
"""Matches braces, escapes, calls, statements, variables, strings, comments and tags. Mask formulas first."""


class Kind(StrEnum):
    """The kinds of blocks, named as in ``markup.js``."""

    TEXT = "text"
    QUOTE = "quote"
    ITEM = "item"
    TABLE = "table"
    CODE = "code"
    """The lines between two fences."""
    FORMULA = "formula"
    """A formula of several lines, whose indentation and minus signs begin no code or list."""
    TYPED = "typed"
    """Lines of which some are indented, such as a pasted program or log. They keep all their marks."""


@value
class Block:
    """A part of a text that begins on a new line.

    :param mark: the bullet or number of a list item, with the spaces after it.
    :param depth: the number of spaces before a list item.
    :param language: the language that a code block names.
    """

    kind: Kind
    text: str
    mark: str = ""
    depth: int = 0
    language: str = ""
    table: Table | None = None


def blocks(text: str) -> Iterator[Block]:
    """Yield the blocks of a text."""
    text, end = LINE_BREAK.sub("\n", text), 0
    for match in _FENCED.finditer(text):
        if "\n" in match[1]:  # otherwise it is inline code
            before, inside = _without_fence_prefix(text[end : match.start()], match[1])
            yield from _unfenced(before)
            yield _code_block(inside)
            end = match.end() + text.startswith("\n", match.end())
    yield from _unfenced(text[end:])


def fenced_length(text: str) -> int:
    """Count the characters in a text's code blocks, without parsing the rest."""
    return sum(len(inside) for inside in _FENCED.findall(text) if "\n" in inside)


def _without_fence_prefix(before: str, inside: str) -> tuple[str, str]:
    """Remove the indentation or quote marks of an opening fence, if all lines of its code have them too."""
    opening = _FENCE_PREFIX.fullmatch(f"{before}`", before.rfind("\n") + 1)
    if not opening:
        return before, inside
    mark = opening[2] or ""
    prefix = opening[1] + " " * len(mark)
    first, *lines = inside.split("\n")
    if not all(line.startswith(prefix) or prefix.startswith(line) for line in lines):
        return before, inside
    return before[: opening.start()] + mark, "\n".join([first, *(line[len(prefix) :] for line in lines)])


def _code_block(inside: str) -> Block:
    opening = _OPENING.match(inside)
    language = (opening[1] or "") if opening else ""
    # Whoever closes the fence right after the code may also open it right before, as in ```SELECT.
    if opening is None or not (inside.endswith("\n") or language == language.lower()):
        return Block(Kind.CODE, inside.removesuffix("\n"))
    return Block(Kind.CODE, inside[opening.end() :].removesuffix("\n"), language=language)


def _unfenced(text: str) -> Iterator[Block]:
    for index, piece in enumerate(split_formula_blocks(text)):
        if index % 2:
            yield Block(Kind.FORMULA, piece)
        else:
            yield from _with_tables(piece.lstrip(" ").removeprefix("\n") if index else piece)


def _with_tables(text: str) -> Iterator[Block]:
    for index, piece in enumerate(split_tables(text)):
        if isinstance(piece, Table):
            yield Block(Kind.TABLE, piece.source, table=piece)
        else:
            yield from _lines(piece.removeprefix("\n") if index else piece)


def _is_prose_with_formulas(text: str) -> bool:
    masked = mask_formulas(text)
    # An indented @name notifies nobody, so it must not be shown as a mention.
    return masked != text and not _CODE_SIGN.search(masked) and mask_indented_code(text) == text


def _lines(text: str) -> Iterator[Block]:
    if is_preformatted(text) and not _is_prose_with_formulas(text):
        yield Block(Kind.TYPED, _FINAL_BREAK.sub("", text))
        return
    for kind, group in groupby(_line_blocks(_LINE.findall(text)), lambda block: block.kind):
        if kind is Kind.ITEM:
            yield from group
        else:
            yield Block(kind, _FINAL_BREAK.sub("", "".join(block.text for block in group)))


def _item_block(item: re.Match[str]) -> Block:
    # The lines that continue an item lose as much indentation as its first line, so that pasted YAML keeps its shape.
    text = _INDENT.sub(lambda indent: indent[0][item.end() :], item.string[item.end() :])
    return Block(Kind.ITEM, _FINAL_BREAK.sub("", text), item[2], len(item[1].replace("\t", "  ")))


def _line_blocks(lines: list[str]) -> Iterator[Block]:
    is_quoted = False
    for line in lines:
        is_quoted = line.startswith("> ") or (is_quoted and line.rstrip() == ">")
        if item := _ITEM.match(line):
            yield _item_block(item)
        elif is_quoted:
            yield Block(Kind.QUOTE, line[1:].removeprefix(" "))
        else:
            yield Block(Kind.TEXT, line)
