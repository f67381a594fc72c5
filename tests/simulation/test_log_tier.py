"""The log tier: some seeds, and situations that are worth more than a seed."""

from twisted.trial.unittest import SynchronousTestCase

from bulletin.simulation.log_tier import Cluster, Options, Server
from tests.simulation.seeds import regressions, run_test

SEEDS = range(16)


class SeedTests(SynchronousTestCase):
    """One test for each seed."""


for _seed, _why in [*((seed, "") for seed in SEEDS), *regressions("log")]:
    _test = run_test(Cluster, _seed, Options.draw(_seed), lambda cluster: len(cluster.acknowledged), _why)
    setattr(SeedTests, f"test_{_seed}", _test)


class SituationTests(SynchronousTestCase):
    def cluster(self, servers: int, seed: int = 1) -> tuple[Cluster, Server]:
        """A cluster with one client, and its leader."""
        cluster = Cluster(seed, Options(servers, faults=(), seconds=0.0, clients=1, retained=65_536))
        cluster._ask()
        cluster.time.run_until(3.0)
        leader = cluster.leader()
        assert leader is not None
        return cluster, leader

    def cut(self, cluster: Cluster, *pairs: tuple[int, int]) -> None:
        for one, other in pairs:
            cluster.network.cut |= {(one, other), (other, one)}

    def acknowledged_in(self, cluster: Cluster, seconds: float) -> int:
        before = len(cluster.acknowledged)
        cluster.time.run_until(cluster.time.now + seconds)
        return len(cluster.acknowledged) - before

    def end(self, cluster: Cluster) -> None:
        cluster.calm()
        cluster._end()

    # Partial partitions, after Howard and Abraham (2020)

    def test_one_server_reaches_all(self) -> None:
        """All links but those of one server are cut: the leader reaches no majority, that server does, and leads."""
        for seed in range(1, 9):
            cluster, leader = self.cluster(5, seed)
            hub = (leader.number + 1 + seed % 4) % 5
            rest = [number for number in range(5) if number != hub]
            self.cut(cluster, *((a, b) for a in rest for b in rest if a < b))
            cluster.time.run_until(cluster.time.now + 5.0)
            self.assertEqual(cluster.leader().number, hub)
            self.assertGreater(self.acknowledged_in(cluster, 4.0), 0)
            self.end(cluster)

    def test_chained(self) -> None:
        """The leader and one follower cannot hear each other, a third hears both: the leader stays."""
        cluster, leader = self.cluster(3)
        term = leader.node.term
        self.cut(cluster, (leader.number, (leader.number + 1) % 3))
        self.assertGreater(self.acknowledged_in(cluster, 5.0), 0)
        self.assertEqual((cluster.leader(), leader.node.term), (leader, term))
        self.end(cluster)

    def test_deaf_leader(self) -> None:
        """A leader that is heard but hears nobody gives way."""
        cluster, leader = self.cluster(3)
        cluster.network.cut |= {(other, leader.number) for other in range(3) if other != leader.number}
        cluster.time.run_until(cluster.time.now + 6.0)
        self.assertIsNot(cluster.leader(), leader)
        self.assertGreater(self.acknowledged_in(cluster, 4.0), 0)
        self.end(cluster)

    def test_deaf_follower(self) -> None:
        """A server that can send but hears nothing disturbs nobody."""
        cluster, leader = self.cluster(3)
        term, deaf = leader.node.term, (leader.number + 1) % 3
        cluster.network.cut |= {(number, deaf) for number in range(3) if number != deaf}
        self.assertGreater(self.acknowledged_in(cluster, 5.0), 0)
        self.assertEqual((cluster.leader(), leader.node.term), (leader, term))
        self.end(cluster)

    # The servers change

    def test_new_voter_does_not_know_of_its_vote(self) -> None:
        """The leader gives a server a vote, and dies before that server hears of it.  Both are needed to elect a leader."""
        cluster, leader = self.cluster(1)
        server = cluster.add()
        self.assertTrue(cluster.change(lambda roster: roster.with_server(server.seat)))
        cluster.time.run_until(cluster.time.now + 1.0)
        self.assertTrue(cluster.change(lambda roster: roster.with_server(server.seat, votes=True)))
        self.cut(cluster, (leader.number, server.number))
        cluster.time.run_until(cluster.time.now + 0.1)
        leader.crash(power=True)
        self.end(cluster)
