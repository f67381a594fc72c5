"""The commands ``block`` and ``unblock``."""

from bulletin.cli.output import CommandContext
from bulletin.core.errors import N_
from bulletin.runtime.escape import escape_controls


async def block(host: CommandContext, user: str | None, *, remove: bool = False) -> None:
    """Block or unblock a person. Without a name, print the blocked people."""
    if user is None:
        for name in (names := await host.board.blocked()):
            host.show.result([escape_controls(name)], user=name, blocked=True)
        if not names:
            host.show.notice(N_("You haven't blocked anybody."))
        return
    user = user.removeprefix("@")
    await host.board.block(user, remove=remove)
    message = (
        N_("{user} is not blocked.") if remove else N_("{user} is blocked. They aren't told, but may guess.")
    )
    host.show.say(message, user=host.board.spelled(user))
    host.show.record(user=host.board.spelled(user), blocked=not remove)
