"""Finds the option of a poll that the board refuses, since its reply names only the field."""

from collections.abc import Sequence

from bulletin.core.board.content.polls import OPTION_BYTES_MAX
from bulletin.core.board.text.validation import visible_form


def refused_option(options: Sequence[str]) -> str | None:
    """Return the first option that is too long or repeats an earlier one, or None."""
    seen = set()
    for option in (" ".join(each.split()) for each in options if isinstance(each, str)):
        if visible_form(option) in seen or len(option.encode(errors="replace")) > OPTION_BYTES_MAX:
            return option
        seen.add(visible_form(option))
    return None
