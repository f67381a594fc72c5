"""Tests that cancelled and abandoned uploads release their quota, on an in-memory board."""

from bulletin.core.board.handlers import uploads
from tests.core.server.case import BYTES, AttachmentTestCase
from tests.support.board_size import on_three_servers

FIRST, SECOND, THIRD, NEW = (digit * 32 for digit in "cba0")
IDLE = 2.0


class UploadTests(AttachmentTestCase):
    """Each test has a quota that is enough for three files."""

    def setUp(self):
        super().setUp()
        self.patch(uploads, "UPLOAD_IDLE_SECONDS", IDLE)
        self.patch(uploads, "DRAFT_IDLE_SECONDS", 3 * IDLE)
        for space in ("espaco_aberto", "espaco_conta"):
            self.administer("set", setting=space, value=3 * len(BYTES))

    def begin(self, *files, **fields):
        for file in files:
            self.done("upload", **self.piece(file, 1, **fields))

    def resumes(self, file, **fields):
        return "erro" not in self.ask("upload", **self.piece(file, 2, **fields))

    def test_cancelling_an_upload_frees_its_quota_immediately(self):
        self.begin(FIRST, SECOND)
        self.upload(THIRD)
        self.refused("sem_espaco", "upload", **self.piece(NEW, 1))
        for file in (FIRST, THIRD, THIRD):
            self.done("cancel_upload", user="ana", file=file)
        self.upload(NEW)
        self.upload("1" * 32)
        self.assertEqual([self.resumes(file) for file in (FIRST, SECOND, THIRD)], [False, True, False])

    def test_user_cannot_cancel_an_already_attached_upload_or_another_users_upload(self):
        bia = self.token("bia")
        self.upload(FIRST)
        self.post(FIRST)
        self.begin(SECOND, user="bia", token=bia)
        for file in (FIRST, SECOND):
            self.refused("arquivo_inexistente", "cancel_upload", user="ana", file=file)
        self.done("download", file=FIRST)
        self.assertTrue(self.resumes(SECOND, user="bia", token=bia))

    @on_three_servers
    def test_longest_idle_upload_is_evicted_and_the_others_can_resume(self):
        self.begin(FIRST, SECOND, THIRD)
        self.cluster.run(IDLE + 0.5)
        self.upload(NEW)
        self.assertEqual([self.resumes(file) for file in (FIRST, SECOND, THIRD)], [False, True, True])
        self.post(SECOND, THIRD, NEW)
        self.cluster.settle()
        self.assertEqual(len(self.cluster.digests()), 1)

    def test_old_upload_that_still_receives_pieces_is_not_evicted(self):
        large = BYTES * 3
        self.begin(FIRST, data=large)
        self.cluster.run(IDLE + 0.5)
        self.assertTrue(self.resumes(FIRST, data=large))
        self.refused("sem_espaco", "upload", **self.piece(NEW, 1))

    def test_no_upload_is_evicted_if_that_would_not_free_enough_space(self):
        self.upload(FIRST)
        self.post(FIRST)
        self.begin(SECOND, THIRD)
        self.cluster.run(3 * IDLE + 0.5)
        self.refused("sem_espaco", "upload", **self.piece(NEW, 1, BYTES * 3))
        self.assertTrue(self.resumes(SECOND) and self.resumes(THIRD))

    def test_complete_upload_may_stay_idle_longer_than_an_incomplete_one_before_it_is_evicted(self):
        self.upload(FIRST)
        self.upload(SECOND)
        self.begin(THIRD)
        self.cluster.run(IDLE + 0.5)
        self.refused("sem_espaco", "upload", **self.piece(NEW, 1, BYTES * 2))
        self.cluster.run(2 * IDLE)
        self.begin(NEW, data=BYTES * 2)
        self.assertEqual([self.resumes(file) for file in (FIRST, SECOND, THIRD)], [False, True, False])

    def test_uploads_of_other_accounts_are_not_evicted(self):
        bia = self.token("bia")
        self.begin(FIRST, user="bia", token=bia)
        self.upload(SECOND, BYTES * 3)
        self.post(SECOND)
        self.cluster.run(IDLE + 0.5)
        self.refused("sem_espaco", "upload", **self.piece(NEW, 1))
        self.assertTrue(self.resumes(FIRST, user="bia", token=bia))
