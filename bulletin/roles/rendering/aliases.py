"""The commands and environments that ``math-core`` lacks, each with its equivalent."""

from typing import Final

_PORTUGUESE_FUNCTIONS: Final = "sen senh tg tgh cotg cossec arcsen arcsenh arctg arctgh arccotg arccossec"

COMMANDS: Final = {
    **{name: rf"\operatorname{{{name}}}" for name in _PORTUGUESE_FUNCTIONS.split()},
    **{name: rf"\mathbb{{{name}}}" for name in "NZQRC"},
    **dict.fromkeys(("dotsc", "dotso"), r"\ldots"),
    **dict.fromkeys(("dotsb", "dotsm", "dotsi"), r"\cdots"),
    **dict.fromkeys(("hbox", "mbox", "textrm", "textnormal", "textup"), r"\text{#1}"),
    "emph": r"\textit{#1}",
    "pmb": r"\boldsymbol{#1}",
    "cr": r"\\",
    "mathclap": "{#1}",
    "euro": r"\text{€}",
    "LaTeX": r"\text{LaTeX}",
    # These only affect sizes, or a printed page.
    **dict.fromkeys(("tiny", "scriptsize", "footnotesize", "small", "normalsize"), ""),
    **dict.fromkeys(("large", "Large", "LARGE", "huge", "Huge"), ""),
    **dict.fromkeys(("allowbreak", "nobreak", "qedhere", "nonumber", "notag"), ""),
}

ENVIRONMENTS: Final = {
    # Automatic numbers would start again in each formula. The starred forms show only explicit tags.
    **{name: f"{name}*" for name in ("align", "gather", "multline")},
    # In an equation, the converter would drop line breaks.
    **dict.fromkeys(("equation", "equation*", "displaymath", "math"), "gather*"),
    "smallmatrix": "matrix",
    **dict.fromkeys(("alignat", "alignat*", "flalign", "flalign*"), "align*"),
    **dict.fromkeys(("split", "alignedat"), "aligned"),
    **dict.fromkeys(("eqnarray", "eqnarray*"), "darray"),
    **{f"{kind}matrix*": f"{kind}matrix" for kind in ("", *"pbBvV")},
}
