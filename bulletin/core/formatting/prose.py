"""Tells prose with markup from a pasted program, in which indentation, ``#`` and ``---`` mean other things."""

import re
from typing import Final

from bulletin.core.board.text.indentation import mask_indented_code
from bulletin.core.formatting.formulas import split_formulas

_FORMULA: Final = "\ufffc"
"""Stands in for a formula while the signs are counted."""

_NEUTRAL: Final = re.compile(
    r"`[^`\n]+`|https?://[^ \n]+|\w@|\\(?!begin\{|end\{|item\b)[a-zA-Z]{2,}\*?(?:\{[^{}\n]*\})*", re.ASCII
)
"""Matches inline code, links, e-mail addresses and LaTeX's commands, whose punctuation is no sign of a program."""

_TEX_COMMAND: Final = re.compile(r"\\[a-zA-Z]{2}")
_TAG: Final = re.compile(r"</?[a-z][^<>\n]*>")

_PROSE_SIGNS: Final = (
    # a formula
    r"\ufffc",
    # bold text
    r"(?:^| )\*\*\*?[^ *\n/][^*\n]*\*\*",
    # LaTeX
    r"^[ \t]*\\(?:begin\{|end\{|item\b)",
    # a heading
    r"^(?:## [^a-z#\n]|#{3,6} [^#\n])(?!.*##$)",
    # a title or a rule, before a sentence
    r"^(?:# [^a-z\n].*|---+)\n(?:\n[A-ZÀ-Ý][a-zß-ÿ ]|\n?(?:1\.|-) [A-ZÀ-Ý]|[A-ZÀ-Ý][a-zß-ÿ]*,? [a-zß-ÿ]+[ .])",
    # a list under a title
    r"^(?:[A-Z](?![A-Z]*$)|[a-zß-ÿ]+ |\*|[^\t-~])[^=\n]*\n+[ \t]+(?:[-*•]|\(?[0-9a-zA-Z][.)]) ",
)
_PROSE_SIGN: Final = re.compile("|".join(_PROSE_SIGNS), re.MULTILINE | re.ASCII)

_SIGN_BESIDE_FENCES: Final = re.compile(
    r"^[ \t]+(?:[-*] |[A-ZÀ-Ý][a-zß-ÿ]*,? [a-zß-ÿX])|^# [A-Z]", re.MULTILINE
)
"""Matches what goes on after a code block inside a list, and a title."""

_OUTSIDE_LISTS_AND_LATEX: Final = r"^(?![ \t]*(?:\\|\*\*|\(?[0-9a-z][.)] |[-•*] (?![a-z_]+:)))"
_CODE_SIGNS: Final = (
    # an assignment, but no equation such as x = 3
    r"(?:[ \t]+[\w.\[\]]+|[a-zA-Z_][\w.\[\]]+|[a-z](?= <-)) ?(?:[-+:]?=|<-)",
    # a call, a tag, a comment or a prompt
    r"[ \t]*(?:[\w.]{2,}\(|[}<]|//|#[a-z!]|\$ )",
    # a key in YAML
    r"[ \t]*(?:- )?[a-z_][\w.-]*:(?: [a-z]*[^ a-z\n][^ \n]*)?$",
    # a block in Python
    r"[ \t]*(?:if|for|while|def|class) [^\ufffc\n]*:$",
    # a keyword or a command
    r"[ \t]*(?:import|return|echo|sudo|export|fi|done|cd|pip|npm|git|apt)\b",
    # punctuation, variables and options
    r""".*(?:\{$|[\w)\]'"];$|\$[a-zA-Z_({]|["'`]\ufffc["'`]|/\*|\*/| --?[a-z]|"{3})""",
)
_CODE_SIGN: Final = re.compile(
    f"{_OUTSIDE_LISTS_AND_LATEX}(?:{'|'.join(_CODE_SIGNS)})", re.MULTILINE | re.ASCII
)
"""Matches once in each line that looks like code."""


def is_prose(text: str, *, has_fences: bool = False) -> bool:
    """Return whether the signs of markup in a text clearly outweigh those of a program.

    :param has_fences: whether its post has a code block, which suggests that the rest is no code.
    """
    pieces = split_formulas(text)
    masked = _FORMULA.join(pieces[::2])
    if any(map(_TEX_COMMAND.search, pieces[1::2])):
        masked = _TAG.sub("X", masked)  # Notes from a notebook use HTML for their layout.
    masked = _NEUTRAL.sub("X", masked)
    if "@" in masked and mask_indented_code(masked) != masked:
        return False  # An indented @name notifies nobody, so it must not be shown as a mention.
    signs = len(_PROSE_SIGN.findall(masked)) + bool(has_fences and _SIGN_BESIDE_FENCES.search(masked))
    return signs > 0 and signs > 2 * len(_CODE_SIGN.findall(masked))
