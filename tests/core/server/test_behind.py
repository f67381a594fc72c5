"""Servers that were away for longer than the log reaches back: whole boards in memory, with logs of a few entries."""

from bulletin.core.server import replica
from bulletin.core.server.membership import Answer, ListServers
from bulletin.simulation import store
from tests.core.server.case import BoardTestCase
from tests.support.memory_cluster import Cluster, Server


class BehindTests(BoardTestCase):
    retained = 8

    def setUp(self) -> None:
        self.patch(Cluster, "retain_seconds", 0.6)
        self.patch(replica, "TRIM_SECONDS", 0.5)

    def publish(self, cluster: Cluster, count: int, tag: str) -> None:
        super().publish(cluster, count, tag)
        for number in range(count):
            cluster.ask("message", src="ana", dst="ana", message=f"{tag} {number}", id=f"m{tag}{number}")

    def down(self, cluster: Cluster) -> Server:
        """A server that does not lead, stopped."""
        victim = next(server for server in cluster.servers if not server.leads)
        victim.kill()
        return victim

    def back(self, cluster: Cluster, victim: Server) -> None:
        """It comes back, by taking over tables."""
        before = victim.installs
        victim.start()
        cluster.settle()
        self.assertEqual(len(cluster.digests()), 1)
        self.assertGreater(victim.installs, before)

    def test_it_comes_back_by_tables_and_is_then_as_good_as_any(self) -> None:
        """With one of the two that it came back from dead, it is half of the majority: nothing is lost, ids are known."""
        cluster = self.cluster()
        victim = self.down(cluster)
        self.publish(cluster, 30, "away")
        cluster.run(1.0)
        self.assertGreater(cluster.leader.replica.log.status().first, 20)
        self.back(cluster, victim)
        self.publish(cluster, 3, "after")
        cluster.leader.kill()
        cluster.until(lambda: cluster.leader is not None and not cluster.unready())
        page = cluster.through(victim, "history", canal="geral", limite=500)
        self.assertEqual(len(page["messages"]), 33)
        self.assertEqual([post["seq"] for post in page["messages"]], list(range(1, 34)))
        again = cluster.ask("publish", channel="geral", user="ana", message="away 7", id="away7")
        self.assertEqual((again["status"], again["seq"]), ("OK", 8))

    def test_it_arrives_while_texts_are_deleted(self) -> None:
        """Deleted texts go soon from the log, but not what comes after a copy that is on its way."""
        self.patch(store, "PIECE_BYTES", 200)
        cluster = self.cluster()
        victim = self.down(cluster)
        self.publish(cluster, 60, "away")
        cluster.run(1.0)
        victim.start()
        for seq in range(1, 41):
            cluster.ask("publish", user="ana", canal="geral", message="x", segredo="s", id=f"x{seq}")
            cluster.ask("delete", user="ana", canal="geral", seq=60 + seq, segredo="s")
            cluster.run(0.2)
        self.assertIsNone(victim.core.unready())
        self.assertEqual(victim.installs, 1)

    def test_administrators_are_answered_while_tables_are_taken_over(self) -> None:
        cluster = self.cluster(seed=3)
        victim = self.down(cluster)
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

    def test_its_log_is_bounded(self) -> None:
        cluster = self.cluster()
        self.publish(cluster, 100, "x")
        cluster.run(1.0)
        for server in cluster.servers:
            kept = server.replica.log.status().last - server.replica.log.status().first
            self.assertLess(kept, 60)

    def test_the_sender_dies_on_the_way(self) -> None:
        """Whoever leads next is asked for the rest."""
        for moment in (0.3, 0.6, 1.0):
            self.kill_the_sender(moment)

    def kill_the_sender(self, moment: float) -> None:
        cluster = self.cluster(seed=2, size=5)
        victim = self.down(cluster)
        self.publish(cluster, 12, "away")
        victim.start(5)
        cluster.run(moment)
        cluster.leader.kill()
        cluster.until(lambda: cluster.leader is not None)
        self.publish(cluster, 2, "meanwhile")
        cluster.settle()
        self.assertEqual(len(cluster.digests()), 1)

    def test_the_receiver_dies_on_the_way(self) -> None:
        """At one moment after the other: it starts from what its disk has, and goes on."""
        cluster = self.cluster(seed=3)
        taken = 0
        for moment in range(12):
            victim = self.down(cluster)
            self.publish(cluster, 12, f"away{moment}-")
            cluster.run(1.0)  # the others trim their logs
            victim.start()
            cluster.run(0.04 * moment)
            victim.kill()
            victim.start()
            cluster.settle()
            self.assertEqual(len(cluster.digests()), 1)
            taken += victim.installs
        self.assertGreater(taken, 6)

    def test_requests_go_on_while_tables_are_taken_over(self) -> None:
        cluster = self.cluster(seed=4, loss=0.05)
        victim = self.down(cluster)
        self.publish(cluster, 15, "away")
        victim.start()
        for number in range(15):
            self.publish(cluster, 1, f"during{number}-")
        cluster.settle()
        self.assertEqual(len(cluster.digests()), 1)
        page = cluster.through(victim, "history", canal="geral", limite=500)
        self.assertEqual([post["seq"] for post in page["messages"]], list(range(1, 31)))

    def test_all_start_again_with_short_logs(self) -> None:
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
    def test_a_leader_dies_after_texts_were_deleted(self) -> None:
        """The next one's log has what the last server lacks.  Otherwise there would be no majority until that has copied all tables."""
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

    def test_it_leaves_the_log_although_the_servers_restart(self) -> None:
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

    def test_it_leaves_the_log_while_more_texts_are_deleted(self) -> None:
        cluster = self.cluster()
        self.delete_one(cluster, "a mistake")
        for _ in range(10):
            cluster.run(3.0)
            self.delete_one(cluster, "another one")
        self.assertEqual(self.logs_with(cluster, "a mistake"), 0)

    def test_a_reaction_deletes_nothing(self) -> None:
        """So the log keeps its entries for servers that are away."""
        cluster = self.cluster()
        self.publish(cluster, 1, "stays")
        self.assertEqual(cluster.ask("react", user="ana", canal="geral", seq=1, emoji="👍")["seq"], 1)
        cluster.run(31.0)
        self.assertEqual(self.logs_with(cluster, "stays"), 3)
