"""Tests of ``/unsubscribe/KEY`` and ``/api/reload``."""

import json
from types import SimpleNamespace
from urllib.parse import quote

from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.errors import Code, Refusal
from bulletin.core.operations.email import StopSummaries
from bulletin.core.operations.replies import Noted
from bulletin.core.wire.reference import MemberRow, MembersReply, ServerHealth
from bulletin.roles.web import page_builds
from bulletin.roles.web.page_builds import MEMBERS_CACHE_SECONDS, Build, ReloadAdvice
from tests.support.fake_browser import WebTestCase

KEY = "k" * 32


class UnsubscribeTests(WebTestCase):
    def test_only_a_post_unsubscribes_and_a_temporary_failure_keeps_the_button(self):
        texts = set()
        for method, result, status, has_button in (
            ("GET", None, 200, True),
            ("POST", Noted(), 200, False),
            ("POST", Refusal(Code.FORBIDDEN), 404, False),
            ("POST", Refusal(Code.NO_LEADER), 503, True),
        ):
            self.board.seen.clear()
            self.board.canned[StopSummaries] = result
            page = self.request(
                f"/unsubscribe/{KEY}.", method, None if method == "GET" else b"", Accept_Language="pt-BR"
            )
            while not page.transport.value():
                self.pass_time(0.5)
            html = page.body.decode()
            self.assertEqual(
                (page.status, '<form method="post">' in html, 'lang="pt-BR"' in html),
                (status, has_button, True),
            )
            self.assertRegex(page.head.lower(), "content-type: text/html; charset=utf-8")
            self.assertRegex(page.head, "default-src 'none'")
            sent = {each.request for each in self.board.seen if isinstance(each.request, StopSummaries)}
            self.assertEqual(sent, {StopSummaries(user="", key=KEY)} if method == "POST" else set())
            texts.add(html)
        self.assertEqual(len(texts), 4)


class ReloadRouteTests(WebTestCase):
    def test_older_page_reloads_when_the_reference_is_silent(self):
        self.sockets.silent.add("tcp://127.0.0.1:5560")
        response = self.request("/api/reload?build=18/0.1.0/a")
        self.pass_time(1.5)
        self.assertIs(response.json["reload"], True)
        self.assertIs(
            self.request(f"/api/reload?build={quote(response.json['build'])}").json["reload"], False
        )


class ReloadTests(SynchronousTestCase):
    OLD, NEW = Build(23, "1.9.0", "a"), Build(23, "1.10.0", "b")

    def setUp(self):
        self.time, self.fetches, self.servers = 0.0, 0, None
        self.patch(page_builds, "query_fields", lambda build: [("build", build)])

    async def fetch(self):
        self.fetches += 1
        rows = [
            MemberRow("s", 1, True, condition=each and ServerHealth(each.version, level=each.level))
            for each in self.servers or ()
        ]
        return None, None if self.servers is None else MembersReply(tuple(rows))

    def advice(self, served):
        return ReloadAdvice(served, SimpleNamespace(fetch=self.fetch), lambda: self.time)

    def ask(self, advice, page):
        return json.loads(self.successResultOf(advice.serve(str(page))).body)

    def test_all_web_roles_prefer_the_newer_page_unless_no_server_runs_it(self):
        old, new = self.OLD, self.NEW
        for self.servers, preferred in (
            (None, new),
            ([], new),
            ([old, new], new),
            ([old, None], new),
            ([old, old], old),
        ):
            for served, page in ((old, new), (new, old)):
                expected = {"reload": served == preferred, "build": str(served)}
                self.assertEqual(self.ask(self.advice(served), page), expected, self.servers)

    def test_pages_share_one_reply_of_the_reference_and_need_none_within_a_release(self):
        advice = self.advice(self.NEW)
        self.assertEqual(
            [self.ask(advice, f"23/1.10.0/{assets}")["reload"] for assets in "bc"], [False, True]
        )
        self.assertEqual(self.fetches, 0)
        for self.time, fetches in ((1, 1), (MEMBERS_CACHE_SECONDS + 0.5, 1), (MEMBERS_CACHE_SECONDS + 1, 2)):
            self.ask(advice, self.OLD)
            self.assertEqual(self.fetches, fetches)
        for malformed in ("", "x/1/a", "1/1/a/b"):
            self.assertEqual(self.failureResultOf(advice.serve(malformed), Refusal).value.field, "build")
