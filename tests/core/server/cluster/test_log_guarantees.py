"""Tests of the safety and liveness of the replicated log on in-memory boards."""

from bulletin.core.raft.write_ahead_log import LogDamaged
from tests.core.server.case import BoardTestCase
from tests.support.memory_cluster import MemoryCluster


def followers_of(cluster):
    return [server for server in cluster.servers if not server.is_leader]


class LogGuaranteeTests(BoardTestCase):
    def test_follower_with_a_zeroed_log_sector_refuses_to_start(self):
        cluster = self.cluster()
        leader, (lagging, damaged) = cluster.leader, followers_of(cluster)
        lagging.kill()
        self.publish(cluster, 6, "z" * 50)
        leader.kill()
        damaged.kill()
        files = damaged.disk.files
        number = next(number for number in files.numbers() if b"zz 2" in files.content(number))
        files.write(number, files.content(number).index(b"zz 2") // 512 * 512, bytes(512))
        self.assertRaises(LogDamaged, damaged.start)
        damaged.kill()
        cluster.start(lagging, leader)
        cluster.settle()
        self.assertEqual(len(cluster.ask("history", canal="geral")["messages"]), 6)

    def test_follower_awaiting_a_snapshot_helps_elect_a_new_leader_when_the_old_one_dies(self):
        self.patch(MemoryCluster, "retain_seconds", 5.0)
        cluster = self.cluster(retained=1)
        leader, (receiver, _) = cluster.leader, followers_of(cluster)
        receiver.kill()
        self.publish(cluster, 30, "away")
        cluster.run(40.0)
        receiver.start()
        cluster.until(lambda: receiver.replica.log.snapshot_source)
        leader.kill()
        cluster.until(lambda: cluster.leader and not cluster.unready())
        self.publish(cluster, 1, "after")

    def test_reads_and_restarts_work_with_a_round_trip_of_half_a_second(self):
        for size in (3, 5):
            cluster = self.cluster(size=size)
            in_order = cluster.in_order
            cluster.in_order = lambda line, least, most, arrive, in_order=in_order: in_order(
                line, *((0.25, 0.251) if line[0] == "peer" else (least, most)), arrive
            )
            self.publish(cluster, 1, "slow")
            for _ in range(2 * size):
                self.assertEqual(len(cluster.ask("history", canal="geral")["messages"]), 1)
            follower = followers_of(cluster)[0]
            follower.kill()
            follower.start(size)
            cluster.until(lambda cluster=cluster: not cluster.unready(), 5.0)

    def test_learner_forgets_a_dead_leader(self):
        cluster = self.cluster()
        learner = cluster.add()
        cluster.settle()
        for voter in cluster.servers[:3]:
            voter.kill()
        cluster.run(3.0)
        self.assertIsNone(learner.core.leader)
        self.assertEqual(cluster.ask("publish", canal="geral", user="ana", message="x")["erro"], "sem_lider")

    def test_server_with_a_stale_data_directory_does_not_vote_after_a_restart(self):
        cluster = self.cluster()
        leader, (lagging, restored) = cluster.leader, followers_of(cluster)
        old_copy = restored.disk.copy()
        lagging.kill()
        self.publish(cluster, 3, "acknowledged")
        restored.kill()
        restored.disk = old_copy
        restored.start()
        cluster.run(1.0)
        leader.kill()
        restored.kill()
        cluster.start(restored, lagging)
        cluster.run(8.0)
        self.assertIsNone(cluster.leader)
        self.assertTrue(restored.replica.log.has_lost_entries)


class FailoverTests(BoardTestCase):
    def close_link(self, cluster, server, peer):
        cluster.after(0.002 * cluster.rng.random(), server.core.link_changed, peer.disk.member, False)

    def test_closed_connections_trigger_an_election_without_waiting_for_a_timeout(self):
        """A split vote, which four servers have now and then, costs one more tick."""
        slow = []
        for size in (3, 4, 5):
            for seed in range(12):
                cluster = self.cluster(seed, size=size)
                cluster.run(cluster.rng.random())
                calls = [
                    cluster.send("publish", canal="geral", user="ana", message="x") for _ in range(seed % 3)
                ]
                cluster.run(0.006 * cluster.rng.random())  # A follower may be in the middle of an fsync.
                leader = cluster.leader
                leader.kill()
                for follower in cluster.alive:
                    self.close_link(cluster, follower, leader)
                calls.append(cluster.send("publish", canal="geral", user="ana", message="y"))
                cluster.run(0.1)
                if not all(each.ok for each in calls):
                    slow.append((size, seed))
                    cluster.run(0.25)
                self.assertTrue(all(each.ok for each in calls), (size, seed))
        self.assertLessEqual(len(slow), 3, slow)

    def test_flapping_link_does_not_depose_the_leader(self):
        cluster = self.cluster()
        leader = cluster.leader
        term = leader.replica.log.term
        for number in range(40):
            follower = followers_of(cluster)[number // 20]
            self.close_link(cluster, follower, leader)
            self.publish(cluster, 1, f"{number}-")
            cluster.run(0.3 * cluster.rng.random())
            follower.core.link_changed(leader.disk.member, True)
            cluster.run(0.3 * cluster.rng.random())
        self.assertEqual((cluster.leader, leader.replica.log.term), (leader, term))

    def test_two_links_that_flap_alternately_do_not_depose_the_leader(self):
        cluster = self.cluster()
        leader = cluster.leader
        term = leader.replica.log.term
        for _ in range(20):
            for follower in followers_of(cluster):
                follower.core.link_changed(leader.disk.member, False)
                cluster.run(0.02)
                follower.core.link_changed(leader.disk.member, True)
                cluster.run(0.1 * cluster.rng.random())
        self.assertEqual((cluster.leader, leader.replica.log.term), (leader, term))
