"""Compare what idle pages and idle bots cost a board: ``python -m benchmarks.idle_bots``.

Prints the CPU time of all roles for each kind of client, in alternating turns.
"""

import argparse
import asyncio
import os
import tempfile
from contextlib import AsyncExitStack
from pathlib import Path

from benchmarks.publish import cpu_seconds
from bulletin.client import connect
from bulletin.core.limits import BOTS_PER_OWNER_MAX
from tests.equipment.torture.cluster import ProcessCluster, RoleProcess

SETTLE_SECONDS = 5


async def open_stream(stack: AsyncExitStack, port: int, path: str, token: str) -> None:
    reader, writer = await asyncio.open_connection("127.0.0.1", port)
    stack.callback(writer.close)
    headers = f"Host: 127.0.0.1\r\nAccept: text/event-stream\r\nAuthorization: Bearer {token}"
    writer.write(f"GET {path} HTTP/1.1\r\n{headers}\r\n\r\n".encode())
    assert b" 200 " in await reader.readline()


async def measure(board: ProcessCluster, port: int, options: argparse.Namespace) -> None:
    url, tokens = f"http://127.0.0.1:{port}", []
    for number in range(options.clients):
        async with connect(url, user=f"owner{number // BOTS_PER_OWNER_MAX}", password="a password") as owner:
            tokens.append(await owner.add_bot(f"bot{number}"))
    for kind in ("/api/feed", "/api/updates", url, board.broker_endpoint) * options.turns:
        async with AsyncExitStack() as stack:
            for token in tokens:
                if kind.startswith("/"):
                    await open_stream(stack, port, kind, token)
                else:
                    bot = await stack.enter_async_context(connect(kind, token=token))
                    stack.callback(asyncio.ensure_future(anext(bot.updates())).cancel)
            await asyncio.sleep(SETTLE_SECONDS)
            before = sum(cpu_seconds(role.running.pid) for role in board.roles)
            await asyncio.sleep(options.seconds)
            used = sum(cpu_seconds(role.running.pid) for role in board.roles) - before
            print(f"{kind}: {used / options.seconds:.1%} of a core", flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--clients", type=int, default=100)
    parser.add_argument("--seconds", type=float, default=30)
    parser.add_argument("--turns", type=int, default=2)
    options = parser.parse_args()
    with tempfile.TemporaryDirectory() as folder:
        os.environ.update(XDG_CONFIG_HOME=folder, XDG_STATE_HOME=folder)
        board = ProcessCluster(Path(folder))
        port = board.base + 4
        arguments = ["bulletin-web", f"--listen=127.0.0.1:{port}", f"--broker={board.broker_endpoint}"]
        board.roles.append(RoleProcess("web", arguments, board.base + 28, board.folder))
        try:
            board.start()
            asyncio.run(measure(board, port, options))
        finally:
            board.destroy()


if __name__ == "__main__":
    main()
