"""Tests that a subscriber records every post once and in order."""

import threading

import msgpack
import zmq
from twisted.trial.unittest import SynchronousTestCase

from tests.equipment.torture import subscriber as subscriber_module
from tests.equipment.torture.reader import channel_streams
from tests.equipment.torture.recording import Recording
from tests.equipment.torture.subscriber import Subscriber
from tests.equipment.torture.waiting import until

BROKER, PROXY = "inproc://broker", "inproc://proxy"


class FakeBroker(threading.Thread):
    """A fake broker that serves history pages for a growing number of posts."""

    def __init__(self, context):
        super().__init__(daemon=True)
        self.posts = 0
        self.stop = threading.Event()
        self.router, self.publisher = context.socket(zmq.ROUTER), context.socket(zmq.XPUB)
        self.router.bind(BROKER)
        self.publisher.bind(PROXY)

    def run(self):
        while not self.stop.is_set():
            if self.router.poll(20):
                route, _, body = self.router.recv_multipart()
                request = msgpack.unpackb(body)
                fields = request.get("dados", request.get("data"))
                self.router.send_multipart([route, b"", self.page(request, fields)])
        self.router.close(0)
        self.publisher.close(0)

    def page(self, request, fields):
        since = fields.get("desde", max(0, self.posts - fields["limite"]))  # default to the newest page
        found = list(range(since + 1, self.posts + 1))[: fields["limite"]]
        reply = {
            "status": "sucesso",
            "id": fields["id"],
            "messages": [self.post(seq) for seq in found],
            "mais": bool(found) and found[-1] < self.posts,
            "timestamp": 1.0,
            "clock": 1,
        }
        inner = "dados" if "dados" in request else "data"
        name = "opcao" if "opcao" in request else "service"
        return msgpack.packb({name: request[name], inner: reply, "timestamp": 1.0, "clock": 1})

    @staticmethod
    def post(seq):
        return {
            "type": "channel",
            "topic": "geral",
            "user": "ana",
            "channel": "geral",
            "canal": "geral",
            "message": f"m{seq}",
            "timestamp": 1.0,
            "clock": seq,
            "seq": seq,
            "id": f"i{seq}",
            "recebido": 1.0,
            "incerteza": None,
        }


class SubscriberTests(SynchronousTestCase):
    def setUp(self):
        self.context = zmq.Context()
        self.board = FakeBroker(self.context)
        self.board.posts = 700
        self.board.start()
        self.record = Recording()

    def tearDown(self):
        self.board.stop.set()
        self.board.join(30)
        self.context.destroy(0)

    def follow(self, *, reconnects):
        subscriber = Subscriber(
            self.record, self.context, (BROKER, PROXY), "f0", channel_streams("geral"), reconnects=reconnects
        )
        subscriber.start()
        return subscriber

    def stop_and_check(self, subscriber):
        subscriber.stop.set()
        subscriber.join(30)
        self.assertFalse(subscriber.is_alive())
        shown = [(seq, f"i{seq}") for seq in range(1, self.board.posts + 1)]
        self.assertEqual(self.record.shown["f0"]["geral"], shown)
        self.assertEqual((self.record.crashes, self.record.resets), ([], []))

    def test_subscriber_fetches_the_posts_that_it_missed_from_the_channel_history(self):
        subscriber = self.follow(reconnects=False)
        until(lambda: subscriber.has_reached({"geral": 700}), "all posts were shown")
        self.stop_and_check(subscriber)
        self.assertEqual((subscriber.sessions, subscriber.healed), (1, 700))

    def test_reconnecting_subscriber_gets_every_post_exactly_once(self):
        self.patch(subscriber_module, "SESSION_SECONDS", (0.1, 0.2))
        self.patch(subscriber_module, "AWAY_SECONDS", (0.0, 0.05))
        subscriber = self.follow(reconnects=True)
        for posts in range(750, 1000, 50):
            sessions = subscriber.sessions
            until(lambda sessions=sessions: subscriber.sessions > sessions, "the subscriber reconnects")
            self.board.posts = posts
        until(lambda: subscriber.has_reached({"geral": 950}), "all posts were shown")
        self.stop_and_check(subscriber)
        self.assertGreater(subscriber.sessions, 4)
