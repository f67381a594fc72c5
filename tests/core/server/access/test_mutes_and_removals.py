"""Tests that a mute or a removal closes every way to write."""

from tests.core.server.set_up_case import SetUpBoardTestCase

KEY = "bib_" + "k" * 32


class SilencingTests(SetUpBoardTestCase):
    def setUp(self):
        super().setUp()
        self.done("channel", **self.bia, channel="sala")
        self.done("create_webhook", **self.bia, channel="sala", name="robo", key=KEY)

    def webhook_error(self):
        return self.ask("hook", user="robo", token=KEY, channel="sala", message="@all").get("erro")

    def test_muted_owner_or_moderator_manages_nothing_but_may_leave(self):
        for role, place in (("dono", ""), ("dono", "sala"), ("moderador", ""), ("moderador", "sala")):
            self.change(self.ana, "papel", role, channel="sala", which="bia")
            self.change(self.ana, "silenciado", 3600, channel=place, which="bia")
            changes = [("silenciado", "bia", None), ("silenciado", "bia", 0.001), ("silenciado", "caio", 60)]
            if role == "dono":
                changes += [("papel", "ana", "moderador"), ("removido", "", True), ("guardar_posts", "", 1)]
            for setting, which, value in changes:
                self.refused(
                    "silenciado", "set", **self.bia, setting=setting, channel="sala", which=which, value=value
                )
            self.change(self.bia, "lido", 1, which="sala")
            self.change(self.bia, "papel", None, channel="sala", which="bia")
            self.change(self.ana, "silenciado", None, channel=place, which="bia")

    def test_owner_cannot_mute_an_administrator(self):
        self.refused(
            "sem_permissao", "set", **self.bia, setting="silenciado", channel="sala", which="ana", value=60
        )

    def test_mute_silences_the_webhooks_of_its_user_while_it_lasts(self):
        for place, error in (("", "silenciado"), ("sala", "silenciado"), ("geral", None)):
            self.change(self.ana, "silenciado", 3600, channel=place, which="bia")
            self.assertEqual(self.webhook_error(), error)
            self.change(self.ana, "silenciado", None, channel=place, which="bia")
            self.assertIsNone(self.webhook_error())

    def test_removal_revokes_only_the_webhooks_of_its_user_and_for_good(self):
        self.done("create_webhook", **self.ana, channel="sala", name="alerta", key="bib_" + "a" * 32)
        self.change(self.ana, "banido", True, which="bia")
        self.change(self.ana, "banido", None, which="bia")
        self.assertEqual(self.webhook_error(), "nao_autorizado")
        self.assertEqual([one["name"] for one in self.done("webhooks", **self.ana)["webhooks"]], ["alerta"])

    def test_removal_can_keep_the_webhooks(self):
        self.change(self.ana, "banido", True, which="bia", keep_webhooks=True)
        self.assertIsNone(self.webhook_error())
