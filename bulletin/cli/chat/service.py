"""Runs a session, at a terminal or for a script, and gives its exit status."""

import asyncio
import os
import sys
from collections.abc import Callable, Coroutine
from functools import partial
from typing import TYPE_CHECKING, Any, Final

from twisted.internet.defer import Deferred

from bulletin.cli.chat import slash_commands  # noqa: F401 - has the commands
from bulletin.cli.chat.renderer import Voice
from bulletin.cli.chat.session import Session
from bulletin.cli.foreground import Client
from bulletin.cli.outage_notice import Connection
from bulletin.cli.output import refusal_words
from bulletin.cli.parser import DONE, INTERRUPTED, NO_ANSWER, REFUSED
from bulletin.client.connection import Refused
from bulletin.core.board import validation
from bulletin.core.client.naming import tidy
from bulletin.core.errors import Code, Refusal
from bulletin.language import N_
from bulletin.runtime.text_input import is_terminal, lines, locale_encoding

if TYPE_CHECKING:
    from bulletin.cli.chat.terminal import Screen

LAST_SECONDS: Final = 2.0
"""For what was typed just before the end of a session."""

_ANOTHER_NAME: Final = (Code.NAME_IN_USE, Code.NOT_AUTHORIZED)
"""Refusals after which a person can choose another name."""


def at_terminal() -> bool:
    """Whether a person sits at this process's terminal."""
    return is_terminal(sys.__stdin__) and is_terminal(sys.__stdout__)


def choose_reactor() -> str | None:
    """Have Twisted run on asyncio's loop, which prompt_toolkit needs.  Call this before anything imports the reactor.

    :returns: why that can't be, or None.
    """
    from twisted.internet import asyncioreactor  # noqa: PLC0415 - it must not be there before the choice

    chosen = sys.modules.get("twisted.internet.reactor")
    if chosen is None:
        asyncio.set_event_loop(asyncio.new_event_loop())  # Python 3.14 makes none itself
        asyncioreactor.install()
    elif not isinstance(chosen, asyncioreactor.AsyncioSelectorReactor):
        return N_("An interactive session does not work with --reactor. Run the command without it.")
    return None


async def talk(client: Client) -> int:
    """Run a session to its end; gives the exit status."""
    return await (at_screen(client) if at_terminal() else script(client, standard_input(client)))


def standard_input(client: Client) -> Callable[[], "Deferred[str | None]"]:
    """Reads a line; None after the last one."""
    waiting = lines(os.fdopen(0, "rb", closefd=False))

    def read() -> str | None:
        try:
            return next(waiting, None)
        except OSError:  # a terminal that is gone, or a directory
            return None

    return lambda: client.wait_in_thread(read)


async def script(client: Client, next_line: Callable[[], "Deferred[str | None]"]) -> int:
    """Carry out one line after the other.  Stops at the end of the input, or if the board does not answer."""
    client.stay(INTERRUPTED)
    voice = Voice(client.show, client.options["user"], client.now, None)
    session = Session(client, voice, None, exact=client.options["exact"])
    await session.begin()
    await session.outbox.sending
    while not (session.over or session.board.unanswered):
        line = await next_line()
        if line is None:
            break
        await session.carry_out(line)
    say_unsent(client, session)
    if session.board.unanswered:
        return NO_ANSWER
    return REFUSED if voice.errors else DONE


async def at_screen(client: Client) -> int:
    """Talk with a person.  Who has given no name, or one that somebody else has, is asked for another one."""
    from bulletin.cli.chat.terminal import make_screen  # noqa: PLC0415 - a script needs none

    language, given = client.show.language, client.options["user"]
    screen = make_screen(language, locale_encoding())
    client.interrupted = DONE  # what was typed is kept
    voice = Voice(client.show, given or "", client.now, screen)
    waits = N_("What you write waits, and is sent when it is back.")
    connection = Connection(client.link, client.now, voice.notice, language, waits)
    client.link.linked = connection.linked
    client.every(1.0, connection.tick)
    question = partial(screen.ask, language.say(N_("Your name: ")), partial(_wrong_name, client))
    exact, refused_name = client.options["exact"], None
    try:
        name = given or await from_asyncio(question())
        while name is not None:
            client.options["user"] = voice.user = name = tidy(name)
            session = Session(client, voice, connection, exact=exact or name == refused_name)
            refused = await _talk(session, screen)
            if refused is None:
                break
            similar = refused.refusal.similar
            if similar is None and (given or refused.refusal.code not in _ANOTHER_NAME):
                raise refused
            if similar is None:
                session.refused(refused)
            else:
                sentence = N_(
                    "There is a user {similar}. If that is you, type {similar}. If not, type {user} again."
                )
                voice.notice(sentence, similar=similar, user=name)
            refused_name, name = name, await from_asyncio(question())
    finally:
        await from_asyncio(screen.stop())
    return DONE


async def _talk(session: Session, screen: "Screen") -> Refused | None:
    """Run a session; gives why its user can't be logged in, if so."""
    refused: list[Refused] = []

    async def begin() -> None:
        try:
            await session.begin()
        except Refused as why:
            refused.append(why)
            await from_asyncio(screen.stop())

    session.board.start(begin())
    try:
        if not refused:
            await from_asyncio(screen.talk(session, session.history()))
        if not refused:
            await session.leave(LAST_SECONDS)
            say_unsent(session.client, session)
    finally:
        session.remember()
    return refused[0] if refused else None


def say_unsent(client: Client, session: Session) -> None:
    """Tell the user about the lines that are kept for the next session."""
    if session.outbox.lines:
        client.show.notice(
            client.show.language.count(
                "{number} message is not sent yet. It is saved, and sent when you start the next session.",
                "{number} messages are not sent yet. They are saved, and sent when you start the next session.",
                len(session.outbox.lines),
            )
        )


def _wrong_name(client: Client, name: str) -> str | None:
    try:
        validation.own_name(name, "user")
    except Refusal as refusal:
        return refusal_words(refusal, "", client.show.language)
    return None


def from_asyncio(coroutine: Coroutine[Any, Any, Any]) -> "Deferred[Any]":
    """Run one of asyncio's coroutines."""
    return Deferred.fromFuture(asyncio.ensure_future(coroutine))
