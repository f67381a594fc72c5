"""Network faults for all tiers: partitions, and lost, duplicated or delayed messages."""

from abc import ABC, abstractmethod
from collections.abc import Collection, Iterable
from typing import Any, ClassVar, Protocol

import attrs

from tests.equipment.simulation.fault_scheduler import FaultScheduler, FaultTarget
from tests.equipment.simulation.network import Network


class NetworkFaultTarget[Name](FaultTarget, Protocol):
    """A simulated cluster that has a network."""

    @property
    def network(self) -> Network[Name, Any]: ...


class NetworkFaults[Name](FaultScheduler, ABC):
    """Injects network faults into a simulated cluster. Each kind of simulation extends this class."""

    slow_delays: ClassVar[tuple[float, ...]]
    """Upper bounds for the delay of a slow network, in seconds. Each injection picks one."""

    _cluster: NetworkFaultTarget[Name]

    @abstractmethod
    def _all_nodes(self) -> list[Name]:
        """Return the names of all processes on the network."""

    def _random_node(self) -> Name:
        return self._rng.choice(self._all_nodes())

    def _others(self, name: Name) -> list[Name]:
        return [other for other in self._all_nodes() if other != name]

    # Partitions

    def _cut_links(self, links: Iterable[tuple[Name, Name]]) -> None:
        network, cut = self._cluster.network, frozenset(links)
        network.cut.update(cut)
        self._undo_later(lambda: network.cut.difference_update(cut))

    def _split(self) -> None:
        names = self._all_nodes()
        self._rng.shuffle(names)
        size = self._rng.randint(0, len(names))
        self._cut_links(both_ways(names[:size], names[size:]))

    def _isolate(self) -> None:
        victim = self._random_node()
        self._cut_links(both_ways([victim], self._others(victim)))

    def _one_way(self) -> None:
        self._cut_links([(self._random_node(), self._random_node())])

    # Message faults

    def _degrade(self, **changes: float) -> None:
        network = self._cluster.network
        network.quality = attrs.evolve(network.quality, **changes)
        self._undo_later(network.reset_quality)

    def _loss(self) -> None:
        self._degrade(loss=self._rng.choice((0.02, 0.2, 0.5)))

    def _duplication(self) -> None:
        self._degrade(duplication=self._rng.choice((0.05, 0.5)))

    def _straggling(self) -> None:
        self._degrade(
            straggling=self._rng.choice((0.05, 0.3)), straggling_delay_max=self._rng.choice((0.1, 2.0))
        )

    def _slow_network(self) -> None:
        self._degrade(delay_min=0.0, delay_max=self._rng.choice(self.slow_delays))


def both_ways[Name](some: Collection[Name], others: Collection[Name]) -> list[tuple[Name, Name]]:
    """Return all links between two groups, in both directions."""
    return [link for one in some for other in others for link in ((one, other), (other, one))]
