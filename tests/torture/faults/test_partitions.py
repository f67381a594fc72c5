"""Tests for which links each partition cuts, and for which faults a machine can run."""

from random import Random
from types import SimpleNamespace

from twisted.trial.unittest import SynchronousTestCase

from tests.equipment.torture.capabilities import Capabilities
from tests.equipment.torture.faults import KINDS
from tests.equipment.torture.faults.base import Conditions
from tests.equipment.torture.faults.partitions import Edges, Halves, Isolate, OneWay, Partial


class FakeNetwork:
    def __init__(self):
        self.links = set()

    def cut(self, links):
        self.links |= set(links)

    def heal(self, links):
        self.links -= set(links)


class PartitionTests(SynchronousTestCase):
    def setUp(self):
        self.servers = [SimpleNamespace(name=f"server{number}") for number in range(1, 6)]
        self.edges = [SimpleNamespace(name=name) for name in ("broker", "proxy", "reference")]
        self.network = FakeNetwork()
        board = SimpleNamespace(
            servers=self.servers, roles=[*self.edges, *self.servers], leader=lambda: self.servers[0]
        )
        self.context = SimpleNamespace(board=board, network=self.network)

    def cut(self, kind, seed=1, budget=2):
        rng = Random(seed)
        claims = kind.pick(self.context, rng, self.context.board.roles, budget)
        fault = kind(self.context, rng, claims)
        fault.begin()
        links = set(self.network.links)
        fault.end()
        self.assertEqual(self.network.links, set())
        return {role.name for role in claims}, links

    def test_isolate_fault_cuts_a_server_off_from_all_peers_in_both_directions(self):
        for seed in range(10):
            (victim,), links = self.cut(Isolate, seed)
            peers = {server.name for server in self.servers} - {victim}
            self.assertLessEqual({(victim, peer) for peer in peers}, links)
            self.assertEqual(links, {(b, a) for a, b in links})
            self.assertTrue(all(victim in link for link in links))

    def test_halves_fault_separates_a_minority_from_the_rest(self):
        victims, links = self.cut(Halves)
        self.assertEqual(len(victims), 2)
        self.assertEqual(len(links), 2 * 2 * 3)
        self.assertTrue(all((a in victims) != (b in victims) for a, b in links))

    def test_one_way_fault_cuts_either_inbound_or_outbound_links(self):
        ways = set()
        for seed in range(10):
            (victim,), links = self.cut(OneWay, seed)
            self.assertEqual(len(links), 4)
            ways.add({victim} == {a for a, _ in links})
            self.assertFalse(links & {(b, a) for a, b in links})
        self.assertEqual(ways, {True, False})

    def test_partial_fault_cuts_only_the_link_between_two_servers(self):
        (victim,), links = self.cut(Partial)
        self.assertEqual(len(links), 2)
        self.assertTrue(all(victim in link for link in links))

    def test_fault_named_edges_cuts_only_links_of_the_broker_the_proxy_or_the_reference(self):
        (edge,), links = self.cut(Edges, budget=0)
        self.assertIn(edge, {"broker", "proxy", "reference"})
        self.assertTrue(all(edge in link for link in links))

    def test_no_partition_is_chosen_when_no_further_server_is_allowed_to_fail(self):
        for kind in (Isolate, Halves, OneWay, Partial):
            self.assertIsNone(kind.pick(self.context, Random(1), self.context.board.roles, 0))


BUILT_IN_LOG_FAULTS = {name for name, kind in KINDS.items() if not kind.etcd}
"""The faults available with the built-in log."""


class ObstacleTests(SynchronousTestCase):
    """A fault is unavailable only if the machine or the cluster lacks something that it needs."""

    def possible(self, servers=3, *, etcd=False, **missing):
        available = Capabilities(
            **({"network": None, "slow_links": None, "mounts": None, "disk_faults": None} | missing)
        )
        conditions = Conditions(available, servers, etcd)
        return {name for name, kind in KINDS.items() if kind.obstacle(conditions) is None}

    def test_log_in_etcd_adds_the_etcd_faults_and_removes_those_that_target_a_majority_of_servers(self):
        """With etcd, no majority of servers is needed, and etcd itself can fail."""
        self.assertEqual(self.possible(), BUILT_IN_LOG_FAULTS)
        others = {name for name in KINDS if name.startswith("etcd-")}
        self.assertEqual(
            self.possible(etcd=True), (BUILT_IN_LOG_FAULTS | others) - {"majority", "full-majority"}
        )

    def test_network_faults_are_unavailable_without_linux_network_namespaces(self):
        no = "there are no namespaces here"
        cut = {"isolate", "halves", "one-way", "partial", "edges", "slow"}
        self.assertEqual(self.possible(network=no, slow_links=no, mounts=no), BUILT_IN_LOG_FAULTS - cut)

    def test_disk_faults_need_a_compiler_except_disk_full_which_can_use_a_mount_instead(self):
        library_faults = {"stall", "sync-fails", "full-majority"}
        self.assertEqual(self.possible(disk_faults="no compiler"), BUILT_IN_LOG_FAULTS - library_faults)
        without = self.possible(disk_faults="no compiler", mounts="no right")
        self.assertEqual(without, BUILT_IN_LOG_FAULTS - library_faults - {"full"})

    def test_faults_that_break_a_server_need_at_least_three_servers(self):
        expected = {"broker", "proxy", "reference", "edges", "everything", "forget", "slow-reader", "flood"}
        for servers in (1, 2):
            self.assertEqual(self.possible(servers=servers), expected)
