"""Tests for tokens, cookies and private streams in the web role."""

from bulletin.core.board.model import StreamKind
from bulletin.core.client.streams import Stream
from bulletin.core.errors import Code, Refusal
from bulletin.core.operations import basics as requests, settings
from bulletin.core.operations.logins import ExtendLogin, LoginExtended
from bulletin.core.operations.replies import LoggedIn, Noted
from tests.support.fake_board import FakeBoard
from tests.support.fake_browser import HOST, WebTestCase

GERAL = Stream(StreamKind.CHANNEL, "geral")
SECRET = Stream(StreamKind.CHANNEL, "segredo")


class AuthenticatingBoard(FakeBoard):
    """A fake board on which users have passwords.

    :ivar secret: the streams that require a token.
    :ivar closed: whether the whole board requires a token.
    """

    def __init__(self):
        super().__init__()
        self.tokens = {}
        self.secret = set()
        self.closed = False

    def apply(self, request, id_):
        is_authenticated = self.seen[-1].token in self.tokens.values()
        match request:
            case requests.PasswordLogin(user):
                self.tokens[user] = f"bib_{user}"
                return LoggedIn(self.register(self.users, user), self.tokens[user])
            case ExtendLogin(user):
                return LoginExtended(is_renewable=user != "shared")
            case requests.Present() | settings.SetSetting():
                return Noted()
            case requests.History(_, query) if (
                Stream(query.kind, query.stream) in self.secret and not is_authenticated
            ):
                return Refusal(Code.NOT_AUTHORIZED)
            case requests.ListChannels() if self.closed and not is_authenticated:
                return Refusal(Code.NOT_AUTHORIZED)
            case requests.Login(user) | requests.Publish(user) if (
                user in self.tokens and not is_authenticated
            ):
                return Refusal(Code.NOT_AUTHORIZED)
        return super().apply(request, id_)

    def last(self, channel):
        hidden = Stream(StreamKind.CHANNEL, channel) in self.secret
        return None if hidden and self.seen[-1].token not in self.tokens.values() else super().last(channel)


def cookies(response):
    """Return the values of a response's ``Set-Cookie`` headers."""
    return [
        line.partition(": ")[2]
        for line in response.head.splitlines()
        if line.lower().startswith("set-cookie:")
    ]


class AuthenticationTestCase(WebTestCase):
    def setUp(self):
        super().setUp()
        self.board = self.sockets.board = AuthenticatingBoard()

    def cookie(self, response):
        """Return the first cookie that a response sets."""
        return cookies(response)[0]

    def log_in(self, user, **headers):
        return self.cookie(self.request("/api/login", body={"user": user, "password": "segredo"}, **headers))


class TokenTests(AuthenticationTestCase):
    def test_token_is_accepted_in_a_header_or_the_body_but_not_in_the_url(self):
        token = self.request("/api/login", body={"user": "ana", "password": "segredo"}).json["token"]
        self.board.write("geral", "Oi")
        post = {"user": "ana", "channel": "geral", "message": "Sou eu"}
        self.assertEqual(self.request("/api/publish", body=post).status, 401)
        self.assertEqual(self.request("/api/publish", body=post, Authorization=f"Bearer {token}").status, 200)
        self.assertEqual(self.request("/api/publish", body=post | {"token": token}).status, 200)
        self.request(f"/api/history?channel=geral&token={token}")
        self.assertIsNone(self.board.seen[-1].token)
        self.assertEqual(self.request("/api/login?user=ana&password=segredo").status, 405)

    def test_each_user_gets_a_separate_httponly_samesite_cookie(self):
        ana, bia = self.log_in("ana"), self.log_in("bia", Origin=f"http://{HOST}")
        for attribute in ("HttpOnly", "SameSite=strict"):
            self.assertIn(attribute, ana)
        both = "; ".join(cookie.partition(";")[0] for cookie in (ana, bia))
        for user in ("ana", "bia"):
            self.assertEqual(self.request("/api/login", body={"user": user}, Cookie=both).status, 200)
            self.assertEqual(self.board.seen[-1].token, f"bib_{user}")
        self.request("/api/history?channel=geral&user=bia", Cookie=both)
        self.assertEqual(self.board.seen[-1].token, "bib_bia")

    def test_only_a_renewable_login_has_its_cookie_renewed(self):
        def extend(user, **headers):
            return cookies(self.request("/api/extend_login", body={"user": user}, **headers))

        ana, shared = self.log_in("ana"), self.log_in("shared")
        self.assertEqual(extend("ana", Cookie=ana.partition(";")[0]), [ana])
        self.assertEqual(extend("shared", Cookie=shared.partition(";")[0]), [])
        self.assertEqual(extend("ana", Authorization="Bearer bib_ana"), [])

    def test_token_cookie_is_scoped_to_the_request_path(self):
        """Boards behind one proxy may differ only by path. Browsers send the cookie with the longest path first."""
        ana = self.log_in("ana")
        self.assertNotIn("Path=", ana)
        name, _, token = ana.partition(";")[0].partition("=")
        other = f"{name}=bib_other"  # of a board at a shorter path
        self.assertEqual(
            self.request("/api/login", body={"user": "ana"}, Cookie=f"{name}={token}; {other}").status, 200
        )
        refused = self.request("/api/login", body={"user": "ana"}, Cookie=other)
        self.assertEqual(refused.status, 401)
        self.assertEqual(["Path=/" in cookie for cookie in cookies(refused)], [False])

    def test_cookie_is_secure_if_the_origin_is_https(self):
        """Behind a proxy that terminates TLS, only the origin shows that the connection is encrypted."""
        headers = {"Host": "board.example.org", "Origin": "https://board.example.org"}
        self.assertIn("Secure", self.log_in("ana", **headers))
        self.assertNotIn("Secure", self.log_in("ana"))

    def test_stale_token_cookie_is_deleted_and_the_request_retried_without_it(self):
        cookie = self.log_in("ana").partition(";")[0]
        self.board.tokens["ana"] = "bib_new"
        refused = self.request("/api/login", body={"user": "ana"}, Cookie=cookie)
        self.assertEqual(refused.status, 401)
        self.assertIn("Max-Age=0", self.cookie(refused))
        self.board.tokens.clear()  # the user no longer has a password
        self.assertEqual(self.request("/api/login", body={"user": "ana"}, Cookie=cookie).status, 200)

    def test_too_many_wrong_passwords_return_429(self):
        """After a 503, the page would retry automatically."""
        self.board.refusal = Refusal(Code.TOO_MANY_TRIES)
        response = self.request("/api/login", body={"user": "ana", "password": "x"})
        self.pass_time(6)
        self.assertEqual(response.status, 429)


class SharedBrowserTests(AuthenticationTestCase):
    def test_cookies_of_many_people_stay_within_a_reverse_proxys_limit(self):
        jar = {"other": "kept"}
        for number in range(60):
            sent = "; ".join(map("=".join, jar.items()))
            response = self.request(
                "/api/login", body={"user": f"u{number}", "password": "segredo"}, Cookie=sent
            )
            new = dict(cookie.partition(";")[0].split("=") for cookie in cookies(response))
            jar = {name: value for name, value in (jar | new).items() if value}
        self.assertLess(len(jar), 45)
        self.assertLessEqual({"kept", self.board.tokens["u59"]}, set(jar.values()))
