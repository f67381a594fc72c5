"""Tests the proxy's sockets: forwarding publications and limiting subscriptions."""

import zmq

from bulletin.core.limits import PUBLICATION_BYTES_MAX
from bulletin.transport.bounds import TOPIC_BYTES_MAX
from bulletin.transport.sockets import TOPICS_PER_CONNECTION_MAX, BackXPub, FrontXSub, Publisher
from tests.transport.loopback import LoopbackTestCase


class ProxyTestCase(LoopbackTestCase):
    def setUp(self):
        super().setUp()
        self.create_proxy()

    def create_proxy(self, **limits):
        self.back = BackXPub(self.transport, listen=["tcp://127.0.0.1:0"], **limits)
        self.front = FrontXSub(self.transport, listen=["tcp://127.0.0.1:0"], received=self.back.forward)

    async def publisher(self):
        """Return a publisher that has received the proxy's subscription."""
        publisher = self.peer(zmq.XPUB, self.front.endpoint)
        self.assertEqual(await self.heard(publisher), [[b"\x01"]])
        return publisher

    async def subscriber(self, *topics):
        """Return a subscriber whose subscriptions the proxy has registered."""
        before = self.back.topics
        subscriber = self.peer(zmq.SUB, self.back.endpoint)
        for topic in topics:
            subscriber.subscribe(topic)
        await self.until(lambda: self.back.topics == before + len(topics))
        return subscriber


class PublicationTests(ProxyTestCase):
    async def test_publication_reaches_only_subscribers_of_its_topic(self):
        publisher, subscriber = await self.publisher(), await self.subscriber(b"geral")
        publisher.send_multipart([b"outro", b"1"])
        publisher.send_multipart([b"geral", b"2"])
        self.assertEqual(await self.heard(subscriber), [[b"geral", b"2"]])

    async def test_publications_of_a_publisher_that_connects_later_are_forwarded(self):
        """The proxy repeats its single subscription to the new publisher, which never sees the clients' subscriptions."""
        subscriber = await self.subscriber(b"geral")
        for body in (b"early", b"late"):
            publisher = await self.publisher()
            publisher.send_multipart([b"geral", body])
            self.assertEqual(await self.heard(subscriber), [[b"geral", body]])
            self.assertEqual(publisher.poll(0), 0)

    async def test_publishers_are_notified_when_the_first_subscriber_arrives_and_the_last_one_leaves(self):
        """This includes a server that connects later, and a last subscriber that leaves without unsubscribing."""
        front = FrontXSub(
            self.transport, listen=["tcp://127.0.0.1:0"], received=lambda *_: None, wanted=False
        )
        back = BackXPub(self.transport, listen=["tcp://127.0.0.1:0"], subscribed=front.set_subscribed)
        notifications = [[], []]
        for events in notifications:
            Publisher(self.transport, connect=[front.endpoint], subscribed=events.append)
            subscribers = [self.peer(zmq.SUB, back.endpoint, SUBSCRIBE=topic) for topic in (b"geral", b"ana")]
            await self.until(lambda events=events: events == [True])
            subscribers.pop().close()
            await self.until(lambda: back.topics == 1)
            self.assertEqual(events, [True])
            subscribers.pop().close()
            await self.until(lambda events=events: events == [True, False])
        self.assertEqual(notifications[0], [True, False, True, False])

    async def test_malformed_publication_is_dropped_and_counted(self):
        publisher, subscriber = await self.publisher(), await self.subscriber(b"")
        longest = [b"t" * TOPIC_BYTES_MAX, bytes(PUBLICATION_BYTES_MAX)]
        for message in (
            [b"t"],
            [b"t", b"a", b"b"],
            [b""] * 2,
            [b"t"] * 1000,
            [b"t" * (TOPIC_BYTES_MAX + 1), b""],
            [b"t", bytes(PUBLICATION_BYTES_MAX + 1)],
            longest,
        ):
            publisher.send_multipart(message)
        self.assertEqual(await self.heard(subscriber), [longest])
        self.assertEqual((self.front.counters.malformed, self.front.counters.received), (6, 1))

    async def test_subscriber_of_two_proxies_receives_a_publication_twice(self):
        """A server publishes to both proxies. Clients drop the duplicate by its sequence number."""
        first = self.front, self.back
        self.create_proxy()
        publisher = self.peer(zmq.XPUB, first[0].endpoint)
        publisher.connect(self.front.endpoint)
        await self.heard(publisher, 1)
        subscriber = self.peer(zmq.SUB, first[1].endpoint, SUBSCRIBE=b"geral")
        subscriber.connect(self.back.endpoint)
        await self.until(lambda: first[1].topics and self.back.topics)
        publisher.send_multipart([b"geral", b"1"])
        self.assertEqual(await self.heard(subscriber, 2), [[b"geral", b"1"]] * 2)

    async def test_slow_subscriber_is_counted_and_does_not_delay_the_others(self):
        publisher, quick = await self.publisher(), await self.subscriber(b"t")
        slow = self.peer(zmq.SUB, self.back.endpoint, RCVHWM=1, RCVBUF=4096, SUBSCRIBE=b"t")
        await self.until(lambda: self.back.topics == 2)
        self.assertEqual(self.back.slow_subscribers(), 0)
        for _ in range(100):
            publisher.send_multipart([b"t", bytes(100_000)])
            await self.heard(quick)
        await self.until(lambda: self.back.slow_subscribers() == 1)
        slow.close(0)
        await self.until(lambda: self.back.slow_subscribers() == 0 and self.back.subscribers == 1)


class SubscriptionTests(ProxyTestCase):
    async def test_burst_of_a_thousand_subscriptions_is_fully_applied(self):
        """Libzmq's manual mode loses subscriptions that arrive faster than they are confirmed."""
        topics = [b"topic-%03d" % number for number in range(1000)]
        publisher, subscriber = await self.publisher(), await self.subscriber(*topics)
        for topic in topics:
            publisher.send_multipart([topic, b"x"])
        self.assertEqual(await self.heard(subscriber, 1000), [[topic, b"x"] for topic in topics])
        self.assertEqual(self.back.counters.cut, 0)

    async def test_topics_are_counted_per_subscriber(self):
        await self.subscriber(b"a", b"b")
        await self.subscriber(b"a")
        self.assertEqual((self.back.topics, self.back.subscribers), (3, 2))

    async def test_cancelled_subscription_is_no_longer_counted(self):
        subscriber = await self.subscriber(b"a", b"b", b"c")
        subscriber.unsubscribe(b"b")
        await self.until(lambda: self.back.topics == 2)

    async def test_disconnected_subscriber_is_no_longer_counted(self):
        first = await self.subscriber(b"a", b"b", b"c")
        await self.subscriber(b"a")
        first.close(0)
        await self.until(lambda: (self.back.topics, self.back.subscribers) == (1, 1))

    async def test_subscribers_are_neither_lost_nor_left_behind_when_file_descriptors_are_reused(self):
        """Each connection reuses its predecessor's descriptor, and the proxy may learn of both at once.

        The predecessor's topic then counts for the new connection, as long as that is open.
        """
        for _ in range(50):
            first, second = (self.peer(zmq.SUB, self.back.endpoint, SUBSCRIBE=b"a") for _ in range(2))
            await self.until(lambda: self.back.topics >= 1)
            first.close(0)
            second.close(0)
        last = await self.active_subscriber(b"b")
        await self.until(lambda: self.back.subscribers == 1 and self.back.topics in {1, 2})
        self.back.forward(b"a", b"x")
        self.back.forward(b"b", b"x")
        self.assertEqual(await self.heard(last), [[b"b", b"x"]])
        last.close(0)
        await self.until(lambda: (self.back.topics, self.back.subscribers) == (0, 0))

    async def active_subscriber(self, topic):
        """Return a subscriber that has already received a message on the topic."""
        subscriber = self.peer(zmq.SUB, self.back.endpoint, SUBSCRIBE=topic)
        await self.until(lambda: self.back.forward(topic, b"") or subscriber.poll(0))
        while subscriber.poll(100):
            subscriber.recv_multipart()
        return subscriber

    async def test_subscriber_with_too_many_topics_is_disconnected(self):
        """Its subscriptions are discarded, and other subscribers are not affected."""
        publisher, subscriber = await self.publisher(), await self.subscriber(b"geral")
        hostile = self.peer(zmq.XSUB, self.back.endpoint, SNDHWM=0, RECONNECT_IVL=-1)
        for number in range(20_000):
            hostile.send(b"\x01%050d" % number)
        peak_topics = 0

        def cut():
            nonlocal peak_topics
            peak_topics = max(peak_topics, self.back.topics)
            return self.back.counters.cut and self.back.subscribers == 1

        await self.until(cut)
        # The count also includes the topic that exceeded the limit, and the other subscriber's.
        self.assertLessEqual(peak_topics, TOPICS_PER_CONNECTION_MAX + 2)
        self.assertEqual(self.back.topics, 1)
        publisher.send_multipart([b"geral", b"x"])
        self.assertEqual(await self.heard(subscriber), [[b"geral", b"x"]])

    async def test_unsubscribing_from_topics_never_subscribed_to_does_not_evade_the_topic_limit(self):
        """The limit applies to the set of topics, not to the number of subscribes minus unsubscribes."""
        hostile = self.peer(zmq.XSUB, self.back.endpoint, SNDHWM=0, RECONNECT_IVL=-1)
        for number in range(1500):
            hostile.send(b"\x01%d" % number)
            hostile.send(b"\x00none")
        await self.until(lambda: self.back.counters.cut)

    async def test_subscribing_twice_counts_once(self):
        hostile = self.peer(zmq.XSUB, self.back.endpoint)
        for _ in range(5):
            hostile.send(b"\x01a")
        hostile.send(b"\x01b")
        await self.until(lambda: self.back.topics == 2)
        for _ in range(5):  # XSUB counts subscriptions, and sends only the last unsubscription
            hostile.send(b"\x00a")
        await self.until(lambda: self.back.topics == 1)

    async def test_subscriber_with_the_most_topics_is_disconnected_at_the_total_limit(self):
        self.create_proxy(topics_max=50)
        modest = await self.subscriber(b"a", b"b")
        greedy = await self.subscriber(*(b"%d" % number for number in range(40)))
        greedy.reconnect_ivl = -1
        small = self.peer(zmq.SUB, self.back.endpoint)
        for number in range(10):
            small.subscribe(b"small %d" % number)
        await self.until(lambda: self.back.counters.cut)
        await self.until(lambda: self.back.topics in {12, 52})
        publisher = await self.publisher()
        for topic in (b"a", b"small 9"):
            publisher.send_multipart([topic, b"x"])
        self.assertEqual(await self.heard(modest), [[b"a", b"x"]])
        self.assertEqual(await self.heard(small), [[b"small 9", b"x"]])

    async def test_messages_from_subscribers_are_never_forwarded(self):
        publisher, subscriber = await self.publisher(), await self.subscriber(b"geral")
        rogue = self.peer(zmq.XSUB, self.back.endpoint)
        for message in ([b""], [b"\x02x"], [b"geral", b"forged"], [b"x"] * 100, [b"\x01a", b"b", b"c"]):
            rogue.send_multipart(message)
        await self.until(lambda: self.back.counters.malformed >= 4)
        publisher.send_multipart([b"geral", b"true"])
        self.assertEqual(await self.heard(subscriber), [[b"geral", b"true"]])
        self.assertEqual(publisher.poll(0), 0)

    async def test_overlong_topic_closes_the_connection(self):
        hostile = self.peer(zmq.XSUB, self.back.endpoint, RECONNECT_IVL=-1)
        hostile.send(b"\x01" + b"t" * TOPIC_BYTES_MAX)
        await self.until(lambda: self.back.topics == 1)
        hostile.send(b"\x01" + b"t" * 1000)
        await self.until(lambda: self.back.subscribers == 0)
