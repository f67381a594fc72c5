"""The built-in log and etcd, side by side: how many posts a second a board acknowledges, and how long one takes.

    python -m benchmarks.logs --rounds 5 --seconds 3

Both boards run at once, and are asked in turn, so that whatever else the machine does slows both down.  Each line of output has the medians of
all rounds, for so many requests in flight.
"""

import argparse
import json
import sys
import tempfile
from collections import defaultdict
from pathlib import Path
from statistics import median

import msgpack
import zmq

from benchmarks.publish import drive, measure
from bulletin.torture.cluster import Board
from bulletin.torture.etcd import WITHOUT, EtcdMembers, installed

IN_FLIGHT = (1, 8, 64, 256)


def create_channel(board: Board) -> None:
    """Have a channel to post in."""
    with zmq.Context() as context, context.socket(zmq.REQ) as socket:
        socket.connect(board.broker_endpoint)
        socket.send(msgpack.packb({"opcao": "cadastrar canal", "dados": {"canal": "geral"}}))
        socket.recv()


def main() -> int:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--seconds", type=float, default=3.0, help="of each board in each round")
    parser.add_argument("--servers", type=int, default=3)
    parser.add_argument("--directory", default=".", help="where both have their data")
    options = parser.parse_args()
    if not installed():
        print(WITHOUT, file=sys.stderr)
        return 2
    with tempfile.TemporaryDirectory(prefix="bulletin-logs-", dir=options.directory) as name:
        folder = Path(name).absolute()
        boards = {
            "servers": Board(folder / "servers", options.servers),
            "etcd": Board(folder / "etcd", options.servers, log=EtcdMembers(folder / "etcd")),
        }
        found = defaultdict(list)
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
                        found[in_flight, log].append(figures)
        finally:
            for board in boards.values():
                board.destroy()
    for (in_flight, log), rounds in found.items():
        medians = {
            name: round(median(each[name] for each in rounds), 1) for name in rounds[0] if name != "in_flight"
        }
        print(json.dumps({"log": log, "in_flight": in_flight, **medians}), flush=True)
    return 0


if __name__ == "__main__":
    sys.exit(main())
