"""Tests of the audit log, which records moderation and administration."""

from tests.core.server.case import AccountsTestCase
from tests.core.server.set_up_case import SetUpBoardTestCase


class AuditLogTests(AccountsTestCase):
    def setUp(self):
        super().setUp()
        self.ana, self.bia = self.token("ana"), self.token("bia")

    def acts(self, *fields):
        """Return the given fields of every record in the audit log."""
        acts = self.administer("settings", log=True)["settings"]["registro"]
        return [tuple(act[field] for field in fields) for act in acts]

    def test_audit_log_records_moderation_and_administration(self):
        self.administer("set", channel="geral", setting="papel", which="bia", value="moderador")
        self.done("set", user="bia", channel="geral", setting="topico", value="Avisos", token=self.bia)
        for text in ("um", "dois", "três"):
            self.done("publish", user="ana", channel="geral", message=text, token=self.ana)
        self.done("delete", user="bia", channel="geral", seq=1, token=self.bia)
        self.refused("sem_permissao", "edit", user="bia", channel="geral", seq=2, message="x", token=self.bia)
        self.administer("login", user="caio", new_password="provisoria")
        self.assertEqual(
            self.acts("user", "ajuste", "canal", "qual", "valor"),
            [
                ("", "papel", "geral", "bia", "moderador"),
                ("bia", "topico", "geral", "", True),
                ("bia", "apagar", "geral", "ana", 1),
                ("", "senha", "", "caio", True),
            ],
        )

    def test_audit_log_omits_actions_without_a_token_and_changes_that_users_make_to_their_own_data(self):
        self.done("publish", user="ana", channel="geral", message="um", token=self.ana)
        self.done("delete", user="ana", channel="geral", seq=1, token=self.ana)
        self.done("set", user="ana", setting="lido", which="geral", value=1, token=self.ana)
        self.done("set", user="caio", channel="geral", setting="topico", value="Avisos")
        self.assertEqual(self.acts("ajuste"), [])

    def test_only_administrators_can_read_the_audit_log(self):
        self.refused("nao_autorizado", "settings", log=True)
        self.refused("sem_permissao", "settings", user="ana", log=True, token=self.ana)
        self.administer("set", setting="administrador", which="ana", value=True)
        self.assertEqual(
            len(self.done("settings", user="ana", log=True, token=self.ana)["settings"]["registro"]), 1
        )


class TitleTests(SetUpBoardTestCase):
    def test_entries_about_a_whole_space_have_its_title_even_after_its_deletion(self):
        def titles():
            entries = self.done("settings", **self.ana, log=True)["settings"]["registro"]
            return [(each["ajuste"], each.get("space_title")) for each in entries if each["canal"] == "7A"]

        self.done("create_space", **self.bia, space="7A")
        self.change(self.bia, "topico", "Avisos", channel="7A")
        self.change(self.bia, "papel", "dono", channel="7A", which="ana")
        self.done("trash", **self.bia, channel="7A", whole_space=True)
        trashed = [("criar_espaco", "7A"), ("topico", None), ("papel", "7A"), ("lixeira", "7A")]
        self.assertEqual(titles(), trashed)
        self.done("delete_trashed", **self.ana, channel="7A")
        self.cluster.run(5)
        self.done("channel", **self.bia, channel="7A")
        self.done("trash", **self.bia, channel="7A")
        self.assertEqual(titles(), [*trashed, ("removido", "7A"), ("lixeira", None)])

    def test_entries_about_one_channel_of_a_space_have_both_titles(self):
        def titles():
            entries = self.done("settings", **self.ana, log=True)["settings"]["registro"]
            topics = [each for each in entries if each["ajuste"] == "topico"]
            return [(each.get("channel_title"), each.get("in_space")) for each in topics]

        channels = [{"title": title, "kind": "chat"} for title in ("Aula", "Recreio")]
        first, second = self.done("create_space", **self.bia, space="7A", channels=channels)["channels"]
        self.done("channel", **self.bia, channel="p", private=True)
        self.change(self.bia, "titulo", "Surpresa", channel="p")
        for channel in (first, second, "p"):
            self.change(self.bia, "topico", "Avisos", channel=channel)
        self.assertEqual(titles(), [("Aula", "7A"), ("Recreio", "7A"), (None, None)])
        self.done("trash", **self.bia, channel=second)
        self.assertEqual(titles()[1], ("Recreio", "7A"))

    def test_title_of_a_private_channel_is_shown_only_to_its_readers(self):
        self.done("channel", **self.bia, channel="p", private=True)
        self.change(self.bia, "titulo", "Surpresa", channel="p")
        self.assertEqual(self.audited()[-1], ("bia", "titulo", "", True))
        self.change(self.bia, "papel", "membro", channel="p", which="ana")
        self.assertIn(("bia", "titulo", "", "Surpresa"), self.audited())
        self.change(self.bia, "removido", True, channel="p")
        self.done("channel", **self.ana, channel="p")
        self.assertNotIn("Surpresa", str(self.audited()))
