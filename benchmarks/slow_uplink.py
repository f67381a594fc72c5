"""Measure how well an upload fills its sender's slow link, in the web UI and with the command line over HTTP.

    python -m benchmarks.slow_uplink

A relay on this machine emulates the link to a board of three servers. Small requests share the link, and show
how long the sender's own posts would wait. Needs Chromium.
"""

import argparse
import os
import socket
import statistics
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, suppress
from functools import partial
from pathlib import Path
from queue import SimpleQueue
from socketserver import BaseRequestHandler, ThreadingTCPServer
from threading import Lock, Thread
from urllib.request import urlopen

from benchmarks.files import MB, FileBoard
from tests.browser.driver import Person
from tests.equipment.torture.forked import run


def sleep_until(moment):
    time.sleep(max(0, moment - time.monotonic()))


class SlowLink(ThreadingTCPServer):
    """Delays both directions, and limits the uplink, whose queue all connections share."""

    daemon_threads = True
    request_queue_size = 64

    def __init__(self, target, round_trip_seconds, queue_seconds):
        super().__init__(("127.0.0.1", 0), BaseRequestHandler)
        self.address = f"http://127.0.0.1:{self.server_address[1]}"
        self.mbit = 1000.0
        self.chunks = []
        """When each request of an upload began."""
        self.posted_at = None
        """When the post began that follows the upload."""
        self._target, self._delay, self._queue_seconds = target, round_trip_seconds / 2, queue_seconds
        self._lock, self._free_at = Lock(), 0.0
        Thread(target=self.serve_forever, daemon=True).start()

    def finish_request(self, request, _address):
        with socket.create_connection(self._target) as upstream, ThreadPoolExecutor(4) as pool:
            for source, target in (request, upstream), (upstream, request):
                target.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                packets = SimpleQueue()
                pool.submit(self._receive, source, packets, is_uplink=source is request)
                pool.submit(self._deliver, packets, target)

    def _receive(self, source, packets, is_uplink):
        with suppress(OSError):  # either side has closed
            while data := source.recv(16384):
                sent_at = self._enqueue(data) if is_uplink else time.monotonic()
                packets.put((sent_at + self._delay, data))
                sleep_until(sent_at - self._queue_seconds)
        packets.put(None)

    def _enqueue(self, data):
        """Return when the uplink will have sent these bytes."""
        now = time.monotonic()
        if data.startswith(b"POST /api/upload"):
            self.chunks.append(now)
        elif data.startswith(b"POST /api/publish"):
            self.posted_at = now
        with self._lock:
            self._free_at = max(self._free_at, now) + 8 * len(data) / (self.mbit * MB)
            return self._free_at

    def _deliver(self, packets, target):
        with suppress(OSError):  # either side has closed
            for arrives_at, data in iter(packets.get, None):
                sleep_until(arrives_at)
                target.sendall(data)
            target.shutdown(socket.SHUT_RDWR)


def send_with_page(person, path):
    person.find_all("input[type=file]")[0].send_keys(str(path))
    person.find("#text").send_keys("a\n")


def send_with_command(link, path):
    client = "bulletin-client", "--broker", link.address, "--user", "ana"
    result = run(*client, "publish", "--file", path, "geral", "a")
    assert result.returncode == 0, result.stderr


def measure(link, send, path, mb):
    """Return an upload's seconds and requests, and the seconds of the slowest small request meanwhile."""
    path.write_bytes(os.urandom(mb * MB))
    link.chunks, link.posted_at, slowest = [], None, 0.0
    deadline = time.monotonic() + 60 + 10 * 8 * mb / link.mbit
    with ThreadPoolExecutor(1) as pool:
        sending = pool.submit(send, path)
        while link.posted_at is None and not (sending.done() and sending.exception()):
            started = time.monotonic()
            assert started < deadline, "the upload has stalled"
            urlopen(f"{link.address}/api/about").close()
            slowest = max(slowest, time.monotonic() - started)
            time.sleep(0.5)
        sending.result()
    return link.posted_at - link.chunks[0], len(link.chunks), slowest


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("--mb", type=int, default=5, help="the size of the file")
    parser.add_argument("--mbit", type=float, nargs="+", default=[1, 5, 20], help="the uplink's speeds")
    parser.add_argument("--round-trip", type=int, default=100, help="in ms")
    parser.add_argument("--queue", type=int, default=100, help="what the modem buffers, in ms")
    parser.add_argument("--rounds", type=int, default=3, help="the results are medians of this many uploads")
    options = parser.parse_args()
    with tempfile.TemporaryDirectory(prefix="bulletin-uplink-") as folder, ExitStack() as cleanup:
        files = FileBoard(Path(folder))
        cleanup.callback(files.close)
        files.start()
        link = SlowLink(files.web_address, options.round_trip / 1000, options.queue / 1000)
        person = Person(link, "bia")
        cleanup.callback(person.quit)
        person.log_in("/#geral")
        person.find("#text")
        senders = {"page": partial(send_with_page, person), "command": partial(send_with_command, link)}
        for mbit in options.mbit:
            link.mbit = mbit
            for name, send in senders.items():
                runs = [measure(link, send, Path(folder, "a.bin"), options.mb) for _ in range(options.rounds)]
                seconds, requests, slowest = map(statistics.median, zip(*runs, strict=True))
                print(
                    f"{mbit:g} Mbit/s, {name}: {seconds:.1f} s ({seconds * mbit / (8 * options.mb):.2f} times "
                    f"the link's time), {requests:.0f} requests; a small one took up to {slowest:.2f} s",
                    flush=True,
                )


if __name__ == "__main__":
    main()
