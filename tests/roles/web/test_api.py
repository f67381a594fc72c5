"""The board's operations over HTTP, as browsers and scripts use them."""

from bulletin.core.errors import Code, Refusal
from bulletin.core.limits import REQUEST_BYTES_MAX
from bulletin.core.wire import requests
from bulletin.monitoring.site import IDLE_SECONDS
from bulletin.roles.web import routes
from tests.support.fake_browser import HOST, Connection, InMemory


class Operations(InMemory):
    def test_write_and_read(self):
        """Names and fields are those of the service envelope."""
        self.assertIs(self.ask("/api/login", body={"user": "ana"}).json["existente"], False)
        self.ask("/api/channel", body={"channel": "geral", "user": "ana"})
        for text in ("um", "dois", "três"):
            posted = self.ask("/api/publish", body={"user": "ana", "channel": "geral", "message": text})
            self.assertEqual(posted.status, 200)
        self.assertEqual(posted.json["seq"], 3)
        page = self.ask("/api/history?channel=geral&since=1&limit=1").json
        self.assertEqual([(post["seq"], post["message"]) for post in page["messages"]], [(2, "dois")])
        self.assertIs(page["more"], True)
        self.assertEqual(self.ask("/api/channels").json["channels"], ["geral"])
        self.assertEqual(self.ask("/api/users").json["users"], ["ana"])

    def test_a_name_of_digits_is_a_text(self):
        self.ask("/api/login", body={"user": "1"})
        self.ask("/api/login", body={"user": "2"})
        self.assertEqual(self.ask("/api/users?desde=1").json["users"], ["2"])

    def test_numbers_in_a_form(self):
        """In a history ``desde`` is a number, and in a list a name."""
        self.ask("/api/channel", body={"channel": "geral", "user": "ana"})
        self.ask("/api/history", body=b"channel=geral&desde=1")
        self.assertEqual(self.board.seen[-1].request.query.since, 1)
        self.ask("/api/users", body=b"desde=1")
        self.assertEqual(self.board.seen[-1].request.after, "1")

    def test_refusals(self):
        """The status tells programs, and the description tells people in their language."""
        answer = self.ask("/api/history?channel=nada", Accept_Language="pt-BR,en;q=0.5")
        refusal = Refusal(Code.NO_SUCH_CHANNEL, "canal")
        self.assertEqual((answer.status, answer.json["erro"]), (404, "canal_inexistente"))
        self.assertEqual(answer.json["description"], refusal.sentence("pt"))
        english = self.ask("/api/history?channel=nada", Accept_Language="fr, en-GB").json
        self.assertEqual(english["description"], refusal.sentence("en"))

    def test_what_may_be_asked_again(self):
        self.board.refusal = Refusal(Code.NO_LEADER)
        answer = self.ask("/api/users")
        self.pass_time(6)
        self.assertEqual((answer.status, answer.json["erro"]), (503, "sem_lider"))
        self.assertIn("retry-after: 1", answer.head.lower())

    def test_no_answer(self):
        """Nobody knows whether it took effect: the same id tells."""
        self.sockets.silent.add("tcp://127.0.0.1:5555")
        answer = self.ask("/api/publish", body={"user": "ana", "channel": "geral", "message": "Oi"})
        self.pass_time(6)
        self.assertEqual(answer.status, 504)
        self.assertIs(answer.json["definitivo"], False)
        self.assertIn("tente_em", answer.json)

    def test_an_id_takes_effect_once(self):
        """A page that gets no answer sends its post again, also while the first request is still under way."""
        self.board.write("geral", "Oi")
        self.sockets.silent.add("tcp://127.0.0.1:5555")
        post = {"user": "ana", "channel": "geral", "message": "Oi", "id": "ab:1"}
        first, second = self.ask("/api/publish", body=post), self.ask("/api/publish", body=post)
        other = self.ask("/api/publish", body=post | {"message": "Tchau"})
        self.sockets.silent.clear()
        self.pass_time(2)
        third = self.ask("/api/publish", body=post)
        self.assertEqual((first.json["seq"], third.json["seq"]), (2, 2))
        for answer in (second, other):  # these are to be sent again
            self.assertEqual((answer.status, answer.json["definitivo"]), (504, False))

    def test_a_client_that_left_gets_nothing(self):
        self.sockets.silent.add("tcp://127.0.0.1:5555")
        answer = self.ask("/api/users")
        answer.wire.loseConnection()
        self.sockets.silent.clear()
        self.pass_time(2)
        self.assertEqual(answer.wire.value(), b"")

    def test_bodies(self):
        """Files as people save them; what is no JSON object gets a refusal."""
        self.assertEqual(self.ask("/api/login", body=b'\xef\xbb\xbf{"user":"ana"}\r\n').status, 200)
        for body in (b"user", b"[]", b"\xff\xfe{", b'{"user":', b"--x\r\n", b"\xc3\xa1\xe1"):
            self.assertEqual(self.ask("/api/login", body=body).json["erro"], "formato_invalido")
        large = self.ask("/api/login", body=b"x" * (REQUEST_BYTES_MAX + 1))
        self.assertEqual((large.status, large.json["erro"]), (413, "grande_demais"))

    def test_any_content_type(self):
        """A form's, too, which programs give by default."""
        for kind in ("application/x-www-form-urlencoded", "multipart/form-data; boundary=x", "text/plain"):
            answer = self.ask("/api/login", body={"user": "ana"}, Content_Type=kind)
            self.assertEqual(answer.status, 200, kind)

    def test_links_change_nothing(self):
        """A GET is what an image or a link of another site can cause."""
        before = len(self.board.users)
        self.assertEqual(self.ask("/api/login?user=ana").status, 405)
        self.assertEqual(self.ask("/api/unknown").status, 404)
        self.assertEqual(len(self.board.users), before)

    def test_the_request_is_the_same_as_by_zeromq(self):
        self.ask("/api/login", body={"user": "ana", "conferir": True})
        self.assertEqual(self.board.seen[-1].request, requests.Login("ana", careful=True))


class OtherSites(InMemory):
    def test_hosts(self):
        for host in (
            "localhost:5559",
            "127.0.0.1",
            "[::1]:5559",
            "board.example.org",
            "BOARD.example.org:443",
        ):
            self.assertEqual(self.ask("/", Host=host).status, 200, host)
        for host in ("other.example.org", "board.example.org.evil.example", "a@127.0.0.1", "", "x:y"):
            self.assertEqual(self.ask("/", Host=host).status, 421, host)

    def test_origins(self):
        login = {"user": "ana"}
        self.assertEqual(self.ask("/api/login", body=login, Origin="http://127.0.0.1:5559").status, 200)
        for origin in ("http://other.example.org", "null", "http://127.0.0.1:80", "file://127.0.0.1:5559"):
            self.assertEqual(self.ask("/api/login", body=login, Origin=origin).status, 403, origin)
            self.assertEqual(self.ask("/api/events", Origin=origin).status, 403, origin)


class Limits(InMemory):
    """What many or silent connections can take."""

    def test_listeners(self):
        self.patch(routes, "LISTENERS_MAX", 1)
        first, second = self.listen(), self.listen()
        self.assertEqual((first.status, second.status), (200, 503))
        self.assertEqual(self.ask("/api/channels").status, 200)

    def test_unfinished_requests(self):
        """They end; a reader that hears nothing for as long stays."""
        reader = self.listen()
        unfinished = Connection(
            self.factory, "POST", "/api/login", {"Host": HOST, "Content-Length": "9"}, None
        )
        self.pass_time(IDLE_SECONDS + 1)
        self.assertEqual((reader.closed, unfinished.closed), (False, True))


class Files(InMemory):
    def test_page(self):
        page = self.ask("/")
        self.assertIn("content-type: text/html; charset=utf-8", page.head.lower())
        self.assertIn("default-src 'none'", page.head)
        tag = next(
            line.partition(": ")[2] for line in page.head.splitlines() if line.lower().startswith("etag")
        )
        self.assertEqual(self.ask("/", If_None_Match=tag).status, 304)

    def test_other_paths(self):
        for path in ("/../service.py", "/%2e%2e/service.py", "/page/index.html", "//", "/api"):
            self.assertEqual(self.ask(path).status, 404, path)
        self.assertEqual(self.ask("/", method="PUT", body=b"").status, 405)
