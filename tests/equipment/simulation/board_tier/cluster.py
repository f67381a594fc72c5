"""The cluster for simulations of the whole board: its machines and their network."""

from collections.abc import Callable, Iterable
from random import Random
from typing import Any, Final

import attrs

from bulletin.core.clocks import Instant
from tests.equipment.simulation.board_tier.clients import Call, SimulatedClient
from tests.equipment.simulation.board_tier.guest_workload import GuestClient
from tests.equipment.simulation.board_tier.intruders import (
    MaliciousAdministrator,
    MaliciousMember,
    MaliciousVisitor,
)
from tests.equipment.simulation.board_tier.later_workload import LaterClient
from tests.equipment.simulation.board_tier.options import BoardOptions
from tests.equipment.simulation.board_tier.roles import SimulatedBroker, SimulatedReference, SimulatedServer
from tests.equipment.simulation.board_tier.space_workload import SpaceClient
from tests.equipment.simulation.board_tier.sso_client import SsoClient
from tests.equipment.simulation.machine import Machine
from tests.equipment.simulation.network import Network, Packet
from tests.equipment.simulation.run import Run

START_WALL_TIME: Final = 1_700_000_000.0
"""The wall-clock time at the start of a run."""


@attrs.frozen
class Sent(Packet[int]):
    """A message between two processes.

    :param life: identifies the run of the recipient's process that the message was sent to. Connections end
        with their process, so a restarted recipient does not get the message.
    """

    parts: tuple[bytes, ...]
    life: int


class OrderedNetwork(Network[int, Sent]):
    """A network that delivers the messages of each link in order, like TCP."""

    def __init__(self, *arguments: Any) -> None:
        super().__init__(*arguments)
        self._last: dict[tuple[int, int], float] = {}

    def _delay(self, link: tuple[int, int]) -> float:
        now = self._time.now
        self._last[link] = max(now + super()._delay(link), self._last.get(link, 0.0))
        return self._last[link] - now


class BoardCluster(Run):
    """Servers, brokers, the reference and clients. A subclass adds the faults and the checks.

    :param seed: determines every random choice.
    :param options: overrides the options derived from the seed.
    """

    rng: Random

    def __init__(self, seed: int, options: BoardOptions | None = None, *, trace: bool = False) -> None:
        super().__init__(trace=trace)
        self._seeds = Random(seed)
        self.options = options = options or BoardOptions.draw(seed)
        self.network = OrderedNetwork(self.time, Random(self._seeds.random()), self._deliver)
        self.machines: list[Machine] = []

        def make(kind: Callable[..., Any], count: int, *arguments: Any) -> list[Any]:
            created = [
                kind(self, len(self.machines) + place, Random(self._seeds.random()), *arguments)
                for place in range(count)
            ]
            self.machines += created
            return created

        self.servers: list[SimulatedServer] = make(SimulatedServer, options.servers)
        self.brokers: list[SimulatedBroker] = make(SimulatedBroker, options.brokers)
        (self.reference,) = make(SimulatedReference, 1)
        self.clients: list[SimulatedClient] = make(SimulatedClient, options.clients, options.loops)
        (self.auditor,) = make(SimulatedClient, 1, 0)
        """An extra client, with which the checks verify that the board still answers requests."""
        self.clients.append(self.auditor)
        self.intruders: list[MaliciousVisitor] = [*make(MaliciousVisitor, 1, 1), *make(MaliciousMember, 1, 1)]
        self.intruders += make(MaliciousAdministrator, options.favours_conversations, 1)
        self.clients += self.intruders + make(SpaceClient, options.has_spaces, 2 * options.loops)
        self.clients += make(SsoClient, options.has_sso, 2 * options.loops)
        self.clients += make(GuestClient, options.has_guests, 2 * options.loops)
        self.clients += make(LaterClient, options.has_later, options.loops)
        self.groups: list[str] = []
        self.is_load_running = True
        self.calls: list[Call] = []
        self.damaged_blobs: set[bytes] = set()
        self.read_at: dict[bytes, int] = {}
        """For each read request, by id: the index of the last log entry that its reply reflects."""
        self.reply_indexes: dict[bytes, int] = {}
        """The last log index that each reply reflects, keyed by the reply's bytes."""
        self.network.latency = lambda link: options.round_trip / 2 * (max(link) < options.servers)

    def now(self) -> Instant:
        """Return the time, which all machines share. :mod:`tests.equipment.simulation.clocks` simulates skew."""
        return Instant(1000.0 + self.time.now, START_WALL_TIME + self.time.now)

    def leader(self) -> SimulatedServer | None:
        """Return the leader with the highest term, if any."""
        return max(
            (one for one in self.servers if one.is_leader), key=lambda one: one.replica.log.term, default=None
        )

    def send(self, sender: Machine, recipient: Machine, *parts: bytes) -> None:
        self.network.dispatch(Sent(sender.number, recipient.number, parts, recipient.incarnation))

    def _deliver(self, sent: Sent) -> None:
        if self._digest is not None:
            self._digest.update(repr((self.time.now, sent)).encode())
        sender, recipient = self.machines[sent.sender], self.machines[sent.recipient]
        if recipient.is_running and recipient.incarnation == sent.life:
            recipient.later(0, recipient.received, sender, *sent.parts)  # type: ignore[attr-defined]

    def on_blobs_removed(self) -> None:
        """Called whenever a server has removed blobs."""

    def repair(self, machines: Iterable[Machine]) -> None:
        for machine in machines:
            machine.repair()
            if isinstance(machine, SimulatedServer):
                machine.core.update_disk_space(2**40, 0)
                machine.disk.blobs.is_full = False

    def wait_until(self, condition: Callable[[], object], seconds: float, what: str) -> None:
        until = self.time.now + seconds
        while not condition():
            assert self.time.now < until, what
            self.time.run_until(self.time.now + 0.1)

    def is_ready(self) -> bool:
        return all(server.core.not_ready_reason() is None for server in self.servers)
