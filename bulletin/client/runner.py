"""The entry points for programs: the context manager `connect`, and `run` for simple scripts."""

import asyncio
import os
from collections.abc import AsyncIterator, Callable, Coroutine, Mapping
from contextlib import AsyncExitStack, asynccontextmanager
from typing import Any, Final, TypeVar

from bulletin.client.api import Board, default_device_name
from bulletin.client.connection import NoAnswer, Refused
from bulletin.client.options import LibraryOptions
from bulletin.client.program import Program, running_loop
from bulletin.core.board.commands import token_id
from bulletin.core.board.settings import TOKEN
from bulletin.core.wire.requests import SetSetting
from bulletin.runtime.errors import CommandLineError

T = TypeVar("T")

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
        missing or None defaults to its ``BULLETIN_…`` variable, and then to what ``bulletin`` has saved.
    :raises ValueError: an argument is invalid.
    :raises Refused: the login failed.
    :raises NoAnswer: the board can't be reached.
    """
    if token is not None and not token.strip():
        raise ValueError("The token is empty. Check where the program reads it from.")
    try:
        parsed = _parse({"broker": address, "token": token, "user": user or None, **options})
    except CommandLineError as error:
        raise ValueError(str(error)) from None
    if password is not None and not parsed["user"]:
        raise ValueError("A password needs a user. Add user=NAME.")
    async with _open_board(parsed, password) as board:
        if not board.user:
            await board.about()  # without a login, nothing has checked the address yet
        yield board


def run(
    main: Callable[[Board], Coroutine[Any, Any, T]],
    user: str = "",
    password: str | None = None,
    **options: str | float | bool | None,
) -> T:
    """Log in, run a coroutine in a new asyncio loop, and return its result or raise its exception.

    Ctrl-C exits the process. A failed login does too, and prints the reason.

    :param main: a coroutine function that receives the `Board`.
    :param options: like ``user`` and ``password``, as for `connect`. The address is ``broker``.
    """
    if running_loop() is not None:
        raise RuntimeError("An event loop is already running, as in Jupyter. Use: async with connect(…)")
    parsed = _parse({**options, "user": user or None})

    async def run_connected() -> T:
        async with AsyncExitStack() as stack:
            try:
                board = await stack.enter_async_context(_open_board(parsed, password))
            except (Refused, NoAnswer) as error:
                raise SystemExit(str(error)) from None
            return await main(board)

    try:
        # The default loop of Windows would have to poll ZeroMQ's sockets.
        with asyncio.Runner(loop_factory=asyncio.SelectorEventLoop) as runner:
            return runner.run(run_connected())
    except KeyboardInterrupt:  # the normal way to stop a bot, so print no traceback
        raise SystemExit from None


def _parse(keywords: Mapping[str, object]) -> LibraryOptions:
    parsed = LibraryOptions(os.environ)
    parsed.parse_keywords(keywords)
    return parsed


@asynccontextmanager
async def _open_board(options: LibraryOptions, password: str | None) -> AsyncIterator[Board]:
    async with Program(options) as board:
        token = ""
        if options.token_names_user and password is None:
            await board.identify()
        elif board.user:
            # With a device name of their own, the logins of killed programs evict each other.
            token = (await board.login(password, device=default_device_name(" (script)"))).token
        logout = SetSetting(board.user, TOKEN, "", token_id(token), None)
        try:
            yield board
        finally:
            if token:
                await board.link.send_best_effort([logout], LOGOUT_TIMEOUT_SECONDS, token=token)
