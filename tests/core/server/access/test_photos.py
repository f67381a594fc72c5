"""Profile photos: which uploads become one, who can fetch it, and when its file ends."""

from base64 import b64decode, b64encode
from itertools import count

from bulletin.core.board.settings import FILE
from bulletin.core.errors import Reason
from bulletin.core.limits import PHOTO_BYTES_MAX, PIECE_BYTES
from tests.core.server.access.joining_case import JoiningCase

PICTURE = b"\xff\xd8\xff a face"
NO_SUCH_FILE = "arquivo_inexistente"


class PhotoCase(JoiningCase):
    def setUp(self):
        super().setUp()
        self.ids = (f"{number:032x}" for number in count(1))
        self.photo = self.choose_photo("ana")

    def send_file(self, user, content=PICTURE, size=None):
        file = next(self.ids)
        self.do(
            user, "upload", file=file, size=size or len(content), part=1, data=b64encode(content).decode()
        )
        return file

    def choose_photo(self, user):
        file = self.send_file(user)
        self.do(user, "set_profile", photo=file)
        return file

    def shown(self, user="ana", reader="bia"):
        return self.do(reader, "find_people", names=[user])["people"][0].get("photo")

    def fetch(self, reader, file=None):
        """Return a file's content, or the code of the refusal."""
        reply = self.send(reader, "download", file=file or self.photo)
        return reply.get("erro") or b64decode(reply["partes"][0])

    def stored_files(self):
        return set(self.cluster.leader.replica.board.settings.by_subject(FILE))


class ChoiceTests(PhotoCase):
    def test_photo_is_a_jpeg_with_a_fixed_name(self):
        reply = self.do("bia", "download", file=self.shown())
        self.assertEqual(
            (reply["nome"], reply["tipo"], self.fetch("bia")), ("photo.jpg", "image/jpeg", PICTURE)
        )

    def test_only_an_own_complete_and_unused_upload_becomes_one(self):
        attached, scheduled = self.send_file("ana"), self.send_file("ana")
        post = {"channel": "salaries", "message": "See"}
        self.do("ana", "publish", **post, files=[{"id": attached, "name": "a.jpg"}])
        self.do("ana", "schedule", **post, at=self.in_days(1), files=[{"id": scheduled, "name": "b.jpg"}])
        unfinished = self.send_file("ana", bytes(PIECE_BYTES), size=PIECE_BYTES + 1)
        others = self.send_file("bia"), self.choose_photo("bia")
        for file in attached, scheduled, unfinished, *others, "f" * 32:
            self.expect(NO_SUCH_FILE, "ana", "set_profile", photo=file)
        self.assertEqual((self.shown(), self.fetch("bia")), (self.photo, PICTURE))

    def test_size_is_limited(self):
        too_large = self.send_file("ana", bytes(PHOTO_BYTES_MAX + 1))
        self.expect(Reason.PHOTO_TOO_LARGE.word, "ana", "set_profile", photo=too_large)
        self.do("ana", "set_profile", photo=self.send_file("ana", bytes(PHOTO_BYTES_MAX)))

    def test_photo_survives_other_changes_and_can_be_neither_cancelled_nor_attached(self):
        self.do("ana", "set_profile", photo=self.photo)
        self.do("ana", "set_profile", about="Payroll")
        self.expect(NO_SUCH_FILE, "ana", "cancel_upload", file=self.photo)
        files = [{"id": self.photo, "name": "me.jpg"}]
        self.expect(NO_SUCH_FILE, "ana", "publish", channel="salaries", message="Me", files=files)
        self.assertEqual(self.fetch("bia"), PICTURE)

    def test_administrators_give_nobody_a_photo(self):
        for uploader in "root", "bia":
            self.expect("sem_permissao", "root", "set_profile", which="bia", photo=self.send_file(uploader))


class ReaderTests(PhotoCase):
    def test_guest_fetches_only_the_photos_in_sight(self):
        hidden = self.choose_photo("bia")
        self.invite_guest("gil", "salaries")
        self.change("ana", "privado", channel="salaries")
        self.add("ana", "gil", channel="salaries")
        own = self.choose_photo("gil")
        self.assertEqual([self.fetch("gil", each) for each in (self.photo, own)], [PICTURE, PICTURE])
        self.assertEqual((self.fetch("gil", hidden), self.fetch("bia", own)), (NO_SUCH_FILE, PICTURE))

    def test_without_profiles_only_the_owner_and_the_operator_fetch_it(self):
        for setting, hiding, showing in ("perfis", "desligados", None), ("politica", "aberto", "convite"):
            self.do("root", "set", setting=setting, value=hiding)
            fetched = [self.fetch(reader) for reader in ("ana", "bia", "root")]
            self.assertEqual((self.shown(), fetched), (None, [PICTURE, NO_SUCH_FILE, NO_SUCH_FILE]))
            self.assertTrue(self.operate("download", file=self.photo)["partes"])
            self.assertIn("erro", self.ask("download", user="ana", file=self.photo))
            self.do("root", "set", setting=setting, value=showing)
        self.assertEqual(self.fetch("bia"), PICTURE)

    def test_stranger_gets_nothing(self):
        for claimed in {}, {"user": "ana"}:
            self.assertIn("erro", self.ask("download", file=self.photo, **claimed))


class EndTests(PhotoCase):
    def assert_gone(self, *, kept=()):
        self.assertEqual((self.fetch("root"), self.stored_files()), (NO_SUCH_FILE, set(kept)))

    def test_replacement(self):
        new = self.choose_photo("ana")
        self.assert_gone(kept=[new])
        self.assertEqual((self.shown(), self.fetch("bia", new)), (new, PICTURE))

    def test_own_removal(self):
        self.do("ana", "set_profile", remove=["photo"])
        self.assert_gone()

    def test_moderation(self):
        self.do("root", "set_profile", which="ana", remove=["photo"])
        self.assert_gone()

    def test_removal_from_the_board(self):
        self.do("root", "set", setting="banido", which="ana", value=True)
        self.assert_gone()

    def test_removal_of_the_password(self):
        self.operate("set", setting="senha", which="ana", value=None)
        self.assert_gone()

    def test_first_step_of_an_erasure(self):
        self.operate("erase_user", which="ana")
        self.assert_gone()
