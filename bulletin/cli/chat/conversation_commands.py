"""The slash commands for threads, polls and group conversations."""

import re
from functools import partial
from typing import Final

from bulletin.cli import members, polls, threads, unread
from bulletin.cli.arguments import NUMBER
from bulletin.cli.chat.line_parser import USERS, command, split_words
from bulletin.cli.chat.session import Session
from bulletin.cli.chat.slash_commands import DEFAULT_PAGE_POSTS, enter, leave, split_names
from bulletin.cli.parser import Argument
from bulletin.core.errors import N_
from bulletin.core.operations.polls import CreatePoll
from bulletin.i18n import UserError

_MULTIPLE: Final = re.compile(r"--(?:multiple|v[aá]rias)\s+", re.IGNORECASE)

# Threads


@command(
    "topicos",
    "threads",
    N_("list the threads of this channel; add open for the unresolved ones"),
    Argument(N_("open"), "which", optional=True),
)
async def list_threads(session: Session, which: str | None) -> None:
    if which is not None and which.lower().removeprefix("--") not in {"open", "abertos"}:
        raise UserError(N_("Type it like this: {usage}"), usage=session.show.usage("threads"))
    channel = session.outbox.require_channel()
    await threads.list_threads(session, channel, only_open=which is not None, limit=DEFAULT_PAGE_POSTS)


@command("resolver", "resolve", N_("mark the thread of message #NUMBER as resolved"), NUMBER)
async def resolve(session: Session, seq: int) -> None:
    await threads.resolve(session, session.outbox.require_channel(), seq)


@command("reabrir", "reopen", N_("reopen the thread of message #NUMBER"), NUMBER)
async def reopen(session: Session, seq: int) -> None:
    await threads.resolve(session, session.outbox.require_channel(), seq, remove=True)


@command("seguir", "follow", N_("follow the thread of message #NUMBER"), NUMBER)
async def follow(session: Session, seq: int) -> None:
    await _set_following(session, seq, remove=False)


@command("nao-seguir", "unfollow", N_("stop following the thread of message #NUMBER"), NUMBER)
async def unfollow(session: Session, seq: int) -> None:
    await _set_following(session, seq, remove=True)


async def _set_following(session: Session, seq: int, *, remove: bool) -> None:
    await threads.follow(session, session.outbox.require_channel(), seq, remove=remove)
    await session.people.load_settings()


# Announcements


@command("visto", "seen", N_("show who has not seen an announcement"), NUMBER)
async def seen(session: Session, seq: int) -> None:
    await unread.seen(session, session.outbox.require_channel(), seq)


# Polls


@command(
    "enquete",
    "poll",
    N_("post a poll; begin with --multiple to allow several answers"),
    Argument(N_("QUESTION | OPTION | OPTION…"), "text", is_text=True),
    echoed=False,
)
async def poll(session: Session, text: str) -> None:
    multiple = _MULTIPLE.match(text)
    rest = text[multiple.end() :] if multiple else text
    parts = [part.strip() for part in re.split(r"[|\n]", rest) if part.strip()]
    if len(parts) == 1 and rest.startswith(("'", '"')):
        parts = split_words(rest)  # as in a shell
    if len(parts) < 2:
        session.show.report_unsent(text, N_("Type it like this: {usage}"), usage=session.show.usage("poll"))
        return
    session.post(
        text, partial(CreatePoll, question=parts[0], options=tuple(parts[1:]), multiple=bool(multiple))
    )


@command(
    "votar",
    "vote",
    N_("vote in poll #NUMBER; - takes your vote back"),
    NUMBER,
    Argument(N_("OPTION…"), "text"),
)
async def vote(session: Session, seq: int, text: str) -> None:
    removes = text == "-"
    choices = () if removes else split_words(text) if '"' in text else (text,)
    await polls.vote(session, session.outbox.require_channel(), seq, choices, remove=removes)


@command("encerrar-enquete", "close-poll", N_("close poll #NUMBER"), NUMBER)
async def close_poll(session: Session, seq: int) -> None:
    await polls.close_poll(session, session.outbox.require_channel(), seq)


@command("reabrir-enquete", "reopen-poll", N_("reopen poll #NUMBER"), NUMBER)
async def reopen_poll(session: Session, seq: int) -> None:
    await polls.close_poll(session, session.outbox.require_channel(), seq, reopen=True)


# Group conversations


@command("grupo", "group", N_("open a conversation with several people"), USERS, enters_channel=True)
async def group(session: Session, user: tuple[str]) -> None:
    channel = await members.open_group(session, await split_names(session, *user))
    await session.people.load_settings()
    await enter(session, channel)


@command("sair-do-grupo", "leave-group", N_("leave this group conversation permanently"))
async def leave_group(session: Session) -> None:
    channel = session.outbox.require_channel()
    if channel not in await session.board.groups():
        raise UserError(N_("{channel} is not a group conversation."), channel=channel)
    await session.outbox.flush(session.client.link.settings.timeout)  # a last message needs the membership
    await members.leave_group(session, channel)
    await leave(session, channel)
    session.board.names.channels.pop(channel, None)
    await session.people.load_settings()
