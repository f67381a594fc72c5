"""An in-memory cluster whose log is in a fake etcd; see :mod:`tests.support.memory_cluster`."""

from collections.abc import Callable
from functools import partial
from random import Random
from typing import Any

from bulletin.core.etcd.backend import EtcdBackend
from bulletin.core.etcd.keys import TXN_PATH, WATCH_PATH
from bulletin.core.etcd.requests import EtcdRequest
from tests.support.fake_etcd import MemoryEtcd
from tests.support.memory_cluster import MemoryCluster, MemoryServer

MEMBERS = 3
ADDRESSES = tuple(f"etcd{number}:2379" for number in range(MEMBERS))


class EtcdServer(MemoryServer):
    """A server whose log is in etcd."""

    cluster: EtcdCluster
    cancel_watch: Callable[[], None] | None = None
    """Cancels the server's current watch."""
    bandwidth: float | None = None
    """If set, etcd is 150 ms away, and its responses arrive at this many bytes per second."""

    def etcd(self) -> EtcdBackend:
        rng = Random(self.cluster.rng.getrandbits(64))
        return EtcdBackend("board", ADDRESSES, rng, partial(self._send_to_etcd, self.life))

    def _send_to_etcd(self, life: int, request: EtcdRequest) -> None:
        """Deliver a request and its response after random delays, unless the etcd member is unreachable."""
        cluster, connection = self.cluster, ("etcd", self.name, life, request.member_number, request.path)
        broken: list[Any] = []

        def arrive() -> None:
            if not cluster.reaches(self, request) or cluster.rng.random() < cluster.delay_probability:
                # A paused member applies the request late.
                if cluster.delay_probability and request.path == TXN_PATH:
                    cluster.after(
                        cluster.rng.uniform(0.0, 15.0), cluster.etcd.ask, request.path, request.body
                    )
                return
            if request.path != WATCH_PATH:
                respond(cluster.etcd.ask(request.path, request.body))
                return
            if self.cancel_watch is not None:
                self.cancel_watch()
            self.cancel_watch = cluster.etcd.watch(request.body, respond)

        def respond(value: Any) -> None:
            delay = 0.0 if self.bandwidth is None else 0.15 + len(str(value)) / self.bandwidth
            cluster.in_order(connection, delay + 0.0005, delay + 0.003, partial(deliver, value))

        def deliver(value: Any) -> None:
            if not cluster.reaches(self, request):
                # A connection delivers nothing after a lost message.
                broken.append(value)
            if life == self.life and not broken:
                self.input(self.core.from_etcd, request, value)

        cluster.in_order((*connection, "to"), 0.0005, 0.003, arrive)


class EtcdCluster(MemoryCluster):
    """A cluster of servers that share one fake etcd."""

    make_server = EtcdServer

    def __init__(self, seed: int, size: int = 3, **more: Any) -> None:
        self.etcd = MemoryEtcd(lambda: self.time)
        self.silent: set[int] = set()
        """The numbers of the etcd members that don't respond."""
        self.delay_probability = 0.0
        """The probability that a request is applied late and never answered."""
        self.cut_off_from_etcd: set[str] = set()
        """The names of the servers that can't reach any etcd member."""
        super().__init__(seed, size, **more)

    def reaches(self, server: MemoryServer, request: EtcdRequest) -> bool:
        return (
            request.member_number % MEMBERS not in self.silent and server.name not in self.cut_off_from_etcd
        )
