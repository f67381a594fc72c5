"""Measure how long one post takes to reach many devices at one push service, also across a clean stop.

    python -m benchmarks.push_burst --devices 1000 --latency 0.15

Times count from the post. The mock service uses plain HTTP, and doesn't decrypt the pushes.
"""

import argparse
import tempfile
import time
from collections.abc import Callable
from contextlib import ExitStack
from http.server import BaseHTTPRequestHandler
from pathlib import Path
from queue import Empty, SimpleQueue

from benchmarks.push import connect, subscribe
from tests.equipment.torture.cluster import ProcessCluster
from tests.support.push_service import MockPushService

SILENCE_SECONDS = 10
"""The remaining pushes count as lost once none has arrived for this long."""


def start_service(latency: float, arrivals: SimpleQueue[float]) -> MockPushService:
    class SlowHandler(BaseHTTPRequestHandler):
        protocol_version = "HTTP/1.1"

        def do_POST(self) -> None:
            self.rfile.read(int(self.headers["content-length"]))
            arrivals.put(time.monotonic())
            time.sleep(latency)
            self.wfile.write(b"HTTP/1.1 201 Created\r\nContent-Length: 0\r\n\r\n")

    service = MockPushService(handler=SlowHandler)
    service.handle_error = lambda *_: None  # a stopping server hangs up
    return service


def report(title: str, arrivals: SimpleQueue[float], devices: int, posted_at: float) -> None:
    count, last = 0, posted_at
    while count < devices:
        try:
            last = arrivals.get(timeout=SILENCE_SECONDS)
        except Empty:
            break
        count += 1
    print(f"{title}: {count} of {devices} pushes, the last after {last - posted_at:.1f} s")


def main() -> None:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("--devices", type=int, default=1000)
    parser.add_argument("--latency", type=float, default=0.15, help="the service's, in seconds")
    options = parser.parse_args()
    arrivals: SimpleQueue[float] = SimpleQueue()
    service = start_service(options.latency, arrivals)

    with tempfile.TemporaryDirectory(prefix="bulletin-push-") as folder, ExitStack() as stack:
        board = ProcessCluster(Path(folder))
        stack.callback(board.destroy)
        for server in board.servers:
            server.environment["BULLETIN_PUSH_ORIGINS"] = service.origin
        board.start()
        ask = connect(board.broker_endpoint)
        ask("login", user="ana")
        ask("channel", channel="geral")
        ask("push_key")
        subscribe(ask, [service.new_device().subscription for _ in range(options.devices)])
        events: dict[str, Callable[[], object]] = {
            "running": lambda: None,
            "leader stopped": lambda: board.leader().stop(),
            "all roles stopped": board.stop,
        }
        for title, event in events.items():
            for server in board.servers:
                if not server.alive:
                    server.start()
                    server.wait_ready()
            posted_at = time.monotonic()
            ask("publish", user="ana", channel="geral", message=title)
            event()
            report(title, arrivals, options.devices, posted_at)


if __name__ == "__main__":
    main()
