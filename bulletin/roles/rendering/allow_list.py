"""Copies untrusted MathML into a JSON tree.

Dropping an element or an attribute could change what a formula says. So whatever is neither allowed nor
known to be mere layout refuses the whole formula.
"""

import re
from typing import Any, Final
from xml.etree.ElementTree import Element

from bulletin.roles.rendering.problems import FormulaError

DEPTH_MAX: Final = 48
ELEMENTS_MAX: Final = 3000

_TOKENS: Final = frozenset({"mi", "mn", "mo", "mtext"})
"""The elements that contain text."""

_CONTAINERS: Final = re.compile(
    "math|mrow|mstyle|mfrac|msqrt|mroot|mphantom|mpadded|mspace|mtable|mtr|mtd"
    "|msub|msup|msubsup|munder|mover|munderover|mmultiscripts|mprescripts"
)
_TEXT_STYLES: Final = {
    "b": "tex-bold",
    "i": "tex-italic",
    "em": "tex-italic",
    "code": "tex-code",
    "span math-core-sans-serif-font": "tex-sans",
    "span font-variant-caps: small-caps": "tex-small-caps",
}
"""The class for each HTML element inside a text, by its name and the values of its attributes."""

_LENGTH: Final = r"0|1?[0-9](\.[0-9]+)?(r?em|ex)"
_ATTRIBUTES: Final = {
    **dict.fromkeys(("accent", "accentunder", "displaystyle", "largeop"), "true|false"),
    **dict.fromkeys(("movablelimits", "stretchy", "symmetric"), "true|false"),
    **dict.fromkeys(("width", "height", "depth", "lspace", "rspace", "minsize", "maxsize"), _LENGTH),
    "display": "block",
    "form": "prefix|infix|postfix",
    "linethickness": "0(pt|em)?",
    "mathvariant": "normal",
    "scriptlevel": "[012]",
}
"""The pattern of each attribute's values. None can link, hide or move anything far."""

_STYLE: Final = re.compile(
    r"text-align: ?(left|right|center)|justify-items: ?(start|end|center)"
    rf"|padding-(left|right|top|bottom): ?({_LENGTH})|margin-left: ?-0\.[0-9]+r?em"
    r"|border-(left|right|top|bottom): ?0\.[0-9]+em (solid|dashed|double) currentcolor"
)
_COLOR: Final = re.compile("color: ?(#[0-9A-Fa-f]{6})")
_NOTATION: Final = re.compile("box|(up|down)diagonalstrike")


def allowed_tree(root: Element) -> list[Any]:
    """Return ``[name, attributes, *children]``, where a child is such a list or a text.

    :raises FormulaError: the formula is too large, or has something that is not allowed.
    """
    if sum(1 for _ in root.iter()) > ELEMENTS_MAX:
        raise FormulaError("large")
    return _copy(root, 0)


def _copy(element: Element, depth: int) -> list[Any]:
    if depth >= DEPTH_MAX:
        raise FormulaError("large")
    if element.tag in _TOKENS:
        return _copy_token(element)
    if element.tag == "menclose":  # MathML Core lacks it, so the stylesheet draws its lines.
        notations = element.get("notation", "").split()
        _require(all(map(_NOTATION.fullmatch, notations)))
        return [
            "mrow",
            {"class": " ".join(f"tex-{each}" for each in notations)},
            _copy(element[0], depth + 1),
        ]
    if element.tag in ("mover", "munder") and element[1].text == "\u0332":  # Not every browser stretches it.
        return ["mrow", {"class": f"tex-{element.tag[1:]}line"}, _copy(element[0], depth + 1)]
    if (
        element.tag == "mover" and element[1].text == "\u20d7"
    ):  # WebKit would put it over the previous letter.
        return [
            "mover",
            {"accent": "false"},
            _copy(element[0], depth + 1),
            ["mo", _attributes(element[1]), "→"],
        ]
    if element.tag == "msup" and element[1].text in ("′", "″", "‴"):  # These glyphs are raised already.
        element.tag = "mrow"
        element[1].attrib |= {"lspace": "0", "rspace": "0"}
    _require(_CONTAINERS.fullmatch(element.tag))
    return [element.tag, _attributes(element), *(_copy(child, depth + 1) for child in element)]


def _copy_token(token: Element) -> list[Any]:
    attributes, (_, *inner) = _attributes(token), token.iter()
    styles = [" ".join([each.tag, *each.attrib.values()]) for each in inner]
    _require(all(each in _TEXT_STYLES for each in styles))
    if inner:
        attributes["class"] = " ".join(_TEXT_STYLES[each] for each in styles)
    return [token.tag, attributes, "".join(token.itertext())]


def _attributes(element: Element) -> dict[str, str]:
    attributes = dict(element.attrib)
    style = attributes.pop("style", "")
    _require(all(re.fullmatch(_ATTRIBUTES.get(key, "(?!)"), value) for key, value in attributes.items()))
    if style.startswith("width"):  # A table with tags would fill the line, and a phone has no room for that.
        return attributes | ({"class": "tex-margin"} if element.tag == "mtd" else {})
    declarations = [_declaration(each.strip()) for each in style.split(";") if each.strip()]
    return attributes | ({"style": ";".join(declarations)} if declarations else {})


def _declaration(text: str) -> str:
    if color := _COLOR.fullmatch(text):  # Mixed with the text's color, it is legible in both themes.
        return f"color:color-mix(in srgb,{color[1]} 55%,var(--text))"
    _require(_STYLE.fullmatch(text))
    return text


def _require(is_allowed: object) -> None:
    if not is_allowed:
        raise FormulaError("layout")
