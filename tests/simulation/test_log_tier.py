"""Runs a few seeds of the log tier, and scripted scenarios that random seeds rarely reach."""

from twisted.trial.unittest import SynchronousTestCase

from tests.equipment.simulation.log_tier.liveness import check_recovery
from tests.equipment.simulation.log_tier.options import LogOptions
from tests.equipment.simulation.log_tier.run import LogRun
from tests.equipment.simulation.log_tier.server import RaftServer
from tests.simulation.seed_tests import make_seed_test, regressions

SEEDS = range(16)


class SeedTests(SynchronousTestCase):
    """One test for each seed."""


for _seed, _why in [*((seed, "") for seed in SEEDS), *regressions("log")]:
    _test = make_seed_test(
        LogRun, _seed, LogOptions.draw(_seed), lambda cluster: len(cluster.acknowledged), _why
    )
    setattr(SeedTests, f"test_invariants_hold_for_seed_{_seed}", _test)


class ScenarioTests(SynchronousTestCase):
    def cluster(self, servers: int, seed: int = 1) -> tuple[LogRun, RaftServer]:
        """Start a cluster with one client, and return it with its leader."""
        cluster = LogRun(seed, LogOptions(servers, faults=(), seconds=0.0, clients=1, retained=65_536))
        cluster.schedule_request()
        cluster.time.run_until(3.0)
        leader = cluster.leader()
        assert leader is not None
        return cluster, leader

    def cut(self, cluster: LogRun, *pairs: tuple[int, int]) -> None:
        for one, other in pairs:
            cluster.network.cut |= {(one, other), (other, one)}

    def acknowledged_in(self, cluster: LogRun, seconds: float) -> int:
        before = len(cluster.acknowledged)
        cluster.time.run_until(cluster.time.now + seconds)
        return len(cluster.acknowledged) - before

    def assert_recovers(self, cluster: LogRun) -> None:
        cluster.repair_all()
        check_recovery(cluster, cluster.safety)

    # Partial partitions, after Howard and Abraham (2020)

    def test_server_becomes_leader_if_it_alone_can_reach_all_the_others(self) -> None:
        """All links are cut except those of one server, so the old leader has no quorum."""
        for seed in range(1, 9):
            cluster, leader = self.cluster(5, seed)
            hub = (leader.number + 1 + seed % 4) % 5
            rest = [number for number in range(5) if number != hub]
            self.cut(cluster, *((a, b) for a in rest for b in rest if a < b))
            cluster.time.run_until(cluster.time.now + 5.0)
            self.assertEqual(cluster.leader().number, hub)
            self.assertGreater(self.acknowledged_in(cluster, 4.0), 0)
            self.assert_recovers(cluster)

    def test_leader_keeps_its_leadership_when_cut_off_from_one_follower(self) -> None:
        """A third server still reaches both of them."""
        cluster, leader = self.cluster(3)
        term = leader.node.term
        self.cut(cluster, (leader.number, (leader.number + 1) % 3))
        self.assertGreater(self.acknowledged_in(cluster, 5.0), 0)
        self.assertEqual((cluster.leader(), leader.node.term), (leader, term))
        self.assert_recovers(cluster)

    def test_leader_that_can_send_but_not_receive_messages_loses_its_leadership(self) -> None:
        cluster, leader = self.cluster(3)
        cluster.network.cut |= {(other, leader.number) for other in range(3) if other != leader.number}
        cluster.time.run_until(cluster.time.now + 6.0)
        self.assertIsNot(cluster.leader(), leader)
        self.assertGreater(self.acknowledged_in(cluster, 4.0), 0)
        self.assert_recovers(cluster)

    def test_follower_that_can_send_but_not_receive_does_not_disrupt_the_leader(self) -> None:
        cluster, leader = self.cluster(3)
        term, deaf = leader.node.term, (leader.number + 1) % 3
        cluster.network.cut |= {(number, deaf) for number in range(3) if number != deaf}
        self.assertGreater(self.acknowledged_in(cluster, 5.0), 0)
        self.assertEqual((cluster.leader(), leader.node.term), (leader, term))
        self.assert_recovers(cluster)

    # Membership changes

    def test_cluster_recovers_if_the_leader_dies_before_a_learner_hears_of_its_promotion(self) -> None:
        """Both servers are needed to elect the next leader."""
        cluster, leader = self.cluster(1)
        server = cluster.add()
        self.assertTrue(cluster.change(lambda membership: membership.with_member(server.member)))
        cluster.time.run_until(cluster.time.now + 1.0)
        self.assertTrue(
            cluster.change(lambda membership: membership.with_member(server.member, as_voter=True))
        )
        self.cut(cluster, (leader.number, server.number))
        cluster.time.run_until(cluster.time.now + 0.1)
        leader.crash(power=True)
        self.assert_recovers(cluster)
