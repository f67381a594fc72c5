"""Tests of the descriptions of attachments."""

from bulletin.core.board.settings import FILE
from bulletin.core.limits import FILE_NAME_BYTES_MAX
from bulletin.core.store.records import decode_setting
from tests.core.server.case import AttachmentTestCase

PHOTO = "ab" * 16
TEXT = "Um *triângulo*\n<b>retângulo</b>, @bia"


def described(description):
    return [{"id": PHOTO, "name": "a.png", "description": description}]


class DescriptionTests(AttachmentTestCase):
    def setUp(self):
        super().setUp()
        self.ana = {"user": "ana", "token": self.token("ana")}
        self.upload(PHOTO, b"x", **self.ana)
        self.publish = {**self.ana, "channel": "geral", "message": "olhem"}

    def stored_file(self):
        self.cluster.run(1)
        rows = self.cluster.leader.disk.database.execute("SELECT key, body FROM settings")
        return [row.value for row in (decode_setting(*each) for each in rows) if row.setting == FILE]

    def found(self, text):
        self.cluster.run(1)
        return [post["seq"] for post in self.done("search", **self.ana, text=text)["messages"]]

    def test_description_is_read_searched_and_deleted_with_its_post(self):
        self.done("publish", **self.publish, files=described(TEXT))
        (post,) = self.page()
        self.assertEqual((post["arquivos"][0]["descricao"], post.get("mencoes")), (TEXT, None))
        self.assertEqual(self.found("triangulo"), [1])
        self.done("delete", **self.ana, channel="geral", seq=1)
        self.assertEqual((self.found("triangulo"), self.stored_file()), ([], []))

    def test_anonymous_question_keeps_the_description_of_a_renamed_file(self):
        owner = {"user": "bia", "token": self.token("bia"), "channel": "forum"}
        self.done("channel", **owner)
        for setting in ("fios", "anonimas"):
            self.done("set", **owner, setting=setting, value=True)
        self.done("ask_anonymously", **self.publish | {"channel": "forum"}, files=described(TEXT))
        (file,) = self.page(channel="forum")[0]["arquivos"]
        self.assertEqual((file["nome"], file["descricao"]), ("1.png", TEXT))

    def test_description_shares_the_limit_of_the_name_and_has_no_control_characters(self):
        room = FILE_NAME_BYTES_MAX - len("a.png")
        refusal = self.ask("publish", **self.publish, files=described("x" * (room + 1)))
        self.assertEqual((refusal["sobre"], refusal["cabem"]), ("descricao", room))
        for invalid in ("\x1b[2J", ["a"], 1):
            self.refused("campo_invalido", "publish", **self.publish, files=described(invalid))
        self.done("publish", **self.publish, files=described("x" * room))

    def test_blank_description_is_not_stored(self):
        self.done("publish", **self.publish, files=described(" \n"))
        self.assertNotIn("descricao", self.page()[0]["arquivos"][0])
        self.assertEqual([len(value) for value in self.stored_file()], [10])
