"""The cluster of the board tier: its machines, their network, and the phases of a run."""

from collections.abc import Callable, Iterable
from random import Random
from typing import Any, Final
from unittest.mock import patch

import attrs

from bulletin.core.client.streams import Stream
from bulletin.core.clocks import Instant
from bulletin.core.log.membership import Roster
from bulletin.core.server import server as servers
from bulletin.core.wire.publications import Published
from bulletin.simulation.board_tier.clients import Call, SimulatedClient
from bulletin.simulation.board_tier.faults import BoardFaults
from bulletin.simulation.board_tier.liveness import check_quorum, check_recovery
from bulletin.simulation.board_tier.options import BoardOptions
from bulletin.simulation.board_tier.roles import SimulatedBroker, SimulatedReference, SimulatedServer
from bulletin.simulation.board_tier.safety import BoardSafety
from bulletin.simulation.machine import Machine
from bulletin.simulation.network import Network, Packet
from bulletin.simulation.run import Run

START_WALL_TIME: Final = 1_700_000_000.0
"""The wall-clock time at the start of a run."""


@attrs.frozen
class Sent(Packet[int]):
    """A message between two processes.

    :param life: the recipient's incarnation at the time of sending, since a connection ends with its process.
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
    """One run of the board tier: servers, brokers, the reference and clients.

    :param seed: determines every random choice.
    :param options: overrides the options derived from the seed.
    """

    faults: BoardFaults

    def __init__(self, seed: int, options: BoardOptions | None = None, *, trace: bool = False) -> None:
        super().__init__(trace=trace)
        draw = Random(seed)
        self.options = options = options or BoardOptions.draw(seed)
        self.network = OrderedNetwork(self.time, Random(draw.random()), self._deliver)
        self.machines: list[Machine] = []

        def make(kind: Callable[..., Any], count: int, *arguments: Any) -> list[Any]:
            created = [
                kind(self, len(self.machines) + place, Random(draw.random()), *arguments)
                for place in range(count)
            ]
            self.machines += created
            return created

        self.servers: list[SimulatedServer] = make(SimulatedServer, options.servers)
        self.brokers: list[SimulatedBroker] = make(SimulatedBroker, options.brokers)
        (self.reference,) = make(SimulatedReference, 1)
        self.clients: list[SimulatedClient] = make(SimulatedClient, options.clients, options.loops)
        (self.auditor,) = make(SimulatedClient, 1, 0)
        """The client that the liveness checks use."""
        self.clients.append(self.auditor)
        self.is_load_running = True
        self.calls: list[Call] = []
        self.read_at: dict[bytes, int] = {}
        """The last log index that the reply to each broker request reflects."""
        self.reply_indexes: dict[bytes, int] = {}
        """The last log index that each reply reflects, keyed by the reply's bytes."""
        self.safety = BoardSafety(self)
        self.faults = BoardFaults(self, Random(draw.random()))
        self.rng = Random(draw.random())
        self.network.latency = lambda link: options.round_trip / 2 * (max(link) < options.servers)

    def now(self) -> Instant:
        """Return the time, which all machines share. :mod:`bulletin.simulation.clocks` simulates skew."""
        return Instant(1000.0 + self.time.now, START_WALL_TIME + self.time.now)

    def leader(self) -> SimulatedServer | None:
        """Return the leader with the highest term, if any."""
        return max(
            (one for one in self.servers if one.leads), key=lambda one: one.core.log.term, default=None
        )

    def send(self, sender: Machine, recipient: Machine, *parts: bytes) -> None:
        self.network.dispatch(Sent(sender.number, recipient.number, parts, recipient.incarnation))

    def _deliver(self, sent: Sent) -> None:
        if self._digest is not None:
            self._digest.update(repr((self.time.now, sent)).encode())
        sender, recipient = self.machines[sent.sender], self.machines[sent.recipient]
        if recipient.runs and recipient.incarnation == sent.life:
            recipient.later(0, recipient.received, sender, *sent.parts)  # type: ignore[attr-defined]

    def _run(self) -> None:
        for machine in self.machines:
            machine.start()
        self.wait_until(self.is_ready, 30.0, "L1: the cluster did not bootstrap")
        document = self.servers[0].core.document
        self.faults.begin()
        # Trim short logs often, so that a server that was down needs a snapshot.
        is_short = self.options.retained < 65_536
        with patch.object(servers, "TRIM_SECONDS", 0.5 if is_short else servers.TRIM_SECONDS):
            self.time.run_until(self.time.now + self.options.seconds)
        self.faults.stop()
        self.network.heal()
        has_quorum = check_quorum(self, Roster.of(document))
        for server in self.servers:
            if server.log_files.is_corrupt:  # a restart reads the whole log, and finds the corruption
                server.crash(power=False)
        self.repair(self.machines)
        if has_quorum:
            check_recovery(self)
        else:
            self.count_event("quorum_lost")
            self.time.run_until(self.time.now + 6.0)  # the cluster may be unavailable, but must lose nothing
        self.safety.check_history(document)

    def repair(self, machines: Iterable[Machine]) -> None:
        for machine in machines:
            machine.repair()
            if isinstance(machine, SimulatedServer):
                machine.core.measured(2**40, 0)

    def wait_until(self, condition: Callable[[], object], seconds: float, what: str) -> None:
        until = self.time.now + seconds
        while not condition():
            assert self.time.now < until, what
            self.time.run_until(self.time.now + 0.1)

    def is_ready(self) -> bool:
        return all(server.core.unready() is None for server in self.servers)

    def on_delivered(self, stream: Stream, post: Published) -> None:
        self.safety.check_delivered(stream, post)
