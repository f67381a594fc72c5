"""Names the busiest accounts, for ``doctor``."""

from typing import Final

from bulletin.cli.admin.command_runner import Admin
from bulletin.client.attachments import format_size
from bulletin.core.errors import N_
from bulletin.core.operations.traffic import ListBusiest
from bulletin.i18n import UserError
from bulletin.runtime.escape import escape_controls

SHOWN_MAX: Final = 3

WRITES_MIN: Final = 100
READS_MIN: Final = 3000
"""Less than both is not worth a line. An idle web role alone makes 600 reads in ten minutes."""


async def say_busiest(admin: Admin) -> None:
    try:
        reply = await admin.board.ask(ListBusiest())
    except UserError:
        return  # The other lines of ``doctor`` explain an outage or an unfinished upgrade.
    busy = [each for each in reply.accounts if each.writes >= WRITES_MIN or each.reads >= READS_MIN]
    for each in busy[:SHOWN_MAX]:
        admin.show.say(
            N_("Busy in the last minutes: {name}, with {writes} writes ({size}) and about {reads} reads."),
            name=escape_controls(each.name) or admin.show.translate(N_("(without a login)")),
            writes=each.writes,
            size=format_size(each.size),
            reads=each.reads,
        )


def suggest_cleanup(admin: Admin) -> None:
    template = N_(
        "If one account has flooded the disk, mute it and delete all that it sent in the last day: {command}"
    )
    words = ("users", "--delete-recent", "--everything", admin.show.translate(N_("NAME")), "mute", "1d")
    admin.show.say(template, command=admin.command(*words))
