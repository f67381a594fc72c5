"""Names the accounts that wrong passwords have locked, for ``doctor``."""

from bulletin.cli.admin.command_runner import Admin
from bulletin.core.errors import N_
from bulletin.core.operations.logins import ListLockouts
from bulletin.i18n import UserError
from bulletin.runtime.escape import escape_controls


async def say_lockouts(admin: Admin) -> None:
    """Print the recent lockouts. They are no finding, or any stranger could change the exit status."""
    try:
        reply = await admin.board.ask(ListLockouts())
    except UserError:
        return  # The other lines of ``doctor`` explain an outage or an unfinished upgrade.
    if not reply.accounts:
        return
    names = ", ".join(f"{escape_controls(each.name)} ({each.count}x)" for each in reply.accounts)
    unlisted = reply.total - len(reply.accounts)
    template = N_(
        "Locked by wrong passwords in the last hour: {names}. If this repeats, somebody may be guessing. A "
        "reset link lets the holder log in."
    )
    say = admin.show.notice if admin.show.json else admin.show.say
    say(template, names=f"{names}, +{unlisted}" if unlisted else names)
