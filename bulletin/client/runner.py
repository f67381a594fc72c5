"""The entry points for programs: the context manager `connect`, and `run` for simple scripts."""

import asyncio
import atexit
import os
from collections.abc import AsyncIterator, Callable, Coroutine, Mapping
from contextlib import AsyncExitStack, asynccontextmanager, nullcontext
from functools import cache
from threading import current_thread, main_thread
from typing import Any, Final

from bulletin.client.api import Board, default_device_name
from bulletin.client.config import Config
from bulletin.client.connection import NoAnswer, Refused
from bulletin.client.mistakes import log
from bulletin.client.options import LibraryOptions
from bulletin.client.program import START_LOCK, Program, running_loop
from bulletin.client.reactor import install_asyncio_reactor
from bulletin.client.renewal import LoginRenewal
from bulletin.core.board.commands import token_id
from bulletin.core.board.settings import TOKEN
from bulletin.core.operations.settings import SetSetting
from bulletin.runtime.clock import monotonic_reactor
from bulletin.runtime.errors import CommandLineError

LOGOUT_TIMEOUT_SECONDS: Final = 2.0


@asynccontextmanager
async def connect(
    address: str | None = None,
    *,
    token: str | None = None,
    user: str = "",
    password: str | None = None,
    **options: str | float | bool | None,
) -> AsyncIterator[Board]:
    """Connect to a board and log in, for the duration of an ``async with`` block.

    It works in any asyncio loop, and in a coroutine that Twisted runs. Each loop needs its own connection.

    :param address: the board's URL, or a broker's address.
    :param token: a bot's token, or a login's. It identifies the user.
    :param user: the user name, for a login without a token.
    :param password: needed only if the name has a password and ``bulletin login`` has not saved a token for
        it on this machine. Such a login ends with the block.
    :param options: other connection options of the ``bulletin`` command, such as ``timeout=30``. Whatever is
        missing or None defaults to its ``BULLETIN_…`` variable, and the address then to the saved one.
    :raises ValueError: an argument is invalid.
    :raises Refused: the login failed.
    :raises NoAnswer: the board can't be reached.
    """
    if token is not None and not token.strip():
        raise ValueError("The token is empty. Check where the program reads it from.")
    known = sorted(option.name.replace("-", "_") for option in LibraryOptions.table)
    if unknown := options.keys() - known:
        raise ValueError(f"The argument {min(unknown)!r} is unknown. Use one of: {', '.join(known)}.")
    try:
        parsed = _parse({"broker": address, "token": token, "user": user or None, **options})
    except CommandLineError as error:
        raise ValueError(str(error)) from None
    if password is not None and not parsed["user"]:
        raise ValueError("A password needs a user. Add user=NAME.")
    if _uses_saved_name(parsed, user):
        # A bot whose token is missing must not read and answer its owner's messages.
        raise ValueError(f"There is no token. Pass one, or to use the saved login, user={parsed['user']!r}.")
    async with _open_board(parsed, password) as board:
        if not board.user:
            await board.about()  # without a login, nothing has checked the address yet
        yield board


def run[T](
    main: Callable[[Board], Coroutine[Any, Any, T]],
    user: str = "",
    password: str | None = None,
    **options: str | float | bool | None,
) -> T:
    """Log in, run a coroutine on asyncio, and return its result or raise its exception.

    Ctrl-C exits the process. A failed login does too, and prints the reason.

    :param main: a coroutine function that receives the `Board`.
    :param options: like ``user`` and ``password``, as for `connect`. The address is ``broker``.
    """
    if running_loop() is not None:
        raise RuntimeError("An event loop is already running, as in Jupyter. Use: async with connect(…)")
    parsed = _parse({**options, "user": user or None})
    if ("token" in options or "BULLETIN_TOKEN" in os.environ) and _uses_saved_name(parsed, user):
        # Unlike `connect`, this can't raise: released programs may rely on the default.
        log.warning("There is no token, so this program acts as %r. Pass one, or a user.", parsed["user"])

    async def run_connected() -> T:
        async with AsyncExitStack() as stack:
            try:
                board = await stack.enter_async_context(_open_board(parsed, password))
            except (Refused, NoAnswer) as error:
                raise SystemExit(str(error)) from None
            return await main(board)

    shared = _main_runner() if current_thread() is main_thread() else None
    try:
        # The default loop of Windows would have to poll ZeroMQ's sockets.
        with (
            nullcontext(shared)
            if shared
            else asyncio.Runner(loop_factory=asyncio.SelectorEventLoop) as runner
        ):
            return runner.run(run_connected())
    except KeyboardInterrupt:  # the normal way to stop a bot, so print no traceback
        raise SystemExit from None


@cache
def _main_runner() -> asyncio.Runner | None:
    """Return the main thread's runner, on whose loop Twisted's reactor runs too; None if it has another.

    It is shared between calls, because the reactor can't be restarted.
    """
    with START_LOCK:
        if install_asyncio_reactor() is not None:
            return None
    monotonic_reactor().startRunning(installSignalHandlers=False)
    runner = asyncio.Runner(loop_factory=asyncio.get_event_loop)
    atexit.register(runner.close)
    return runner


def _uses_saved_name(parsed: LibraryOptions, user: str) -> bool:
    is_chosen = user or parsed.acts_as_token_holder or os.environ.get("BULLETIN_USER")
    return bool(parsed["user"]) and not is_chosen


def _parse(keywords: Mapping[str, object]) -> LibraryOptions:
    parsed = LibraryOptions(os.environ)
    parsed.parse_keywords(keywords)
    return parsed


@asynccontextmanager
async def _open_board(options: LibraryOptions, password: str | None) -> AsyncIterator[Board]:
    program = Program(options)
    async with program as board:
        token = ""
        if options.acts_as_token_holder and password is None:
            await board.identify()
        elif board.user:
            # With a device name of their own, the logins of killed programs evict each other.
            token = (await board.login(password, device=default_device_name(" (script)"))).token
        renewal = LoginRenewal(program, board.link, Config(options.environment))
        await renewal.renew_if_due()
        renewal.start()
        logout = SetSetting(board.user, TOKEN, which=token_id(token), value=None)
        try:
            yield board
        finally:
            if token:
                await board.link.send_best_effort([logout], LOGOUT_TIMEOUT_SECONDS, token=token)
