"""Tests for injecting and undoing network faults."""

from collections import Counter
from random import Random

import attrs
from twisted.trial.unittest import SynchronousTestCase

from tests.equipment.simulation.network import Network, NetworkQuality
from tests.equipment.simulation.network_faults import NetworkFaults, both_ways
from tests.equipment.simulation.time import SimulatedTime


@attrs.frozen
class FakeOptions:
    skip: frozenset[int] = frozenset()


class FakeCluster:
    """A fake cluster of three processes that suffers only network faults."""

    names = ("a", "b", "c")

    def __init__(self, skip=()) -> None:
        self.options = FakeOptions(frozenset(skip))
        self.time = SimulatedTime()
        self.steps = []
        self.counts = Counter()
        self.network = Network(self.time, Random(1), [].append)

    def step(self, who, what) -> None:
        self.steps.append((who, what))

    def count_event(self, what) -> None:
        self.counts[what] += 1


class FakeFaults(NetworkFaults):
    slow_delays = (3.0,)

    def __init__(self, cluster, seed=1) -> None:
        super().__init__(cluster, Random(seed), lambda number: Random(f"{seed} {number}"))

    def _all_nodes(self):
        return list(self._cluster.names)

    def begin(self, kind, mean=1.0) -> None:
        self._schedule(kind, mean)


class FaultTests(SynchronousTestCase):
    def test_both_ways_helper_returns_each_link_in_both_directions(self) -> None:
        self.assertEqual(both_ways("a", "bc"), [("a", "b"), ("b", "a"), ("a", "c"), ("c", "a")])

    def test_each_network_fault_is_injected_and_later_undone(self) -> None:
        for kind in ("split", "isolate", "one_way", "loss", "duplication", "straggling", "slow_network"):
            cluster = FakeCluster()
            FakeFaults(cluster).begin(kind, mean=10.0)
            states = set()
            for tenths in range(1200):
                cluster.time.run_until(tenths / 10)
                states.add(bool(cluster.network.cut) or cluster.network.quality != NetworkQuality())
            self.assertEqual(states, {False, True}, kind)
            self.assertGreater(cluster.counts[kind], 0)

    def test_skipping_one_fault_injection_does_not_change_the_other_injected_faults(self) -> None:
        traces = []
        for skip in ((), (2,)):
            cluster = FakeCluster(skip)
            faults = FakeFaults(cluster)
            faults.begin("split")
            cluster.time.run_until(10.0)
            self.assertGreater(faults.injections, 2)
            self.assertEqual(cluster.counts["split"], faults.injections - len(skip))
            traces.append([step for step in cluster.steps if step[0] != "fault 2"])
        self.assertEqual(*traces)

    def test_stopped_scheduler_neither_injects_nor_undoes_faults(self) -> None:
        cluster = FakeCluster()
        faults = FakeFaults(cluster)
        faults.begin("isolate")
        while not cluster.network.cut:
            cluster.time.step()
        faults.stop()
        injections, cut = faults.injections, set(cluster.network.cut)
        cluster.time.run_until(100.0)
        self.assertEqual((faults.injections, cluster.network.cut), (injections, cut))
