"""Tests for the server-sent events that browsers receive."""

from bulletin.core.board.model import StreamKind
from bulletin.core.client.reader import IDLE_POLL_SECONDS
from bulletin.core.client.streams import Stream
from bulletin.core.errors import Code, Refusal
from bulletin.core.wire.publications import ChangeNotice, write, write_post
from bulletin.roles.web.streams import UNREAD_BYTES_MAX
from tests.support.fake_browser import WebTestCase


def texts(connection):
    return [data["message"] for name, data in connection.events if name == "post"]


class EventStreamTests(WebTestCase):
    def setUp(self):
        super().setUp()
        self.board.write("geral", "um", "dois")
        self.board.write("jogos", "xadrez")
        self.board.register(self.board.channels, "vazio")
        self.pass_time(3)

    def store_private_message(self, user, text):
        self.board.post(Stream(StreamKind.INBOX, user), "ana", text, f"p:{text}")
        return write_post(self.board.posts[Stream(StreamKind.INBOX, user)][-1])

    def test_listener_gets_the_latest_sequence_numbers_and_then_every_new_post(self):
        listener = self.listen()
        self.assertEqual(listener.events, [("heads", {"channels": {"geral": 2, "jogos": 1, "vazio": 0}})])
        self.sockets.publish(*self.board.write("geral", "três"), *self.board.write("jogos", "damas"))
        self.board.write("geral", "quatro")  # its publication is lost
        self.sockets.publish(*self.board.write("geral", "cinco"))
        self.pass_time(1)
        self.assertEqual(texts(listener), ["três", "damas", "quatro", "cinco"])

    def test_channel_keeps_its_last_sequence_number_after_all_its_posts_are_removed(self):
        """If the number went back to 0, browsers would assume that the board was replaced."""
        self.board.gone[Stream(StreamKind.CHANNEL, "geral")] = 2
        listener = self.listen(channel=["geral"])
        self.assertEqual(listener.events, [("heads", {"channels": {"geral": 2}})])
        self.pass_time(30)
        self.sockets.publish(*self.board.write("geral", "três"))
        self.assertEqual((texts(listener), listener.closed), (["três"], False))

    def test_event_stream_still_works_after_a_client_sends_request_ids_that_the_web_role_will_generate(self):
        post = {"user": "ana", "channel": "geral", "message": "Oi"}
        session, _, number = self.request("/api/publish", body=post).json["id"].partition(":")
        self.sockets.silent.add("tcp://127.0.0.1:5555")
        for later in range(40):
            self.request("/api/publish", body=post | {"id": f"{session}:{int(number) + later}"})
        self.pass_time(3)
        self.sockets.silent.clear()
        self.pass_time(10)
        listener = self.listen()
        self.pass_time(3)
        self.assertEqual([name for name, _ in listener.events][:1], ["heads"])
        self.assertEqual(self.flushLoggedErrors(), [])

    def test_every_listener_learns_of_changed_people_and_of_a_changed_board(self):
        listener = self.listen(channel=["jogos"])
        self.sockets.publish(write(ChangeNotice((), 1, 1.0, people=("bia",), board=True)))
        self.assertEqual(listener.events[1:], [("person", {"user": "bia"}), ("board", {})])

    def test_listener_gets_only_the_channels_it_asked_for(self):
        listener = self.listen(channel=["jogos", "vazio"])
        self.assertEqual(listener.events[0][1]["channels"], {"jogos": 1, "vazio": 0})
        self.sockets.publish(*self.board.write("geral", "três"), *self.board.write("jogos", "damas"))
        self.assertEqual(texts(listener), ["damas"])

    def test_private_messages_reach_only_their_recipient(self):
        self.store_private_message("bia", "antes")
        bia, caio, nobody = self.listen(user="bia"), self.listen(user="caio"), self.listen()
        self.assertEqual(bia.events[0][1]["user"], 1)
        self.assertEqual(caio.events[0][1]["user"], 0)
        self.sockets.publish(self.store_private_message("bia", "psiu"))
        self.assertEqual([texts(listener) for listener in (bia, caio, nobody)], [["psiu"], [], []])

    def test_listener_for_an_unknown_user_gets_messages_once_the_user_exists(self):
        """This happens when an open page reconnects to a new board."""
        page = self.board.page
        self.board.page = lambda query: (
            Refusal(Code.NO_SUCH_USER, "user") if query.stream == "davi" else page(query)
        )
        davi = self.listen(user="davi")
        self.pass_time(1)
        self.assertEqual(davi.events[0][1]["user"], 0)
        self.board.page = page
        self.store_private_message("davi", "um")
        self.sockets.publish(self.store_private_message("davi", "dois"))
        self.pass_time(6)
        self.assertEqual(texts(davi), ["um", "dois"])

    def test_new_channel_is_announced_and_followed(self):
        listener = self.listen()
        self.board.write("novo", "um")
        self.pass_time(3)
        self.assertEqual(listener.events[1:], [("channel", {"channel": "novo", "seq": 1})])
        self.sockets.publish(*self.board.write("novo", "dois"))
        self.assertEqual(texts(listener), ["dois"])

    def test_slow_listener_is_disconnected_without_affecting_others(self):
        slow, other = self.listen(), self.listen()
        slow.transport.producer.pauseProducing()
        for number in range(UNREAD_BYTES_MAX // 50_000 + 1):
            self.assertIs(slow.closed, False)
            self.sockets.publish(*self.board.write("geral", str(number) + "x" * 50_000))
        self.assertIs(slow.closed, True)
        self.assertEqual(len(texts(other)), UNREAD_BYTES_MAX // 50_000 + 1)
        self.assertEqual(len(self.web.events), 1)

    def test_event_streams_are_closed_when_the_boards_posts_and_channels_are_swapped_for_other_data(self):
        listener = self.listen()
        self.board.posts.clear()
        self.board.results_by_id.clear()
        self.board.channels[:] = ["outro"]
        self.pass_time(15)
        self.assertIs(listener.closed, True)
        self.assertEqual(self.listen().events, [("heads", {"channels": {"outro": 0}})])

    def test_user_named_like_a_channel_does_not_disturb_that_channel(self):
        reader, wrong = self.listen(), self.listen(user="geral")
        self.sockets.publish(*self.board.write("geral", "três"))
        wrong.transport.loseConnection()
        self.sockets.publish(*self.board.write("geral", "quatro"))
        self.assertEqual(texts(reader), ["três", "quatro"])
        self.assertEqual(wrong.events[0][1]["user"], 0)

    def test_invalid_user_name_returns_400(self):
        for user in ("x" * 65, " ", "\n", b"\xc3\x81\xff"):
            self.assertEqual(self.listen(user=user).status, 400, user)

    def test_new_posts_reach_listeners_by_polling_when_no_pub_sub_proxy_is_connected(self):
        self.sockets.subscribers[0].connected = ()
        listener = self.listen(user="bia")
        self.request("/api/publish", body={"user": "ana", "channel": "geral", "message": "três"})
        self.request("/api/message", body={"user": "ana", "dst": "bia", "message": "psiu"})
        self.pass_time(IDLE_POLL_SECONDS + 1)
        self.assertEqual(set(texts(listener)), {"três", "psiu"})

    def test_listeners_are_resent_the_latest_post_numbers_when_the_pub_sub_proxy_reconnects(self):
        """Publications may have been lost while the proxy was unreachable."""
        listener = self.listen(user="bia")
        page, self.board.page = self.board.page, lambda query: Refusal(Code.NO_LEADER)
        others = [self.listen(user=user) for user in ("ana", "caio")]
        self.pass_time(1)
        self.store_private_message("bia", "psiu")
        self.web.events.proxy_connection_changed(True)
        self.board.page = page
        self.board.results_by_id.clear()
        self.pass_time(10)
        self.assertEqual([data["user"] for name, data in listener.events if name == "heads"], [0, 1])
        for other in others:
            self.assertIn("heads", dict(other.events))

    def test_reordered_and_duplicated_publications_are_delivered_once_in_order(self):
        """Several servers publish, and a publication may arrive through two proxies."""
        listener = self.listen()
        posts = self.board.write("geral", *"abcdef")
        self.sockets.publish(posts[1], posts[0], posts[0], posts[3])
        self.sockets.publish(posts[2], posts[5], posts[4])
        self.assertEqual(texts(listener), list("abcdef"))

    def test_listener_can_follow_thousands_of_channels(self):
        self.board.channels += [f"canal {number}" for number in range(3000)]
        listener = self.listen()
        self.assertEqual(len(listener.events[0][1]["channels"]), 3003)
        self.sockets.publish(*self.board.write("canal 2999", "um"))
        self.assertEqual(texts(listener), ["um"])

    def test_web_role_unsubscribes_when_idle_but_still_gives_the_next_listener_current_post_numbers(self):
        self.listen(user="bia").transport.loseConnection()
        self.pass_time(3)
        self.assertEqual(self.sockets.subscribers[0].topics, [])
        self.board.write("novo", "um")
        self.assertEqual(
            self.listen().events[0][1]["channels"], {"geral": 2, "jogos": 1, "vazio": 0, "novo": 1}
        )

    def test_shutdown_closes_all_event_streams(self):
        """Browsers then reconnect to another instance immediately."""
        listener = self.listen()
        self.successResultOf(self.web.stopService())
        self.assertIs(listener.closed, True)


class UnreachableBoardTests(WebTestCase):
    def test_listener_gets_the_latest_sequence_numbers_once_the_board_is_reachable(self):
        self.sockets.silent.add("tcp://127.0.0.1:5555")
        listener = self.listen()
        self.pass_time(12)
        self.assertIs(self.web.health().ready, False)
        self.assertEqual([name for name, _ in listener.events], ["alive"])
        self.sockets.silent.clear()
        self.board.write("geral", "um")
        self.pass_time(8)
        self.assertIs(self.web.health().ready, True)
        self.assertIn(("heads", {"channels": {"geral": 1}}), listener.events)
