"""A bot is in no private channel that its owner can neither read nor join."""

from bulletin.core.board.settings import ROLE
from tests.core.server.auth.bot_case import BotCase, key
from tests.core.server.case import AccountsTestCase
from tests.support.memory_cluster import MemoryCluster
from tests.support.old_boards import form_old_board


class BotMembershipTests(BotCase):
    def add(self, channel, user, role="membro"):
        self.change(self.ana, "papel", role, channel=channel, which=user)

    def reads(self, channel, who=None):
        return "messages" in self.ask("history", **(who or self.robo), channel=channel)

    def test_demotion_removes_the_bot_except_where_its_owner_is_a_member(self):
        self.change(self.ana, "administrador", True, which="bia")
        self.private_channel("ambos", "bia", "robo")
        self.private_channel("diretoria")
        self.add("diretoria", "robo", "dono")
        closed = [
            "diretoria",
            *self.done("create_space", **self.ana, space="7A", members=["robo"])["channels"],
        ]
        self.assertTrue(all(map(self.reads, closed)))
        self.change(self.ana, "administrador", None, which="bia")
        self.assertEqual(list(filter(self.reads, ["ambos", *closed])), ["ambos"])

    def test_every_way_of_adding_an_outsiders_bot_is_refused(self):
        self.done("create_space", **self.ana, space="7A")
        for answer in (
            self.ask("set", **self.ana, setting="papel", value="membro", channel="7A", which="robo"),
            self.ask("set_roles", **self.ana, space="7A", members=["robo"]),
            self.ask("create_space", **self.ana, space="7B", members=["robo"]),
        ):
            self.assertEqual(answer.get("motivo"), "dono_do_robo", answer)
        self.done("set_roles", **self.ana, space="7A", members=["robo", "bia"])
        self.assertTrue(self.reads("7A"))

    def test_bot_leaves_a_channel_that_becomes_private_without_its_owner(self):
        self.add("geral", "robo", "moderador")
        self.change(self.ana, "privado", True, channel="geral")
        self.assertFalse(self.reads("geral"))

    def test_private_channel_that_a_bot_creates_includes_its_owner(self):
        self.done("channel", **self.robo, channel="alertas", private=True)
        self.done("create_space", **self.robo, space="7A")
        for channel in ("alertas", "7A"):
            self.assertTrue(self.reads(channel) and self.reads(channel, self.bia))


class UpgradeTests(AccountsTestCase):
    def test_rule_reaches_existing_bots_when_the_level_rises(self):
        ana, robo = {"token": self.token("ana")}, {"token": key("robo")}
        self.done("add_bot", token=self.token("bia", shared=True), name="robo", key=key("robo"))
        self.done("channel", **robo, channel="alertas", private=True)
        self.done("channel", **ana, channel="diretoria", private=True)
        self.ask("set", **ana, setting="papel", value="membro", channel="diretoria", which="robo")
        old = MemoryCluster(99, size=1)
        form_old_board(old, 19, self.cluster)
        self.assertIn("robo", old.servers[0].replica.board.settings.get_all(ROLE, "diretoria"))
        self.cluster = old
        old.form()
        self.refused("sem_permissao", "history", **robo, channel="diretoria")
        self.done("history", **robo, channel="alertas")
