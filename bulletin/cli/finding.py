"""The commands that find posts again: ``pin``, ``thread``, ``mentions`` and ``search``."""

from typing import Any

from bulletin.cli.output import CommandContext
from bulletin.core.errors import N_
from bulletin.core.limits import PAGE_POSTS_MAX
from bulletin.core.wire.replies import PublishedPage
from bulletin.runtime.errors import UsageError


async def pin(host: CommandContext, channel: str, seq: int | None, *, remove: bool = False) -> None:
    """Pin or unpin a post. Without a number, list the channel's pins."""
    if seq is not None:
        await host.board.pin(channel, seq, remove=remove)
        message = N_("Unpinned #{seq} in {stream}.") if remove else N_("Pinned #{seq} in {stream}.")
        host.show.say(message, seq=seq, stream=host.board.spelled(channel))
        host.show.record(seq=seq)
        return
    if remove:
        raise UsageError(N_("--remove needs the number of a post"))
    posts = (await host.board.pins(channel)).posts
    for post in reversed(posts):
        host.show.post(post)
    if not posts:
        host.show.notice(N_("Nothing is pinned in {channel}."), channel=host.board.spelled(channel))


async def thread(host: CommandContext, channel: str, seq: int) -> None:
    """Print the whole chain of replies that a post belongs to, oldest first."""
    since = 0
    while True:
        page = await host.board.thread(channel, seq, since=since, limit=PAGE_POSTS_MAX)
        for post in page.posts:
            host.show.post(post)
        if not (page.more and page.posts):
            return
        since = page.posts[-1].seq


async def mentions(host: CommandContext, **options: Any) -> None:
    """Print the posts that mention the user or reply to the user's posts, newest first."""
    page = await host.board.mentions(**options)
    for post in page.posts:
        host.show.post(post, stream=True)
    _end_results(host, page, N_("Nobody has mentioned you or replied to you yet."))


async def search(host: CommandContext, words: tuple[str, ...], **options: Any) -> None:
    """Print the posts that contain all the words, newest last."""
    page = await host.board.search(" ".join(words), **options)
    for post in reversed(page.posts):
        host.show.post(post, stream=True)
    _end_results(host, page, N_("No posts found."))


def _end_results(host: CommandContext, page: PublishedPage, if_empty: str) -> None:
    if not page.posts:
        host.show.notice(if_empty)
    elif page.more:
        host.show.next_page_hint("--before", page.posts[-1].clock)
