"""Runs the same tests against the in-memory sockets and the real ones, to check that they behave alike."""

import os

from twisted.internet.defer import succeed
from twisted.internet.task import Clock
from twisted.trial.unittest import SynchronousTestCase, TestCase

from bulletin.transport.bounds import QueueFull, SocketBounds
from bulletin.transport.endpoints import EndpointError
from bulletin.transport.sockets import ZEROMQ
from tests.support.memory_transport import MemoryNetwork
from tests.transport.loopback import LoopbackTestCase

ANY = "tcp://127.0.0.1:0"
LATE = f"ipc://@bulletin-contract-{os.getpid()}"


class Contract:
    """Holds the shared tests. Each subclass provides ``sockets``, ``transport`` and ``until``."""

    async def test_request_gets_its_reply_with_the_same_envelope(self):
        heard, turns = [], []
        router = self.sockets.Router(
            self.transport,
            listen=[ANY],
            received=lambda envelope, body: router.send_to(envelope, *body, b"and back"),
            turn_ended=lambda: turns.append(1),
        )
        dealer = self.sockets.Dealer(self.transport, connect=[router.endpoint], received=heard.append)
        dealer.send(b"there")
        dealer.send(b"", b"there")
        await self.until(lambda: len(heard) == 2)
        self.assertEqual(heard, [[b"there", b"and back"], [b"", b"there", b"and back"]])
        self.assertLessEqual(len(turns), 2)
        self.assertEqual((router.counters.received, router.counters.sent), (2, 2))
        self.assertEqual((dealer.counters.received, dealer.counters.sent), (2, 2))

    async def test_message_to_an_unknown_peer_is_dropped_and_counted(self):
        router = self.sockets.Router(self.transport, listen=[ANY], received=self.fail)
        self.assertFalse(router.send_to((b"nobody",), b"x"))
        self.assertEqual(router.counters.dropped, 1)

    async def test_dealer_socket_queues_messages_until_connected_and_reports_connects_and_disconnects(self):
        links, heard = [], []
        dealer = self.sockets.Dealer(
            self.transport,
            connect=[LATE],
            received=self.fail,
            max_backlog=2,
            linked=links.append,
        )
        dealer.send(b"1")
        dealer.send(b"2")
        self.assertRaises(QueueFull, dealer.send, b"3")
        self.assertEqual((dealer.counters.backlog, dealer.counters.dropped), (2, 1))
        router = self.sockets.Router(
            self.transport,
            listen=[LATE],
            received=lambda _envelope, body: heard.extend(body),
        )
        await self.until(lambda: len(heard) == 2 and links)
        self.assertEqual((heard, links, dealer.counters.backlog), ([b"1", b"2"], [True], 0))
        router.close()
        await self.until(lambda: len(links) == 2)
        self.assertEqual(links, [True, False])

    async def test_dealer_distributes_messages_among_its_peers(self):
        heard = {0: [], 1: []}
        routers = [
            self.sockets.Router(
                self.transport,
                listen=[ANY],
                received=lambda _envelope, body, number=number: heard[number].extend(body),
            )
            for number in heard
        ]
        dealer = self.sockets.Dealer(
            self.transport, connect=[router.endpoint for router in routers], received=self.fail
        )
        sent = 0
        while not (heard[0] and heard[1]):
            dealer.send(b"x")
            sent += 1
            await self.until(lambda sent=sent: len(heard[0]) + len(heard[1]) == sent)

    async def test_binding_an_endpoint_in_use_fails(self):
        router = self.sockets.Router(self.transport, listen=[ANY], received=self.fail)
        error = self.assertRaises(
            EndpointError, self.sockets.Router, self.transport, listen=[router.endpoint], received=self.fail
        )
        self.assertIn("already in use", str(error))

    async def test_proxy_forwards_publications_by_topic_prefix(self):
        heard = []
        back = self.sockets.BackXPub(self.transport, listen=[ANY])
        front = self.sockets.FrontXSub(self.transport, listen=[ANY], received=back.forward)
        subscriber = self.sockets.Subscriber(
            self.transport, connect=[back.endpoint], received=lambda *message: heard.append(message)
        )
        subscriber.subscribe(b"geral")
        publisher = self.sockets.Publisher(self.transport, connect=[front.endpoint])
        await self.until(lambda: back.topics == back.subscribers == 1)

        def publish():
            publisher.publish(b"outro", b"1")
            publisher.publish(b"geral2", b"2")
            return heard

        await self.until(publish)
        self.assertEqual(set(heard), {(b"geral2", b"2")})
        self.assertEqual(back.slow_subscribers(), 0)

    async def test_proxy_drops_malformed_publications(self):
        heard = []
        front = self.sockets.FrontXSub(
            self.transport, listen=[ANY], received=lambda *message: heard.append(message)
        )
        publisher = self.sockets.Publisher(self.transport, connect=[front.endpoint])

        def publish():
            publisher.publish(b"t" * 66, b"")
            publisher.publish(b"", b"")
            publisher.publish(b"t", b"")
            return heard

        await self.until(publish)
        self.assertEqual(set(heard), {(b"t", b"")})
        self.assertGreater(front.counters.malformed, 0)

    async def test_close_is_idempotent_and_later_sends_are_dropped(self):
        router = self.sockets.Router(self.transport, listen=[ANY], received=self.fail)
        dealer = self.sockets.Dealer(self.transport, received=self.fail)
        publisher = self.sockets.Publisher(self.transport)
        for _ in range(2):
            dealer.close()
            self.transport.shutdown()
        self.assertFalse(router.send_to((b"x",), b"y"))
        self.assertRaises(QueueFull, dealer.send, b"x")
        publisher.publish(b"x", b"y")
        self.assertEqual(publisher.counters.dropped, 1)


class ZeroMQContractTests(Contract, LoopbackTestCase):
    sockets = ZEROMQ


class InMemoryContractTests(Contract, TestCase):
    def setUp(self):
        self.network = MemoryNetwork()
        self.sockets = self.network.sockets
        self.transport = self.sockets.Transport()

    def until(self, condition):
        for _ in range(3):
            if condition():
                return succeed(None)
            self.network.deliver()
        raise AssertionError("the condition did not come true")


class MemoryNetworkTests(SynchronousTestCase):
    """These tests cover features that only the in-memory network has."""

    def setUp(self):
        self.clock = Clock()
        self.network = MemoryNetwork(self.clock)
        self.transport = self.network.sockets.Transport()
        self.heard = []
        self.router = self.network.sockets.Router(
            self.transport,
            listen=[ANY],
            received=lambda envelope, body: self.heard.append((envelope, body)),
            turn_ended=lambda: self.heard.append("end"),
            bounds=SocketBounds(send_high_water_mark=2),
        )
        self.dealer = self.network.sockets.Dealer(
            self.transport, connect=[self.router.endpoint], received=self.heard.append, identity=b"d"
        )

    def test_advancing_the_clock_delivers_messages(self):
        self.dealer.send(b"x")
        self.assertEqual(self.heard, [])
        self.clock.advance(0)
        self.assertEqual(self.heard, [((b"d",), [b"x"]), "end"])

    def test_reactor_turn_delivers_at_most_64_messages(self):
        for _ in range(65):
            self.dealer.send(b"x")
        self.network.deliver()
        self.assertEqual([number for number, each in enumerate(self.heard) if each == "end"], [64, 66])

    def test_send_fails_while_the_queue_is_full(self):
        outcomes = [self.router.send_to((b"d",), b"x") for _ in range(3)]
        self.assertEqual(outcomes, [True, True, False])
        self.network.deliver()
        self.assertTrue(self.router.send_to((b"d",), b"x"))

    def test_loss_hook_drops_the_selected_messages(self):
        self.network.loses = lambda sender, _receiver, parts: sender is self.dealer and parts == (b"1",)
        for body in (b"1", b"2"):
            self.dealer.send(body)
        self.network.deliver()
        self.assertEqual(self.heard, [((b"d",), [b"2"]), "end"])
