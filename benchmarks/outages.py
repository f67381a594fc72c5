"""Measure how long posting stalls when a process is killed or paused.

    python -m benchmarks.outages --rounds 5
    python -m benchmarks.outages --log etcd
    for tree in ../old . ../old .; do python -m benchmarks.outages --only leader --tree $tree; done

Four clients post, one post at a time each. Prints, for each kind of outage, the longest time without an acknowledgement, and the longest
time that one post took: the median of the rounds, and the worst. Killed processes restart at once, and paused ones resume after 5 s.
"""

import argparse
import signal
import statistics
import tempfile
import threading
import time
from itertools import pairwise
from pathlib import Path

import zmq

from tests.equipment.torture.cluster import ProcessCluster, RoleProcess
from tests.equipment.torture.etcd import EtcdCluster
from tests.equipment.torture.raw_client import RawClient
from tests.recorded.sample_data import checkout_environment

CLIENTS = 4
REQUEST_TIMEOUT_SECONDS = 60.0
RESEND_SECONDS = 1.2
"""Clients resend a post after this long, which only matters when the broker dies."""

OBSERVATION_SECONDS = 6.0
"""How long posts are observed after an outage begins."""


class Client(threading.Thread):
    """A thread that posts until it is stopped."""

    def __init__(self, context: zmq.Context, endpoint: str, number: int) -> None:
        super().__init__(daemon=True)
        self.name = f"c{number}"
        self.caller = RawClient(context, endpoint, RESEND_SECONDS)
        self.stop = threading.Event()
        self.posts: list[tuple[float, float]] = []
        """The times at which each post was sent and acknowledged."""

    def run(self) -> None:
        while not self.stop.wait(0.01):
            sent = time.monotonic()
            fields = {"user": self.name, "canal": "geral", "message": "oi"}
            reply = self.caller.call("publicar mensagem", fields, REQUEST_TIMEOUT_SECONDS)
            assert reply is not None, "no answer"
            assert reply["status"] == "sucesso", reply
            self.posts.append((sent, time.monotonic()))


def select_victim(board: ProcessCluster, target: str) -> RoleProcess:
    """Return the process for ``target``: the broker, the leader or a follower."""
    if target == "broker":
        return board.broker
    leader = board.leader()
    assert leader is not None
    return leader if target == "leader" else next(each for each in board.servers if each is not leader)


def measure_outage(
    board: ProcessCluster, clients: list[Client], fault: str, target: str
) -> tuple[float, float]:
    """Cause one outage, and return the longest gap between acknowledgements and the longest latency."""
    victim = select_victim(board, target)
    started = time.monotonic()
    if fault == "kill":
        victim.kill()
        victim.start()
        time.sleep(OBSERVATION_SECONDS)
    else:
        victim.signal(signal.SIGSTOP)
        time.sleep(OBSERVATION_SECONDS - 1)
        victim.signal(signal.SIGCONT)
        time.sleep(1)
    posts = [post for client in clients for post in client.posts if post[1] >= started]
    moments = sorted([started, *(answered for _, answered in posts)])
    board.wait_ready()
    time.sleep(1)
    return max(after - before for before, after in pairwise(moments)), max(end - sent for sent, end in posts)


def main() -> None:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--log", choices=("servers", "etcd"), default="servers")
    parser.add_argument("--only", choices=("leader", "follower", "broker"))
    parser.add_argument("--tree", type=Path, help="the checkout that the roles run")
    options = parser.parse_args()
    with tempfile.TemporaryDirectory(prefix="bulletin-outages-") as folder:
        log = EtcdCluster(Path(folder), None) if options.log == "etcd" else None
        board = ProcessCluster(Path(folder), log=log)
        for role in board.roles:
            role.environment |= checkout_environment(options.tree and options.tree.resolve())
        context = zmq.Context()
        try:
            board.start()
            RawClient(context, board.broker_endpoint, 1.0).call(
                "cadastrar canal", {"canal": "geral"}, REQUEST_TIMEOUT_SECONDS
            )
            clients = [Client(context, board.broker_endpoint, number) for number in range(CLIENTS)]
            for client in clients:
                client.start()
            time.sleep(2)
            print(
                "outage            no posts for, s     one post took, s\n                  median    worst     median    worst"
            )
            for fault, target in (
                ("kill", "leader"),
                ("kill", "follower"),
                ("kill", "broker"),
                ("pause", "leader"),
                ("pause", "follower"),
            ):
                if options.only not in {None, target}:
                    continue
                rounds = [measure_outage(board, clients, fault, target) for _ in range(options.rounds)]
                columns = [(statistics.median(column), max(column)) for column in zip(*rounds, strict=True)]
                print(
                    f"{fault} {target}".ljust(16),
                    *(f"{value:8.2f}" for pair in columns for value in pair),
                    flush=True,
                )
            for client in clients:
                client.stop.set()
                client.join()
        finally:
            context.destroy(0)
            board.destroy()


if __name__ == "__main__":
    main()
