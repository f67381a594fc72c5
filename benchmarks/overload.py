"""Measure a board with three servers under ten times the reads that it can serve.

    python -m benchmarks.overload [--through web|broker] [--read history|search] [--read-seconds 0.2] [--seconds 15]

The servers' worker threads sleep in each read, so a light load overloads them. After a run at the board's capacity, reads arrive at ten times
that rate, whatever the replies are. Meanwhile somebody posts, and makes the other kind of read, and a page waits for the posts.
The web role needs processor time even to refuse a request. On a busy machine, raise --read-seconds, or that becomes the limit.

The exit status is 1 if the board keeps less than 80 % of its throughput, holds an election, or is not normal 10 s after the load.
"""

import argparse
import asyncio
import json
import statistics
import sys
import tempfile
import time
from collections import Counter
from itertools import count
from pathlib import Path
from urllib.parse import urlencode

import msgpack
import zmq
import zmq.asyncio

from benchmarks.crowd_pages import CHANNEL, Page
from benchmarks.publish import cpu_seconds
from tests.browser.driver import WebRole
from tests.equipment.torture.cluster import ProcessCluster, parse_metrics

TIMEOUT_SECONDS = 5.0
RECOVERY_SECONDS = 10.0

THROTTLE = """
import time
from bulletin.storage import store
from bulletin.storage.indexes import search
def slow(read):
    return lambda *arguments: (time.sleep({seconds}), read(*arguments))[1]
store.read_page, search.run_query = slow(store.read_page), slow(search.run_query)
"""

READS = {"history": {"channel": CHANNEL, "limit": 5}, "search": {"text": "aviso", "limit": 5}}


class BrokerClient:
    """Pipelines requests on one connection, without retries."""

    def __init__(self, board):
        self._socket = zmq.asyncio.Context.instance().socket(zmq.DEALER)
        self._socket.linger = 0
        self._socket.connect(board.broker_endpoint)
        self._ids, self._replies = count(), {}
        self._receiver = asyncio.create_task(self._receive())

    async def _receive(self):
        while True:
            reply = msgpack.unpackb(await self._socket.recv())["data"]
            if not (waiting := self._replies.pop(reply["id"])).cancelled():
                waiting.set_result(reply)

    async def ask(self, operation, **fields):
        id_ = f"load:{next(self._ids)}"
        reply = self._replies[id_] = asyncio.Future()
        await self._socket.send(msgpack.packb({"service": operation, "data": {"id": id_, **fields}}))
        return await reply


class WebClient:
    """Sends each request on an idle connection or a new one, without retries."""

    def __init__(self, board):
        self._port, self._idle = board.base + 4, []

    async def ask(self, operation, **fields):
        while self._idle and self._idle[-1][0].at_eof():
            self._idle.pop()[1].close()
        reader, writer = (
            self._idle.pop() if self._idle else await asyncio.open_connection("127.0.0.1", self._port)
        )
        body = urlencode(fields)
        writer.write(
            f"POST /api/{operation} HTTP/1.1\r\nHost: 127.0.0.1\r\nContent-Length: {len(body)}\r\n\r\n{body}".encode()
        )
        head = await reader.readuntil(b"\r\n\r\n")
        reply = await reader.readexactly(int(head.lower().partition(b"content-length:")[2].split()[0]))
        self._idle.append((reader, writer))
        return json.loads(reply)


class Tally:
    """The outcomes of one kind of request.

    :ivar successes: when each success began and ended, and its reply.
    """

    def __init__(self, client, operation, **fields):
        self._ask = lambda: client.ask(operation, user="prof", **fields)
        self.outcomes, self.successes = Counter(), []

    async def one(self):
        started = time.monotonic()
        try:
            reply = await asyncio.wait_for(self._ask(), TIMEOUT_SECONDS)
        except TimeoutError:
            reply = {"erro": "no reply"}
        self.outcomes[reply.get("erro", "ok")] += 1
        if "erro" not in reply:
            self.successes.append((started, time.monotonic(), reply))

    async def at_rate(self, rate, seconds):
        started = time.monotonic()
        async with asyncio.TaskGroup() as group:
            for number in range(round(rate * seconds)):
                await asyncio.sleep(started + number / rate - time.monotonic())
                group.create_task(self.one())

    def throughput(self, start, end):
        return sum(start <= ended < end for _, ended, _ in self.successes) / (end - start)

    @property
    def delays(self):
        return [ended - started for started, ended, _ in self.successes]

    def __str__(self):
        return f"{dict(self.outcomes)}; {describe(self.delays)}"


def describe(delays):
    return f"median {statistics.median(delays):.2f} s, at worst {max(delays):.2f} s" if delays else "none"


def metric(role, name):
    return sum(value for key, value in parse_metrics(role.get("/metrics", 5.0)[1]).items() if name in key)


async def measure(board, options):
    client = {"web": WebClient, "broker": BrokerClient}[options.through](board)
    (other,) = READS.keys() - {options.read}
    for operation, fields in (("login", {}), ("channel", {"channel": CHANNEL})):
        assert "erro" not in await client.ask(operation, user="prof", **fields)
    page = Page(board.base + 4, "prof", Counter())
    listening = asyncio.create_task(page.run())
    await page.is_current.wait()

    def reads(operation):
        return Tally(client, operation, **READS[operation])

    def posts():
        return Tally(client, "publish", channel=CHANNEL, message="aviso")

    capacity = len(board.servers) / options.read_seconds
    full, started = reads(options.read), time.monotonic()
    await asyncio.gather(posts().at_rate(1, 8), full.at_rate(capacity, 8))
    usual = full.throughput(started + 2, started + 8)
    print(f"{capacity:.0f} reads a second: {usual:.1f} are served; {full}")

    terms = [metric(server, "log_term") for server in board.servers]
    dispatched = metric(board.broker, "handed_out")
    web_cpu = cpu_seconds(board.roles[-1].running.pid)
    flood, bystander, poster, seconds = reads(options.read), reads(other), posts(), options.seconds
    started = time.monotonic()
    await asyncio.gather(
        flood.at_rate(10 * capacity, seconds), bystander.at_rate(1, seconds), poster.at_rate(1, seconds)
    )
    kept = flood.throughput(started + seconds / 3, started + seconds) / usual
    sent = sum(tally.outcomes.total() for tally in (flood, bystander, poster))
    print(f"ten times as many: {kept:.0%} of that throughput, after the first third; {flood}")
    print(
        f"    {sent} requests and the polls caused {metric(board.broker, 'handed_out') - dispatched:.0f} dispatches"
    )
    print(
        f"    the web role used {cpu_seconds(board.roles[-1].running.pid) - web_cpu:.1f} s of processor time"
    )
    print(f"    {other}: {bystander}\n    posts: {poster}")

    await asyncio.sleep(started + seconds + RECOVERY_SECONDS - time.monotonic())
    arrivals = page.arrivals
    seen = [arrivals[post["seq"]] - began for began, _, post in poster.successes if post["seq"] in arrivals]
    print(f"    {len(seen)} posts reached the page: {describe(seen)}")
    after = reads(options.read)
    await after.at_rate(capacity / 2, 2)
    is_normal = after.outcomes.keys() == {"ok"} and statistics.median(after.delays) < 2 * options.read_seconds
    had_election = terms != [metric(server, "log_term") for server in board.servers]
    print(f"{RECOVERY_SECONDS:.0f} s later: {after}\nelections: {'some' if had_election else 'none'}")
    listening.cancel()
    return kept >= 0.8 and is_normal and not had_election


def main():
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("--through", choices=("web", "broker"), default="web")
    parser.add_argument(
        "--read", choices=READS, default="history", help="the operation that overloads the board"
    )
    parser.add_argument("--seconds", type=float, default=15.0, help="how long the overload lasts")
    parser.add_argument("--read-seconds", type=float, default=0.2, help="how long each read takes")
    options = parser.parse_args()
    with tempfile.TemporaryDirectory(prefix="bulletin-overload-") as folder:
        board = ProcessCluster(Path(folder))
        try:
            WebRole(board)
            for server in board.servers:
                server.command[2] = THROTTLE.format(seconds=options.read_seconds) + server.command[2]
            board.start()
            return 0 if asyncio.run(measure(board, options)) else 1
        finally:
            board.destroy()


if __name__ == "__main__":
    sys.exit(main())
