"""The commands and environments that ``math-core`` lacks, each with its equivalent."""

from typing import Final

_PORTUGUESE_FUNCTIONS: Final = "sen senh tg tgh cotg cossec arcsen arcsenh arctg arctgh arccotg arccossec"

COMMANDS: Final = {
    **{name: rf"\operatorname{{{name}}}" for name in _PORTUGUESE_FUNCTIONS.split()},
    **{name: rf"\mathbb{{{name}}}" for name in "NZQRC"},
    **dict.fromkeys(("dotsc", "dotso"), r"\ldots"),
    **dict.fromkeys(("dotsb", "dotsm", "dotsi"), r"\cdots"),
    **dict.fromkeys(("hbox", "mbox", "textrm", "textnormal", "textup", "textmd", "clap"), r"\text{#1}"),
    "emph": r"\textit{#1}",
    "pmb": r"\boldsymbol{#1}",
    "cr": r"\\",
    **dict.fromkeys(("mathclap", "mathnormal", "smash", "vcenter"), "{#1}"),
    "sout": r"\cancel{#1}",
    "underbar": r"\underline{#1}",
    "strut": r"\mathstrut",
    "intop": r"\int\limits",
    "varliminf": r"\liminf",
    "varlimsup": r"\limsup",
    "varinjlim": r"\operatorname*{inj\,lim}",
    "varprojlim": r"\operatorname*{proj\,lim}",
    "TeX": r"\text{TeX}",
    "euro": r"\text{€}",
    "LaTeX": r"\text{LaTeX}",
    # These only affect sizes, or a printed page.
    **dict.fromkeys(("tiny", "Tiny", "scriptsize", "footnotesize", "small", "normalsize"), ""),
    **dict.fromkeys(("large", "Large", "LARGE", "huge", "Huge"), ""),
    **dict.fromkeys(("allowbreak", "nobreak", "qedhere", "nonumber", "notag", "oldstyle", "hfill"), ""),
}

TABLE_COMMANDS: Final = {
    **{f"{kind}matrix": f"{kind}matrix" for kind in ("", "small", *"pbBvV")},
    "array": "matrix",
    "cases": "cases",
    "displaylines": "gathered",
    **dict.fromkeys(("eqalign", "eqalignno"), "aligned"),
}
r"""The environment for each command that takes its rows as an argument, such as plain TeX's ``\pmatrix``."""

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
