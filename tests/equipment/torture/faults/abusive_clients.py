"""Faults caused by misbehaving clients: subscribers that never read, and message floods."""

import subprocess
from random import Random

import zmq

from tests.equipment.torture import flood
from tests.equipment.torture.cluster import RoleProcess
from tests.equipment.torture.faults.base import Fault, FaultContext
from tests.equipment.torture.raw_client import reconnecting_socket


class SlowReader(Fault):
    """Connects subscribers that subscribe to everything and never read."""

    kind = "slow-reader"
    servers_min = 1
    seconds = (4.0, 12.0)

    def __init__(self, context: FaultContext, rng: Random, claims: tuple[RoleProcess, ...]) -> None:
        super().__init__(context, rng, claims)
        self._zmq_context: zmq.Context[zmq.Socket[bytes]] | None = None
        self._sockets: list[zmq.Socket[bytes]] = []
        self._count = rng.randint(1, 8)
        self.detail = f"{self._count} subscribers"

    @classmethod
    def pick(
        cls, context: FaultContext, rng: Random, free: list[RoleProcess], budget: int
    ) -> tuple[RoleProcess, ...] | None:
        del context, rng, free, budget
        return ()

    def begin(self) -> None:
        self._zmq_context = zmq.Context()
        proxy = self.context.board.proxy_endpoint
        for _ in range(self._count):
            socket = reconnecting_socket(self._zmq_context, zmq.SUB, proxy, rcvhwm=1, rcvbuf=4096)
            socket.subscribe(b"")
            self._sockets.append(socket)  # keep a reference, or the socket is closed

    def end(self) -> None:
        assert self._zmq_context is not None
        self._zmq_context.destroy(0)


class Flood(Fault):
    """Floods one of the cluster's ports with valid and invalid messages."""

    kind = "flood"
    servers_min = 1
    seconds = (1.0, 4.0)

    def __init__(self, context: FaultContext, rng: Random, claims: tuple[RoleProcess, ...]) -> None:
        super().__init__(context, rng, claims)
        self._process: subprocess.Popen[bytes] | None = None
        self._target = rng.choice(flood.targets(context.board))
        self.excuses_errors = self._target.what in flood.REQUEST_PATH_PORTS
        self._seed = rng.randrange(2**32)
        self.detail = f"at the {self._target.what} port of {self._target.role}"

    @classmethod
    def pick(
        cls, context: FaultContext, rng: Random, free: list[RoleProcess], budget: int
    ) -> tuple[RoleProcess, ...] | None:
        del context, rng, free, budget
        return ()

    def begin(self) -> None:
        self._process = flood.start(self._target, self._seed)

    def end(self) -> None:
        assert self._process is not None
        self._process.kill()
        self._process.wait()
