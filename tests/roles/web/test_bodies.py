"""Bodies are refused from the headers where possible, and never read beyond their limit."""

from bulletin.core.board.settings import ACCOUNTS, ADMINISTRATOR, FILE_MAX, OPEN_SPACE, POLICY
from bulletin.core.limits import MIB, PIECE_BYTES
from bulletin.monitoring.site import IDLE_SECONDS
from bulletin.roles.web.body import BUFFER_BYTES
from bulletin.roles.web.http_channel import LINGER_BYTES, LINGER_SECONDS
from bulletin.roles.web.uploads import SPOOLED_MAX
from tests.support.core_backed_board import CoreBoard
from tests.support.fake_browser import HOST, InMemory

CONTINUE = b"HTTP/1.1 100 Continue\r\n\r\n"
UPLOAD = "/api/files/a.bin?user=bia&channel=geral"


def chunk(data):
    return b"%x\r\n%b\r\n" % (len(data), data)


class BodyTests(InMemory):
    make_board = CoreBoard

    def setUp(self):
        super().setUp()
        self.owner = {"user": "ana", "token": self.board.account("ana"), "channel": "geral"}
        self.board.do("channel", **self.owner)

    def begin(self, path, method="PUT", length=None, **headers):
        """Send the headers alone; without a length, those of a chunked body."""
        size = {"Transfer_Encoding": "chunked"} if length is None else {"Content_Length": length}
        return self.ask(path, method, **size, **headers)

    def send(self, connection, data):
        """Send bytes while the board answers."""
        while sent := connection.send(data):
            data = data[sent:]
            self.sockets.turn()

    def assert_refused_unread(self, status, path, method="PUT", lengths=(50 * MIB, None), **headers):
        for length in lengths:
            connection = self.begin(path, method, length, Expect="100-continue", **headers)
            self.assertEqual(connection.status, status, (path, length))
            self.assertIn("connection: close", connection.head.lower())

    def test_too_large_for_any_path(self):
        for path in ("/api/login", "/hooks/a/b/bib_c", "/remember", "/api/cluster"):
            self.assert_refused_unread(413, path, "POST", [MIB + 1])
        self.assert_refused_unread(413, "/", "GET", [MIB + 1])
        self.assert_refused_unread(413, UPLOAD, lengths=[400 * MIB])

    def test_wrong_path_method_or_site(self):
        self.assert_refused_unread(404, "/nothing")
        self.assert_refused_unread(405, "/api/login")
        self.assert_refused_unread(403, UPLOAD, Origin="https://other.example.org")

    def test_uploads_without_the_right(self):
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
        self.assertEqual(self.ask("/api/files/a?user=ana", "PUT", b"x", Authorization=bearer).status, 200)

    def test_a_chunked_body_ends_at_the_limit(self):
        self.board.configure(FILE_MAX, MIB)
        for path, method in (("/api/login", "POST"), (UPLOAD, "PUT")):
            connection = self.begin(path, method)
            self.send(connection, chunk(bytes(MIB)))
            self.assertEqual(connection.wire.value(), b"")
            self.send(connection, chunk(b"x"))
            self.assertEqual(connection.status, 413)

    def test_a_client_that_goes_on_sending_is_paused_then_disconnected(self):
        connection = self.begin("/api/login", "POST", 400 * MIB)
        self.assertApproximates(connection.send(bytes(2 * LINGER_BYTES)), LINGER_BYTES, 65536)
        self.reactor.advance(LINGER_SECONDS)
        self.assertTrue(connection.closed)

    def test_a_refused_client_that_never_confirms_the_close_is_cut_off(self):
        connection = self.begin("/api/login", "POST", 400 * MIB)
        aborted = []
        connection.wire.loseConnection = lambda: None  # as with TLS
        connection.wire.abortConnection = lambda: aborted.append(True)
        self.reactor.pump([LINGER_SECONDS] * 2)
        self.assertEqual(aborted, [True])

    def test_a_length_of_thousands_of_digits(self):
        self.assertEqual(self.begin("/api/login", "POST", "9" * 5000).status, 400)

    def test_an_administrator_posts_a_file_in_a_private_channel_without_being_a_member(self):
        self.board.do("set", setting="privado", value=True, **self.owner)
        bearer = f"Bearer {self.board.account('bia')}"
        self.assert_refused_unread(403, UPLOAD, Authorization=bearer)
        self.board.configure(ADMINISTRATOR, True, "bia")
        self.assertEqual(self.ask(UPLOAD, "PUT", b"x", Authorization=bearer).status, 200)

    def test_an_accepted_body_is_asked_for_and_the_connection_is_kept(self):
        data = b"\x16" * (3 * PIECE_BYTES + 1)  # the byte that begins a TLS handshake
        following = b"GET /api/users HTTP/1.1\r\nHost: %b\r\n\r\n" % HOST.encode()
        for length, body in ((len(data), data), (None, chunk(data) + chunk(b""))):
            connection = self.begin(UPLOAD, length=length, Expect="100-continue")
            self.assertEqual(connection.wire.value(), CONTINUE)
            self.send(connection, body + following)
            self.assertEqual(connection.wire.value().count(b"HTTP/1.1 200 "), 2)
            (file,) = self.board.posts()[-1]["arquivos"]
            self.assertEqual(self.ask(f"/api/file/{file['id']}/a").body, data)

    def test_an_upload_is_read_no_faster_than_the_board_stores_it(self):
        connection = self.begin(UPLOAD, length=50 * MIB)
        self.assertLess(connection.send(bytes(5 * MIB)), 2 * BUFFER_BYTES)

    def test_an_upload_without_space_ends_at_its_first_piece(self):
        self.board.configure(OPEN_SPACE, MIB)
        connection = self.begin(UPLOAD, length=50 * MIB)
        self.send(connection, bytes(PIECE_BYTES))
        self.assertEqual(connection.status, 507)

    def test_a_client_that_leaves_or_stalls_frees_its_space(self):
        for end in (lambda wire: wire.loseConnection(), lambda _: self.reactor.advance(IDLE_SECONDS)):
            connection = self.begin(UPLOAD, length=MIB)
            self.send(connection, bytes(2 * PIECE_BYTES))
            self.assertEqual(self.board.file_bytes, MIB)
            end(connection.wire)
            self.sockets.turn()
            self.assertEqual((connection.closed, self.board.file_bytes), (True, 0))

    def test_a_refused_post_frees_its_file(self):
        self.assertEqual(self.ask(f"{UPLOAD}&message=%00", "PUT", b"data").status, 400)
        self.assertEqual(self.board.file_bytes, 0)

    def test_a_program_cancels_its_upload(self):
        file = self.ask("/api/files/a?user=bia", "PUT", b"data").json["id"]
        self.assertEqual(self.ask("/api/cancel_upload", body={"user": "bia", "file": file}).status, 200)
        self.assertEqual(self.board.file_bytes, 0)

    def test_few_uploads_of_unknown_size_run_at_once(self):
        waiting = [self.begin(UPLOAD) for _ in range(SPOOLED_MAX)]
        self.assertEqual(self.begin(UPLOAD).status, 503)
        waiting[0].wire.loseConnection()
        connection = self.begin(UPLOAD)
        self.send(connection, chunk(b"x") + chunk(b""))
        self.assertEqual(connection.status, 200)

    def test_a_malformed_chunk(self):
        connection = self.begin("/api/login", "POST")
        self.send(connection, b"nonsense\r\n")
        self.assertEqual((connection.status, connection.closed), (400, True))
