"""Tests that commands take no shortened reply for the whole list."""

import json

from tests.support.command_test_case import CoreCommandTestCase


class PinTests(CoreCommandTestCase):
    def test_pins_that_exceed_one_reply_are_all_listed_in_order(self):
        here = self.log_in() | {"channel": "geral"}
        self.board.do("channel", **here)
        for _ in range(12):
            self.board.do("publish", **here, message="x" * 60_000)
        order = [*range(2, 13, 2), *range(1, 13, 2)]
        for seq in order:
            self.board.do("pin", **here, seq=seq)
        self.assertLess(len(self.board.do("pins", **here)["messages"]), 12)
        self.assertEqual(
            [json.loads(line)["seq"] for line in self.run_command("--json", "pin", "geral")], order
        )
