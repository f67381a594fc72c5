"""The commands that list, follow and resolve threads."""

from typing import Any

import attrs

from bulletin.cli import finding
from bulletin.cli.arguments import BEFORE, CHANNEL, NUMBER, limit_option
from bulletin.cli.command_runner import CommandRunner
from bulletin.cli.output import DETAIL_INDENT, CommandContext, Printer, name_list, show_post
from bulletin.cli.parser import command
from bulletin.core.errors import N_
from bulletin.core.limits import PAGE_POSTS_DEFAULT
from bulletin.core.operations.threads import ThreadSummary
from bulletin.core.wire.fields import to_fields
from bulletin.core.wire.publications import to_flat_fields
from bulletin.runtime.option_types import FLAG, Option


@command(
    "thread",
    N_(
        "Shows a thread: a post with all its replies. NUMBER may be any post of it. Without NUMBER, lists the "
        "first post of each thread, newest last."
    ),
    CHANNEL,
    attrs.evolve(NUMBER, optional=True),
    options=(
        Option("unresolved", FLAG, N_("list only the threads that are not resolved"), excludes=("seq",)),
        attrs.evolve(
            BEFORE, doc=N_("list the last threads that begin before this number"), excludes=("seq",)
        ),
        attrs.evolve(
            limit_option(PAGE_POSTS_DEFAULT),
            doc=N_("the maximum number of threads in the list"),
            idle_with=("seq",),
        ),
        Option(
            "follow",
            FLAG,
            N_("be notified of later replies in the thread"),
            needs="seq",
            excludes=("unfollow",),
        ),
        Option("unfollow", FLAG, N_("stop being notified of replies in the thread"), needs="seq"),
    ),
    covers_channel=True,
)
async def thread(host: CommandRunner, channel: str, seq: int | None, **options: Any) -> None:
    """Print, follow or unfollow the thread of a post. Without a number, list the channel's threads."""
    follows, unfollows, only_open = (options.pop(name) for name in ("follow", "unfollow", "unresolved"))
    if follows or unfollows:
        host.options.require_user()
    if seq is None:
        await list_threads(host, channel, only_open=only_open, **options)
    elif follows or unfollows:
        await follow(host, channel, seq, remove=unfollows)
    else:
        await finding.thread(host, channel, seq)


async def list_threads(host: CommandContext, channel: str, *, only_open: bool, **page: Any) -> None:
    """Print the first post of each thread with a summary of its replies, newest last."""
    show, listed = host.show, await host.board.threads(channel, only_open=only_open, **page)
    for post, summary in reversed([*zip(listed.posts, listed.threads, strict=True)]):
        if show.json:
            show.record(**to_flat_fields(post) | to_fields(summary, aliases=True))
        else:
            # A bulk-deleted post is usually hidden, but its replies need a heading.
            await show_post(host, attrs.evolve(post, bulk_deleted=False))
            show.line(DETAIL_INDENT + _describe_replies(show, summary, is_resolved=post.resolved))
    if not listed.posts:
        message = (
            N_("There are no open threads in {channel}.") if only_open else N_("There are no messages yet.")
        )
        show.notice(message, channel=host.board.spelled(channel))
    elif listed.more:
        show.next_page_hint("--before", listed.posts[-1].seq)
    finding.warn_if_incomplete(show, listed)


def _describe_replies(show: Printer, summary: ThreadSummary, *, is_resolved: bool) -> str:
    if not summary.replies:
        return show.translate(N_("no replies"))
    count = show.language.count("{number} reply", "{number} replies", summary.replies)
    text, answered = f"{count}: {name_list(summary.participants)}", N_("a moderator has answered")
    if summary.waiting_since and not is_resolved:
        answered = N_("waiting for a moderator again")
    return f"{text}; {show.translate(answered)}" if summary.is_answered else text


async def follow(host: CommandContext, channel: str, seq: int, *, remove: bool = False) -> None:
    root = await host.board.follow_thread(channel, seq, remove=remove)
    message = (
        N_("You no longer follow thread #{seq} in {stream}.")
        if remove
        else N_("You follow thread #{seq} in {stream}. Its replies count as mentions.")
    )
    host.show.say(message, seq=root, stream=host.board.spelled(channel))
    host.show.record(seq=root)


@command(
    "resolve",
    N_("Marks a thread as resolved. Its author and moderators can. NUMBER may be any post of it."),
    CHANNEL,
    NUMBER,
    options=(Option("remove", FLAG, N_("reopen the thread")),),
    needs_user=True,
)
async def resolve(host: CommandContext, channel: str, seq: int, *, remove: bool = False) -> None:
    root = await host.board.resolve(channel, seq, remove=remove)
    message = (
        N_("Reopened thread #{seq} in {stream}.") if remove else N_("Resolved thread #{seq} in {stream}.")
    )
    host.show.say(message, seq=root, stream=host.board.spelled(channel))
    host.show.record(seq=root)
