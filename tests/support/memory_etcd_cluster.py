"""A board in memory whose log is in an etcd in memory: see :mod:`tests.support.memory_cluster`."""

from collections.abc import Callable
from functools import partial
from random import Random
from typing import Any

from bulletin.core.etcd.backend import Etcd
from bulletin.core.etcd.keys import TXN, WATCH
from bulletin.core.etcd.requests import Ask
from tests.support.fake_etcd import MemoryEtcd
from tests.support.memory_cluster import Cluster, Server

MEMBERS = 3
ADDRESSES = tuple(f"etcd{number}:2379" for number in range(MEMBERS))


class EtcdServer(Server):
    """A server that has no log of its own."""

    cluster: "EtcdCluster"
    over: Callable[[], None] | None = None
    """Ends its watch."""

    def etcd(self) -> Etcd:
        rng = Random(self.cluster.rng.getrandbits(64))
        return Etcd("board", ADDRESSES, rng, partial(self._ask, self.life))

    def _ask(self, life: int, ask: Ask) -> None:
        """What it asks arrives at a member after a while, and the answer, too; unless one of them is silent."""
        cluster, line = self.cluster, ("etcd", self.name, life, ask.place, ask.path)
        broken: list[Any] = []

        def arrive() -> None:
            if not cluster.reaches(self, ask) or cluster.rng.random() < cluster.stuck:
                if cluster.stuck and ask.path == TXN:  # a member that stood still does what it was asked
                    cluster.after(cluster.rng.uniform(0.0, 15.0), cluster.etcd.ask, ask.path, ask.body)
                return
            if ask.path != WATCH:
                answer(cluster.etcd.ask(ask.path, ask.body))
                return
            if self.over is not None:
                self.over()
            self.over = cluster.etcd.watch(ask.body, answer)

        def answer(value: Any) -> None:
            cluster.in_order(line, 0.0005, 0.003, partial(come, value))

        def come(value: Any) -> None:
            if not cluster.reaches(self, ask):
                broken.append(
                    value
                )  # nothing that a connection carries comes after something that is missing
            if life == self.life and not broken:
                self.input(self.core.from_etcd, ask, value)

        cluster.in_order((*line, "to"), 0.0005, 0.003, arrive)


class EtcdCluster(Cluster):
    """The board."""

    make_server = EtcdServer

    def __init__(self, seed: int, size: int = 3, **more: Any) -> None:
        self.etcd = MemoryEtcd(lambda: self.time)
        self.silent: set[int] = set()
        """Members of etcd that do not answer."""
        self.stuck = 0.0
        """How likely a request is carried out late, and not answered."""
        self.apart: set[str] = set()
        """Servers that reach no member."""
        super().__init__(seed, size, **more)

    def reaches(self, server: Server, ask: Ask) -> bool:
        return ask.place % MEMBERS not in self.silent and server.name not in self.apart
