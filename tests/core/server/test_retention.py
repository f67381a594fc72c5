"""Tests of the removal of old posts."""

from unittest.mock import Mock

import attrs

from bulletin.core.server import dates, retention
from bulletin.core.server.config import SCAN_INTERVAL_SECONDS
from tests.core.server.case import (
    AccountsTestCase,
)
from tests.support.board_size import on_three_servers


@on_three_servers
class RetentionTests(AccountsTestCase):
    def setUp(self):
        super().setUp()
        for number in range(12):
            self.done("publish", user="caio", channel="geral", message=str(number))

    def keep(self, setting, value):
        answer = self.administer("set", channel="geral", setting=setting, value=value)
        self.assertEqual(answer["status"], "sucesso")

    def test_count_limit_removes_the_oldest_posts(self):
        self.keep("guardar_posts", 5)
        self.cluster.until(lambda: len(self.texts(channel="geral")) == 5)
        self.assertEqual(self.texts(channel="geral", desde=0), ["7", "8", "9", "10", "11"])
        self.assertEqual(self.texts(channel="geral", antes=9), ["7"])
        self.refused(
            "mensagem_inexistente", "delete", user="ana", channel="geral", seq=3, token=self.token("ana")
        )
        self.done("publish", user="caio", channel="geral", message="12")
        self.cluster.until(lambda: self.texts(channel="geral")[0] == "8")
        self.cluster.settle()
        self.assertEqual(len(self.cluster.digests()), 1)

    def test_age_limit_removes_expired_posts(self):
        self.keep("guardar_dias", 1)
        self.cluster.run(6)
        self.assertEqual(len(self.texts(channel="geral")), 12)
        self.patch(retention, "DAY", 20.0)
        self.patch(dates, "CLOCK_STABLE_SECONDS", 10.0)
        self.cluster.run(20)
        self.done("publish", user="caio", channel="geral", message="12")
        self.cluster.until(lambda: self.texts(channel="geral") == ["12"])
        self.cluster.until(lambda: self.texts(channel="geral") == [], 60)
        self.assertEqual(self.done("history", channel="geral")["apagado_ate"], 13)
        self.assertEqual(self.done("unread", user="caio")["channels"], [])
        [expired] = self.done("unread", user="caio", uncounted=True)["channels"]
        self.assertEqual((expired["unread"], expired["apagado_ate"]), (0, 13))
        self.assertEqual(self.done("publish", user="caio", channel="geral", message="13")["seq"], 14)
        self.assertEqual(self.texts(channel="geral"), ["13"])
        self.cluster.settle()
        self.assertEqual(len(self.cluster.digests()), 1)

    def change_during_scan(self, setting, value):
        """Wait for a removal, make another post, and commit a change while the next scan is under way."""
        cluster, leader = self.cluster, self.cluster.leader
        cluster.until(lambda: leader.replica.board.settings.posts.purged_seq("geral"))
        self.done("publish", user="caio", channel="geral", message="12")
        start_scan = Mock(wraps=retention.internal_request)
        self.patch(retention, "internal_request", start_scan)
        cluster.peer_delay = 0.1
        cluster.until(lambda: start_scan.called)
        # The change enters the log while the scan waits to catch up, and so before the scan's removal.
        cluster.run(0.1)
        self.keep(setting, value)
        cluster.run(1)
        self.assertIs(cluster.leader, leader)

    def test_leader_survives_the_deletion_of_a_channel_during_a_scan(self):
        self.keep("guardar_posts", 1)
        self.change_during_scan("removido", value=True)
        self.refused("canal_inexistente", "history", channel="geral")

    def test_count_limit_that_is_raised_during_a_scan_keeps_its_posts(self):
        self.keep("guardar_posts", 1)
        self.change_during_scan("guardar_posts", 100)
        self.assertEqual(self.texts(channel="geral"), ["11", "12"])

    def test_age_limit_that_is_removed_during_a_scan_keeps_its_posts(self):
        self.patch(retention, "DAY", 1.0)
        self.patch(dates, "CLOCK_STABLE_SECONDS", 0.0)
        self.cluster.run(2)
        self.keep("guardar_dias", 1)
        self.change_during_scan("guardar_dias", None)
        self.assertEqual(self.texts(channel="geral"), ["12"])

    def test_new_leader_obeys_a_limit_that_its_predecessor_has_just_raised(self):
        cluster, leader = self.cluster, self.cluster.leader
        self.keep("guardar_posts", 11)
        cluster.until(lambda: leader.replica.board.settings.posts.purged_seq("geral"))
        cluster.peer_delay = 0.03  # so that a tick falls between the election and the first commit
        self.keep("guardar_posts", 1)
        cluster.run(0.5)
        committed, send = leader.replica.applied, cluster.to_peer

        def lose_the_commit_index(sender, *message):
            if sender is not leader or leader.replica.log.status().commit == committed:
                send(sender, *message)

        self.patch(cluster, "to_peer", lose_the_commit_index)
        self.keep("guardar_posts", 100)
        leader.kill()
        cluster.run(4)
        self.assertEqual(len(self.texts(channel="geral")), 11)

    def test_one_retention_scan_covers_all_channels(self):
        names = [f"canal {number}" for number in range(40)]
        for name in names:
            self.done("channel", channel=name)
            self.done("publish", user="caio", channel=name, message="um")
            self.done("publish", user="caio", channel=name, message="dois")
            self.administer("set", channel=name, setting="guardar_posts", value=1)
        self.cluster.run(2 * SCAN_INTERVAL_SECONDS)
        self.assertEqual([self.texts(channel=name) for name in names], [["dois"]] * len(names))

    def test_recent_posts_do_not_expire_when_the_leaders_clock_is_a_year_ahead(self):
        self.patch(
            self.cluster.leader.core,
            "_now",
            lambda: attrs.evolve(self.cluster.now, wall=self.cluster.now.wall + 365 * retention.DAY),
        )
        self.keep("guardar_dias", 1)
        self.cluster.run(20)
        self.assertEqual(len(self.texts(channel="geral")), 12)

    def test_temporary_clock_jump_of_a_month_removes_no_posts(self):
        """All processes run on one machine, so no other clock contradicts it."""
        self.patch(dates, "CLOCK_STABLE_SECONDS", 20.0)
        self.keep("guardar_dias", 1)
        self.cluster.run(15)
        self.cluster.ahead = 30 * retention.DAY
        self.cluster.run(12)
        self.done("publish", user="caio", channel="geral", message="12")
        last = self.done("history", channel="geral")["messages"][-1]
        self.assertLess(abs(last["recebido"] - self.cluster.now.wall), 2.0)
        self.cluster.ahead = 0.0
        self.cluster.run(20)
        self.assertEqual(len(self.texts(channel="geral")), 13)

    def test_administrator_cannot_set_the_retention_cutoff_directly(self):
        answer = self.administer("set", channel="geral", setting="apagado_ate", value=5)
        self.assertEqual(answer["erro"], "campo_invalido")
