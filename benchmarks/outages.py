"""How long posts stop when a process dies or stands still.

    python -m benchmarks.outages --rounds 5
    python -m benchmarks.outages --log etcd

Four clients post, one post at a time each.  Prints, for each kind of outage, the longest time without an acknowledgement, and the longest
time that one post took: the median of the rounds, and the worst.  Killed processes are started again at once, paused ones go on after 5 s.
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

from bulletin.torture.calls import Caller
from bulletin.torture.cluster import Board, RoleProcess
from bulletin.torture.etcd import EtcdMembers

CLIENTS = 4
PATIENCE = 60.0
RESEND_SECONDS = 1.2
"""The clients send a post again after so long; that counts only if the broker dies."""

WATCHED_SECONDS = 6.0
"""How long an outage may have effects."""


class Client(threading.Thread):
    """Posts until it is told to stop."""

    def __init__(self, context: zmq.Context, endpoint: str, number: int) -> None:
        super().__init__(daemon=True)
        self.name = f"c{number}"
        self.caller = Caller(context, endpoint, RESEND_SECONDS)
        self.stop = threading.Event()
        self.posts: list[tuple[float, float]] = []
        """When each was sent, and when it was acknowledged."""

    def run(self) -> None:
        while not self.stop.wait(0.01):
            sent = time.monotonic()
            fields = {"user": self.name, "canal": "geral", "message": "oi"}
            reply = self.caller.call("publicar mensagem", fields, PATIENCE)
            assert reply is not None, "no answer"
            assert reply["status"] == "sucesso", reply
            self.posts.append((sent, time.monotonic()))


def victim_of(board: Board, whose: str) -> RoleProcess:
    """The process of a role; of the servers, the leader or another one."""
    if whose == "broker":
        return board.broker
    leader = board.leader()
    assert leader is not None
    return leader if whose == "leader" else next(each for each in board.servers if each is not leader)


def outage(board: Board, clients: list[Client], way: str, whose: str) -> tuple[float, float]:
    """One outage: the longest time without an acknowledgement, and the longest that a post took."""
    victim = victim_of(board, whose)
    begun = time.monotonic()
    if way == "kill":
        victim.kill()
        victim.start()
        time.sleep(WATCHED_SECONDS)
    else:
        victim.signal(signal.SIGSTOP)
        time.sleep(WATCHED_SECONDS - 1)
        victim.signal(signal.SIGCONT)
        time.sleep(1)
    posts = [post for client in clients for post in client.posts if post[1] >= begun]
    moments = sorted([begun, *(answered for _, answered in posts)])
    board.wait_ready()
    time.sleep(1)
    return max(after - before for before, after in pairwise(moments)), max(end - sent for sent, end in posts)


def main() -> None:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--log", choices=("servers", "etcd"), default="servers")
    options = parser.parse_args()
    with tempfile.TemporaryDirectory(prefix="bulletin-outages-") as folder:
        log = EtcdMembers(Path(folder), None) if options.log == "etcd" else None
        board = Board(Path(folder), log=log)
        context = zmq.Context()
        try:
            board.start()
            Caller(context, board.broker_endpoint, 1.0).call("cadastrar canal", {"canal": "geral"}, PATIENCE)
            clients = [Client(context, board.broker_endpoint, number) for number in range(CLIENTS)]
            for client in clients:
                client.start()
            time.sleep(2)
            print(
                "outage            no posts for, s     one post took, s\n                  median    worst     median    worst"
            )
            for way, whose in (
                ("kill", "leader"),
                ("kill", "follower"),
                ("kill", "broker"),
                ("pause", "leader"),
                ("pause", "follower"),
            ):
                rounds = [outage(board, clients, way, whose) for _ in range(options.rounds)]
                columns = [(statistics.median(column), max(column)) for column in zip(*rounds, strict=True)]
                print(
                    f"{way} {whose}".ljust(16),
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
