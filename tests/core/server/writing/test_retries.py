"""Tests that a request's id belongs to whoever is authenticated, and that real retries get the original reply."""

from bulletin.core.board.commands import token_id
from tests.core.server.case import AccountsTestCase


class RetryTests(AccountsTestCase):
    def setUp(self):
        super().setUp()
        self.ana = {"user": "ana", "token": self.token("ana")}
        self.bia = {"user": "bia", "token": self.token("bia")}

    def post(self, sender, id_, message="oi", **fields):
        return self.ask("publish", channel="geral", message=message, id=id_, **sender, **fields)

    def log_out(self, sender):
        self.done("set", **sender, ajuste="ficha", which=token_id(sender["token"]))

    def intruders(self):
        """Return the ways to name Ana without being her."""
        revoked = {"user": "ana", "token": self.token("ana", device="stolen")}
        self.log_out(revoked)
        return {"user": "ana"}, {"user": "ana", "token": self.bia["token"]}, revoked

    def test_intruder_cannot_use_up_an_id_even_with_the_right_content(self):
        for number, intruder in enumerate(self.intruders()):
            self.assertEqual(self.post(intruder, f"a:{number}")["erro"], "nao_autorizado")
            self.assertEqual(self.post(intruder, f"b:{number}", "other")["erro"], "nao_autorizado")
            for session in "ab":
                self.assertEqual(self.post(self.ana, f"{session}:{number}")["status"], "OK")

    def test_intruder_learns_nothing_from_a_used_id(self):
        intruders = self.intruders()
        for number, message in enumerate(("oi", "other")):
            self.post(self.ana, f"a:{number}")
            for intruder in intruders:
                self.assertEqual(self.post(intruder, f"a:{number}", message)["erro"], "nao_autorizado")

    def test_retry_gets_the_original_reply_with_the_original_token_or_a_valid_one(self):
        first = self.post(self.ana, "a:1")
        changed = {"user": "ana", "token": self.token("ana", new_password="another one")}
        for sender in (self.ana, changed):
            self.assertEqual(self.post(sender, "a:1")["recibo"], first["recibo"])
        self.assertEqual(self.post(self.ana, "a:2")["erro"], "nao_autorizado")
        self.assertEqual(self.texts(channel="geral"), ["oi"])

    def test_retry_that_names_no_user_survives_the_revocation_of_its_token(self):
        request = {"channel": "novo", "id": "a:1", "token": self.ana["token"]}
        self.done("channel", **request)
        self.log_out(self.ana)
        self.done("channel", **request)
        self.refused("nao_autorizado", "channel", **request | {"id": "a:2"})

    def test_request_from_before_the_password_is_retried_with_or_without_a_token(self):
        first = self.post({"user": "caio"}, "c:1")
        for sender in ({"user": "caio", "token": self.token("caio")}, {"user": "caio"}):
            self.assertEqual(self.post(sender, "c:1")["recibo"], first["recibo"])

    def test_webhook_of_the_same_name_in_another_channel_has_its_own_ids(self):
        for owner, channel in ((self.ana, "um"), (self.bia, "dois")):
            key = "bib_" + 16 * channel
            self.done("channel", channel=channel, **owner)
            self.done("create_webhook", channel=channel, nome="robô", key=key, **owner)
            self.refused("nome_em_uso", "publish", user="robô", channel="geral", message="x", id="w:1")
            self.done("hook", user="robô", channel=channel, message="x", id="w:1", token=key)

    def test_retry_of_an_edit_gets_its_reply_after_the_post_and_the_channel_are_gone(self):
        self.done("channel", channel="um", **self.ana)
        self.done("publish", channel="um", message="a", **self.ana)
        edit = {"channel": "um", "seq": 1, "message": "b", "id": "a:1", **self.ana}
        self.done("edit", **edit)
        self.done("delete", channel="um", seq=1, **self.ana)
        self.done("edit", **edit)
        self.refused("mensagem_inexistente", "edit", **edit | {"id": "a:2"})
        self.done("set", ajuste="removido", channel="um", value=True, **self.ana)
        self.done("edit", **edit)

    def test_known_id_does_not_skip_the_check_of_a_name(self):
        self.refused("nao_autorizado", "login", user="bia", id="b:1")
        self.refused("nome_em_uso", "set", ajuste="apelido", value="ANA.", id="b:1", **self.bia)

    def test_request_that_is_refused_for_its_name_can_be_corrected_under_the_same_id(self):
        self.refused(
            "canal_inexistente", "publish", channel="Geral", message="x", conferir=True, id="a:1", **self.ana
        )
        self.assertEqual(self.post(self.ana, "a:1")["seq"], 1)

    def test_display_name_is_checked_for_the_holder_of_the_token(self):
        self.done("set", ajuste="apelido", value="Ana", token=self.ana["token"])

    def test_undeleting_a_channel_that_exists_changes_nothing(self):
        self.done("channel", channel="um", **self.ana)
        self.done("set", ajuste="privado", channel="um", value=True, **self.ana)
        self.done("publish", channel="um", message="a", **self.ana)
        self.done("set", ajuste="removido", channel="um", value=False, **self.ana)
        self.assertEqual(self.texts(channel="um", **self.ana), ["a"])
        self.assertEqual(self.ask("history", channel="um", **self.bia)["status"], "erro")
