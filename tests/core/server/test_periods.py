"""Tests of the operator's periods, after which private messages and the posts of all channels expire."""

from bulletin.core.board.handlers.dates import DAY
from bulletin.core.board.settings import FILE, READ_GENERATION, READ_POSITION, TRUSTED_DATE
from bulletin.core.server import dates
from bulletin.core.server.reading import period_queries
from tests.core.server.case import PHOTO, PLAN
from tests.core.server.set_up_case import SetUpBoardTestCase
from tests.support.board_size import on_three_servers


class PeriodCase(SetUpBoardTestCase):
    """Ana, Bia and Dora have passwords, and share a group."""

    def setUp(self):
        super().setUp()
        self.patch(dates, "CLOCK_STABLE_SECONDS", 0.0)
        self.dora = {"user": "dora", "token": self.token("dora")}
        self.group = self.done("group", **self.ana, members=["bia", "dora"])["channel"]
        self.cluster.until(lambda: self.settings.get(TRUSTED_DATE))

    @property
    def settings(self):
        return self.cluster.leader.replica.board.settings

    def jump(self, days):
        self.cluster.ahead += days * DAY
        self.cluster.until(lambda: self.settings.get(TRUSTED_DATE).time > self.cluster.now.wall - 3700)
        self.cluster.run(1)

    def pass_days(self, days):
        """Let time pass without a gap in the date."""
        for _ in range(int(days // 3)):
            self.jump(3)
        self.jump(days % 3)

    def expire(self, kind, days):
        self.assertNotIn("erro", self.administer("set_period", kind=kind, days=days))

    def write(self, who, to, text, **fields):
        return self.done("message", **who, dst=to, message=text, **fields)["seq"]

    def conversation(self, who, partner):
        return self.texts(**who, com=partner)

    def write_everywhere(self, text):
        self.write(self.ana, "bia", text)
        self.say(self.ana, text, self.group)
        self.say(self.ana, text)

    def everywhere(self):
        """Return the texts of the private conversation, the group and the channel."""
        in_channels = (self.texts(**self.ana, channel=name) for name in (self.group, "geral"))
        return [self.conversation(self.ana, "bia"), *in_channels]


class WaitTests(PeriodCase):
    def setUp(self):
        super().setUp()
        self.write_everywhere("old")
        self.pass_days(40)
        self.write_everywhere("new")

    def test_each_period_deletes_only_its_posts_and_only_after_seven_days(self):
        both, new = ["old", "new"], ["new"]
        self.expire("private", 30)
        self.pass_days(3)
        self.expire("channels", 30)
        self.pass_days(3.9)
        self.assertEqual(self.everywhere(), [both, both, both])
        self.pass_days(0.2)
        self.assertEqual(self.everywhere(), [new, new, both])
        self.pass_days(3)
        self.assertEqual(self.everywhere(), [new, new, new])
        self.pass_days(19)
        self.assertEqual(self.everywhere(), [new, new, new])
        self.pass_days(2)
        self.assertEqual(self.everywhere(), [[], [], []])

    def test_only_a_shorter_period_restarts_the_wait_and_a_longer_one_does_not_end_it(self):
        self.expire("private", 32)
        self.pass_days(6)
        self.expire("private", 30)
        for days in 30, 31:
            self.pass_days(3)
            self.expire("private", days)
        self.pass_days(0.5)
        self.assertEqual(self.conversation(self.ana, "bia"), ["old", "new"])
        self.pass_days(1)
        self.assertEqual(self.conversation(self.ana, "bia"), ["new"])

    def test_longer_period_and_never_apply_at_once(self):
        self.expire("private", 50)
        self.expire("channels", 50)
        self.pass_days(9)
        self.expire("private", 55)
        self.expire("channels", None)
        self.pass_days(5)
        self.assertEqual(self.everywhere(), [["old", "new"]] * 3)
        self.pass_days(3)
        self.assertEqual(self.everywhere(), [["new"], ["new"], ["old", "new"]])
        logged = [entry[1:] for entry in self.audited() if entry[1].startswith("prazo")]
        self.assertEqual(logged[2:], [("prazo_privadas", "", 55), ("prazo_canais", "", None)])

    def test_date_that_is_60_days_ahead_skips_no_wait(self):
        self.expire("private", 30)
        self.expire("channels", 30)
        self.change(self.ana, "guardar_dias", 3650, channel="geral")
        self.jump(60)
        self.cluster.run(12)
        self.assertEqual(
            [self.settings.posts.purged_seq(name) for name in ("bia", self.group, "geral")], [0] * 3
        )

    def test_owner_can_only_shorten_the_period_of_a_channel(self):
        self.private_channel("brief")
        self.say(self.ana, "new", "brief")
        self.change(self.ana, "guardar_dias", 2, channel="brief")
        self.change(self.ana, "guardar_dias", 3650, channel="geral")
        self.expire("channels", 30)
        self.pass_days(8)
        self.assertEqual([self.texts(**self.ana, channel=name) for name in ("geral", "brief")], [["new"], []])

    def test_archived_channel_expires_and_the_trash_pauses(self):
        self.private_channel("trashed")
        self.say(self.ana, "late", "trashed")
        self.expire("channels", 30)
        self.change(self.ana, "arquivado", True, channel="geral")
        self.pass_days(15)
        self.done("trash", **self.ana, channel="trashed")
        self.pass_days(18)
        self.assertEqual(self.texts(channel="geral"), [])
        self.assertEqual([item["keep_days"] for item in self.done("list_trash", **self.ana)["items"]], [30])
        self.assertEqual(self.settings.posts.purged_seq("trashed"), 0)
        self.done("restore", **self.ana, channel="trashed")
        self.pass_days(1)
        self.assertEqual(self.texts(**self.ana, channel="trashed"), [])

    def test_preview_counts_the_undeleted_posts_that_are_too_old_after_the_wait(self):
        self.patch(period_queries, "STREAMS_READ_MAX", 1)
        self.done("delete", **self.ana, channel="geral", seq=1)

        def count(kind, days):
            pages = [self.administer("preview_period", kind=kind, days=days)]
            while cursor := pages[-1].get("cursor"):
                pages.append(self.administer("preview_period", kind=kind, days=days, cursor=cursor))
            self.assertApproximates(pages[0]["start"], self.cluster.now.wall + 7 * DAY, 60)
            return sum(page["deleted_posts"] for page in pages)

        self.assertEqual([count("private", 46), count("private", 48), count("channels", 30)], [2, 0, 0])
        self.pass_days(24)
        self.assertEqual([count("private", 30), count("channels", 30)], [4, 1])

    def test_fewer_than_30_days_are_refused(self):
        for days in 29, 0, -1, 36_501, "30", True:
            self.assertEqual(
                self.administer("set_period", kind="private", days=days)["erro"], "campo_invalido"
            )


class InboxTests(PeriodCase):
    def purge(self):
        """Let all that has been written expire."""
        self.expire("private", 30)
        self.pass_days(33)

    def test_only_a_reported_message_leaves_its_text_and_its_file(self):
        self.upload(PHOTO, b"marked photo", **self.ana)
        self.upload(PLAN, b"reported plan", **self.dora)
        saved = self.write(self.ana, "bia", "marked saved", files=[{"id": PHOTO, "name": "marked.txt"}])
        self.done("remind", **self.bia, dst="bia", seq=saved, at=self.cluster.now.wall + 90 * DAY)
        self.done("react", **self.bia, dst="bia", seq=saved, emoji="👍")
        reported = self.write(self.dora, "bia", "reported insult", files=[{"id": PLAN, "name": "plan.txt"}])
        self.done("report", **self.bia, seq=reported)
        self.write(self.bia, "bia", "marked note")
        self.done("poll", **self.bia, channel=self.group, question="marked poll", options=["a", "b"])
        self.write(self.ana, "caio", "marked for somebody who is erased")
        while self.administer("erase_user", which="caio").get("more"):
            pass
        self.purge()
        self.cluster.run(30)

        disk = self.cluster.leader.disk
        names = disk.database.execute("SELECT name FROM sqlite_schema WHERE type = 'table'").fetchall()
        stored = repr([disk.database.execute(f"SELECT * FROM {name}").fetchall() for (name,) in names])
        self.assertNotIn("marked", stored)
        self.assertIn("reported insult", stored)
        self.assertEqual([*self.settings.by_subject(FILE)], [PLAN])
        [item] = self.done("saved", **self.bia)["saved"]
        self.assertNotIn("post", item)
        self.assertEqual(self.conversation(self.ana, "(erased)"), [])
        self.refused("mensagem_inexistente", "react", **self.bia, dst="bia", seq=saved, emoji="👍")
        self.refused("sem_permissao", "edit", **self.ana, dst="bia", seq=saved, message="late")

    def test_only_the_inbox_itself_tells_how_many_messages_are_gone(self):
        for who, to in (self.ana, "bia"), (self.dora, "bia"), (self.bia, "ana"):
            self.write(who, to, "old")
        self.purge()
        self.assertEqual(self.done("history", **self.bia)["apagado_ate"], 2)
        for who, partner in (self.ana, "bia"), (self.bia, "ana"):
            page = self.done("history", **who, com=partner)
            self.assertEqual((page["messages"], page.get("apagado_ate", 0)), ([], 0))
        self.refused("sem_permissao", "history", user="bia", token=self.ana["token"])
        self.assertEqual(self.write(self.ana, "bia", "new"), 3)
        self.assertEqual(self.conversation(self.bia, "ana"), ["new"])

    def test_purge_forgets_former_partners_but_lists_those_with_a_message_left(self):
        self.say(self.ana, "stays")
        self.change(self.bia, "lido", 1, which="geral")
        self.change(self.bia, "lido", self.write(self.ana, "bia", "old"), which="ana", generation=1)
        self.change(self.bia, "lido", self.write(self.dora, "bia", "old"), which="dora")
        self.expire("private", 30)
        self.pass_days(15)
        self.write(self.bia, "dora", "unanswered")
        self.change(self.bia, "lido", self.write(self.caio, "bia", "recent"), which="caio")
        self.pass_days(18)
        self.assertEqual(sorted(self.settings.get_all(READ_POSITION, "bia")), ["caio", "geral"])
        self.assertEqual(self.settings.get_all(READ_GENERATION, "bia"), {})
        latest = self.done("unread", **self.bia, final=True)["latest"]
        self.assertCountEqual([post["message"] for post in latest], ["unanswered", "recent"])

    def test_purge_of_an_inbox_causes_no_event_and_no_publication(self):
        self.change(self.bia, "lido", self.write(self.ana, "bia", "old"), which="ana")
        self.expire("private", 30)
        self.pass_days(27)
        cursor = self.done("changes", **self.bia)["cursor"]
        self.cluster.leader.published.clear()
        self.pass_days(6)
        self.assertEqual(self.conversation(self.bia, "ana"), [])
        self.assertEqual(self.done("changes", **self.bia, cursor=cursor)["deliveries"], [])
        self.assertEqual(
            [topic for topic, body in self.cluster.leader.published if b"bia" in topic + body], []
        )


@on_three_servers
class ScanTests(PeriodCase):
    """Twelve inboxes have a message that expires when the wait ends, in a few seconds."""

    def setUp(self):
        super().setUp()
        self.patch(period_queries, "STREAMS_READ_MAX", 5)
        self.names = [f"user{number}" for number in range(12)]
        for name in self.names:
            self.done("login", user=name)
            self.write(self.ana, name, "old")
        self.pass_days(24)
        self.expire("private", 30)
        self.pass_days(6)
        self.cluster.peer_delay = 0.02
        self.cluster.ahead += DAY
        self.cluster.until(self.count_purged)

    def count_purged(self):
        return sum(map(self.settings.posts.purged_seq, self.names)) if self.cluster.leader else 0

    def test_new_leader_finishes_the_scan_and_a_new_server_gets_the_result(self):
        self.assertLess(self.count_purged(), 5)
        leader = self.cluster.leader
        leader.kill()
        self.cluster.until(lambda: self.count_purged() == 12)
        self.cluster.start(leader)
        added = self.cluster.add()
        self.cluster.settle()
        self.cluster.run(3)
        self.assertEqual(len(self.cluster.digests()), 1)
        for table in "posts", "conversations":
            self.assertEqual(added.disk.database.execute(f"SELECT count(*) FROM {table}").get, 0)

    def test_never_stops_a_scan_even_if_the_period_returns_at_once(self):
        self.expire("private", None)
        purged = self.count_purged()
        self.expire("private", 30)
        self.cluster.run(30)
        self.assertEqual(self.count_purged(), purged)
        self.assertLess(purged, 5)

    def test_board_scans_only_once_a_day(self):
        self.cluster.until(lambda: self.count_purged() == 12)
        self.jump(0)
        self.write(self.ana, "bia", "next")
        self.pass_days(29.5)
        self.jump(0.6)
        self.cluster.run(15)
        self.assertEqual(self.conversation(self.ana, "bia"), ["next"])
        self.jump(0.5)
        self.cluster.until(lambda: not self.conversation(self.ana, "bia"))
