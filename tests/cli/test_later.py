"""Tests the commands and slash commands for saved posts, reminders and scheduled posts."""

import tempfile
from datetime import datetime, timedelta
from pathlib import Path
from types import SimpleNamespace
from zoneinfo import ZoneInfo

from twisted.trial.unittest import SynchronousTestCase

from bulletin.cli import later
from bulletin.cli.times import read_time, split_time
from bulletin.client import later as library
from bulletin.core.clocks import Instant
from bulletin.runtime.errors import UsageError
from tests.cli.conversation_case import ConversationTestCase
from tests.support.core_backed_board import CoreBoard
from tests.support.fake_board import WALL_TIME
from tests.support.fake_terminal import SessionTestCase

LISBON = ZoneInfo("Europe/Lisbon")


class TimeTests(SynchronousTestCase):
    def setUp(self):
        now = Instant(0.0, datetime(2027, 3, 27, 9, tzinfo=LISBON).timestamp())
        self.host = SimpleNamespace(now=lambda: now, show=SimpleNamespace(zone=LISBON))

    def read(self, text):
        return datetime.fromtimestamp(read_time(self.host, text), LISBON).isoformat(timespec="minutes")

    def split(self, line):
        at, text = split_time(self.host, *line.split(" ", 1))
        return self.read(at)[5:16], text

    def test_time_that_goes_on_in_the_next_word_is_read(self):
        for line, time, text in (
            ("8:00 pm Dinner", "03-27T20:00", "Dinner"),
            ("8 p.m., Dinner\n at home", "03-27T20:00", "Dinner\n at home"),
            ("8pm Dinner", "03-27T20:00", "Dinner"),
            ("12:30 PM Lunch", "03-27T12:30", "Lunch"),
            ("12:30 a. m. Cena", "03-28T00:30", "Cena"),
            ("2027-07-01 8:00 pm Dinner", "07-01T20:00", "Dinner"),
            ("2027-07-01T08:00 pm Dinner", "07-01T20:00", "Dinner"),
            ("2027-07-01 08:00 Monday is off", "07-01T08:00", "Monday is off"),
            ("10:00 Am I late?", "03-27T10:00", "Am I late?"),
            ("10:00 pmd is down", "03-27T10:00", "pmd is down"),
            ("10:00 3 seats are left", "03-27T10:00", "3 seats are left"),
            ("2h Tomorrow we meet", "03-27T11:00", "Tomorrow we meet"),
            ("2027-07-01T08:00+01:00 5 minutes to go", "07-01T08:00", "5 minutes to go"),
        ):
            self.assertEqual(self.split(line), (time, text), line)

    def test_time_that_may_go_on_in_another_way_is_refused(self):
        for time in (
            *("8:00 tomorrow", "8:00 pm on Monday", "8pm next friday", "8:00 amanhã", "8:00 el lunes"),
            *("8:00 da noite", "8:00 de la tarde", "8:00 in the evening", "20:00 pm", "2h pm"),
            *("8:00 UTC", "8:00 pm EST", "2027-07-01T08:00 +02:00", "8:00 2027-07-01"),
            *("1h 30m", "1h 30 minutes", "1d 8:00", "2 hours"),
        ):
            with self.assertRaises(UsageError, msg=time):
                self.split(f"{time} Dinner")

    def test_time_is_local_unless_it_has_an_offset(self):
        for text, meant in (
            ("2h", "2027-03-27T11:00+00:00"),
            ("1d", "2027-03-28T10:00+01:00"),
            ("9:30", "2027-03-27T09:30+00:00"),
            ("08:00", "2027-03-28T08:00+01:00"),
            ("2027-07-01 08:00", "2027-07-01T08:00+01:00"),
            ("2027-07-01t08:00z", "2027-07-01T09:00+01:00"),
            ("2027-03-28T01:30-03:00", "2027-03-28T05:30+01:00"),
            ("2027-10-31T01:30", "2027-10-31T01:30+01:00"),
        ):
            self.assertEqual(self.read(text), meant, text)

    def test_skipped_hour_a_bare_date_and_other_texts_are_refused(self):
        for text in (
            "2027-03-28T01:30",
            "01:30",
            "2027-07-01",
            "2027-02-30T08:00",
            "25:00",
            "soon",
            "8",
            "0h",
            "",
        ):
            self.assertRaises(UsageError, self.read, text)


def use_one_clock_and_zone(test):
    test.board.ahead += WALL_TIME - test.board.now.wall
    test.board.run(15)
    for module in later, library:
        test.patch(module, "local_zone", lambda: "Europe/Lisbon")


class CommandTests(ConversationTestCase):
    def setUp(self):
        super().setUp()
        use_one_clock_and_zone(self)

    def pass_board_time(self, seconds):
        self.board.ahead += seconds
        self.board.run(15)

    def test_post_and_message_appear_later_and_only_their_author_lists_them(self):
        [line] = self.run_as("ana", "publish --at 2h --weekly GERAL 'bom dia'")
        self.assertIn(datetime.fromtimestamp(WALL_TIME + 7200).astimezone().isoformat(" "), line)
        self.run_as("ana", "send --at 2h bia oi")
        self.assertEqual(self.values("time_zone", "ana", "scheduled"), ["Europe/Lisbon", None])
        self.assertEqual((self.run_as("bia", "scheduled"), self.board.texts()), ([], []))
        self.pass_board_time(7200)
        self.assertEqual((self.board.texts(), self.values("message", "bia", "inbox")), (["bom dia"], ["oi"]))

    def test_edit_keeps_the_files_and_send_posts_at_once(self):
        file = Path(self.enterContext(tempfile.TemporaryDirectory())) / "plano.txt"
        file.write_text("o plano")
        [number] = self.values("number", "ana", f"publish --at 1d --file {file} geral veja")
        self.assertEqual(
            self.values("at", "ana", f"scheduled edit {number} leia --at 2d"), [WALL_TIME + 2 * 86_400]
        )
        self.run_as("bia", f"scheduled send {number}", status=1)
        self.run_as("ana", f"scheduled send {number}")
        [post] = self.board.posts()
        self.assertEqual((post["message"], len(post["arquivos"])), ("leia\nplano.txt", 1))

    def test_series_begins_and_ends_by_an_edit_and_cancelling_prints_the_text(self):
        [number] = self.values("number", "ana", "publish --at 1d geral 'bom dia'")
        for options, is_weekly in ("--weekly", True), ("--at 2d", True), ("--once", None):
            self.assertEqual(self.values("weekly", "ana", f"scheduled edit {number} {options}"), [is_weekly])
        self.assertIn("bom dia", self.run_as("ana", f"unschedule {number}")[-1])
        self.run_as("ana", f"unschedule {number}", status=1)

    def test_edit_prints_the_text_that_it_replaces(self):
        [number] = self.values("number", "ana", "publish --at 1d geral 'bom dia'")
        self.run_as("ana", f"scheduled edit {number} 14:00")
        self.assertIn("bom dia", self.screen.stderr_lines[-1])

    def test_stopped_series_resumes_at_its_next_time(self):
        [number] = self.values("number", "ana", "publish --at 1h --weekly geral 'bom dia'")
        self.board.do(
            "set", token=self.board.account("ana"), channel="geral", setting="arquivado", value=True
        )
        self.pass_board_time(3600)
        self.board.do(
            "set", token=self.board.account("ana"), channel="geral", setting="arquivado", value=None
        )
        self.patch(library, "time", SimpleNamespace(time=lambda: self.board.now.wall))
        [post] = self.records("ana", f"scheduled edit {number}")
        self.assertEqual((post["at"], post.get("stopped")), (WALL_TIME + 3600 + 7 * 86_400, None))

    def test_series_keeps_its_days_and_its_zone_through_edits_in_another_zone(self):
        zone = ZoneInfo("Pacific/Auckland")
        today = datetime.fromtimestamp(WALL_TIME, zone)
        monday = (today + timedelta(days=14 - today.weekday())).replace(hour=9, minute=30, second=0)
        series = {"at": monday.timestamp(), "weekdays": [1, 3], "time_zone": zone.key}
        ana = {"user": "ana", "token": self.board.account("ana")}
        number = self.board.do("schedule", **ana, channel="geral", message="oi", **series)["number"]
        self.assertIn("Monday, Wednesday", self.run_as("ana", "scheduled")[0])
        self.patch(library, "local_zone", lambda: "Pacific/Honolulu")
        tuesday, wednesday = ((monday + timedelta(days)).replace(hour=11) for days in (1, 2))
        [post] = self.records("ana", f"scheduled edit {number} --at {tuesday.isoformat()}")
        self.assertEqual({key: post[key] for key in series}, series | {"at": wednesday.timestamp()})
        [post] = self.records("ana", f"scheduled edit {number} --once --at {tuesday.isoformat()}")
        self.assertEqual((post["at"], post.get("weekdays")), (tuesday.timestamp(), None))

    def test_slips_post_nothing(self):
        for user, options, status in (
            ("ana", "--at 2001-01-01T08:00", 1),
            ("ana", "--at ''", 2),
            ("ana", "--at tomorrow", 2),
            ("ana", "--weekly", 2),
            ("ana", "--at 2h --receipt", 2),
            ("eva", "--at 2h", 1),
        ):
            self.run_as(user, f"publish {options} geral oi", status=status)
        self.assertEqual((self.board.texts(), self.run_as("ana", "scheduled")), ([], []))

    def test_saved_posts_include_private_messages_and_deleted_posts(self):
        self.run_as("ana", "publish geral um")
        self.run_as("ana", "send bia dois")
        for line in "save Geral 1", "save bia 1":
            self.run_as("bia", line)
        self.run_as("ana", "delete geral 1")
        private, deleted = self.run_as("bia", "saved")
        self.assertEqual((private[-4:], deleted[:8]), ("dois", "geral #1"))
        self.run_as("bia", "save --remove geral 2", status=1)
        self.run_as("bia", "save --remove geral 1")
        self.assertEqual(self.values("dst", "bia", "saved"), ["bia"])

    def test_reminder_arrives_in_the_inbox(self):
        self.run_as("ana", "publish geral prova")
        self.run_as("ana", "remind geral 1 1h Estudar")
        self.assertEqual(self.run_as("ana", "inbox"), [])
        self.pass_board_time(3600)
        self.assertRegex(self.values("message", "ana", "inbox")[0], "^Estudar\n.*#geral/1$")

    def test_pm_that_a_shell_has_split_off_is_no_text_and_unsaving_prints_the_reminder(self):
        self.run_as("ana", "publish geral prova")
        [number] = self.values("number", "ana", "remind geral 1 8:00 'Monday exam'")
        [post] = self.records("ana", f"scheduled edit {number} --at 8:00 pm")
        self.assertEqual((datetime.fromtimestamp(post["at"]).hour, post["message"][:11]), (20, "Monday exam"))
        self.run_as("ana", "remind geral 1 8:00 tomorrow", status=2)
        self.run_as("ana", "save --remove geral 1")
        self.assertIn("Monday exam", "".join(self.screen.stderr_lines))

    def test_closed_poll_takes_no_vote(self):
        self.run_as("bia", "poll geral Onde? sala pátio")
        self.run_as("caio", "close-poll geral 1", status=1)
        self.assertTrue(self.records("bia", "close-poll geral 1")[0]["enquete"]["encerrada"])
        self.run_as("caio", "vote geral 1 1", status=1)
        self.run_as("ana", "close-poll --reopen geral 1")
        self.run_as("caio", "vote geral 1 1")


class SessionTests(SessionTestCase):
    def setUp(self):
        super().setUp()
        self.board = self.sockets.board = CoreBoard()
        use_one_clock_and_zone(self)
        self.bia = {"user": "bia", "token": self.board.account("bia")}
        self.begin()
        self.type("/password")
        self.answer("a password", "a password")
        self.ana = {"user": "ana", "token": self.board.account("ana")}
        self.type("/create geral", "pergunta")

    def later(self, field):
        self.assertEqual(self.errors, [])
        return self.board.do("later", **self.ana)[field]

    def test_scheduling_editing_sending_and_cancelling(self):
        self.type("/later #1 1h resposta", "/weekly 2h bom dia", "/with bia /later 3h oi", "/remind 4h ligar")
        reply, weekly, message, reminder = self.later("scheduled")
        self.assertEqual(
            (reply["reply"], weekly["weekly"], message["dst"], reminder["dst"]), (1, True, "bia", "ana")
        )
        self.type(f"/edit-scheduled {reply['number']} outra resposta", f"/send-now {reply['number']}")
        self.type(f"/unschedule {weekly['number']}", f"/reschedule {message['number']} 5h", "/scheduled")
        self.assertEqual([post["message"] for post in self.later("scheduled")], ["ligar", "oi"])
        self.assertEqual(self.board.texts(), ["pergunta", "outra resposta"])

    def test_pm_belongs_to_the_time_and_the_confirmation_shows_the_text(self):
        self.type("/later 8:00 pm Dinner", "/weekly 8 pm Supper", "/remind #1 8:00 pm", "/remind 8 pm Call")
        waiting = self.later("scheduled")
        self.assertEqual({datetime.fromtimestamp(post["at"]).hour for post in waiting}, {20})
        texts = [post["message"] for post in waiting]
        self.assertEqual((texts[:2], texts[2].count("\n"), texts[3]), (["Dinner", "Supper"], 0, "Call"))
        self.assertIn("Dinner", "".join(self.lines))

    def test_saving_and_closing_a_poll(self):
        self.board.do("message", **self.bia, dst="ana", message="oi")
        self.type("/poll Onde? | sala | pátio")
        self.type("/close-poll #2", "/save #1", "/remind #2 1h", "/with bia /save #1")
        self.type("/unsave #1", "/saved")
        self.assertEqual(
            [(item.get("dst"), item["seq"]) for item in self.later("saved")], [("ana", 1), (None, 2)]
        )
        self.assertTrue(self.board.posts()[1]["enquete"]["encerrada"])
