"""Tests of a board whose first server returns from a copy that was made when it was the only voter."""

from bulletin.core.raft.divergence import FORKED_SNAPSHOT
from bulletin.core.server.cluster.membership_messages import ChangeVoter
from bulletin.core.server.status import FORKED_HISTORY
from tests.core.server.case import CatchUpCase
from tests.support.memory_cluster import MemoryCluster


class ForkedHistoryTests(CatchUpCase):
    def fork(self, *, trimmed):
        """Give the copy other posts and a higher term, and leave it cut off."""
        self.patch(MemoryCluster, "retain_seconds", 5.0)
        board = self.board = self.cluster(size=1)
        first = self.first = board.leader
        self.healthy = [board.add(), board.add()]
        board.settle()
        copy = first.disk.copy()
        for server in self.healthy:
            while not server.replica.membership.is_voter(server.disk.member):
                first.core.administer(ChangeVoter(server.disk.member, True), lambda _: None)
                board.run(0.5)
        self.publish(board, 1, "precious")
        board.run(11.0)
        for server in board.servers:
            server.kill()
        self.newest, first.disk = first.disk, copy
        for number in range(4):
            first.kill()
            board.start(first)
            board.settle()
            board.run(2.0)
            self.publish(board, 2, f"stale{number}")
        if trimmed:
            self.post_and_delete(board)
            board.run(35.0)
        board.cut = {frozenset((first.name, server.name)) for server in self.healthy}
        board.start(*self.healthy)
        board.run(3.0)

    def assert_fork_is_reported(self):
        self.board.cut.clear()
        self.board.run(15.0)
        for server in self.healthy:
            self.assertIn(f"{FORKED_HISTORY} ({self.first.name})", server.events)
            self.assertEqual(server.core.not_ready_reason(), f"{FORKED_HISTORY} ({self.first.name})")

    def assert_board_recovers_without_the_copy(self):
        board = self.board
        self.first.kill()
        board.settle()
        board.run(2.0)
        self.publish(board, 1, "after")
        posts = board.ask("history", canal="geral")["messages"]
        self.assertEqual([post["message"] for post in posts], ["precious 0", "after 0"])
        self.first.disk = self.newest
        board.start(self.first)
        board.settle()
        self.assertEqual(len(board.digests()), 1)

    def test_forked_log_is_refused(self):
        self.fork(trimmed=False)
        self.assert_fork_is_reported()
        self.assert_board_recovers_without_the_copy()

    def test_snapshot_that_the_store_finds_forked_is_refused(self):
        self.fork(trimmed=True)
        for server in self.healthy:
            self.patch(server.store, "accept_snapshot_chunk", lambda _, done: done(FORKED_SNAPSHOT))
        self.assert_fork_is_reported()
        self.assert_board_recovers_without_the_copy()

    def test_servers_elect_a_leader_if_the_copy_stops_before_its_snapshot_arrives(self):
        self.fork(trimmed=True)
        self.patch(self.first.store, "read_snapshot_chunk", lambda *_: None)
        self.board.cut.clear()
        self.board.until(lambda: all(server.replica.log.snapshot_source for server in self.healthy))
        self.assert_board_recovers_without_the_copy()
