"""Tests for the web role's own error responses, for request encodings and for CORS."""

import json
from urllib.parse import urlencode

from bulletin.client.cluster_status import ClusterStatus
from bulletin.core.languages import ENGLISH, PORTUGUESE
from bulletin.core.limits import MESSAGE_BYTES_MAX
from bulletin.roles.web.origins import OriginCheck
from tests.support.fake_browser import HOST, Connection, WebTestCase

ALLOWED_ORIGIN = "https://class.example.org"


class ErrorResponseTests(WebTestCase):
    """Every error has a status, a code for programs and a translated message for people."""

    def send_raw(self, head, body=b""):
        connection = Connection(self.factory, "GET", "/", {"Host": HOST}, None)
        connection.transport.clear()
        connection.protocol.dataReceived(head + body)
        return connection

    def test_invalid_http_gets_a_json_error_and_is_disconnected(self):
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
            response = self.send_raw(head)
            self.assertEqual(response.status, status, head[:50])
            self.assertIn(response.json["erro"], {"formato_invalido", "grande_demais"})
            self.assertTrue(response.closed)

    def test_tls_handshake_on_the_plain_port_is_disconnected_immediately(self):
        """The browser then falls back to plain HTTP instead of waiting."""
        self.assertTrue(self.send_raw(b"\x16\x03\x01\x02\x00\x01").closed)

    def test_unknown_path_returns_404_and_wrong_method_returns_405(self):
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
            response = self.request(path, method=method, body=None if method == "GET" else b"")
            self.assertEqual(
                (response.status, response.json["erro"]), (status, "operacao_desconhecida"), path
            )
            self.assertEqual(status == 405, "\r\nallow: " in response.head.lower(), path)

    def test_internal_error_returns_500_with_a_description(self):
        self.patch(ClusterStatus, "state", None)
        response = self.request("/api/cluster")
        self.assertEqual((response.status, response.json["erro"]), (500, "recusado"))
        self.assertTrue(response.json["description"])
        self.assertEqual(len(self.flushLoggedErrors(TypeError)), 1)

    def test_missing_field_is_reported_by_its_documented_name(self):
        for path, body, field in (
            ("/api/history?Channel=geral", None, "channel"),
            ("/api/message", b"user=ana", "dst"),
            ("/api/search", None, "text"),
            ("/api/set", b"user=ana", "setting"),
        ):
            response = self.request(path, body=body)
            self.assertEqual((response.status, response.json["motivo"]), (400, "ausente"))
            self.assertIn(f" {field} ", response.json["description"])

    def test_errors_for_a_rejected_host_or_origin_are_translated_and_name_the_flag_that_allows_it(self):
        for headers, path, hint in (
            ({"Host": "other.example.org"}, "/api/users", "--hostnames other.example.org"),
            ({"Origin": "https://other.example.org"}, "/api/users", "--origins https://other.example.org"),
            ({"Origin": "null"}, "/api/users", "--origins http://localhost:8000"),
        ):
            descriptions = {
                self.request(path, Accept_Language=language, **headers).json["description"]
                for language in (ENGLISH, PORTUGUESE)
            }
            self.assertEqual(len(descriptions), 2)
            self.assertTrue(all(hint in description for description in descriptions), descriptions)

    def test_browser_gets_errors_as_an_escaped_html_page(self):
        for host in ("other.example.org", "<b>x", ""):
            page = self.request("/", Host=host, Accept="text/html,*/*", Accept_Language="pt-BR")
            self.assertEqual(page.status, 421)
            self.assertIn("content-type: text/html", page.head.lower())
            self.assertIn(b'<html lang="pt-BR">', page.body)
            self.assertNotIn(b"<b>", page.body)


class EncodingTests(WebTestCase):
    """Programs encode accented characters in several ways, and all common ones must work."""

    def setUp(self):
        super().setUp()
        self.board.write("reunião", "um")

    def test_accents_in_urls_are_decoded_in_any_common_encoding(self):
        for sent in ("reunião".encode(), "reunião".encode("cp1252"), b"reuni%C3%A3o", b"reuni%E3o"):
            connection = Connection(self.factory, "GET", "/", {"Host": HOST}, None)
            connection.transport.clear()
            connection.protocol.dataReceived(
                b"GET /api/history?channel=%b HTTP/1.1\r\nHost: %b\r\n\r\n" % (sent, HOST.encode())
            )
            self.sockets.turn()
            self.assertEqual(len(connection.json["messages"]), 1, sent)

    def test_accents_in_bodies_are_decoded_in_any_common_encoding(self):
        post = {"user": "ana", "channel": "reunião", "message": "Olá"}
        text = json.dumps(post, ensure_ascii=False)
        for body in (
            *(text.encode(code) for code in ("utf-8", "utf-8-sig", "utf-16", "cp1252")),
            "user=ana&channel=reunião&message=Olá".encode(),
            b"user=ana&channel=reuni%C3%A3o&message=Ol%C3%A1",
            b"user=ana&channel=reuni%E3o&message=Ol%E1",
            "user=ana&channel=reunião&message=Olá\r\n".encode("utf-16"),
            "user=ana&channel=reunião&message=Ol%E1".encode(),
            "user=%61na&channel=reunião&message=%FF%FEO%00l%00%E1%00".encode(),
            "user=ana&channel=reunião&message=%EF%BB%BFOl%C3%A1".encode("cp1252"),
        ):
            self.assertEqual(self.request("/api/publish", body=body).status, 200, body)
            self.assertEqual(self.board.seen[-1].request.message, "Olá")

    def test_post_in_another_code_page_is_read_with_or_without_its_charset(self):
        self.board.write("geral", "um")
        for text, charset in (
            ("Завтрашняя лекция переносится на четверг.", ""),
            ("Ок", "; charset=windows-1251"),
        ):
            post = {"user": "ana", "channel": "geral", "message": text}
            for body in json.dumps(post, ensure_ascii=False), urlencode(post, encoding="cp1251"):
                self.request("/api/publish", body=body.encode("cp1251"), Content_Type="text/plain" + charset)
                self.assertEqual(self.board.seen[-1].request.message, text)

    def test_post_that_is_cut_inside_a_letter_stays_utf_8(self):
        cut = "ção falhou até".encode()[1:-1]
        for body in (
            b'{"user": "ana", "message": "%b", "channel": "reuni\xc3\xa3o"}' % cut,
            b"user=ana&message=%b&channel=reuni\xc3\xa3o" % cut,
            urlencode({"user": "ana", "message": cut, "channel": "reunião"}).encode(),
        ):
            self.assertEqual(self.request("/api/publish", body=body).status, 200, body)
            self.assertEqual(self.board.seen[-1].request.message, "\ufffdão falhou at\ufffd")

    def test_body_that_is_not_the_declared_utf_8_is_refused(self):
        for body in b'{"user": "Jos\xe9"}', b"user=Jos%E9":
            response = self.request("/api/login", body=body, Content_Type="text/plain; charset=UTF-8")
            self.assertEqual(response.status, 400)

    def test_utf_8_may_begin_anywhere_in_a_long_body(self):
        for spaces in range(MESSAGE_BYTES_MAX - 15, MESSAGE_BYTES_MAX - 8):
            body = "{" + " " * spaces + '"message":"é","user":"ana","channel":"reunião"}'
            self.assertEqual(self.request("/api/publish", body=body.encode()).status, 200, spaces)

    def test_password_is_never_read_in_another_code_page(self):
        password = "Çàâòðàøíÿÿ ëåêöèÿ ïåðåíîñèòñÿ"  # Russian, if it were Windows-1251
        self.request("/api/login", body=f"user=ana&password={password}".encode("cp1252"))
        self.assertEqual(self.board.seen[-1].request.password, password)

    def test_password_that_looks_like_cut_utf_8_is_not_mended(self):
        password = "£ Ã© é"  # As UTF-8, this is "é" between two halves of letters.
        self.request("/api/login", body=f"user=ana&password={password}".encode("cp1252"))
        self.assertEqual(self.board.seen[-1].request.password, password)

    def test_form_body_may_hold_numbers_and_passwords_but_not_too_many_fields(self):
        edited = b"user=ana&channel=reuni%C3%A3o&seq=1&message=2"
        self.request("/api/edit", body=edited)
        request = self.board.seen[-1].request
        self.assertEqual((request.seq, request.message), (1, "2"))
        self.assertEqual(self.request("/api/history", body=b"channel=reuni%C3%A3o&limit=1").status, 200)
        self.request("/api/login", body=b"user=ana&password=a%26b")
        self.assertEqual(self.board.seen[-1].request.password, "a&b")
        self.assertEqual(self.request("/api/login", body=b"a=1&" * 1000).status, 400)


class CorsTests(WebTestCase):
    origin_check = OriginCheck((), (ALLOWED_ORIGIN,))

    def test_allowed_origin_gets_cors_headers_on_preflights_errors_and_events(self):
        preflight = self.request(
            "/api/login", method="OPTIONS", Origin=ALLOWED_ORIGIN, Access_Control_Request_Method="POST"
        )
        self.assertEqual(preflight.status, 204)
        for expected in (
            "allow-methods: get, post",
            "allow-headers: authorization, content-type, bulletin-board",
        ):
            self.assertIn(f"access-control-{expected}", preflight.head.lower())
        events = self.request("/api/events", Origin=ALLOWED_ORIGIN)
        self.pass_time(0.1)
        for response in (
            self.request("/api/login", body={"user": "ana"}, Origin=ALLOWED_ORIGIN),
            self.request("/api/history?channel=none", Origin=ALLOWED_ORIGIN),
            events,
        ):
            head = response.head.lower()
            self.assertIn(f"access-control-allow-origin: {ALLOWED_ORIGIN}", head)
            self.assertIn("vary: origin", head)
            self.assertNotIn("allow-credentials", head)

    def test_other_origins_get_403_without_cors_headers(self):
        for origin in (
            "https://other.example.org",
            "http://class.example.org",
            f"{ALLOWED_ORIGIN}:8443",
            "null",
        ):
            for method in ("OPTIONS", "GET"):
                response = self.request("/api/users", method=method, Origin=origin)
                self.assertEqual(response.status, 403, origin)
                self.assertNotIn("access-control", response.head.lower())

    def test_static_files_are_served_to_any_origin(self):
        """Browsers send ``Origin`` when they load scripts, and a proxy may have rewritten ``Host``."""
        self.assertEqual(self.request("/app/chat.js", Origin="https://board.example.org").status, 200)
