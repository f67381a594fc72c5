"""Bad input at every port gets a refusal, a counter and a log line now and then, and harms nobody else."""

import tempfile
from pathlib import Path

import zmq
from twisted.trial.unittest import SynchronousTestCase

from bulletin.torture.cluster import Board
from tests.processes import hostile_attacks as attacks
from tests.processes.hostile import barrage, once

LIMITS = (
    attacks.million_frames,
    attacks.replies_unread,
    attacks.flood,
    attacks.half_open,
    attacks.subscriptions,
    attacks.false_servers,
)
"""Each reaches a limit that the barrage does not.  ``python -m tests.processes.hostile`` has the others."""


class HostileTests(SynchronousTestCase):
    def test_no_attack_stops_swells_or_deafens_a_role(self):
        folder = tempfile.TemporaryDirectory(prefix="bulletin-hostile-")
        self.addCleanup(folder.cleanup)
        board = Board(Path(folder.name))
        context = zmq.Context()
        self.addCleanup(board.destroy)
        self.addCleanup(context.destroy, 0)
        board.start()
        arena = attacks.Arena(board, context)
        for outcome in once(arena, LIMITS, seed=1):
            self.assertEqual(outcome.faults, [], f"{outcome.attack}, seed {outcome.seed}")
        _, faults = barrage(arena, seed=1, count=1_500)
        self.assertEqual(faults, [])
