"""Tests when the posts of group conversations ring the bell, and what finding them costs."""

from bulletin.cli.chat.session import LOAD_SETTINGS_INTERVAL_SECONDS
from bulletin.core.board.model import StreamKind
from bulletin.core.operations.channels import CountUnread
from bulletin.core.operations.settings import ShowSettings
from bulletin.core.operations.table import Write
from bulletin.core.wire.publications import Head, write_heads
from tests.cli.chat.unread_case import UnreadTestCase


class GroupTests(UnreadTestCase):
    def setUp(self):
        super().setUp()
        self.begin()
        self.set_password()
        self.ana = {"user": "ana", "token": self.client.link.caller.token}
        self.type("/create geral", seconds=0.5)

    def post_in_groups(self, count, members=("ana",)):
        """Open groups with a post in each, and return their heads."""
        heads = []
        for number in range(count):
            self.board.account(f"p{number}")
            channel = self.board.do("group", **self.bia, members=[*members, f"p{number}"])["channel"]
            seq = self.board.do("publish", **self.bia, channel=channel, message="oi")["seq"]
            heads.append(Head(StreamKind.CHANNEL, channel, seq))
        self.board.seen.clear()
        return heads

    def announce(self, heads):
        self.sockets.publish(*write_heads(heads, 1, 0.0))
        self.pass_time(1.5)

    def requests(self, kind):
        return sum(isinstance(each.request, kind) for each in self.board.seen)

    def test_start_counts_once_and_shows_the_backlog_silently(self):
        self.type("/create vazio", seconds=0.5)
        self.stop_session()
        self.post_in_groups(30)
        self.begin()
        self.pass_time(1.5)
        self.assertEqual((len(self.texts()), self.screen.bells, self.requests(CountUnread)), (30, 0, 1))

    def test_backlog_is_saved_as_read_with_one_write(self):
        heads = self.post_in_groups(30)
        self.announce(heads)
        self.type("/status")
        self.board.seen.clear()
        self.session.board.start(self.session.subscriptions.positions.save())
        self.pass_time(0.5)
        self.assertEqual(
            ([self.position(head.stream) for head in heads], self.requests(Write)), ([1] * 30, 1)
        )

    def test_announced_posts_ring_after_one_count(self):
        self.announce(self.post_in_groups(30))
        self.assertEqual((len(self.texts()), self.screen.bells, self.requests(CountUnread)), (30, 30, 1))

    def test_post_whose_announcement_was_lost_rings_later(self):
        self.post_in_groups(1)
        self.pass_time(LOAD_SETTINGS_INTERVAL_SECONDS + 1)
        self.assertEqual((self.texts(), self.screen.bells), (["oi"], 1))

    def test_only_the_unread_post_rings_among_those_shown_with_it(self):
        channel = self.post_in_groups(1)[0].stream
        self.board.do("set", **self.ana, setting="lido", which=channel, value=1)
        self.board.do("publish", **self.bia, channel=channel, message="nova")
        self.announce([Head(StreamKind.CHANNEL, channel, 2)])
        self.assertEqual((self.texts(), self.screen.bells), (["oi", "nova"], 1))

    def test_post_that_another_device_has_read_is_not_shown(self):
        (head,) = self.post_in_groups(1)
        self.board.do("set", **self.ana, setting="lido", which=head.stream, value=1)
        self.announce([head])
        self.assertEqual((self.texts(), self.screen.bells), ([], 0))
        self.board.seen.clear()
        self.pass_time(LOAD_SETTINGS_INTERVAL_SECONDS + 1)
        self.assertEqual(self.requests(CountUnread), 0)

    def test_group_of_other_people_costs_one_look(self):
        self.board.account("caio")
        (head,) = self.post_in_groups(1, members=["caio"])
        for seq in 1, 1, 2, 3:
            self.announce([Head(StreamKind.CHANNEL, head.stream, seq)])
        self.assertEqual((self.requests(ShowSettings), self.requests(CountUnread)), (1, 0))
