"""Tests the roles' sockets against plain ZeroMQ peers: framing, failed sends and hostile input."""

import contextlib
import itertools
import os

import zmq
from hypothesis import strategies as st
from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.limits import REQUEST_BYTES_DISCONNECT
from bulletin.transport import sockets
from bulletin.transport.bounds import SocketBounds
from bulletin.transport.connection import Transport
from bulletin.transport.sockets import ENVELOPE_FRAMES_MAX, Dealer, Publisher, Router, Subscriber
from tests.support.properties import given
from tests.transport.loopback import LoopbackTestCase, ManualReactor


def ignore(*_arguments):
    pass


class Echo(Router):
    """Echoes and records every message."""

    def __init__(self, transport, **arguments):
        self.heard = []
        super().__init__(transport, listen=["tcp://127.0.0.1:0"], received=self.echo, **arguments)

    def echo(self, envelope, body):
        self.heard.append((envelope, body))
        self.send_to(envelope, *body or [b"nothing"])


class FramingTests(LoopbackTestCase):
    async def test_request_without_a_delimiter_is_answered_without_one(self):
        echo = Echo(self.transport)
        peer = self.peer(zmq.DEALER, echo.endpoint)
        peer.send(b"body")
        self.assertEqual(await self.heard(peer), [[b"body"]])
        ((envelope, body),) = echo.heard
        self.assertEqual((len(envelope), body), (1, [b"body"]))

    async def test_request_with_a_delimiter_is_answered_with_one(self):
        echo = Echo(self.transport)
        peer = self.peer(zmq.DEALER, echo.endpoint)
        peer.send_multipart([b"", b"body"])
        self.assertEqual(await self.heard(peer), [[b"", b"body"]])
        self.assertEqual(echo.heard[0][0][1:], (b"",))

    async def test_req_socket_gets_its_replies(self):
        echo = Echo(self.transport)
        peer = self.peer(zmq.REQ, echo.endpoint)
        for number in range(3):
            peer.send(b"%d" % number)
            self.assertEqual(await self.heard(peer), [[b"%d" % number]])

    async def test_reply_carries_all_routing_frames_of_a_request_that_passed_through_proxies(self):
        """The envelope has one frame per hop, and all of them are sent back."""
        echo = Echo(self.transport)
        peer = self.peer(zmq.DEALER, echo.endpoint)
        for hops in ([b"one"], [b"one", b"two"]):
            peer.send_multipart([*hops, b"", b"body"])
            self.assertEqual(await self.heard(peer), [[*hops, b"", b"body"]])

    async def test_body_with_zero_or_several_frames_reaches_the_handler(self):
        """The role must answer such requests, or a REQ socket would wait forever."""
        echo = Echo(self.transport)
        peer = self.peer(zmq.DEALER, echo.endpoint)
        for sent, body in (
            ([b"", b"a", b"b"], [b"a", b"b"]),
            ([b"a", b"b"], [b"a", b"b"]),
            ([b""], []),
            ([b"", b""], [b""]),
            ([b"", b"", b""], [b"", b""]),
            ([b"a", b""], []),
        ):
            peer.send_multipart(sent)
            await self.heard(peer)
            self.assertEqual(echo.heard.pop()[1], body)

    async def test_message_with_too_many_frames_reaches_the_handler_truncated(self):
        """The role always sees more than one body frame, so it can reject the request."""
        echo = Echo(self.transport)
        peer = self.peer(zmq.DEALER, echo.endpoint)
        for delimiter in range(12):
            frames = [b"x"] * 5000
            frames[delimiter] = b""
            peer.send_multipart(frames)
            await self.heard(peer)
            envelope, body = echo.heard.pop()
            self.assertGreater(len(body), 1)
            self.assertLessEqual(len(envelope), ENVELOPE_FRAMES_MAX)
        self.assertEqual(echo.counters.malformed, 12)

    async def test_message_of_100000_empty_frames_does_not_block_other_peers(self):
        echo = Echo(self.transport)
        hostile, peer = (self.peer(zmq.DEALER, echo.endpoint) for _ in range(2))
        send = super(zmq.Socket, hostile).send
        for _ in range(100_000):
            send(b"", int(zmq.SNDMORE))
        send(b"", 0)
        peer.send(b"body")
        self.assertEqual(await self.heard(peer), [[b"body"]])
        await self.heard(hostile)
        self.assertEqual(echo.counters.malformed, 1)

    async def test_unusual_routing_ids_are_preserved(self):
        echo = Echo(self.transport)
        for identity in (b"i", b"\xff" * 255, b"\x01\x00", b" "):
            peer = self.peer(zmq.DEALER, echo.endpoint, ROUTING_ID=identity)
            peer.send(b"body")
            await self.heard(peer)
            self.assertEqual(echo.heard.pop(), ((identity,), [b"body"]))

    async def test_second_peer_with_the_same_routing_id_is_ignored(self):
        """While the first peer is connected, the second must not be able to receive its replies."""
        echo = Echo(self.transport)
        first = self.peer(zmq.DEALER, echo.endpoint, ROUTING_ID=b"same")
        first.send(b"1")
        await self.heard(first)
        thief = self.peer(zmq.DEALER, echo.endpoint, ROUTING_ID=b"same")
        thief.send(b"2")
        first.send(b"3")
        self.assertEqual(await self.heard(first), [[b"3"]])
        self.assertEqual([body for _, body in echo.heard], [[b"1"], [b"3"]])


class FailedSendTests(LoopbackTestCase):
    async def test_message_to_a_disconnected_peer_is_dropped_and_counted(self):
        echo = Echo(self.transport)
        peer = self.peer(zmq.DEALER, echo.endpoint)
        peer.send(b"x")
        await self.heard(peer)
        ((envelope, _),) = echo.heard
        self.assertTrue(echo.send_to(envelope, b"y"))
        peer.close(0)
        await self.until(lambda: not echo.send_to(envelope, b"y"))
        self.assertEqual(echo.counters.dropped, 1)

    async def test_peer_that_never_reads_does_not_block_other_peers(self):
        """Once its queue reaches the high-water mark, its messages are dropped and counted."""
        echo = Echo(self.transport, bounds=SocketBounds(send_high_water_mark=10))
        deaf = self.peer(zmq.DEALER, echo.endpoint, RCVHWM=1, RCVBUF=4096)
        deaf.send(b"x")
        ((envelope, _),) = await self.until(lambda: echo.heard)
        await self.until(lambda: not echo.send_to(envelope, bytes(100_000)))
        self.assertGreater(echo.counters.dropped, 0)
        peer = self.peer(zmq.DEALER, echo.endpoint)
        peer.send(b"body")
        self.assertEqual(await self.heard(peer), [[b"body"]])

    async def test_only_a_frame_above_the_size_limit_closes_the_connection(self):
        echo = Echo(self.transport)
        peer = self.peer(zmq.DEALER, echo.endpoint)
        peer.send(bytes(REQUEST_BYTES_DISCONNECT))
        await self.until(lambda: echo.heard)
        monitor = peer.get_monitor_socket(int(zmq.EVENT_DISCONNECTED))
        self.addCleanup(monitor.close, 0)
        peer.send(bytes(REQUEST_BYTES_DISCONNECT + 1))
        await self.heard(monitor)
        peer.disable_monitor()
        self.assertEqual(len(echo.heard), 1)


class ConnectionStateTests(LoopbackTestCase):
    async def test_dealer_reports_when_its_peer_connects_and_disconnects(self):
        links = []
        other = Transport()
        other.lingerPeriod = 0
        self.addCleanup(other.shutdown)
        router = Router(other, listen=["tcp://127.0.0.1:0"], received=ignore)
        dealer = Dealer(self.transport, connect=[router.endpoint], received=ignore, linked=links.append)
        self.assertFalse(dealer.connected)
        await self.until(lambda: dealer.connected)
        self.assertEqual(links, [True])
        endpoint = router.endpoint
        other.shutdown()
        await self.until(lambda: not dealer.connected)
        self.assertEqual(links, [True, False])
        Router(self.transport, listen=[endpoint], received=ignore)
        await self.until(lambda: dealer.connected)
        self.assertEqual(links, [True, False, True])

    async def test_dealer_is_connected_until_its_last_peer_is_lost(self):
        links = []
        others = []
        for _ in range(2):
            other = Transport()
            other.lingerPeriod = 0
            self.addCleanup(other.shutdown)
            others.append((other, Router(other, listen=["tcp://127.0.0.1:0"], received=ignore)))
        dealer = Dealer(
            self.transport,
            connect=[router.endpoint for _, router in others],
            received=ignore,
            linked=links.append,
        )
        await self.until(lambda: len(dealer._connected_endpoints) == 2)
        others[0][0].shutdown()
        await self.until(lambda: len(dealer._connected_endpoints) == 1)
        self.assertEqual(links, [True])
        others[1][0].shutdown()
        await self.until(lambda: not dealer.connected)
        self.assertEqual(links, [True, False])

    async def test_backlog_is_sent_when_the_peer_appears(self):
        """The messages wait in the dealer's own backlog, not in an unbounded and invisible ZeroMQ queue."""
        late = f"ipc://@bulletin-late-{os.getpid()}"
        dealer = Dealer(self.transport, connect=[late], received=ignore)
        for number in range(5):
            dealer.send(b"%d" % number)
        self.assertEqual(dealer.counters.backlog, 5)
        heard = []
        Router(
            self.transport,
            listen=[late],
            received=lambda _envelope, body: heard.extend(body),
        )
        await self.until(lambda: len(heard) == 5)
        self.assertEqual(heard, [b"0", b"1", b"2", b"3", b"4"])
        self.assertEqual((dealer.counters.backlog, dealer.counters.sent), (0, 5))


class PublicationTests(LoopbackTestCase):
    async def test_topic_and_body_are_published_as_separate_frames(self):
        """The ``publish`` method of txZMQ would join them into one frame."""
        publisher = Publisher(self.transport, listen=["tcp://127.0.0.1:0"])
        plain = self.peer(zmq.SUB, publisher.endpoint, SUBSCRIBE=b"geral")
        await self.until(lambda: publisher.publish(b"geral", b"body") or plain.poll(0))
        self.assertEqual(await self.heard(plain), [[b"geral", b"body"]])

    async def test_subscriber_receives_topics_by_prefix(self):
        heard = []
        publisher = Publisher(self.transport, listen=["tcp://127.0.0.1:0"])
        subscriber = Subscriber(
            self.transport, connect=[publisher.endpoint], received=lambda *message: heard.append(message)
        )
        subscriber.subscribe(b"geral")
        subscriber.subscribe(b"geral")
        await self.until(lambda: publisher.publish(b"geral2", b"1") or heard)
        publisher.publish(b"outro", b"2")
        del heard[:]
        publisher.publish(b"geral", b"3")
        await self.until(lambda: (b"geral", b"3") in heard)
        self.assertNotIn((b"outro", b"2"), heard)

    async def test_one_unsubscribe_cancels_repeated_subscriptions(self):
        """ZeroMQ counts subscriptions, so by itself it would need as many unsubscribes as subscribes."""
        heard = []
        publisher = Publisher(self.transport, listen=["tcp://127.0.0.1:0"])
        subscriber = Subscriber(
            self.transport, connect=[publisher.endpoint], received=lambda *message: heard.append(message)
        )
        for topic in (b"a", b"a", b"b"):
            subscriber.subscribe(topic)
        await self.until(lambda: publisher.publish(b"a", b"") or heard)
        subscriber.unsubscribe(b"a")
        subscriber.unsubscribe(b"a")
        del heard[:]

        def publish_both_topics():
            """Publish on both topics, and wait for the one that is still subscribed."""
            del heard[:]
            publisher.publish(b"a", b"")
            publisher.publish(b"b", b"")
            return self.until(lambda: (b"b", b"") in heard)

        while True:
            await publish_both_topics()
            if (b"a", b"") not in heard:
                break

    async def test_publication_without_exactly_two_frames_is_dropped_and_counted(self):
        heard = []
        publisher = self.context.socket(zmq.XPUB)
        port = publisher.bind_to_random_port("tcp://127.0.0.1")
        subscriber = Subscriber(
            self.transport,
            connect=[f"tcp://127.0.0.1:{port}"],
            received=lambda *message: heard.append(message),
        )
        subscriber.subscribe(b"t")
        await self.heard(publisher)
        for message in ([b"t"], [b"t", b"a", b"b"], [b"t"] * 1000, [b"t", b"x"]):
            publisher.send_multipart(message)
        await self.until(lambda: heard)
        self.assertEqual(heard, [(b"t", b"x")])
        self.assertEqual(subscriber.counters.malformed, 3)

    async def test_publisher_drops_messages_for_a_stalled_subscriber(self):
        """The other subscribers still receive every message."""
        publisher = Publisher(
            self.transport, listen=["tcp://127.0.0.1:0"], bounds=SocketBounds(send_high_water_mark=10)
        )
        stalled = self.peer(zmq.SUB, publisher.endpoint, RCVHWM=1, RCVBUF=4096, SUBSCRIBE=b"")
        quick = self.peer(zmq.SUB, publisher.endpoint, SUBSCRIBE=b"")
        await self.until(lambda: publisher.publish(b"t", b"hello") or (quick.poll(0) and stalled.poll(0)))
        sent = itertools.count()

        async def publish_one():
            """Publish until the fast subscriber has the message, which may be dropped while its queue holds greetings."""
            body = b"%d\0" % next(sent) + bytes(100_000)
            polls = itertools.count()

            def delivered():
                if next(polls) % 500 == 0:
                    publisher.publish(b"t", body)
                with contextlib.suppress(zmq.Again):
                    while quick.recv_multipart(zmq.NOBLOCK)[1] != body:
                        pass
                    return True
                return False

            await self.until(delivered)

        for _ in range(200):
            await publish_one()
        seen = {-1}
        while max(seen) + 2 == len(seen):  # until a number is missing
            await publish_one()
            # Do not block: this publication may have been dropped too, and then nothing more would arrive.
            while stalled.poll(0):
                _topic, body = stalled.recv_multipart()
                if body != b"hello":
                    seen.add(int(body[:10].partition(b"\0")[0]))
        self.assertEqual(publisher.counters.failed, 0)


class EnvelopeTests(SynchronousTestCase):
    @given(st.lists(st.sampled_from([b"", b"a", b"bb"]), max_size=Router.max_frames))
    def test_router_splits_a_message_into_routing_frames_and_body_without_losing_a_frame(self, frames):
        """The envelope ends at the first empty frame after the routing id, or consists of the routing id alone."""
        heard = []
        transport = Transport(ManualReactor())
        router = Router(transport, received=lambda *message: heard.append(message))
        router.messageReceived([b"id", *frames])
        transport.shutdown()
        ((envelope, body),) = heard
        self.assertEqual([*envelope, *body], [b"id", *frames])
        if len(envelope) > 1:
            self.assertEqual((envelope[-1], frames.index(b"")), (b"", len(envelope) - 2))
        else:
            self.assertNotIn(b"", frames[: ENVELOPE_FRAMES_MAX - 1])


class UnreadBytesTests(SynchronousTestCase):
    """The peers are in this process, so a message stays queued until its peer reads it."""

    SIZE = sockets.LARGE_MESSAGE_BYTES + 1

    def setUp(self):
        self.patch(sockets, "UNREAD_BYTES_MAX", 2 * self.SIZE)
        self.patch(sockets, "UNREAD_TOTAL_BYTES_MAX", 3 * self.SIZE)
        reactor = ManualReactor()
        transport = Transport(reactor)
        transport.lingerPeriod = 0
        self.addCleanup(transport.shutdown)
        self.router = Router(transport, listen=["inproc://unread"], received=ignore)
        self.peers = {name: transport.context.socket(zmq.DEALER) for name in "ab"}
        for name, peer in self.peers.items():
            peer.routing_id = name.encode()
            peer.connect("inproc://unread")
        transport.use(self.router)
        reactor.settle()

    def send(self, names, size=SIZE):
        return [self.router.send_to((name.encode(),), bytes(size)) for name in names]

    def test_large_messages_are_limited_for_each_peer_and_in_all(self):
        self.assertEqual(self.send("aaabb"), [True, True, False, True, False])
        self.assertEqual(self.send("ab", self.SIZE - 1), [True, True])
        self.assertEqual((self.router.counters.sent, self.router.counters.dropped), (5, 2))

    def test_one_message_may_exceed_the_limits(self):
        self.assertEqual(self.send("ab", 4 * self.SIZE), [True, False])
