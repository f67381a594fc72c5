"""Tests of log compaction, and of servers that need a snapshot because the log no longer has their next entry."""

from bulletin.core.server import replica
from bulletin.core.server.membership import Answer, ListServers
from bulletin.simulation import store
from tests.core.server.case import BoardTestCase
from tests.support.memory_cluster import Cluster, Server


class SnapshotRecoveryTests(BoardTestCase):
    retained = 8

    def setUp(self) -> None:
        self.patch(Cluster, "retain_seconds", 0.6)
        self.patch(replica, "TRIM_SECONDS", 0.5)

    def publish(self, cluster: Cluster, count: int, tag: str) -> None:
        super().publish(cluster, count, tag)
        for number in range(count):
            cluster.ask("message", src="ana", dst="ana", message=f"{tag} {number}", id=f"m{tag}{number}")

    def kill_follower(self, cluster: Cluster) -> Server:
        """Kill a follower and return it."""
        victim = next(server for server in cluster.servers if not server.leads)
        victim.kill()
        return victim

    def restart_with_snapshot(self, cluster: Cluster, victim: Server) -> None:
        """Restart a server, and check that it catches up by installing a snapshot."""
        before = victim.installs
        victim.start()
        cluster.settle()
        self.assertEqual(len(cluster.digests()), 1)
        self.assertGreater(victim.installs, before)

    def test_server_restored_from_a_snapshot_has_all_posts_and_deduplicates_retries(self) -> None:
        """After the leader dies, the restored server is half of the quorum."""
        cluster = self.cluster()
        victim = self.kill_follower(cluster)
        self.publish(cluster, 30, "away")
        cluster.run(1.0)
        self.assertGreater(cluster.leader.replica.log.status().first, 20)
        self.restart_with_snapshot(cluster, victim)
        self.publish(cluster, 3, "after")
        cluster.leader.kill()
        cluster.until(lambda: cluster.leader is not None and not cluster.unready())
        page = cluster.through(victim, "history", canal="geral", limite=500)
        self.assertEqual(len(page["messages"]), 33)
        self.assertEqual([post["seq"] for post in page["messages"]], list(range(1, 34)))
        again = cluster.ask("publish", channel="geral", user="ana", message="away 7", id="away7")
        self.assertEqual((again["status"], again["seq"]), ("OK", 8))

    def test_snapshot_transfer_completes_while_posts_are_being_deleted(self) -> None:
        """Deleted texts are trimmed from the log early, but not the entries that follow a snapshot in transfer."""
        self.patch(store, "PIECE_BYTES", 200)
        cluster = self.cluster()
        victim = self.kill_follower(cluster)
        self.publish(cluster, 60, "away")
        cluster.run(1.0)
        victim.start()
        for seq in range(1, 41):
            cluster.ask("publish", user="ana", canal="geral", message="x", segredo="s", id=f"x{seq}")
            cluster.ask("delete", user="ana", canal="geral", seq=60 + seq, segredo="s")
            cluster.run(0.2)
        self.assertIsNone(victim.core.unready())
        self.assertEqual(victim.installs, 1)

    def test_administrators_get_answers_during_a_snapshot_transfer(self) -> None:
        cluster = self.cluster(seed=3)
        victim = self.kill_follower(cluster)
        self.publish(cluster, 30, "away")
        cluster.run(1.0)
        victim.start()
        answers: list[Answer] = []
        for _ in range(300):
            victim.core.administer(ListServers(), answers.append)
            cluster.run(0.005)
        self.assertEqual(victim.installs, 1)
        cluster.run(6.0)
        self.assertEqual(len(answers), 300)

    def test_log_length_stays_bounded(self) -> None:
        cluster = self.cluster()
        self.publish(cluster, 100, "x")
        cluster.run(1.0)
        for server in cluster.servers:
            kept = server.replica.log.status().last - server.replica.log.status().first
            self.assertLess(kept, 60)

    def test_follower_catches_up_when_the_snapshot_sender_dies(self) -> None:
        """The follower requests a snapshot from the next leader."""
        for moment in (0.3, 0.6, 1.0):
            self.kill_the_sender(moment)

    def kill_the_sender(self, moment: float) -> None:
        cluster = self.cluster(seed=2, size=5)
        victim = self.kill_follower(cluster)
        self.publish(cluster, 12, "away")
        victim.start(5)
        cluster.run(moment)
        cluster.leader.kill()
        cluster.until(lambda: cluster.leader is not None)
        self.publish(cluster, 2, "meanwhile")
        cluster.settle()
        self.assertEqual(len(cluster.digests()), 1)

    def test_follower_catches_up_after_dying_at_any_point_of_a_snapshot_transfer(self) -> None:
        cluster = self.cluster(seed=3)
        installs = 0
        for moment in range(12):
            victim = self.kill_follower(cluster)
            self.publish(cluster, 12, f"away{moment}-")
            cluster.run(1.0)  # the others trim their logs
            victim.start()
            cluster.run(0.04 * moment)
            victim.kill()
            victim.start()
            cluster.settle()
            self.assertEqual(len(cluster.digests()), 1)
            installs += victim.installs
        self.assertGreater(installs, 6)

    def test_writes_succeed_during_a_snapshot_transfer(self) -> None:
        cluster = self.cluster(seed=4, loss=0.05)
        victim = self.kill_follower(cluster)
        self.publish(cluster, 15, "away")
        victim.start()
        for number in range(15):
            self.publish(cluster, 1, f"during{number}-")
        cluster.settle()
        self.assertEqual(len(cluster.digests()), 1)
        page = cluster.through(victim, "history", canal="geral", limite=500)
        self.assertEqual([post["seq"] for post in page["messages"]], list(range(1, 31)))

    def test_data_survives_a_restart_of_all_servers_with_trimmed_logs(self) -> None:
        cluster = self.cluster(seed=5)
        self.publish(cluster, 30, "x")
        cluster.settle()
        before = cluster.digests()
        for server in cluster.servers:
            server.kill()
        cluster.start()
        cluster.settle()
        page = cluster.ask("history", canal="geral", limite=500)
        self.assertEqual(len(page["messages"]), 30)
        self.assertEqual(cluster.digests(), before)


class SlightlyBehindTests(BoardTestCase):
    def test_failover_after_deletions_needs_no_snapshot(self) -> None:
        """The new leader's log must have what the other follower lacks, or there is no quorum until a snapshot is installed."""
        self.patch(replica, "TRIM_SECONDS", 1.0)
        for seed in (3, 6, 7, 8):
            cluster = self.cluster(seed)
            end, seq = cluster.time + 2.0 + cluster.rng.random(), 0
            while cluster.time < end:
                seq += 1
                cluster.ask("publish", user="ana", canal="geral", message="x", segredo="s", id=f"x{seq}")
                cluster.ask("delete", user="ana", canal="geral", seq=seq, segredo="s")
            cluster.leader.kill()
            cluster.until(lambda cluster=cluster: cluster.leader is not None and not cluster.unready())
            self.assertEqual(sum(server.installs for server in cluster.servers), 0)


class DeletedTextTests(BoardTestCase):
    def delete_one(self, cluster: Cluster, text: str) -> None:
        seq = cluster.ask("publish", user="ana", canal="geral", message=text, segredo="s")["seq"]
        self.assertEqual(cluster.ask("delete", user="ana", canal="geral", seq=seq, segredo="s")["seq"], seq)

    def logs_with(self, cluster: Cluster, text: str) -> int:
        disks = [server.disk.files for server in cluster.servers]
        return sum(any(text.encode() in disk.content(file) for file in disk.numbers()) for disk in disks)

    def test_deleted_text_leaves_the_log_despite_restarts(self) -> None:
        cluster = self.cluster()
        self.delete_one(cluster, "a mistake")
        cluster.run(1.0)
        for server in cluster.servers:
            server.disk.sync()
            server.kill()
            server.start()
        self.assertEqual(self.logs_with(cluster, "a mistake"), 3)
        cluster.run(31.0)
        self.assertEqual(self.logs_with(cluster, "a mistake"), 0)

    def test_deleted_text_leaves_the_log_despite_further_deletions(self) -> None:
        cluster = self.cluster()
        self.delete_one(cluster, "a mistake")
        for _ in range(10):
            cluster.run(3.0)
            self.delete_one(cluster, "another one")
        self.assertEqual(self.logs_with(cluster, "a mistake"), 0)

    def test_reaction_does_not_trigger_early_compaction(self) -> None:
        cluster = self.cluster()
        self.publish(cluster, 1, "stays")
        self.assertEqual(cluster.ask("react", user="ana", canal="geral", seq=1, emoji="👍")["seq"], 1)
        cluster.run(31.0)
        self.assertEqual(self.logs_with(cluster, "stays"), 3)
