"""Tests of access to private messages and private channels."""

from tests.core.server.case import AWKWARD_CHANNEL, AccountsTestCase
from tests.support.board_size import on_three_servers


class PrivacyTests(AccountsTestCase):
    @on_three_servers
    def test_private_messages_are_readable_only_by_sender_and_receiver(self):
        bia = self.token("bia")
        for server in self.cluster.servers:
            server.published.clear()
        self.done("message", src="ana", dst="bia", message="só para você")
        topics = [topic for server in self.cluster.servers for topic, _ in server.published]
        self.assertNotIn(b"bia", topics)
        self.assertIn(b"\0heads", topics)
        self.refused("nao_autorizado", "history", user="bia")
        caio = self.token("caio")
        self.refused("sem_permissao", "history", user="bia", token=caio)
        self.assertEqual(self.texts(user="bia", com="ana", token=caio), [])
        self.assertEqual(self.texts(user="bia", token=bia), ["só para você"])
        self.done("message", src="bia", dst="ana", message="resposta", token=bia)
        self.assertEqual(self.texts(user="ana", com="bia"), ["resposta"])
        self.assertEqual(self.texts(user="bia", com="ana", token=bia), ["só para você", "resposta"])
        ana = self.token("ana")
        self.assertEqual(self.texts(user="ana", com="bia", token=ana), ["só para você", "resposta"])

    def test_private_channel_is_accessible_only_to_its_members(self):
        ana, bia, caio = (self.token(user) for user in ("ana", "bia", "caio"))
        self.done("channel", user="ana", channel="chefia", token=ana)
        self.refused(
            "sem_permissao", "set", user="bia", channel="chefia", setting="privado", value=True, token=bia
        )
        self.done("set", user="ana", channel="chefia", setting="privado", value=True, token=ana)
        self.done(
            "set", user="ana", channel="chefia", setting="papel", which="bia", value="membro", token=ana
        )
        self.done("publish", user="bia", channel="chefia", message="aqui", token=bia)
        self.assertEqual(self.texts(channel="chefia", token=ana), ["aqui"])
        self.refused("sem_permissao", "history", channel="chefia", token=caio)
        self.refused("nao_autorizado", "history", channel="chefia")
        self.refused("sem_permissao", "publish", user="caio", channel="chefia", message="x", token=caio)
        for user, token, shown in (
            ("ana", ana, {"chefia": 1}),
            ("bia", bia, {"chefia": 1}),
            ("caio", caio, {}),
        ):
            settings = self.done("settings", user=user, token=token)["settings"]
            self.assertEqual((settings["canais"], settings["privados"]), (shown, ["chefia"]))
            numbers = self.done("channels", user=user, token=token)
            self.assertEqual(
                (numbers["channels"], numbers["seqs"]),
                (["geral", AWKWARD_CHANNEL, "chefia"], [0, 0, shown.get("chefia")]),
            )
        self.assertEqual(self.done("channels")["seqs"], [0, 0, None])
        self.done("set", user="bia", channel="chefia", setting="papel", which="bia", token=bia)
        self.refused("sem_permissao", "history", channel="chefia", token=bia)
        self.refused("sem_permissao", "edit", user="bia", channel="chefia", seq=1, message="x", token=bia)

    def test_unread_channel_is_listed_as_new_if_it_is_newer_than_the_user_or_they_are_a_private_member(self):
        ana, bia = self.token("ana"), self.token("bia")
        for channel, member in (("chefia", "bia"), ("turma", "caio")):
            self.done("channel", user="ana", channel=channel, token=ana)
            self.done("set", user="ana", channel=channel, setting="privado", value=True, token=ana)
            self.token(member)
            self.done(
                "set", user="ana", channel=channel, setting="papel", which=member, value="membro", token=ana
            )
        dora = self.token("dora")
        self.done("channel", channel="prova")

        def new(user, token):
            return sorted(self.done("settings", user=user, token=token)["settings"]["novos"])

        self.assertEqual(new("bia", bia), ["chefia", "geral", AWKWARD_CHANNEL, "prova"])
        self.assertEqual(new("dora", dora), ["prova"])
        self.done("set", user="bia", setting="lido", which="prova", value=0, token=bia)
        self.assertEqual(new("bia", bia), ["chefia", "geral", AWKWARD_CHANNEL])
