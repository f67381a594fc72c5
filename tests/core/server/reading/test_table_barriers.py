"""Tests of the read barrier that a backup asks for."""

from tests.core.server.case import BoardTestCase


class TableBarrierTests(BoardTestCase):
    def pass_barrier(self, board, server):
        """Return whether the barrier was passed, and how far the server's tables were at that moment."""
        answers = []
        server.input(
            server.core.await_tables, lambda passed: answers.append((passed, server.replica.written))
        )
        board.until(lambda: answers)
        return answers[0]

    def test_tables_of_any_server_have_every_acknowledged_post(self):
        board = self.cluster()
        for server in board.servers:
            self.publish(board, 2, server.name)
            committed = board.leader.replica.applied
            self.assertEqual(self.pass_barrier(board, server), (True, committed))

    def test_server_that_is_cut_off_passes_no_barrier_even_if_it_believes_that_it_leads(self):
        for number in range(3):
            board = self.cluster()
            server = board.servers[number]
            board.cut |= {frozenset((server.name, other.name)) for other in board.servers}
            self.assertFalse(self.pass_barrier(board, server)[0])
