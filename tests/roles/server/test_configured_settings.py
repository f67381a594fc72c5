"""Tests ``--closed-until-setup`` and ``--address`` on three servers in memory."""

from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.board.access.links import LinkKind
from bulletin.core.board.settings import GUESSED_PAGE_URL, INVITE_ONLY, OPEN, PAGE_URL, POLICY
from bulletin.core.operations import request_codec
from bulletin.core.operations.people import CreateLink
from bulletin.core.operations.settings import SetSetting
from bulletin.roles.server.configured_settings import ConfiguredSettings
from tests.support.memory_cluster import TICK, MemoryCluster

ADDRESS = "https://board.example.org"
KEY = "k" * 32


class ClosedBoard(MemoryCluster):
    requires_policy = True

    def run_roles(self, seconds, address=ADDRESS):
        """Run the servers together with what their newly started roles add to the core."""
        roles = {server: ConfiguredSettings(address) for server in self.servers}
        for _ in range(int(seconds / TICK)):
            for server, settings in roles.items():
                settings.tick(server.core)
            self.run(TICK)


class ExposedBoardTests(SynchronousTestCase):
    """A board was used on loopback, and is restarted so that other machines can reach it."""

    def setUp(self):
        self.board = ClosedBoard(seed=1)
        self.board.requires_policy = False
        self.board.form()
        self.board.ask("channel", user="ana", channel="geral")

    def expose(self):
        for server in self.board.servers:
            server.kill()
        self.board.requires_policy = True
        self.board.start()
        self.board.run_roles(15)
        self.assertEqual([server.core.not_ready_reason() for server in self.board.servers], [None] * 3)

    def test_board_without_a_policy_closes(self):
        self.expose()
        self.assertEqual(self.board.ask("channels")["erro"], "nao_autorizado")

    def test_board_whose_operator_chose_the_open_policy_stays_open(self):
        replies = []
        body = request_codec.write(
            SetSetting(user="", what=POLICY, value=OPEN), clock=0, timestamp=1.0, id="policy"
        )
        self.board.leader.core.admin_request(body, replies.append)
        self.board.until(lambda: replies)
        self.expose()
        self.assertEqual(self.board.ask("channels")["channels"], ["geral"])


class PageUrlTests(SynchronousTestCase):
    def test_board_closes_once_somebody_chooses_a_url_that_other_machines_can_open(self):
        board = ClosedBoard(seed=1)
        board.requires_policy = False
        board.form()
        for setting, url, policy in (
            (GUESSED_PAGE_URL, "http://10.0.0.1:5559", OPEN),
            (PAGE_URL, "http://127.0.0.1:8080", OPEN),
            (PAGE_URL, "https://board.localhost/a", OPEN),
            (PAGE_URL, ADDRESS, INVITE_ONLY),
            (POLICY, OPEN, OPEN),
        ):
            body = request_codec.write(
                SetSetting(user="", what=setting, value=url), clock=0, timestamp=1.0, id=url
            )
            board.leader.core.admin_request(body, lambda _: None)
            board.run_roles(2, address=None)
            self.assertEqual(board.leader.replica.board.settings.policy, policy, url)


class ClosedUntilSetupTests(SynchronousTestCase):
    def setUp(self):
        self.board = ClosedBoard(seed=1)
        self.board.start()

    def test_requests_that_arrive_before_the_policy_is_stored_are_refused_too(self):
        board = self.board
        board.until(lambda: any(server.is_leader for server in board.servers))
        board.run(5)
        early = [
            board.send("login", user="eve", password="a password"),
            board.send("channel", channel="spam"),
        ]
        board.run(0.5)
        self.assertIsNotNone(board.leader.core.not_ready_reason())
        board.run_roles(10)
        self.assertIsNone(board.leader.core.not_ready_reason())
        self.assertEqual([(call.answered_at is None, call.ok) for call in early], [(False, False)] * 2)
        self.assertEqual(board.ask("channels")["status"], "erro")
        self.assertEqual(board.ask("login", user="eve", password="a password", convite="")["status"], "erro")
        settings = board.leader.replica.board.settings
        self.assertEqual((settings.policy, settings.get(PAGE_URL)), (INVITE_ONLY, ADDRESS))

    def test_the_policy_that_the_founder_chooses_outlasts_a_restart(self):
        board, replies = self.board, []
        board.run_roles(10)
        body = request_codec.write(
            CreateLink(user="", kind=LinkKind.SETUP, key=KEY), clock=0, timestamp=1.0, id="link"
        )
        board.leader.core.admin_request(body, replies.append)
        board.until(lambda: replies)
        board.ask("setup", key=KEY, user="ana", password="a password", board_name="3A", policy=OPEN)
        for server in board.servers:
            server.kill()
        board.start()
        board.run_roles(10)
        self.assertEqual(board.leader.replica.board.settings.policy, OPEN)
        self.assertEqual(board.ask("channels")["channels"], ["geral"])
