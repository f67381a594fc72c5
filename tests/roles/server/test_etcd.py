"""Requests to etcd's gateway, against one that speaks HTTP and has its keys in memory."""

import json

from twisted.internet import reactor
from twisted.internet.defer import Deferred
from twisted.trial.unittest import TestCase
from twisted.web.resource import Resource
from twisted.web.server import NOT_DONE_YET, Site

from bulletin.core.etcd.keys import GRANT, KEEP, TXN, WATCH, Keys
from bulletin.core.etcd.requests import Ask
from bulletin.core.log.interface import EntryKind
from bulletin.roles.server.etcd import LOGIN, EtcdClient
from bulletin.roles.server.options import EtcdAddress
from tests.support.fake_etcd import MemoryEtcd

KEYS = Keys("board")


class Gateway(Resource):
    """One member's.

    :param error_field: whether errors have the field ``error``, as before etcd 3.6.
    """

    def __init__(self, etcd, error_field):
        super().__init__()
        self.isLeaf = True
        self.etcd = etcd
        self.error_field = error_field
        self.password = ""
        self.tokens = []
        self.asked = []
        self.silent = False
        self.says = b""
        """What it answers instead, once."""

    def render_POST(self, request):
        body, path = json.loads(request.content.read()), request.path.decode()
        self.asked.append(path)
        if self.silent:
            return NOT_DONE_YET
        if self.says:
            says, self.says = self.says, b""
            request.setResponseCode(400)
            return says
        if path == LOGIN:
            if body["password"] != self.password:
                return self.answer(request, {"error": "no", "message": "wrong password", "code": 3})
            self.tokens.append(f"token{len(self.tokens)}")
            return json.dumps({"token": self.tokens[-1]}).encode()
        if self.password and request.getHeader("authorization") not in self.tokens:
            return self.answer(request, {"error": "no", "message": "invalid auth token", "code": 16})
        if path != WATCH:
            return self.answer(request, self.etcd.ask(path, body))
        over = self.etcd.watch(body, lambda answer: request.write(json.dumps(answer).encode() + b"\n"))
        request.notifyFinish().addErrback(lambda _: over())
        return NOT_DONE_YET

    def answer(self, request, answer):
        if "error" in answer:
            request.setResponseCode(400)
            if not self.error_field:
                answer = {name: value for name, value in answer.items() if name != "error"}
        return json.dumps(answer).encode()


class ClientTests(TestCase):
    error_field = True

    def setUp(self):
        self.etcd = MemoryEtcd(reactor.seconds)
        self.members = [Gateway(self.etcd, self.error_field) for _ in range(2)]
        ports = [reactor.listenTCP(0, Site(member), interface="127.0.0.1") for member in self.members]
        for port in ports:
            self.addCleanup(port.stopListening)
        self.hosts = tuple(f"127.0.0.1:{port.getHost().port}" for port in ports)
        self.client = self.make()

    def make(self, **account):
        client = EtcdClient(reactor, EtcdAddress("", self.hosts, **account))
        client.answered = self.answered
        self.addCleanup(self.close, client)
        self.waiting = []
        return client

    def close(self, client):
        """A connection is lost in the reactor's next turns."""
        client.close()
        gone = Deferred()
        reactor.callLater(0.05, gone.callback, None)
        return gone

    def answered(self, ask, answer):
        self.waiting.append((ask, answer))
        if self.came is not None:
            came, self.came = self.came, None
            came.callback(None)

    came = None

    async def next(self):
        """The next answer, and whose it is."""
        while not self.waiting:
            self.came = Deferred()
            await self.came
        return self.waiting.pop(0)

    async def ask(self, path, body, place=0):
        ask = Ask(place, path, body, None)
        self.client.ask(ask)
        whose, answer = await self.next()
        self.assertIs(whose, ask)
        return answer

    async def test_questions(self):
        written = await self.ask(TXN, KEYS.write(1, "a", EntryKind.NOOP, b"x"))
        self.assertTrue(written["succeeded"])
        lease = (await self.ask(GRANT, {"TTL": "3", "ID": "0"}))["ID"]
        self.assertEqual((await self.ask(KEEP, {"ID": lease}))["result"]["TTL"], "3")

    async def test_a_watch(self):
        """It has many answers, large ones, too, and an end when another member is asked."""
        watch = Ask(0, WATCH, KEYS.watch(1), None)
        self.client.ask(watch)
        _, created = await self.next()
        self.assertTrue(created["result"]["created"])
        for size in (1, 300_000):
            self.etcd.ask(TXN, KEYS.write(1, f"key{size}", EntryKind.NOOP, bytes(size)))
            whose, came = await self.next()
            self.assertIs(whose, watch)
            self.assertGreater(len(came["result"]["events"][0]["kv"]["value"]), size)
        await self.ask(TXN, KEYS.barrier(), place=1)
        self.etcd.ask(TXN, KEYS.write(1, "late", EntryKind.NOOP, b""))
        await self.ask(TXN, KEYS.barrier(), place=1)
        self.assertEqual(self.waiting, [])

    async def test_errors(self):
        """What refuses a request, and why: also if the answer has no field but the code."""
        answer = await self.ask(TXN, {"success": [{"request_put": {"key": "YQ==", "lease": "1"}}]})
        self.assertTrue(answer["error"])
        self.assertEqual((answer["message"], answer["code"]), ("requested lease not found", 5))
        self.members[0].says = b'{"code": 13}'
        answer = await self.ask(TXN, KEYS.barrier())
        self.assertTrue(answer["error"])
        self.assertIn("400", answer["message"])

    async def test_a_member_that_is_gone(self):
        self.client = EtcdClient(reactor, EtcdAddress("", ("127.0.0.1:1",)))
        self.client.answered = self.answered
        self.assertIn("refused", await self.ask(TXN, KEYS.barrier()))

    async def test_a_silent_member(self):
        """Another one is asked when the core says so; the silent one is not heard any more."""
        self.members[0].silent = True
        self.client.ask(Ask(0, TXN, KEYS.barrier(), None))
        self.assertTrue((await self.ask(TXN, KEYS.barrier(), place=1))["succeeded"])

    async def test_what_is_no_json(self):
        self.members[0].says = b"certificates with a name are not welcome"
        answer = await self.ask(TXN, KEYS.barrier())
        self.assertIn("not welcome", answer["message"])

    async def test_a_user(self):
        """He logs in once for each member; where his token has run out, the next member is asked with a new one."""
        for member in self.members:
            member.password = "secret"
        self.client = self.make(user="board", password="secret")
        self.assertTrue((await self.ask(TXN, KEYS.barrier()))["succeeded"])
        self.members[0].tokens.clear()
        self.assertEqual(await self.ask(TXN, KEYS.barrier()), "invalid auth token")
        self.assertTrue((await self.ask(TXN, KEYS.barrier(), place=1))["succeeded"])
        self.assertEqual(self.members[0].asked, [LOGIN, TXN, TXN])

    async def test_users_have_changed(self):
        """Then a signed token is old, and the next member is asked with a new one."""
        self.members[0].password = "secret"
        self.client = self.make(user="board", password="secret")
        await self.ask(TXN, KEYS.barrier())
        old = "etcdserver: revision of auth store is old"
        self.members[0].says = json.dumps({"error": old, "message": old, "code": 3}).encode()
        self.assertEqual(await self.ask(TXN, KEYS.barrier()), old)
        self.assertTrue((await self.ask(TXN, KEYS.barrier(), place=2))["succeeded"])
        self.assertEqual(self.members[0].asked.count(LOGIN), 2)

    async def test_a_wrong_password(self):
        self.members[0].password = "secret"
        self.client = self.make(user="board", password="x")
        self.assertIn("wrong password", await self.ask(TXN, KEYS.barrier()))


class NewClientTests(ClientTests):
    """The same with etcd 3.6 or later."""

    error_field = False
