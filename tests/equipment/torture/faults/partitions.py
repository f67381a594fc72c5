"""Network faults: full, one-way and partial partitions, and slow links."""

from random import Random

from tests.equipment.simulation.network_faults import both_ways
from tests.equipment.torture.cluster import RoleProcess
from tests.equipment.torture.faults.base import Conditions, Fault, FaultContext
from tests.equipment.torture.network import NamespaceNetwork, SlowRoute
from tests.equipment.torture.slow_link import Quality

Link = tuple[str, str]
"""The role names of a sender and a receiver."""


class _NetworkFault(Fault):
    """The base class of network faults."""

    seconds = (1.0, 8.0)

    def __init__(self, context: FaultContext, rng: Random, claims: tuple[RoleProcess, ...]) -> None:
        super().__init__(context, rng, claims)
        self.victims = [role.name for role in claims]
        self.peers = [server.name for server in context.board.servers if server not in claims]

    @classmethod
    def obstacle(cls, conditions: Conditions) -> str | None:
        return super().obstacle(conditions) or conditions.capabilities.network

    @property
    def network(self) -> NamespaceNetwork:
        """The cluster's network, which must exist."""
        assert self.context.network is not None
        return self.context.network


class Cut(_NetworkFault):
    """The base class of faults that cut a set of links."""

    links: list[Link]

    def begin(self) -> None:
        self.network.cut(self.links)

    def end(self) -> None:
        self.network.heal(self.links)


class Isolate(Cut):
    """Cuts a server off from all its peers, and from some of the other roles."""

    kind = "isolate"

    def __init__(self, context: FaultContext, rng: Random, claims: tuple[RoleProcess, ...]) -> None:
        super().__init__(context, rng, claims)
        edges = [name for name in ("broker", "proxy", "reference") if rng.random() < 0.5]
        self.detail = f"from its peers {' '.join(edges)}".rstrip()
        self.links = both_ways(self.victims, self.peers + edges)


class Halves(Cut):
    """Partitions the servers into two groups. The minority has as many servers as may currently fail at once."""

    kind = "halves"

    def __init__(self, context: FaultContext, rng: Random, claims: tuple[RoleProcess, ...]) -> None:
        super().__init__(context, rng, claims)
        self.links = both_ways(self.victims, self.peers)

    @classmethod
    def pick(
        cls, context: FaultContext, rng: Random, free: list[RoleProcess], budget: int
    ) -> tuple[RoleProcess, ...] | None:
        servers = [role for role in free if role in context.board.servers]
        return tuple(rng.sample(servers, budget)) if budget and len(servers) >= budget else None


class OneWay(Cut):
    """Cuts the links between a server and its peers in one direction only."""

    kind = "one-way"

    def __init__(self, context: FaultContext, rng: Random, claims: tuple[RoleProcess, ...]) -> None:
        super().__init__(context, rng, claims)
        outward = rng.random() < 0.5
        self.detail = "cannot send" if outward else "cannot receive"
        pairs = [(victim, peer) for victim in self.victims for peer in self.peers]
        self.links = pairs if outward else [(peer, victim) for victim, peer in pairs]


class Partial(Cut):
    """Cuts the link between two servers, while all others still reach both."""

    kind = "partial"

    def __init__(self, context: FaultContext, rng: Random, claims: tuple[RoleProcess, ...]) -> None:
        super().__init__(context, rng, claims)
        peer = rng.choice(self.peers)
        self.detail = f"from {peer}"
        self.links = both_ways(self.victims, [peer])


class Edges(Cut):
    """Cuts the broker, the proxy or the reference off from some servers."""

    kind = "edges"
    servers_min = 1

    def __init__(self, context: FaultContext, rng: Random, claims: tuple[RoleProcess, ...]) -> None:
        super().__init__(context, rng, claims)
        names = [server.name for server in context.board.servers]
        cut = rng.sample(names, rng.randint(1, len(names)))
        self.detail = f"from {' '.join(cut)}"
        self.links = both_ways(self.victims, cut)
        self.excuses_errors = self.victims == ["broker"]

    @classmethod
    def pick(
        cls, context: FaultContext, rng: Random, free: list[RoleProcess], budget: int
    ) -> tuple[RoleProcess, ...] | None:
        del budget
        edges = [role for role in free if role not in context.board.servers]
        return (rng.choice(edges),) if edges else None


class SlowLinks(_NetworkFault):
    """Makes a server's links delay, drop, duplicate and reorder packets."""

    kind = "slow"
    # A slow server is not dead, so the cluster may wait for a slow leader longer than some clients do.
    excuses_errors = excuses_delays = True
    seconds = (3.0, 12.0)

    def __init__(self, context: FaultContext, rng: Random, claims: tuple[RoleProcess, ...]) -> None:
        super().__init__(context, rng, claims)
        self._quality = Quality(
            delay=rng.choice((0.005, 0.05, 0.2)),
            jitter=rng.choice((0.0, 0.02, 0.1)),
            loss=rng.choice((0.0, 0.02, 0.1)),
            duplication=rng.choice((0.0, 0.05)),
            seed=rng.randrange(2**32),
        )
        self._slow: SlowRoute | None = None
        quality = self._quality
        self.detail = (
            f"by {1000 * quality.delay:g} to {1000 * (quality.delay + quality.jitter):g} ms,"
            f" {quality.loss:.0%} lost, {quality.duplication:.0%} duplicated"
        )

    @classmethod
    def obstacle(cls, conditions: Conditions) -> str | None:
        return super().obstacle(conditions) or conditions.capabilities.slow_links

    def begin(self) -> None:
        self._slow = self.network.slow(both_ways(self.victims, self.peers), self._quality)

    def end(self) -> None:
        assert self._slow is not None
        self.network.restore_speed(self._slow)
