"""Finds the subtitles that divide a list, as "Leavers:" does. The rows below each one are a group."""

from collections.abc import Callable, Iterable, Sequence
from itertools import pairwise
from typing import Final

from bulletin.core.board.text.name_words import words_of
from bulletin.core.class_lists.roles import OUTSIDER, role_of
from bulletin.core.class_lists.rows import Row, bare, keyword
from bulletin.core.class_lists.status import Status, meaning, says_absent

SUBTITLE: Final = "subtitle"
"""The heading of these groups. The rows above the first subtitle have the empty value."""


def admits(subtitle: str) -> bool | None:
    """Return whether the people below a subtitle belong to the class, or None if its words are unknown."""
    singular = "".join(word.removesuffix("s") for word in words_of(subtitle))
    for word in keyword(subtitle), singular:
        if says_absent(word) or role_of(word) == OUTSIDER:
            return False
        if role_of(word) in ("member", "moderator", "owner") or meaning(word) is Status.ACTIVE:
            return True
    return None


class Subtitles:
    """The subtitles among some rows. A row that might also be an unknown person counts only if it stands out.

    :param is_person: whether some cells name an account.
    :param may_be_person: whether a row's only cell, at this position, is like that of a person.
    """

    def __init__(
        self,
        rows: Sequence[Row],
        is_person: Callable[[list[str]], bool],
        may_be_person: Callable[[int, str], bool],
    ) -> None:
        after_blank = {row.line for above, row in pairwise(rows) if row.line > above.line + 1}
        if 2 * len(after_blank) > len(rows):  # double spacing
            after_blank.clear()

        def text_of(row: Row) -> str:
            # A workbook repeats a merged cell.
            first, *others = cells = list(dict.fromkeys(filter(None, row.cells)))
            has_colon = first.endswith(":")
            if (others and not has_colon) or not any(map(str.isalpha, first)) or is_person(cells):
                return ""
            stands_out = (
                has_colon or row.line in after_blank or not may_be_person(row.cells.index(first), bare(first))
            )
            return first if stands_out or admits(first) is not None else ""

        self.rows: Final[list[Row]] = []
        """The other rows."""
        self.footer: Final[list[Row]] = []
        """The last rows, if they only look like subtitles. Callers report them, since each may be a person."""
        self._above: Final[dict[int, str]] = {}
        subtitle = ""
        for row in rows:
            if text := text_of(row):
                subtitle = f"{subtitle} {text}" if self.footer else text
                self.footer.append(row)
            else:
                self.footer.clear()
                self.rows.append(row)
                self._above[row.line] = subtitle

    def of(self, rows: Iterable[Row]) -> list[str]:
        """Return the subtitle above each of some `rows`."""
        return [self._above.get(row.line, "") for row in rows]
