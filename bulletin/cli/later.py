"""The commands for saved posts, reminders and scheduled posts."""

from collections.abc import Awaitable, Callable, Sequence
from typing import Any, Final

import attrs

from bulletin.cli.arguments import AT, CHANNEL, NUMBER, OLDER, POST_TEXT, WEEKLY, limit_option
from bulletin.cli.output import (
    CONTINUATION_PREFIX,
    DETAIL_INDENT,
    CommandContext,
    Printer,
    escaped_lines,
    show_post,
    shown_name,
)
from bulletin.cli.parser import Argument, command, run_subcommand, subcommand
from bulletin.cli.times import describe_time, read_time, split_time
from bulletin.client.api import Board
from bulletin.core.errors import N_
from bulletin.core.limits import CLOCK_MAX
from bulletin.core.operations.later_replies import Later, SavedItem, Scheduled, ScheduledPost
from bulletin.core.wire.fields import to_fields
from bulletin.i18n import UserError
from bulletin.runtime.option_types import FLAG, Option, OptionType, integer
from bulletin.system.time_zone import local_zone
from bulletin.transport.endpoints import quote_input

SCHEDULED_NUMBER: Final = Argument(
    N_("NUMBER"), "number", OptionType(lambda text: integer(1, CLOCK_MAX).parse(text.removeprefix("#")))
)
TIME: Final = Argument(N_("TIME"), "at")
_OPTIONAL_TEXT: Final = attrs.evolve(POST_TEXT, optional=True)


def _board_of(host: CommandContext) -> Board:
    host.board.notes_language = host.show.language.code
    return host.board


def _weekly_zone() -> str:
    if not (zone := local_zone()):
        raise UserError(N_("This machine's time zone has no name. Set TZ to one such as America/Sao_Paulo."))
    return zone


def _with_text(confirmation: str, text: str | None) -> str:
    return f"{confirmation} {quote_input(text)}" if text else confirmation


def _rejoin_time(host: CommandContext, at: str, text: str | None) -> tuple[str, str | None]:
    """Rejoin a time such as ``8:00 pm``, which the shell has split into the time and the text.

    A text of several words must have been quoted, so it is left as it is.
    """
    if not text or len(text.split()) > 1:
        return at, text
    at, rest = split_time(host, at, text)
    return at, rest or None


# Scheduled posts


async def schedule(
    host: CommandContext,
    send: Callable[..., Awaitable[Scheduled]],
    stream: str,
    at: str,
    text: str,
    *,
    weekly: bool,
) -> None:
    """Schedule a post, and print the time and the text that were understood.

    :param send: schedules it, given ``at`` and ``weekly``.
    """
    zone, board, show = _weekly_zone() if weekly else "", _board_of(host), host.show
    scheduled = await send(at=read_time(host, at), weekly=weekly)
    confirmation = show.translate(
        N_("Scheduled for {stream} as number {number}: {time}"),
        stream=board.spelled(stream),
        number=scheduled.number,
        time=describe_time(show, scheduled.at, zone),
    )
    show.line(_with_text(confirmation, text))
    show.record(number=scheduled.number, at=scheduled.at)


def _describe(show: Printer, post: ScheduledPost) -> list[str]:
    place = shown_name(show.spaces.label(post.channel) if post.channel else post.receiver)
    reply = f" ↩ {post.reply}" if post.reply and post.channel else ""
    first, *rest = escaped_lines(post.message)
    time = describe_time(show, post.at, post.time_zone, post.weekdays)
    head = f"{post.number} {time} → {place}{reply}: {first}"
    return [head, *(CONTINUATION_PREFIX + line for line in rest)]


def show_as_notices(show: Printer, heading: str, posts: Sequence[ScheduledPost]) -> None:
    """Print posts that are not a command's result, on standard error."""
    show.notice(heading)
    for post in posts:
        for line in _describe(show, post):
            show.console.print_error(line)


def _show_scheduled(host: CommandContext, post: ScheduledPost) -> None:
    show, lines = host.show, _describe(host.show, post)
    if post.problem:
        status = N_("Stopped. {problem}") if post.is_stopped else N_("Skipped last time. {problem}")
        lines.append(DETAIL_INDENT + show.translate(status, problem=post.explanation))
    show.result(lines, **to_fields(post))


async def list_scheduled(host: CommandContext) -> None:
    """Print the posts and reminders that wait, the earliest first."""
    posts = (await _board_of(host).later()).scheduled
    for post in posts:
        _show_scheduled(host, post)
    if not posts:
        host.show.notice(N_("You have no scheduled posts or reminders."))


async def edit_scheduled(
    host: CommandContext,
    number: int,
    text: str | None = None,
    at: str | None = None,
    *,
    weekly: bool = False,
    once: bool = False,
) -> None:
    """Change a scheduled post, and print it as it is now. Without a change, a stopped one resumes."""
    if weekly:
        _weekly_zone()
    if at:
        at, text = _rejoin_time(host, at, text)
    board, time = _board_of(host), read_time(host, at) if at else None
    before = await board.scheduled_post(number)
    await board.reschedule(number, text or "", at=time, weekly=weekly if weekly or once else None)
    if text:  # A wrong number, or a time without --at, would lose it.
        show_as_notices(host.show, N_("The earlier text was:"), [before])
    for post in (await board.later()).scheduled:  # It may have been sent meanwhile.
        if post.number == number:
            _show_scheduled(host, post)


async def send_now(host: CommandContext, number: int) -> None:
    posted = await host.board.send_scheduled(number)
    host.show.posted(N_("Sent to {stream} as #{seq}."), posted.stream, posted)


command(
    "scheduled",
    N_("Lists the posts and reminders that wait. Nobody else sees them. To schedule a post, use post --at."),
    children=(
        subcommand("list", list_scheduled, N_("list them, the earliest first; this is the default")),
        subcommand(
            "edit",
            edit_scheduled,
            N_("change the text or the time, and resume a stopped post"),
            SCHEDULED_NUMBER,
            _OPTIONAL_TEXT,
            options=(
                AT,
                WEEKLY,
                Option("once", FLAG, N_("stop repeating it after its next time"), excludes=("weekly",)),
            ),
        ),
        subcommand("send", send_now, N_("send it now; a weekly post keeps its next time"), SCHEDULED_NUMBER),
    ),
    needs_user=True,
    lists_channels=True,
)(run_subcommand)


@command("unschedule", "", SCHEDULED_NUMBER, needs_user=True, lists_channels=True)
async def unschedule(host: CommandContext, number: int) -> None:
    """Cancel a post, and print it for the last time, so that a wrong number loses no text."""
    post = await _board_of(host).scheduled_post(number)
    await host.board.unschedule(number)
    host.show.say(N_("Cancelled:"))
    _show_scheduled(host, post)


# Saved posts and reminders


@command(
    "save",
    N_("Saves a post for you. For a private message, replace CHANNEL with the name of its recipient."),
    CHANNEL,
    NUMBER,
    options=(Option("remove", FLAG, N_("remove it from your saved posts, with its reminder")),),
    needs_user=True,
)
async def save(host: CommandContext, channel: str, seq: int, *, remove: bool = False) -> None:
    board = host.board
    before = await board.later() if remove else Later((), ())
    await board.save(channel, seq, remove=remove)
    stream = board.spelled(channel)
    if not remove:
        message = N_("Saved #{seq} in {stream}.")
    elif any((_stream_of(item), item.seq) == (stream, seq) for item in before.saved):
        message = N_("Removed #{seq} in {stream} from your saved posts.")
    else:
        raise UserError(N_("You have not saved #{seq} in {stream}. Check the list."), seq=seq, stream=stream)
    host.show.say(message, seq=seq, stream=stream)
    host.show.record(seq=seq)
    for post in before.scheduled:
        if post.about and (_stream_of(post.about), post.about.seq) == (stream, seq):
            show_as_notices(host.show, N_("Its reminder is cancelled too:"), [post])


def _stream_of(item: SavedItem) -> str:
    return item.channel or item.receiver


@command(
    "saved", "", options=(OLDER, limit_option(20)), needs_user=True, lists_channels=True, portuguese="salvas"
)
async def saved(host: CommandContext, **options: Any) -> None:
    """Print the saved posts, the latest saved first."""
    page, show = await host.board.saved(**options), host.show
    for item in page.saved:
        if show.json:
            show.record(**to_fields(item))
        elif item.post is None:
            message = N_("{stream} #{seq} (deleted, or you can no longer read it)")
            show.say(message, stream=_stream_of(item), seq=item.seq)
        else:
            await show_post(host, item.post, stream=True)
    if not page.saved:
        show.notice(N_("You have no saved posts."))
    elif page.more:
        show.next_page_hint("--before", page.saved[-1].number)


@command(
    "remind",
    N_(
        "Saves a post, and sends you a note with a link to it at TIME, such as 2h or 08:00. For a private "
        "message, replace CHANNEL with the name of its recipient."
    ),
    CHANNEL,
    NUMBER,
    TIME,
    _OPTIONAL_TEXT,
    needs_user=True,
)
async def remind(host: CommandContext, channel: str, seq: int, at: str, text: str | None) -> None:
    await set_reminder(host, channel, seq, *_rejoin_time(host, at, text))


async def set_reminder(host: CommandContext, channel: str, seq: int, at: str, text: str | None) -> None:
    reminder = await _board_of(host).remind(channel, seq, read_time(host, at), text or "")
    confirmation = host.show.translate(
        N_("You will be reminded of #{seq} in {stream}: {time}"),
        seq=seq,
        stream=host.board.spelled(channel),
        time=describe_time(host.show, reminder.at),
    )
    host.show.line(_with_text(confirmation, text))
    host.show.record(number=reminder.number, at=reminder.at)
