"""A socket that connects comes back from whatever it met at the other end."""

import zmq
from twisted.trial.unittest import SynchronousTestCase

from bulletin.transport.connection import Transport
from bulletin.transport.sockets import Dealer, Publisher, Router
from tests.transport.loopback import Loopback, StillReactor

HERE = "tcp://10.0.0.1:5555"
NAMED = "tcp://broker.invalid:5555"


def ignore(*_arguments):
    pass


class ComingBack(Loopback):
    """With real sockets."""

    async def from_a_wrong_peer(self, kind, make):
        """A socket of this kind listens where a connecting one looks for its peer, and goes away again."""
        context = zmq.Context()
        self.addCleanup(context.destroy, 0)
        wrong = context.socket(kind)
        port = wrong.bind_to_random_port("tcp://127.0.0.1")
        monitor = wrong.get_monitor_socket(int(zmq.EVENT_DISCONNECTED))
        endpoint = f"tcp://127.0.0.1:{port}"
        socket = make(endpoint)
        await self.heard(monitor)  # they have met
        wrong.disable_monitor()
        context.destroy(0)  # it returns when the port is free again
        return socket, endpoint

    async def test_a_dealer_from_a_proxys_port(self):
        dealer, endpoint = await self.from_a_wrong_peer(
            zmq.XPUB, lambda endpoint: Dealer(self.transport, connect=[endpoint], received=ignore)
        )
        dealer.send(b"still here")
        heard = []
        Router(self.transport, listen=[endpoint], received=lambda _envelope, body: heard.extend(body))
        await self.until(lambda: heard)
        self.assertEqual(heard, [b"still here"])
        self.assertTrue(dealer.connected)

    async def test_a_publisher_from_a_brokers_port(self):
        publisher, endpoint = await self.from_a_wrong_peer(
            zmq.ROUTER, lambda endpoint: Publisher(self.transport, connect=[endpoint])
        )
        subscriber = self.context.socket(zmq.SUB)
        subscriber.linger = 0
        subscriber.subscribe(b"")
        subscriber.bind(endpoint)
        await self.until(lambda: publisher.publish(b"geral", b"body") or subscriber.poll(0))


class Names(SynchronousTestCase):
    """Libzmq looks for one kind of address at a time."""

    def setUp(self):
        self.reactor = StillReactor()
        transport = Transport(self.reactor)
        transport.lingerPeriod = 0
        self.addCleanup(transport.shutdown)
        self.anew, self.links = [], []
        self.dealer = Dealer(transport, connect=[NAMED, HERE], received=ignore, linked=self.links.append)
        self.patch(
            self.dealer, "_connect", lambda target: self.anew.append((target, target in self.dealer._by_ipv6))
        )
        self.dealer._auxiliaries.pop().close()  # nothing else happens to it

    def happens(self, event, endpoint=NAMED):
        self.dealer._link_changed(int(event), 0, endpoint.encode())
        self.reactor.advance(10)

    def test_each_kind_of_address_has_its_turn_until_one_answers(self):
        self.happens(zmq.EVENT_CONNECT_RETRIED)
        self.happens(zmq.EVENT_CONNECT_RETRIED)
        self.happens(zmq.EVENT_CONNECT_RETRIED)
        self.assertEqual(self.anew, [(NAMED, True), (NAMED, False), (NAMED, True)])
        self.happens(zmq.EVENT_HANDSHAKE_SUCCEEDED)
        self.happens(zmq.EVENT_DISCONNECTED)
        self.assertEqual(self.anew[3:], [(NAMED, True)], "the one that has answered")
        self.assertEqual(self.links, [True, False])

    def test_an_address_is_only_itself(self):
        self.happens(zmq.EVENT_CONNECT_RETRIED, HERE)
        self.assertEqual(self.anew, [(HERE, False)])

    def test_no_turn_after_the_end(self):
        self.dealer._link_changed(int(zmq.EVENT_CONNECT_RETRIED), 0, NAMED.encode())
        self.dealer.close()
        self.reactor.advance(10)
        self.assertEqual(self.anew, [])
