"""Runs ``unread`` on a large board, and counts its requests."""

import json
from collections import Counter

from bulletin.core.board.settings import CHANNEL_SHARE
from tests.support.command_test_case import CoreCommandTestCase


class UnreadCase(CoreCommandTestCase):
    def setUp(self):
        super().setUp()
        self.ana = self.log_in()
        self.bia = {"user": "bia", "token": self.board.account("bia")}
        self.board.configure(CHANNEL_SHARE, 2000)

    def fill(self, channels, marks=0):
        """Give each channel an unread post, and mark that thread as unread in some."""
        for number in range(channels):
            here = {"channel": f"c{number}"}
            self.board.do("channel", **self.bia, **here, threads=number < marks)
            self.board.do("publish", **self.bia, **here, message="oi")
            if number < marks:
                self.board.do("mark_thread_unread", **self.ana, **here, seq=1)

    def send(self, messages):
        for _ in range(messages):
            self.board.do("message", **self.bia, dst="ana", message="oi")

    def requests(self, *arguments):
        self.board.seen.clear()
        self.run_command("unread", *arguments)
        return Counter(type(each.request).__name__ for each in self.board.seen)

    def unread(self):
        states = self.board.do("unread", **self.ana, final=True)["conversations"]
        return {each["name"]: each["count"] for each in states if each.get("count")}


class CostTests(UnreadCase):
    def test_clearing_takes_few_requests(self):
        self.fill(500, marks=400)
        self.send(2)
        requests = self.requests("--clear")
        self.assertEqual(self.unread(), {})
        self.assertEqual((requests["MarkRead"], requests["CountUnread"]), (2, 1))
        self.assertLessEqual(requests.total(), 8)

    def test_clearing_nothing_writes_nothing_and_is_independent_of_the_inbox(self):
        self.send(1)
        self.requests("--clear")
        small = self.requests("--clear")
        self.send(1100)
        self.requests("--clear")
        self.assertEqual(self.requests("--clear"), small)
        self.assertEqual((small["History"], small["MarkRead"]), (0, 0))

    def test_all_unread_channels_are_listed_after_one_count(self):
        self.fill(1050)
        counts = self.requests()["CountUnread"]
        listed = len(self.screen.lines)
        self.requests("c1049")
        self.assertEqual((counts, listed, self.screen.lines), (1, 1050, ["c1049: 1 post"]))

    def test_own_posts_are_left_out_and_a_muted_channel_unless_it_is_named(self):
        self.fill(2)
        self.board.do("publish", **self.ana, channel="c0", message="minha")
        self.board.do("set", **self.ana, setting="avisos", which="c1", value="nada")
        rows = map(json.loads, self.run_command("--json", "unread"))
        self.assertEqual([(row["channel"], row["unread"], row["count"]) for row in rows], [("c0", 1, 1)])
        self.assertEqual(self.run_command("unread", "c1"), ["c1: 1 post"])


class ClearingTests(UnreadCase):
    def test_one_channel_is_cleared_and_then_everything(self):
        self.fill(3, marks=2)
        self.send(2)
        self.run_command("unread", "--clear", "C0")
        self.assertEqual(self.unread(), {"c1": 1, "c2": 1, "bia": 2})
        self.run_command("unread", "--clear")
        self.assertEqual(self.unread(), {})

    def test_post_that_was_marked_as_unread_is_cleared(self):
        self.fill(1)
        self.run_command("unread", "--clear")
        self.run_command("unread", "c0", "1")
        self.assertEqual(self.unread(), {"c0": 1})
        self.run_command("unread", "--clear")
        self.assertEqual(self.unread(), {})

    def test_read_receipts_are_disclosed(self):
        self.fill(2)
        here = self.bia | {"channel": "mural"}
        self.board.do("channel", **here, private=True, announcements=True)
        self.board.do("set", **here, setting="papel", which="ana", value="membro")
        self.board.do("publish", **here, message="prova")
        self.run_command("unread", "--clear")
        self.assertEqual(self.screen.console.err.getvalue().decode().count("mural"), 1)
