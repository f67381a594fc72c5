"""The commands that find posts again: ``pin``, ``mentions``, ``left-posts`` and ``search``."""

from typing import Any, Final

import attrs

from bulletin.cli.arguments import CHANNEL, LOCAL, NUMBER, OLDER, limit_option
from bulletin.cli.command_runner import CommandRunner
from bulletin.cli.output import CommandContext, Printer, show_post
from bulletin.cli.parser import Argument, command
from bulletin.client.connection import NoAnswer, Refused
from bulletin.client.options import TEXT
from bulletin.core.board.reading.search import FilterProblem
from bulletin.core.errors import N_
from bulletin.core.limits import PAGE_POSTS_MAX
from bulletin.core.operations.channel_replies import UnreadChannels
from bulletin.core.operations.replies import PublishedPage
from bulletin.runtime.escape import escape_controls
from bulletin.runtime.option_types import FLAG, Option

_CLOSE_MATCHES_MAX: Final = 5

_FILTER_PROBLEMS: Final[dict[str, str]] = {
    FilterProblem.NO_NAME: N_("{filter} needs a name after the colon."),
    FilterProblem.NO_DATE: N_("{filter} has no date, so it was searched as text. Write it like 2026-03-31."),
    FilterProblem.NO_SUCH_CONTENT: N_(
        "{filter} is unknown, so it was searched as text. Use has:link, file, photo, video, audio or pdf."
    ),
    FilterProblem.NO_SUCH_USER: N_("{filter} matches nobody, so it was searched as text. Check the name."),
    FilterProblem.NO_SUCH_CHANNEL: N_(
        "{filter} matches no channel that you can read, so it was searched as text. Check the name."
    ),
    FilterProblem.AMBIGUOUS: N_(
        "{filter} matches several names, so it was searched as text. Type more of the name."
    ),
    FilterProblem.TOO_MANY: N_(
        "There are too many filters, so those from {filter} on were searched as text. Use fewer."
    ),
    FilterProblem.NOT_EXCLUDABLE: N_(
        "{filter} was searched as text. You can exclude only words, people and channels."
    ),
    FilterProblem.UPGRADE_PENDING: N_(
        "{filter} was searched as text, because the board's upgrade isn't finished. Tell its administrator."
    ),
    FilterProblem.OTHER_CHANNEL: N_(
        "{filter} replaces the channel that you chose. Remove it to search there."
    ),
}


@command(
    "pin",
    N_(
        "Pins a post to the top of its channel. In a channel with an owner, only moderators can. Without "
        "NUMBER, lists the pinned posts."
    ),
    CHANNEL,
    attrs.evolve(NUMBER, optional=True),
    options=(Option("remove", FLAG, N_("unpin the post"), needs="seq"),),
    covers_channel=True,
)
async def pin_command(client: CommandRunner, channel: str, seq: int | None, *, remove: bool) -> None:
    if seq is not None:
        client.options.require_user()
    await pin(client, channel, seq, remove=remove)


async def pin(host: CommandContext, channel: str, seq: int | None, *, remove: bool = False) -> None:
    """Pin or unpin a post. Without a number, list the channel's pins."""
    if seq is not None:
        await host.board.pin(channel, seq, remove=remove)
        message = N_("Unpinned #{seq} in {stream}.") if remove else N_("Pinned #{seq} in {stream}.")
        host.show.say(message, seq=seq, stream=host.board.spelled(channel))
        host.show.record(seq=seq)
        return
    page = await host.board.pins(channel)
    posts = list(page.posts)
    if page.more:  # A reply has room for only a few long posts.
        listed = {post.seq for post in posts}
        pinned = (await host.board.settings(channel))["fixados"]
        posts += filter(
            None, [await host.board.find_post(channel, each) for each in pinned if each not in listed]
        )
    for post in reversed(posts):
        await show_post(host, post)
    if not posts:
        host.show.notice(N_("Nothing is pinned in {channel}."), channel=host.board.spelled(channel))


async def thread(host: CommandContext, channel: str, seq: int) -> None:
    """Print the whole chain of replies that a post belongs to, oldest first."""
    since = 0
    while True:
        page = await host.board.thread(channel, seq, since=since, limit=PAGE_POSTS_MAX)
        for post in page.posts:
            await show_post(host, post)
        if not (page.more and page.posts):
            warn_if_incomplete(host.show, page)
            return
        since = page.posts[-1].seq


@command(
    "mentions",
    N_("Shows the posts that mention you, reply to you or are in a thread that you follow, newest first."),
    options=(OLDER, limit_option(20)),
    needs_user=True,
    portuguese="mencoes",
    lists_channels=True,
)
async def mentions(host: CommandContext, **options: Any) -> None:
    """Print the posts that mention the user or reply to the user's posts, newest first."""
    page = await host.board.mentions(**options)
    for post in page.posts:
        await show_post(host, post, stream=True)
    _end_results(host, page, N_("Nobody has mentioned you or replied to you yet."))


@command(
    "left-posts",
    N_(
        "Shows your posts in private channels and group conversations that you can no longer read, newest "
        "first. You can still delete them, with: delete CHANNEL NUMBER"
    ),
    options=(OLDER, limit_option(20)),
    needs_user=True,
)
async def left_posts(host: CommandContext, **options: Any) -> None:
    """Print the user's posts in conversations that the user has left, newest first."""
    page = await host.board.left_posts(**options)
    for post in page.posts:
        await show_post(host, post, stream=True)
    _end_results(host, page, N_("You have no posts in conversations that you have left."))


@command(
    "search",
    N_(
        "Finds posts that contain all these words, newest last. These filters narrow the search: from:USER, "
        "from:me, in:CHANNEL, in:@USER, has:link, has:file, is:pinned, before:2026-03-31 and after:yesterday. "
        "-WORD, -from:USER and -in:CHANNEL leave posts out. "
        "If you are logged in with a password, your private messages are searched too."
    ),
    Argument(N_("WORD"), "words", many=True, allows_hyphen=True),
    options=(Option("channel", TEXT, N_("search only this channel")), OLDER, limit_option(20), LOCAL),
    portuguese="buscar",
    lists_channels=True,
    covers_channel=True,
)
async def search(host: CommandContext, words: tuple[str, ...], **options: Any) -> None:
    """Print the posts that contain all the words, newest last."""
    page = await host.board.search(" ".join(words), **options)
    for post in reversed(page.posts):
        await show_post(host, post, stream=True)
    _end_results(host, page, N_("No posts found."))
    warn_about_filters(host.show, page)
    if not page.posts and options.get("before") is None:
        await _suggest_close_matches(host, " ".join(words), options)


async def _suggest_close_matches(host: CommandContext, words: str, options: dict[str, Any]) -> None:
    limit = min(options.get("limit", _CLOSE_MATCHES_MAX), _CLOSE_MATCHES_MAX)
    try:
        page = await host.board.search(words, close_matches=True, **options | {"limit": limit})
    except Refused, NoAnswer:
        return  # The search itself has succeeded, and a busy board must not change that.
    if page.posts:
        host.show.notice(N_("Close matches, the best first:"))
    for post in page.posts:
        host.show.suggest_post(post)


def warn_about_filters(show: Printer, page: PublishedPage) -> None:
    """Say which filters of a search did not work, and why."""
    for typed in page.filters:
        if typed.problem in _FILTER_PROBLEMS:
            show.notice(_FILTER_PROBLEMS[typed.problem], filter=escape_controls(typed.text))


def warn_if_incomplete(show: Printer, reply: PublishedPage | UnreadChannels) -> None:
    if reply.is_incomplete:
        message = N_(
            "The board is still indexing posts, so lists may be incomplete and counts wrong. Try again later."
        )
        show.notice(message)


def _end_results(host: CommandContext, page: PublishedPage, if_empty: str) -> None:
    if not page.posts:
        host.show.notice(if_empty)
    elif page.more:
        host.show.next_page_hint("--before", page.posts[-1].clock)
    warn_if_incomplete(host.show, page)
