"""Tells prose with markup from a pasted program, in which indentation, ``#`` and ``---`` mean other things."""

import re
from typing import Final

from bulletin.core.board.text.indentation import mask_indented_code
from bulletin.core.formatting.formulas import split_formulas

_FORMULA: Final = "\ufffc"
"""Stands in for a formula while the signs are counted."""

_NEUTRAL: Final = re.compile(
    r"`[^`\n]+`|https?://[^ \n]+|\\(?!begin\{|end\{|item\b)[a-zA-Z]{2,}\*?(?:\{[^{}\n]*\})*", re.ASCII
)
"""Matches inline code, links and LaTeX's commands, whose punctuation is no sign of a program."""

_PROSE_SIGN: Final = re.compile(
    r"""
    \ufffc                                                     # a formula
    | (?:^|[ ])\*\*\*?[^ *\n/][^*\n]*\*\*                      # bold text
    | ^[ \t]*\\(?:begin\{|end\{|item\b)                        # LaTeX
    | ^\#{2,6}[ ][^a-z#\n][^#\n]*$                             # a heading
    | ^(?:\#[ ][^a-z\n].*|---+)\n+[A-ZÀ-Ý][a-zß-ÿ]*(?:[ ,]|$)  # a title or a rule, before a sentence
    | ^(?:[A-ZÀ-Ý*]|[a-zß-ÿ]+[ ]).*\n+[ \t]+(?:[-*•]|[0-9a-zA-Z][.)])[ ]  # a list under a title
    """,
    re.VERBOSE | re.MULTILINE | re.ASCII,
)
_CODE_SIGN: Final = re.compile(
    r"""
    ^(?![ \t]*(?:\\|\*\*|[0-9a-z][.)][ ]|[-•][ ][^a-z]))       # not in LaTeX, or in an item of a list:
    (?: [ \t]*(?:[\w.\[\]]+[ ]?[-+:]?=|[\w.]+\(|[}<]|//|\#[a-z!]|\$[ ]) # how a statement begins
      | [ \t]*(?:-[ ])?[a-z_][\w.-]*:(?:[ ][a-z]*[^ a-z\n][^ \n]*)?$       # a key in YAML
      | [ \t]*(?:if|for|while|def|class)[ ][^\ufffc\n]*:$
      | [ \t]*(?:import|return|echo|sudo|export|fi|done)\b
      | .*(?:[{]$|[\w)\]'"];$|\$[a-zA-Z_({]|["'`]\ufffc["'`]|[/]\*|\*[/]|[ ]--?[a-z]|"{3})
    )
    """,
    re.VERBOSE | re.MULTILINE | re.ASCII,
)
"""Matches once in each line that looks like code."""


def is_prose(text: str, *, has_fences: bool = False) -> bool:
    """Return whether the signs of markup in a text clearly outweigh those of a program.

    :param has_fences: whether its post has a code block, which suggests that the rest is no code.
    """
    if "@" in text and mask_indented_code(text) != text:
        return False  # An indented @name notifies nobody, so it must not be shown as a mention.
    masked = _NEUTRAL.sub("X", _FORMULA.join(split_formulas(text)[::2]))
    signs = len(_PROSE_SIGN.findall(masked)) + has_fences
    return signs > 0 and signs > 2 * len(_CODE_SIGN.findall(masked))
