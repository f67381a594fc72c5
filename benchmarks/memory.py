"""Measure the memory of a board with many posts: broker, proxy, reference and three servers.

    python -m benchmarks.memory --posts 1000000 --seconds 30

The servers start with ``--posts`` posts in their databases. Then clients post, read the history and subscribe for
``--seconds``. RSS counts shared libraries once for each process, PSS once for all of them. The exit status is 1 if the sum of
RSS is above the limit.
"""

import argparse
import sys
import tempfile
import threading
import time
from pathlib import Path

import msgpack
import zmq

from benchmarks.database_filler import CHANNELS, DatabaseFiller, copy_server_directory
from benchmarks.publish import drive
from tests.equipment.torture.cluster import ProcessCluster

LIMIT_MIB = 600
SERVERS = ("server1", "server2", "server3")
IN_FLIGHT = 64


def build(root, posts):
    """Create the directories of three servers with the same posts."""
    filler = DatabaseFiller(root / SERVERS[0], SERVERS)
    filler.fill(posts)
    filler.close()
    for member in filler.document.members[1:]:
        copy_server_directory(root / SERVERS[0], root / member.name, member.id)


def memory_of(pid):
    """Return a process's RSS, peak RSS and PSS in MiB."""
    values = {}
    for name in ("status", "smaps_rollup"):
        for line in Path(f"/proc/{pid}/{name}").read_text().splitlines():
            key, _, rest = line.partition(":")
            if rest.endswith(" kB"):
                values[key] = int(rest.split()[0]) / 1024
    return values["VmRSS"], values["VmHWM"], values["Pss"]


def report_memory(board, label):
    """Print a line for each process; return the sum of RSS."""
    print(f"{label:28} RSS MiB      peak       PSS")
    sums = [0.0, 0.0, 0.0]
    for role in board.roles:
        values = memory_of(role.process.pid)
        sums = [total + value for total, value in zip(sums, values, strict=True)]
        print(f"  {role.name:26}" + "".join(f"{value:8.1f}  " for value in values))
    print("  all                       " + "".join(f"{value:8.1f}  " for value in sums), flush=True)
    return sums[0]


class Readers(threading.Thread):
    """A client that reads the channels' histories page by page, and receives all publications."""

    def __init__(self, board, length):
        super().__init__(daemon=True)
        self.board = board
        self.length = length
        self.pages = self.publications = 0
        self.stop = threading.Event()

    def run(self):
        with (
            zmq.Context() as context,
            context.socket(zmq.REQ) as requester,
            context.socket(zmq.SUB) as subscriber,
        ):
            for socket in (requester, subscriber):
                socket.linger = 0
            requester.connect(self.board.broker_endpoint)
            subscriber.connect(self.board.proxy_endpoint)
            subscriber.subscribe(b"")
            while not self.stop.is_set():
                fields = {
                    "canal": f"channel{self.pages % CHANNELS}",
                    "desde": 50 * self.pages % self.length,
                    "limite": 500,
                }
                requester.send(msgpack.packb({"opcao": "listar historico", "dados": fields}))
                if not requester.poll(6000):
                    raise TimeoutError("a page was not answered")
                reply = msgpack.unpackb(requester.recv())
                assert reply["dados"]["status"] == "sucesso", reply
                self.pages += 1
                while subscriber.poll(0):
                    subscriber.recv_multipart()
                    self.publications += 1


def publish(board, seconds, length):
    """Post and read for some seconds; return the number of acknowledged posts, and the reader."""
    with zmq.Context() as context, context.socket(zmq.REQ) as socket:
        socket.connect(board.broker_endpoint)
        socket.send(msgpack.packb({"opcao": "cadastrar canal", "dados": {"canal": "geral"}}))
        socket.recv()
    readers = Readers(board, length)
    readers.start()
    posts, _ = drive(board.broker_endpoint, IN_FLIGHT, seconds)
    readers.stop.set()
    readers.join()
    return posts, readers


def main() -> int:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("--posts", type=int, default=1_000_000)
    parser.add_argument("--seconds", type=float, default=30.0)
    parser.add_argument("--directory", help="where to put the databases (default: a temporary directory)")
    options = parser.parse_args()
    with tempfile.TemporaryDirectory(prefix="bulletin-memory-", dir=options.directory) as folder:
        root = Path(folder)
        build(root, options.posts)
        board = ProcessCluster(root)
        try:
            started = time.monotonic()
            board.start()
            print(f"ready after {time.monotonic() - started:.1f} s")
            report_memory(board, f"{options.posts:,} posts, ready")
            posts, readers = publish(board, options.seconds, options.posts // CHANNELS)
            print(
                f"{posts} more posts, {readers.pages} pages read, {readers.publications} publications received"
            )
            total = report_memory(board, "after the load")
        finally:
            board.destroy()
    print(f"all processes: {total:.0f} MiB (limit {LIMIT_MIB})")
    return int(total > LIMIT_MIB)


if __name__ == "__main__":
    sys.exit(main())
