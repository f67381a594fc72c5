"""Tests that the poll for a new post needs no read barrier, and that a server which is behind does no harm."""

from bulletin.core.board.model import StreamKind
from bulletin.core.operations import request_codec
from bulletin.core.operations.feed import ListChanges
from bulletin.core.operations.table import ReadLevel
from bulletin.core.wire import publications
from bulletin.roles.web.feed import IDLE_POLL_SECONDS, MERGE_SECONDS
from bulletin.roles.web.service import REQUEST_TIMEOUT_SECONDS
from tests.roles.web.feed_case import FeedTestCase
from tests.support.board_size import on_three_servers

AT_THE_LEADER, WITH_BARRIER = (ReadLevel.LOCAL, True), (ReadLevel.LINEARIZABLE, False)


class LocalPollTests(FeedTestCase):
    def setUp(self):
        super().setUp()
        self.polls, self.lagging = [], None
        self.pass_to_cluster, self.board.answer = self.board.answer, self.answer
        self.stream = self.open(self.bia)
        self.settle()

    def answer(self, body):
        """Record each poll. While a server is `lagging`, it gets the local ones."""
        incoming = request_codec.read(body)
        if isinstance(incoming.request, ListChanges):
            self.polls.append((incoming.request.level, incoming.is_for_leader))
        if self.lagging is None or not incoming.is_for_leader:
            return self.pass_to_cluster(body)
        others = {frozenset((one.name, "broker")) for one in self.cluster.servers if one is not self.lagging}
        self.cluster.cut |= others
        self.cluster.run(0.8)
        reply = self.pass_to_cluster(body)
        self.cluster.cut -= others
        self.cluster.run(0.3)
        return reply

    def settle(self):
        self.relay(MERGE_SECONDS + 0.1)
        self.polls.clear()

    def let_a_follower_lag(self):
        self.cluster.settle()
        self.lagging = next(server for server in self.cluster.servers if not server.is_leader)
        self.cluster.cut |= {frozenset((self.lagging.name, one.name)) for one in self.cluster.servers}

    def assert_has_no_gap(self, stream):
        batches = [data for name, data in stream.events if name == "changes"]
        self.assertEqual([one["since"] for one in batches[1:]], [one["cursor"] for one in batches[:-1]])
        self.assertFalse(stream.closed)
        self.assertNotIn("lost", dict(stream.events))

    @on_three_servers
    def test_public_and_private_posts_cost_one_local_poll_each(self):
        self.say(self.ana, "aviso")
        self.relay()
        self.done("message", **self.ana, to="bia", message="segredo")
        self.relay()
        self.assertEqual((self.posts(self.stream), self.polls), (["aviso", "segredo"], [AT_THE_LEADER] * 2))

    def test_polls_without_a_new_post_have_a_barrier(self):
        self.change(self.ana, "apelido", "Profa")
        self.relay(MERGE_SECONDS + IDLE_POLL_SECONDS)
        self.assertEqual(set(self.polls), {WITH_BARRIER})

    def test_number_in_a_channel_s_head_is_not_taken_for_a_clock(self):
        head = publications.Head(StreamKind.CHANNEL, "geral", 10**9)
        self.sockets.publish(*publications.write_heads([head], 1, 0.0))
        self.pass_time(0.1)
        self.assertEqual(self.polls, [WITH_BARRIER])

    def test_poll_that_admits_a_listener_has_a_barrier(self):
        self.say(self.ana, "aviso")
        self.relay(0)
        self.assertEqual(self.open(self.ana).status, 200)
        self.assertEqual((self.posts(self.stream), set(self.polls)), (["aviso"], {WITH_BARRIER}))

    def test_failed_poll_is_repeated_with_a_barrier(self):
        """It may have been the first to check a new listener's login, which can be newer than the post."""
        self.sockets.silent.add("tcp://127.0.0.1:5555")
        self.pass_time(IDLE_POLL_SECONDS - MERGE_SECONDS + REQUEST_TIMEOUT_SECONDS + 0.2)
        self.assertEqual(self.stream.events[-1][0], "lost")
        self.sockets.silent.clear()
        self.say(self.ana, "aviso")
        self.relay()
        self.assertEqual((self.posts(self.stream), set(self.polls)), (["aviso"], {WITH_BARRIER}))

    @on_three_servers
    def test_reply_of_a_server_that_lacks_the_post_is_dropped(self):
        """That server doesn't know the second page's login either, and the cursor is ahead of it."""
        self.let_a_follower_lag()
        newcomer = self.open({"user": "bia", "token": self.token("bia")})
        self.settle()
        self.say(self.ana, "aviso")
        self.relay()
        self.assertEqual(self.polls[:2], [AT_THE_LEADER, WITH_BARRIER])
        for stream in (self.stream, newcomer):
            self.assertEqual(self.posts(stream), ["aviso"])
            self.assert_has_no_gap(stream)

    @on_three_servers
    def test_late_publication_does_not_move_the_cursor_back(self):
        """The lagging server has the announced post, but not what an earlier poll has already delivered."""
        self.say(self.ana, "a")
        self.let_a_follower_lag()
        late = list(self.cluster.leader.published)
        self.say(self.ana, "b")
        self.relay(IDLE_POLL_SECONDS + 0.1, lose=lambda: True)
        self.sockets.publish(*late)
        self.pass_time(IDLE_POLL_SECONDS + 0.1)
        self.assertEqual((self.posts(self.stream), set(self.polls)), (["a", "b"], {WITH_BARRIER}))
        self.assert_has_no_gap(self.stream)

    def test_clock_that_the_board_never_reaches_costs_only_one_poll(self):
        """A publication may be from before the board was restored from a backup."""
        head = publications.Head(StreamKind.INBOX, publications.WAKE_UP_NAME, 10**9)
        self.sockets.publish(*publications.write_heads([head], 1, 0.0))
        self.pass_time(0.1)
        self.say(self.ana, "aviso")
        self.relay()
        self.assertEqual(self.polls, [AT_THE_LEADER, WITH_BARRIER, AT_THE_LEADER])
        self.assertEqual(self.posts(self.stream), ["aviso"])
