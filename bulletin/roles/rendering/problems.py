"""Why a formula can't be drawn. The page has a sentence for each kind."""

from typing import Literal


class FormulaError(Exception):
    """A formula that must be shown as its source.

    :param excerpt: the part of the source at fault, if that is known.
    """

    def __init__(
        self, kind: Literal["unknown", "unclosed", "syntax", "large", "layout"], excerpt: str = ""
    ) -> None:
        super().__init__(kind, excerpt)
        self.kind, self.excerpt = kind, excerpt
