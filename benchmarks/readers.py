"""Measure how many browsers can follow one channel, and how quickly each post reaches them.

    python -m benchmarks.readers --readers 500 --seconds 300

Starts a board, connects readers as browsers do, posts at a steady rate, and kills the web role in the middle. A reader that lost its
connection comes back and reads what it missed from the history. Prints one JSON object: ``within_1s`` is the share of all
(reader, post) pairs, and ``kib_per_reader`` the memory of the web role for each connection.
"""

import argparse
import asyncio
import contextlib
import json
import os
import re
import signal
import subprocess
import sys
import tempfile
import time
import urllib.request
from functools import lru_cache
from pathlib import Path

import msgpack
import zmq
import zmq.asyncio

from benchmarks.idle import process_tree
from benchmarks.publish import cpu_seconds
from tests.equipment.torture.cluster import free_base_port

EVENT = re.compile(rb"event: (\w+)\ndata: (.*)\n\n")
RECONNECT_SECONDS = 0.5
"""The delay before a browser reconnects, as the web role's event stream specifies."""


@lru_cache(maxsize=256)
def parse_event(data: bytes) -> dict:
    """Parse an event's data. The result is cached, because all readers receive the same bytes."""
    return json.loads(data)


async def fetch(port: int, path: str) -> dict:
    """Send a GET request on a new connection, and return the JSON body."""
    reader, writer = await asyncio.open_connection("127.0.0.1", port)
    writer.write(f"GET {path} HTTP/1.1\r\nHost: 127.0.0.1\r\nConnection: close\r\n\r\n".encode())
    response = await reader.read()
    writer.close()
    return json.loads(response.partition(b"\r\n\r\n")[2])


class Reader:
    """A simulated browser that follows the channel.

    :ivar latencies: the seconds from sending each post to its arrival, in order.
    """

    def __init__(self, port: int) -> None:
        self.port = port
        self.last = 0
        self.latencies: list[float] = []
        self.out_of_order = 0
        self.reconnects = -1
        self.connected = asyncio.Event()

    def record(self, post: dict) -> None:
        if post["seq"] != self.last + 1:
            self.out_of_order += 1
        self.last = post["seq"]
        self.latencies.append(time.monotonic() - float(post["message"]))

    async def listen(self) -> None:
        reader, writer = await asyncio.open_connection("127.0.0.1", self.port)
        self.reconnects += 1
        writer.write(b"GET /api/events?channel=geral HTTP/1.1\r\nHost: 127.0.0.1\r\n\r\n")
        rest = b""
        while data := await reader.read(65536):
            rest += data
            end = 0
            for found in EVENT.finditer(rest):
                end = found.end()
                name, event = found[1], parse_event(found[2])
                if name == b"heads":
                    await self.catch_up(event["channels"]["geral"])
                    self.connected.set()
                elif name == b"post" and event["seq"] > self.last:
                    self.record(event)
            rest = rest[end:]
        writer.close()

    async def catch_up(self, head: int) -> None:
        while self.last < head:
            page = await fetch(self.port, f"/api/history?channel=geral&since={self.last}&limit=500")
            for post in page["messages"]:
                self.record(post)

    async def run(self) -> None:
        while True:
            with contextlib.suppress(OSError, ValueError, KeyError):  # the web role is down or exiting
                await self.listen()
            await asyncio.sleep(RECONNECT_SECONDS)


async def post(base_port: int, rate: float, seconds: float) -> int:
    """Post at a steady rate directly to the broker, and return the number of posts."""
    socket = zmq.asyncio.Context().socket(zmq.DEALER)
    socket.linger = 0
    socket.connect(f"tcp://127.0.0.1:{base_port}")

    async def send_request(operation: str, **fields: str) -> None:
        await socket.send_multipart([b"", msgpack.packb({"service": operation, "data": fields})])

    started, number = time.monotonic(), 0
    while number < rate * seconds:
        await asyncio.sleep(started + number / rate - time.monotonic())
        number += 1
        await send_request("publish", user="ana", channel="geral", message=str(time.monotonic()))
    for _ in range(number):
        status = msgpack.unpackb((await socket.recv_multipart())[-1])["data"]["status"]
        assert status == "OK", status
    return number


def web_pid(supervisor: int) -> int:
    """Return the pid of the web role."""
    return next(
        pid for pid in process_tree(supervisor) if Path(f"/proc/{pid}/comm").read_text() == "board-web\n"
    )


def rss_kib(pid: int) -> int:
    """Return a process's resident memory in KiB."""
    return int(re.search(r"VmRSS:\s+(\d+)", Path(f"/proc/{pid}/status").read_text())[1])


def set_up(port: int) -> None:
    """Create the user and the channel that the benchmark uses."""
    for operation, fields in (("login", {"user": "ana"}), ("channel", {"user": "ana", "channel": "geral"})):
        request = urllib.request.Request(
            f"http://127.0.0.1:{port}/api/{operation}", json.dumps(fields).encode()
        )
        urllib.request.urlopen(request).close()


async def measure(supervisor: int, base_port: int, options: argparse.Namespace) -> dict:
    port = base_port + 4
    first = web_pid(supervisor)
    before = rss_kib(first)
    readers = [Reader(port) for _ in range(options.readers)]
    tasks = [asyncio.create_task(reader.run()) for reader in readers]
    await asyncio.gather(*(reader.connected.wait() for reader in readers))
    posting = asyncio.create_task(post(base_port, options.rate, options.seconds))
    await asyncio.sleep(options.seconds / 2)
    used, kib = cpu_seconds(first), (rss_kib(first) - before) / options.readers
    if not options.no_kill:
        os.kill(first, signal.SIGKILL)
    posts = await posting
    deadline = time.monotonic() + 30
    while any(reader.last < posts for reader in readers) and time.monotonic() < deadline:  # noqa: ASYNC110 - simplest
        await asyncio.sleep(0.1)
    for task in tasks:
        task.cancel()
    latencies = sorted(latency for reader in readers for latency in reader.latencies)
    return {
        "readers": options.readers,
        "posts": posts,
        "missing": sum(posts - len(reader.latencies) for reader in readers),
        "twice_or_out_of_order": sum(reader.out_of_order for reader in readers),
        "came_back": sum(reader.reconnects for reader in readers),
        "within_1s": round(sum(latency <= 1 for latency in latencies) / (posts * options.readers), 5),
        "p50_ms": round(latencies[len(latencies) // 2] * 1000, 1),
        "p99_ms": round(latencies[len(latencies) * 99 // 100] * 1000, 1),
        "longest_ms": round(latencies[-1] * 1000),
        "kib_per_reader": round(kib, 1),
        "web_cpu": round(used / (options.seconds / 2), 2),
    }


def main() -> int:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("--readers", type=int, default=500)
    parser.add_argument("--rate", type=float, default=20.0, help="posts a second")
    parser.add_argument("--seconds", type=float, default=300.0)
    parser.add_argument("--no-kill", action="store_true", help="let the web role live")
    options = parser.parse_args()
    base_port = free_base_port()
    twistd = [str(Path(sys.executable).with_name("twistd")), "-n", "--pidfile="]
    with tempfile.TemporaryDirectory(prefix="bulletin-readers-") as folder:
        command = [*twistd, "bulletin-board", f"--base-port={base_port}", f"--data={folder}/data"]
        board = subprocess.Popen(command, stdout=subprocess.PIPE, text=True, cwd=folder)
        try:
            while "All roles are ready now." not in board.stdout.readline():
                assert board.poll() is None, "the board did not start"
            set_up(base_port + 4)
            print(json.dumps(asyncio.run(measure(board.pid, base_port, options))))
        finally:
            board.terminate()
            board.communicate()
    return 0


if __name__ == "__main__":
    sys.exit(main())
