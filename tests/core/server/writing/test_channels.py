"""Tests of channel titles, archiving and deletion."""

from bulletin.core.server.config import SCAN_INTERVAL_SECONDS
from tests.core.server.case import AWKWARD_CHANNEL, PHOTO, AttachmentTestCase


class ChannelTests(AttachmentTestCase):
    def setUp(self):
        super().setUp()
        self.ana = self.token("ana")
        self.done("channel", user="ana", channel="turma", token=self.ana)

    def set(self, setting, value, **fields):
        self.done("set", user="ana", channel="turma", setting=setting, value=value, token=self.ana, **fields)

    def test_channel_title_appears_in_the_channel_list_and_cannot_equal_another_channels_name(self):
        self.set("titulo", "Turma de 2027")
        self.assertEqual(self.done("channels")["titulos"], {"turma": "Turma de 2027"})
        refusal = self.ask("publish", user="bia", channel="Turma de 2027", message="oi")
        self.assertEqual((refusal["erro"], refusal["parecido"]), ("canal_inexistente", "turma"))
        self.refused("nome_em_uso", "channel", user="bia", channel="Turma de 2027")
        title = {"user": "ana", "channel": "turma", "setting": "titulo", "token": self.ana}
        self.refused("nome_em_uso", "set", **title, value="geral")
        self.refused(
            "sem_permissao", "set", **{**title, "user": "bia", "token": self.token("bia")}, value="x"
        )
        self.set("titulo", None)
        self.assertNotIn("titulos", self.done("channels"))

    def test_archived_channel_is_read_only_until_it_is_unarchived(self):
        self.post(channel="turma", token=self.ana)
        self.set("arquivado", True)
        self.refused("sem_permissao", "publish", user="bia", channel="turma", message="oi")
        self.assertEqual(self.done("channels")["arquivados"], ["turma"])
        self.assertEqual(self.texts(channel="turma"), ["olhem"])
        self.set("arquivado", None)
        self.post(channel="turma", token=self.ana)

    def test_deleted_channel_loses_its_content_and_its_name_can_be_reused(self):
        self.upload(PHOTO, token=self.ana)
        self.post(PHOTO, channel="turma", token=self.ana)
        self.set("titulo", "Turma")
        self.set("removido", True)
        self.assertEqual(self.done("channels")["channels"], ["geral", AWKWARD_CHANNEL])
        for service, fields in (("publish", {"message": "oi"}), ("history", {}), ("settings", {})):
            self.refused("canal_inexistente", service, user="bia", channel="turma", **fields)
        self.refused("arquivo_inexistente", "download", file=PHOTO)
        self.assertFalse(
            self.done("channel", user="bia", channel="turma", token=self.token("bia"))["existente"]
        )
        self.assertEqual(self.texts(channel="turma"), [])
        self.assertEqual(
            self.done("settings", user="bia", channel="turma")["settings"]["papel"], {"bia": "dono"}
        )
        self.assertEqual(self.post(channel="turma", user="bia", token=self.token("bia")), 2)

    def test_edit_retried_after_retention_removed_the_post_gets_its_original_reply(self):
        self.post(channel="turma", token=self.ana)
        edit = {"user": "ana", "channel": "turma", "seq": 1, "message": "vejam", "token": self.ana}
        self.done("edit", **edit, id="1")
        self.post(channel="turma", token=self.ana)
        self.set("guardar_posts", 1)
        self.cluster.run(2 * SCAN_INTERVAL_SECONDS)
        answers = [self.ask("edit", **edit, id=id_) for id_ in ("1", "2")]
        self.assertEqual([answer.get("erro") for answer in answers], [None, "mensagem_inexistente"])

    def test_edit_retried_after_its_channel_was_deleted_gets_its_original_reply(self):
        self.post(channel="turma", token=self.ana)
        edit = {"user": "ana", "channel": "turma", "seq": 1, "message": "vejam", "token": self.ana}
        self.done("edit", **edit, id="1")
        self.set("removido", True)
        answers = [self.ask("edit", **edit, id=id_) for id_ in ("1", "2")]
        self.assertEqual([answer.get("erro") for answer in answers], [None, "canal_inexistente"])

    def test_deleted_channel_is_not_suggested_as_a_similar_name(self):
        self.set("removido", True)
        self.assertNotIn("parecido", self.ask("history", channel="Turma"))
        self.done("channel", user="bia", channel="Turma", conferir=True)

    def test_periodic_removal_of_old_posts_does_not_fail_on_a_deleted_channel(self):
        self.set("guardar_posts", 1)
        self.cluster.run(2 * SCAN_INTERVAL_SECONDS)
        self.set("removido", True)
        self.cluster.run(2 * SCAN_INTERVAL_SECONDS)
        self.assertEqual(self.done("channels")["channels"], ["geral", AWKWARD_CHANNEL])
