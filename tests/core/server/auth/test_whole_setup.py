"""A setup stores all its choices in one command, or none."""

from tests.core.server.case import AccountsTestCase
from tests.core.server.set_up_case import OTHER_KEY, SETUP, SETUP_KEY

SCHOOL = {
    "finalidade": "escola",
    "contato": "professores",
    "provas_dias": 185,
    "limite_ritmo": True,
    "robos_reservados": True,
    "fixar_e_chamar": True,
}
CHOICES = SETUP | SCHOOL | {"policy": "convite", "announcements": True, "revoke_webhooks": True}
HOOK = {"user": "spam", "token": "bib_" + "k" * 32, "channel": "geral", "message": "oi"}


class WholeSetupTests(AccountsTestCase):
    def setUp(self):
        super().setUp()
        self.done("create_webhook", user="caio", channel="geral", name="spam", key=HOOK["token"])
        self.legacy_hook = HOOK | {"user": "bia", "token": self.token("bia", device="webhook")}
        self.administer("set", setting="fios", channel="geral", value=True)
        self.administer("create_link", kind="setup", key=SETUP_KEY)

    def stored(self):
        settings = self.administer("settings")["settings"]
        return {name: settings[name] for name in SCHOOL}

    def working_hooks(self):
        return [hook["user"] for hook in (HOOK, self.legacy_hook) if "seq" in self.ask("hook", **hook)]

    def test_one_request_stores_everything(self):
        token = self.done("setup", **CHOICES)["token"]
        self.assertEqual((self.stored(), self.working_hooks()), (SCHOOL, []))
        self.assertEqual(self.done("webhooks", token=token)["webhooks"], [])
        channel = self.done("settings", token=token, channel="geral")["settings"]
        self.assertEqual((channel["anuncios"], channel["fios"]), (True, False))

    def test_a_refused_setup_stores_nothing_and_leaves_its_link(self):
        before = self.stored()
        self.refused("sem_permissao", "setup", **CHOICES | {"policy": "aberto"})
        self.refused("senha_errada", "setup", **CHOICES | {"user": "bia", "password": "guess"})
        self.assertEqual((self.stored(), self.working_hooks()), (before, ["spam", "bia"]))
        self.done("setup", **CHOICES)

    def test_a_retry_revokes_no_later_webhook(self):
        token = self.done("setup", **CHOICES, id="once")["token"]
        self.done("create_webhook", token=token, channel="geral", name="spam", key=HOOK["token"])
        self.done("setup", **CHOICES, id="once")
        self.assertEqual(self.working_hooks(), ["spam"])

    def test_only_the_setup_link_lists_the_webhooks_of_a_closed_board(self):
        self.administer("set", setting="politica", value="convite")
        self.administer("create_link", kind="invite", key=OTHER_KEY)
        self.assertTrue(self.done("about")["awaits_setup"])
        listed = self.done("check_link", key=SETUP_KEY)["webhooks"]
        self.assertEqual([webhook["name"] for webhook in listed], ["spam", "bia"])
        self.assertNotIn("webhooks", self.done("check_link", key=OTHER_KEY))

    def test_a_held_level_takes_only_the_plain_setup(self):
        self.assertTrue(self.done("check_link", key=SETUP_KEY)["takes_settings"])
        self.patch(self.cluster.leader.replica.board, "level", 25)
        self.assertNotIn("takes_settings", self.done("check_link", key=SETUP_KEY))
        self.assertEqual(self.ask("setup", **CHOICES)["motivo"], "atualizacao_pendente")
        self.done("setup", **SETUP)
