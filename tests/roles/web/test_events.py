"""Server-sent events: what a browser hears of the board."""

from bulletin.core.board.outcome import StreamKind
from bulletin.core.client.reader import QUIET
from bulletin.core.client.streams import Stream
from bulletin.core.errors import Code, Refusal
from bulletin.core.wire.publications import write_post
from bulletin.core.wire.replies import ChannelNames
from bulletin.core.wire.requests import ListChannels
from bulletin.roles.web.routes import UNREAD_BYTES_MAX
from tests.support.fake_browser import InMemory


def texts(connection):
    return [data["message"] for name, data in connection.events if name == "post"]


class Events(InMemory):
    def setUp(self):
        super().setUp()
        self.board.write("geral", "um", "dois")
        self.board.write("jogos", "xadrez")
        self.board.register(self.board.channels, "vazio")
        self.pass_time(3)

    def private(self, user, text):
        self.board.post(Stream(StreamKind.INBOX, user), "ana", text, f"p:{text}")
        return write_post(self.board.posts[Stream(StreamKind.INBOX, user)][-1])

    def test_heads_then_posts(self):
        """What was there before is in the history; from then on nothing is missed."""
        listener = self.listen()
        self.assertEqual(listener.events, [("heads", {"channels": {"geral": 2, "jogos": 1, "vazio": 0}})])
        self.sockets.publish(*self.board.write("geral", "três"), *self.board.write("jogos", "damas"))
        self.board.write("geral", "quatro")  # its publication is lost
        self.sockets.publish(*self.board.write("geral", "cinco"))
        self.pass_time(1)
        self.assertEqual(texts(listener), ["três", "damas", "quatro", "cinco"])

    def test_a_channel_whose_posts_are_all_gone(self):
        """Its numbers go on, so no browser takes the board for a new one."""
        self.board.gone[Stream(StreamKind.CHANNEL, "geral")] = 2
        listener = self.listen(channel=["geral"])
        self.assertEqual(listener.events, [("heads", {"channels": {"geral": 2}})])
        self.pass_time(30)
        self.sockets.publish(*self.board.write("geral", "três"))
        self.assertEqual((texts(listener), listener.closed), (["três"], False))

    def test_ids_that_this_role_uses_itself(self):
        """Requests with such ids stop nothing, also while the board is slow."""
        post = {"user": "ana", "channel": "geral", "message": "Oi"}
        session, _, number = self.ask("/api/publish", body=post).json["id"].partition(":")
        self.sockets.silent.add("tcp://127.0.0.1:5555")
        for later in range(40):
            self.ask("/api/publish", body=post | {"id": f"{session}:{int(number) + later}"})
        self.pass_time(3)
        self.sockets.silent.clear()
        self.pass_time(10)
        listener = self.listen()
        self.pass_time(3)
        self.assertEqual([name for name, _ in listener.events][:1], ["heads"])
        self.assertEqual(self.flushLoggedErrors(), [])

    def test_some_channels(self):
        listener = self.listen(channel=["jogos", "vazio"])
        self.assertEqual(listener.events[0][1]["channels"], {"jogos": 1, "vazio": 0})
        self.sockets.publish(*self.board.write("geral", "três"), *self.board.write("jogos", "damas"))
        self.assertEqual(texts(listener), ["damas"])

    def test_private_messages(self):
        """Each reader gets those of its own name."""
        self.private("bia", "antes")
        bia, caio, nobody = self.listen(user="bia"), self.listen(user="caio"), self.listen()
        self.assertEqual(bia.events[0][1]["user"], 1)
        self.assertEqual(caio.events[0][1]["user"], 0)
        self.sockets.publish(self.private("bia", "psiu"))
        self.assertEqual([texts(listener) for listener in (bia, caio, nobody)], [["psiu"], [], []])

    def test_somebody_who_has_not_logged_in(self):
        """As on a new board, to which an open page comes back: it learns of that, and misses nothing later."""
        page = self.board.page
        self.board.page = lambda query: (
            Refusal(Code.NO_SUCH_USER, "user") if query.stream == "davi" else page(query)
        )
        davi = self.listen(user="davi")
        self.pass_time(1)
        self.assertEqual(davi.events[0][1]["user"], 0)
        self.board.page = page
        self.private("davi", "um")
        self.sockets.publish(self.private("davi", "dois"))
        self.pass_time(6)
        self.assertEqual(texts(davi), ["um", "dois"])

    def test_new_channel(self):
        listener = self.listen()
        self.board.write("novo", "um")
        self.pass_time(3)
        self.assertEqual(listener.events[1:], [("channel", {"channel": "novo", "seq": 1})])
        self.sockets.publish(*self.board.write("novo", "dois"))
        self.assertEqual(texts(listener), ["dois"])

    def test_slow_reader(self):
        """It is cut off, and nobody else notices."""
        slow, other = self.listen(), self.listen()
        slow.wire.producer.pauseProducing()
        for number in range(UNREAD_BYTES_MAX // 50_000 + 1):
            self.assertIs(slow.closed, False)
            self.sockets.publish(*self.board.write("geral", str(number) + "x" * 50_000))
        self.assertIs(slow.closed, True)
        self.assertEqual(len(texts(other)), UNREAD_BYTES_MAX // 50_000 + 1)
        self.assertEqual(len(self.web.live), 1)

    def test_another_board(self):
        """Everybody comes back, and sees lower numbers."""
        listener = self.listen()
        self.board.posts.clear()
        self.board.first.clear()
        self.board.channels[:] = ["outro"]
        self.pass_time(15)
        self.assertIs(listener.closed, True)
        self.assertEqual(self.listen().events, [("heads", {"channels": {"outro": 0}})])

    def test_a_user_with_the_name_of_a_channel(self):
        """No such user exists: the inbox is empty, and the readers of the channel notice nothing."""
        reader, wrong = self.listen(), self.listen(user="geral")
        self.sockets.publish(*self.board.write("geral", "três"))
        wrong.wire.loseConnection()
        self.sockets.publish(*self.board.write("geral", "quatro"))
        self.assertEqual(texts(reader), ["três", "quatro"])
        self.assertEqual(wrong.events[0][1]["user"], 0)

    def test_no_names(self):
        for user in ("x" * 65, " ", "\n", b"\xc3\xa1\xff"):
            self.assertEqual(self.listen(user=user).status, 400, user)

    def test_no_proxy(self):
        """New posts are found without publications."""
        self.sockets.subscribers[0].connected = ()
        listener = self.listen(user="bia")
        self.ask("/api/publish", body={"user": "ana", "channel": "geral", "message": "três"})
        self.ask("/api/message", body={"user": "ana", "dst": "bia", "message": "psiu"})
        self.pass_time(QUIET + 1)
        self.assertEqual(set(texts(listener)), {"três", "psiu"})

    def test_a_proxy_that_was_away(self):
        """Nobody knows what it did not bring: everybody gets the numbers again."""
        listener = self.listen(user="bia")
        page, self.board.page = self.board.page, lambda query: Refusal(Code.NO_LEADER)
        others = [self.listen(user=user) for user in ("ana", "caio")]
        self.pass_time(1)
        self.private("bia", "psiu")
        self.web.live.linked(True)
        self.board.page = page
        self.board.first.clear()
        self.pass_time(10)
        self.assertEqual([data["user"] for name, data in listener.events if name == "heads"], [0, 1])
        for other in others:
            self.assertIn("heads", dict(other.events))

    def test_posts_in_any_order(self):
        """Several servers publish, some through two proxies."""
        listener = self.listen()
        posts = self.board.write("geral", *"abcdef")
        self.sockets.publish(posts[1], posts[0], posts[0], posts[3])
        self.sockets.publish(posts[2], posts[5], posts[4])
        self.assertEqual(texts(listener), list("abcdef"))

    def test_many_channels(self):
        self.board.channels += [f"canal {number}" for number in range(3000)]
        listener = self.listen()
        self.assertEqual(len(listener.events[0][1]["channels"]), 3003)
        self.sockets.publish(*self.board.write("canal 2999", "um"))
        self.assertEqual(texts(listener), ["um"])

    def test_an_older_board(self):
        """Its lists have no numbers: listeners wait until its servers are upgraded."""
        channels = self.board.apply
        self.board.apply = lambda request, id_: (
            ChannelNames(("geral",), False) if isinstance(request, ListChannels) else channels(request, id_)
        )
        listener = self.listen()
        self.pass_time(2)
        self.assertEqual((listener.events, self.web.health().ready), ([], False))
        self.board.apply = channels
        self.pass_time(3)
        self.assertEqual([name for name, _ in listener.events], ["heads"])

    def test_nobody_listens(self):
        """Then nothing is read, and whoever comes back gets it all the same."""
        self.listen(user="bia").wire.loseConnection()
        self.pass_time(3)
        self.assertEqual(self.sockets.subscribers[0].topics, [])
        self.board.write("novo", "um")
        self.assertEqual(
            self.listen().events[0][1]["channels"], {"geral": 2, "jogos": 1, "vazio": 0, "novo": 1}
        )

    def test_stop(self):
        """The connections end, so that browsers look for another one at once."""
        listener = self.listen()
        self.successResultOf(self.web.stopService())
        self.assertIs(listener.closed, True)


class BoardAway(InMemory):
    def test_waits(self):
        """A browser that comes first is told as soon as there is something to tell."""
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
