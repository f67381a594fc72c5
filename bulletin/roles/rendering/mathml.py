"""Converts TeX to MathML Core with ``math-core``, which refuses what it doesn't understand."""

import re
from collections.abc import Callable
from itertools import accumulate
from typing import Any, Final
from xml.etree.ElementTree import fromstring

from math_core import LatexError, LatexToMathML

from bulletin.roles.rendering.aliases import COMMANDS, ENVIRONMENTS
from bulletin.roles.rendering.allow_list import DEPTH_MAX, allowed_tree
from bulletin.roles.rendering.problems import FormulaError

EXPANSION_MAX: Final = 16
"""Elements and characters for each character of the source, so that a short post stays cheap to lay out."""

_OUTSIDE_BRACKETS: Final = r"(?!\[|(?:(?!\\\{|\\langle)[^(\[])*(?:[)\]]|\\\}|\\rangle))"
"""Fails if the next bracket closes, as in a point, an interval or a set."""


_ARGUMENT: Final = r"\s*\{((?:[^{}]|\{(?:[^{}]|\{[^{}]*\})*\})*)\}"
_COMMENT: Final = re.compile(r"(?<![\\\d])(?<!\d )%.*\n")


def _rewrite_text(match: re.Match[str]) -> str:
    r"""Move the formulas out of a ``\text``, and keep the blank after an escaped sign."""
    command = match[1]
    text = re.sub(r"(?<![\\\w])\$([^$]+)\$", lambda inner: f"}}{inner[1]}{command}{{", match[2])
    text = re.sub(r"(?<!\\)\$", r"\\$", text)  # as in R$ 5
    text = re.sub(r"(\\[%$#&_{}]) ", r"\1\\ ", text)
    return f"{{{command}{{{text}}}}}"


_REWRITES: Final[tuple[tuple[str, str | Callable[[re.Match[str]], str]], ...]] = (
    # The blank keeps the rules below from reading a line break's second backslash as the start of a command.
    (r"\\\\(?:\[ *-?[\d.]+ *(?:pt|em|ex|mm|cm|in) *\])?", r"\\\\ "),
    (r"(?<!\\)%", r"\\%"),  # in a chat it is a percentage, and a comment would hide the rest
    (r"\\label *\{[^{}]*\}", " "),
    (
        rf"(?<![\d,_^])(?<!tag\{{)(\d+),(?=\d+(?![\d,]){_OUTSIDE_BRACKETS})",
        r"\1{,}",
    ),  # a decimal comma; not in 1,2,3
    (r"(\\begin\{(?:\w?matrix\*|aligned|alignedat|gathered)\})\[[lcrtb]\]", r"\1"),  # only alignment
    (r"(\\begin\{align(?:ed)?at\*?\})\s*\{\d+\}", r"\1"),  # the number of columns
    (r"\\begin\{eqnarray\*?\}", r"\g<0>{rcl}"),
    (r"(\\left|\\right) *([<>])", lambda match: match[1] + {"<": r"\langle ", ">": r"\rangle "}[match[2]]),
    (rf"\\substack{_ARGUMENT}", r"{\\begin{subarray}{c}\1\\end{subarray}}"),
    (rf"(\\text(?:bf|it|rm|tt|normal)?|\\[hm]box){_ARGUMENT}", _rewrite_text),
)
_ENVIRONMENT: Final = re.compile(r"\\(begin|end)\s*\{([\w*]+)\}")
_TOKEN: Final = re.compile(r"\\[a-zA-Z]+|\\.|[{}&]", re.DOTALL)
_CONVERTER: Final = LatexToMathML(macros=COMMANDS, allow_unreliable_rendering=True, fancy_error=False)


def render_formula(source: str) -> list[Any]:
    """Return the tree of a formula that is given with its delimiters.

    :raises FormulaError: it is invalid, or can't be drawn faithfully.
    """
    is_display = source.startswith(("$$", "\\[", "\\begin"))
    delimiter = 0 if source.startswith("\\begin") else 1 if source[0] == "$" and not is_display else 2
    # A bare environment comes from a LaTeX file, where comments are meant as such.
    tex = _prepare(source[delimiter:-delimiter] if delimiter else _COMMENT.sub("\n", source))
    try:
        markup = _CONVERTER.convert_with_local_state(tex, displaystyle=is_display)
    except LatexError as error:
        raise _explain(str(error), tex, source) from error
    root = fromstring(markup.replace("&ApplyFunction;", "\u2061"))  # noqa: S314 - it declares no entities
    if sum(1 + len(each.text or "") for each in root.iter()) > EXPANSION_MAX * len(source):
        raise FormulaError("large")
    if not "".join(root.itertext()).strip():
        raise FormulaError("syntax")
    return allowed_tree(root)


def _prepare(tex: str) -> str:
    for pattern, replacement in _REWRITES:
        tex = re.sub(pattern, replacement, tex)
    tex = _ENVIRONMENT.sub(lambda match: rf"\{match[1]}{{{ENVIRONMENTS.get(match[2], match[2])}}}", tex)
    tokens = _TOKEN.findall(tex)
    if max(accumulate((each == "{") - (each == "}") for each in tokens), default=0) > DEPTH_MAX:
        raise FormulaError("large")  # The converter would overflow its stack.
    depths = accumulate((each == r"\begin") - (each == r"\end") for each in tokens)
    outermost = {token for token, depth in zip(tokens, depths, strict=True) if not depth}
    # Outside an environment, the converter would drop line breaks and refuse tags.
    if outermost.isdisjoint(("\\\\", r"\newline", r"\cr", r"\tag")):
        return tex
    environment = "align*" if "&" in outermost else "gather*"
    return rf"\begin{{{environment}}}{tex}\end{{{environment}}}"


def _explain(message: str, tex: str, source: str) -> FormulaError:
    if unknown := re.search(r'Unknown (?:command|environment) "(.{1,40}?)"', message):
        return FormulaError("unknown", unknown[1])
    if "Expected closing" in message:
        return FormulaError("unclosed")
    offset = re.match(r"\d+", message)
    excerpt = tex[int(offset[0]) :][:20] if offset else ""
    while excerpt not in source:  # The author has not typed what the rewrites added.
        excerpt = excerpt[:-1]
    return FormulaError("syntax", excerpt.strip())
