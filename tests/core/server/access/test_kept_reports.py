"""Tests when a report is kept as evidence, who sees it, and when it goes."""

from bulletin.core.board.handlers import dates as date_rules
from bulletin.core.board.handlers.dates import DAY
from bulletin.core.board.subjects import reports as stored_reports
from bulletin.core.server import dates
from tests.core.server.access.report_case import ADMINISTRATORS, MODERATORS, OTHER, ROOM, TEXT, ReportTestCase
from tests.core.server.case import PHOTO


class KeptReportTests(ReportTestCase):
    def setUp(self):
        super().setUp()
        self.by("head", "set", setting="provas_dias", value=2)
        self.patch(dates, "CLOCK_STABLE_SECONDS", 0.0)

    def kept(self, user="deputy"):
        return self.by(user, "kept_reports")["reports"]

    def keep_one(self, *arguments):
        self.report(*arguments, file=PHOTO)
        self.close(min(self.reviewers()), delete=True)
        return self.kept()[0]["id"]

    def skip_days(self, days):
        self.cluster.ahead += days * DAY
        self.cluster.run(12)

    def erase(self, user, **fields):
        for _ in range(10):
            self.assertNotIn("erro", self.administer("erase_user", which=user, **fields))

    def test_each_way_of_deleting_keeps_one_copy_of_each_version(self):
        for delete in (
            lambda _: self.close("tutor", delete=True),
            lambda post: self.by("tutor", "delete", **post),
            lambda _: self.by("head", "delete_recent", which="author"),
        ):
            post = self.write()
            self.by("friend", "report", **post)
            self.by("victim", "report", reason="me magoou", **post)
            self.by("author", "edit", message=OTHER, **post)
            self.by("friend", "report", **post)
            self.assertEqual(len(self.listed("tutor")), 3)
            delete(post)
            copies = [
                (each["message"], each["reporter"]) for each in self.kept() if each["seq"] == post["seq"]
            ]
            self.assertEqual(copies, [(TEXT, "victim"), (OTHER, "friend")])

    def test_authors_deletion_and_a_dismissal_keep_nothing(self):
        self.by("author", "delete", **self.report(file=PHOTO))
        self.close("tutor")
        self.assertEqual((self.kept(), self.has_file()), ([], False))

    def test_moderators_deletion_leaves_a_report_to_the_administrators_open(self):
        post = self.write()
        self.by("victim", "report", to_administrators=True, **post)
        self.by("tutor", "delete", **post)
        self.assertEqual(self.reviewers(), ADMINISTRATORS)
        self.close("head", delete=True)
        self.assertEqual((self.reviewers(), len(self.kept())), (set(), 1))

    def test_only_administrators_who_are_not_accused_reach_it(self):
        id_ = self.keep_one("head")
        cursor = self.by("head", "changes")["cursor"]
        for user, login in self.login.items():
            settings = self.by(user, "settings")["ajustes"]
            reaches = {
                "erro" not in self.ask("keep_report", report=id_, days=1, **login),
                "erro" not in self.ask("download", file=PHOTO, **login),
                bool(self.kept(user)),
                "provas" in settings,
            }
            self.assertEqual((reaches, settings["denuncias"]), ({user == "deputy"}, 0), user)
            self.assertEqual(self.refusal(user, "close_report", report=id_), "denuncia_inexistente")
        told = {user for user in self.login if self.by(user, "changes", cursor=cursor)["deliveries"]}
        self.assertEqual(told, {"deputy"})
        self.assertNotIn("'prova'", str(self.by("head", "settings", log=True)))

    def test_it_ends_after_its_extension_but_not_right_after_a_gap(self):
        self.by("head", "keep_report", report=self.keep_one(), days=2)
        self.assertIn("'prova'", str(self.by("head", "settings", log=True)))
        self.patch(date_rules, "GRACE_SECONDS", 3000.0)
        for days, remains in (3, True), (10, True), (1 / 24, False):
            self.skip_days(days)
            self.assertEqual((bool(self.kept()), self.has_file()), (remains, remains), days)

    def test_without_room_the_post_goes_and_the_report_stays_open(self):
        id_ = self.keep_one()
        self.report(text=OTHER)
        self.patch(stored_reports, "REPORTS_BYTES_MAX", 1)
        self.close("tutor", delete=True)
        self.assertNotIn(OTHER, self.texts(**ROOM))
        self.assertEqual(self.reviewers(), MODERATORS)
        self.by("head", "keep_report", report=id_, days=0)
        self.close("tutor", delete=True)
        self.assertEqual(([each["message"] for each in self.kept()], self.has_file()), ([OTHER], False))

    def test_erasure_anonymizes_the_reporter_and_needs_consent_for_the_accused(self):
        self.keep_one("author", "")
        self.erase("victim")
        self.assertEqual(self.administer("erase_user", which="author")["motivo"], "tem_provas")
        [report] = self.kept()
        self.assertEqual((report["reporter"], report["reason"], report["message"]), ("(erased)", "", TEXT))
        self.by("head", "download", file=PHOTO)
        self.erase("author", discard_evidence=True)
        self.assertEqual((self.kept(), self.has_file()), ([], False))

    def test_open_report_prevents_an_erasure_with_or_without_a_period(self):
        self.by("author", "delete", **self.report())
        for days in 2, None:
            self.by("head", "set", setting="provas_dias", value=days)
            for user in "author", "victim":
                self.assertEqual(self.administer("erase_user", which=user)["motivo"], "tem_provas")
        self.erase("friend")
        self.assertEqual(len(self.listed("teacher")), 1)
        self.erase("author", discard_evidence=True)
        self.assertEqual(self.listed("teacher"), [])

    def test_at_level_26_an_open_report_prevents_an_erasure_only_while_a_period_is_set(self):
        self.patch(self.cluster.leader.replica.board, "level", 26)
        self.report()
        self.assertEqual(self.administer("erase_user", which="author")["motivo"], "tem_provas")
        self.by("head", "set", setting="provas_dias", value=None)
        self.erase("author")
        self.assertEqual(self.listed("teacher"), [])

    def test_it_has_the_titles_of_its_class_until_that_is_deleted(self):
        space = {"space": "mat101", "channels": [{"title": "Conversa"}], "members": ["author", "victim"]}
        self.by("teacher", "create_space", **space)
        self.by("teacher", "set", setting="titulo_espaco", channel="mat101", value="Cálculo")
        self.keep_one("author", "mat101")
        self.by("teacher", "trash", channel="mat101", whole_space=True)
        [report] = self.kept()
        self.assertEqual((report["space_title"], report["channel_title"]), ("Cálculo", "Conversa"))
        self.by("teacher", "delete_trashed", channel="mat101")
        self.by("friend", "create_space", **space)
        self.assertNotIn("space_title", self.kept()[0])
        self.by("head", "download", file=PHOTO)

    def test_asker_stays_hidden_and_can_be_looked_up_after_the_channel_is_deleted(self):
        for setting in "fios", "anonimas":
            self.by("teacher", "set", setting=setting, value=True, **ROOM)
        post = ROOM | {"seq": self.by("author", "ask_anonymously", message=TEXT, **ROOM)["seq"]}
        self.by("victim", "report", **post)
        self.close("tutor", delete=True)
        self.by("teacher", "set", setting="removido", value=True, **ROOM)
        self.assertNotIn("author", self.kept()[0].values())
        self.assertEqual(self.by("head", "reveal_asker", **post)["asker"], "author")
        self.assertEqual(self.administer("erase_user", which="author")["motivo"], "tem_provas")
        self.by("friend", "channel", **ROOM)
        self.assertIn("erro", self.ask("reveal_asker", **post | self.login["friend"]))
