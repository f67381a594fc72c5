"""For programs that use a board: bots, bridges to other systems, tools.

::

    from bulletin.client import Board, run

    async def main(board: Board) -> None:
        async for post in board.follow("geral"):
            if post.message == "!hora":
                await board.publish("geral", f"{datetime.now():%H:%M}")

    run(main, user="robo")
"""

import asyncio
import atexit
import os
from collections.abc import Callable, Coroutine
from functools import cache
from secrets import token_hex
from typing import Any, TypeVar

from bulletin.client.api import Board
from bulletin.client.connection import Link, NoAnswer, Refused, reach_of
from bulletin.runtime.service import Role, take_reactor

__all__ = ["Board", "NoAnswer", "Refused", "run"]

T = TypeVar("T")


def run(
    main: Callable[[Board], Coroutine[Any, Any, T]],
    user: str = "",
    password: str | None = None,
    **options: str,
) -> T:
    """Log in, and run a coroutine until it returns; gives what it returns, and raises what it raises.

    Ctrl-C ends the process, and so does a login that fails: with the reason.

    It runs on asyncio's loop, so asyncio's functions and libraries work in it.

    :param main: the coroutine function; gets the board.
    :param user: who uses the board; by default the name that the command ``bulletin`` remembers.
    :param password: only needed for a name that has one, if the command ``bulletin login`` has not logged it in on this machine.
    :param options: those of the command ``bulletin``, such as ``broker="10.0.0.1"``, which by default is the remembered board.
    """
    from bulletin.cli.chat.service import choose_reactor
    from bulletin.cli.main import Options

    mistake = choose_reactor()
    if mistake is not None:
        raise RuntimeError(mistake)
    if user:
        options["user"] = user
    given = Options(os.environ)
    words = (f"--{name.replace('_', '-')}={text}" for name, text in options.items())
    given.parseOptions([*words, "tail", "-"])  # a command that follows channels, as the program may
    program = _Program(given)
    board = program.board

    async def whole() -> T:
        program.startService()
        try:
            if board.user:
                await _log_in(board, password)
            return await main(board)
        finally:
            await program.stopService().asFuture(asyncio.get_running_loop())

    try:
        return _runner().run(whole())
    except KeyboardInterrupt:  # which is how a program that follows a board ends
        raise SystemExit from None


@cache
def _runner() -> asyncio.Runner:
    """One for the whole process: Twisted's reactor starts only once, on this loop."""
    take_reactor().startRunning(installSignalHandlers=False)
    runner = asyncio.Runner(loop_factory=asyncio.get_event_loop)
    atexit.register(runner.close)
    return runner


async def _log_in(board: Board, password: str | None) -> None:
    from bulletin.cli.outage_notice import not_there

    try:
        await board.login(password)
    except Refused as refused:
        raise SystemExit(str(refused)) from None
    except NoAnswer:
        brokers = ", ".join(board.link.reach.brokers)
        raise SystemExit(not_there(board.link).format(brokers=brokers)) from None


class _Program(Role):
    """The sockets and timers of a program."""

    label = "program"

    def __init__(self, options: Any) -> None:
        super().__init__(keys=options["board-key"])
        link = Link(self, reach_of(options, options["timeout"]))
        link.wait = lambda deferred: deferred.asFuture(asyncio.get_running_loop())
        user = options["user"] or ""
        # The secret of the command ``bulletin`` survives a restart.  It is empty if it can't be stored.
        secret = (options.secret if user else "") or token_hex()
        self.board = Board(link, user, careful=not options["exact"], default_secret=secret)

    def open(self) -> None:
        self.board.link.open(heard=self.board.heard)

    def close(self) -> None:
        """Let loops that end later leave their streams alone."""
        self.board.link.close()
