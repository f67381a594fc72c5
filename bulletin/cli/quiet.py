"""The ``quiet`` command, for quiet hours and pauses of notifications."""

from bulletin.cli.arguments import WHEN
from bulletin.cli.moderation import parse_duration
from bulletin.cli.output import CommandContext, format_time
from bulletin.cli.parser import command
from bulletin.core.board.settings import PAUSE, QUIET_HOURS
from bulletin.core.errors import N_
from bulletin.system.time_zone import local_zone


@command(
    "quiet",
    N_(
        "Stops notifications and sounds on all your devices. WHEN is a daily interval such as 22:00-07:00, "
        "followed by a time zone unless it is this machine's; off; pause, for an hour or a time such as 30m; "
        "or resume."
    ),
    WHEN,
    needs_user=True,
)
async def quiet(host: CommandContext, words: tuple[str, ...]) -> None:
    """Change the quiet hours or the pause if there are words, and print both."""
    board, show = host.board, host.show
    match " ".join(words).lower().split():
        case ["pause" | "pausar", *duration]:
            await board.pause_notifications(parse_duration("".join(duration) or "1h"))
        case ["resume" | "retomar"]:
            await board.pause_notifications(None)
        case ["off" | "desligar"]:
            await board.set_quiet_hours(None)
        case [*_, last]:
            zone = local_zone() if last[0].isdigit() else ""
            await board.set_quiet_hours(" ".join((*words, zone)))
    settings = await board.settings(mine=True)
    hours, until = settings.get(QUIET_HOURS) or None, settings.get(PAUSE) or 0
    show.say(N_("Quiet hours: {hours}") if hours else N_("You have no quiet hours."), hours=hours)
    if is_paused := until > host.now().wall:
        show.say(N_("Notifications are paused until {time}."), time=format_time(until, show.zone))
    show.record(quiet_hours=hours, paused_until=until if is_paused else None)
