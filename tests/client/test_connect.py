"""Runs programs that use `bulletin.client.connect` on an asyncio loop, against a board in memory."""

import asyncio
import os
from pathlib import Path

from twisted.trial.unittest import SynchronousTestCase

from bulletin.client import Refused, connect
from bulletin.client.loop_reactor import LoopReactor
from bulletin.transport import sockets
from tests.support.core_backed_board import CoreBoard
from tests.support.memory_transport import MemoryNetwork

ADDRESS = "tcp://127.0.0.1:7"


class ConnectTests(SynchronousTestCase):
    def setUp(self):
        folder = str(Path(self.mktemp()).absolute())
        self.patch(os, "environ", {"XDG_CONFIG_HOME": folder, "XDG_STATE_HOME": folder})
        self.loop, self.core = asyncio.SelectorEventLoop(), CoreBoard()
        self.addCleanup(self.loop.close)
        network = MemoryNetwork(LoopReactor(self.loop))
        self.patch(sockets, "ZEROMQ", network.sockets)
        router = network.sockets.Router(
            network.sockets.Transport(),
            listen=[ADDRESS],
            received=lambda envelope, parts: router.send_to(envelope, self.core.answer(parts[-1])),
        )

    def run_program(self, main, **options):
        async def connected():
            async with connect(ADDRESS, **options) as board:
                return await main(board)

        return self.loop.run_until_complete(connected())

    def test_token_names_its_user_and_stays_valid_but_a_login_ends_with_the_block(self):
        async def login_of(board):
            return board.user, board.link.caller.token

        token = self.core.account("Ana Lú")
        for _ in range(2):
            self.assertEqual(self.run_program(login_of, token=token), ("Ana Lú", token))
        user, own = self.run_program(login_of, user=" Ana Lú", password="a password")
        self.assertEqual(user, "Ana Lú")
        self.assertRaises(Refused, self.run_program, login_of, token=own)

    def test_keywords_are_options(self):
        async def settings_of(board):
            return board.user, board.link.settings.timeout, board.link.settings.proxies

        for exact, typed, user in ((False, "e\u0301", "é"), (True, "a\u0301", "a\u0301")):
            self.assertEqual(
                self.run_program(
                    settings_of, user=typed, exact=exact, timeout=3, proxy="127.0.0.1:8", board_key=None
                ),
                (user, 3, ("tcp://127.0.0.1:8",)),
            )

    def test_wrong_arguments_are_named_before_anything_is_sent(self):
        for options, hint in (
            ({"token": " "}, "token"),
            ({"tiemout": 1}, "'tiemout'.*board_key, broker"),
            ({"timeout": "soon"}, "soon"),
            ({"password": "a password"}, "user="),
        ):
            self.assertRegex(str(self.assertRaises(ValueError, self.run_program, None, **options)), hint)
        self.assertEqual(self.core.seen, [])

    def test_board_is_unusable_in_another_thread_and_after_its_block(self):
        async def main(board):
            with self.assertRaisesRegex(RuntimeError, "thread"):
                await asyncio.to_thread(asyncio.run, board.users())
            with self.assertRaisesRegex(TypeError, "type"):
                await board.create(object())
            return board

        board = self.run_program(main)
        self.assertIn("closed", self.failureResultOf(board.users(), RuntimeError).getErrorMessage())
