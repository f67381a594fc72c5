"""The chat follows what publications don't name."""

import attrs

from bulletin.core.board.model import StreamKind
from bulletin.core.client import wake_ups
from bulletin.core.client.wake_ups import PAUSE_SECONDS_MAX
from bulletin.core.errors import Code, Refusal
from bulletin.core.operations.basics import History
from bulletin.core.operations.feed import ListChanges
from bulletin.core.operations.table import ReadLevel
from bulletin.core.server.feed import operations, query
from bulletin.core.wire.publications import WAKE_UP_NAME, Head, write_heads
from tests.cli.chat.unread_case import UnreadTestCase


class WakeUpTestCase(UnreadTestCase):
    policy = None

    def setUp(self):
        super().setUp()
        self.ana = {"user": "ana", "token": self.board.account("ana")}
        self.caio = {"user": "caio", "token": self.board.account("caio")}
        for channel in ("geral", "outro"):
            self.board.do("channel", **self.bia, channel=channel)
        self.board.do("channel", **self.bia, channel="nosso", private=True)
        self.board.do("set", **self.bia, setting="papel", channel="nosso", which="ana", value="membro")
        self.board.configure("politica", self.policy)
        self.begin()
        self.answer("a password")
        self.type("/join geral", "/join nosso", seconds=3)
        self.board.take_publications()
        self.board.seen.clear()

    def do(self, service, seconds=0.2, **fields):
        self.board.do(service, **self.bia | fields)
        self.sockets.publish(*self.board.take_publications())
        if seconds:
            self.pass_time(seconds)

    def asked(self):
        return sum(isinstance(seen.request, ListChanges) for seen in self.board.seen)

    def reads(self):
        """Return the class and the level of each request for posts."""
        requests = (seen.request for seen in self.board.seen)
        return [(type(each), each.level) for each in requests if isinstance(each, ListChanges | History)]


class ClosedBoardTests(WakeUpTestCase):
    policy = "convite"

    def test_post_on_a_quiet_board_arrives_without_any_wait(self):
        for text, place in (("um", {"channel": "geral"}), ("dois", {"dst": "ana"})):
            self.do("message" if "dst" in place else "publish", 0, message=text, **place)
            self.assertEqual(self.texts()[-1:], [text])
            self.pass_time(3)

    def test_post_costs_one_request_without_a_barrier(self):
        for text, place in (("um", {"channel": "geral"}), ("dois", {"dst": "ana"})):
            self.do("message" if "dst" in place else "publish", 0.5, message=text, **place)
        self.assertEqual(self.texts(), ["um", "dois"])
        self.assertEqual(self.reads(), [(ListChanges, ReadLevel.LOCAL)] * 2)

    def test_reply_from_a_server_that_lacks_the_announced_post_is_followed_by_a_barrier(self):
        self.board.do("publish", **self.bia, channel="geral", message="oi")
        later_clock = self.board.posts(**self.bia)[-1]["clock"] + 1000
        self.sockets.publish(*write_heads([Head(StreamKind.INBOX, WAKE_UP_NAME, later_clock)], 1, 0.0))
        self.pass_time(3)
        levels = [level for kind, level in self.reads() if kind is ListChanges]
        self.assertEqual((self.texts(), levels), (["oi"], [ReadLevel.LOCAL, ReadLevel.LINEARIZABLE]))

    def test_post_arrives_although_a_server_that_is_behind_does_not_know_the_login(self):
        self.board.refuses = lambda request: (
            Refusal(Code.NOT_AUTHORIZED)
            if isinstance(request, ListChanges) and request.level is ReadLevel.LOCAL
            else None
        )
        self.do("publish", 0.5, channel="geral", message="oi")
        self.assertEqual(self.texts(), ["oi"])

    def test_previous_release_which_sends_neither_posts_nor_its_clock_gets_no_local_reads(self):
        async def as_before(request, changes, *arguments):
            reply = await query.list_changes(request, attrs.evolve(changes, followed=()), *arguments)
            return attrs.evolve(reply, cursor_clock=None)

        self.patch(operations, "list_changes", as_before)
        self.do("publish", 0.5, channel="geral", message="um")
        self.board.seen.clear()
        self.do("publish", 0.5, channel="geral", message="dois")
        self.assertEqual(self.texts(), ["um", "dois"])
        self.assertEqual(self.reads(), [(kind, ReadLevel.LINEARIZABLE) for kind in (ListChanges, History)])

    def test_posts_arrive_in_more_channels_than_a_request_can_name(self):
        self.patch(wake_ups, "FOLLOWED_MAX", 1)
        for channel in ("geral", "nosso"):
            self.do("publish", 0.5, channel=channel, message=channel)
        self.assertEqual(self.texts(), ["geral", "nosso"])

    def test_edit_deletion_and_new_name_arrive(self):
        self.do("publish", channel="geral", message="um")
        self.do("edit", 3, channel="geral", seq=1, message="uno")
        self.assertIn("uno", self.lines[-1])
        self.do("delete", channel="geral", seq=1)
        self.assertNotIn("uno", self.lines[-1])
        self.do("set", 1, setting="apelido", value="Beatriz")
        self.assertEqual(self.session.board.names.display_names["bia"], "Beatriz")

    def test_new_group_arrives(self):
        group = self.board.do("group", **self.bia, members=["ana", "caio"])["channel"]
        self.do("publish", 1, channel=group, message="oi")
        self.assertEqual(self.texts(), ["oi"])

    def test_traffic_of_others_costs_about_a_request_a_second_and_delays_a_post_by_no_more(self):
        for _ in range(100):
            self.do("publish", 0.1, channel="outro", message="x")
        self.assertLess(self.asked(), 15)
        self.do("publish", PAUSE_SECONDS_MAX + 0.1, channel="geral", message="oi")
        self.assertEqual(self.texts(), ["oi"])

    def test_beacon_replaces_a_lost_wake_up_and_wakes_only_once(self):
        self.board.do("publish", **self.bia, channel="geral", message="oi")
        self.board.take_publications()
        for _ in range(4):
            self.board.run(1)
            self.sockets.publish(*self.board.take_publications())
            self.pass_time(1)
        self.assertEqual((self.texts(), self.asked()), (["oi"], 1))

    def test_post_arrives_although_the_board_cannot_list_the_changes(self):
        self.patch(query, "REPLY_BYTES_MAX", 0)
        self.do("publish", channel="geral", message="oi")
        self.assertEqual(self.texts(), ["oi"])

    def test_new_group_and_new_name_arrive_although_the_board_cannot_list_the_changes(self):
        self.do("publish", channel="geral", message="um")
        self.patch(query, "REPLY_BYTES_MAX", 0)
        self.board.do("set", **self.bia, setting="apelido", value="Beatriz")
        group = self.board.do("group", **self.bia, members=["ana", "caio"])["channel"]
        self.do("publish", 1, channel=group, message="oi")
        self.assertEqual(self.texts(), ["um", "oi"])
        self.assertEqual(self.session.board.names.display_names["bia"], "Beatriz")

    def test_request_that_timed_out_is_repeated(self):
        self.do("publish", channel="geral", message="um")
        self.board.refuses = lambda request: (
            Refusal(Code.NO_LEADER) if isinstance(request, ListChanges) else None
        )
        self.do("edit", 30, channel="geral", seq=1, message="uno")
        self.board.refuses = lambda _: None
        self.pass_time(3)
        self.assertIn("uno", self.lines[-1])

    def test_who_lists_those_online(self):
        self.board.do("present", **self.caio)
        self.type("/leave", "/leave", "/who")
        self.assertIn("Here now: ana, caio", self.lines)


class OpenBoardTests(WakeUpTestCase):
    def test_published_changes_cause_no_request_and_are_not_repeated_after_a_wake_up(self):
        self.do("publish", channel="geral", message="um")
        self.do("edit", 3, channel="geral", seq=1, message="uno")
        self.assertEqual(self.asked(), 0)
        self.do("publish", 3, channel="nosso", message="psiu")
        self.assertEqual([sum(text in line for line in self.lines) for text in ("uno", "psiu")], [1, 1])

    def test_own_preference_from_another_device_applies_at_once(self):
        self.do("set", **self.ana, setting="avisos", which="geral", value="nada")
        self.assertIn("geral", self.session.show.notification_levels)
