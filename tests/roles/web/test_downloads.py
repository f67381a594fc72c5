"""Tests for uploading and downloading attachments over HTTP."""

import re
from base64 import b64encode
from hashlib import sha256
from urllib.parse import quote, urljoin

from bulletin.core.errors import Code, Refusal
from bulletin.core.limits import CLOCK_MAX, PIECE_BYTES, REQUEST_BYTES_MAX
from bulletin.core.operations import request_codec
from bulletin.core.server.blobs.service import LOADING_BLOBS_MAX
from bulletin.roles.web import visitor_connection
from tests.support.core_backed_board import CoreBoard
from tests.support.fake_browser import WebTestCase

DATA = bytes(range(256)) * 1200  # four pieces, which is more than the board returns per request


class FileTests(WebTestCase):
    make_board = CoreBoard

    def setUp(self):
        super().setUp()
        self.board.do("channel", channel="geral")

    def put(self, name="olá.png", body=DATA, query="user=ana&channel=geral"):
        return self.request(f"/api/files/{quote(name)}?{query}", "PUT", body)

    def test_file_can_be_downloaded_whole_or_by_range(self):
        sent = self.put().json
        self.assertEqual(sent["tamanho"], len(DATA))
        path = f"/api/file/{sent['id']}/x.png"
        response = self.request(path)
        self.assertEqual((response.status, response.body), (200, DATA))
        for byte_range, first, end in (
            ("bytes=0-9", 0, 10),
            (f"bytes={PIECE_BYTES - 1}-{3 * PIECE_BYTES}", PIECE_BYTES - 1, 3 * PIECE_BYTES + 1),
            ("bytes=-5", len(DATA) - 5, len(DATA)),
            (f"bytes={len(DATA) - 7}-", len(DATA) - 7, len(DATA)),
        ):
            part = self.request(path, Range=byte_range)
            self.assertEqual((part.status, part.body), (206, DATA[first:end]))
            self.assertIn(f"bytes {first}-{end - 1}/{len(DATA)}", part.head)
        self.assertEqual(self.request(path, Range=f"bytes={len(DATA)}-").status, 416)
        self.assertEqual(self.request(path, If_None_Match=f'"{sent["id"]}"').status, 304)
        head = self.request(path, "HEAD")
        self.assertEqual((head.status, head.body), (200, b""))
        self.assertEqual(self.request(f"/api/file/{'0' * 32}/x.png").status, 404)

    def test_unusual_ranges_follow_rfc_9110(self):
        id_, huge = self.put(body=b"abcde").json["id"], "9" * 5000
        path = f"/api/file/{id_}/x"
        for byte_range, status, body in (
            ("bytes=-0", 416, b""),
            ("bytes=3-2", 416, b""),
            (f"bytes={huge}-", 416, b""),
            (f"bytes=1-{huge}", 206, b"bcde"),
            (f"bytes=-{huge}", 200, b"abcde"),
            (f"bytes={'0' * 5000}4-", 206, b"e"),
            ("Bytes=0-0", 206, b"a"),
            ("bytes=-", 200, b"abcde"),
            ("bytes=0-1,3-4", 200, b"abcde"),
        ):
            response = self.request(path, Range=byte_range)
            self.assertEqual((response.status, response.body), (status, body), byte_range[:20])
        for validator, body in ((f'"{id_}"', b"de"), ('"other"', b"abcde")):
            self.assertEqual(self.request(path, Range="bytes=3-", If_Range=validator).body, body)
        empty = f"/api/file/{self.put(body=b'').json['id']}/x"
        statuses = [self.request(empty, Range=f"bytes={span}").status for span in ("-1", "-0", "0-")]
        self.assertEqual(statuses, [200, 416, 416])

    def test_only_audio_and_video_keep_their_origin_and_nothing_may_run_scripts(self):
        for name, is_playable in (("a.mp3", True), ("a.mp4", True), ("a.png", False), ("a.html", False)):
            head = self.request(f"/api/file/{self.put(name).json['id']}/x").head
            self.assertEqual(("allow-same-origin" in head, "sandbox" in head), (is_playable, True), name)
            self.assertNotIn("script", head)

    def test_only_a_pdf_opens_in_the_viewer_and_only_on_request(self):
        for name, query, opens in (
            ("a.pdf", "view=1", True),
            ("a.pdf", "", False),
            ("a.html", "view=1", False),
            ("a.svg", "view=1", False),
        ):
            head = self.request(f"/api/file/{self.put(name).json['id']}/x.pdf?{query}").head
            signs = "application/pdf" in head, "inline; filename" in head, "sandbox" not in head
            self.assertEqual(signs, (opens,) * 3, name)
            self.assertIn("nosniff", head)
            self.assertIn("default-src 'none'", head)

    def test_reply_to_a_chunk_says_how_long_the_board_took(self):
        path = f"/api/upload?user=ana&file={'ab' * 16}&size=1&part=1"
        response = self.request(path, "POST", b"a", Content_Type="application/octet-stream")
        self.assertRegex(response.head, r"Server-Timing: board;dur=\d+")

    def test_file_can_be_uploaded_in_binary_chunks_that_overlap_after_a_retry(self):
        file = "ab" * 16

        def send(part, pieces):
            query = f"user=ana&file={file}&size={len(DATA)}&part={part}"
            chunk = DATA[(part - 1) * PIECE_BYTES :][: int(pieces * PIECE_BYTES)]
            return self.request(
                f"/api/upload?{query}", "POST", chunk, Content_Type="application/octet-stream"
            )

        self.assertEqual([send(1, 2).json["parts"], send(1, 1).json["parts"]], [2, 2])
        self.assertEqual([send(3, 0.5).status, send(4, 1).status], [400, 404])
        self.assertEqual(send(2, 3).json["parts"], 4)
        self.board.do("publish", user="ana", channel="geral", message="x", files=[{"id": file, "name": "x"}])
        self.assertEqual(self.request(f"/api/file/{file}/x").body, DATA)

    def test_head_and_revalidation_read_no_piece(self):
        id_, reads = self.put().json["id"], []
        self.board.refuses = reads.append
        self.request(f"/api/file/{id_}/x", "HEAD")
        self.request(f"/api/file/{id_}/x", If_None_Match=f'"{id_}"')
        self.assertEqual([read.since for read in reads if hasattr(read, "file")], [CLOCK_MAX] * 2)
        self.assertEqual(self.request(f"/api/file/{id_}/x", If_None_Match='"other"').body, DATA)

    def refuse_read(self, since, code):
        self.board.refuses = lambda read: Refusal(code) if getattr(read, "since", None) == since else None

    def test_download_outlasts_timeouts_of_its_first_and_later_reads(self):
        path = f"/api/file/{self.put().json['id']}/x"
        self.refuse_read(0, Code.TIMED_OUT)
        response = self.request(path)
        for since in (3, -1):
            self.pass_time(10)
            self.refuse_read(since, Code.TIMED_OUT)
        self.pass_time(2)
        self.assertEqual((response.status, response.body), (200, DATA))

    def test_download_is_cut_off_by_a_refusal_or_by_lasting_timeouts(self):
        path = f"/api/file/{self.put().json['id']}/x"
        for code, seconds in ((Code.FORBIDDEN, 0.1), (Code.TIMED_OUT, 25)):
            self.refuse_read(3, code)
            response = self.request(path)
            self.pass_time(seconds)
            self.assertEqual((response.closed, len(response.body)), (True, 3 * PIECE_BYTES))

    def test_empty_file_can_be_uploaded_and_downloaded(self):
        sent = self.put(body=b"").json
        response = self.request(f"/api/file/{sent['id']}/x")
        self.assertEqual((response.status, response.body), (200, b""))

    def test_download_headers_keep_uploaded_content_from_running(self):
        head = self.request(f"/api/file/{self.put().json['id']}/x.html").head.lower()
        for part in ("content-type: image/png", "nosniff", "sandbox", "filename*=utf-8''ol%c3%a1.png"):
            self.assertIn(part, head)

    def test_upload_that_names_a_channel_is_posted_there_with_the_given_message(self):
        self.assertEqual(self.put(query="user=ana&channel=geral&message=O%20plano").json["seq"], 1)
        (post,) = self.request("/api/history?channel=geral").json["messages"]
        self.assertTrue(post["message"].startswith("O plano\n"))

    def test_upload_takes_the_fields_of_a_post_and_lists_those_without_effect(self):
        self.put()
        posted = "user=ana&channel=geral"
        for query, ignored, reply in (
            (f"{posted}&reply=1&message=oi&description=a+map&careful=1", None, 1),
            (f"{posted}&reply=-1&reply_to=1", ["reply", "reply_to"], None),
            (f"{posted}&id=x&files=y&token=z", ["files", "id", "token"], None),
            ("user=ana&reply=1&message=oi&description=a", ["description", "message", "reply"], None),
        ):
            response = self.put(body=b"x", query=query)
            self.assertEqual((response.status, response.json.get("ignored")), (200, ignored), query)
            self.assertEqual(self.board.posts()[-1].get("responde"), reply, query)

    def test_file_name_may_be_in_an_older_encoding(self):
        self.assertEqual(self.put("ação.txt".encode("latin-1"), b"x").json["name"], "ação.txt")

    def test_reads_on_one_machine_never_exceed_what_a_server_loads_at_once(self):
        self.web.link.has_one_machine = True
        paths = [f"/api/file/{self.put(body=b'%d' % number).json['id']}/x" for number in range(40)]
        answer, held = self.board.answer, {}

        def hold_pieces(body):
            incoming = request_codec.read(body)
            if getattr(incoming.request, "since", None) != 0:
                return answer(body)
            held[incoming.header.id] = incoming.request.limit
            return b""

        self.patch(visitor_connection, "READS_FIRST", visitor_connection.READS_MAX)  # as under lasting load
        self.board.answer = hold_pieces
        responses = [self.request(path) for path in paths]
        self.assertLess(sum(held.values()), LOADING_BLOBS_MAX)
        self.board.answer = answer
        self.pass_time(5)
        self.assertEqual({each.status for each in responses}, {200})

    def test_only_uploads_may_exceed_the_request_size_limit(self):
        large = bytes(REQUEST_BYTES_MAX + 1)
        self.assertEqual(self.request("/api/publish", "POST", large).status, 413)
        self.assertEqual(self.put(body=large).status, 200)


class AddressTests(WebTestCase):
    """A file's address names nobody, so a cookie names the page's current user."""

    make_board = CoreBoard
    TAB = {"Upgrade_Insecure_Requests": "1", "Accept": "text/html"}  # noqa: RUF012 - never changed

    def setUp(self):
        super().setUp()
        logins = [
            self.request("/api/login", body={"user": user, "password": "a password"})
            for user in ("zé", "bia")
        ]
        self.tokens = "; ".join(each.head.partition("Set-Cookie: ")[2].partition(";")[0] for each in logins)
        self.bearer = {"Authorization": f"Bearer {logins[0].json['token']}"}
        self.request("/api/channel", body={"user": "zé", "channel": "sala", "private": True}, **self.bearer)
        sent = self.request("/api/files/a.pdf?user=z%C3%A9&channel=sala", "PUT", b"%PDF", **self.bearer)
        self.path = f"/api/file/{sent.json['id']}/a.pdf"

    def get(self, users, query="", **headers):
        return self.request(self.path + query, Cookie=f"{self.tokens}; {users}", **headers)

    def test_only_the_current_users_token_is_tried(self):
        self.assertEqual(self.get("bulletin-user5559=z%C3%A9").body, b"%PDF")
        for users in ("bulletin-user5559=bia", "bulletin-user5559=", "bulletin-user5559=%ff%00", "other=1"):
            self.assertIn(self.get(users).status, (400, 401, 403, 404), users)

    def test_stale_cookie_opens_only_a_public_file(self):
        self.board.do("channel", channel="geral")
        sent = self.request("/api/files/b.txt?channel=geral", "PUT", b"public", **self.bearer)
        self.board.do("end_logins", token=self.board.account("zé"))
        self.assertEqual(self.get("bulletin-user5559=z%C3%A9").status, 401)
        self.path = f"/api/file/{sent.json['id']}/b.txt"
        for user in ("z%C3%A9", "nobody", ""):
            self.assertEqual(self.get(f"bulletin-user5559={user}").body, b"public", user)
        self.assertEqual(self.request(self.path, **self.bearer).status, 401)

    def test_board_on_another_port_does_not_choose_the_user(self):
        self.assertNotEqual(self.get("bulletin-user6559=z%C3%A9; bulletin-user5559=bia").status, 200)
        behind_proxy = "bulletin-user8443=eva; bulletin-user=z%C3%A9"
        self.assertEqual(self.get(behind_proxy).status, 200)

    def test_no_authenticated_download_is_stored(self):
        for response in (
            self.get("bulletin-user5559=z%C3%A9"),
            self.get("bulletin-user5559=bia", "?user=z%C3%A9"),
            self.get("bulletin-user5559=bia", **self.bearer),
        ):
            self.assertEqual(response.status, 200)
            self.assertIn("Cache-Control: no-store", response.head)

    def choose_photo(self, content):
        for setting, value in ("politica", "convite"), ("perfis", "ligados"):
            self.board.administer("set", setting=setting, value=value)
        id_ = self.request("/api/files/me.html?user=z%C3%A9", "PUT", content, **self.bearer).json["id"]
        self.request("/api/set_profile", body={"user": "zé", "photo": id_}, **self.bearer)
        self.path = f"/api/file/{id_}/photo.jpg"

    def test_profile_photo_in_another_format_than_jpeg_is_not_served(self):
        for content in b"GIF89a", b"\x89PNG\r\n\x1a\n", b"RIFF\0\0\0\0WEBP", b"":
            self.choose_photo(content)
            for query in "", "?size=128":
                self.assertEqual(self.get("bulletin-user5559=bia", query).status, 404, content)

    def test_profile_photo_is_stored_briefly_for_its_reader_unless_the_page_objects(self):
        self.choose_photo(b"\xff\xd8\xff a face")
        head = self.get("bulletin-user5559=bia").head
        for line in "Content-Type: image/jpeg", "Cache-Control: private, max-age=900", "Vary: Cookie":
            self.assertIn(line, head)
        self.assertIn("Cache-Control: no-store", self.get("bulletin-user5559=bia", "?store=no").head)
        self.request("/api/set_profile", body={"user": "zé", "remove": ["photo"]}, **self.bearer)
        refusal = self.get("bulletin-user5559=bia")
        self.assertEqual((refusal.status, "max-age" in refusal.head), (404, False))

    def test_tab_drops_the_name_from_a_released_address(self):
        response = self.get("bulletin-user5559=bia", "?user=z%C3%A9&view=1", **self.TAB)
        self.assertEqual(response.status, 303)
        self.assertIn("Location: ./a.pdf?view=1", response.head)
        for mode, headers, is_tab in (("navigate", {}, True), ("no-cors", self.TAB, False)):
            response = self.get("bulletin-user5559=bia", "?user=z%C3%A9", Sec_Fetch_Mode=mode, **headers)
            self.assertEqual(response.status == 303, is_tab, mode)
        self.assertEqual(self.get("other=1", "?user=z%C3%A9", **self.TAB).status, 200, "an older page's link")

    def test_refusal_is_a_page_for_a_tab_and_json_for_a_program(self):
        page, program = self.request(self.path, **self.TAB), self.request(self.path, Accept="text/html, */*")
        self.assertEqual((page.status, program.status, program.json["erro"]), (401, 401, "nao_autorizado"))
        html = page.body.decode()
        self.assertEqual(re.findall(r'<p id="(\w+)">\w', html), ["login"])
        self.assertEqual(html.count(" hidden>"), 3)
        self.assertEqual(urljoin(f"/board{self.path}", re.search('<a href="(.*?)">', html)[1]), "/board/")
        script = re.search("<script>(.*)</script>", html, re.DOTALL)[1]
        self.assertIn(
            f"script-src 'sha256-{b64encode(sha256(script.encode()).digest()).decode()}'", page.head
        )

    def test_page_does_not_reload_a_file_whose_contents_are_unavailable(self):
        """Its script would find the file with HEAD, and navigate to the same refusal."""
        self.assertIn(b"<script>", self.request(self.path, **self.TAB).body)
        outage = Refusal(Code.TIMED_OUT)
        self.board.refuses = lambda read: outage if getattr(read, "since", None) == 0 else None
        self.assertEqual(self.get("bulletin-user5559=z%C3%A9", method="HEAD").status, 200)
        page = self.get("bulletin-user5559=z%C3%A9", **self.TAB)
        self.pass_time(25)
        self.assertIn(b'<p id="outage">', page.body)
        self.assertNotIn(b"<script>", page.body)
