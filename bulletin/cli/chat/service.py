"""Runs a chat session at a terminal or for a script, and returns its exit status."""

import asyncio
import os
from collections.abc import Callable, Coroutine
from functools import partial
from typing import TYPE_CHECKING, Any, Final

from twisted.internet.defer import Deferred

from bulletin.cli.chat import conversation_commands, slash_commands  # noqa: F401 - registers the commands
from bulletin.cli.chat.renderer import Renderer
from bulletin.cli.chat.session import Session
from bulletin.cli.command_runner import CommandRunner
from bulletin.cli.outage_notice import OutageMonitor
from bulletin.cli.output import describe_refusal
from bulletin.cli.parser import EXIT_INTERRUPTED, EXIT_NO_ANSWER, EXIT_OK, EXIT_REFUSED, command
from bulletin.client.connection import Refused
from bulletin.core.board.text import validation
from bulletin.core.client.naming import normalize_name
from bulletin.core.errors import N_, Code, Refusal
from bulletin.i18n import UserError
from bulletin.runtime.text_input import at_terminal, read_lines

if TYPE_CHECKING:
    from bulletin.cli.chat.terminal import Terminal

EXIT_GRACE_SECONDS: Final = 2.0
"""The grace period for sending input that was typed just before the session ends."""

_NAME_REFUSALS: Final = (Code.NAME_IN_USE, Code.NOT_AUTHORIZED, Code.USER_REMOVED, Code.SIMILAR_NAME)
"""The refusals after which the user is prompted for another name."""


@command(
    "chat",
    N_("What you type is posted, and /help lists the commands. Scripts can pipe lines to standard input."),
    needs_proxy=True,
)
async def run_session(client: CommandRunner) -> int:
    """Run a session until it ends, and return the exit status."""
    return await (run_interactive(client) if at_terminal() else run_script(client, standard_input(client)))


def standard_input(client: CommandRunner) -> Callable[[], Deferred[str | None]]:
    """Return a function that reads the next line of standard input, or None at the end."""
    input_lines = read_lines(os.fdopen(0, "rb", closefd=False))

    def read() -> str | None:
        try:
            return next(input_lines, None)
        except OSError:  # the terminal has hung up, or the input is a directory
            return None

    return lambda: client.wait_in_thread(read)


async def run_script(client: CommandRunner, next_line: Callable[[], Deferred[str | None]]) -> int:
    """Execute lines in order until the input ends or the board does not answer."""
    client.run_until_interrupted(EXIT_INTERRUPTED)
    renderer = Renderer(client.show, client.options["user"], client.now, None)
    session = Session(client, renderer, None, exact=client.options["exact"])
    await session.start()
    await session.outbox.drained
    while not (session.has_quit or session.board.has_timed_out):
        line = await next_line()
        if line is None:
            break
        await session.execute(line)
    report_unsent(client, session)
    if session.board.has_timed_out:
        return EXIT_NO_ANSWER
    return EXIT_REFUSED if renderer.error_count else EXIT_OK


async def run_interactive(client: CommandRunner) -> int:
    """Run a session at a terminal, prompting for a user name if none was given or it is taken."""
    from bulletin.cli.chat.terminal import open_terminal  # noqa: PLC0415 - a script needs none

    language, initial_name = client.show.language, client.options["user"]
    screen = open_terminal(language, client.show.console.encoding)
    client.interrupted_status = EXIT_OK  # unsent input is saved, so an interrupt is no failure
    renderer = Renderer(client.show, initial_name or "", client.now, screen)
    outage_hint = N_("Your messages will be sent when the board answers again.")
    outage_monitor = OutageMonitor(client.link, client.now, renderer.notice, language, outage_hint)
    client.link.on_link_change = outage_monitor.on_link_change
    client.link.on_warning = renderer.notice
    client.every(1.0, outage_monitor.tick)
    ask_name = partial(screen.ask, language.translate(N_("Your name: ")), partial(_name_error, client))
    exact, refused_name = client.options["exact"], None
    try:
        name = initial_name or await from_asyncio(ask_name())
        while name is not None:
            client.options["user"] = renderer.user = name = normalize_name(name)
            session = Session(client, renderer, outage_monitor, exact=exact or name == refused_name)
            refused = await _run_prompt(session, screen)
            if refused is None:
                break
            similar = refused.refusal.similar
            if similar is None and (initial_name or refused.refusal.code not in _NAME_REFUSALS):
                raise refused
            if similar is None:
                session.report_refusal(refused)
            else:
                template = N_(
                    "The name {user} is almost the same as that of the existing user {similar}, so it may be "
                    "a typo. Type {similar} if that is you, or {user} again to register as a new user."
                )
                renderer.notice(template, similar=similar, user=name)
            refused_name, name = name, await from_asyncio(ask_name())
    finally:
        await from_asyncio(screen.stop())
    return EXIT_OK


async def _run_prompt(session: Session, screen: Terminal) -> Refused | None:
    """Run a session at the prompt. Return the refusal if the login fails, or else None.

    :raises UserError: the user has declined to send a password unencrypted.
    """
    failures: list[Refused | UserError] = []

    async def start_session() -> None:
        try:
            await session.start()
        except (Refused, UserError) as error:
            failures.append(error)
            await from_asyncio(screen.stop())

    session.board.start(start_session())
    try:
        if not failures:
            await from_asyncio(screen.read_lines(session, session.history_file()))
        if not failures:
            await session.close(EXIT_GRACE_SECONDS)
            report_unsent(session.client, session)
    finally:
        session.save_state()
    failure = next(iter(failures), None)
    if isinstance(failure, UserError):
        raise failure
    return failure


def report_unsent(client: CommandRunner, session: Session) -> None:
    """Tell the user how many unsent messages are saved for the next session."""
    if session.outbox.entries:
        client.show.notice(
            client.show.language.count(
                "{number} message is not sent yet. It is saved and will be sent in your next session.",
                "{number} messages are not sent yet. They are saved and will be sent in your next session.",
                len(session.outbox.entries),
            )
        )


def _name_error(client: CommandRunner, name: str) -> str | None:
    try:
        validation.writable_name(name, "user")
    except Refusal as refusal:
        return describe_refusal(refusal, client.show.language)
    return None


def from_asyncio(coroutine: Coroutine[Any, Any, Any]) -> Deferred[Any]:
    """Run an asyncio coroutine, and return a Deferred for its result."""
    return Deferred.fromFuture(asyncio.ensure_future(coroutine))
