"""Tests of how a reminder reaches its user, and of the marks that an upgrade saves."""

from tests.core.server.case import AccountsTestCase
from tests.core.server.mail.summary_case import SummaryCase
from tests.core.server.push.push_case import PushCase
from tests.support.memory_cluster import MemoryCluster
from tests.support.old_boards import converted


class PushTests(PushCase):
    def remind(self):
        self.done("schedule", **self.ana, dst="ana", message="lembrete", at=self.cluster.now.wall + 1)
        self.cluster.run(2)

    def test_reminder_is_pushed_and_a_typed_note_is_not(self):
        self.remind()
        self.done("message", **self.ana, dst="ana", message="nota")
        self.assertEqual(self.bodies(), ["lembrete"])

    def test_mention_in_a_scheduled_post_is_pushed_only_when_it_appears(self):
        self.done("schedule", **self.bia, channel="geral", message="@ana oi", at=self.cluster.now.wall + 60)
        self.assertEqual(self.bodies(), [])
        self.cluster.run(60)
        self.assertEqual(self.bodies(), ["@ana oi"])

    def test_reminder_respects_a_pause(self):
        self.done("set", **self.ana, setting="pausa", value=3600)
        self.remind()
        self.assertEqual(self.bodies(), [])


class MailTests(SummaryCase):
    def test_summary_counts_a_reminder_as_a_private_message(self):
        ana = {"user": "ana", "token": self.ana, "dst": "ana"}
        self.done("message", **ana, message="nota")
        self.done("schedule", **ana, message="lembrete", at=self.cluster.now.wall + 1)
        self.cluster.run(2)
        [mail] = self.round()
        self.assertEqual([(section.channel, section.count) for section in mail.content.sections], [("", 1)])


class UpgradeTests(AccountsTestCase):
    def setUp(self):
        self.cluster = MemoryCluster(7, size=1)
        self.cluster.form()
        self.ana = {"user": "ana", "token": self.token("ana")}
        for channel, is_threaded in ("geral", False), ("forum", True):
            self.done("channel", **self.ana, channel=channel, threads=is_threaded)
            for reply in 0, 1:
                self.done("publish", **self.ana, channel=channel, message="oi", reply=reply)
            self.done("mark_thread_unread", **self.ana, channel=channel, seq=2)

    def saved_after_upgrade(self):
        self.cluster = converted(self.cluster, 25)
        return [(item["channel"], item["seq"]) for item in self.done("later", **self.ana)["saved"]]

    def test_marks_in_a_teams_ordinary_channels_become_saved_posts(self):
        self.administer("set", setting="finalidade", value="equipe")
        self.assertEqual(self.saved_after_upgrade(), [("geral", 2)])

    def test_marks_on_other_boards_do_not(self):
        self.assertEqual(self.saved_after_upgrade(), [])
