"""Keeps a wrongly guessed encoding from removing members.

One row in Windows-1252 makes a whole UTF-8 file look like a code page. ``João`` is then read as ``JoÃ£o``,
and the real João seems to be missing from the list.
"""

import re
from collections.abc import Iterator, Sequence

from bulletin.cli.lists.enrolments import Enrolments
from bulletin.cli.spaces.sync_plan import Accounts, SpacePlan
from bulletin.client.space_names import folded
from bulletin.core.errors import N_
from bulletin.i18n import UserError
from bulletin.runtime.text_input import is_utf
from bulletin.transport.endpoints import quote_input


def check_for_misread_names(enrolments: Enrolments, plans: Sequence[SpacePlan], accounts: Accounts) -> None:
    """Refuse plans that may remove somebody only because a name with an accent was misread."""
    if all(map(is_utf, enrolments.encodings.values())):
        return
    if suspect := next(_suspects(enrolments, plans, accounts), None):
        name, member = suspect
        message = N_(
            "Line {line}: {given} is not on the board, and {member} would be removed. The file's encoding "
            "is a guess, so its accents may be misread. Save the file as UTF-8, and try again."
        )
        line = enrolments.places[name]
        raise UserError(message, line=line, given=quote_input(name), member=quote_input(member))


def _suspects(
    enrolments: Enrolments, plans: Sequence[SpacePlan], accounts: Accounts
) -> Iterator[tuple[str, str]]:
    """Yield each unknown name that may be misread, with a member whom that would remove."""
    existing = {folded(plan.name) for plan in plans if plan.existing}
    listed = {row.space for row in enrolments.rows if not row.space.isascii()}
    # If a space's name is misread in some rows, everybody in those rows seems to be missing.
    twins = {_plain_letters(name): name for name in listed if folded(name) not in existing}
    for plan in filter(lambda each: each.removed, plans):
        unknown = sorted(name for name in plan.unknown if not name.isascii())
        accented = [user for user in plan.removed if not accounts.claimed.get(user, user).isascii()]
        if unknown and accented:
            yield unknown[0], accented[0]
        if not plan.name.isascii() and (twin := twins.get(_plain_letters(plan.name))):
            yield twin, plan.removed[0]


def _plain_letters(name: str) -> str:
    """Return the part of a name that reads the same in every encoding."""
    return re.sub("[^a-z0-9]", "", name.lower())
