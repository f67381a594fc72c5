"""Tests that request bodies are refused from their headers where possible, and never read past the limit."""

from bulletin.core.board.settings import ACCOUNTS, ADMINISTRATOR, FILE_SIZE_LIMIT, POLICY, SHARED_QUOTA
from bulletin.core.limits import MIB, PIECE_BYTES
from bulletin.monitoring.site import IDLE_TIMEOUT_SECONDS
from bulletin.roles.web.body import BUFFER_BYTES
from bulletin.roles.web.http_channel import LINGER_BYTES, LINGER_SECONDS
from bulletin.roles.web.uploads import SPOOLED_UPLOADS_MAX
from tests.support.core_backed_board import CoreBoard
from tests.support.fake_browser import HOST, WebTestCase

CONTINUE = b"HTTP/1.1 100 Continue\r\n\r\n"
UPLOAD = "/api/files/a.bin?user=bia&channel=geral"


def chunk(data):
    return b"%x\r\n%b\r\n" % (len(data), data)


class BodyTests(WebTestCase):
    make_board = CoreBoard

    def setUp(self):
        super().setUp()
        self.owner = {"user": "ana", "token": self.board.account("ana"), "channel": "geral"}
        self.board.do("channel", **self.owner)

    def send_headers(self, path, method="PUT", length=None, **headers):
        """Send only the headers of a request. Without a length, they announce a chunked body."""
        size = {"Transfer_Encoding": "chunked"} if length is None else {"Content_Length": length}
        return self.request(path, method, **size, **headers)

    def send(self, connection, data):
        """Send body bytes, letting the board answer in between."""
        while sent := connection.send(data):
            data = data[sent:]
            self.sockets.turn()

    def assert_refused_unread(self, status, path, method="PUT", lengths=(50 * MIB, None), **headers):
        for length in lengths:
            connection = self.send_headers(path, method, length, Expect="100-continue", **headers)
            self.assertEqual(connection.status, status, (path, length))
            self.assertIn("connection: close", connection.head.lower())

    def test_oversized_body_gets_413_before_it_is_read_whatever_the_url_path(self):
        for path in ("/api/login", "/hooks/a/b/bib_c", "/remember", "/api/cluster"):
            self.assert_refused_unread(413, path, "POST", [MIB + 1])
        self.assert_refused_unread(413, "/", "GET", [MIB + 1])
        self.assert_refused_unread(413, UPLOAD, lengths=[400 * MIB])

    def test_request_with_a_wrong_path_method_or_origin_is_refused_before_its_body_is_read(self):
        self.assert_refused_unread(404, "/nothing")
        self.assert_refused_unread(405, "/api/login")
        self.assert_refused_unread(403, UPLOAD, Origin="https://other.example.org")

    def test_upload_can_have_a_description(self):
        self.assert_refused_unread(400, f"{UPLOAD}&description={'x' * 1020}")
        connection = self.send_headers(f"{UPLOAD}&description=Um%20gr%C3%A1fico", length=1)
        self.send(connection, b"x")
        self.assertEqual(connection.status, 200)
        (post,) = self.board.do("history", channel="geral")["messages"]
        self.assertEqual(post["arquivos"][0]["descricao"], "Um gráfico")

    def test_upload_without_permission_is_refused_unread(self):
        self.assert_refused_unread(400, "/api/files/a")
        self.assert_refused_unread(401, "/api/files/a?user=ana")
        self.assert_refused_unread(401, "/api/files/a?user=ana", Authorization="Bearer x")
        self.assert_refused_unread(401, UPLOAD, Authorization="Bearer bib_x")
        self.assert_refused_unread(404, "/api/files/a?user=bia&channel=none")
        self.board.do("login", user="eva")
        self.board.do("set", setting="silenciado", which="eva", value=10**10, **self.owner)
        self.assert_refused_unread(403, "/api/files/a?user=eva&channel=geral")
        for setting, status in (("arquivado", 403), ("privado", 403)):
            self.board.do("set", setting=setting, value=True, **self.owner)
            self.assert_refused_unread(status, UPLOAD)
        self.board.configure(POLICY, ACCOUNTS)
        self.assert_refused_unread(401, "/api/files/a?user=bia")
        bearer = f"Bearer {self.owner['token']}"
        self.assertEqual(self.request("/api/files/a?user=ana", "PUT", b"x", Authorization=bearer).status, 200)

    def test_chunked_body_is_refused_once_it_exceeds_the_limit(self):
        self.board.configure(FILE_SIZE_LIMIT, MIB)
        for path, method in (("/api/login", "POST"), (UPLOAD, "PUT")):
            connection = self.send_headers(path, method)
            self.send(connection, chunk(bytes(MIB)))
            self.assertEqual(connection.transport.value(), b"")
            self.send(connection, chunk(b"x"))
            self.assertEqual(connection.status, 413)

    def test_refused_client_that_keeps_sending_is_paused_then_disconnected(self):
        connection = self.send_headers("/api/login", "POST", 400 * MIB)
        self.assertApproximates(connection.send(bytes(2 * LINGER_BYTES)), LINGER_BYTES, 65536)
        self.reactor.advance(LINGER_SECONDS)
        self.assertTrue(connection.closed)

    def test_refused_connection_is_aborted_if_closing_it_stalls(self):
        connection = self.send_headers("/api/login", "POST", 400 * MIB)
        aborted = []
        connection.transport.loseConnection = lambda: None  # as with TLS
        connection.transport.abortConnection = lambda: aborted.append(True)
        self.reactor.pump([LINGER_SECONDS] * 2)
        self.assertEqual(aborted, [True])

    def test_content_length_with_thousands_of_digits_returns_400(self):
        self.assertEqual(self.send_headers("/api/login", "POST", "9" * 5000).status, 400)

    def test_administrator_can_upload_to_a_private_channel_without_being_a_member(self):
        self.board.do("set", setting="privado", value=True, **self.owner)
        bearer = f"Bearer {self.board.account('bia')}"
        self.assert_refused_unread(403, UPLOAD, Authorization=bearer)
        self.board.configure(ADMINISTRATOR, True, "bia")
        self.assertEqual(self.request(UPLOAD, "PUT", b"x", Authorization=bearer).status, 200)

    def test_accepted_upload_gets_100_continue_and_keeps_the_connection_alive(self):
        data = b"\x16" * (3 * PIECE_BYTES + 1)  # the byte that begins a TLS handshake
        following = b"GET /api/users HTTP/1.1\r\nHost: %b\r\n\r\n" % HOST.encode()
        for length, body in ((len(data), data), (None, chunk(data) + chunk(b""))):
            connection = self.send_headers(UPLOAD, length=length, Expect="100-continue")
            self.assertEqual(connection.transport.value(), CONTINUE)
            self.send(connection, body + following)
            self.assertEqual(connection.transport.value().count(b"HTTP/1.1 200 "), 2)
            (file,) = self.board.posts()[-1]["arquivos"]
            self.assertEqual(self.request(f"/api/file/{file['id']}/a").body, data)

    def test_upload_is_read_no_faster_than_the_board_stores_it(self):
        connection = self.send_headers(UPLOAD, length=50 * MIB)
        self.assertLess(connection.send(bytes(5 * MIB)), 2 * BUFFER_BYTES)

    def test_upload_that_exceeds_the_free_space_fails_at_its_first_piece(self):
        self.board.configure(SHARED_QUOTA, MIB)
        connection = self.send_headers(UPLOAD, length=50 * MIB)
        self.send(connection, bytes(PIECE_BYTES))
        self.assertEqual(connection.status, 507)

    def test_upload_space_is_freed_when_the_client_disconnects_or_stalls(self):
        for end in (
            lambda transport: transport.loseConnection(),
            lambda _: self.reactor.advance(IDLE_TIMEOUT_SECONDS),
        ):
            connection = self.send_headers(UPLOAD, length=MIB)
            self.send(connection, bytes(2 * PIECE_BYTES))
            self.assertEqual(self.board.file_bytes, MIB)
            end(connection.transport)
            self.sockets.turn()
            self.assertEqual((connection.closed, self.board.file_bytes), (True, 0))

    def test_uploaded_file_is_freed_when_its_post_is_refused(self):
        self.assertEqual(self.request(f"{UPLOAD}&message=%00", "PUT", b"data").status, 400)
        self.assertEqual(self.board.file_bytes, 0)

    def test_cancelled_upload_frees_its_space(self):
        file = self.request("/api/files/a?user=bia", "PUT", b"data").json["id"]
        self.assertEqual(self.request("/api/cancel_upload", body={"user": "bia", "file": file}).status, 200)
        self.assertEqual(self.board.file_bytes, 0)

    def test_upload_without_content_length_gets_503_while_too_many_such_uploads_are_open(self):
        waiting = [self.send_headers(UPLOAD) for _ in range(SPOOLED_UPLOADS_MAX)]
        self.assertEqual(self.send_headers(UPLOAD).status, 503)
        waiting[0].transport.loseConnection()
        connection = self.send_headers(UPLOAD)
        self.send(connection, chunk(b"x") + chunk(b""))
        self.assertEqual(connection.status, 200)

    def test_malformed_chunk_returns_400_and_closes_the_connection(self):
        connection = self.send_headers("/api/login", "POST")
        self.send(connection, b"nonsense\r\n")
        self.assertEqual((connection.status, connection.closed), (400, True))
