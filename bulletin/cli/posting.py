"""The commands that add, edit, delete and react to posts."""

from collections.abc import Awaitable, Callable, Sequence
from functools import partial
from pathlib import Path
from typing import Any, Final

import attrs

from bulletin import invocation
from bulletin.cli.anonymity import refuse_in_own_anonymous_thread
from bulletin.cli.arguments import (
    AT,
    CHANNEL,
    CHOICES,
    DESCRIPTION,
    EMOJI,
    FILE,
    ID,
    NUMBER,
    POST_TEXT,
    RECEIPT,
    REPLY,
    USER,
    WEEKLY,
)
from bulletin.cli.command_runner import CommandRunner
from bulletin.cli.parser import Argument, command
from bulletin.cli.post_warnings import warn_about_mentions, warn_about_privacy
from bulletin.core.errors import N_
from bulletin.runtime.errors import UsageError
from bulletin.runtime.escape import escape_controls
from bulletin.runtime.option_types import FLAG, Option
from bulletin.system import SYSTEM

_POST_OPTIONS: Final = (
    FILE,
    DESCRIPTION,
    REPLY,
    attrs.evolve(AT, excludes=("receipt",)),
    attrs.evolve(WEEKLY, needs="at"),
    ID,
    RECEIPT,
)


@command("post", "", CHANNEL, POST_TEXT, options=_POST_OPTIONS, needs_user=True)
async def publish(client: CommandRunner, channel: str, text: str, reply: int | None, **options: Any) -> None:
    method = client.board.publish if options["at"] is None else client.board.publish_later
    post = partial(method, channel, text, reply=reply or 0)
    await _post(client, post, channel, N_("Posted in {stream} as #{seq}."), text=text, **options)
    if _shows_warnings(client):
        await warn_about_mentions(client.board, client.show, channel, text)


@command("send", "", USER, POST_TEXT, options=_POST_OPTIONS, needs_user=True)
async def send(client: CommandRunner, user: str, text: str, reply: int | None, **options: Any) -> None:
    method = client.board.send if options["at"] is None else client.board.send_later
    post = partial(method, user, text, reply=reply or 0)
    await _post(client, post, user, N_("Sent to {stream} as #{seq}."), text=text, **options)
    await _warn_about_privacy(client, user)


@command(
    "poll",
    N_("Posts a question with 2 to 12 options. Everybody sees who voted for what."),
    CHANNEL,
    Argument(N_("QUESTION"), "question"),
    CHOICES,
    options=(Option("multiple", FLAG, N_("let each voter choose several options")), REPLY, ID, RECEIPT),
    needs_user=True,
)
async def poll(
    client: CommandRunner, channel: str, question: str, choices: tuple[str, ...], **options: Any
) -> None:
    multiple, reply = options.pop("multiple"), options.pop("reply") or 0
    post = partial(client.board.poll, channel, question, *choices, multiple=multiple, reply=reply)
    await _post(client, post, channel, N_("Posted in {stream} as #{seq}."), file=None, **options)
    if _shows_warnings(client):
        await warn_about_mentions(client.board, client.show, channel, "\n".join((question, *choices)))


def _shows_warnings(client: CommandRunner) -> bool:
    # Scripts may treat output on standard error as a failure, and cron mails it.
    return client.show.console.err.isatty()


async def _warn_about_privacy(client: CommandRunner, partner: str | None) -> None:
    if not _shows_warnings(client):
        return
    log_in = invocation.command(invocation.CLIENT, "login", SYSTEM.quote(client.board.user), "--password")
    await warn_about_privacy(client.board, client.show, partner, log_in)


async def _post(
    client: CommandRunner,
    post: Callable[..., Awaitable[Any]],
    stream: str,
    message: str,
    *,
    id: str | None,  # noqa: A002 - the name of the option
    file: Sequence[Path] | None,
    receipt: bool,
    description: Sequence[str] | None = None,
    at: str | None = None,
    weekly: bool = False,
    text: str = "",
) -> None:
    if description:
        if len(description) != len(file or ()):
            raise UsageError(N_('give one --description for each --file, or "" for a file without one'))
        post = partial(post, descriptions=description)
    if at is not None:
        from bulletin.cli.later import schedule  # noqa: PLC0415 - an ordinary post must start quickly

        await schedule(
            client,
            lambda **when: client.post(partial(post, **when), id, file or ()),
            stream,
            at,
            text,
            weekly=weekly,
        )
        return
    posted = await client.post(post, id, file or ())
    client.show.posted(message, client.board.spelled(stream), posted, receipt=receipt)


@command(
    "edit",
    N_(
        "Edits the text of a post. For a private message, replace CHANNEL with the name of the user you "
        "sent it to."
    ),
    CHANNEL,
    NUMBER,
    POST_TEXT,
    needs_user=True,
)
async def edit(client: CommandRunner, channel: str, seq: int, text: str) -> None:
    await client.board.edit(channel, seq, text)
    _confirm_change(client, N_("Edited #{seq} in {stream}."), channel, seq)


@command(
    "delete",
    N_(
        "Deletes one of your posts, or anybody's if you are a moderator. For a private message, replace "
        "CHANNEL with the name of the user you sent it to."
    ),
    CHANNEL,
    NUMBER,
    needs_user=True,
)
async def delete(client: CommandRunner, channel: str, seq: int) -> None:
    await client.board.delete(channel, seq)
    _confirm_change(client, N_("Deleted #{seq} in {stream}."), channel, seq)


def _confirm_change(client: CommandRunner, message: str, channel: str, seq: int) -> None:
    client.show.say(message, stream=escape_controls(client.board.spelled(channel)), seq=seq)
    client.show.record(seq=seq)


@command(
    "react",
    N_("Reacts to a post. For a private message that you received, use your own name as CHANNEL."),
    CHANNEL,
    NUMBER,
    EMOJI,
    options=(Option("remove", FLAG, N_("remove the reaction")),),
    needs_user=True,
)
async def react(client: CommandRunner, channel: str, seq: int, emoji: str, *, remove: bool) -> None:
    if not remove:
        await refuse_in_own_anonymous_thread(client.board, channel, seq)
    await client.board.react(channel, seq, emoji, remove=remove)
    _confirm_change(
        client,
        N_("Removed your reaction from #{seq} in {stream}.")
        if remove
        else N_("Added your reaction to #{seq} in {stream}."),
        channel,
        seq,
    )
