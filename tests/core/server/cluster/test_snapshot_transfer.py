"""Tests of servers that need a snapshot because the log no longer has their next entry."""

import gc
import weakref

from bulletin.core.etcd import keys
from bulletin.core.limits import MIB
from bulletin.core.server import replica
from bulletin.core.server.cluster import snapshot_transfer
from bulletin.core.server.cluster.membership_messages import Answer, ListServers
from tests.core.server.case import BoardTestCase, CatchUpCase
from tests.equipment.simulation import store
from tests.support.memory_cluster import MemoryCluster, MemoryServer
from tests.support.memory_etcd_cluster import EtcdCluster


class SnapshotRecoveryTests(BoardTestCase):
    retained = 8

    def setUp(self) -> None:
        self.patch(MemoryCluster, "retain_seconds", 0.6)
        self.patch(replica, "TRIM_SECONDS", 0.5)

    def publish(self, cluster: MemoryCluster, count: int, tag: str) -> None:
        super().publish(cluster, count, tag)
        for number in range(count):
            cluster.ask("message", src="ana", dst="ana", message=f"{tag} {number}", id=f"m{tag}{number}")

    def kill_follower(self, cluster: MemoryCluster) -> MemoryServer:
        """Kill a follower and return it."""
        victim = next(server for server in cluster.servers if not server.is_leader)
        victim.kill()
        return victim

    def restart_with_snapshot(self, cluster: MemoryCluster, victim: MemoryServer) -> None:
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

    def test_old_state_machine_is_garbage_before_the_snapshot_is_loaded(self) -> None:
        self.patch(keys, "LATE_AFTER_ENTRIES", 8)
        gc.freeze()  # Collecting other tests' objects would only cost time.
        self.addCleanup(gc.unfreeze)
        for make_cluster in MemoryCluster, EtcdCluster:
            cluster = make_cluster(1, retained=self.retained)
            cluster.form()
            victim = self.kill_follower(cluster)
            for number in range(30):
                cluster.ask("login", user=f"user{number}")
            cluster.run(15.0)
            victim.start()
            old, installations = weakref.ref(victim.replica.board.settings), []
            self.patch(victim.store, "install_snapshot", installations.append)
            cluster.until(installations.__len__)
            cluster.run(1.0)
            gc.collect()
            self.assertIsNone(old(), make_cluster)

    def test_snapshot_transfer_completes_while_posts_are_being_deleted(self) -> None:
        """Deleted texts are trimmed from the log early, but not the entries that follow a snapshot in transfer."""
        self.patch(store, "CHUNK_BYTES", 200)
        cluster = self.cluster()
        victim = self.kill_follower(cluster)
        self.publish(cluster, 60, "away")
        cluster.run(1.0)
        victim.start()
        for seq in range(1, 41):
            cluster.ask("publish", user="ana", canal="geral", message="x", segredo="s", id=f"x{seq}")
            cluster.ask("delete", user="ana", canal="geral", seq=60 + seq, segredo="s")
            cluster.run(0.2)
        self.assertIsNone(victim.core.not_ready_reason())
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


class TransferTests(CatchUpCase):
    def setUp(self):
        self.patch(MemoryCluster, "retain_seconds", 5.0)
        self.board = self.cluster()
        self.receiver = self.kill_follower(self.board)
        self.post_and_delete(self.board)
        self.board.run(40.0)

    def test_slow_receiver_needs_only_one_snapshot_and_reports_its_progress(self):
        self.patch(store, "CHUNK_BYTES", 1000)
        board, receiver, reasons = self.board, self.receiver, []
        receiver.start()
        begun = board.time
        while not receiver.installs:
            self.assertLess(board.time, begun + 600)
            receiver.hang_disk()
            self.post_and_delete(board)
            board.run(2.0)
            receiver.free_disk()
            board.run(0.005)
            reasons.append(receiver.core.not_ready_reason() or "")
        self.assertGreater(board.time, begun + 90)
        board.settle()
        self.assertEqual(receiver.installs, 1)
        self.assertEqual(receiver.core.counters.events["snapshots_abandoned"], 0)
        self.assertTrue(any(reason.startswith(snapshot_transfer.RECEIVING) for reason in reasons))

    def test_snapshot_receiver_without_disk_space_reports_it_and_does_not_block_compaction(self):
        board, receiver = self.board, self.receiver
        receiver.start()
        receiver.core.update_disk_space(16 * MIB, 0)
        board.run(2.0)
        self.post_and_delete(board, "a second mistake")
        board.run(45.0)
        self.assertStartsWith(receiver.core.not_ready_reason(), snapshot_transfer.NO_ROOM)
        self.assertNotIn(b"a second mistake", self.log_of(board.leader))
        receiver.core.update_disk_space(2**40, 0)
        board.settle()
        self.assertEqual(len(board.digests()), 1)

    def assertStartsWith(self, text, start):
        self.assertEqual(text[: len(start)], start)

    def test_snapshot_sender_without_disk_space_reports_it_and_does_not_block_compaction(self):
        leader = self.board.leader
        patch = self.patch(
            leader.store, "read_snapshot_chunk", lambda _offset, done, _index: self.board.after(0, done, None)
        )
        before = len(leader.events)
        self.receiver.start()
        self.board.run(1.0)
        self.post_and_delete(self.board, "a second mistake")
        self.board.run(45.0)
        self.assertNotIn(b"a second mistake", self.log_of(leader))
        self.assertEqual(sum("snapshot" in event for event in leader.events[before:]), 1)
        patch.restore()
        self.board.settle()

    def test_leader_stays_in_office_while_its_only_follower_receives_a_snapshot(self):
        self.patch(store, "CHUNK_BYTES", 50)
        board, leader = self.board, self.board.leader
        term = leader.replica.log.term
        self.kill_follower(board)
        self.receiver.start()
        begun = board.time
        board.until(lambda: self.receiver.installs, 60.0)
        self.assertGreater(board.time, begun + 3.0)
        self.assertEqual((board.leader, leader.replica.log.term), (leader, term))
