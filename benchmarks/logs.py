"""Compare the throughput and latency of posting with the built-in log and with etcd.

    python -m benchmarks.logs --rounds 5 --seconds 3

Both boards run at once and are measured alternately, so that other load on the machine affects both equally.
Each line of output has the medians of all rounds for one number of requests in flight.
"""

import argparse
import asyncio
import json
import sys
import tempfile
import time
from collections import defaultdict
from importlib.util import find_spec
from pathlib import Path
from statistics import median

import msgpack
import zmq

from benchmarks.publish import TEXT, drive, measure, summarize
from tests.equipment.torture.cluster import ProcessCluster
from tests.equipment.torture.etcd import ETCD_MISSING, EtcdCluster, is_etcd_installed

IN_FLIGHT = (1, 8, 64, 256)


def create_channel(board: ProcessCluster) -> None:
    """Create the channel that the benchmark posts to."""
    with zmq.Context() as context, context.socket(zmq.REQ) as socket:
        socket.connect(board.broker_endpoint)
        socket.send(msgpack.packb({"opcao": "cadastrar canal", "dados": {"canal": "geral"}}))
        socket.recv()


def measure_etcd(cluster: EtcdCluster, in_flight: int, seconds: float) -> dict:
    """Return the throughput and latency of writes that go straight to etcd's leader."""
    from benchmarks.etcd_puts import put_latencies  # noqa: PLC0415 - grpcio is optional

    leader = cluster.leader()
    assert leader is not None, "etcd has no leader"
    started = time.monotonic()
    latencies = asyncio.run(put_latencies(leader.client, TEXT.encode(), in_flight, seconds))
    return summarize(latencies, time.monotonic() - started)


def main() -> int:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--seconds", type=float, default=3.0, help="of each board in each round")
    parser.add_argument("--servers", type=int, default=3)
    parser.add_argument("--directory", default=".", help="where both have their data")
    parser.add_argument("--etcd-alone", action="store_true", help="also measure etcd without a board")
    options = parser.parse_args()
    if options.etcd_alone and not find_spec("grpc"):
        parser.error("--etcd-alone needs grpcio. Run: pip install grpcio")
    if not is_etcd_installed():
        print(ETCD_MISSING, file=sys.stderr)
        return 2
    with tempfile.TemporaryDirectory(prefix="bulletin-logs-", dir=options.directory) as name:
        folder = Path(name).absolute()
        etcd = EtcdCluster(folder / "etcd")
        boards = {
            "servers": ProcessCluster(folder / "servers", options.servers),
            "etcd": ProcessCluster(folder / "etcd", options.servers, log=etcd),
        }
        results = defaultdict(list)
        try:
            for board in boards.values():
                board.start()
                create_channel(board)
                drive(board.broker_endpoint, 64, 0.5)
            for _ in range(options.rounds):
                for in_flight in IN_FLIGHT:
                    for log, board in boards.items():
                        pids = {role.name: role.running.pid for role in board.roles}
                        figures = measure(board.broker_endpoint, in_flight, options.seconds, pids)
                        figures["cpu_ms"] = sum(figures["cpu_ms"].values())
                        results[in_flight, log].append(figures)
                    if options.etcd_alone:
                        figures = measure_etcd(etcd, in_flight, options.seconds)
                        results[in_flight, "etcd alone"].append(figures)
        finally:
            for board in boards.values():
                board.destroy()
    for (in_flight, log), rounds in results.items():
        medians = {
            name: round(median(each[name] for each in rounds), 1) for name in rounds[0] if name != "in_flight"
        }
        print(json.dumps({"log": log, "in_flight": in_flight, **medians}), flush=True)
    return 0


if __name__ == "__main__":
    sys.exit(main())
