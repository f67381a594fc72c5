"""Tests who gets the report of a post, what it shows them, and when its copy goes."""

import json

from bulletin.core.board.access.reviewers import neglected_reports
from bulletin.core.board.commands import token_id
from bulletin.core.board.handlers import reports
from bulletin.core.board.subjects import reports as stored_reports
from tests.core.server.access.report_case import (
    ADMINISTRATORS,
    MODERATORS,
    OTHER,
    ROOM,
    TEXT,
    USERS,
    ReportTestCase,
)
from tests.core.server.case import PHOTO, PLAN
from tests.core.server.push.push_case import KEYS, SERVICE

KEY = "bib_" + "k" * 32


class ReportTests(ReportTestCase):
    def test_preview_list_event_and_push_agree_on_the_reviewers(self):
        self.done("channel", channel="livre")
        group = self.by("author", "group", members=["victim", "teacher"])["channel"]
        for owner in ("author", "tutor", "head", "friend"):
            self.by(owner, "add_bot", name=f"{owner}_bot", key=KEY + owner)
            self.login[f"{owner}_bot"] = {"user": f"{owner}_bot", "token": KEY + owner}
        self.assign("friend_bot", "moderador")
        self.done("push_key")
        for user in USERS:
            self.by(user, "subscribe_push", subscription={"endpoint": f"{SERVICE}/{user}", "keys": KEYS})
        for author, channel, expected in (
            ("author", "sala", MODERATORS),
            ("author_bot", "sala", MODERATORS),
            ("author", "", ADMINISTRATORS),
            ("author", group, ADMINISTRATORS),
            ("author", "livre", ADMINISTRATORS),
            ("friend", "sala", ADMINISTRATORS),
            ("tutor", "sala", ADMINISTRATORS),
            ("tutor_bot", "sala", ADMINISTRATORS),
            ("head", "sala", {"deputy"}),
            ("head_bot", "", {"deputy"}),
        ):
            post = self.write(author, channel)
            self.cluster.run(6)
            self.gateway.requests.clear()
            cursor = self.by("head", "changes")["cursor"]
            preview = self.by("victim", "check_report", channel=channel, author=author)
            self.assertEqual(self.by("victim", "report", **post)["to_moderators"], expected == MODERATORS)
            self.cluster.run(6)
            pushed = {each.endpoint.path[1:] for each in self.gateway.requests}
            listing = self.reviewers()
            self.close(min(expected))
            told = {user for user in self.login if self.by(user, "changes", cursor=cursor)["deliveries"]}
            self.assertEqual([set(preview["reviewers"]), listing, told, pushed], [expected] * 4, post)
            self.assertNotIn(TEXT, str([each.payload for each in self.gateway.requests]))

    def test_webhook_post_does_not_go_to_its_creator(self):
        self.by("head", "create_webhook", name="ci", key=KEY, **ROOM)
        self.done("hook", user="ci", token=KEY, message=TEXT, **ROOM)
        self.by("head", "revoke_webhook", webhook=token_id(KEY), **ROOM)
        self.by("victim", "report", seq=1, **ROOM)
        self.assertEqual(self.reviewers(), {"deputy"})

    def test_webhook_named_like_a_user_accuses_its_creator(self):
        self.done("login", user="guest")
        self.by("teacher", "create_webhook", name="guest", key=KEY, **ROOM)
        self.done("hook", user="guest", token=KEY, message=TEXT, **ROOM)
        preview = self.by("victim", "check_report", author="guest", by_webhook=True, **ROOM)
        self.by("victim", "report", seq=1, **ROOM)
        self.assertEqual([set(preview["reviewers"]), self.reviewers()], [ADMINISTRATORS] * 2)
        self.assertEqual(self.listed("head")[0]["accused"], "teacher")

    def test_no_creator_of_a_shared_webhook_name_reviews_it(self):
        self.administer("set", setting="administrador", which="friend", value=True)
        for user in ("deputy", "head", "teacher"):
            self.by(user, "create_webhook", name="ci", key=KEY + user, **ROOM)
        self.done("hook", user="ci", token=KEY + "head", message=TEXT, **ROOM)
        cursor = self.by("head", "changes")["cursor"]
        self.by("victim", "report", seq=1, **ROOM)
        told = {user for user in self.login if self.by(user, "changes", cursor=cursor)["deliveries"]}
        self.assertEqual([self.reviewers(), told], [{"friend"}] * 2)
        self.assertEqual(self.listed("friend")[0]["accused"], "ci")
        while self.administer("erase_user", which="teacher", discard_evidence=True).get("more"):
            pass
        self.assertEqual(self.listed("friend"), [])

    def test_post_that_its_author_deleted_is_not_deleted_again(self):
        self.by("author", "delete", **self.report())
        cursor = self.by("author", "changes")["cursor"]
        self.close("tutor", delete=True)
        self.assertEqual(self.by("author", "changes", cursor=cursor)["deliveries"], [])

    def test_reports_share_a_push_and_a_pause_drops_it(self):
        self.done("push_key")
        for user in sorted(MODERATORS):
            self.by(user, "subscribe_push", subscription={"endpoint": f"{SERVICE}/{user}", "keys": KEYS})
        self.by("tutor", "set", setting="pausa", value=10)
        for _ in range(3):
            self.report()
        self.cluster.run(20)
        self.assertEqual([each.endpoint.path for each in self.gateway.requests], ["/teacher"])
        self.assertEqual(self.by("tutor", "settings")["settings"]["denuncias"], 3)

    def test_reporter_can_bypass_the_moderators_even_after_reporting_to_them(self):
        post = self.report()
        preview = self.by("victim", "check_report", author="author", to_administrators=True, **ROOM)
        self.by("victim", "report", reason="me magoou", to_administrators=True, **post)
        self.close("teacher")
        self.assertEqual([set(preview["reviewers"]), self.reviewers()], [ADMINISTRATORS] * 2)

    def test_blocked_reporter_is_listed_without_a_push(self):
        self.done("push_key")
        for user in sorted(MODERATORS):
            self.by(user, "subscribe_push", subscription={"endpoint": f"{SERVICE}/{user}", "keys": KEYS})
        self.by("tutor", "set", setting="bloqueado", which="victim", value=True)
        self.report()
        self.cluster.run(6)
        self.assertEqual([each.endpoint.path for each in self.gateway.requests], ["/teacher"])
        self.assertEqual(self.reviewers(), MODERATORS)

    def test_unreviewable_and_overdue_reports_are_counted(self):
        for author in ("author", "tutor", "head"):
            self.report(author)
        self.administer("set", setting="administrador", which="deputy")
        settings, filed_at = (
            self.cluster.leader.core.replica.board.settings,
            self.listed("head")[0]["timestamp"],
        )
        for days, overdue in ((6, {}), (8, {"sala": 1, "": 1})):
            counts = neglected_reports(settings, filed_at + days * 86_400)
            self.assertEqual(counts, {"unreviewable": 1, "overdue": overdue})

    def test_reviewers_follow_the_roles(self):
        self.report()
        for user, role, expected in (
            ("author", "moderador", ADMINISTRATORS),
            ("author", None, MODERATORS),
            ("tutor", None, {"teacher"}),
            ("teacher", None, ADMINISTRATORS),
        ):
            self.assign(user, role)
            self.assertEqual(self.reviewers(), expected)

    def test_report_outlives_its_channel_and_the_next_owner_gets_nothing(self):
        self.report(file=PHOTO)
        self.by("teacher", "set", setting="removido", value=True, **ROOM)
        self.by("friend", "channel", **ROOM)
        self.assertEqual(self.reviewers(), ADMINISTRATORS)
        self.assertEqual(self.refusal("friend", "download", file=PHOTO), "arquivo_inexistente")
        self.by("head", "download", file=PHOTO)
        self.close("head", delete=True)
        self.assertFalse(self.has_file())

    def test_copy_survives_edit_deletion_and_restart_for_reviewers_only(self):
        post = self.write(file=PHOTO)
        self.by("victim", "report", message="forjada", author="friend", **post)
        self.by("author", "edit", message="um elogio", **post)
        self.by("author", "delete", **post)
        self.cluster.run(2)
        server = self.cluster.leader
        server.kill()
        server.start()
        self.cluster.until(lambda: server.is_leader)
        (report,) = self.listed("tutor")
        self.assertEqual((report["author"], report["message"]), ("author", TEXT))
        self.assertIn("YWJj", str(self.by("tutor", "download", file=report["arquivos"][0]["id"])))
        for user in ("author", "victim", "head"):
            self.assertEqual(self.refusal(user, "download", file=PHOTO), "arquivo_inexistente")
        for operation in ("history", "files", "search"):
            self.assertNotIn(PHOTO, str(self.by("author", operation, text="montagem", **ROOM)))
        self.assertEqual(self.by("author", "search", text="montagem")["messages"], [])
        self.by("author", "cancel_upload", file=PHOTO)
        self.assertTrue(self.has_file())
        self.close("tutor")
        self.assertFalse(self.has_file())

    def test_reviewer_sees_and_deletes_only_the_reported_post(self):
        group = self.by("author", "group", members=["victim", "friend"])["channel"]
        for channel, reported, other in (("", PHOTO, PLAN), (group, "b" * 32, "c" * 32)):
            neighbour = self.write(channel=channel, text=OTHER, file=other)
            self.report(channel=channel, file=reported)
            conversation = {"channel": channel} if channel else {"user": "victim", "with": "author"}
            for operation, fields in (
                ("history", conversation),
                ("thread", neighbour),
                ("download", {"file": other}),
                ("delete", neighbour),
                ("report", neighbour),
            ):
                self.assertIn("erro", self.ask(operation, **self.login["head"] | fields), operation)
            seen = str([self.listed("head"), self.by("head", "search", text="outro")])
            self.assertEqual([text in seen for text in (TEXT, OTHER, group, "friend")], [True] + [False] * 3)
            self.by("head", "download", file=reported)
            cursor = self.by("author", "changes")["cursor"]
            self.close("head", delete=True)
            posts = self.by("victim", "history", **conversation)["messages"]
            self.assertEqual([bool(post.get("deleted")) for post in posts], [False, True])
            self.assertIn("deleted", str(self.by("author", "changes", cursor=cursor)))
            self.assertEqual(self.refusal("victim", "download", file=reported), "arquivo_inexistente")

    def test_dismissal_keeps_the_post_and_ends_access(self):
        self.report(channel="", file=PHOTO)
        id_ = self.listed("head")[0]["id"]
        for user in ("author", "victim", "teacher"):
            self.assertEqual(self.refusal(user, "close_report", report=id_), "denuncia_inexistente")
        self.close("head")
        self.by("victim", "download", file=PHOTO)
        self.assertEqual(self.refusal("head", "download", file=PHOTO), "sem_permissao")
        self.assertEqual(
            self.refusal("head", "close_report", report=id_, delete=True), "denuncia_inexistente"
        )

    def test_each_version_of_a_post_is_one_case(self):
        post = self.report(file=PHOTO)
        for _ in range(2):
            self.by("friend", "report", reason=" duas\r\nlinhas ", **post)
        self.by("author", "edit", message="pior", **post)
        self.by("friend", "report", **post)
        first, second, third = self.listed("tutor")
        self.assertEqual((second["case"], second["reason"]), (first["case"], "duas linhas"))
        self.close("tutor", delete=True)
        self.assertEqual(self.listed("tutor"), [third])

    def test_refusals_name_their_cause(self):
        self.assertEqual(self.refusal("author", "report", **self.write()), "propria_mensagem")
        self.administer("set", setting="administrador", which="deputy")
        self.assertEqual(self.refusal("victim", "report", **self.write("head")), "sem_revisor")

    def test_administrators_take_the_overflow_until_their_own_queue_is_full(self):
        self.patch(stored_reports, "REPORTS_BYTES_MAX", 1)
        self.report()
        self.assertFalse(self.by("victim", "check_report", author="author", **ROOM)["to_moderators"])
        self.report()
        self.assertEqual(self.refusal("friend", "report", **self.write()), "denuncias_lotadas")
        self.close("head")
        self.report(channel="")

    def test_quota_covers_bots_and_leaves_the_way_to_administrators_open(self):
        self.by("victim", "add_bot", name="robo", key=KEY)
        self.login["robo"] = {"user": "robo", "token": KEY}
        for _ in range(reports.OPEN_REPORTS_MAX):
            self.report()
        post = self.write()
        for user in ("victim", "robo"):
            self.assertEqual(self.refusal(user, "report", **post), "denuncias_demais")
        self.by("friend", "report", **post)
        self.report(channel="")
        self.close("tutor")
        self.by("victim", "report", **post)

    def test_long_list_comes_in_pages(self):
        for _ in range(4):
            self.report(text="x" * 60_000)
        first = self.by("tutor", "reports")
        rest = self.by("tutor", "reports", since=first["reports"][-1]["id"])
        self.assertEqual((first["more"], rest.get("more", False)), (True, False))
        self.assertEqual([each["seq"] for each in first["reports"] + rest["reports"]], [1, 2, 3, 4])

    def test_blocked_authors_message_can_be_reported(self):
        post = self.write(channel="")
        self.by("victim", "set", setting="bloqueado", which="author", value=True)
        self.by("victim", "report", **post)
        self.assertEqual(self.listed("head")[0]["message"], TEXT)

    def test_refused_report_does_not_copy_the_post_into_the_log(self):
        post = self.write()
        self.refusal("author", "report", **post)
        self.assertEqual(self.log().count(TEXT.encode()), 1)

    def log(self):
        files = self.cluster.leader.disk.files
        return b"".join(map(files.content, files.numbers()))

    def test_closed_report_leaves_the_log(self):
        self.report()
        self.assertIn(b"me magoou", self.log())
        self.close("tutor")
        self.cluster.run(120)
        self.assertNotIn(b"me magoou", self.log())

    def exported(self, user):
        entries, cursor = [], {}
        while page := self.administer("user_data", which=user, **cursor):
            entries += page.get("entries", ())
            if not page.get("cursor"):
                break
            cursor = {"cursor": page["cursor"]}
        return json.dumps([entry for entry in entries if entry["setting"] == "denuncia"])

    def test_the_audit_log_says_how_a_report_ended(self):
        for deletes in False, True:
            self.report()
            self.close("tutor", delete=deletes)
        entries = self.by("head", "settings", log=True)["settings"]["registro"]
        outcomes = [entry["valor"] for entry in entries if entry["ajuste"] == "denuncia"]
        self.assertEqual(outcomes, ["descartada", "aceita"])

    def test_only_the_reporter_exports_a_report(self):
        self.report()
        self.assertEqual([text in self.exported("victim") for text in ("me magoou", TEXT)], [True, False])
        self.assertEqual([self.exported(user) for user in ("author", "tutor")], ["[]", "[]"])

    def check_erasure(self, user):
        self.by("author", "delete", **self.report(file=PHOTO))
        while self.administer("erase_user", which=user, discard_evidence=True).get("more"):
            pass
        self.assertEqual((self.listed("tutor"), self.has_file()), ([], False))

    def test_erasing_the_author_removes_the_copy(self):
        self.check_erasure("author")

    def test_erasing_the_reporter_removes_the_copy(self):
        self.check_erasure("victim")
