"""Who may revoke a webhook in a channel without an owner."""

from bulletin.core.board.commands import token_id
from tests.core.server.set_up_case import SetUpBoardTestCase

ALERTS = {"channel": "alerts"}


class ProtectedWebhookTests(SetUpBoardTestCase):
    """On an invite-only board, ``bia`` and her bot each have a webhook in a channel without an owner."""

    def setUp(self):
        super().setUp()
        self.dora = {"user": "dora", "token": self.token("dora")}
        self.bot = {"user": "deployer", "token": "bib_" + "b" * 32}
        self.done("add_bot", **self.bia, name="deployer", key=self.bot["token"])
        self.done("channel", **self.bia, **ALERTS)
        self.change(self.bia, "papel", None, which="bia", **ALERTS)
        self.change(self.ana, "politica", "convite")
        self.create(self.bia, "production")
        self.create(self.bot, "builds")

    def key(self, name):
        return "bib_" + name.ljust(32, "x")

    def create(self, who, name):
        self.done("create_webhook", **who, **ALERTS, name=name, key=self.key(name))

    def revocable_by(self, who):
        """Try to revoke every webhook, and return the names of those that the list offered, and that went."""
        listed = self.done("webhooks", **who, **ALERTS)
        offered = {
            each["name"] for each in listed["webhooks"] if each["id"] not in listed.get("protected", ())
        }
        for each in listed["webhooks"]:
            reply = self.ask("revoke_webhook", **who, **ALERTS, webhook=each["id"])
            self.assertEqual(reply.get("motivo"), None if each["name"] in offered else "gancho_alheio")
            post = self.ask("hook", user=each["name"], token=self.key(each["name"]), **ALERTS, message="down")
            self.assertEqual("erro" in post, each["name"] in offered)
        return offered

    def test_another_member_creates_and_lists_but_revokes_only_her_own(self):
        self.create(self.dora, "lunch")
        self.assertEqual(self.revocable_by(self.dora), {"lunch"})
        self.assertEqual(len(self.done("webhooks", **self.dora, **ALERTS)["webhooks"]), 2)

    def test_a_moderator_is_only_another_member(self):
        self.change(self.ana, "papel", "moderador", which="dora", **ALERTS)
        self.assertEqual(self.revocable_by(self.dora), set())

    def test_the_creator_revokes_hers_and_her_bots(self):
        self.assertEqual(self.revocable_by(self.bia), {"production", "builds"})

    def test_a_bot_revokes_only_its_own(self):
        self.assertEqual(self.revocable_by(self.bot), {"builds"})

    def test_an_administrator_revokes_any(self):
        self.assertEqual(self.revocable_by(self.ana), {"production", "builds"})

    def test_an_owner_revokes_any(self):
        self.change(self.ana, "papel", "dono", which="dora", **ALERTS)
        self.assertEqual(self.revocable_by(self.dora), {"production", "builds"})

    def test_every_member_revokes_any_unless_the_board_is_invite_only(self):
        self.change(self.ana, "politica", "contas")
        self.assertEqual(self.revocable_by(self.dora), {"production", "builds"})

    def test_every_member_revokes_any_at_level_26(self):
        self.patch(self.cluster.leader.replica.board, "level", 26)
        self.assertEqual(self.revocable_by(self.dora), {"production", "builds"})

    def test_knowing_its_url_does_not_let_a_member_take_it_over(self):
        key = self.key("production")
        self.assertIn("erro", self.ask("create_webhook", **self.dora, **ALERTS, name="mine", key=key))
        self.refused("sem_permissao", "revoke_webhook", **self.dora, **ALERTS, webhook=token_id(key))
