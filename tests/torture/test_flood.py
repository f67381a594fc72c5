"""Tests that floods cover every port, and never write a post that a checker would see."""

from pathlib import Path
from random import Random

import msgpack
from twisted.trial.unittest import SynchronousTestCase

from tests.equipment.torture.cluster import ProcessCluster
from tests.equipment.torture.flood import message, targets


class FloodTests(SynchronousTestCase):
    def test_every_port_of_every_role_is_a_target(self):
        board = ProcessCluster(Path(self.mktemp()), servers=3)
        named = " ".join(" ".join(role.command) for role in board.roles)
        for target in targets(board):
            where = target.endpoint if target.what != "http" else target.endpoint.removeprefix("tcp://")
            self.assertIn(where, named)
        listening = {"clients", "servers", "publishers", "subscribers", "requests", "peers", "http"}
        self.assertEqual({target.what for target in targets(board)}, listening)
        self.assertEqual(len(targets(board)), 5 + 3 + 6)

    def test_flood_mixes_valid_and_invalid_messages_but_never_posts(self):
        rng = Random(3)
        valid = invalid = 0
        for _ in range(2000):
            frames = message(rng)
            self.assertTrue(frames)
            looks_valid = len(frames) == 2 and b"dados" in frames[1] and frames[1][:1] == b"\x82"
            try:
                operation = msgpack.unpackb(frames[-1])["opcao"] if looks_valid else ""
            except ValueError:  # a truncated message
                operation = ""
            valid += bool(operation)
            invalid += not operation
            self.assertNotIn("publicar", operation)
            self.assertNotIn("enviar", operation)
        self.assertGreater(min(valid, invalid), 300)
