"""When a board's level rises, and what it allows until then."""

import attrs

from bulletin.core.board.settings import RULES, TOPIC
from bulletin.core.errors import Reason
from bulletin.core.levels import NEWEST_LEVEL
from bulletin.core.operations.basics import ListUsers
from bulletin.core.server import replica
from bulletin.core.server.cluster.membership import LEARNER_REMOVAL_SECONDS
from bulletin.core.server.cluster.membership_messages import FinishUpgrade
from tests.core.server.case import BoardTestCase
from tests.support.memory_cluster import MemoryCluster

OLD, NEW = NEWEST_LEVEL - 1, NEWEST_LEVEL


class LevelTests(BoardTestCase):
    def setUp(self):
        self.board = MemoryCluster(3)
        for server in self.board.servers:
            server.settings = {"newest_level": OLD}
        self.board.form()
        self.board.ask("channel", channel="geral")

    def restart(self, *servers, **settings):
        for server in servers:
            server.kill()
            server.settings = settings
            server.start()
            self.board.settle()

    def add_old_server(self):
        server = self.board.add()
        server.kill()
        server.settings = {"newest_level": OLD}
        server.start()
        return server

    def finish(self):
        server = self.board.alive[0]
        server.input(server.core.administer, FinishUpgrade(), lambda _: None)

    def assert_level(self, level):
        self.board.run(5)
        for server in self.board.alive:
            self.assertEqual(server.replica.board.level, level)
            self.assertEqual(server.disk.database.pragma("user_version"), level)

    def test_level_rises_with_the_last_server_and_survives_a_power_loss(self):
        *first, last = self.board.servers
        self.restart(*first)
        self.finish()
        self.assert_level(OLD)
        self.restart(last)
        self.assert_level(NEW)
        self.restart(*self.board.servers, holds_upgrade=True)
        self.assert_level(NEW)

    def test_one_server_holds_the_upgrade_until_the_operator_finishes_it(self):
        first, *others = self.board.servers
        self.restart(first, holds_upgrade=True)
        self.finish()  # too early, and must not be remembered
        self.board.run(2)
        self.restart(*others)
        self.assert_level(OLD)
        self.finish()
        self.assert_level(NEW)

    def test_report_from_before_a_rollback_does_not_count(self):
        first, second, third = self.board.servers
        self.restart(first, second)
        self.board.run(2)
        first.kill()
        self.board.run(5)
        self.restart(third)
        first.settings = {"newest_level": OLD}
        for step in range(10):  # at every phase of the leader's heartbeats
            self.board.run(5 + step / 10)
            first.start()
            self.board.run(0.3)
            first.kill()
        self.assert_level(OLD)

    def test_retry_gets_the_reason_of_a_refusal_before_and_after_the_upgrade(self):
        self.board.ask("publish", user="ana", channel="geral", message="oi")
        vote = {"user": "ana", "channel": "geral", "seq": 1, "options": [1], "id": "v"}
        answers = [self.board.ask("vote", **vote) for _ in range(2)]
        self.restart(*self.board.servers)
        self.assert_level(NEW)
        answers.append(self.board.ask("vote", **vote))
        self.assertEqual([answer["motivo"] for answer in answers], [Reason.NOT_A_POLL.word] * 3)

    def test_stopped_member_blocks_the_finish(self):
        self.restart(*self.board.servers, holds_upgrade=True)
        self.board.run(2)
        self.board.servers[2].kill()
        self.board.run(5)
        self.finish()
        self.assert_level(OLD)

    def test_old_learner_blocks_even_after_it_has_left_until_the_operator_finishes(self):
        learner = self.add_old_server()
        self.restart(*self.board.servers[:3])
        self.assert_level(OLD)
        learner.kill()
        self.board.run(LEARNER_REMOVAL_SECONDS + 5)
        self.assert_level(OLD)
        self.finish()
        self.assert_level(NEW)

    def test_old_server_cannot_join_after_the_finish(self):
        self.restart(*self.board.servers)
        self.assert_level(NEW)
        self.add_old_server()
        self.board.run(5)
        self.assertEqual(len(self.board.leader.replica.membership.members), 3)

    def test_new_operations_and_settings_are_refused_until_the_finish(self):
        self.patch(ListUsers, "operation", attrs.evolve(ListUsers.operation, first_level=NEW))
        self.addCleanup(RULES.__setitem__, TOPIC, RULES[TOPIC])
        RULES[TOPIC] = attrs.evolve(RULES[TOPIC], first_level=NEW)

        def reasons():
            change = self.board.ask("set", user="ana", channel="geral", setting=TOPIC, value="a", id="same")
            return [(reply.get("erro"), reply.get("motivo")) for reply in (self.board.ask("users"), change)]

        self.assertEqual(reasons(), [("operacao_desconhecida", "atualizacao_pendente")] * 2)
        self.restart(*self.board.servers)
        self.assert_level(NEW)
        self.assertEqual(reasons(), [(None, None)] * 2)


class NewBoardTests(BoardTestCase):
    def test_new_board_starts_at_the_highest_level_that_all_servers_support(self):
        for settings, level in (({"holds_upgrade": True}, NEW), ({"newest_level": OLD}, OLD)):
            board = MemoryCluster(1)
            board.servers[1].settings = settings
            board.form()
            self.assertEqual({server.replica.board.level for server in board.servers}, {level})

    def test_follower_that_stores_another_topic_stops(self):
        self.patch(replica, "DIGEST_INTERVAL_ENTRIES", 8)
        board = self.cluster()
        board.settle()
        follower = next(server for server in board.servers if not server.is_leader)
        settings = follower.replica.board.settings
        store = settings.set
        settings.set = lambda setting, subject, which, _: store(setting, subject, which, "another")
        board.ask("set", user="ana", channel="geral", setting=TOPIC, value="a topic")
        self.publish(board, 10, "post")
        board.run(1)
        self.assertEqual([server for server in board.servers if server.fatal], [follower])
