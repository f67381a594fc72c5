"""The ``quiet`` command, for quiet hours, quiet days and pauses of notifications."""

from bulletin.cli.arguments import WHEN
from bulletin.cli.moderation import parse_duration
from bulletin.cli.output import CommandContext, format_time
from bulletin.cli.parser import command
from bulletin.cli.times import name_weekdays
from bulletin.core.board.settings import PAUSE, QUIET_DAYS, QUIET_HOURS
from bulletin.core.errors import N_
from bulletin.system.time_zone import local_zone


def _with_zone(words: list[str]) -> str:
    """Join the words of hours or days, and add this machine's time zone unless they end with another."""
    return " ".join(words if words and not words[-1][0].isdigit() else (*words, local_zone()))


@command(
    "quiet",
    N_(
        "Stops notifications and sounds on all your devices. WHEN is a daily interval such as 22:00-07:00, "
        "followed by a time zone unless it is this machine's; off; pause, for an hour or a time such as 30m; "
        "resume; days 67, for all of Saturday and Sunday; or days off."
    ),
    WHEN,
    needs_user=True,
)
async def quiet(host: CommandContext, words: tuple[str, ...]) -> None:
    """Change the quiet hours, the quiet days or the pause if there are words, and print them all."""
    board, show = host.board, host.show
    match " ".join(words).lower().split():
        case ["pause" | "pausar", *duration]:
            await board.pause_notifications(parse_duration("".join(duration) or "1h"))
        case ["resume" | "retomar"]:
            await board.pause_notifications(None)
        case ["off" | "desligar"]:
            await board.set_quiet_hours(None)
        case ["days" | "dias", "off" | "desligar"]:
            await board.set(QUIET_DAYS, None)
        case ["days" | "dias", *period]:
            await board.set(QUIET_DAYS, _with_zone(period))
        case [_, *_] as period:
            await board.set_quiet_hours(_with_zone(period))
    settings = await board.settings(mine=True)
    hours, until = settings.get(QUIET_HOURS) or None, settings.get(PAUSE) or 0
    show.say(N_("Quiet hours: {hours}") if hours else N_("You have no quiet hours."), hours=hours)
    if days := settings.get(QUIET_DAYS) or None:
        digits, zone = days.split(" ")
        show.say(N_("Quiet days: {days} ({zone})"), days=name_weekdays(show, map(int, digits)), zone=zone)
    if is_paused := until > host.now().wall:
        show.say(N_("Notifications are paused until {time}."), time=format_time(until, show.zone))
    show.record(quiet_hours=hours, quiet_days=days, paused_until=until if is_paused else None)
