"""Tests of what the log keeps for absent servers, and of how soon it drops deleted texts."""

from bulletin.core.limits import LOG_RETENTION_SECONDS, MIB
from bulletin.core.server import replica
from tests.core.server.case import BoardTestCase, CatchUpCase
from tests.support.memory_cluster import MemoryCluster


class RetentionTests(CatchUpCase):
    def test_server_away_for_ten_minutes_needs_no_snapshot_despite_a_deletion_and_a_leader_change(self):
        cluster = self.cluster()
        absent = self.kill_follower(cluster)
        self.post_and_delete(cluster)
        cluster.run(300.0)
        leader = cluster.leader
        leader.input(leader.core.update_disk_space, 10 * MIB, 0)  # A full disk makes it transfer leadership.
        cluster.until(lambda: cluster.leader not in {None, leader})
        leader.input(leader.core.update_disk_space, 2**40, 0)
        cluster.run(300.0)
        absent.start()
        cluster.settle()
        self.assertEqual(absent.installs, 0)
        cluster.run(45.0)
        self.assertFalse([server.name for server in cluster.servers if b"a mistake" in self.log_of(server)])

    def test_deleted_text_is_purged_from_the_log_even_if_a_server_stays_down(self):
        cluster = self.cluster()
        self.kill_follower(cluster)
        self.post_and_delete(cluster)
        cluster.run(LOG_RETENTION_SECONDS + 45.0)
        self.assertFalse([server.name for server in cluster.alive if b"a mistake" in self.log_of(server)])

    def test_recent_entries_are_kept_although_every_server_has_them(self):
        cluster = self.cluster()
        self.publish(cluster, 100, "recent")
        first = cluster.leader.replica.log.status().first
        cluster.run(45.0)
        self.assertEqual(cluster.leader.replica.log.status().first, first)

    def test_idle_leader_keeps_syncing_so_that_it_notices_a_hung_disk(self):
        cluster = self.cluster()
        cluster.run(25.0)
        disk, syncs = cluster.leader.disk, []
        sync = disk.sync
        self.patch(disk, "sync", lambda: syncs.append(sync()))
        cluster.run(25.0)
        self.assertGreaterEqual(len(syncs), 2)

    def test_removed_learner_rejoins_without_a_snapshot(self):
        cluster = self.cluster()
        absent = cluster.add()
        cluster.settle()
        cluster.run(1.0)
        absent.kill()
        self.post_and_delete(cluster)
        cluster.run(120.0)
        self.assertIsNone(cluster.leader.replica.membership.find(absent.disk.member))
        absent.start()
        cluster.settle()
        self.assertEqual(absent.installs, 0)

    def test_log_stays_within_its_size_budget_while_a_server_is_away(self):
        self.patch(replica, "LOG_BUDGET_BYTES", 5000)
        cluster = self.cluster()
        absent = self.kill_follower(cluster)
        self.publish(cluster, 100, "away")
        cluster.run(25.0)
        for server in cluster.alive:
            self.assertLess(len(self.log_of(server)), 5000 + 2 * server.disk.files.file_bytes)
        absent.start()
        cluster.settle()
        self.assertEqual(absent.installs, 1)

    def test_number_of_log_files_stays_bounded_when_posts_are_deleted_while_a_server_is_down(self):
        cluster = self.cluster()
        for server in cluster.servers:
            server.disk.files.file_bytes = MIB
        self.kill_follower(cluster)
        for _ in range(10):
            self.post_and_delete(cluster)
            cluster.run(11.0)
        self.assertLessEqual(len(cluster.leader.disk.files.numbers()), 4)


class SlightlyBehindTests(BoardTestCase):
    def test_new_leader_need_not_send_a_snapshot_after_deleted_posts_caused_log_compaction(self) -> None:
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
    def delete_one(self, cluster: MemoryCluster, text: str) -> None:
        seq = cluster.ask("publish", user="ana", canal="geral", message=text, segredo="s")["seq"]
        self.assertEqual(cluster.ask("delete", user="ana", canal="geral", seq=seq, segredo="s")["seq"], seq)

    def logs_with(self, cluster: MemoryCluster, text: str) -> int:
        disks = [server.disk.files for server in cluster.servers]
        return sum(any(text.encode() in disk.content(file) for file in disk.numbers()) for disk in disks)

    def test_deleted_text_is_purged_from_the_log_despite_restarts(self) -> None:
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

    def test_further_deletions_do_not_keep_postponing_the_removal_of_a_deleted_text_from_the_log(
        self,
    ) -> None:
        cluster = self.cluster()
        self.delete_one(cluster, "a mistake")
        for _ in range(10):
            cluster.run(3.0)
            self.delete_one(cluster, "another one")
        self.assertEqual(self.logs_with(cluster, "a mistake"), 0)

    def test_reacting_to_a_post_does_not_trigger_early_log_compaction(self) -> None:
        cluster = self.cluster()
        self.publish(cluster, 1, "stays")
        self.assertEqual(cluster.ask("react", user="ana", canal="geral", seq=1, emoji="👍")["seq"], 1)
        cluster.run(31.0)
        self.assertEqual(self.logs_with(cluster, "stays"), 3)
