"""The commands ``block`` and ``unblock``."""

import attrs

from bulletin.cli.arguments import USER
from bulletin.cli.output import CommandContext
from bulletin.cli.parser import command
from bulletin.core.errors import N_
from bulletin.runtime.escape import escape_controls


@command(
    "block",
    N_(
        "A blocked person and their bots can't write to you privately or add you to a group. Their posts "
        "don't notify you. Nobody else can read your list. It needs a password."
    ),
    attrs.evolve(USER, optional=True),
    needs_user=True,
)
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


@command("unblock", "", USER, needs_user=True)
async def unblock(host: CommandContext, user: str) -> None:
    await block(host, user, remove=True)
