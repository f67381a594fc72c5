"""Converts TeX to MathML Core, the subset that all browsers implement. ``latex2mathml`` targets MathML 3."""

import html
import re
import unicodedata
from typing import Any, Final
from xml.etree.ElementTree import Element

from latex2mathml.converter import convert_to_element
from latex2mathml.symbols_parser import convert_symbol

from bulletin.roles.rendering.allow_list import ARITIES, TOKENS, allowed_tree

EXPANSION_MAX: Final = 16
"""Elements and characters for each character of the source, so that a short post stays cheap to lay out."""

_DECIMAL_COMMA: Final = "\ue000"
r"""A private-use placeholder during the conversion. A command would break inside ``\text``."""

_OUTSIDE_BRACKETS: Final = r"(?!\[|(?:(?!\\\{|\\langle)[^(\[])*(?:[)\]]|\\\}|\\rangle))"
"""Fails if the next bracket closes, as in a point, an interval or a set."""

_REWRITES: Final = (
    # The blank keeps the rules below from reading a line break's second backslash as the start of a command.
    (r"\\\\(?:\[ *-?[\d.]+ *(?:pt|em|ex|mm|cm|in) *\])?", r"\\\\ "),
    (r"(?<![\\\w])\$([^$]+)\$(?=[^}]*\})", r"}\1\\text{"),  # a formula inside \text
    (r"(?<!\\)%", r"\\%"),  # in a chat it is a percentage, and a comment would hide the rest
    (r"\\color *(?:\[\w+\])?\{[^{}]*\}", " "),  # it would take the later cells as its argument
    (r"\\(begin|end)\s+\{", r"\\\1{"),
    (r"\\(?:begin|end)\{(?:equation\*?|displaymath|math)\}", " "),
    (r"(\\begin\{(?:\w?matrix\*|aligned|alignedat|gathered)\})\s*\[[lcrtb]\]", r"\1"),  # only alignment
    (r"(\\begin\{align(?:ed)?at\*?\})\s*\{\d+\}", r"\1"),  # the number of columns
    (r"\\(begin|end)\{(?:align(?:ed)?(?:at)?|flalign|split)\*?\}", r"\\\1{align*}"),
    (r"\\(begin|end)\{(?:gather|gathered|eqnarray|multline)\*?\}", r"\\\1{matrix}"),
    (r"\\(begin|end)\{(?:(\w?matrix)\*|d(cases))\}", r"\\\1{\2\3}"),
    (r"\\begin\{(?!array)[\w*]+\}", r"\g<0>{}"),  # a first cell such as {c} would be read as an alignment
    (r"(?<!\\)&(?=\s*\\end\{)", "&{}"),  # a last row that ends in an empty cell would be dropped
    (r"\\begin\{[pbBvV]matrix\}", r"{\g<0>"),  # brackets stretch to the height of their group
    (r"\\end\{[pbBvV]matrix\}", r"\g<0>}"),
    (r"\\((?:arc)?(?:senh?|tgh?|cotg|cossec))(?![a-zA-Z])", r"\\operatorname{\1}"),  # Portuguese names
    (r"\\arg(?![a-zA-Z])", r"\\operatorname{arg}"),
    (r"(?<=\d)\{,\}(?=\d)", r"\\text{,}"),  # a decimal comma
    (rf"(?<![\d,_^])(\d+),(?=\d+(?![\d,]){_OUTSIDE_BRACKETS})", rf"\1{_DECIMAL_COMMA}"),  # not in 1,2,3
    (r"\\mathrm\{(\w)\}", r"{\\rm \1}"),  # a single letter would stay italic
    (r"\\sim(?![a-zA-Z])", "∼"),
    (r"\\not *=", r"\\neq "),
    (r"\\([NZQRC])(?![a-zA-Z])", r"\\mathbb{\1}"),
)

_UNSUPPORTED_ENVIRONMENT: Final = re.compile(
    r"\\begin\{(?!(?:[pbBvV]?matrix|smallmatrix|cases|align\*)\}|array\}\s*(?:\{[lcr| ]*\}|[^\s{\[]))"
)
"""Matches what ``latex2mathml`` would show without its brackets, or with its arguments in the first cell."""

_SCRIPTS: Final = frozenset(ARITIES) - {"mfrac", "mroot"}
_WITH_LIMITS: Final = re.compile(r"lim.*|max|min|sup|inf|[∑∏⋃⋂]")
_ORDINARY_SYMBOLS: Final = frozenset("∞∂∇∅∀∃′″‴/|‖.…⋯⊤")
_OPENING: Final = frozenset("([{⟨⌊⌈")
_BRACKETS: Final = _OPENING | frozenset(")]}⟩⌋⌉|‖")
_ACCENTS: Final = {"^": "ˆ", "~": "˜", "¯": "¯", "→": "→", "˙": "˙", "¨": "¨"}
_UNSPACED: Final = {"lspace": "0em", "rspace": "0em"}
_THIN: Final = "0.167em"


def render_formula(source: str) -> list[Any]:
    """Return the tree of a formula that is given with its delimiters. Invalid TeX raises any exception."""
    display = "block" if source.startswith(("$$", "\\[")) else "inline"
    tex = source[1:-1] if source[0] == "$" and display == "inline" else source[2:-2]
    root = _convert(tex, display)
    if root.find(".//mspace[@linebreak]") is not None:
        root = _convert(rf"\begin{{matrix}}{tex}\end{{matrix}}", display)
    if _has_stray_separator(root):
        raise ValueError("rows or cells would run together")
    if sum(1 + len(each.text or "") for each in root.iter()) > EXPANSION_MAX * len(source):
        raise ValueError("the formula's macros expand too far")
    _adapt(root)
    if not "".join(root.itertext()).strip():
        raise ValueError("the formula is empty")
    return allowed_tree(root)


def _convert(tex: str, display: str) -> Element:
    for pattern, replacement in _REWRITES:
        tex = re.sub(pattern, replacement, tex)
    if _UNSUPPORTED_ENVIRONMENT.search(tex):
        raise ValueError("unsupported environment")
    return convert_to_element(tex, display=display)


def _has_stray_separator(root: Element) -> bool:
    """Return whether a row or a cell ends outside a table. MathML Core has no other line breaks."""
    return any("linebreak" in each.attrib or (each.tag, each.text) == ("mi", "&") for each in root.iter())


def _adapt(element: Element) -> None:
    element.attrib.pop("class", None)
    for child in element:
        _adapt(child)
    if element.tag in TOKENS:
        _adapt_token(element)
    elif element.tag in _SCRIPTS:
        _adapt_scripts(element)
    elif element.tag == "mtable":
        _adapt_table(element)
    elif element.tag not in ARITIES:
        if notation := element.get("notation"):
            element.set("class", "tex-cancel" if "strike" in notation else "tex-box")
        if element.tag in {"menclose", "mpadded"}:
            element.tag = "mrow"
        _space_row(element)


def _adapt_token(token: Element) -> None:
    text = re.sub(r"&#x\w+;", lambda reference: html.unescape(reference[0]), token.text or "")
    if text.startswith("\\") and (code_point := convert_symbol(text)):  # the bracket after \big
        text = chr(int(code_point, 16))
    text = re.sub(r"\\([{}$%&#_])", r"\1", text)
    if text == _DECIMAL_COMMA:
        token.tag = "mtext"
    text = text.replace(_DECIMAL_COMMA, ",")
    if re.search(r"\\[a-zA-Z]", text):
        raise ValueError("unknown command")
    if text in _ORDINARY_SYMBOLS:
        token.tag = "mo"
        token.attrib |= _UNSPACED
    elif token.tag == "mi" and len(text) == 1:
        if text in _BRACKETS or text in ":;" or unicodedata.category(text) == "Sm":
            token.tag = "mo"
            token.set("stretchy", "false")
        elif "Α" <= text <= "Ω":
            token.attrib.setdefault("mathvariant", "normal")
    if "minsize" in token.attrib:
        token.attrib |= {"stretchy": "true", "symmetric": "true"}
    elif text in _BRACKETS and token.get("stretchy") != "false":
        token.set("stretchy", "true")
    variant = token.get("mathvariant")
    token.text = "".join(_styled(character, variant) for character in text) if variant else text


def _styled(character: str, variant: str) -> str:
    """Return Unicode's bold, script or other form of a character, since Chromium ignores ``mathvariant``."""
    style = re.sub(r"(?<=bold)-|-(?=italic)", " ", variant).upper()
    name = re.sub(r"LATIN |GREEK |LETTER ", "", unicodedata.name(character, ""))
    for candidate in (f"MATHEMATICAL {style} {name}", f"{style} {name}"):
        try:
            return unicodedata.lookup(candidate)
        except KeyError:
            continue
    return character


def _adapt_scripts(element: Element) -> None:
    if (surplus := len(element) - ARITIES[element.tag]) > 0:  # the brackets of a binomial are not grouped
        row = Element("mrow")
        row.extend(element[: surplus + 1])
        element[: surplus + 1] = [row]
    base, mark = element[0], element[-1]
    if element.tag in {"msub", "msubsup"} and _WITH_LIMITS.fullmatch(base.text or ""):
        element.tag = "munder" if element.tag == "msub" else "munderover"
        base.tag = "mo"
        base.set("movablelimits", "true")
    elif element.tag in {"mover", "munder"} and mark.text in {"―", "\u0332"}:
        element.set("class", "tex-overline" if element.tag == "mover" else "tex-underline")
        element.tag = "mrow"
        element.remove(mark)
    elif element.tag == "msup" and mark.text in {"′", "″", "‴"}:  # these glyphs are raised already
        element.tag = "mrow"
    elif element.tag == "mover" and mark.text in _ACCENTS:
        mark.attrib |= _UNSPACED
        mark.text = _ACCENTS[mark.text]
        element.set("accent", "false" if mark.text == "→" else "true")  # an accent keeps its full size
        mark.set("stretchy", "true" if len(base) > 1 else "false")


def _adapt_table(table: Element) -> None:
    if "columnspacing" in table.attrib and table.get("displaystyle") == "true":
        table.set("class", "tex-aligned")
    for row, below in zip(table, table.get("rowlines", "").split() + ["none"] * len(table), strict=False):
        for cell, right in zip(row, table.get("columnlines", "").split() + ["none"] * len(row), strict=False):
            rules = {"tex-rule-right": right, "tex-rule-below": below}
            cell.set("class", " ".join(name for name, line in rules.items() if line != "none"))


def _space_row(row: Element) -> None:
    """Space function names and unary signs as TeX does. Browsers only consider the position in the row."""
    for before, child, after in zip([None, *row], list(row), [*row[1:], None], strict=False):
        base = child[0] if child.tag in _SCRIPTS else child
        text = base.text or ""
        follows_operand = before is not None and (
            before.tag != "mo" or before.text in (_BRACKETS - _OPENING) | _ORDINARY_SYMBOLS | {"!"}
        )
        if base.tag in {"mi", "mo"} and len(text) > 1 and text[:2].isalpha():
            base.tag = "mo"
            base.set("lspace", _THIN if follows_operand else "0em")
            base.set("rspace", "0em" if after is None or after.text in _OPENING else _THIN)
        elif text in {"−", "+", "±"} and not follows_operand:
            base.set("form", "prefix")
        if child.tag in {"munder", "mover", "munderover"} and base.tag in {"mo", "mstyle"}:
            # Firefox leaves such an operator's spacing out of the formula's width, which would clip the end.
            next(base.iter("mo"), base).attrib.update(_UNSPACED)
            index = list(row).index(child)
            row[index : index + 1] = [Element("mspace", width=_THIN), child, Element("mspace", width=_THIN)]
