"""Tests the line that tells a new board from an existing one."""

import time

from twisted.trial.unittest import SynchronousTestCase

from bulletin.roles.server.summary import summarize_board
from tests.core.server.case import AccountsTestCase
from tests.support.memory_cluster import MemoryCluster


class NewBoardTests(SynchronousTestCase):
    def test_new_board_points_to_the_data_directory(self):
        cluster = MemoryCluster(1, size=1)
        cluster.form()
        self.assertIn("--data", summarize_board(cluster.leader.replica.board))


class ExistingBoardTests(AccountsTestCase):
    def test_existing_board_shows_its_name_and_the_date_of_its_last_post(self):
        self.administer("set", setting="nome", value="Escola Nova")
        self.done("publish", user="caio", channel="geral", message="oi")
        today = time.strftime("%Y-%m-%d", time.localtime(self.cluster.now.wall))
        self.assertRegex(summarize_board(self.cluster.leader.replica.board), f"Escola Nova.*{today}")
