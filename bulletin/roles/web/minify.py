"""Removes the comments and needless blanks from the page's scripts, and leaves all literals as they are.

A full lexer would slow down the web role's start. The patterns instead rely on three conventions, which ESLint's
rule ``survives-bundling`` enforces:

- A blank follows the operators ``/`` and ``/=``, and a regular expression doesn't begin like them.
- Template literals nest at most `TEMPLATE_DEPTH_MAX` deep.
- If the code inside a template literal has a backtick, all its backticks and closing braces belong to templates.
"""

import re
from typing import Final

TEMPLATE_DEPTH_MAX: Final = 3


def _template_pattern(depth: int) -> str:
    """Return a pattern for a template literal. Inside ``${…}``, a backtick opens a nested one."""
    nested = f"|{_template_pattern(depth - 1)}" if depth > 1 else ""
    return rf"`(?:[^`\\$]|\\[\s\S]|\$(?!\{{)|\$\{{(?:[^`}}]{nested})*\}})*`"


_LITERAL_OR_COMMENT: Final = re.compile(
    r"""(?=['"`/])(?://.*|/\*(?s:.*?)\*/"""
    r"""|('(?:[^'\\\n]|\\.)*'|"(?:[^"\\\n]|\\.)*\""""
    r"|/(?!=? )(?:[^/\\\[\n]|\\.|\[(?:[^\]\\\n]|\\.)*\])+/"
    rf"|{_template_pattern(TEMPLATE_DEPTH_MAX)}))"
)
"""The group is a literal."""

_PLACEHOLDER: Final = "\0"
_LINE_PADDING: Final = re.compile(r" *\n[\n ]*")
_NEEDLESS_BREAK: Final = re.compile(r"\n(?:(?<=[;{,(\[]\n)|(?=[})\]]))")
"""Any other line break might end a statement."""
_NEEDLESS_BLANK: Final = re.compile(r" (?:(?<=[^\w$+\-/\0] )|(?=[^\w$+\-/])(?!(?<=/ )\0))")
"""Blanks stay between words, and where signs or slashes could merge into another token."""


def minify(script: str) -> str:
    """Return an equivalent script without comments and needless blanks."""
    parts = _LITERAL_OR_COMMENT.split(script)
    literals = [part for part in parts[1::2] if part]
    parts[1::2] = [_PLACEHOLDER if part else " " for part in parts[1::2]]
    code = _NEEDLESS_BLANK.sub("", _NEEDLESS_BREAK.sub("", _LINE_PADDING.sub("\n", "".join(parts))))
    return "".join(map(str.__add__, code.split(_PLACEHOLDER), [*literals, ""], strict=True))
