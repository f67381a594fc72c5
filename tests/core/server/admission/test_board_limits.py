"""Tests that the board-wide limits can be changed, and that refusals name them."""

from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.board.capacity import group_usage
from bulletin.core.board.gates import Gate
from bulletin.core.server.admission.capacity import measure_limits
from tests.core.server.case import AWKWARD_USER, PHOTO, PLAN, AttachmentTestCase
from tests.generated.board import CheckedBoard
from tests.support.board_size import on_three_servers


class DefaultLimitTests(SynchronousTestCase):
    def test_the_limit_of_groups_rises_with_the_upgrade(self):
        board = CheckedBoard()
        board.register("ana")
        self.assertEqual(board.do("ana", "settings")["settings"]["limite_grupos"], 50_000)
        before = group_usage(board.state.streams, board.state.settings, Gate.MORE_GROUPS - 1)
        self.assertEqual(before.limit, 5000)


class BoardLimitTests(AttachmentTestCase):
    def change(self, setting, value, **fields):
        return self.administer("set", setting=setting, value=value, **fields).get("motivo")

    def assert_full(self, reason, service, **data):
        answer = self.ask(service, **data)
        self.assertEqual((answer.get("erro"), answer.get("motivo")), ("cheio", reason))

    def usage(self, name):
        return measure_limits(self.cluster.leader.replica.board, 9)[name]

    def test_archiving_makes_room_and_unarchiving_needs_it(self):
        self.change("limite_canais", 2)
        self.assert_full("canais_demais", "channel", channel="novo")
        self.change("arquivado", True, channel="geral")
        self.done("channel", channel="novo")
        self.assertEqual(self.change("arquivado", None, channel="geral"), "canais_demais")
        self.change("limite_canais", 3)
        self.change("arquivado", None, channel="geral")
        self.assertEqual(self.usage("channels"), (3, 3))
        self.change("arquivado", True, channel="novo")
        self.change("removido", True, channel="novo")
        self.assertEqual(self.usage("channels"), (2, 3))

    def test_largest_use_of_a_lifetime_share_is_measured_unless_the_share_was_lowered(self):
        for user, channel in ((AWKWARD_USER, "um"), (AWKWARD_USER, "dois"), ("ana", "tres")):
            self.done("channel", user=user, token=self.token(user), channel=channel)
        self.change("banido", True, which="ana")
        self.assertEqual(self.usage("account_channels"), (2, 1000))
        self.change("cota_canais", 2)
        self.assertRaises(KeyError, self.usage, "account_channels")

    def test_groups_have_a_limit_of_their_own(self):
        token, *_ = map(self.token, ("ana", "bia", "caio", "dora"))
        self.change("limite_canais", 2)
        self.change("limite_grupos", 1)
        self.done("group", token=token, members=["bia", "caio"])
        self.assert_full("grupos_demais", "group", token=token, members=["bia", "dora"])
        self.change("limite_grupos", 2)
        self.done("group", token=token, members=["bia", "dora"])
        self.assertEqual((self.usage("groups"), self.usage("channels")), ((2, 2), (2, 2)))

    def test_files(self):
        self.change("limite_arquivos", 1)
        self.upload(PHOTO)
        self.assert_full("arquivos_demais", "upload", **self.piece(PLAN, 1))
        self.change("limite_arquivos", None)
        self.upload(PLAN)

    def test_full_board_can_raise_its_limit_of_items(self):
        post = {"user": "ana", "channel": "geral", "seq": self.post()}
        self.change("limite_itens", 1)
        self.assert_full("ajustes_demais", "react", **post, emoji="👍")
        self.assert_full("ajustes_demais", "pin", **post)
        self.change("limite_itens", 100)
        self.done("react", **post, emoji="👍")

    @on_three_servers
    def test_retry_gets_the_original_reason_after_a_restart(self):
        self.change("limite_canais", 2)
        self.assert_full("canais_demais", "channel", channel="novo", id="first")
        self.change("limite_canais", 3)
        self.cluster.run(1)
        for server in self.cluster.servers:
            server.kill()
        self.cluster.form()
        self.assert_full("canais_demais", "channel", channel="novo", id="first")
        self.done("channel", channel="novo", id="second")
