"""Files, replies, reactions, and channels that change: a whole board in memory."""

from base64 import b64encode

from bulletin.core.board.state import pieces_in
from bulletin.core.limits import MIB, PIECE_BYTES
from bulletin.core.server import reads, requests, retention
from tests.core.server.test_accounts import AccountsTestCase

PHOTO, PLAN = "a" * 32, "0123456789abcdef" * 2
BYTES = bytes(range(256)) * 600  # two pieces


class ConversingCase(AccountsTestCase):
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


class FileTests(ConversingCase):
    def test_a_post_with_files(self):
        self.upload(PHOTO)
        self.upload(PLAN, b"")
        self.refused("arquivo_inexistente", "download", file=PHOTO)  # no post names it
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

    def test_names_of_files_count_for_the_size_of_a_page(self):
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

    def test_pieces_that_come_again_or_too_early(self):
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

    def test_a_file_is_whole_at_once(self):
        """Memory knows the file before the tables have its last pieces."""
        for file in (PHOTO, PLAN):
            self.upload(file)
            self.post(file)
            answers = [self.ask("download", file=file, leitura="local") for _ in self.cluster.servers]
            read = [len(answer["partes"]) for answer in answers if "erro" not in answer]
            self.assertEqual(set(read), {2})  # some servers may not know the file yet

    def test_a_file_belongs_to_one_post(self):
        self.upload(PHOTO)
        self.post(PHOTO)
        named = [{"id": PHOTO, "name": "a"}]
        self.refused("arquivo_inexistente", "publish", user="bia", channel="geral", message="x", files=named)

    def test_limits(self):
        self.administer("set", setting="arquivo_max", value=2 * MIB)
        self.administer("set", setting="espaco_aberto", value=3 * MIB)
        self.refused(
            "grande_demais", "upload", **{**self.piece(PHOTO, 1, bytes(2 * MIB)), "size": 2 * MIB + 1}
        )
        self.upload(PHOTO, bytes(2 * MIB))
        self.refused("sem_espaco", "upload", **self.piece(PLAN, 1, bytes(2 * MIB)))
        token = self.token("bia")
        self.upload(PLAN, bytes(2 * MIB), user="bia", token=token)  # a space of her own
        self.assertEqual(self.done("settings", user="bia")["settings"]["arquivo_max"], 2 * MIB)

    def test_who_may_read(self):
        ana, bia = self.token("ana"), self.token("bia")
        self.done("channel", user="ana", channel="segredo", token=ana)
        self.done("set", user="ana", setting="privado", channel="segredo", value=True, token=ana)
        self.upload(PHOTO, token=ana)
        self.post(PHOTO, channel="segredo", token=ana)
        self.refused("nao_autorizado", "download", file=PHOTO)
        self.refused("sem_permissao", "download", user="bia", file=PHOTO, token=bia)
        self.done("download", user="ana", file=PHOTO, token=ana)
        self.done("set", user="ana", setting="papel", channel="segredo", which="ana", value=None, token=ana)
        self.refused("sem_permissao", "download", user="ana", file=PHOTO, token=ana)  # she left
        self.upload(PLAN, token=ana)
        named = [{"id": PLAN, "name": "a"}]
        self.done("message", user="ana", receptor="bia", message="para você", files=named, token=ana)
        self.refused("nao_autorizado", "download", file=PLAN)
        for user, token in (("ana", ana), ("bia", bia)):
            self.done("download", user=user, file=PLAN, token=token)

    def test_files_go_with_old_posts_and_if_nobody_posts_them(self):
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


class PostTests(ConversingCase):
    def test_replies(self):
        first = self.post()
        self.post(reply=first, message="sim")
        self.assertEqual([post.get("responde") for post in self.page()], [None, first])
        refused = {"user": "ana", "channel": "geral", "message": "?", "reply": 9}
        self.refused("mensagem_inexistente", "publish", **refused)

    def test_reactions(self):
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

    def test_an_emoji_is_the_same_with_and_without_a_variation_selector(self):
        react = {"channel": "geral", "seq": self.post()}
        for user, emoji in (("ana", "👍"), ("ana", "👍\ufe0f"), ("bia", "\u2764"), ("ana", "\u2764\ufe0f")):
            self.done("react", user=user, emoji=emoji, **react)
        self.assertEqual(self.page()[0]["reacoes"], {"👍": ["ana"], "\u2764\ufe0f": ["bia", "ana"]})
        self.done("react", user="ana", emoji="👍\ufe0f", remove=True, **react)
        self.assertEqual(list(self.page()[0]["reacoes"]), ["\u2764\ufe0f"])

    def test_reactions_to_private_messages(self):
        seq = self.done("message", user="ana", receptor="bia", message="oi")["seq"]
        self.done("react", user="bia", receptor="bia", seq=seq, emoji="👍")
        self.refused("sem_permissao", "react", user="caio", receptor="bia", seq=seq, emoji="👍")
        (post,) = self.page(channel="", user="ana", **{"with": "bia"})
        self.assertEqual(post["reacoes"], {"👍": ["bia"]})

    def test_take_back_without_a_password(self):
        seq = self.post(secret="do navegador")
        edit = {"user": "ana", "channel": "geral", "seq": seq, "message": "corrigido"}
        self.refused("sem_permissao", "edit", **edit)
        self.refused("sem_permissao", "edit", **edit, secret="outro")
        self.refused("sem_permissao", "edit", **{**edit, "user": "bia"}, secret="do navegador")
        self.done("edit", **edit, secret="do navegador")
        self.assertEqual(self.texts(channel="geral"), ["corrigido"])
        self.patch(requests, "OWNED_SECONDS", 1.0)
        self.cluster.run(2)
        self.refused("sem_permissao", "delete", user="ana", channel="geral", seq=seq, secret="do navegador")


class ChannelTests(ConversingCase):
    def setUp(self):
        super().setUp()
        self.ana = self.token("ana")
        self.done("channel", user="ana", channel="turma", token=self.ana)

    def set(self, setting, value, **fields):
        self.done("set", user="ana", channel="turma", setting=setting, value=value, token=self.ana, **fields)

    def test_a_title(self):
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

    def test_an_archive(self):
        self.post(channel="turma", token=self.ana)
        self.set("arquivado", True)
        self.refused("sem_permissao", "publish", user="bia", channel="turma", message="oi")
        self.assertEqual(self.done("channels")["arquivados"], ["turma"])
        self.assertEqual(self.texts(channel="turma"), ["olhem"])
        self.set("arquivado", None)
        self.post(channel="turma", token=self.ana)

    def test_a_deleted_channel(self):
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

    def test_an_edit_that_is_sent_again_after_its_post_was_removed(self):
        """The second refusal must not say that there was no edit."""
        self.post(channel="turma", token=self.ana)
        edit = {"user": "ana", "channel": "turma", "seq": 1, "message": "vejam", "token": self.ana}
        self.done("edit", **edit, id="1")
        self.post(channel="turma", token=self.ana)
        self.set("guardar_posts", 1)
        self.cluster.run(2 * retention.LOOK_SECONDS)
        answers = [self.ask("edit", **edit, id=id_) for id_ in ("1", "2")]
        found = [(answer["erro"], answer["definitivo"]) for answer in answers]
        self.assertEqual(found, [("mensagem_inexistente", False), ("mensagem_inexistente", True)])

    def test_an_edit_that_is_sent_again_after_its_channel_was_deleted(self):
        self.post(channel="turma", token=self.ana)
        edit = {"user": "ana", "channel": "turma", "seq": 1, "message": "vejam", "token": self.ana}
        self.done("edit", **edit, id="1")
        self.set("removido", True)
        answers = [self.ask("edit", **edit, id=id_) for id_ in ("1", "2")]
        found = [(answer["erro"], answer["definitivo"]) for answer in answers]
        self.assertEqual(found, [("canal_inexistente", False), ("canal_inexistente", True)])

    def test_a_deleted_channel_is_not_what_anybody_means(self):
        self.set("removido", True)
        self.assertNotIn("parecido", self.ask("history", channel="Turma"))
        self.done("channel", user="bia", channel="Turma", conferir=True)

    def test_a_deleted_channel_that_kept_some_posts_only(self):
        self.set("guardar_posts", 1)
        self.cluster.run(2 * retention.LOOK_SECONDS)
        self.set("removido", True)
        self.cluster.run(2 * retention.LOOK_SECONDS)
        self.assertEqual(self.done("channels")["channels"], ["geral"])
