"""The examples of mentions in ``mention_cases.json``, against which both Python and the page are tested."""

import json
from pathlib import Path
from typing import NamedTuple


class Case(NamedTuple):
    """A text, the names and display names on the board, and whom the text mentions there.

    :param legacy: whom it mentions in a post from before revision 3, if that differs. ``@`` stands for everyone.
    """

    text: str
    people: dict[str, str]
    users: frozenset[str]
    everyone: bool
    legacy: list[str] | None


_TABLE = json.loads(Path(__file__).with_suffix(".json").read_text("utf-8"))

CASES = [
    Case(
        case["text"],
        _TABLE["people"] | case.get("people", {}),
        frozenset(case["users"]),
        case["everyone"],
        case.get("legacy"),
    )
    for case in _TABLE["cases"]
]

USERS = tuple(name for name, display_name in _TABLE["people"].items() if not display_name)

MENTIONS = {
    case.text: set(case.users)
    for case in CASES
    if case.people == _TABLE["people"] and case.users <= set(USERS) and not case.everyone
}
"""The cases that involve neither display names nor ``@all``: each text with the users that it mentions."""

HANDLES = _TABLE["handles"]
HANDLE_CASES = [
    case | {"people": _TABLE["people"] | case.get("people", {})} for case in _TABLE["handle_cases"]
]
