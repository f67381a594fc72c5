"""A blocked person tries each way to reach the other. ``test_attention`` has the mentions and replies."""

import json

from tests.core.server.push.test_push import PushCase

KEY = "bib_" + "k" * 32


class BlockingTests(PushCase):
    def setUp(self):
        super().setUp()
        self.caio = {"user": "caio", "token": self.token("caio")}

    def block(self, value=True):
        self.done("set", setting="bloqueado", which="bia", value=value, **self.ana)

    def unread(self):
        states = self.done("unread", final=True, **self.ana)["conversations"]
        return sum(state.get("count", 0) for state in states)

    def test_private_ways_are_refused_until_the_block_ends(self):
        self.done("message", dst="ana", message="oi", **self.bia)
        self.done("message", dst="bia", message="pare", **self.ana)
        self.done("channel", channel="sala", private=True, **self.bia)
        self.block()
        self.done("add_bot", name="robo", key=KEY, **self.bia)
        bot = {"user": "robo", "token": KEY}
        attempts = [
            ("message", {"dst": "ana", "message": "oi"}),
            ("message", {"dst": "ana", "message": "oi", **bot}),
            ("group", {"members": ["ana", "caio"]}),
            ("group", {"members": ["ana", "caio"], **bot}),
            ("edit", {"dst": "ana", "seq": 1, "message": "outra"}),
            ("react", {"dst": "bia", "seq": 1, "emoji": "👎"}),
            ("set", {"setting": "papel", "channel": "sala", "which": "ana", "value": "membro"}),
        ]
        for service, fields in attempts:
            answer = self.ask(service, **self.bia | fields)
            self.assertEqual(answer.get("motivo"), "inalcancavel", (service, answer))
            self.assertNotRegex(json.dumps(answer), "block|bloque")
        self.assertEqual((self.bodies(), self.unread()), ([], 0))
        self.block(None)
        for service, fields in attempts:
            self.done(service, **self.bia | fields)
        self.block()
        self.done("delete", dst="ana", seq=1, **self.bia)

    def test_shared_group_bot_and_revoked_webhook_draw_no_attention(self):
        self.block()
        group = self.done("group", members=["ana", "bia"], **self.caio)["channel"]
        self.post("@ana", group)
        self.done("add_bot", name="robo", key=KEY, **self.bia)
        self.post("@ana", user="robo", token=KEY)
        hook = self.done("create_webhook", channel="geral", name="ci", key=KEY + "2", **self.bia)["webhook"]
        self.done("hook", channel="geral", user="ci", token=KEY + "2", message="@ana @all")
        self.done("revoke_webhook", channel="geral", webhook=hook, **self.bia)
        self.done("edit", channel="geral", seq=self.post("oi"), message="@ana", **self.bia)
        self.assertEqual((self.bodies(), self.unread()), ([], 0))
        self.assertEqual(self.done("mentions", **self.ana)["messages"], [])
        self.post("de caio", group, **self.caio)
        self.assertEqual((self.bodies(), self.unread()), (["de caio"], 1))

    def test_only_its_owner_reads_the_list(self):
        self.administer("set", setting="administrador", which="caio", value=True)
        self.done("channel", channel="sala", private=True, **self.bia)
        self.done("create_webhook", channel="sala", name="secreto", key=KEY, **self.bia)
        cursor = self.done("changes", **self.bia)["cursor"]
        self.block()
        self.assertEqual(self.done("settings", **self.ana)["settings"]["autores_bloqueados"], ["bia"])
        for login in ({}, self.bia, self.caio):
            self.assertNotIn("bloqueado", json.dumps(self.ask("settings", **login | {"user": "ana"})))
        self.assertNotIn("bloqueado", json.dumps(self.done("settings", log=True, **self.caio)))
        self.assertEqual(self.done("changes", cursor=cursor, **self.bia)["deliveries"], [])

    def test_block_needs_another_existing_user(self):
        for name, code in (("ana", "campo_invalido"), ("geral", "usuario_inexistente")):
            self.refused(code, "set", setting="bloqueado", which=name, value=True, **self.ana)
