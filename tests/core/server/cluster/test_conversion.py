"""A board below the served level answers nobody, and raises itself."""

import msgpack

from bulletin.core.levels import NEWEST_LEVEL, REPLAYABLE_LEVELS, SERVED_LEVEL
from bulletin.core.server.status import CONVERSION_NEEDS_QUORUM, CONVERTING
from tests.core.server.case import BoardTestCase
from tests.support.memory_cluster import MemoryCluster
from tests.support.memory_etcd_cluster import EtcdCluster
from tests.support.old_boards import converted, form_old_board

OLD = SERVED_LEVEL - 1


class OldBoardCase(BoardTestCase):
    make_cluster = MemoryCluster

    def setUp(self):
        self.source = source = self.cluster(size=1)
        source.ask("channel", channel="antigo")
        source.ask("publish", user="bia", channel="antigo", message="antes")
        self.stop_at(OLD)

    def stop_at(self, level):
        self.board = self.make_cluster(2)
        form_old_board(self.board, level, self.source)
        self.board.run(10)  # The reference forgets the old servers, and their leases in etcd expire.

    def assert_served_at(self, level):
        self.board.run(10)
        self.assertEqual(self.board.unready(), [])
        for server in self.board.alive:
            self.assertEqual(server.replica.board.level, level)
            self.assertEqual(server.disk.database.pragma("user_version"), level)
        self.assertEqual(len(self.board.digests()), 1)
        posts = self.board.ask("history", channel="antigo")["messages"]
        self.assertEqual([post["message"] for post in posts], ["antes"])

    def assert_answers_nobody(self):
        for server in self.board.alive:
            self.assertEqual(server.replica.board.level, OLD)
            replies = []
            for service, data in ("channels", {"leitura": "local"}), ("channel", {"channel": "novo"}):
                self.assertIn("erro", self.board.ask(service, **data))
                body = msgpack.packb({"service": service, "data": data})
                server.input(server.core.admin_request, body, replies.append)
            self.board.run(5)
            self.assertEqual(["erro" in msgpack.unpackb(reply)["data"] for reply in replies], [True, True])


class ConversionCases:
    def test_complete_board_of_any_old_level_gets_the_newest(self):
        for level in range(REPLAYABLE_LEVELS.start, SERVED_LEVEL):
            self.stop_at(level)
            self.board.start()
            self.assert_served_at(NEWEST_LEVEL)

    def test_quorum_suffices_without_the_reference_and_the_last_server_follows(self):
        *first, last = self.board.servers
        self.board.reference_up = False
        self.board.start(*first)
        self.assert_served_at(SERVED_LEVEL)
        self.board.reference_up = True
        self.board.start(last)
        self.assert_served_at(NEWEST_LEVEL)

    def test_hold_delays_only_the_newest_level(self):
        self.board.servers[0].settings = {"holds_upgrade": True}
        self.board.start()
        self.assert_served_at(SERVED_LEVEL)

    def test_running_old_server_leads_and_blocks_the_conversion_until_it_stops(self):
        *first, last = self.board.servers
        last.settings = {"newest_level": OLD}
        self.board.start(*first)
        self.board.run(1)
        self.board.start(last)
        self.board.run(20)
        self.assertIs(self.board.leader, last)
        self.assertEqual([server.core.not_ready_reason() for server in first], [CONVERTING] * 2)
        self.assert_answers_nobody()
        last.kill()
        self.assert_served_at(SERVED_LEVEL)


class RaftTests(ConversionCases, OldBoardCase):
    def test_server_without_a_quorum_says_so(self):
        alone, second, _ = self.board.servers
        self.board.start(alone)
        self.board.run(30)
        self.assert_answers_nobody()
        for text in alone.core.not_ready_reason(), alone.warnings[-1]:
            self.assertIn(CONVERSION_NEEDS_QUORUM, text)
            self.assertIn("s2, s3", text)
        self.board.start(second)
        self.assert_served_at(SERVED_LEVEL)


class EtcdTests(ConversionCases, OldBoardCase):
    make_cluster = EtcdCluster

    def test_server_without_etcd_says_so(self):
        self.board.silent = {0, 1, 2}
        self.board.start()
        self.board.run(30)
        self.assert_answers_nobody()
        for reason in self.board.unready():
            self.assertIn("quorum", reason)
        self.board.silent = set()
        self.assert_served_at(NEWEST_LEVEL)


class OldRuleTests(BoardTestCase):
    """What was done under an old level's rules stays as it was, and the new rules apply after the conversion."""

    def setUp(self):
        self.board = self.cluster(size=1)
        self.ana = self.ask("login", user="ana", password="segredo")["token"]

    def ask(self, service, **data):
        return self.board.ask(service, **data)

    def test_read_receipts_cover_only_the_posts_after_the_conversion(self):
        owner = {"channel": "avisos", "token": self.ana}
        self.ask("channel", **owner, private=True, announcements=True)
        self.ask("publish", **owner, message="antes")
        self.board = converted(self.board, 19)
        self.ask("publish", **owner, message="depois")
        self.assertEqual([self.ask("seen_by", **owner, seq=seq).get("seen") for seq in (1, 2)], [None, 0])

    def test_bots_are_demoted_with_their_owner_only_after_the_conversion(self):
        space = {"token": self.ana, "space": "7A"}

        def demote():
            self.ask("set_roles", **space, owners=["bia", "robo"])
            self.ask("set_roles", **space, owners=["robo"], members=["bia"])

        bia = self.ask("login", user="bia", password="segredo")["token"]
        self.ask("add_bot", token=bia, name="robo", key="bib_" + "b" * 32)
        self.ask("create_space", **space)
        demote()
        self.board = converted(self.board, 20)
        self.assertEqual(self.ask("space_members", **space)["owners"], ["ana", "robo"])
        demote()
        self.assertEqual(self.ask("space_members", **space)["owners"], ["ana"])

    def test_only_higher_keeps_a_role_only_after_the_conversion(self):
        place = {"channel": "grupo", "token": self.ana}

        def demote():
            self.ask("set", **place, setting="papel", which="bia", value="dono")
            self.ask("set", **place, setting="papel", which="bia", value="membro", only_higher=True)

        self.ask("login", user="bia", password="segredo")
        self.ask("channel", **place, private=True)
        demote()
        self.board = converted(self.board, 24)
        for role in "membro", "dono":
            self.assertEqual(self.ask("settings", **place)["settings"]["papel"]["bia"], role)
            demote()

    def test_join_links_pass_on_only_after_the_conversion(self):
        def hand_over(space):
            place = {"token": self.ana, "space": space}
            self.ask("create_space", **place, owners=["bia"])
            self.ask("create_link", **place, kind="join", key=space * 22)
            self.ask("set_roles", **place, remove=["ana"])

        self.ask("login", user="bia", password="segredo")
        hand_over("a")
        self.board = converted(self.board, 24)
        hand_over("b")
        self.assertEqual([self.ask("check_link", key=each * 22).get("which") for each in "ab"], [None, "b"])

    def test_questions_get_their_new_states_only_after_the_conversion(self):
        ana = {"channel": "duvidas", "token": self.ana}
        self.ask("channel", **ana, threads=True)
        for question in 1, 3:
            self.ask("publish", user="bia", channel="duvidas", message="Como?")
            self.ask("publish", **ana, message="Assim", reply=question)
            self.ask("accept", **ana, seq=question + 1)
        self.ask("resolve", **ana, seq=3, remove=True)
        self.board = converted(self.board, 21)
        for is_new in False, True:
            self.assertEqual("accepted_by" in self.ask("history", **ana)["messages"][0], is_new)
            self.assertEqual(bool(self.ask("unanswered", **ana)["messages"]), is_new)
            self.ask("accept", **ana, seq=2, remove=True)
            for answer in 2, 4:
                self.ask("accept", **ana, seq=answer)
            self.ask("resolve", **ana, seq=3, remove=True)
