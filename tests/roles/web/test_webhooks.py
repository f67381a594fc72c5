"""Tests for ``/hooks/`` and the HTTP calls that manage webhooks."""

import json
from urllib.parse import quote

from twisted.internet.defer import Deferred, maybeDeferred

from bulletin.core.errors import Code, Refusal
from bulletin.core.limits import MESSAGE_BYTES_MAX
from bulletin.core.operations.webhooks import CheckWebhook, PublishByWebhook
from bulletin.roles.web import webhooks
from bulletin.roles.web.service import REQUEST_TIMEOUT_SECONDS
from tests.roles.web.sample_alerts import ALERT, JENKINS
from tests.support.core_backed_board import CoreBoard
from tests.support.fake_browser import WebTestCase

KEY = "bib_" + "k" * 32
PATH = f"/hooks/geral/alertas/{KEY}"


class WebhookTests(WebTestCase):
    make_board = CoreBoard

    def setUp(self):
        super().setUp()
        self.patch(webhooks, "deferToThread", maybeDeferred)
        self.owner = {"user": "ana", "token": self.board.account("ana"), "channel": "geral"}
        self.board.do("channel", **self.owner)
        self.board.do("channel", channel="outro")
        created = self.request("/api/create_webhook", body=self.owner | {"name": "alertas", "key": KEY})
        self.webhook = created.json["webhook"]

    def post_webhook(self, body=b'{"text": "oi"}', path=PATH, **headers):
        response = self.request(path, "POST", body, **headers)
        return response.status, response.body

    def test_webhook_message_becomes_a_post(self):
        for body in (json.dumps(ALERT), f"payload={quote(json.dumps(JENKINS))}"):
            self.assertEqual(
                self.post_webhook(body.encode(), Host="web:5559", Content_Type="text/plain"), (200, b"ok")
            )
        self.assertEqual([post["user"] for post in self.board.posts()], ["alertas", "alertas"])

    def test_large_body_is_converted_only_if_its_webhook_exists(self):
        body = b'{"text": "oi"}'.ljust(20_000)
        self.board.refuses = lambda request: (
            isinstance(request, CheckWebhook) and Refusal(Code.NOT_AUTHORIZED)
        )
        self.assertEqual(self.post_webhook(body)[0], 403)
        self.board.refuses = lambda _request: None
        self.assertEqual(self.post_webhook(body)[0], 200)
        self.assertEqual(self.board.texts(), ["oi"])

    def test_converting_a_large_webhook_body_to_posts_does_not_block_other_requests(self):
        thread = Deferred()
        self.patch(webhooks, "deferToThread", lambda convert: thread.addCallback(lambda _: convert()))
        large = self.request(PATH, "POST", json.dumps({"text": "x " * 20_000}).encode())
        self.assertEqual(self.post_webhook(), (200, b"ok"))
        self.assertEqual(len(self.board.texts()), 1)
        thread.callback(None)
        self.post_webhook()
        self.assertEqual((large.status, len(self.board.texts())), (200, 3))

    def test_body_is_decoded_with_the_charset_in_its_content_type_header(self):
        self.post_webhook(
            '{"text": "Диск"}'.encode("koi8-r"), Content_Type="application/json; charset=koi8-r"
        )
        self.assertEqual(self.board.texts(), ["Диск"])

    def test_errors_use_slacks_error_strings(self):
        self.assertEqual(self.post_webhook(b"{}"), (400, b"no_text"))
        self.assertEqual(self.post_webhook(b"{"), (400, b"invalid_payload"))
        self.board.do("set", setting="arquivado", value=True, **self.owner)
        self.assertEqual(self.post_webhook(), (403, b"channel_is_archived"))
        self.board.do("set", setting="removido", value=True, **self.owner)
        self.assertIn(self.post_webhook(), {(404, b"channel_not_found"), (403, b"no_service")})

    def test_slash_in_the_channels_name_may_arrive_decoded(self):
        owner = self.owner | {"channel": "2026/1"}
        self.board.do("channel", **owner)
        self.board.do("create_webhook", **owner, name="alertas", key=f"{KEY}0")
        self.assertEqual(self.post_webhook(path=f"/hooks/2026/1/alertas/{KEY}0"), (200, b"ok"))

    def test_url_may_end_with_a_slash(self):
        self.assertEqual(self.post_webhook(path=f"/hooks/geral/alertas/{KEY}/"), (200, b"ok"))

    def test_url_with_the_wrong_number_of_segments_returns_404(self):
        for path in ("/hooks/geral", "/hooks/geral/alertas", f"{PATH}/x"):
            self.assertEqual(self.post_webhook(path=path), (404, b"no_service"))

    def test_webhook_needs_a_valid_token_for_its_channel_and_name(self):
        for token in ("x", "", "bib_x", "bib_%C3%A9", "bib_%00", KEY[:-1], f"{KEY}%20"):
            for name in ("bia", "alertas"):
                self.assertEqual(
                    self.post_webhook(path=f"/hooks/geral/{name}/{token}"), (403, b"no_service"), token
                )
        for path in (f"/hooks/outro/alertas/{KEY}", f"/hooks/geral/bia/{KEY}"):
            self.assertEqual(self.post_webhook(path=path)[0], 403)
        self.assertEqual(self.board.texts() + self.board.texts("outro"), [])

    def test_webhook_token_is_refused_by_the_rest_of_the_api(self):
        bearer = {"Authorization": f"Bearer {KEY}"}
        post = {"user": "alertas", "channel": "geral", "message": "oi"}
        self.assertEqual(self.request("/api/publish", body=post, **bearer).status, 401)
        self.assertEqual(self.request("/api/hook", body=post, **bearer).status, 404)
        self.assertEqual(self.request("/api/history?channel=geral", **bearer).status, 401)
        self.assertEqual(self.request("/api/files/a?user=alertas", "PUT", b"x", **bearer).status, 401)

    def test_channel_owner_can_list_and_revoke_webhooks(self):
        self.assertEqual(self.request("/api/webhooks?channel=geral").status, 401)
        listed = self.request("/api/webhooks", body=self.owner)
        self.assertEqual([webhook["id"] for webhook in listed.json["webhooks"]], [self.webhook])
        self.assertNotIn(KEY.encode(), listed.body)
        for status in (200, 404):
            self.assertEqual(
                self.request("/api/revoke_webhook", body=self.owner | {"webhook": self.webhook}).status,
                status,
            )
        self.assertEqual(self.post_webhook(), (403, b"no_service"))

    def test_channel_list_hides_a_private_channels_title_from_outsiders(self):
        self.board.do("set", setting="privado", value=True, **self.owner)
        self.board.do("set", setting="titulo", value="Layoffs", **self.owner)
        self.assertNotIn(b"Layoffs", self.request("/api/channels").body)
        self.assertIn(b"Layoffs", self.request("/api/channels", body=self.owner).body)

    def test_every_temporary_failure_returns_503(self):
        temporary = [code for code in Code if code.value.retry_after is not None]
        for code in (*temporary, Code.UNKNOWN_OPERATION, None):
            self.board.refuses = lambda request, code=code: (
                isinstance(request, PublishByWebhook) and Refusal(code)
            )
            if code is None:
                self.sockets.silent.add("tcp://127.0.0.1:5555")
            response = self.request(PATH, "POST", b'{"text": "oi"}')
            self.pass_time(REQUEST_TIMEOUT_SECONDS + 0.1)
            self.assertEqual(response.status, 503, code)
            self.assertIn("retry-after: ", response.head.lower())

    def test_long_log_is_split_into_posts_and_redelivery_is_idempotent(self):
        lines = [f"{number} é" for number in range(20_000)]
        body = json.dumps({"text": "\n".join(["```", *lines, "```"])}).encode()
        for _ in range(2):
            self.assertEqual(self.post_webhook(body, X_Gitea_Delivery="1"), (200, b"ok"))
        posts = [text.split("\n") for text in self.board.texts()]
        self.assertEqual({(post[0], post[-1]) for post in posts}, {("```", "```")})
        self.assertEqual([line for post in posts for line in post[1:-1]], lines)

    def test_long_line_is_split_at_character_boundaries(self):
        text = "a" + "é" * MESSAGE_BYTES_MAX
        self.post_webhook(json.dumps({"text": text}).encode())
        self.assertEqual("".join(self.board.texts()), text)
