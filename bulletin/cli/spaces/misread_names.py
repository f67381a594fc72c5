"""Keeps a wrongly guessed encoding from removing members.

One row in Windows-1252 makes a whole UTF-8 file look like a code page. ``João`` is then read as ``JoÃ£o``,
and the real João seems to be missing from the list. An editor guesses alike, so if somebody merely saves that
file as UTF-8, it really says ``JoÃ£o``.
"""

import re
from collections.abc import Callable, Iterator, Sequence
from contextlib import suppress
from typing import Final

from bulletin.cli.lists.enrolments import Enrolments
from bulletin.cli.spaces.sync_plan import Accounts, SpacePlan
from bulletin.client.space_names import folded
from bulletin.core.errors import N_
from bulletin.i18n import UserError
from bulletin.runtime.text_input import SPREADSHEETS, is_utf
from bulletin.transport.endpoints import quote_input

_GUESSED: Final = N_(
    "Line {line}: {given} is not on the board, and {member} would be removed. The file's encoding "
    "is a guess, so its accents may be misread. Save the file as UTF-8, and try again."
)
_DAMAGED: Final = N_(
    "Line {line}: the accents in {given} are damaged, and {member} would be removed. Correct the names in "
    "the file, or export the list again as UTF-8."
)


def check_for_misread_names(enrolments: Enrolments, plans: Sequence[SpacePlan], accounts: Accounts) -> None:
    """Refuse plans that may remove somebody only because a name with an accent was misread."""
    is_guess = not all(map(is_utf, enrolments.encodings.values()))
    existing = {folded(plan.name) for plan in plans if plan.existing}

    def is_on_board(name: str) -> bool:
        return bool(accounts.find(name)) or folded(name) in existing

    def is_doubtful(name: str) -> bool:
        return not name.isascii() and (is_guess or _is_damaged(name, is_on_board))

    listed = {row.space for row in enrolments.rows}
    new_spaces = [name for name in listed if folded(name) not in existing]
    if suspect := next(_suspects(plans, new_spaces, accounts, is_doubtful), None):
        name, member = suspect
        message, line = _GUESSED if is_guess else _DAMAGED, enrolments.places[name]
        raise UserError(message, line=line, given=quote_input(name), member=quote_input(member))


def _is_damaged(name: str, is_on_board: Callable[[str], bool]) -> bool:
    """Return whether another program has misread a name, before it saved the file."""
    for code_page in SPREADSHEETS:
        # The error means that the name is not UTF-8 which was misread in this code page.
        with suppress(UnicodeError):
            if is_on_board(name.encode(code_page).decode()):
                return True
    return "\N{REPLACEMENT CHARACTER}" in name


def _suspects(
    plans: Sequence[SpacePlan],
    new_spaces: Sequence[str],
    accounts: Accounts,
    is_doubtful: Callable[[str], bool],
) -> Iterator[tuple[str, str]]:
    """Yield each unknown name that may be misread, with a member whom the mistake would remove."""
    # If a space's name is misread in some rows, everybody in those rows seems to be missing.
    twins = {_plain_letters(name): name for name in filter(is_doubtful, new_spaces)}
    for plan in filter(lambda each: each.removed, plans):
        unknown = sorted(filter(is_doubtful, plan.unknown))
        accented = [user for user in plan.removed if not accounts.claimed.get(user, user).isascii()]
        if unknown and accented:
            yield unknown[0], accented[0]
        if not plan.name.isascii() and (twin := twins.get(_plain_letters(plan.name))):
            yield twin, plan.removed[0]


def _plain_letters(name: str) -> str:
    """Return the part of a name that reads the same in every encoding."""
    return re.sub("[^a-z0-9]", "", name.lower())
