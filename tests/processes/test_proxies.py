"""The library behind each of the misbehaving proxies, and on a network that changes."""

import asyncio
import os
import tempfile
from concurrent.futures import ThreadPoolExecutor
from contextlib import aclosing
from pathlib import Path

from twisted.trial.unittest import SynchronousTestCase

from bulletin.client import Code, NoAnswer, Refused, connect
from bulletin.client.web.session import CONNECTIONS_MAX
from bulletin.core.limits import PIECE_BYTES
from tests.browser.driver import WebRole
from tests.equipment.torture.cluster import ProcessCluster
from tests.support.proxies import (
    CASES,
    SUSPECT,
    Outcome,
    Proxy,
    Request,
    after_forwarding,
    answers,
    firewall,
    redirect,
    when,
)

PATIENT = {"timeout": 30}
"""For the checks that expect a reply or a refusal. Recognizing a firewall takes up to three attempts, which
fill most of the default timeout even on an idle machine."""


class ProxyTests(SynchronousTestCase):
    """The checks of a test run side by side, each with its own proxy, since they mostly wait."""

    def setUp(self):
        folder = tempfile.TemporaryDirectory(prefix="bulletin-proxies-")
        self.addCleanup(folder.cleanup)
        self.folder = Path(folder.name)
        board = ProcessCluster(self.folder)
        self.addCleanup(board.destroy)
        self.web = WebRole(board)
        board.start()
        self.token = self.web.write("login", user="ana", password="segredos")["token"]

    def run_all(self, *checks):
        async def gather():
            await asyncio.wait_for(asyncio.gather(*checks), 90)

        with ThreadPoolExecutor() as thread:  # the loop must not replace that of other tests
            thread.submit(asyncio.run, gather()).result()

    def prepare(self, channel, **options):
        self.web.write("channel", token=self.token, channel=channel)
        proxy = Proxy(self.web.address)
        self.addCleanup(proxy.stop)
        return proxy, connect(proxy.address, token=self.token, **options)

    def texts(self, channel):
        return [post["message"] for post in self.web.write("history", channel=channel)["messages"]]

    def test_table(self):
        self.run_all(*map(self.check, CASES))

    async def check(self, case):
        channel, texts = case.name, [SUSPECT, "harmless"]
        proxy, connection = self.prepare(channel, **({} if case.outcome is Outcome.HELD else PATIENT))
        async with connection as board, aclosing(board.follow(channel, since=0)) as posts:
            await board.publish(channel, "first")
            proxy.use(case.behave)
            if case.outcome is Outcome.RETURNED:
                with self.assertRaisesRegex(Refused, case.cause, msg=case.name) as caught:
                    await board.publish(channel, texts.pop(0))
                self.assertEqual(caught.exception.refusal.definite, case.is_definite, case.name)
            elif case.outcome is Outcome.HELD:
                with self.assertRaisesRegex(NoAnswer, case.cause, msg=case.name):
                    await board.publish(channel, SUSPECT, id=channel)
                proxy.use(Request.forward)
            await anext(posts)  # what follows is no longer history
            for text in texts:
                await board.publish(channel, text, id=channel if text == SUSPECT else None)
            self.assertEqual([(await anext(posts)).message for _ in texts], texts, case.name)
        self.assertEqual(self.texts(channel)[1:], texts, case.name)
        if case.pause:
            first, second, *_ = proxy.suspect_times
            self.assertGreaterEqual(second - first, case.pause, case.name)

    def test_connections_secrets_and_uploads(self):
        self.run_all(
            self.check_dead_connections("silent", Request.stay_silent),
            self.check_dead_connections("closed", Request.hang_up),
            self.check_plain_http("redirect", redirect, "redirects", token=self.token),
            self.check_plain_http("tls", Request.hang_up, "https://", token=self.token),
            self.check_plain_http("nginx", answers(400), "https://", user="ana", password="segredos"),
            self.check_small_body_limit(),
            self.check_refusal_after_lost_reply(),
            *(self.check_failure(f"firewall {n}", firewall(answers(n)), Refused) for n in (500, 502)),
            self.check_failure("not found", firewall(answers(404)), Refused, "404"),
            self.check_failure("outage", answers(502), NoAnswer),
            self.check_failure("rate limit", firewall(answers(503)), NoAnswer),
            self.check_error_page_for_rejected_token(),
        )

    async def check_dead_connections(self, channel, behave):
        proxy, connection = self.prepare(channel)
        count = 2 * CONNECTIONS_MAX
        async with connection as board:
            for _ in range(3):
                await asyncio.gather(*(board.publish(channel, "text") for _ in range(count)))
                proxy.use(when(lambda request: request.connected_at < proxy.changed_at, behave))
        self.assertEqual(len(self.texts(channel)), 3 * count)

    async def check_plain_http(self, name, behave, cause, **credentials):
        proxy, _ = self.prepare(name)
        proxy.use(behave)
        with self.assertRaisesRegex(NoAnswer, cause):
            async with connect(proxy.address, timeout=5, **credentials):
                self.fail("connected")
        for secret in (self.token, "segredos", "Authorization"):
            self.assertNotIn(secret.encode(), b"".join(proxy.requests))

    async def check_failure(self, channel, behave, error, cause="."):
        proxy, connection = self.prepare(channel, **({} if error is NoAnswer else PATIENT))
        async with connection as board:
            proxy.use(behave)
            with self.assertRaisesRegex(error, cause, msg=channel):
                await board.publish(channel, SUSPECT)

    async def check_error_page_for_rejected_token(self):
        proxy, connection = self.prepare("error page")
        error_page = answers(401, {"WWW-Authenticate": "Bearer"})
        async with connection as board:
            proxy.use(when(lambda request: request.command == "POST", error_page))
            with self.assertRaises(Refused) as caught:
                await board.serve(self.fail)
        self.assertIs(caught.exception.refusal.code, Code.NOT_AUTHORIZED)

    async def check_small_body_limit(self):
        proxy, connection = self.prepare("files")
        proxy.use(when(lambda request: len(request.body) > PIECE_BYTES, answers(413)))
        source = self.folder / "source.bin"
        source.write_bytes(os.urandom(20 * PIECE_BYTES + 1))
        async with connection as board:
            posted = await board.publish("files", files=[source])
            [copy] = await board.download("files", posted.seq, tempfile.mkdtemp(dir=self.folder))
            self.assertEqual(copy.read_bytes(), source.read_bytes())
            proxy.use(when(lambda request: len(request.body) >= PIECE_BYTES, answers(413)))
            with self.assertRaisesRegex(Refused, "proxy"):
                await board.publish("files", files=[source])

    async def check_refusal_after_lost_reply(self):
        proxy, connection = self.prepare("doubt")
        lose, block = after_forwarding(answers(504)), answers(403)
        proxy.use(firewall(lambda request: (lose if request.is_first_suspect else block)(request)))
        async with connection as board:
            with self.assertRaises(Refused) as caught:
                await board.publish("doubt", SUSPECT)
        self.assertFalse(caught.exception.refusal.definite)
