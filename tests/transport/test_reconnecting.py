"""Tests that connecting sockets reconnect after protocol errors, and try both address families."""

import zmq
from twisted.trial.unittest import SynchronousTestCase

from bulletin.transport.connection import Transport
from bulletin.transport.sockets import Dealer, Publisher, Router
from tests.transport.loopback import LoopbackTestCase, ManualReactor

IP_ENDPOINT = "tcp://10.0.0.1:5555"
NAMED_ENDPOINT = "tcp://broker.invalid:5555"


def ignore(*_arguments):
    pass


class ReconnectTests(LoopbackTestCase):
    async def connect_to_wrong_socket_type(self, kind, make):
        """Let a new socket connect to a peer of the wrong type, close that peer, and return the socket and endpoint."""
        context = zmq.Context()
        self.addCleanup(context.destroy, 0)
        wrong = context.socket(kind)
        port = wrong.bind_to_random_port("tcp://127.0.0.1")
        monitor = wrong.get_monitor_socket(int(zmq.EVENT_DISCONNECTED))
        endpoint = f"tcp://127.0.0.1:{port}"
        socket = make(endpoint)
        await self.heard(monitor)  # the handshake has failed
        wrong.disable_monitor()
        context.destroy(0)  # returns once the port is free again
        return socket, endpoint

    async def test_dealer_reconnects_after_reaching_a_proxy_port_by_mistake(self):
        dealer, endpoint = await self.connect_to_wrong_socket_type(
            zmq.XPUB, lambda endpoint: Dealer(self.transport, connect=[endpoint], received=ignore)
        )
        dealer.send(b"still here")
        heard = []
        Router(self.transport, listen=[endpoint], received=lambda _envelope, body: heard.extend(body))
        await self.until(lambda: heard)
        self.assertEqual(heard, [b"still here"])
        self.assertTrue(dealer.connected)

    async def test_publisher_reconnects_after_reaching_a_broker_port_by_mistake(self):
        publisher, endpoint = await self.connect_to_wrong_socket_type(
            zmq.ROUTER, lambda endpoint: Publisher(self.transport, connect=[endpoint])
        )
        subscriber = self.context.socket(zmq.SUB)
        subscriber.linger = 0
        subscriber.subscribe(b"")
        subscriber.bind(endpoint)
        await self.until(lambda: publisher.publish(b"geral", b"body") or subscriber.poll(0))


class AddressFamilyTests(SynchronousTestCase):
    """Libzmq resolves a host name in only one address family at a time."""

    def setUp(self):
        self.reactor = ManualReactor()
        transport = Transport(self.reactor)
        transport.lingerPeriod = 0
        self.addCleanup(transport.shutdown)
        self.attempts, self.links = [], []
        self.dealer = Dealer(
            transport, connect=[NAMED_ENDPOINT, IP_ENDPOINT], received=ignore, linked=self.links.append
        )
        self.patch(
            self.dealer,
            "_connect",
            lambda target: self.attempts.append((target, target in self.dealer._ipv6_endpoints)),
        )
        self.dealer._auxiliaries.pop().close()  # close the monitor, so that only the test generates events

    def emit(self, event, endpoint=NAMED_ENDPOINT):
        self.dealer._link_changed(int(event), 0, endpoint.encode())
        self.reactor.advance(10)

    def test_ipv4_and_ipv6_are_tried_alternately_until_one_connects(self):
        self.emit(zmq.EVENT_CONNECT_RETRIED)
        self.emit(zmq.EVENT_CONNECT_RETRIED)
        self.emit(zmq.EVENT_CONNECT_RETRIED)
        self.assertEqual(
            self.attempts, [(NAMED_ENDPOINT, True), (NAMED_ENDPOINT, False), (NAMED_ENDPOINT, True)]
        )
        self.emit(zmq.EVENT_HANDSHAKE_SUCCEEDED)
        self.emit(zmq.EVENT_DISCONNECTED)
        self.assertEqual(self.attempts[3:], [(NAMED_ENDPOINT, True)], "the family that worked is tried first")
        self.assertEqual(self.links, [True, False])

    def test_ip_address_is_retried_without_switching_family(self):
        self.emit(zmq.EVENT_CONNECT_RETRIED, IP_ENDPOINT)
        self.assertEqual(self.attempts, [(IP_ENDPOINT, False)])

    def test_delay_doubles_up_to_a_second_and_starts_over_after_a_connection(self):
        def delay_after(event):
            for _ in range(2):  # A repeated event schedules no second attempt.
                self.dealer._link_changed(int(event), 0, IP_ENDPOINT.encode())
            self.reactor.advance(0)
            (call,) = self.reactor.getDelayedCalls()
            delay = call.getTime() - self.reactor.seconds()
            self.reactor.advance(10)
            return round(delay, 3)

        delays = [delay_after(zmq.EVENT_CONNECT_RETRIED) for _ in range(6)]
        self.assertEqual(delays, [0.1, 0.2, 0.4, 0.8, 1, 1])
        self.emit(zmq.EVENT_HANDSHAKE_SUCCEEDED, IP_ENDPOINT)
        self.assertEqual(delay_after(zmq.EVENT_DISCONNECTED), 0.1)

    def test_socket_is_connected_from_its_first_peer_until_it_loses_its_last(self):
        states = []
        for event in zmq.EVENT_HANDSHAKE_SUCCEEDED, zmq.EVENT_DISCONNECTED:
            for endpoint in "tcp://10.0.0.2:5555", IP_ENDPOINT, NAMED_ENDPOINT:
                self.emit(event, endpoint)
                states.append(self.dealer.connected + self.dealer.is_fully_connected)
        self.assertEqual((states, self.links), ([0, 1, 2, 2, 1, 0], [True, False]))

    def test_close_cancels_a_scheduled_retry(self):
        self.dealer._link_changed(int(zmq.EVENT_CONNECT_RETRIED), 0, NAMED_ENDPOINT.encode())
        self.dealer.close()
        self.reactor.advance(10)
        self.assertEqual(self.attempts, [])
