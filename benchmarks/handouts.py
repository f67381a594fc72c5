"""Measure the CPU time of a class's downloads of one file, against a bare ``twisted.web``.

    python -m benchmarks.handouts
    python -m benchmarks.handouts --at-once 1

Each round posts a new file, so the cache starts cold. The board's time is that of all its roles.
"""

import argparse
import os
import subprocess
import sys
import tempfile
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from urllib.request import urlopen

from benchmarks.files import MB, FileBoard

BARE_SERVER = """
import sys
from twisted.internet import reactor
from twisted.web import server, static
port = reactor.listenTCP(0, server.Site(static.File(sys.argv[1])), interface="127.0.0.1")
print(port.getHost().port, flush=True)
reactor.run()
"""


def cpu_seconds(pids: list[int]) -> float:
    fields = (Path(f"/proc/{pid}/stat").read_text().split() for pid in pids)
    return sum(int(each[13]) + int(each[14]) for each in fields) / os.sysconf("SC_CLK_TCK")


def bytes_read(board: FileBoard) -> int:
    """Return how much the servers have read from files, including their periodic scrub."""
    pids = (server.running.pid for server in board.board.servers)
    return sum(int(Path(f"/proc/{pid}/io").read_text().split()[1]) for pid in pids)


def download(url: str) -> int:
    with urlopen(url) as response:
        return sum(map(len, iter(lambda: response.read(MB), b"")))


def milliseconds_per_mb(url: str, pids: list[int], options: argparse.Namespace) -> float:
    before = cpu_seconds(pids)
    with ThreadPoolExecutor(options.at_once) as pool:
        assert set(pool.map(download, [url] * options.people)) == {options.mb * MB}
    return 1000 * (cpu_seconds(pids) - before) / (options.people * options.mb)


def measure(board: FileBoard, bare_url: str, bare_pid: int, options: argparse.Namespace) -> None:
    id_, _ = board.upload(options.mb)
    board.call("publish", channel="geral", message="slides", files=[{"id": id_, "name": "slides"}])
    board.wait_for_copies()
    url, before = "http://{}:{}/api/file/{}/slides".format(*board.web_address, id_), bytes_read(board)
    ours = milliseconds_per_mb(url, [role.running.pid for role in board.board.roles], options)
    reads = (bytes_read(board) - before) / (options.mb * MB)
    bare = milliseconds_per_mb(bare_url, [bare_pid], options)
    print(
        f"board {ours:.2f} ms/MB, bare {bare:.2f} ms/MB, ratio {ours / bare:.1f}; {reads:.1f} reads of the file"
    )


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("--people", type=int, default=40)
    parser.add_argument("--at-once", type=int, default=40, help="simultaneous downloads")
    parser.add_argument("--mb", type=int, default=20, help="the size of the file")
    parser.add_argument("--rounds", type=int, default=3)
    options = parser.parse_args()
    with tempfile.TemporaryDirectory() as folder, tempfile.TemporaryDirectory() as public:
        Path(public, "slides").write_bytes(os.urandom(options.mb * MB))
        board = FileBoard(Path(folder))
        with subprocess.Popen([sys.executable, "-c", BARE_SERVER, public], stdout=subprocess.PIPE) as bare:
            try:
                bare_url = f"http://127.0.0.1:{int(bare.stdout.readline())}/slides"
                board.start()
                for _ in range(options.rounds):
                    measure(board, bare_url, bare.pid, options)
            finally:
                bare.terminate()
                board.close()


if __name__ == "__main__":
    main()
