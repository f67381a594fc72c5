"""Finds the rows of a bulk preview that may still be in use, so that they are marked and come first."""

import re
from collections.abc import Sequence
from typing import Final, NamedTuple

from bulletin.cli.output import Printer, format_time, name_list, shown_name
from bulletin.core.errors import N_

RECENT_SECONDS: Final = 14 * 86_400

_TERM: Final = re.compile(r"(?<!\d)20\d\d(?:[-./]\d)?(?!\d)")
"""Matches a year, or a term such as 2027-1."""

_DOUBTS: Final = {
    "administrator": N_("administrator"),
    "teacher": N_("may invite"),
    "staff": N_("owner or moderator of a space"),
    "bot": N_("bot"),
    "enrolled": N_("in an active space"),
    "renamed": N_("its title names another term"),
    "active": N_("not archived"),
    "recent": N_("recent posts"),
}
"""The text of each doubt by its name in JSON output, the gravest first."""


class SignsOfUse(NamedTuple):
    """The reasons to doubt that a space or a person belongs in a bulk change, and their last post's time."""

    doubts: tuple[str, ...]
    last_post_at: float | None

    @classmethod
    def of(cls, last_post_at: float | None, now: float, **applies: bool) -> SignsOfUse:
        """Collect the doubts that apply, and add ``recent`` if the last post is."""
        applies["recent"] = last_post_at is not None and now - last_post_at < RECENT_SECONDS
        return cls(tuple(filter(applies.get, _DOUBTS)), last_post_at)

    @property
    def is_in_use(self) -> bool:
        """Whether a bulk change leaves the row out. A recent post doesn't count: every term ends with some."""
        return any(each != "recent" for each in self.doubts)

    @property
    def sort_key(self) -> tuple[list[bool], float]:
        """The key that sorts the gravest doubts first, and then the latest posts."""
        return [each not in self.doubts for each in _DOUBTS], -(self.last_post_at or 0)

    def describe_doubts(self, show: Printer) -> str:
        return ", ".join(show.translate(_DOUBTS[each]) for each in self.doubts)

    def mark(self, show: Printer, line: str) -> str:
        """Return a preview's line, with a leading ``!`` and the doubts if there are any."""
        return f"! {line} ({self.describe_doubts(show)})" if self.doubts else line


def names_another_term(name: str, title: str, expected_title: str = "") -> bool:
    """Return whether a title has a year or a term other than those of the name and the expected title.

    A different title alone means nothing, since ``space sync`` gives one to every class of an export.
    """
    own, shown, expected = (
        {re.sub(r"\D", "", term) for term in _TERM.findall(text)} for text in (name, title, expected_title)
    )
    return bool(own) and any(not any(term.startswith(each) for term in own) for each in shown - expected)


def format_date(seconds: float | None) -> str:
    return "-" if seconds is None else format_time(seconds).partition(" ")[0]


def name_with_title(show: Printer, name: str, title: str) -> str:
    if title in {"", name}:
        return shown_name(name)
    return show.translate(N_("{name}, titled '{title}'"), name=shown_name(name), title=title)


def say_doubtful(show: Printer, names: Sequence[str]) -> None:
    """Repeat the marked names below a preview, whose first rows may have scrolled away."""
    if names:
        message = N_("Check the rows marked with ! ({number}), which may still be in use: {names}")
        show.say(message, number=len(names), names=name_list(names))
