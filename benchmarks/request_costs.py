"""Measure a popular photo, a greedy reader, and a long list of threads.

    python -m benchmarks.request_costs [--against CHECKOUT] [photo] [reader] [threads]

With --against, a board of that checkout runs too, and the two take turns.
"""

import argparse
import asyncio
import os
import statistics
import subprocess
import sys
import tempfile
import time
from contextlib import AsyncExitStack
from pathlib import Path

from benchmarks.publish import cpu_seconds
from bulletin.client import Code, Refused, connect
from tests.browser.driver import WebRole
from tests.equipment.torture.cluster import ProcessCluster
from tests.recorded.sample_data import RUN_SHORT, checkout_environment, command

PHOTO_BYTES = 400_000
CONNECTIONS = 50
TURNS = 7

BARE_SERVER = f"""
from twisted.internet import reactor
from twisted.web import server, static
photo = static.Data(bytes({PHOTO_BYTES}), "image/jpeg")
photo.isLeaf = True
print(reactor.listenTCP(0, server.Site(photo), interface="127.0.0.1").getHost().port, flush=True)
reactor.run()
"""


async def fetch(port, path, token, times, pause=0.0):
    """Repeat a GET on one connection, and return the seconds that each success took."""
    reader, writer = await asyncio.open_connection("127.0.0.1", port, limit=1 << 20)
    durations = []
    try:
        for _ in range(times):
            started = time.monotonic()
            writer.write(
                f"GET {path} HTTP/1.1\r\nHost: localhost\r\nAuthorization: Bearer {token}\r\n\r\n".encode()
            )
            head = (await reader.readuntil(b"\r\n\r\n")).lower()
            await reader.readexactly(int(head.partition(b"content-length:")[2].split()[0]))
            durations += [time.monotonic() - started] * head.startswith(b"http/1.1 200")
            await asyncio.sleep(pause)
    finally:
        writer.close()
    return durations


async def cpu_per_request(pids, port, path, token, connections, times):
    before = sum(map(cpu_seconds, pids))
    done = await asyncio.gather(*(fetch(port, path, token, times) for _ in range(connections)))
    assert sum(map(len, done)) == connections * times, "some requests failed"
    return f"{1000 * (sum(map(cpu_seconds, pids)) - before) / (connections * times):.2f} ms of CPU"


class Site:
    """A board, with a generator per benchmark that prepares it and yields one measurement per turn."""

    async def start(self, stack, checkout):
        self.board = board = ProcessCluster(Path(stack.enter_context(tempfile.TemporaryDirectory())))
        stack.callback(board.destroy)
        web, self.port = WebRole(board), board.base + 4
        for role in board.roles:
            role.environment |= checkout_environment(checkout)
        board.start()
        self.pids = [role.running.pid for role in board.roles]
        self.tokens = [
            web.write("login", user=user, password="a password")["token"] for user in ("ana", "bia")
        ]
        self.ana = await stack.enter_async_context(
            connect(board.broker_endpoint, token=self.tokens[0], timeout=60)
        )
        command("--data", board.data(board.servers[0]), "user", "ana", "admin", program=RUN_SHORT)
        return self

    async def photo(self):
        (self.board.folder / "a.jpg").write_bytes(os.urandom(PHOTO_BYTES))
        await self.ana.create("fotos", private=True)
        await self.ana.publish("fotos", files=[self.board.folder / "a.jpg"])
        path = f"/api/file/{(await self.ana.find_post('fotos', 1)).files[0].id}/a.jpg"
        while True:
            yield await cpu_per_request(self.pids, self.port, path, self.tokens[0], CONNECTIONS, 20)

    async def reader(self):
        await self.ana.create("geral")
        await asyncio.gather(*(self.ana.publish("geral", "Bom dia! " * 20) for _ in range(500)))
        try:
            await self.ana.set("rate_limit", True)
        except Refused as refused:
            if refused.refusal.code is not Code.UNKNOWN_OPERATION:
                raise
        path = "/api/history?channel=geral"
        while True:
            usual = await fetch(self.port, path, self.tokens[0], 50, 0.05)
            loops = (fetch(self.port, f"{path}&limit=500", self.tokens[1], 10**9) for _ in range(CONNECTIONS))
            greedy = list(map(asyncio.create_task, loops))
            await asyncio.sleep(10)  # uses up the burst
            loaded = await fetch(self.port, path, self.tokens[0], 30, 0.05)
            for task in greedy:
                task.cancel()
            await asyncio.sleep(3)
            yield (
                f"median {1000 * statistics.median(loaded):.0f} ms, "
                f"usually {1000 * statistics.median(usual):.0f} ms"
            )

    async def threads(self):
        async def ask(number):
            root = (await self.ana.publish("duvidas", "Uma pergunta?")).seq
            await self.ana.publish("duvidas", "Uma resposta.", reply=root)
            if number % 500:
                await self.ana.resolve("duvidas", root)

        await self.ana.create("duvidas", threads=True)
        for first in range(0, 10_000, 200):
            await asyncio.gather(*map(ask, range(first, first + 200)))
        while True:
            yield await cpu_per_request(
                self.pids, self.port, "/api/threads?channel=duvidas&open=true", self.tokens[0], 1, 100
            )


async def measure(options, bare, bare_port):
    async with AsyncExitStack() as stack:
        checkouts = {"this version": None} | ({"the other": options.against} if options.against else {})
        sites = {name: await Site().start(stack, checkout) for name, checkout in checkouts.items()}
        for benchmark in options.benchmarks or ("photo", "reader", "threads"):
            runs = {name: getattr(site, benchmark)() for name, site in sites.items()}
            for _ in range(TURNS):
                results = {name: await anext(run) for name, run in runs.items()}
                if benchmark == "photo":
                    results["twisted.web"] = await cpu_per_request(
                        [bare.pid], bare_port, "/", "", CONNECTIONS, 20
                    )
                print(benchmark, results, flush=True)


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--against", type=Path)
    parser.add_argument("benchmarks", nargs="*")
    options = parser.parse_args()
    with subprocess.Popen([sys.executable, "-c", BARE_SERVER], stdout=subprocess.PIPE) as bare:
        try:
            asyncio.run(measure(options, bare, int(bare.stdout.readline())))
        finally:
            bare.kill()


if __name__ == "__main__":
    main()
