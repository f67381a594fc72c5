"""Upload a large file while the servers' links are slow, and check that no election starts and posts go on.

    python -m benchmarks.slow_upload --mb 100 --mbit 10

Each role runs in a network namespace of its own. Everything that a server sends or receives, to the broker too, is limited
to ``--mbit``. Needs unprivileged user namespaces and ``tc``. Exits with status 1 if a server stood for election.
"""

import argparse
import os
import statistics
import subprocess
import sys
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from pathlib import Path
from urllib.request import ProxyHandler, Request, build_opener

from benchmarks.files import MB, FileBoard, metric
from bulletin.core.limits import PIECE_BYTES
from bulletin.core.wire.pacing import CLIENT_CHUNK_SECONDS_MAX, Pacer
from tests.equipment.torture.network import NamespaceNetwork

IN_NAMESPACE = "BENCHMARK_IN_NAMESPACE"


def limit(network, server, mbit):
    shaping = ["root", "tbf", "rate", f"{mbit}mbit", "burst", "16k", "latency", "2s"]
    number = network.address(server.name).split(".")[2]
    subprocess.run(["tc", "qdisc", "add", "dev", f"host{number}", *shaping], check=True)
    subprocess.run([*network.prefix(server.name), "tc", "qdisc", "add", "dev", "eth0", *shaping], check=True)


def campaigns(board):
    return sum(metric(server, 'log_events_total{event="pre_campaigns"}') for server in board.servers)


def upload_in_chunks(files, mb):
    """Upload a file as the page does, paced by the time that the web role reports."""
    url = "http://{}:{}/api/upload?user=ana&file={}".format(*files.web_address, os.urandom(16).hex())
    data, sent, pacer = os.urandom(mb * MB), 0, Pacer(seconds_max=CLIENT_CHUNK_SECONDS_MAX)
    direct = build_opener(ProxyHandler({}))
    while sent * PIECE_BYTES < len(data):
        pieces = pacer.begin(time.monotonic())
        chunk = data[sent * PIECE_BYTES : (sent + pieces) * PIECE_BYTES]
        headers = {"Content-Type": "application/octet-stream"}
        with direct.open(Request(f"{url}&size={len(data)}&part={sent + 1}", chunk, headers)) as response:
            pacer.end(pieces, time.monotonic(), int(response.headers["Server-Timing"].split("=")[1]) / 1000)
        sent += pieces


def measure(files, network, options):
    files.start()
    for server in files.board.servers:
        limit(network, server, options.mbit)
    before, started, delays = campaigns(files.board), time.monotonic(), []
    send = partial(upload_in_chunks, files) if options.chunks else files.upload
    with ThreadPoolExecutor(options.clients) as pool:
        uploads = [pool.submit(send, options.mb // options.clients) for _ in range(options.clients)]
        while not all(upload.done() for upload in uploads):
            delays.append(files.post_seconds())
            time.sleep(0.1)
        for upload in uploads:
            upload.result()
    elections = campaigns(files.board) - before
    print(
        f"{options.mb} MB in {time.monotonic() - started:.0f} s; {elections:.0f} elections started; {len(delays)} "
        f"text posts took {statistics.median(delays):.2f} s in the median, and {max(delays):.2f} s at worst"
    )
    return 1 if elections else 0


def main():
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("--mb", type=int, default=100, help="total size of the uploads")
    parser.add_argument("--mbit", type=int, default=10, help="speed of each server's link, in Mbit/s")
    parser.add_argument("--clients", type=int, default=1, help="number of concurrent uploads")
    parser.add_argument("--chunks", action="store_true", help="upload as the page does, instead of with PUT")
    options = parser.parse_args()
    if IN_NAMESPACE not in os.environ:
        command = ["unshare", "--user", "--map-root-user", "--net", sys.executable, "-m", __spec__.name]
        environment = os.environ | {IN_NAMESPACE: "1", "PATH": os.environ["PATH"] + ":/usr/sbin:/sbin"}
        return subprocess.run([*command, *sys.argv[1:]], env=environment, check=False).returncode
    network = NamespaceNetwork()
    with tempfile.TemporaryDirectory(prefix="bulletin-slow-upload-") as name:
        files = FileBoard(Path(name), network)
        try:
            return measure(files, network, options)
        finally:
            files.close()
            network.close()


if __name__ == "__main__":
    sys.exit(main())
