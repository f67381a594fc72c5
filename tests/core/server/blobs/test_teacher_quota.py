"""The teachers' quota, and the warning before a quota ends."""

from tests.core.server.auth.bot_case import key
from tests.core.server.case import PHOTO, PLAN
from tests.core.server.set_up_case import SetUpBoardTestCase

GIB = 2**30


class TeacherQuotaTests(SetUpBoardTestCase):
    def quota(self, who):
        """Return the quota in GiB that refuses a huge file."""
        return self.ask("upload", **self.piece(PHOTO, 1, **who, size=99 * GIB))["quota"] / GIB

    def assert_quotas(self, teacher, pupil):
        shown = self.done("settings", **self.bia)["settings"]["espaco_professor"] / GIB
        self.assertEqual((self.quota(self.ana), shown, self.quota(self.bia)), (teacher, teacher, pupil))

    def test_teachers_get_more_at_a_school_unless_the_operator_has_set_a_quota(self):
        self.change(self.ana, "arquivo_max", 99 * GIB)
        self.assert_quotas(1, 1)
        for setting, value, teacher, pupil in (
            ("finalidade", "equipe", 1, 1),
            ("finalidade", "universidade", 16, 1),
            ("finalidade", "escola", 16, 1),
            ("espaco_conta", 2 * GIB, 2, 2),
            ("espaco_professor", 5 * GIB, 5, 2),
        ):
            self.change(self.ana, setting, value)
            self.assert_quotas(teacher, pupil)
        self.change(self.ana, "convida", True, which="bia")
        self.done("add_bot", **self.bia, name="robo", key=key("robo"))
        self.assertEqual((self.quota(self.bia), self.quota({"user": "robo", "token": key("robo")})), (5, 5))

    def test_the_warning_and_the_refusal_say_what_the_trash_holds(self):
        def upload(file, size):
            reply = self.ask("upload", **self.piece(file, 1, bytes(size), **self.ana))
            return [reply.get(field) for field in ("erro", "quota_used", "quota", "quota_in_trash")]

        self.change(self.ana, "espaco_conta", 100)
        self.private_channel("velho")
        self.assertEqual(upload(PHOTO, 79), [None] * 4)
        self.post(PHOTO, **self.ana, channel="velho")
        self.assertEqual(upload(PLAN, 1), [None, 80, 100, None])
        self.done("trash", **self.ana, channel="velho")
        self.assertEqual(upload("b" * 32, 1), [None, 81, 100, 79])
        self.assertEqual(upload("c" * 32, 20), ["sem_espaco", 81, 100, 79])
        self.done("delete_trashed", **self.ana, channel="velho")
        self.cluster.run(1)
        self.assertEqual(upload("c" * 32, 90), [None, 92, 100, None])
