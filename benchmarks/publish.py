"""Measure how many posts a second a whole board acknowledges.

    python -m benchmarks.publish --seconds 3

One client sends posts, with 1, 8, 64 and 256 requests in flight, and each line of output shows one of these.
``of_ceiling`` compares the board with a process that answers every request at once and stores nothing. ``cpu_ms`` is the
processor time of each role, in milliseconds per 1000 posts. With ``--encrypted``, all connections to and in the board are encrypted.
"""

import argparse
import json
import multiprocessing
import os
import sys
import tempfile
import time
from pathlib import Path

import msgpack
import zmq

from bulletin.runtime.key_options import create_key_file
from bulletin.transport.curve import CurveKeys, encrypted_endpoint
from tests.equipment.torture.cluster import ProcessCluster, free_base_port

IN_FLIGHT = (1, 8, 64, 256)
TEXT = "x" * 100


def run_ceiling_server(endpoint: str) -> None:
    """Acknowledge each request without storing it, which gives the upper bound for throughput."""
    socket = zmq.Context().socket(zmq.ROUTER)
    socket.bind(endpoint)
    while True:
        route, empty, body = socket.recv_multipart()
        fields = msgpack.unpackb(body)["dados"]
        reply = {"opcao": "publicar mensagem", "dados": {"status": "sucesso", "id": fields["id"]}}
        socket.send_multipart([route, empty, msgpack.packb(reply)])


def connect(socket: zmq.Socket, endpoint: str, keys: CurveKeys | None) -> None:
    """Connect to a client port, or to its encrypted counterpart if keys are given."""
    for option, value in () if keys is None else CurveKeys(keys.public).connect_options():
        socket.set(option, value)
    socket.connect(endpoint if keys is None else encrypted_endpoint(endpoint))


def drive(
    endpoint: str, in_flight: int, seconds: float, keys: CurveKeys | None = None
) -> tuple[int, list[float]]:
    """Post for ``seconds``, and return the number of acknowledged posts and their sorted latencies."""
    context = zmq.Context()
    socket = context.socket(zmq.DEALER)
    socket.linger = 0
    connect(socket, endpoint, keys)
    sent: dict[str, float] = {}
    latencies: list[float] = []
    session = os.urandom(8).hex()
    number = 0

    def post() -> None:
        nonlocal number
        number += 1
        id_ = f"{session}:{number}"
        fields = {
            "user": "ana",
            "canal": "geral",
            "message": TEXT,
            "id": id_,
            "timestamp": time.time(),
            "clock": 0,
        }
        sent[id_] = time.monotonic()
        socket.send_multipart([b"", msgpack.packb({"opcao": "publicar mensagem", "dados": fields})])

    for _ in range(in_flight):
        post()
    end = time.monotonic() + seconds
    while sent:
        if not socket.poll(6000):
            raise TimeoutError(f"{len(sent)} posts were not answered")
        while socket.poll(0):
            reply = msgpack.unpackb(socket.recv_multipart()[-1])["dados"]
            assert reply["status"] == "sucesso", reply
            now = time.monotonic()
            latencies.append(now - sent.pop(reply["id"]))
            if now < end:
                post()
    context.destroy(0)
    return len(latencies), sorted(latencies)


def cpu_seconds(pid: int) -> float:
    """Return the user and system CPU time that a process has used."""
    fields = Path(f"/proc/{pid}/stat").read_text().rsplit(")", 1)[1].split()
    return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")


def measure(
    endpoint: str, in_flight: int, seconds: float, pids: dict[str, int], keys: CurveKeys | None = None
) -> dict:
    """Return the throughput, latency and CPU time for one number of requests in flight."""
    before = {name: cpu_seconds(pid) for name, pid in pids.items()}
    started = time.monotonic()
    posts, latencies = drive(endpoint, in_flight, seconds, keys)
    figures = summarize(latencies, time.monotonic() - started)
    cpu = {name: round((cpu_seconds(pid) - before[name]) / posts * 1e6, 1) for name, pid in pids.items()}
    return {"in_flight": in_flight, **figures, "cpu_ms": cpu}


def summarize(latencies: list[float], seconds: float) -> dict:
    """Return the throughput, median and 99th percentile of a run, from its sorted latencies."""
    return {
        "per_second": round(len(latencies) / seconds),
        "p50_ms": round(latencies[len(latencies) // 2] * 1000, 2),
        "p99_ms": round(latencies[len(latencies) * 99 // 100] * 1000, 2),
    }


def main() -> int:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("--seconds", type=float, default=3.0)
    parser.add_argument(
        "--directory", default=".", help="measure the disk of this directory (default: the current one)"
    )
    parser.add_argument("--encrypted", action="store_true", help="measure a board with keys")
    options = parser.parse_args()
    ceiling_endpoint = f"tcp://127.0.0.1:{free_base_port() + 39}"
    ceiling = multiprocessing.get_context("spawn").Process(
        target=run_ceiling_server, args=(ceiling_endpoint,), daemon=True
    )
    ceiling.start()
    with tempfile.TemporaryDirectory(prefix="bulletin-publish-", dir=options.directory) as folder:
        board = ProcessCluster(Path(folder).resolve())
        keys = create_key_file(Path(folder, "keys").resolve()) if options.encrypted else None
        for role in board.roles if keys else ():
            role.environment["BULLETIN_KEYS"] = str(keys.file)
        try:
            board.start()
            context = zmq.Context()
            with context.socket(zmq.REQ) as socket:
                connect(socket, board.broker_endpoint, keys)
                socket.send(msgpack.packb({"opcao": "cadastrar canal", "dados": {"canal": "geral"}}))
                socket.recv()
            leader = board.leader()
            pids = {
                "leader" if role is leader else role.name: role.process.pid
                for role in board.roles
                if role is not board.reference
            }
            drive(board.broker_endpoint, 64, 0.5, keys)
            for in_flight in IN_FLIGHT:
                ceiling_figures = measure(ceiling_endpoint, in_flight, options.seconds / 2, {})
                figures = measure(board.broker_endpoint, in_flight, options.seconds, pids, keys)
                figures["of_ceiling"] = round(figures["per_second"] / ceiling_figures["per_second"], 3)
                print(json.dumps(figures), flush=True)
            print(json.dumps(dict(board.stop().items())))
        finally:
            board.destroy()
            ceiling.kill()
    return 0


if __name__ == "__main__":
    sys.exit(main())
