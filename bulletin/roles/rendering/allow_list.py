"""Copies the allowed elements and attributes of untrusted MathML into a JSON tree."""

import re
from typing import Any, Final
from xml.etree.ElementTree import Element

DEPTH_MAX: Final = 48
ELEMENTS_MAX: Final = 3000

TOKENS: Final = frozenset({"mi", "mn", "mo", "mtext"})
"""The elements that contain text."""

ARITIES: Final = {
    **dict.fromkeys(("mfrac", "mroot", "msub", "msup", "munder", "mover"), 2),
    **dict.fromkeys(("msubsup", "munderover"), 3),
}
_CONTAINERS: Final = frozenset(
    {"math", "mrow", "mstyle", "msqrt", "mphantom", "mspace", "mtable", "mtr", "mtd"}
)

_BOOLEANS: Final = (
    "accent",
    "accentunder",
    "displaystyle",
    "largeop",
    "movablelimits",
    "stretchy",
    "symmetric",
)
_ATTRIBUTES: Final = {
    **dict.fromkeys(_BOOLEANS, "true|false"),
    **dict.fromkeys(("width", "lspace", "rspace", "minsize", "maxsize"), r"[0-3](\.[0-9]{1,4})?(em|ex|cm)"),
    "class": "(tex-(box|cancel|overline|underline|aligned|rule-right|rule-below) ?){1,2}",
    "columnalign": "left|right",
    "display": "block",
    "form": "prefix|infix|postfix",
    "linethickness": "0",
    "mathvariant": "normal",
    "scriptlevel": "[012]",
}
"""The pattern of each attribute's values. None can link, color or move anything."""


def allowed_tree(root: Element) -> list[Any]:
    """Return ``[name, attributes, *children]``, where a child is such a list or a text.

    :raises ValueError: the formula is too large, or has an unknown or incomplete element.
    """
    if sum(1 for _ in root.iter()) > ELEMENTS_MAX:
        raise ValueError("too many elements")
    return _copy(root, 0)


def _copy(element: Element, depth: int) -> list[Any]:
    name = element.tag
    attributes = {
        key: value
        for key, value in element.items()
        if key in _ATTRIBUTES and re.fullmatch(_ATTRIBUTES[key], value)
    }
    if name in TOKENS and not len(element):
        return [name, attributes, element.text or ""]
    if depth >= DEPTH_MAX or not (name in _CONTAINERS or ARITIES.get(name) == len(element)):
        raise ValueError(f"<{name}> is not allowed here")
    return [name, attributes, *(_copy(child, depth + 1) for child in element)]
