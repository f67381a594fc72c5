"""Tests CURVE encryption: who may connect to which port, and how a rejection is detected."""

import contextlib

import attrs
import zmq
from twisted.trial.unittest import SynchronousTestCase

from bulletin.transport.bounds import INTERNAL_BOUNDS
from bulletin.transport.connection import Transport
from bulletin.transport.curve import CurveKeys, encrypted_endpoint
from bulletin.transport.sockets import BackXPub, Dealer, FrontXSub, Publisher, Router, Subscriber
from tests.transport.loopback import LoopbackTestCase

ANY = "tcp://127.0.0.1:0"
KEYS, OTHER_KEYS = CurveKeys(*zmq.curve_keypair()), CurveKeys(*zmq.curve_keypair())
PUBLIC = CurveKeys(KEYS.public)

FAILED = (
    zmq.EVENT_HANDSHAKE_FAILED_NO_DETAIL
    | zmq.EVENT_HANDSHAKE_FAILED_PROTOCOL
    | zmq.EVENT_HANDSHAKE_FAILED_AUTH
)


def ignore(*_arguments):
    pass


class CurveTestCase(LoopbackTestCase):
    def setUp(self):
        super().setUp()
        self.transport.keys = KEYS
        self.received_bodies = []

    def other_transport(self, keys):
        """Return a separate transport that stands for another process."""
        transport = Transport()
        transport.lingerPeriod = 0
        transport.keys = keys
        self.addCleanup(transport.shutdown)
        return transport

    def router(self, endpoint=ANY, **arguments):
        """Return a router that echoes every message."""

        def received(envelope, body):
            self.received_bodies.append(body)
            router.send_to(envelope, *body)

        router = Router(self.transport, listen=[endpoint], received=received, **arguments)
        return router

    def dealer(self, keys, endpoint, word):
        """Return a dealer that has sent a word, and collects the replies in its ``answers``."""
        answers = []
        dealer = Dealer(self.other_transport(keys), connect=[endpoint], received=answers.append)
        dealer.answers = answers
        dealer.send(word)
        return dealer


class InternalPortTests(CurveTestCase):
    async def test_internal_port_admits_only_roles_with_the_secret_key(self):
        router = self.router(bounds=INTERNAL_BOUNDS)
        plain = self.context.socket(zmq.DEALER)
        plain.linger = 0
        monitor = plain.get_monitor_socket(FAILED)
        plain.connect(router.endpoint)
        with contextlib.suppress(
            zmq.Again
        ):  # the handshake has already failed, and a send would block for ever
            plain.send(b"plain", zmq.NOBLOCK)
        client = self.dealer(PUBLIC, router.endpoint, b"client")
        stranger = self.dealer(OTHER_KEYS, router.endpoint, b"stranger")
        keyless = self.dealer(None, router.endpoint, b"keyless")
        await self.heard(monitor)
        plain.disable_monitor()
        await self.until(lambda: stranger.locked_out)
        await self.until(
            lambda: self.transport._authenticator.counters.received
        )  # the client's handshake has been checked
        role = self.dealer(KEYS, router.endpoint, b"role")
        await self.until(lambda: role.answers)
        self.assertEqual(self.received_bodies, [[b"role"]])
        self.assertFalse(role.locked_out or client.connected or stranger.connected or keyless.connected)

    async def test_a_role_with_keys_does_not_talk_to_one_without(self):
        self.transport.keys = None
        role = self.dealer(KEYS, self.router().endpoint, b"secret")
        await self.until(lambda: role.locked_out)
        self.assertEqual(self.received_bodies, [])

    async def test_role_detects_a_mismatch_from_its_peers_greeting(self):
        """The peer is a raw TCP socket, because libzmq sometimes closes the connection before completing its greeting."""
        for keys, mechanism in (None, b"CURVE"), (KEYS, b"NULL"):
            peer = self.context.socket(zmq.STREAM)
            self.peers.append(peer)
            port = peer.bind_to_random_port("tcp://127.0.0.1")
            role = self.dealer(keys, f"tcp://127.0.0.1:{port}", b"role")
            ((connection, _),) = await self.heard(peer)
            greeting = b"\xff" + bytes(8) + b"\x7f\x03\x01" + mechanism.ljust(52, b"\0")
            peer.send_multipart([connection, greeting])
            await self.until(lambda role=role: role.locked_out)
            self.assertFalse(role.connected)

    async def test_a_silent_peer_is_not_taken_for_one_with_another_key(self):
        peer = self.context.socket(zmq.STREAM)
        self.peers.append(peer)
        endpoint = f"tcp://127.0.0.1:{peer.bind_to_random_port('tcp://127.0.0.1')}"
        bounds = attrs.evolve(INTERNAL_BOUNDS, handshake_timeout_milliseconds=50)
        role = Dealer(self.transport, connect=[endpoint], received=ignore, bounds=bounds)
        connections = set()
        while len(connections) < 2:  # The role connects again after the handshake's timeout.
            connections |= {connection for connection, _ in await self.heard(peer)}
        self.assertFalse(role.locked_out)

    async def test_publications_are_delivered_between_roles_with_keys(self):
        heard = []
        front = FrontXSub(self.transport, listen=[ANY], received=lambda *parts: heard.append(parts))
        publisher = Publisher(self.other_transport(KEYS), connect=[front.endpoint])
        await self.until(lambda: publisher.publish(b"geral", b"oi") or heard)
        self.assertEqual(heard[0], (b"geral", b"oi"))

    async def test_role_reconnects_to_a_restarted_peer(self):
        """This holds even after another program had the port: libzmq alone would not reconnect after a protocol error."""
        first = self.other_transport(None)
        endpoint = Router(first, listen=[ANY], received=ignore).endpoint
        role = self.dealer(KEYS, endpoint, b"1")
        await self.until(lambda: role.locked_out)
        first.shutdown()
        router = self.router(endpoint, bounds=INTERNAL_BOUNDS)
        await self.until(lambda: role.answers)
        router.close()
        await self.until(lambda: not role.connected)
        self.router(endpoint, bounds=INTERNAL_BOUNDS)
        await self.until(lambda: role.connected)  # before that, the old connection's queue may take it
        role.send(b"2")
        await self.until(lambda: len(role.answers) == 2)
        self.assertFalse(role.locked_out)


class ClientPortTests(CurveTestCase):
    async def test_one_router_serves_the_plain_and_the_encrypted_port(self):
        router = self.router()
        router.listen_encrypted([ANY])
        plain, secure = router.bound
        clients = [
            self.dealer(None, plain, b"plain"),
            self.dealer(PUBLIC, secure, b"encrypted"),
            self.dealer(KEYS, secure, b"role"),
        ]
        wrong = self.dealer(OTHER_KEYS, secure, b"wrong")
        await self.until(lambda: all(client.answers for client in clients) and wrong.locked_out)
        self.assertEqual(
            [client.answers for client in clients], [[[b"plain"]], [[b"encrypted"]], [[b"role"]]]
        )
        self.assertEqual(len(self.received_bodies), 3)

    async def test_publications_reach_plain_and_encrypted_subscribers(self):
        back = BackXPub(self.transport, listen=[ANY])
        back.listen_encrypted([ANY])
        heard = []
        for keys, endpoint in zip((None, PUBLIC), back.bound, strict=True):
            subscriber = Subscriber(
                self.other_transport(keys), connect=[endpoint], received=lambda *parts: heard.append(parts)
            )
            subscriber.subscribe(b"g" * 64)
        await self.until(lambda: back.subscribers == 2)
        back.forward(b"g" * 64, b"oi")
        await self.until(lambda: len(heard) == 2)


class EncryptedEndpointTests(SynchronousTestCase):
    def test_encrypted_endpoint_is_the_plain_port_plus_100_or_the_ipc_path_plus_a_suffix(self):
        for plain, other in (
            ("tcp://10.0.0.1:5555", "tcp://10.0.0.1:5655"),
            ("tcp://[::1]:5558", "tcp://[::1]:5658"),
            ("tcp://*:0", "tcp://*:0"),
            ("ipc:///run/board", "ipc:///run/board-encrypted"),
        ):
            self.assertEqual(encrypted_endpoint(plain), other)
