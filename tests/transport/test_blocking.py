"""Tests requests that are sent without the reactor."""

import socket
from contextlib import closing
from threading import Thread

import zmq
from twisted.trial.unittest import SynchronousTestCase

from bulletin.transport.blocking import ask
from tests.transport.loopback import WAIT_TIMEOUT_SECONDS


class AskTests(SynchronousTestCase):
    def in_thread(self, function):
        thread = Thread(target=function, daemon=True)
        thread.start()
        self.addCleanup(thread.join, WAIT_TIMEOUT_SECONDS)

    def echoing_peer(self, context, name):
        router = context.socket(zmq.ROUTER)
        router.rcvtimeo = 1000 * WAIT_TIMEOUT_SECONDS
        port = router.bind_to_random_port("tcp://127.0.0.1")

        def answer():
            peer, *frames = router.recv_multipart()
            router.send_multipart([peer, b"ignored", b" ".join([name, *frames])])

        self.in_thread(answer)
        return f"tcp://127.0.0.1:{port}"

    def test_each_peer_yields_its_reply_or_none_if_it_closes_the_connection(self):
        context = zmq.Context()
        self.addCleanup(context.destroy, 0)
        refusing = self.enterContext(socket.create_server(("127.0.0.1", 0)))
        refusing.settimeout(WAIT_TIMEOUT_SECONDS)

        def refuse():
            connection, _ = refusing.accept()
            connection.close()

        self.in_thread(refuse)
        endpoints = [self.echoing_peer(context, name) for name in (b"one", b"two")]
        targets = dict.fromkeys([*endpoints, f"tcp://127.0.0.1:{refusing.getsockname()[1]}"], ())
        with closing(ask(targets, [b"a", b"b"], ipv6=False, timeout=WAIT_TIMEOUT_SECONDS)) as replies:
            self.assertEqual({next(replies) for _ in targets}, {b"one a b", b"two a b", None})

    def test_silent_peer_yields_nothing(self):
        with socket.create_server(("127.0.0.1", 0)) as silent:
            targets = {f"tcp://127.0.0.1:{silent.getsockname()[1]}": ()}
            self.assertEqual([*ask(targets, [b"a"], ipv6=False, timeout=0.01)], [])
