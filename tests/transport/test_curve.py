"""Sockets with keys: who may connect where, and what both sides learn of it."""

import zmq
from twisted.trial.unittest import SynchronousTestCase

from bulletin.transport.bounds import BETWEEN_ROLES
from bulletin.transport.connection import Transport
from bulletin.transport.curve import Keys, encrypted
from bulletin.transport.sockets import BackXPub, Dealer, FrontXSub, Publisher, Router, Subscriber
from tests.transport.loopback import Loopback

ANY = "tcp://127.0.0.1:0"
KEYS, OTHERS = Keys(*zmq.curve_keypair()), Keys(*zmq.curve_keypair())
PUBLIC = Keys(KEYS.public)

FAILED = (
    zmq.EVENT_HANDSHAKE_FAILED_NO_DETAIL
    | zmq.EVENT_HANDSHAKE_FAILED_PROTOCOL
    | zmq.EVENT_HANDSHAKE_FAILED_AUTH
)


def ignore(*_arguments):
    pass


class WithKeys(Loopback):
    def setUp(self):
        super().setUp()
        self.transport.keys = KEYS
        self.heard_here = []

    def elsewhere(self, keys):
        """The transport of another process."""
        transport = Transport()
        transport.lingerPeriod = 0
        transport.keys = keys
        self.addCleanup(transport.shutdown)
        return transport

    def router(self, endpoint=ANY, **arguments):
        """Answers with what it hears."""

        def received(envelope, body):
            self.heard_here.append(body)
            router.send_to(envelope, *body)

        router = Router(self.transport, listen=[endpoint], received=received, **arguments)
        return router

    def dealer(self, keys, endpoint, word):
        """Sends a word; what comes back is in its ``answers``."""
        answers = []
        dealer = Dealer(self.elsewhere(keys), connect=[endpoint], received=answers.append)
        dealer.answers = answers
        dealer.send(word)
        return dealer


class BetweenRoles(WithKeys):
    async def test_only_roles_of_the_board_get_in(self):
        router = self.router(bounds=BETWEEN_ROLES)
        plain = self.context.socket(zmq.DEALER)
        plain.linger = 0
        monitor = plain.get_monitor_socket(FAILED)
        plain.connect(router.endpoint)
        plain.send(b"plain")
        client = self.dealer(PUBLIC, router.endpoint, b"client")
        stranger = self.dealer(OTHERS, router.endpoint, b"stranger")
        keyless = self.dealer(None, router.endpoint, b"keyless")
        await self.heard(monitor)
        plain.disable_monitor()
        await self.until(lambda: stranger.locked_out)
        await self.until(lambda: self.transport._doorkeeper.counters.received)  # the client has asked
        role = self.dealer(KEYS, router.endpoint, b"role")
        await self.until(lambda: role.answers)
        self.assertEqual(self.heard_here, [[b"role"]])
        self.assertFalse(role.locked_out or client.connected or stranger.connected or keyless.connected)

    async def test_a_role_with_keys_does_not_talk_to_one_without(self):
        self.transport.keys = None
        role = self.dealer(KEYS, self.router().endpoint, b"secret")
        await self.until(lambda: role.locked_out)
        self.assertEqual(self.heard_here, [])

    async def test_a_role_without_keys_learns_that_it_needs_them(self):
        """The peer is plain TCP: libzmq hangs up before its greeting is complete, or not, by chance."""
        peer = self.context.socket(zmq.STREAM)
        self.peers.append(peer)
        port = peer.bind_to_random_port("tcp://127.0.0.1")
        keyless = self.dealer(None, f"tcp://127.0.0.1:{port}", b"keyless")
        ((connection, _),) = await self.heard(peer)
        peer.send_multipart([connection, b"\xff" + bytes(8) + b"\x7f\x03\x01CURVE".ljust(55, b"\0")])
        await self.until(lambda: keyless.locked_out)
        self.assertFalse(keyless.connected)

    async def test_publications(self):
        heard = []
        front = FrontXSub(self.transport, listen=[ANY], received=lambda *parts: heard.append(parts))
        publisher = Publisher(self.elsewhere(KEYS), connect=[front.endpoint])
        await self.until(lambda: publisher.publish(b"geral", b"oi") or heard)
        self.assertEqual(heard[0], (b"geral", b"oi"))

    async def test_a_role_that_starts_again_is_found(self):
        """Also where another one had its port for a while: libzmq itself would not come back after a protocol error."""
        first = self.elsewhere(None)
        endpoint = Router(first, listen=[ANY], received=ignore).endpoint
        role = self.dealer(KEYS, endpoint, b"1")
        await self.until(lambda: role.locked_out)
        first.shutdown()
        router = self.router(endpoint, bounds=BETWEEN_ROLES)
        await self.until(lambda: role.answers)
        router.close()
        await self.until(lambda: not role.connected)
        self.router(endpoint, bounds=BETWEEN_ROLES)
        role.send(b"2")
        await self.until(lambda: len(role.answers) == 2)
        self.assertFalse(role.locked_out)


class ForClients(WithKeys):
    async def test_one_socket_serves_both_ports(self):
        router = self.router()
        router.listen_encrypted([ANY])
        plain, secure = router.bound
        clients = [
            self.dealer(None, plain, b"plain"),
            self.dealer(PUBLIC, secure, b"encrypted"),
            self.dealer(KEYS, secure, b"role"),
        ]
        wrong = self.dealer(OTHERS, secure, b"wrong")
        await self.until(lambda: all(client.answers for client in clients) and wrong.locked_out)
        self.assertEqual(
            [client.answers for client in clients], [[[b"plain"]], [[b"encrypted"]], [[b"role"]]]
        )
        self.assertEqual(len(self.heard_here), 3)

    async def test_publications(self):
        back = BackXPub(self.transport, listen=[ANY])
        back.listen_encrypted([ANY])
        heard = []
        for keys, endpoint in zip((None, PUBLIC), back.bound, strict=True):
            subscriber = Subscriber(
                self.elsewhere(keys), connect=[endpoint], received=lambda *parts: heard.append(parts)
            )
            subscriber.subscribe(b"g" * 64)
        await self.until(lambda: back.subscribers == 2)
        back.forward(b"g" * 64, b"oi")
        await self.until(lambda: len(heard) == 2)


class Ports(SynchronousTestCase):
    def test_the_encrypted_one_beside_each(self):
        for plain, other in (
            ("tcp://10.0.0.1:5555", "tcp://10.0.0.1:5655"),
            ("tcp://[::1]:5558", "tcp://[::1]:5658"),
            ("tcp://*:0", "tcp://*:0"),
            ("ipc:///run/board", "ipc:///run/board-encrypted"),
        ):
            self.assertEqual(encrypted(plain), other)
