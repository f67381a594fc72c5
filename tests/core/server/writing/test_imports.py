"""Tests of the commands that import posts, and of what makes such posts history rather than news."""

from bulletin.core.board.handlers import imports
from tests.core.server.push.push_case import PushCase

KEY = "bib_" + "k" * 32
HERE = {"channel": "turma", "source": "s"}


class ImportTests(PushCase):
    def setUp(self):
        super().setUp()
        self.administer("import_channel", total=3, **HERE)

    def import_post(self, number, text="oi", **fields):
        return self.administer(
            "import_post", **{"user": "bia", "number": number, "message": text} | HERE | fields
        )

    def test_imported_posts_notify_nobody_and_are_never_unread(self):
        self.done("set", setting="avisos", which="turma", value="tudo", **self.ana)
        self.import_post(1, user="ana")
        self.import_post(2, "@ana @all")
        self.import_post(3, reply=1)
        later = {"user": "caio", "token": self.token("caio")}
        self.assertEqual(self.notifications(), [])
        for login in (self.ana, later):
            self.assertEqual(self.done("mentions", **login)["messages"], [])
            self.assertEqual(self.done("unread", **login)["channels"], [])
            self.assertEqual(self.done("settings", **login)["settings"]["importados"], {"turma": 3})
        self.assertTrue(self.done("search", text="all")["messages"][0]["imported"])

        self.post("uma resposta", channel="turma", reply=1)
        self.assertEqual(len(self.notifications()), 1)
        self.assertEqual([each["mentions"] for each in self.done("unread", **self.ana)["channels"]], [[4]])

    def test_change_feed_reports_only_the_finished_channel(self):
        cursor = self.done("changes", **self.ana)["cursor"]
        for number in (1, 2, 3):
            self.import_post(number, reactions={"👍": ["ana"]})
        (delivery,) = self.done("changes", cursor=cursor, **self.ana)["deliveries"]
        (event,) = delivery["events"]
        self.assertEqual((event["event"], event["seq"], event["importado_ate"]), ("channel", 3, 3))

    def test_administrators_imported_post_has_no_mark_of_authority(self):
        self.done("login", user="caio")
        self.administer("set", setting="administrador", which="bia", value=True)
        self.import_post(1, "@all")
        self.import_post(2, "@all", user="caio")
        administrators, ordinary = self.done("history", channel="turma")["messages"]
        self.assertEqual(administrators.keys(), ordinary.keys())
        self.assertEqual(administrators.keys() & {"administrador", "todos"}, set())

    def test_repeated_number_changes_nothing_and_a_gap_is_refused(self):
        self.import_post(1, "um")
        self.assertNotIn("erro", self.import_post(1, "de novo"))
        self.assertEqual(self.import_post(3)["erro"], "mensagem_inexistente")
        self.assertEqual(self.import_post(2, source="other")["erro"], "canal_inexistente")
        for server in self.cluster.alive:
            server.kill()
        self.cluster.form()
        self.import_post(2, "dois")
        self.import_post(3, "três")
        self.assertIn("erro", self.import_post(4))
        self.assertEqual(self.texts(channel="turma"), ["um", "dois", "três"])

    def assert_name_in_use(self, channel, **fields):
        reply = self.administer("import_channel", channel=channel, source="s", total=1, **fields)
        self.assertEqual(reply.get("erro"), "nome_em_uso")

    def test_only_the_first_channel_takes_an_import_and_only_a_public_one(self):
        self.done("channel", channel="vazio")
        self.assert_name_in_use("vazio")
        self.assert_name_in_use("geral", private=True)
        self.administer("set", channel="geral", setting="topico", value="nosso")
        self.administer("import_channel", channel="geral", source="s", total=1, topic="antigo")
        self.import_post(1, channel="geral")
        self.assertEqual(self.texts(channel="geral"), ["oi"])
        self.assertEqual(self.done("settings", channel="geral")["settings"]["topico"], "nosso")

    def test_first_channel_takes_no_import_after_it_had_a_webhook(self):
        self.administer("set", setting="administrador", which="ana", value=True)
        here = {"channel": "geral", **self.ana}
        webhook = self.done("create_webhook", name="alertas", key=KEY, **here)["webhook"]
        self.assert_name_in_use("geral")
        self.done("revoke_webhook", webhook=webhook, **here)
        self.assert_name_in_use("geral")

    def test_import_takes_over_no_existing_name(self):
        self.done("delete", **self.ana, channel="geral", seq=self.post("apagada", **self.ana))
        self.assertEqual(
            self.administer("import_channel", channel="geral", source="s", total=1)["erro"], "nome_em_uso"
        )
        self.assertEqual(
            self.administer("import_user", user="ana", source="s", verifier="01")["erro"], "nome_em_uso"
        )
        self.assertEqual(self.import_post(1, channel="geral")["erro"], "canal_inexistente")
        self.token("ana")

    def test_not_even_an_administrator_can_import_over_the_network(self):
        self.administer("set", setting="administrador", which="bia", value=True)
        self.refused("sem_permissao", "import_post", number=1, message="oi", **HERE, **self.bia)
        self.post("oi", imported=True, importada=True)
        self.assertNotIn("imported", self.done("history", channel="geral")["messages"][0])

    def test_channel_comes_with_those_members_who_can_have_a_role(self):
        self.administer("set", setting="banido", which="bia", value=True)
        members = ["ana", "bia", "caio", "ninguem"]
        new = {"channel": "chefia", "source": "s", "total": 0, "private": True, "owner": "ana"}
        self.administer("import_channel", members=members, **new)
        self.administer("set", setting="banido", which="bia", value=None)
        self.administer("import_channel", members=members, **new)
        self.assertEqual(
            self.done("settings", channel="chefia", **self.ana)["settings"]["papel"], {"ana": "dono"}
        )

    def test_first_channel_keeps_its_roles_and_gets_the_imported_owner(self):
        for user, role in ("ana", "membro"), ("bia", "moderador"):
            self.administer("set", setting="papel", channel="geral", which=user, value=role)
        self.administer(
            "import_channel", channel="geral", source="s", total=0, members=["ana", "bia"], owner="ana"
        )
        self.assertEqual(
            self.done("settings", channel="geral", **self.ana)["settings"]["papel"],
            {"ana": "dono", "bia": "moderador"},
        )

    def test_full_board_refuses_a_channel_with_members(self):
        self.administer("set", setting="limite_itens", value=1)
        reply = self.administer("import_channel", channel="chefia", source="s", total=0, members=["ana"])
        self.assertEqual(reply.get("motivo"), "ajustes_demais")

    def test_pins_beyond_the_limit_are_left_out(self):
        self.patch(imports, "PINS_MAX", 1)
        for number in 1, 2, 3:
            self.import_post(number, pinned=number > 1)
        self.assertEqual(self.done("settings", channel="turma")["settings"]["fixados"], [2])
