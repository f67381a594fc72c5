"""Tests for ``/api/events``, mostly without a token. ``test_bot_streams`` has more with one."""

from bulletin.core.errors import Code, Refusal
from bulletin.core.operations.basics import History
from bulletin.core.operations.feed import ListChanges
from bulletin.core.server import dates, retention
from bulletin.core.server.feed import query
from bulletin.core.server.reading import queries
from bulletin.roles.web.feed import BUSY_POLL_SECONDS_MAX, IDLE_POLL_SECONDS, MERGE_SECONDS
from bulletin.roles.web.presence import PRESENCE_TIMEOUT_SECONDS
from bulletin.roles.web.stream_reads import READS_MAX
from tests.support.core_backed_board import CoreBoard
from tests.support.fake_browser import WebTestCase

BROKER = "tcp://127.0.0.1:5555"


def texts(connection, event="post"):
    return [data["message"] for name, data in connection.events if name == event]


class EventsTestCase(WebTestCase):
    make_board = CoreBoard

    def setUp(self):
        super().setUp()
        self.board.write("geral", "um", "dois")
        self.board.write("jogos", "xadrez")
        self.board.write("vazio")
        for user in ("bia", "caio"):
            self.board.do("login", user=user)
        self.pass_time(3)

    def relay(self, *publications, seconds=0.1):
        self.sockets.publish(*publications, *self.board.take_publications())
        self.pass_time(seconds)

    def tell(self, user, text):
        self.board.do("message", user="bob", dst=user, message=text)

    def account(self, user):
        return {"user": user, "token": self.board.account(user)}

    def listen_as(self, who, query=""):
        stream = self.request(f"/api/events?{query}", Authorization=f"Bearer {who['token']}")
        self.pass_time(0.1)
        return stream


class EventStreamTests(EventsTestCase):
    def test_listener_gets_the_latest_sequence_numbers_and_then_every_new_post(self):
        listener = self.listen()
        self.assertEqual(listener.events, [("heads", {"channels": {"geral": 2, "jogos": 1, "vazio": 0}})])
        self.relay(*self.board.write("geral", "três"), *self.board.write("jogos", "damas"))
        self.board.write("geral", "quatro")  # its publication is lost
        self.relay(*self.board.write("geral", "cinco"))
        self.assertEqual(texts(listener), ["três", "damas", "quatro", "cinco"])

    def test_channel_keeps_its_last_sequence_number_after_all_its_posts_are_removed(self):
        """If the number went back to 0, browsers would assume that the board was replaced."""
        ana = self.account("ana")
        self.board.do("channel", channel="breve", **ana)
        self.board.write("breve", "um", "dois")
        self.board.do("set", setting="guardar_dias", value=1, channel="breve", **ana)
        self.patch(retention, "DAY", 20.0)
        self.patch(dates, "CLOCK_STABLE_SECONDS", 10.0)
        self.board.until(lambda: not self.board.posts("breve"), 90)
        listener = self.listen(channel=["breve"])
        self.assertEqual(listener.events, [("heads", {"channels": {"breve": 2}})])
        self.pass_time(30)
        self.relay(*self.board.write("breve", "três"))
        self.assertEqual((texts(listener), listener.closed), (["três"], False))

    def test_event_stream_still_works_after_a_client_sends_request_ids_that_the_web_role_will_generate(self):
        post = {"user": "ana", "channel": "geral", "message": "Oi"}
        session, _, number = self.request("/api/publish", body=post).json["id"].partition(":")
        self.sockets.silent.add(BROKER)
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
        ana = self.account("ana")
        self.board.configure("administrador", True, which="ana")
        self.board.do("set", setting="nome", value="Turma", **ana)
        self.relay()
        self.assertEqual(listener.events[1:], [("person", {"user": "ana"}), ("board", {})])

    def test_listener_gets_only_the_channels_it_asked_for(self):
        listener = self.listen(channel=["jogos", "vazio"])
        self.assertEqual(listener.events[0][1]["channels"], {"jogos": 1, "vazio": 0})
        self.relay(*self.board.write("geral", "três"), *self.board.write("jogos", "damas"))
        self.assertEqual(texts(listener), ["damas"])

    def test_private_messages_reach_only_their_recipient(self):
        self.tell("bia", "antes")
        bia, caio, nobody = self.listen(user="bia"), self.listen(user="caio"), self.listen()
        self.assertEqual([one.events[0][1]["user"] for one in (bia, caio)], [1, 0])
        self.tell("bia", "psiu")
        self.relay()
        self.assertEqual([texts(listener) for listener in (bia, caio, nobody)], [["psiu"], [], []])
        self.assertNotIn("fetch", dict(bia.events))

    def test_listener_for_an_unknown_user_gets_messages_once_the_user_exists(self):
        """This happens when an open page reconnects to a new board."""
        davi = self.listen(user="davi")
        self.assertEqual(davi.events[0][1]["user"], 0)
        self.board.do("login", user="davi")
        self.tell("davi", "um")
        self.tell("davi", "dois")
        self.relay()
        self.assertEqual(texts(davi), ["um", "dois"])

    def test_new_channel_is_announced_and_followed_from_its_first_post(self):
        listener = self.listen()
        self.relay(*self.board.write("novo", "um"))
        self.assertEqual(listener.events[1], ("channel", {"channel": "novo", "seq": 0}))
        self.relay(*self.board.write("novo", "dois"))
        self.assertEqual(texts(listener), ["um", "dois"])

    def test_new_channel_loses_no_post_in_a_flood_or_a_gap(self):
        listener, expected = self.listen(), []
        for channel, count, reply_bytes in (("cheio", 230, query.REPLY_BYTES_MAX), ("perdido", 3, 0)):
            self.patch(query, "REPLY_BYTES_MAX", reply_bytes)
            expected += [f"{channel} {number}" for number in range(count)]
            self.relay(*self.board.write(channel, *expected[-count:]), seconds=3)
            self.assertEqual(texts(listener), expected)
            self.assertIn(("channel", {"channel": channel, "seq": 0}), listener.events)

    def test_imported_channel_starts_after_its_history(self):
        listener, place = self.listen(), {"channel": "antigo", "source": "s"}
        self.board.administer("import_channel", total=3, **place)
        for number in 1, 2, 3:
            self.board.administer("import_post", user="bia", number=number, message="antes", **place)
        self.relay(*self.board.write("antigo", "agora"), seconds=3)
        self.assertIn(("channel", {"channel": "antigo", "seq": 3}), listener.events)
        self.assertEqual(texts(listener), ["agora"])

    def test_edited_post_is_sent_as_a_changed_event(self):
        ana = self.account("ana")
        self.board.write("geral", "trez", **ana)
        listener = self.listen()
        self.board.do("edit", channel="geral", seq=3, message="três", **ana)
        self.relay()
        ((name, post),) = listener.events[1:]
        self.assertEqual((name, post["seq"], post["message"]), ("changed", 3, "três"))

    def test_post_costs_one_request_however_many_listen(self):
        crowd = [self.listen() for _ in range(20)]
        self.board.seen.clear()
        self.relay(*self.board.write("geral", "três"))
        self.assertEqual([texts(listener) for listener in crowd], [["três"]] * 20)
        self.assertEqual([type(seen.request) for seen in self.board.seen].count(ListChanges), 1)
        self.assertNotIn(History, [type(seen.request) for seen in self.board.seen])

    def test_burst_shares_few_polls_and_does_not_delay_a_later_post(self):
        def post(text, milliseconds):
            self.sockets.publish(*self.board.write("geral", text))
            for _ in range(milliseconds):
                self.reactor.advance(0.001)
                self.sockets.turn()

        listener, burst = self.listen(), [str(number) for number in range(100)]
        self.board.seen.clear()
        for text in burst:
            post(text, 1)
        self.pass_time(2 * BUSY_POLL_SECONDS_MAX)
        self.assertEqual(texts(listener), burst)
        self.assertLessEqual([type(seen.request) for seen in self.board.seen].count(ListChanges), 7)
        self.pass_time(BUSY_POLL_SECONDS_MAX)
        for text in "um", "dois":
            post(text, 10)
            self.assertEqual(texts(listener)[-1], text)

    def test_crowd_shares_the_read_of_a_post_with_a_new_reaction(self):
        crowd = [self.listen() for _ in range(20)]
        self.board.do("react", user="bia", channel="geral", seq=1, emoji="👍")
        self.board.seen.clear()
        self.relay(seconds=MERGE_SECONDS)
        self.assertEqual([texts(listener, "changed") for listener in crowd], [["um"]] * 20)
        reads = [seen for seen in self.board.seen if isinstance(seen.request, History)]
        self.assertLessEqual(len(reads), READS_MAX + 1)

    def test_slow_listener_does_not_hold_up_others(self):
        slow, other = self.listen(), self.listen()
        slow.transport.producer.pauseProducing()
        for number in range(8):
            self.relay(*self.board.write("geral", str(number) + "x" * 50_000))
        self.assertEqual((len(texts(slow)), len(texts(other))), (0, 8))
        slow.transport.producer.resumeProducing()
        self.assertEqual(texts(slow), texts(other))

    def test_event_streams_are_closed_when_the_board_is_swapped_for_another(self):
        listener, other = self.listen(), CoreBoard()
        other.leader.replica.journal.board_id = "other"
        other.write("outro")
        self.board.answer = other.answer
        self.pass_time(IDLE_POLL_SECONDS + 0.1)
        self.assertIs(listener.closed, True)
        self.assertEqual(self.listen().events, [("heads", {"channels": {"outro": 0}})])

    def test_user_named_like_a_channel_does_not_disturb_that_channel(self):
        reader, wrong = self.listen(), self.listen(user="geral")
        self.relay(*self.board.write("geral", "três"))
        wrong.transport.loseConnection()
        self.relay(*self.board.write("geral", "quatro"))
        self.assertEqual((texts(reader), texts(wrong)), (["três", "quatro"], ["três"]))
        self.assertEqual(wrong.events[0][1]["user"], 0)

    def test_invalid_user_name_returns_400(self):
        for user in ("x" * 65, " ", "\n", b"\xc3\x81\xff"):
            self.assertEqual(self.listen(user=user).status, 400, user)

    def test_new_posts_reach_listeners_by_polling_when_no_pub_sub_proxy_is_connected(self):
        self.sockets.subscribers[0].connected = ()
        listener = self.listen(user="bia")
        self.board.write("geral", "três")
        self.tell("bia", "psiu")
        self.pass_time(IDLE_POLL_SECONDS + 0.1)
        self.assertEqual(texts(listener), ["três", "psiu"])

    def test_listener_gets_the_posts_of_a_gap_in_the_feed_and_then_the_heads_again(self):
        listener = self.listen(user="bia")
        self.patch(query, "REPLY_BYTES_MAX", 0)
        self.board.refuses = lambda request: Refusal(Code.NO_LEADER) if isinstance(request, History) else None
        self.tell("bia", "psiu")
        self.relay(seconds=6)
        self.board.refuses = lambda _: None
        self.pass_time(6)
        self.assertEqual([data["user"] for name, data in listener.events if name == "heads"], [0, 1])
        self.assertEqual(texts(listener), ["psiu"])

    def test_reordered_and_duplicated_publications_are_delivered_once_in_order(self):
        """Several servers publish, and a publication may arrive through two proxies."""
        listener = self.listen()
        posts = self.board.write("geral", *"abcdef")
        self.relay(posts[1], posts[0], posts[0], posts[3])
        self.relay(posts[2], posts[5], posts[4])
        self.assertEqual(texts(listener), list("abcdef"))

    def test_listener_follows_more_channels_than_a_page_of_the_list_has(self):
        self.patch(queries, "_list_bytes_max", lambda _: 30)
        for number in range(10):
            self.board.write(f"canal {number}")
        listener = self.listen()
        self.assertEqual(len(listener.events[0][1]["channels"]), 13)
        self.relay(*self.board.write("canal 9", "um"))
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

    def test_listener_gets_the_latest_sequence_numbers_once_the_board_is_reachable(self):
        self.sockets.silent.add(BROKER)
        listener = self.listen(channel=["geral"])
        self.pass_time(20)
        self.assertIs(self.web.health().ready, False)
        self.assertEqual({name for name, _ in listener.events}, {"alive"})
        self.sockets.silent.clear()
        self.pass_time(8)
        self.assertIs(self.web.health().ready, True)
        self.assertIn(("heads", {"channels": {"geral": 2}}), listener.events)


class RestrictionTests(EventsTestCase):
    def setUp(self):
        super().setUp()
        self.ana, self.eva = self.account("ana"), self.account("eva")
        self.board.do("channel", channel="segredo", private=True, **self.ana)

    def test_listener_without_a_token_hears_nothing_of_what_it_may_not_read(self):
        group = self.board.do("group", members=["eva", self.account("ivo")["user"]], **self.ana)["channel"]
        listeners = self.listen(), self.listen(user="ana"), self.listen(channel=["segredo", group])
        self.board.do("channel", channel="outro", private=True, **self.ana)
        for channel in ("segredo", group):
            self.board.do("publish", channel=channel, message="psiu", **self.ana)
            self.board.do("edit", channel=channel, seq=1, message="oi", **self.ana)
        self.board.do("set", setting="topico", value="salários", channel="segredo", **self.ana)
        self.board.do("message", dst="ana", message="psiu", **self.eva)
        self.board.do("set", setting="bloqueado", which="eva", value=True, **self.ana)
        self.relay(seconds=3)
        public = [("heads", {"channels": {"geral": 2, "jogos": 1, "vazio": 0}})]
        self.assertEqual([one.events for one in listeners], [public, public, [("heads", {"channels": {}})]])

    def test_listener_follows_a_channel_while_it_is_public(self):
        listener = self.listen()
        for is_private, text in ((None, "oi"), (True, "psiu")):
            self.board.do("set", setting="privado", value=is_private, channel="segredo", **self.ana)
            self.relay(seconds=MERGE_SECONDS)
            self.relay(*self.board.write("segredo", text, **self.ana))
        self.assertEqual(
            [name for name, _ in listener.events], ["heads", "channel", "settings", "post", "settings"]
        )
        self.assertEqual(texts(listener), ["oi"])

    def test_token_does_not_open_another_users_inbox(self):
        protected, free = self.listen_as(self.eva, "user=ana"), self.listen_as(self.eva, "user=bia")
        for user in ("ana", "bia"):
            self.board.do("message", dst=user, message=f"para {user}", **self.eva)
        self.relay(*self.board.take_publications(), *self.board.write("geral", "três"))
        self.assertNotIn("user", protected.events[0][1])
        self.assertEqual((texts(protected), texts(free)), (["três"], ["três", "para bia"]))

    def test_members_only_board_sends_no_events_to_anonymous_listeners(self):
        before = self.listen(user="bia")
        self.board.configure("politica", "convite")
        self.assertEqual(self.listen().status, 401)
        self.pass_time(3)
        self.assertIs(before.closed, True)
        self.assertIs(self.web.health().ready, True)
        self.assertEqual(self.listen(user="bia").status, 401)
        self.sockets.silent.add(BROKER)
        self.listen_as(self.ana).transport.loseConnection()
        self.sockets.silent.clear()
        ana = self.listen_as(self.ana)
        self.pass_time(6)
        self.assertEqual((ana.status, len(self.web.streams.streams)), (200, 1))

    def test_presence_events_report_arrivals_and_departures_under_every_policy(self):
        for policy in (None, "convite"):
            self.board.configure("politica", policy)
            first = self.listen_as(self.eva)
            self.board.do("present", **self.ana)
            self.relay(seconds=IDLE_POLL_SECONDS + 1)
            second = self.listen_as(self.eva)
            here = ("present", {"here": ["ana"], "gone": []})
            self.assertEqual([here in one.events for one in (first, second)], [True, True], policy)
            self.board.run(PRESENCE_TIMEOUT_SECONDS)
            self.pass_time(PRESENCE_TIMEOUT_SECONDS + 2)
            self.assertIn(("present", {"here": [], "gone": ["ana"]}), second.events)
