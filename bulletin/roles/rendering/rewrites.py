"""Rewrites TeX as people type it into the stricter dialect of ``math-core``."""

import re
from collections.abc import Callable
from typing import Final

from bulletin.roles.rendering.aliases import ENVIRONMENTS, TABLE_COMMANDS

_OUTSIDE_BRACKETS: Final = r"(?!\[|(?:(?!\\\{|\\langle)[^(\[])*(?:[)\]]|\\\}|\\rangle))"
"""Fails if the next bracket closes, as in a point, an interval or a set."""


_NAME: Final = r"\s*\{?(\\[a-zA-Z]+)\}?"
_ARGUMENT: Final = r"\s*\{((?:[^{}]|\{(?:[^{}]|\{[^{}]*\})*\})*)\}"


_BARE_SIGN: Final = re.compile(r"(?<!\\)(?:[$_&^]|#(?!\d))")
"""Matches a sign that LaTeX would want escaped in a text, as in ``R$ 5`` or ``max_size``."""

_ESCAPES: Final = str.maketrans(
    {sign: f"\\{sign}" for sign in "#$%&_{}"}
    | {"^": r"\text{\textasciicircum}", "~": r"\text{\textasciitilde}", "\\": r"\text{\textbackslash}"}
)


def escape(text: str) -> str:
    """Return the TeX that shows a text's characters as they are."""
    return text.translate(_ESCAPES)


def _rewrite_table(match: re.Match[str]) -> str:
    environment = TABLE_COMMANDS[match[1]]
    return rf"\begin{{{environment}}}{match[2]}\end{{{environment}}}"


def _rewrite_text(match: re.Match[str]) -> str:
    r"""Move the formulas out of a ``\text``, and keep the blank after an escaped sign."""
    command = match[1]
    pieces = re.split(r"(?<![\\\w])\$([^$]+)\$", match[2])
    text = "".join(
        f"}}{piece}{command}{{" if index % 2 else _BARE_SIGN.sub(lambda sign: escape(sign[0]), piece)
        for index, piece in enumerate(pieces)
    )
    text = re.sub(r"(\\[%$#&_{}]) ", r"\1\\ ", text)
    return f"{{{command}{{{text}}}}}"


_REWRITES: Final[tuple[tuple[str, str | Callable[[re.Match[str]], str]], ...]] = (
    (r"\\verb([^a-zA-Z*\s])(.*?)\1", lambda match: rf"\texttt{{{escape(match[2])}}}"),
    # The blank keeps the rules below from reading a line break's second backslash as the start of a command.
    (r"\\\\(?:\[ *-?[\d.]+ *(?:pt|em|ex|mm|cm|in) *\])?", r"\\\\ "),
    (r"(?<!\\)%", r"\\%"),  # in a chat it is a percentage, and a comment would hide the rest
    (r"\\(?:\s|\Z)(?<!\\\\ )", r"\\ "),  # a space, also at the end of a line
    (r"\\(?:label|vspace|leftroot|uproot|require) *\{[^{}]*\}", " "),
    (r"(\\hspace\{[\d.]+)px", r"\1pt"),
    (r"(\\hspace)\*|(\\smash)\[[tb]\]", r"\1\2"),
    (r"(\\[bB]igg?[lmr]?) *\{(\\[a-zA-Z]+|\\?[^\\])\}", r"\1\2 "),  # \big{(}
    (r"\\(mit|scr)(?![a-zA-Z])", lambda match: {"mit": r"\it", "scr": r"\cal"}[match[1]]),
    (r"\\atopwithdelims *\( *\)", r"\\choose "),
    (r"([_^])(\\(?:rm|bf|it|cal) *(?:\{[^{}]*\}| \w))", r"\1{\2}"),  # x_\rm{max}
    (r"(\\(?:text)?color)\{#([0-9a-fA-F]{6})\}", r"\1[HTML]{\2}"),
    (r"\\unicode\{x([0-9a-fA-F]{2,5})\}", lambda match: escape(chr(int(match[1], 16)))),
    (r"\\mathsfit\{([a-zA-Z]+)\}", lambda match: "{" + re.sub(".", r"\\mitsans\g<0> ", match[1]) + "}"),
    (r"\\above *([\d.]+) *(?:pt|em|ex|mm)", lambda match: r"\over " if match[1].strip("0.") else r"\atop "),
    (rf"\\DeclareMathOperator(\*?){_NAME}{_ARGUMENT}", r"\\newcommand{\2}{\\operatorname\1{\3}}"),
    # The author can't know which names the converter has, so a definition always wins.
    (rf"\\(?:re)?newcommand{_NAME}", r"\\providecommand{\1}{}\\renewcommand{\1}"),
    (rf"\\({'|'.join(TABLE_COMMANDS)}){_ARGUMENT}", _rewrite_table),
    (r"(\\begin\{array\})\{\}", r"\1{c}"),
    (
        rf"(?<![\d,_^])(?<!tag\{{)(\d+),(?=\d+(?![\d,]){_OUTSIDE_BRACKETS})",
        r"\1{,}",
    ),  # a decimal comma; not in 1,2,3
    # In brackets, a leading zero tells the decimals of (1,05) from a second value.
    (r"(?<![\d,_^])(?<!tag\{)(0|[1-9]\d*),(?=0\d+(?![\d,]))", r"\1{,}"),
    (r"(\\begin\{(?:\w?matrix\*|aligned|alignedat|gathered)\})\[[lcrtb]\]", r"\1"),  # only alignment
    (r"(\\begin\{align(?:ed)?at\*?\})\s*\{\d+\}", r"\1"),  # the number of columns
    (r"\\begin\{eqnarray\*?\}", r"\g<0>{rcl}"),
    (
        r"(\\left|\\right|\\[bB]igg?[lr]?) *([<>])",
        lambda match: match[1] + {"<": r"\langle ", ">": r"\rangle "}[match[2]],
    ),
    (rf"\\substack{_ARGUMENT}", r"{\\begin{subarray}{c}\1\\end{subarray}}"),
    (rf"(\\text(?:bf|it|rm|tt|sf|sc|md|up|normal)?|\\[hm]box){_ARGUMENT}", _rewrite_text),
)
_ENVIRONMENT: Final = re.compile(r"\\(begin|end)\s*\{([\w*]+)\}")


def rewrite(tex: str) -> str:
    for pattern, replacement in _REWRITES:
        tex = re.sub(pattern, replacement, tex)
    return _ENVIRONMENT.sub(lambda match: rf"\{match[1]}{{{ENVIRONMENTS.get(match[2], match[2])}}}", tex)
