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


class EarlierAccountTests(AccountsTestCase):
    """Before the setup, ``eva`` has created the channel avisos and a bot, and the founder an account."""

    def setUp(self):
        super().setUp()
        self.eva = {"user": "eva", "token": self.token("eva")}
        self.bot = {"token": "bib_" + "b" * 32}
        self.done("channel", **self.eva, channel="avisos")
        self.done("add_bot", **self.eva, name="robo", key=self.bot["token"])
        self.done("set", **self.eva, setting="papel", channel="avisos", which="robo", value="moderador")
        self.administer("create_link", kind="setup", key=SETUP_KEY)

    def set_up(self, **fields):
        return self.done("setup", **CHOICES | {"channel": "avisos"} | fields)["token"]

    def has_access(self, who):
        return "erro" not in self.ask("settings", **who, channel="avisos")

    def test_joining_leaves_everybody_in_the_first_channel(self):
        settings = self.done("settings", token=self.set_up(joining=True))["settings"]
        self.assertEqual((settings["adesao"], settings["para_todos"]), (True, ["avisos"]))

    def test_the_link_names_them(self):
        checked = self.done("check_link", key=SETUP_KEY)
        self.assertEqual(checked["accounts"][-2:], ["eva", "robo"])
        self.assertEqual(checked["account_count"], len(checked["accounts"]))

    def test_imported_accounts_that_nobody_has_claimed_are_neither_named_nor_removed(self):
        before = self.done("check_link", key=SETUP_KEY)["accounts"]
        self.administer("import_user", user="gil", source="s", verifier="01")
        checked = self.done("check_link", key=SETUP_KEY)
        self.assertEqual(checked["accounts"], before)
        founder = {"token": self.set_up(remove_accounts=checked["account_count"] + 1)}
        self.assertFalse(self.done("people", **founder, which="gil")["people"][0]["removed"])

    def test_a_founders_older_name_without_a_password_spares_nobody(self):
        self.done("login", user="zoe")
        latest = {"token": self.token("dora")}
        self.set_up(user="zoe", remove_accounts=self.done("check_link", key=SETUP_KEY)["account_count"])
        self.assertFalse(self.has_access(latest))

    def test_it_removes_those_counted_except_the_founder(self):
        self.done("login", user="ana", password=SETUP["password"])
        count = self.done("check_link", key=SETUP_KEY)["account_count"]
        latecomer = {"token": self.token("dora")}
        founder = {"token": self.set_up(remove_accounts=count)}
        access = [self.has_access(who) for who in (self.eva, self.bot, latecomer, founder)]
        self.assertEqual(access, [False, False, True, True])

    def test_the_adopted_channel_loses_its_staff(self):
        roles = self.done("settings", token=self.set_up(), channel="avisos")["settings"]["papel"]
        self.assertEqual(roles, {"ana": "dono", "eva": "membro", "robo": "membro"})
        self.refused("sem_permissao", "publish", **self.eva, channel="avisos", message="oi")

    def test_a_later_setup_removes_and_demotes_nobody(self):
        self.administer("set", setting="administrador", which="eva", value=True)
        self.administer("create_link", kind="setup", key=OTHER_KEY)
        self.assertNotIn("accounts", self.done("check_link", key=OTHER_KEY))
        token = self.set_up(key=OTHER_KEY, remove_accounts=10)
        self.assertEqual(
            self.done("settings", token=token, channel="avisos")["settings"]["papel"]["eva"], "dono"
        )
        self.assertTrue(self.has_access(self.eva))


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

    def test_its_settings_and_revocations_are_audited(self):
        token = self.done("setup", **CHOICES)["token"]
        entries = self.done("settings", token=token, log=True)["settings"]["registro"]
        logged = {(each["ajuste"], each["qual"]) for each in entries if each["user"] == "ana"}
        expected = {(setting, "") for setting in (*SCHOOL, "anuncios")}
        self.assertEqual(logged, expected | {("configurar", "ana"), ("gancho", "spam"), ("gancho", "bia")})

    def test_its_link_says_that_it_takes_settings(self):
        self.assertTrue(self.done("check_link", key=SETUP_KEY)["takes_settings"])
