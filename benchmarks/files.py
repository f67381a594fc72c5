"""Measure what attachments cost: processor time, disk, catching up, and their effect on everything else.

    python -m benchmarks.files --mb 200
    python -m benchmarks.files --mb 2000

Three servers and all other roles run on this machine. Random files go in and out through the web role, whose processor
time is included. Needs four times ``--mb`` of free disk space.
"""

import argparse
import hashlib
import http.client
import json
import os
import statistics
import tempfile
import time
from pathlib import Path

import zmq

from benchmarks.memory import memory_of
from tests.equipment.torture.cluster import ProcessCluster, RoleProcess, parse_metrics
from tests.equipment.torture.raw_client import RawClient
from tests.equipment.torture.waiting import until

MB = 1_000_000
FILE_MB = 10
MISSED_MB = 100


class FileBoard:
    """A board with a web role, and a client of both."""

    def __init__(self, folder, hosts=None):
        self.board = board = ProcessCluster(folder, hosts=hosts)
        self.web_address = board.hosts.address("web"), board.base + 4
        arguments = [
            *("bulletin-web", "--listen", "{}:{}".format(*self.web_address)),
            *("--broker", board.broker_endpoint, "--proxy", board.proxy_endpoint),
        ]
        board.roles.append(RoleProcess("web", arguments, board.base + 33, folder, board.hosts))
        self.context = zmq.Context()
        self.caller = RawClient(self.context, board.broker_endpoint, 2.0)

    def start(self):
        self.board.start()
        self.call("cadastrar canal", canal="geral")

    def close(self):
        self.context.destroy(0)
        self.board.destroy()

    def call(self, operation, **fields):
        reply = self.caller.call(operation, {"user": "ana", **fields}, 30.0)
        assert (reply or {}).get("status") == "sucesso", reply
        return reply

    def http(self, method, path, body=None):
        connection = http.client.HTTPConnection(*self.web_address, timeout=600)
        connection.request(method, path, body)
        response = connection.getresponse()
        content = response.read()
        connection.close()
        assert response.status == 200, content
        return content

    def upload(self, mb):
        """Upload a random file, and return its id and its hash."""
        data = os.urandom(mb * MB)
        return json.loads(self.http("PUT", "/api/files/f?user=ana", data))["id"], hashlib.sha256(
            data
        ).digest()

    def post_files(self, mb):
        """Post files of this total size. Return the id, the hash and the post's number of each."""
        files = []
        for _ in range(mb // FILE_MB):
            id_, hash_ = self.upload(FILE_MB)
            fields = {
                "canal": "geral",
                "message": "f",
                "arquivos": [{"id": id_, "nome": "f"}],
                "segredo": "s",
            }
            files.append((id_, hash_, self.call("publicar mensagem", **fields)["seq"]))
        return files

    def post_seconds(self):
        started = time.perf_counter()
        self.call("publicar mensagem", canal="geral", message="oi")
        return time.perf_counter() - started

    def processor_seconds(self):
        fields = (Path(f"/proc/{role.running.pid}/stat").read_text().split() for role in self.board.roles)
        return sum(int(each[13]) + int(each[14]) for each in fields) / os.sysconf("SC_CLK_TCK")

    def bytes_written(self):
        """Return the bytes that each server has written."""
        pages = (Path(f"/proc/{server.running.pid}/io").read_text() for server in self.board.servers)
        return [int(dict(line.split(": ") for line in page.splitlines())["write_bytes"]) for page in pages]

    def disk_bytes(self, server):
        """Return the space of a server's directory, without SQLite's write-ahead log, which has a fixed limit."""
        paths = self.board.data(server).rglob("*")
        return sum(512 * path.stat().st_blocks for path in paths if not path.name.endswith("-wal"))

    def blob_count(self, server):
        return sum(1 for _ in self.board.data(server).glob("files/??/*"))

    def wait_for_copies(self):
        until(lambda: len(set(map(self.blob_count, self.board.servers))) == 1, "all copies", 600, every=0.5)


def metric(role, name):
    return parse_metrics(role.get("/metrics", 10.0)[1])[f"bulletin_{name}"]


def timed(files, label, mb, action):
    processor, started = files.processor_seconds(), time.monotonic()
    result = action()
    processor, seconds = files.processor_seconds() - processor, time.monotonic() - started
    print(f"{label}, processor time: {1000 * processor / mb:.1f} ms/MB ({mb / seconds:.0f} MB/s)", flush=True)
    return result


def download_all(files, posted):
    for id_, hash_, _ in posted:
        assert hashlib.sha256(files.http("GET", f"/api/file/{id_}/f")).digest() == hash_


def measure_transfers(files, mb):
    servers = files.board.servers
    written, disk = files.bytes_written(), list(map(files.disk_bytes, servers))
    posted = timed(files, "upload", mb, lambda: (files.post_files(mb), files.wait_for_copies())[0])
    most = max(after - before for before, after in zip(written, files.bytes_written(), strict=True))
    print(f"bytes written on each server: at most {most / mb / MB:.2f} x the files")
    most = max(files.disk_bytes(server) - before for server, before in zip(servers, disk, strict=True))
    print(f"disk on each server: at most {most / mb / MB:.3f} x the files")
    timed(files, "download", mb, lambda: download_all(files, posted))
    return posted


def measure_the_rest(files):
    board = files.board
    print(f"a text post: {1000 * statistics.median(files.post_seconds() for _ in range(300)):.1f} ms")
    print(
        f"memory of a server: at most {max(memory_of(each.running.pid)[0] for each in board.servers):.0f} MiB"
    )
    board.stop()
    started = time.monotonic()
    board.start()
    print(f"start, until all roles are ready: {time.monotonic() - started:.1f} s", flush=True)


def measure_catch_up(files):
    board = files.board
    away = next(server for server in board.servers if server is not board.leader())
    away.kill()
    posted = files.post_files(MISSED_MB)
    away.start()
    away.wait_ready()
    files.wait_for_copies()
    snapshots = metric(away, 'log_events_total{event="snapshots_installed"}')
    fetched = (
        metric(away, "blob_bytes_fetched_total")
        + snapshots * (board.data(away) / "board.sqlite").stat().st_size
    )
    print(f"a server that missed {MISSED_MB} MB fetches: {fetched / MB:.1f} MB", flush=True)
    return posted


def measure_deletion(files, posted):
    servers, started = files.board.servers, time.monotonic()
    for _, _, seq in posted:
        files.call("apagar", canal="geral", seq=seq, segredo="s")
    until(lambda: not any(map(files.blob_count, servers)), "the removal of all blobs", 600, every=0.5)
    left = max(map(files.disk_bytes, servers))
    print(
        f"after deleting all files: {left / MB:.0f} MB on each server, after {time.monotonic() - started:.0f} s"
    )


def main():
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument(
        "--mb", type=int, default=200, help=f"total size of the files, a multiple of {FILE_MB}"
    )
    options = parser.parse_args()
    with tempfile.TemporaryDirectory(prefix="bulletin-files-") as name:
        files = FileBoard(Path(name))
        try:
            files.start()
            posted = measure_transfers(files, options.mb)
            measure_the_rest(files)
            measure_deletion(files, posted + measure_catch_up(files))
        finally:
            files.close()


if __name__ == "__main__":
    main()
