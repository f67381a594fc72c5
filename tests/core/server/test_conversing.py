"""Tests of attachments, replies, reactions and channel changes on an in-memory board."""

from base64 import b64encode

from bulletin.core.board.state import pieces_in
from bulletin.core.limits import MIB, PIECE_BYTES
from bulletin.core.server import reads, requests, retention
from tests.core.server.test_accounts import AccountsTestCase

PHOTO, PLAN = "a" * 32, "0123456789abcdef" * 2
BYTES = bytes(range(256)) * 600  # This takes two pieces.


class AttachmentTestCase(AccountsTestCase):
    def piece(self, file, number, data=BYTES, **fields):
        part = data[(number - 1) * PIECE_BYTES : number * PIECE_BYTES]
        return {
            "user": "ana",
            "file": file,
            "size": len(data),
            "part": number,
            "data": b64encode(part).decode(),
            **fields,
        }

    def upload(self, file, data=BYTES, **fields):
        for number in range(1, pieces_in(len(data)) + 1):
            reply = self.done("upload", **self.piece(file, number, data, **fields))
            self.assertEqual(reply["partes"], number)

    def post(self, *files, **fields):
        named = [{"id": file, "name": f"{file[:4]}.jpg", "type": "image/jpeg"} for file in files]
        fields = {"user": "ana", "channel": "geral", "message": "olhem", **fields}
        return self.done("publish", **fields, files=named)["seq"]

    def page(self, **fields):
        return self.done("history", **{"channel": "geral", **fields})["messages"]


class FileTests(AttachmentTestCase):
    def test_attachments_can_be_downloaded_only_while_their_post_exists(self):
        self.upload(PHOTO)
        self.upload(PLAN, b"")
        self.refused("arquivo_inexistente", "download", file=PHOTO)  # It is not attached yet.
        seq = self.post(PHOTO, PLAN)
        files = self.page()[0]["arquivos"]
        self.assertEqual([(file["id"], file["tamanho"]) for file in files], [(PHOTO, len(BYTES)), (PLAN, 0)])
        read = self.done("download", file=PHOTO)
        self.assertEqual(
            (read["nome"], read["tipo"], read["tamanho"]), ("aaaa.jpg", "image/jpeg", len(BYTES))
        )
        self.assertEqual(read["partes"], [self.piece(PHOTO, number)["data"] for number in (1, 2)])
        self.assertEqual(self.done("download", file=PHOTO, since=1)["partes"], read["partes"][1:])
        token = self.token("ana")
        self.done("delete", user="ana", channel="geral", seq=seq, token=token)
        for server in self.cluster.servers:
            self.cluster.settle()
            self.assertNotIn(PHOTO, server.replica.board.settings.places("arquivo"))
        self.refused("arquivo_inexistente", "download", file=PHOTO)
        self.assertNotIn("arquivos", self.page()[0])

    def test_file_names_count_towards_the_size_limit_of_a_page(self):
        self.patch(reads, "PAGE_BYTES_MAX", 2500)
        for number in range(4):
            file = f"{number:032x}"
            self.upload(file, b"x")
            self.done(
                "publish",
                user="ana",
                channel="geral",
                message="vejam",
                files=[{"id": file, "name": "n" * 1000}],
            )
        for operation, fields, seqs in (
            ("history", {}, [3, 4]),
            ("history", {"since": 0}, [1, 2]),
            ("search", {"text": "vejam"}, [4, 3]),
        ):
            page = self.done(operation, channel="geral", **fields)
            self.assertEqual(([post["seq"] for post in page["messages"]], page["mais"]), (seqs, True))

    def test_repeated_upload_pieces_are_accepted_and_invalid_ones_are_refused(self):
        self.refused("arquivo_inexistente", "upload", **self.piece(PHOTO, 2))
        first = self.piece(PHOTO, 1)
        for _ in range(2):
            self.assertEqual(self.done("upload", **first)["partes"], 1)
        self.refused("arquivo_inexistente", "publish", user="ana", channel="geral", message="x", files=[
            {"id": PHOTO, "name": "a"}
        ])  # fmt: skip
        self.upload(PHOTO)
        self.assertEqual(self.done("upload", **first)["partes"], 2)
        self.refused("campo_invalido", "upload", **{**self.piece(PHOTO, 2), "data": "AAAA"})
        self.refused("campo_invalido", "upload", **self.piece("../etc", 1))

    def test_local_download_returns_all_pieces_immediately_after_the_post(self):
        """The file is known in memory before its last pieces are in the tables."""
        for file in (PHOTO, PLAN):
            self.upload(file)
            self.post(file)
            answers = [self.ask("download", file=file, leitura="local") for _ in self.cluster.servers]
            read = [len(answer["partes"]) for answer in answers if "erro" not in answer]
            self.assertEqual(set(read), {2})  # Some servers may not know the file yet.

    def test_file_cannot_be_attached_to_a_second_post(self):
        self.upload(PHOTO)
        self.post(PHOTO)
        named = [{"id": PHOTO, "name": "a"}]
        self.refused("arquivo_inexistente", "publish", user="bia", channel="geral", message="x", files=named)

    def test_uploads_respect_the_file_size_limit_and_the_quotas(self):
        self.administer("set", setting="arquivo_max", value=2 * MIB)
        self.administer("set", setting="espaco_aberto", value=3 * MIB)
        self.refused(
            "grande_demais", "upload", **{**self.piece(PHOTO, 1, bytes(2 * MIB)), "size": 2 * MIB + 1}
        )
        self.upload(PHOTO, bytes(2 * MIB))
        self.refused("sem_espaco", "upload", **self.piece(PLAN, 1, bytes(2 * MIB)))
        token = self.token("bia")
        self.upload(PLAN, bytes(2 * MIB), user="bia", token=token)  # An account has its own quota.
        self.assertEqual(self.done("settings", user="bia")["settings"]["arquivo_max"], 2 * MIB)

    def test_attachment_can_be_downloaded_only_by_readers_of_its_post(self):
        ana, bia = self.token("ana"), self.token("bia")
        self.done("channel", user="ana", channel="segredo", token=ana)
        self.done("set", user="ana", setting="privado", channel="segredo", value=True, token=ana)
        self.upload(PHOTO, token=ana)
        self.post(PHOTO, channel="segredo", token=ana)
        self.refused("nao_autorizado", "download", file=PHOTO)
        self.refused("sem_permissao", "download", user="bia", file=PHOTO, token=bia)
        self.done("download", user="ana", file=PHOTO, token=ana)
        self.done("set", user="ana", setting="papel", channel="segredo", which="ana", value=None, token=ana)
        self.refused(
            "sem_permissao", "download", user="ana", file=PHOTO, token=ana
        )  # She has left the channel.
        self.upload(PLAN, token=ana)
        named = [{"id": PLAN, "name": "a"}]
        self.done("message", user="ana", receptor="bia", message="para você", files=named, token=ana)
        self.refused("nao_autorizado", "download", file=PLAN)
        for user, token in (("ana", ana), ("bia", bia)):
            self.done("download", user=user, file=PLAN, token=token)

    def test_retention_removes_attachments_of_expired_posts_and_unattached_uploads(self):
        token = self.token("ana")
        self.done("channel", user="ana", channel="fotos", token=token)
        self.upload(PHOTO, token=token)
        self.post(PHOTO, channel="fotos", token=token)
        self.post(channel="fotos", token=token)
        self.done("set", user="ana", setting="guardar_posts", channel="fotos", value=1, token=token)
        self.upload(PLAN, token=token)
        files = self.cluster.leader.replica.board.settings.places("arquivo")
        self.cluster.until(lambda: PHOTO not in files)
        self.assertIn(PLAN, files)
        self.patch(retention, "DAY", 1.0)
        self.patch(retention, "TRUSTED_AFTER", 0.0)
        self.cluster.until(lambda: PLAN not in self.cluster.leader.replica.board.settings.places("arquivo"))


class PostTests(AttachmentTestCase):
    def test_reply_must_refer_to_an_existing_post(self):
        first = self.post()
        self.post(reply=first, message="sim")
        self.assertEqual([post.get("responde") for post in self.page()], [None, first])
        refused = {"user": "ana", "channel": "geral", "message": "?", "reply": 9}
        self.refused("mensagem_inexistente", "publish", **refused)

    def test_reactions_can_be_added_and_removed_until_the_post_is_deleted(self):
        seq = self.post()
        for user, emoji in (("bia", "👍"), ("ana", "❤️"), ("ana", "👍"), ("ana", "👍")):
            self.done("react", user=user, channel="geral", seq=seq, emoji=emoji)
        self.assertEqual(self.page()[0]["reacoes"], {"👍": ["bia", "ana"], "❤️": ["ana"]})
        self.done("react", user="bia", channel="geral", seq=seq, emoji="👍", remove=True)
        self.assertEqual(self.page()[0]["reacoes"], {"❤️": ["ana"], "👍": ["ana"]})
        self.refused("campo_invalido", "react", user="bia", channel="geral", seq=seq, emoji="ok")
        self.refused("mensagem_inexistente", "react", user="bia", channel="geral", seq=seq + 1, emoji="👍")
        for code in range(0x1F600, 0x1F600 + 18):
            self.done("react", user="bia", channel="geral", seq=seq, emoji=chr(code))
        self.refused("cheio", "react", user="bia", channel="geral", seq=seq, emoji="🎉")
        token = self.token("ana")
        self.done("delete", user="ana", channel="geral", seq=seq, token=token)
        self.assertNotIn("reacoes", self.page()[0])
        self.refused("mensagem_inexistente", "react", user="bia", channel="geral", seq=seq, emoji="👍")

    def test_emoji_is_the_same_with_and_without_a_variation_selector(self):
        react = {"channel": "geral", "seq": self.post()}
        for user, emoji in (("ana", "👍"), ("ana", "👍\ufe0f"), ("bia", "\u2764"), ("ana", "\u2764\ufe0f")):
            self.done("react", user=user, emoji=emoji, **react)
        self.assertEqual(self.page()[0]["reacoes"], {"👍": ["ana"], "\u2764\ufe0f": ["bia", "ana"]})
        self.done("react", user="ana", emoji="👍\ufe0f", remove=True, **react)
        self.assertEqual(list(self.page()[0]["reacoes"]), ["\u2764\ufe0f"])

    def test_third_party_cannot_react_to_a_private_message(self):
        seq = self.done("message", user="ana", receptor="bia", message="oi")["seq"]
        self.done("react", user="bia", receptor="bia", seq=seq, emoji="👍")
        self.refused("sem_permissao", "react", user="caio", receptor="bia", seq=seq, emoji="👍")
        (post,) = self.page(channel="", user="ana", **{"with": "bia"})
        self.assertEqual(post["reacoes"], {"👍": ["bia"]})

    def test_post_secret_lets_its_author_change_it_for_a_limited_time(self):
        seq = self.post(secret="do navegador")
        edit = {"user": "ana", "channel": "geral", "seq": seq, "message": "corrigido"}
        self.refused("sem_permissao", "edit", **edit)
        self.refused("sem_permissao", "edit", **edit, secret="outro")
        self.refused("sem_permissao", "edit", **{**edit, "user": "bia"}, secret="do navegador")
        self.done("edit", **edit, secret="do navegador")
        self.assertEqual(self.texts(channel="geral"), ["corrigido"])
        self.patch(requests, "SECRET_VALID_SECONDS", 1.0)
        self.cluster.run(2)
        self.refused("sem_permissao", "delete", user="ana", channel="geral", seq=seq, secret="do navegador")


class ChannelTests(AttachmentTestCase):
    def setUp(self):
        super().setUp()
        self.ana = self.token("ana")
        self.done("channel", user="ana", channel="turma", token=self.ana)

    def set(self, setting, value, **fields):
        self.done("set", user="ana", channel="turma", setting=setting, value=value, token=self.ana, **fields)

    def test_channel_title_is_listed_and_cannot_collide_with_a_channel_name(self):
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
        self.assertEqual(self.done("channels")["channels"], ["geral"])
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

    def test_retried_edit_of_an_expired_post_gets_an_indefinite_refusal(self):
        """The refusal must not claim that the edit had no effect."""
        self.post(channel="turma", token=self.ana)
        edit = {"user": "ana", "channel": "turma", "seq": 1, "message": "vejam", "token": self.ana}
        self.done("edit", **edit, id="1")
        self.post(channel="turma", token=self.ana)
        self.set("guardar_posts", 1)
        self.cluster.run(2 * retention.SCAN_INTERVAL_SECONDS)
        answers = [self.ask("edit", **edit, id=id_) for id_ in ("1", "2")]
        found = [(answer["erro"], answer["definitivo"]) for answer in answers]
        self.assertEqual(found, [("mensagem_inexistente", False), ("mensagem_inexistente", True)])

    def test_retried_edit_in_a_deleted_channel_gets_an_indefinite_refusal(self):
        self.post(channel="turma", token=self.ana)
        edit = {"user": "ana", "channel": "turma", "seq": 1, "message": "vejam", "token": self.ana}
        self.done("edit", **edit, id="1")
        self.set("removido", True)
        answers = [self.ask("edit", **edit, id=id_) for id_ in ("1", "2")]
        found = [(answer["erro"], answer["definitivo"]) for answer in answers]
        self.assertEqual(found, [("canal_inexistente", False), ("canal_inexistente", True)])

    def test_deleted_channel_is_not_suggested_as_a_similar_name(self):
        self.set("removido", True)
        self.assertNotIn("parecido", self.ask("history", channel="Turma"))
        self.done("channel", user="bia", channel="Turma", conferir=True)

    def test_retention_scan_tolerates_a_deleted_channel(self):
        self.set("guardar_posts", 1)
        self.cluster.run(2 * retention.SCAN_INTERVAL_SECONDS)
        self.set("removido", True)
        self.cluster.run(2 * retention.SCAN_INTERVAL_SECONDS)
        self.assertEqual(self.done("channels")["channels"], ["geral"])
