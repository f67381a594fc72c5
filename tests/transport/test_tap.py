"""Tests when a tap sees a socket's messages."""

import os
from types import SimpleNamespace
from unittest.mock import Mock

import zmq

from bulletin.transport.bounds import QueueFull
from bulletin.transport.sockets import Dealer, Router
from bulletin.transport.tap import after_each_turn, install_tap, is_from_req_socket, send_late
from tests.transport.loopback import LoopbackTestCase


class TapTests(LoopbackTestCase):
    async def test_message_in_a_backlog_is_seen_once_and_before_its_peer_connects(self):
        seen, heard = [], []

        def sending(parts, send):
            send()
            seen.extend(parts)

        endpoint = f"ipc://@bulletin-tap-{os.getpid()}"
        dealer = Dealer(self.transport, connect=[endpoint], received=self.fail)
        install_tap(dealer, SimpleNamespace(sending=sending))
        dealer.send(b"early")
        self.assertEqual((seen, dealer.counters.backlog), ([b"early"], 1))
        Router(self.transport, listen=[endpoint], received=lambda _, body: heard.extend(body))
        await self.until(lambda: heard)
        self.assertEqual((seen, heard), ([b"early"], [b"early"]))

    async def test_tap_may_hold_back_what_arrives_and_tell_req_sockets_from_others(self):
        kinds, held, heard = {}, [], []

        def receiving(parts, deliver):
            kinds[parts[-1]] = is_from_req_socket(router)
            held.append(deliver)

        router = Router(
            self.transport, listen=["tcp://127.0.0.1:0"], received=lambda _, body: heard.extend(body)
        )
        install_tap(router, SimpleNamespace(receiving=receiving))
        self.peer(zmq.REQ, router.bound[0]).send(b"req")
        self.peer(zmq.DEALER, router.bound[0]).send(b"dealer")
        await self.until(lambda: len(held) == 2)
        self.assertEqual((kinds, heard), ({b"req": True, b"dealer": False}, []))
        held[0]()
        self.assertEqual(heard, [*kinds][:1])

    def test_late_message_is_lost_only_if_it_cannot_be_sent(self):
        for error in zmq.ZMQError(zmq.EHOSTUNREACH), QueueFull():
            send_late(Mock(side_effect=error))
        self.assertRaises(KeyError, send_late, Mock(side_effect=KeyError))

    def test_observer_is_called_after_the_work_of_a_turn(self):
        calls = []
        after_each_turn(self.transport, lambda: calls.append("after"))
        self.transport.turn(lambda: self.transport.turn(lambda: calls.append("nested")))
        self.assertEqual((calls[0], calls[-1]), ("nested", "after"))
