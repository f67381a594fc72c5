"""Tests of the repair of pasted text. The page's unit tests use the same cases."""

import json
from importlib.resources import files

from twisted.trial.unittest import SynchronousTestCase

from bulletin.cli.chat.pasting import LOOSE_ACCENT, MARK, repair
from bulletin.core.board.text.validation import CONTROL_IN_TEXT


class RepairTests(SynchronousTestCase):
    def test_shared_cases(self):
        for case in json.loads(files("tests.support").joinpath("pasting_cases.json").read_bytes()):
            self.assertEqual(repair(case["pasted"], case.get("before", "")), case["text"], case["name"])
            self.assertEqual(bool(LOOSE_ACCENT.search(case["text"])), "loose" in case, case["name"])

    def test_every_character_that_the_board_refuses_leaves_a_mark(self):
        refused = CONTROL_IN_TEXT.findall("".join(map(chr, range(0x10000))))
        self.assertEqual({repair(f"x {each} y") for each in refused}, {f"x {MARK} y"})
