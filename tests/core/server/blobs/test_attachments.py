"""Tests of uploading, attaching and downloading files."""

from bulletin.core.limits import MIB
from bulletin.core.server import dates, retention
from bulletin.core.server.reading import reads
from tests.core.server.case import BYTES, PHOTO, PLAN, AttachmentTestCase
from tests.support.board_size import on_three_servers


class FileTests(AttachmentTestCase):
    def test_upload_resumes_only_with_the_same_content(self):
        self.done("upload", **self.piece(PHOTO, 1))
        self.refused("arquivo_inexistente", "upload", **self.piece(PHOTO, 1, b"x" * len(BYTES)))
        self.upload(PHOTO)
        self.refused("arquivo_inexistente", "upload", **self.piece(PHOTO, 2, b"x" * len(BYTES)))

    @on_three_servers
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
            self.assertNotIn(PHOTO, server.replica.board.settings.by_subject("arquivo"))
        self.refused("arquivo_inexistente", "download", file=PHOTO)
        self.assertNotIn("arquivos", self.page()[0])

    def test_attachment_names_count_towards_the_byte_limit_of_history_and_search_pages(self):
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

    @on_three_servers
    def test_local_read_of_a_just_posted_attachment_returns_all_its_pieces(self):
        """A server may know about the file before it has written the file's last pieces to its database."""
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
        files = self.cluster.leader.replica.board.settings.by_subject("arquivo")
        self.cluster.until(lambda: PHOTO not in files)
        self.assertIn(PLAN, files)
        self.patch(retention, "DAY", 1.0)
        self.patch(dates, "CLOCK_STABLE_SECONDS", 0.0)
        self.cluster.until(
            lambda: PLAN not in self.cluster.leader.replica.board.settings.by_subject("arquivo")
        )
