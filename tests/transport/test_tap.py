"""Tests when a tap sees a socket's messages."""

import os
from types import SimpleNamespace

from bulletin.transport.sockets import Dealer, Router
from bulletin.transport.tap import install_tap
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
