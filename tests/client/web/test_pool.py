"""Tests of a `Caller`'s requests over HTTP: what is sent, what is repeated, and what the caller learns."""

import json
from queue import SimpleQueue
from types import SimpleNamespace
from urllib.parse import parse_qs

from bulletin.client.web.pool import BLOCKED_AFTER_FAILURES, STALL_SECONDS, UPLOAD_STALL_SECONDS, WebPool
from bulletin.client.web.session import CONNECTIONS_MAX
from bulletin.core.client.caller import Caller
from bulletin.core.clocks import Instant
from bulletin.core.errors import Code, Reason, Refusal
from bulletin.core.operations.basics import Present
from bulletin.core.operations.files import Upload
from bulletin.core.operations.replies import Noted
from tests.client.web.case import SECURE, THREAD_SECONDS, WebCase, reply, response

PRESENT, UPLOAD = Present("Ana Lú"), Upload("Ana Lú", "a" * 32, 3, 1, b"\0\1\2")


class PoolTests(WebCase):
    def setUp(self):
        super().setUp()
        self.time, self.outcomes, self.links, self.from_threads = 0.0, [], [], SimpleQueue()
        reactor = SimpleNamespace(callFromThread=lambda *call: self.from_threads.put(call))
        role = SimpleNamespace(now=lambda: Instant(self.time, 1.0), reactor=reactor)
        self.caller = Caller("ab", 1, 600.0, role.now, self.send)
        self.pool = WebPool(role, self.caller, [SECURE], lambda *link: self.links.append(link))
        self.addCleanup(self.pool.close)

    def send(self, number, body):
        self.pool.send(number, body)

    def call(self, request=PRESENT, **options):
        self.caller.call(request, lambda finished: self.outcomes.append(finished.outcome), **options)

    def finish_exchange(self):
        function, *arguments = self.from_threads.get(timeout=THREAD_SECONDS)
        function(*arguments)

    def exchange(self, *script, request=PRESENT, **options):
        self.script += script
        self.call(request, **options)
        self.finish_exchange()

    def retry(self, *script):
        self.script += script
        self.time += 10
        self.caller.tick()
        self.finish_exchange()

    def tick(self, seconds):
        self.time += seconds
        self.pool.tick()

    def next_request(self):
        return self.waiting.get(timeout=THREAD_SECONDS)

    def answer(self, request, outcome):
        request.answer.set_result(outcome)
        self.finish_exchange()

    def test_token_travels_in_its_header_and_an_upload_as_bytes(self):
        self.assertEqual((self.pool.has_sent, self.pool.is_connected), (False, False))
        self.exchange(reply(), token="secret")
        timed = response(409, '{"status": "erro", "clock": 1, "timestamp": 1}', Server_Timing="board;dur=250")
        self.exchange(timed, request=UPLOAD, token="secret")
        present, upload = self.requests
        self.assertEqual(
            [(each.headers["Authorization"], each.headers["Content-Type"]) for each in self.requests],
            [("Bearer secret", "application/json"), ("Bearer secret", "application/octet-stream")],
        )
        self.assertEqual(
            json.loads(present.body), {"user": "Ana Lú", "id": "ab:1", "clock": 1, "timestamp": 1}
        )
        path, query = self.paths()[1].split("?")
        fields = {"user": "Ana Lú", "arquivo": UPLOAD.file, "tamanho": "3", "parte": "1", "id": "ab:2"}
        self.assertEqual((self.paths()[0], path, upload.body), ("present", "upload", UPLOAD.data))
        self.assertEqual(parse_qs(query), {name: [value] for name, value in fields.items()})
        self.assertEqual(
            (self.outcomes[0], self.links, self.pool.chunk_seconds), (Noted(), [(0, True)], 0.25)
        )
        self.assertEqual((self.pool.has_sent, self.pool.is_connected), (True, True))

    def test_refusal_by_a_proxy_is_definite_unless_an_earlier_attempt_may_have_arrived(self):
        self.exchange(response(413))
        self.exchange(response(403), reply(), response(403))
        self.exchange(response(401), reply(), response(401, WWW_Authenticate="Bearer"))
        self.exchange(response(503))
        self.retry(response(413))
        self.assertEqual(
            [(each.code, each.reason, each.definite) for each in self.outcomes],
            [
                (Code.TOO_LARGE, Reason.PROXY_LIMIT, True),
                (Code.FORBIDDEN, Reason.PROXY_BLOCKED, True),
                (Code.NOT_AUTHORIZED, None, True),
                (Code.TOO_LARGE, Reason.PROXY_LIMIT, False),
            ],
        )

    def test_request_that_keeps_failing_while_probes_pass_is_blocked(self):
        for status, reason in ((502, Reason.PROXY_BLOCKED), (404, Reason.PROXY_NOT_FOUND)):
            self.exchange(response(status), reply(), reply())
            for _ in range(BLOCKED_AFTER_FAILURES - 1):
                self.assertEqual(self.outcomes, [])
                self.retry(response(status), reply(), reply())
            refusal = self.outcomes.pop()
            self.assertIsInstance(refusal, Refusal)
            self.assertEqual(
                (refusal.code, refusal.reason, refusal.definite), (Code.FORBIDDEN, reason, False)
            )
            self.assertIn(str(status), str(self.pool.problem))

    def test_nothing_is_sent_before_retry_after_has_passed(self):
        self.exchange(response(429, Retry_After="30"))
        self.assertIn("429", str(self.pool.problem))
        self.retry()
        self.tick(19.5)
        self.assertEqual((len(self.requests), self.pool.has_sent), (1, False))
        self.tick(0.5)
        self.answer(self.next_request(), reply())
        self.assertEqual((self.outcomes, self.links), ([Noted()], [(0, False), (0, True)]))
        self.assertNotIn("429", str(self.pool.problem))

    def test_idle_client_probes_only_during_an_outage(self):
        self.tick(1)
        self.exchange(ConnectionRefusedError())
        self.tick(600)
        self.assertEqual(len(self.caller), 1)
        self.caller.tick()
        self.tick(1)
        self.answer(self.next_request(), reply(401, erro="nao_autorizado", definitivo=True))
        self.tick(1)
        self.assertEqual(
            (self.paths(), len(self.caller), self.pool.is_connected), (["present", "about"], 0, True)
        )

    def stall(self, request, seconds):
        """Return an attempt that has stalled on an old connection, and its repetition."""
        self.exchange(reply())
        self.outcomes.clear()
        self.drops.clear()
        self.call(request)
        stalled = self.next_request()
        self.tick(0)
        self.tick(seconds - 0.5)
        self.assertEqual(self.drops, [])
        self.tick(0.5)
        repeated = self.next_request()
        self.assertEqual((repeated.url, repeated.body, len(self.drops)), (stalled.url, stalled.body, 1))
        return stalled, repeated

    def test_stalled_request_is_repeated_on_a_new_connection_and_either_reply_counts(self):
        stalled, repeated = self.stall(PRESENT, STALL_SECONDS)
        self.answer(repeated, reply(504, erro=Code.TIMED_OUT.value.code, definitivo=False))
        self.answer(stalled, reply())
        self.assertEqual(self.outcomes, [Noted()])
        stalled, repeated = self.stall(UPLOAD, UPLOAD_STALL_SECONDS)
        self.answer(stalled, ConnectionResetError())
        self.answer(repeated, response(413))
        self.assertEqual(([each.definite for each in self.outcomes], self.links), ([False], [(0, True)]))

    def test_requests_beyond_the_connections_wait_and_none_is_sent_twice(self):
        for _ in range(CONNECTIONS_MAX + 1):
            self.call()
        first, *others = [self.next_request() for _ in range(CONNECTIONS_MAX)]
        self.time += 10
        self.caller.tick()
        self.assertEqual((len(self.requests), self.pool.has_sent), (CONNECTIONS_MAX, True))
        self.answer(first, reply())
        for request in (*others, self.next_request()):
            self.answer(request, reply())
        self.assertEqual(
            (self.outcomes, len(self.requests)), ([Noted()] * (CONNECTIONS_MAX + 1), len(self.outcomes))
        )
