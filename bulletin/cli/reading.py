"""The commands that show and follow posts, and save their attachments."""

from collections.abc import Awaitable, Callable, Collection
from functools import partial
from pathlib import Path
from typing import Any, Final

import attrs

from bulletin.cli.arguments import BEFORE, CHANNEL, COUNT_MAX, LOCAL, NUMBER, SINCE, limit_option
from bulletin.cli.command_runner import CommandRunner
from bulletin.cli.outage_notice import OutageMonitor
from bulletin.cli.output import BOARD_RESET_NOTICE, CommandContext, show_post
from bulletin.cli.parser import Argument, command
from bulletin.cli.posting import (
    _warn_about_privacy,
)
from bulletin.cli.progress import Progress
from bulletin.client.connection import NoAnswer, Refused, as_definite
from bulletin.client.options import TEXT
from bulletin.core.client.caller import Unreachable
from bulletin.core.client.naming import normalize_name
from bulletin.core.client.reader import Delivered, Event, Failed, Revised, WasReset
from bulletin.core.client.streams import Stream
from bulletin.core.errors import N_
from bulletin.core.limits import PAGE_POSTS_DEFAULT, PAGE_POSTS_MAX
from bulletin.core.operations.replies import PublishedPage
from bulletin.i18n import UserError
from bulletin.runtime.errors import UsageError
from bulletin.runtime.escape import escape_controls
from bulletin.runtime.option_types import DIRECTORY, Option, integer

TAIL_CHANNELS_MAX: Final = 900
"""Maximum channels that ``tail`` follows. A proxy allows 1000 topics per subscriber."""

_BEFORE: Final = attrs.evolve(BEFORE, excludes=("since",))


@command(
    "read",
    N_("Shows the posts in a channel. Without --since or --before, shows the latest ones."),
    CHANNEL,
    options=(SINCE, _BEFORE, limit_option(PAGE_POSTS_DEFAULT), LOCAL),
    covers_channel=True,
)
async def history(client: CommandRunner, channel: str, **page: Any) -> None:
    await _show_page(client, partial(client.board.history, channel), **page)


@command(
    "inbox",
    N_("Shows the private messages you received. Without --since or --before, shows the latest ones."),
    options=(
        Option(
            "with",
            TEXT,
            N_(
                "show your conversation with this user; --since and --before then take Lamport clock "
                "values instead of post numbers"
            ),
        ),
        SINCE,
        _BEFORE,
        limit_option(PAGE_POSTS_DEFAULT),
        LOCAL,
    ),
    needs_user=True,
)
async def inbox(client: CommandRunner, **page: Any) -> None:
    partner = page.pop("with")
    await _show_page(client, partial(client.board.inbox, partner), mixed=partner is not None, **page)
    if not page["local"]:  # the check needs a quorum
        await _warn_about_privacy(client, partner)


async def _show_page(
    client: CommandRunner,
    read: Callable[..., Awaitable[PublishedPage]],
    since: int | None,
    before: int | None,
    *,
    mixed: bool = False,
    **options: Any,
) -> None:
    """Fetch and print a page of posts.

    :param mixed: whether the posts come from several channels or inboxes. If so, ``since`` and ``before`` are
        Lamport clock values instead of post numbers.
    """
    page = await read(since=since, before=before, **options)
    for post in page.posts:
        await show_post(client, post, stream=mixed)
    if page.more and page.posts:
        option, edge = ("--before", page.posts[0]) if since is None else ("--since", page.posts[-1])
        client.show.next_page_hint(option, edge.clock if mixed else edge.seq)


@command(
    "tail",
    N_("Shows the latest posts in one or more channels, then follows new ones. Press Ctrl-C to stop."),
    Argument(N_("CHANNEL"), "channels", many=True),
    options=(
        SINCE,
        Option("limit", integer(0, PAGE_POSTS_MAX), N_("how many earlier posts to show first"), "10"),
        Option("count", integer(1, COUNT_MAX), N_("stop after this many posts")),
    ),
    needs_proxy=True,
    lists_channels=True,
    covers_channel=True,
)
async def tail(
    client: CommandRunner, channels: tuple[str, ...], *, since: int | None, limit: int, count: int | None
) -> None:
    if not client.options["exact"]:
        channels = tuple(map(normalize_name, channels))
    channels = tuple(dict.fromkeys(channels))
    if len(channels) > TAIL_CHANNELS_MAX:
        raise UsageError(N_("this command takes at most {most} channels"), most=TAIL_CHANNELS_MAX)
    if since is not None and len(channels) > 1:
        raise UsageError(N_("--since works with one channel only"))
    outage_hint = N_("New posts will be shown when the board answers again.")
    monitor = OutageMonitor(client.link, client.now, client.show.notice, client.show.language, outage_hint)
    client.link.on_link_change = monitor.on_link_change
    client.every(1.0, monitor.tick)
    client.run_until_interrupted()
    started: set[Stream] = set()
    async for event in client.board.events(*channels, since=since, last=limit):
        monitor.record_outcome(event.why if isinstance(event, Failed) else None)
        if isinstance(event, Failed):
            _raise_unless_transient(client, event, started, several=len(channels) > 1)
            continue
        started.add(event.stream)
        await _show_event(client, event, several=len(channels) > 1)
        if count is not None and isinstance(event, Delivered):
            count -= 1
            if not count:
                return


def _raise_unless_transient(
    client: CommandRunner, event: Failed, started: Collection[Stream], *, several: bool
) -> None:
    """Raise an error for a failed read of a channel or inbox, unless the read is worth retrying.

    It is worth retrying if the failure is temporary and an earlier read of that channel or inbox succeeded.

    :raises Refused: the board refuses to serve the channel.
    :raises NoAnswer: the first read of the channel timed out.
    """
    why, stream = event.why, event.stream
    if stream in started and (isinstance(why, Unreachable) or why.retry_after is not None):
        return
    if isinstance(why, Unreachable):
        raise NoAnswer(write=False)
    if several:
        client.show.notice(
            N_(
                "Cannot follow {channel}, so the command stops. Fix the problem below, or run it again without "
                "this channel."
            ),
            channel=escape_controls(stream.name),
        )
    raise Refused(as_definite(why), name=stream.name)


async def _show_event(client: CommandRunner, event: Event, *, several: bool) -> None:
    show = client.show
    match event:
        case Delivered(_, post):
            await show_post(client, post, stream=several)
        case Revised(_, post):
            await show_post(client, post, stream=several, revised=True)
        case WasReset(stream, cursor, head):
            show.record(type="reset", channel=stream.name, cursor=cursor, head=head)
            if not show.json:
                show.notice(BOARD_RESET_NOTICE)


@command(
    "download",
    N_(
        "Downloads the attachments of a post. For a private message, replace CHANNEL with the name of the "
        "user who received it (your own, if it was sent to you). A file is renamed if its name is unsafe "
        "or already taken."
    ),
    CHANNEL,
    NUMBER,
    options=(Option("to", DIRECTORY, N_("where to save the files; by default the current directory")),),
)
async def download(host: CommandContext, channel: str, seq: int, to: Path | None) -> None:
    with Progress(host.show.console) as progress:
        await save_attachments(host, channel, seq, to, progress.transfer)


async def save_attachments(
    host: CommandContext,
    channel: str,
    seq: int,
    to: Path | None = None,
    progress: Callable[[str, int, int], object] = lambda *_: None,
) -> None:
    def renamed(name: str, path: Path) -> None:
        message = N_("{name} was saved as {file}, because its name is unsafe, too long or already taken.")
        host.show.notice(message, name=name, file=path.name)

    try:
        paths = await host.board.download(channel, seq, to or Path(), renamed=renamed, progress=progress)
    except OSError as error:
        file = str(error.filename or to or Path())
        raise UserError(N_("Cannot write {file}: {why}"), file=file, why=error.strerror) from None
    for path in paths:
        host.show.result([escape_controls(str(path))], file=str(path), size=path.stat().st_size)
    if not paths:
        raise UserError(N_("This post has no attachments."))
