"""Passwords, and what not everybody may read."""

from bulletin.core.board.outcome import StreamKind
from bulletin.core.client.streams import Stream
from bulletin.core.errors import Code, Refusal
from bulletin.core.wire import requests
from bulletin.core.wire.publications import (
    Changes,
    Head,
    Presence,
    write,
    write_heads,
)
from bulletin.core.wire.replies import LoggedIn, Noted
from bulletin.roles.web.events import ABSENT_SECONDS
from tests.support.fake_board import WALL, FakeBoard
from tests.support.fake_browser import HOST, InMemory

GERAL = Stream(StreamKind.CHANNEL, "geral")
SECRET = Stream(StreamKind.CHANNEL, "segredo")


class GuardedBoard(FakeBoard):
    """A board on which names have passwords.

    :ivar secret: streams that want a token.
    :ivar closed: whether everything does.
    """

    def __init__(self):
        super().__init__()
        self.tokens = {}
        self.secret = set()
        self.closed = False

    def apply(self, request, id_):
        known = self.seen[-1].token in self.tokens.values()
        match request:
            case requests.Enter(user):
                self.tokens[user] = f"bib_{user}"
                return LoggedIn(self.register(self.users, user), self.tokens[user])
            case requests.Present() | requests.Set():
                return Noted()
            case requests.History(_, query) if Stream(query.kind, query.stream) in self.secret and not known:
                return Refusal(Code.NOT_AUTHORIZED)
            case requests.ListChannels() if self.closed and not known:
                return Refusal(Code.NOT_AUTHORIZED)
            case requests.Login(user) | requests.Publish(user) if user in self.tokens and not known:
                return Refusal(Code.NOT_AUTHORIZED)
        return super().apply(request, id_)

    def last(self, channel):
        hidden = Stream(StreamKind.CHANNEL, channel) in self.secret
        return None if hidden and self.seen[-1].token not in self.tokens.values() else super().last(channel)


def cookies(answer):
    """What the browser is to keep."""
    return [
        line.partition(": ")[2] for line in answer.head.splitlines() if line.lower().startswith("set-cookie:")
    ]


class Guarded(InMemory):
    def setUp(self):
        super().setUp()
        self.board = self.sockets.board = GuardedBoard()

    def cookie(self, answer):
        """What the browser sends from then on."""
        return cookies(answer)[0]

    def protect(self, user, **headers):
        return self.cookie(self.ask("/api/login", body={"user": user, "password": "segredo"}, **headers))


class Tokens(Guarded):
    def test_scripts(self):
        """They get the token, and send it in a header or among the fields; never in an address, which gets into logs."""
        token = self.ask("/api/login", body={"user": "ana", "password": "segredo"}).json["token"]
        self.board.write("geral", "Oi")
        post = {"user": "ana", "channel": "geral", "message": "Sou eu"}
        self.assertEqual(self.ask("/api/publish", body=post).status, 401)
        self.assertEqual(self.ask("/api/publish", body=post, Authorization=f"Bearer {token}").status, 200)
        self.assertEqual(self.ask("/api/publish", body=post | {"token": token}).status, 200)
        self.ask(f"/api/history?channel=geral&token={token}")
        self.assertIsNone(self.board.seen[-1].token)
        self.assertEqual(self.ask("/api/login?user=ana&password=segredo").status, 405)

    def test_browsers(self):
        """Scripts can't read the cookie, other sites can't use it, and each user has an own one."""
        ana, bia = self.protect("ana"), self.protect("bia", Origin=f"http://{HOST}")
        for attribute in ("HttpOnly", "SameSite=strict"):
            self.assertIn(attribute, ana)
        both = "; ".join(cookie.partition(";")[0] for cookie in (ana, bia))
        for user in ("ana", "bia"):
            self.assertEqual(self.ask("/api/login", body={"user": user}, Cookie=both).status, 200)
            self.assertEqual(self.board.seen[-1].token, f"bib_{user}")
        self.ask("/api/history?channel=geral&user=bia", Cookie=both)
        self.assertEqual(self.board.seen[-1].token, "bib_bia")

    def test_several_boards(self):
        """Behind a proxy they may differ in their paths only. A browser takes the path of the request, and sends the longest one first."""
        ana = self.protect("ana")
        self.assertNotIn("Path=", ana)
        name, _, token = ana.partition(";")[0].partition("=")
        other = f"{name}=bib_other"  # from before cookies had a path of their own
        self.assertEqual(
            self.ask("/api/login", body={"user": "ana"}, Cookie=f"{name}={token}; {other}").status, 200
        )
        refused = self.ask("/api/login", body={"user": "ana"}, Cookie=other)
        self.assertEqual(refused.status, 401)
        self.assertEqual(["Path=/" in cookie for cookie in cookies(refused)], [False, True])

    def test_encrypted_connections(self):
        """Behind a proxy that encrypts, only the page's address tells."""
        headers = {"Host": "board.example.org", "Origin": "https://board.example.org"}
        self.assertIn("Secure", self.protect("ana", **headers))
        self.assertNotIn("Secure", self.protect("ana"))

    def test_a_token_that_has_ended(self):
        """The browser forgets it. What everybody may do is done."""
        cookie = self.protect("ana").partition(";")[0]
        self.board.tokens["ana"] = "bib_new"
        refused = self.ask("/api/login", body={"user": "ana"}, Cookie=cookie)
        self.assertEqual(refused.status, 401)
        self.assertIn("Max-Age=0", self.cookie(refused))
        self.board.tokens.clear()  # the name has no password any more
        self.assertEqual(self.ask("/api/login", body={"user": "ana"}, Cookie=cookie).status, 200)

    def test_too_many_wrong_passwords(self):
        """That is no trouble of the board's, after which a page tries again by itself."""
        self.board.refusal = Refusal(Code.TOO_MANY_TRIES)
        answer = self.ask("/api/login", body={"user": "ana", "password": "x"})
        self.pass_time(6)
        self.assertEqual(answer.status, 429)


class Events(Guarded):
    def numbers(self, *heads):
        self.sockets.publish(*write_heads([Head(*head) for head in heads], 9, WALL))

    def test_private_streams(self):
        """Everybody hears the numbers; who may read them fetches the posts."""
        self.board.write("geral", "um")
        self.board.write("segredo", "psiu")
        self.board.secret |= {SECRET, Stream(StreamKind.INBOX, "ana")}
        self.pass_time(3)
        ana, bia = self.listen(user="ana"), self.listen(user="bia")
        self.assertEqual(ana.events, [("heads", {"channels": {"geral": 1}})])
        for _ in range(3):  # a beacon says it again and again
            self.numbers((StreamKind.CHANNEL, "segredo", 2), (StreamKind.INBOX, "ana", 7))
        secret, private = ("fetch", {"channel": "segredo", "seq": 2}), ("fetch", {"user": "ana", "seq": 7})
        self.assertEqual(ana.events[1:], [secret, private])
        self.assertEqual(bia.events[1:], [secret])

    def test_changed_settings(self):
        """A channel that everybody may read from now on appears; one that was there stays."""
        self.board.write("geral", "um")
        self.board.write("segredo", "psiu")
        self.board.secret.add(SECRET)
        self.pass_time(3)
        listener = self.listen()
        self.sockets.publish(
            write(Changes((), 9, WALL, ("geral",))), write(Changes((), 9, WALL, ("segredo",)))
        )
        self.pass_time(3)
        told = [("settings", {"channel": name}) for name in ("geral", "segredo")]
        self.assertEqual(listener.events[1:], told)
        self.board.secret.clear()
        self.sockets.publish(write(Changes((), 9, WALL, ("segredo",))))
        self.pass_time(3)
        self.assertEqual(listener.events[3:], [told[1], ("channel", {"channel": "segredo", "seq": 1})])
        self.sockets.publish(*self.board.write("segredo", "Oi"))
        self.assertEqual(listener.events[-1][1]["message"], "Oi")

    def test_changed_posts(self):
        self.board.write("geral", "um", "dois")
        self.pass_time(3)
        listener = self.listen()
        self.sockets.publish(write(Changes((Head(StreamKind.CHANNEL, "geral", 1),), 9, WALL)))
        self.pass_time(0.1)
        ((name, post),) = listener.events[1:]
        self.assertEqual((name, post["seq"], post["message"]), ("changed", 1, "um"))

    def test_who_is_here(self):
        self.board.write("geral", "um")
        self.pass_time(3)
        first = self.listen()
        self.sockets.publish(write(Presence("ana", 9, WALL)))
        self.pass_time(1)
        second = self.listen()
        here = ("present", {"here": ["ana"], "gone": []})
        self.assertEqual([first.events[1:], second.events[1:]], [[here], [here]])
        self.pass_time(ABSENT_SECONDS + 2)
        self.assertIn(("present", {"here": [], "gone": ["ana"]}), second.events)

    def test_a_board_for_members_only(self):
        """Strangers hear nothing of it, not even names."""
        self.protect("ana")
        self.board.write("geral", "um")
        self.pass_time(3)
        before = self.listen(user="bia")
        self.board.closed = True
        self.board.secret |= {GERAL, Stream(StreamKind.INBOX, "ana")}
        self.pass_time(3)
        self.assertIs(before.closed, True)
        self.assertIs(self.web.health().ready, True)
        self.assertEqual(self.listen(user="bia").status, 401)
        self.sockets.silent.add("tcp://127.0.0.1:5555")
        self.ask("/api/events?user=ana", Authorization="Bearer bib_ana").wire.loseConnection()
        self.sockets.silent.clear()
        ana = self.ask("/api/events?user=ana", Authorization="Bearer bib_ana")
        self.pass_time(3)
        self.assertEqual(len(self.web.live), 1)
        self.assertEqual(ana.events[0], ("heads", {"channels": {}}))
        self.numbers((StreamKind.CHANNEL, "geral", 2))
        self.assertIn(("fetch", {"channel": "geral", "seq": 2}), ana.events)
