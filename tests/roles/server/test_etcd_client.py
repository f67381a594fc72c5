"""Tests for the etcd client, against a fake HTTP gateway with an in-memory etcd."""

import json

from twisted.internet import reactor
from twisted.internet.defer import Deferred
from twisted.trial.unittest import TestCase
from twisted.web.resource import Resource
from twisted.web.server import NOT_DONE_YET, Site

from bulletin.core.etcd.keys import LEASE_GRANT_PATH, LEASE_KEEPALIVE_PATH, TXN_PATH, WATCH_PATH, EtcdKeys
from bulletin.core.etcd.requests import EtcdRequest
from bulletin.core.log.interface import EntryKind
from bulletin.roles.server.etcd_client import LOGIN_PATH, EtcdClient
from bulletin.roles.server.options import EtcdAddress
from tests.support.fake_etcd import MemoryEtcd

KEYS = EtcdKeys("board")


class Gateway(Resource):
    """The HTTP gateway of one etcd member.

    :param error_field: whether errors include the field ``error``, as they did before etcd 3.6.
    """

    def __init__(self, etcd, error_field):
        super().__init__()
        self.isLeaf = True
        self.etcd = etcd
        self.error_field = error_field
        self.password = ""
        self.tokens = []
        self.paths = []
        self.silent = False
        self.next_error = b""
        """If set, the body of a 400 response to the next request."""

    def render_POST(self, request):
        body, path = json.loads(request.content.read()), request.path.decode()
        self.paths.append(path)
        if self.silent:
            return NOT_DONE_YET
        if self.next_error:
            next_error, self.next_error = self.next_error, b""
            request.setResponseCode(400)
            return next_error
        if path == LOGIN_PATH:
            if body["password"] != self.password:
                return self.answer(request, {"error": "no", "message": "wrong password", "code": 3})
            self.tokens.append(f"token{len(self.tokens)}")
            return json.dumps({"token": self.tokens[-1]}).encode()
        if self.password and request.getHeader("authorization") not in self.tokens:
            return self.answer(request, {"error": "no", "message": "invalid auth token", "code": 16})
        if path != WATCH_PATH:
            return self.answer(request, self.etcd.ask(path, body))
        cancel_watch = self.etcd.watch(
            body, lambda answer: request.write(json.dumps(answer).encode() + b"\n")
        )
        request.notifyFinish().addErrback(lambda _: cancel_watch())
        return NOT_DONE_YET

    def answer(self, request, answer):
        if "error" in answer:
            request.setResponseCode(400)
            if not self.error_field:
                answer = {name: value for name, value in answer.items() if name != "error"}
        return json.dumps(answer).encode()


class EtcdClientTests(TestCase):
    error_field = True

    def setUp(self):
        self.etcd = MemoryEtcd(reactor.seconds)
        self.members = [Gateway(self.etcd, self.error_field) for _ in range(2)]
        ports = [reactor.listenTCP(0, Site(member), interface="127.0.0.1") for member in self.members]
        for port in ports:
            self.addCleanup(port.stopListening)
        self.hosts = tuple(f"127.0.0.1:{port.getHost().port}" for port in ports)
        self.client = self.make_client()

    def make_client(self, **account):
        client = EtcdClient(reactor, EtcdAddress("", self.hosts, **account))
        client.answered = self.answered
        self.addCleanup(self.close, client)
        self.responses = []
        return client

    def close(self, client):
        """Close a client and wait until the reactor has dropped its connections."""
        client.close()
        closed = Deferred()
        reactor.callLater(0.05, closed.callback, None)
        return closed

    def answered(self, request, answer):
        self.responses.append((request, answer))
        if self.arrival is not None:
            arrival, self.arrival = self.arrival, None
            arrival.callback(None)

    arrival = None

    async def next_response(self):
        """Return the next pair of request and response."""
        while not self.responses:
            self.arrival = Deferred()
            await self.arrival
        return self.responses.pop(0)

    async def send(self, path, body, place=0):
        request = EtcdRequest(place, path, body, None)
        self.client.send(request)
        answered_request, answer = await self.next_response()
        self.assertIs(answered_request, request)
        return answer

    async def test_transactions_and_lease_requests_are_answered(self):
        written = await self.send(TXN_PATH, KEYS.write(1, "a", EntryKind.NOOP, b"x"))
        self.assertTrue(written["succeeded"])
        lease = (await self.send(LEASE_GRANT_PATH, {"TTL": "3", "ID": "0"}))["ID"]
        self.assertEqual((await self.send(LEASE_KEEPALIVE_PATH, {"ID": lease}))["result"]["TTL"], "3")

    async def test_watch_streams_events_until_the_client_switches_members(self):
        watch = EtcdRequest(0, WATCH_PATH, KEYS.watch(1), None)
        self.client.send(watch)
        _, created = await self.next_response()
        self.assertTrue(created["result"]["created"])
        for size in (1, 300_000):
            self.etcd.ask(TXN_PATH, KEYS.write(1, f"key{size}", EntryKind.NOOP, bytes(size)))
            answered_request, event = await self.next_response()
            self.assertIs(answered_request, watch)
            self.assertGreater(len(event["result"]["events"][0]["kv"]["value"]), size)
        await self.send(TXN_PATH, KEYS.barrier(), place=1)
        self.etcd.ask(TXN_PATH, KEYS.write(1, "late", EntryKind.NOOP, b""))
        await self.send(TXN_PATH, KEYS.barrier(), place=1)
        self.assertEqual(self.responses, [])

    async def test_error_responses_always_have_an_error_and_a_message(self):
        """This also holds for a response that contains only a code."""
        answer = await self.send(TXN_PATH, {"success": [{"request_put": {"key": "YQ==", "lease": "1"}}]})
        self.assertTrue(answer["error"])
        self.assertEqual((answer["message"], answer["code"]), ("requested lease not found", 5))
        self.members[0].next_error = b'{"code": 13}'
        answer = await self.send(TXN_PATH, KEYS.barrier())
        self.assertTrue(answer["error"])
        self.assertIn("400", answer["message"])

    async def test_unreachable_member_is_reported_as_connection_refused(self):
        self.client = EtcdClient(reactor, EtcdAddress("", ("127.0.0.1:1",)))
        self.client.answered = self.answered
        self.assertIn("refused", await self.send(TXN_PATH, KEYS.barrier()))

    async def test_request_to_another_etcd_member_succeeds_while_one_to_a_silent_member_is_pending(self):
        self.members[0].silent = True
        self.client.send(EtcdRequest(0, TXN_PATH, KEYS.barrier(), None))
        self.assertTrue((await self.send(TXN_PATH, KEYS.barrier(), place=1))["succeeded"])

    async def test_plain_text_response_becomes_the_error_message(self):
        self.members[0].next_error = b"certificates with a name are not welcome"
        answer = await self.send(TXN_PATH, KEYS.barrier())
        self.assertIn("not welcome", answer["message"])

    async def test_client_reuses_its_token_for_each_etcd_member_and_returns_an_error_once_it_expires(self):
        for member in self.members:
            member.password = "secret"
        self.client = self.make_client(user="board", password="secret")
        self.assertTrue((await self.send(TXN_PATH, KEYS.barrier()))["succeeded"])
        self.members[0].tokens.clear()
        self.assertEqual(await self.send(TXN_PATH, KEYS.barrier()), "invalid auth token")
        self.assertTrue((await self.send(TXN_PATH, KEYS.barrier(), place=1))["succeeded"])
        self.assertEqual(self.members[0].paths, [LOGIN_PATH, TXN_PATH, TXN_PATH])

    async def test_client_logs_in_again_after_etcd_users_change(self):
        """A change to users or roles invalidates signed tokens."""
        self.members[0].password = "secret"
        self.client = self.make_client(user="board", password="secret")
        await self.send(TXN_PATH, KEYS.barrier())
        old = "etcdserver: revision of auth store is old"
        self.members[0].next_error = json.dumps({"error": old, "message": old, "code": 3}).encode()
        self.assertEqual(await self.send(TXN_PATH, KEYS.barrier()), old)
        self.assertTrue((await self.send(TXN_PATH, KEYS.barrier(), place=2))["succeeded"])
        self.assertEqual(self.members[0].paths.count(LOGIN_PATH), 2)

    async def test_wrong_password_is_reported(self):
        self.members[0].password = "secret"
        self.client = self.make_client(user="board", password="x")
        self.assertIn("wrong password", await self.send(TXN_PATH, KEYS.barrier()))


class Etcd36ClientTests(EtcdClientTests):
    """Runs the client tests with the error format of etcd 3.6 and later."""

    error_field = False
