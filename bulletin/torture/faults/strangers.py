"""Peers that do harm: subscribers that do not read, and floods at every port."""

import subprocess
from random import Random

import zmq

from bulletin.torture import flood
from bulletin.torture.calls import patient_socket
from bulletin.torture.cluster import RoleProcess
from bulletin.torture.faults.fault import Fault, Scene


class SlowReader(Fault):
    """Subscribers to everything that never read."""

    kind = "slow-reader"
    servers_min = 1
    seconds = (4.0, 12.0)

    def __init__(self, scene: Scene, rng: Random, claims: tuple[RoleProcess, ...]) -> None:
        super().__init__(scene, rng, claims)
        self._context: zmq.Context[zmq.Socket[bytes]] | None = None
        self._sockets: list[zmq.Socket[bytes]] = []
        self._count = rng.randint(1, 8)
        self.detail = f"{self._count} of them"

    @classmethod
    def pick(
        cls, scene: Scene, rng: Random, free: list[RoleProcess], budget: int
    ) -> tuple[RoleProcess, ...] | None:
        """Nobody is broken by it."""
        del scene, rng, free, budget
        return ()

    def begin(self) -> None:
        """Subscribe."""
        self._context = zmq.Context()
        proxy = self.scene.board.proxy_endpoint
        for _ in range(self._count):
            socket = patient_socket(self._context, zmq.SUB, proxy, rcvhwm=1, rcvbuf=4096)
            socket.subscribe(b"")
            self._sockets.append(socket)  # without a reference, it would be closed

    def end(self) -> None:
        """Close the sockets."""
        assert self._context is not None
        self._context.destroy(0)


class Flood(Fault):
    """A flood of valid and invalid messages to one of the ports."""

    kind = "flood"
    servers_min = 1
    seconds = (1.0, 4.0)

    def __init__(self, scene: Scene, rng: Random, claims: tuple[RoleProcess, ...]) -> None:
        super().__init__(scene, rng, claims)
        self._process: subprocess.Popen[bytes] | None = None
        self._target = rng.choice(flood.targets(scene.board))
        self.excuses = self._target.what in flood.OF_REQUESTS
        self._seed = rng.randrange(2**32)
        self.detail = f"at the {self._target.what} of {self._target.role}"

    @classmethod
    def pick(
        cls, scene: Scene, rng: Random, free: list[RoleProcess], budget: int
    ) -> tuple[RoleProcess, ...] | None:
        """Nobody is broken by it."""
        del scene, rng, free, budget
        return ()

    def begin(self) -> None:
        """Begin to send."""
        self._process = flood.start(self._target, self._seed)

    def end(self) -> None:
        """Stop."""
        assert self._process is not None
        self._process.kill()
        self._process.wait()
