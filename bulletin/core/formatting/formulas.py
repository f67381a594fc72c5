r"""Finds TeX formulas in ``$…$``, ``$$…$$``, ``\(…\)`` and ``\[…\]``, but not prices or shell commands."""

import re
from collections.abc import Callable
from typing import Final

_ENVIRONMENT: Final = r"(?:equation|align|alignat|aligned|flalign|gather|multline|eqnarray|displaymath|cases|array|[pbBvV]?matrix)\*?"
_CANDIDATE: Final = re.compile(
    r"\$\$(?:\\[\s\S]|[^$\\]|\$(?!\$))+\$\$|\$(?:\\[\s\S]|[^$\\\n]|\n(?!\n))+\$"
    r"|\\\[(?:\\[^\[\]]|[^\\])+\\\]|\\\((?:\\[^()\n]|[^\\\n])+\\\)"
    rf"|\\begin\{{({_ENVIRONMENT})\}}(?:(?!\\begin\{{\1\}})[\s\S])*?\\end\{{\1\}}|\\."
)
"""Matches a delimited text, or an escape to skip. It stops at the next delimiter, so time stays linear."""

_DOLLAR_NEIGHBORS: Final = re.compile(r"[^a-zA-Z0-9$\u00c0-\u052f][^a-zA-Z0-9$\u00c0-\u052f{(@#]")
"""Matches the characters before and after a formula. It rejects ``R$5 ou R$6`` and ``$HOME/$USER``."""

_BRACKET_NEIGHBORS: Final = re.compile(r"(?:[ \t\n(*_~:\u00a0-\u00bf]|[^\0-\u0e00])[^/\\]")
r"""The same for the delimiters with a backslash. It rejects ``s/\(a\)/b/``."""

_NOT_TEX: Final = re.compile(
    r"""
    [@`] | ://                                           # mentions, code and links take precedence
    | ^(?!\\b|..\n(?!\s*(?:[a-zA-Z]{4}|--)))[\s\S]*[^\\];\n  # statements; in a block, only after an SQL keyword
    | ^\$\$(?:\\(?!text)[\s\S]|[^$\\])*\$[^$]            # a single dollar before any \text
    | ^\$[^$]*[/"({:]\$$ | ^\$['"] | ^\$\(['"]           # $dir/$*, '$' and $('a')
    | ^\$[\d.,]+\ [^\\^_=+<>]*(?:R|US|[a-z]\ [\d.,]+)\$$ # $5 ou R$ 25, and $5 or 5$
    | ^\\\(\ (?:!\ )?-[a-z]{4}                           # find \( -name a \)
    | ^\\\[(?!\ \w|[a-zA-Z]\\)[a-zA-Z\d\ ]+\\\]          # escaped brackets: \[INFO\]
    | ^\\.*(?:\.\*|\[(?:\^|0-9|a-z))                     # a group in a regular expression
    """,
    re.VERBOSE | re.ASCII,
)

_CHECKBOX_OR_KEY: Final = re.compile(r"\n\\\[\w\\\] |\\\[\w\\\]\w", re.ASCII)
r"""Matches a letter in escaped brackets, with its neighbors: ``\[x\] done`` on a line, and ``\[y\]es``."""

_SPECIAL_VARIABLE: Final = re.compile(r"[^^](?:[-+=>.,]\$_|-\$\?)")
"""Matches around the second dollar of ``$a=$_GET`` and ``$1-$?``, but not of ``$2+2=$?`` or ``$0^-$?``."""

# Dollars with a blank on their inner side are usually currency or prompts, so these need a sign of mathematics.
_PADDED: Final = re.compile(r"^\$+[ \t\n]|[ \t\n]\$+$")
_PADDED_DISPLAY: Final = re.compile(r"[\\^_=+<>]|^(?![\s\S]*[a-zA-Z]{4})\$\$(?:\n|.*[-(x])")
_PADDED_INLINE: Final = re.compile(
    r"^\$(?: |[a-zA-Z](?=[_^]))[^\"]*?(?:\\[a-zA-Z]{2}|\^|_\{|_[a-zA-Z0-9]\b)", re.ASCII
)
_SHELL_COMMAND: Final = re.compile(r"(?=\$ [^\\{=]*[^ ]\$$).* [a-z]{3,} ")
"""Matches from a prompt to the end of a pattern, as in ``$ grep ^a$``."""

_NO_EXPRESSION: Final = re.compile(
    r"""
    ^[^a-zA-Z0-9\u0391-\u03c9]*$ | ["#&?]                 # no operand, or the punctuation of programs
    | ^\$\ *[*/,.;:)}] | [-+*/,;(\[{]\ *\$$               # an operator without its operand: $ x + $ y
    | ^\$(?!\ |[a-zA-Z|(][^\ ]*\ ?[-+=<>]\ ?[-\w(])       # an amount or a variable, but no equation: $5 $
    | ^\$\ (?:e|ou|or|to|ls|cd)\ \$$ | \d,?\ [aeoé]\ \$$  # short words: $ ou $, and $ 5 e $
    | (?:US|[\de]\ R)\$$ | \d\ [A-Z]{3}                   # a currency: $ 1 = 5 R$, and $ 20 USD = $
    | [\u0400-\u0fff\u3040-\ud7ff]                        # a word in a script that formulas don't use
    | [a-zß-ÿ]{2}[.,]?\ +\w                               # a word before an operand
    | [\w'][.,]?\ +(?!d[a-z]\b)[a-zß-ÿ]{2,}(?![a-z(])     # a word after an operand, except dx
    | ^(?![^=]*=)[^=]*[a-z]{3}(?![a-z(])                  # any word outside an equation
    """,
    re.VERBOSE | re.ASCII,
)
"""Matches a text between padded dollars that is not even a plain expression such as ``$ f(x) = 2 $``."""

_OTHER_DOLLARS: Final = re.compile(
    r"\$ ?[0-9][^$]*\$ [-(.]?[0-9]|[0-9] \$[^$]*[0-9] ?\$|^ ?[-+*x=] ?\$ [0-9.,]+ ?=|\$(?:[_^]|::)"
)
"""Matches dollars of the text around: ``$ 5 x $ 6``, ``5 $ + 3 $``, ``x $ 2 = 8$`` and ``$_``."""

_SURELY_TEX: Final = re.compile(
    r"^\\begin|^(?!\$ (?:[a-z]{2}|\d|\.?/))[^\"]*?(?:[^\w\\]|\b\w|[0-9])\\[a-zA-Z]{2}"
    r"|^(?:\$|\\\()(?:[\^_][{0-9]|\^[a-z]\$)",
    re.ASCII,
)
r"""Matches a command or a leading exponent, which outweigh odd neighbors and blanks, as in ``cm\(^3\)``.

It does not after what may be a prompt or a price, such as ``$ printf`` or ``$ 5``.
"""

_LEADING_COMMAND: Final = re.compile(r"\$\\[a-zA-Z]{2}[^\"\n]*(?<! )\$$")
r"""Matches what no price or variable begins with, so a word or a number may follow: ``$\pm$1``."""

_OPERATOR_AT_BREAK: Final = re.compile(r"[-+=<>] ?\n|\n[+=<]")
"""Matches where an editor has wrapped a formula between single dollars."""

_NEXT_CHARACTER: Final = re.compile(r"(?:(?:th|s)(?=[.,:]?(?:[ \n]|$))|\.(?=[0-9]))?(.?)")
"""Finds a formula's right neighbor. It skips the suffix of ``$n$th`` or ``$x$s``, and a decimal point."""

_SURE_NEIGHBORS: Final = re.compile(r"[^$/R'\"][^a-zA-Z0-9_${(/]")


def _is_formula(source: str, neighbors: str, surrounded: str) -> bool:
    """Judge a candidate, given its two neighbors, and itself with a few characters on each side."""
    if len(source) < 3 or _NOT_TEX.search(source):
        return False
    if _SURELY_TEX.search(source) and _SURE_NEIGHBORS.match(neighbors):
        return True
    if _LEADING_COMMAND.match(source) and neighbors[0] not in "'\"":
        return True
    if source[0] == "\\":
        is_escaped = _CHECKBOX_OR_KEY.search(neighbors[0] + source + neighbors[1])
        return not is_escaped and bool(_BRACKET_NEIGHBORS.match(neighbors))
    if not _DOLLAR_NEIGHBORS.match(neighbors) or _SPECIAL_VARIABLE.match(source[-3:] + neighbors[1]):
        return False
    if source[1] == "$":
        return not _PADDED.search(source) or bool(_PADDED_DISPLAY.search(source))
    if "\n" in source and not _OPERATOR_AT_BREAK.search(source):
        return False
    if _SHELL_COMMAND.match(source):
        return False
    if not _PADDED.search(source) or _PADDED_INLINE.search(source):
        return True
    return not _OTHER_DOLLARS.search(surrounded) and not _NO_EXPRESSION.search(source)


def split_formulas(text: str, is_wanted: Callable[[re.Match[str]], bool] = bool) -> list[str]:
    """Split a text so that the odd pieces are its formulas, with their delimiters."""
    pieces: list[str] = []
    end = position = 0
    while match := _CANDIDATE.search(text, position):
        start, position = match.span()
        continues_list = end and start == end + 1 and text[start] == "\\"  # as in \(a\),\(b\)
        before = " " if continues_list else text[start - 1] if start else "\n"
        after = _NEXT_CHARACTER.match(text, position)
        neighbors = before + ((after and after[1]) or "\n")
        if not _is_formula(match[0], neighbors, text[max(start - 2, 0) : position + 3]):
            position = start + (1 if text[start] == "$" else 2)
        elif is_wanted(match):
            pieces += text[end:start], match[0]
            end = position
    return [*pieces, text[end:]]


def mask_formulas(text: str) -> str:
    """Replace each character of a text's formulas with a dollar."""
    return "".join(
        "$" * len(piece) if index % 2 else piece for index, piece in enumerate(split_formulas(text))
    )


def split_formula_blocks(text: str, *, in_prose: bool) -> list[str]:
    """Split a text at the display formulas that span lines, unless they begin in a quote or in indented code."""

    def is_block(match: re.Match[str]) -> bool:
        if "\n" not in match[0] or not match[0].startswith(("$$", "\\")):
            return False
        return text[text.rfind("\n", 0, match.start()) + 1] not in (">" if in_prose else " \t>")

    return split_formulas(text, is_block)
