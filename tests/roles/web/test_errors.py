"""Requests that the web server refuses by itself, and the pages of other sites that it lets in."""

import json

from bulletin.client.cluster_status import Cluster
from bulletin.core.errors import ENGLISH, PORTUGUESE
from bulletin.roles.web.origins import Door
from tests.support.fake_browser import HOST, Connection, InMemory

FRIEND = "https://class.example.org"


class Explained(InMemory):
    """Each refusal has a status, a code for programs, and a sentence for people in their language."""

    def raw(self, head, body=b""):
        connection = Connection(self.factory, "GET", "/", {"Host": HOST}, None)
        connection.wire.clear()
        connection.protocol.dataReceived(head + body)
        return connection

    def test_what_is_no_http(self):
        for status, head in (
            (400, b"hello\r\n\r\n"),
            (400, b"GET /api/history?channel=a b HTTP/1.1\r\n\r\n"),
            (400, b"GET / HTTP/3.0\r\n\r\n"),
            (400, b"GET / HTTP/1.1\r\nno header\r\n\r\n"),
            (400, b"POST /api/login HTTP/1.1\r\nContent-Length: x\r\n\r\n"),
            (431, b"GET /" + b"a" * 20_000),
            (431, b"GET / HTTP/1.1\r\nCookie: " + b"a" * 20_000),
            (431, b"GET / HTTP/1.1\r\n" + (b"Cookie: " + b"a" * 90 + b"\r\n") * 300),
        ):
            refused = self.raw(head)
            self.assertEqual(refused.status, status, head[:50])
            self.assertIn(refused.json["erro"], {"formato_invalido", "grande_demais"})
            self.assertTrue(refused.closed)

    def test_a_browser_that_expects_encryption(self):
        """It is not kept waiting: then it tries without."""
        self.assertTrue(self.raw(b"\x16\x03\x01\x02\x00\x01").closed)

    def test_paths_and_methods(self):
        for status, method, path in (
            (404, "GET", "/nothing"),
            (404, "GET", "/api/nothing"),
            (404, "GET", "/api/"),
            (404, "POST", "/api/login/"),
            (405, "GET", "/api/login?user=ana"),
            (405, "PUT", "/api/login"),
            (405, "BREW", "/"),
            (405, "POST", "/api/events"),
        ):
            refused = self.ask(path, method=method, body=None if method == "GET" else b"")
            self.assertEqual((refused.status, refused.json["erro"]), (status, "operacao_desconhecida"), path)
            self.assertEqual(status == 405, "\r\nallow: " in refused.head.lower(), path)

    def test_an_error_of_the_server_itself(self):
        """The page shows the sentence, too."""
        self.patch(Cluster, "state", None)
        refused = self.ask("/api/cluster")
        self.assertEqual((refused.status, refused.json["erro"]), (500, "recusado"))
        self.assertTrue(refused.json["description"])
        self.assertEqual(len(self.flushLoggedErrors(TypeError)), 1)

    def test_a_missing_field_has_the_name_that_is_documented(self):
        for path, body, field in (
            ("/api/history?Channel=geral", None, "channel"),
            ("/api/message", b"user=ana", "dst"),
            ("/api/search", None, "text"),
            ("/api/set", b"user=ana", "setting"),
        ):
            refused = self.ask(path, body=body)
            self.assertEqual((refused.status, refused.json["motivo"]), (400, "ausente"))
            self.assertIn(f" {field} ", refused.json["description"])

    def test_languages(self):
        """In both, a refusal says something else than in the other."""
        for asked, path, given in (
            ({"Host": "other.example.org"}, "/api/users", "--hostnames other.example.org"),
            ({"Origin": "https://other.example.org"}, "/api/users", "--origins https://other.example.org"),
            ({"Origin": "null"}, "/api/users", "--origins http://localhost:8000"),
        ):
            said = {
                self.ask(path, Accept_Language=language, **asked).json["description"]
                for language in (ENGLISH, PORTUGUESE)
            }
            self.assertEqual(len(said), 2)
            self.assertTrue(all(given in sentence for sentence in said), said)

    def test_somebody_at_a_browser_gets_a_page(self):
        for host in ("other.example.org", "<b>x", ""):
            page = self.ask("/", Host=host, Accept="text/html,*/*", Accept_Language="pt-BR")
            self.assertEqual(page.status, 421)
            self.assertIn("content-type: text/html", page.head.lower())
            self.assertIn(b'<html lang="pt">', page.body)
            self.assertNotIn(b"<b>", page.body)


class Texts(InMemory):
    """People type accents, and their programs send them in several ways."""

    def setUp(self):
        super().setUp()
        self.board.write("reunião", "um")

    def test_in_addresses(self):
        for sent in ("reunião".encode(), "reunião".encode("cp1252"), b"reuni%C3%A3o", b"reuni%E3o"):
            connection = Connection(self.factory, "GET", "/", {"Host": HOST}, None)
            connection.wire.clear()
            connection.protocol.dataReceived(
                b"GET /api/history?channel=%b HTTP/1.1\r\nHost: %b\r\n\r\n" % (sent, HOST.encode())
            )
            self.sockets.turn()
            self.assertEqual(len(connection.json["messages"]), 1, sent)

    def test_in_bodies(self):
        post = {"user": "ana", "channel": "reunião", "message": "Olá"}
        text = json.dumps(post, ensure_ascii=False)
        for body in (
            *(text.encode(code) for code in ("utf-8", "utf-8-sig", "utf-16", "cp1252")),
            "user=ana&channel=reunião&message=Olá".encode(),
            b"user=ana&channel=reuni%C3%A3o&message=Ol%C3%A1",
            b"user=ana&channel=reuni%E3o&message=Ol%E1",
            "user=ana&channel=reunião&message=Olá\r\n".encode("utf-16"),
        ):
            self.assertEqual(self.ask("/api/publish", body=body).status, 200, body)
            self.assertEqual(self.board.seen[-1].request.message, "Olá")

    def test_a_form(self):
        """Numbers are numbers, and a password may be in it."""
        edited = b"user=ana&channel=reuni%C3%A3o&seq=1&message=2"
        self.ask("/api/edit", body=edited)
        request = self.board.seen[-1].request
        self.assertEqual((request.seq, request.message), (1, "2"))
        self.assertEqual(self.ask("/api/history", body=b"channel=reuni%C3%A3o&limit=1").status, 200)
        self.ask("/api/login", body=b"user=ana&password=a%26b")
        self.assertEqual(self.board.seen[-1].request.password, "a&b")
        self.assertEqual(self.ask("/api/login", body=b"a=1&" * 1000).status, 400)


class OtherSites(InMemory):
    door = Door((), (FRIEND,))

    def test_a_page_that_may_use_the_board(self):
        """It asks first, as browsers do; then it reads answers, errors and events."""
        asked = self.ask("/api/login", method="OPTIONS", Origin=FRIEND, Access_Control_Request_Method="POST")
        self.assertEqual(asked.status, 204)
        for named in ("allow-methods: get, post", "allow-headers: authorization, content-type"):
            self.assertIn(f"access-control-{named}", asked.head.lower())
        for answer in (
            self.ask("/api/login", body={"user": "ana"}, Origin=FRIEND),
            self.ask("/api/history?channel=none", Origin=FRIEND),
            self.ask("/api/events", Origin=FRIEND),
        ):
            head = answer.head.lower()
            self.assertIn(f"access-control-allow-origin: {FRIEND}", head)
            self.assertIn("vary: origin", head)
            self.assertNotIn("allow-credentials", head)

    def test_all_others(self):
        for origin in ("https://other.example.org", "http://class.example.org", f"{FRIEND}:8443", "null"):
            for method in ("OPTIONS", "GET"):
                answer = self.ask("/api/users", method=method, Origin=origin)
                self.assertEqual(answer.status, 403, origin)
                self.assertNotIn("access-control", answer.head.lower())

    def test_the_pages_files_are_for_everybody(self):
        """Browsers send an origin with scripts, and a proxy may have changed the host."""
        self.assertEqual(self.ask("/chat.js", Origin="https://board.example.org").status, 200)
