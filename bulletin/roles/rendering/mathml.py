"""Converts TeX to MathML Core with ``math-core``, which refuses what it doesn't understand."""

import re
import unicodedata
from itertools import accumulate
from typing import Any, Final
from xml.etree.ElementTree import fromstring

from math_core import LatexError, LatexToMathML

from bulletin.roles.rendering.aliases import COMMANDS
from bulletin.roles.rendering.allow_list import DEPTH_MAX, allowed_tree
from bulletin.roles.rendering.problems import FormulaError
from bulletin.roles.rendering.rewrites import escape, rewrite

EXPANSION_MAX: Final = 16
"""Elements and characters for each character of the source, so that a short post stays cheap to lay out."""

_COMMENT: Final = re.compile(r"(?<![\\\d])(?<!\d )%.*\n")
_UNKNOWN: Final = re.compile(r'Unknown (?:command|environment) "(.{1,40}?)"')
_UNSUPPORTED_CHARACTER: Final = re.compile(r"Direct Unicode input is not supported.*'(.)'")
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
    markup = _convert(tex, source, is_display=is_display)
    root = fromstring(markup.replace("&ApplyFunction;", "\u2061"))  # noqa: S314 - it declares no entities
    if sum(1 + len(each.text or "") for each in root.iter()) > EXPANSION_MAX * len(source):
        raise FormulaError("large")
    if not "".join(root.itertext()).strip():
        raise FormulaError("syntax")
    return allowed_tree(root)


def _convert(tex: str, source: str, *, is_display: bool) -> str:
    """Return the MathML. Supply each symbol that the converter reports as missing, and try again."""
    supplied: set[str] = set()
    while True:
        try:
            return _CONVERTER.convert_with_local_state(tex, displaystyle=is_display)
        except LatexError as error:
            missing = _UNKNOWN.search(str(error)) or _UNSUPPORTED_CHARACTER.search(str(error))
            if not missing or missing[1] in supplied:
                raise _explain(str(error), tex, source) from error
        supplied.add(name := missing[1])
        if missing.re is _UNKNOWN:
            tex = _symbol_definition(name) + tex
        else:
            tex = tex.replace(name, rf"\text{{{name}}}")


def _symbol_definition(command: str) -> str:
    r"""Return the TeX that defines a symbol of one of LaTeX's packages, such as ``\upbeta``, or ""."""
    from latex2mathml.symbols_parser import convert_symbol  # noqa: PLC0415 - slow, and rarely needed

    code_point = convert_symbol(command)
    if code_point is None:
        return ""
    symbol = chr(int(code_point, 16))
    if unicodedata.category(symbol).startswith("M"):
        return ""  # An accent would land on the previous letter.
    is_upright = symbol.isalpha() and (command.startswith(r"\up") or command.endswith("up"))
    body = rf"\mathrm{{{symbol}}}" if is_upright else escape(symbol)
    return rf"\def{command}{{{body}}}"


def _prepare(tex: str) -> str:
    tex = rewrite(tex)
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
    if unknown := _UNKNOWN.search(message):
        return FormulaError("unknown", unknown[1])
    if "Expected closing" in message:
        return FormulaError("unclosed")
    offset = re.match(r"\d+", message)
    excerpt = tex[int(offset[0]) :][:20] if offset else ""
    while excerpt not in source:  # The author has not typed what the rewrites added.
        excerpt = excerpt[:-1]
    return FormulaError("syntax", excerpt.strip())
