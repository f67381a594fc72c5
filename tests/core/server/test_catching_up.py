"""Tests of the entries that the log retains for absent servers, and of snapshot transfers that are slow or lack disk space."""

from bulletin.core.limits import MIB, RETAIN_SECONDS
from bulletin.core.server import replica, snapshot_transfer
from bulletin.simulation import store
from tests.core.server.case import BoardTestCase
from tests.support.memory_cluster import Cluster


class CatchUpCase(BoardTestCase):
    def kill_follower(self, cluster):
        follower = next(server for server in cluster.alive if not server.leads)
        follower.kill()
        return follower

    def post_and_delete(self, cluster, text="a mistake"):
        seq = cluster.ask("publish", user="ana", canal="geral", message=text, segredo="s")["seq"]
        self.assertEqual(cluster.ask("delete", user="ana", canal="geral", seq=seq, segredo="s")["seq"], seq)

    def log_of(self, server):
        files = server.disk.files
        return b"".join(files.content(number) for number in files.numbers())


class RetentionTests(CatchUpCase):
    def test_ten_minute_absence_needs_no_snapshot_despite_a_deletion_and_a_new_leader(self):
        cluster = self.cluster()
        absent = self.kill_follower(cluster)
        self.post_and_delete(cluster)
        cluster.run(300.0)
        leader = cluster.leader
        leader.input(leader.core.measured, 10 * MIB, 0)  # A full disk makes it transfer leadership.
        cluster.until(lambda: cluster.leader not in {None, leader})
        leader.input(leader.core.measured, 2**40, 0)
        cluster.run(300.0)
        absent.start()
        cluster.settle()
        self.assertEqual(absent.installs, 0)
        cluster.run(45.0)
        self.assertFalse([server.name for server in cluster.servers if b"a mistake" in self.log_of(server)])

    def test_deleted_text_leaves_the_log_even_if_a_server_stays_away(self):
        cluster = self.cluster()
        self.kill_follower(cluster)
        self.post_and_delete(cluster)
        cluster.run(RETAIN_SECONDS + 45.0)
        self.assertFalse([server.name for server in cluster.alive if b"a mistake" in self.log_of(server)])

    def test_removed_learner_rejoins_without_a_snapshot(self):
        cluster = self.cluster()
        absent = cluster.add()
        cluster.settle()
        cluster.run(1.0)
        absent.kill()
        self.post_and_delete(cluster)
        cluster.run(120.0)
        self.assertIsNone(cluster.leader.replica.roster.find(absent.disk.member))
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

    def test_deletions_during_an_absence_do_not_multiply_the_log_files(self):
        cluster = self.cluster()
        for server in cluster.servers:
            server.disk.files.file_bytes = MIB
        self.kill_follower(cluster)
        for _ in range(10):
            self.post_and_delete(cluster)
            cluster.run(11.0)
        self.assertLessEqual(len(cluster.leader.disk.files.numbers()), 4)


class TransferTests(CatchUpCase):
    def setUp(self):
        self.patch(Cluster, "retain_seconds", 5.0)
        self.board = self.cluster()
        self.receiver = self.kill_follower(self.board)
        self.post_and_delete(self.board)
        self.board.run(40.0)

    def test_slow_receiver_needs_only_one_snapshot_and_reports_its_progress(self):
        self.patch(store, "PIECE_BYTES", 1000)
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
            reasons.append(receiver.core.unready() or "")
        self.assertGreater(board.time, begun + 90)
        board.settle()
        self.assertEqual(receiver.installs, 1)
        self.assertEqual(receiver.core.counters.events["snapshots_abandoned"], 0)
        self.assertTrue(any(reason.startswith(snapshot_transfer.RECEIVING) for reason in reasons))

    def test_snapshot_receiver_without_disk_space_reports_it_and_does_not_block_compaction(self):
        board, receiver = self.board, self.receiver
        receiver.start()
        receiver.core.measured(16 * MIB, 0)
        board.run(2.0)
        self.post_and_delete(board, "a second mistake")
        board.run(45.0)
        self.assertStartsWith(receiver.core.unready(), snapshot_transfer.NO_ROOM)
        self.assertNotIn(b"a second mistake", self.log_of(board.leader))
        receiver.core.measured(2**40, 0)
        board.settle()
        self.assertEqual(len(board.digests()), 1)

    def assertStartsWith(self, text, start):
        self.assertEqual(text[: len(start)], start)

    def test_snapshot_sender_without_disk_space_reports_it_and_does_not_block_compaction(self):
        leader = self.board.leader
        patch = self.patch(
            leader.store, "copy", lambda _offset, done, _index: self.board.after(0, done, None)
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
        self.patch(store, "PIECE_BYTES", 50)
        board, leader = self.board, self.board.leader
        term = leader.replica.log.term
        self.kill_follower(board)
        self.receiver.start()
        begun = board.time
        board.until(lambda: self.receiver.installs, 60.0)
        self.assertGreater(board.time, begun + 3.0)
        self.assertEqual((board.leader, leader.replica.log.term), (leader, term))
