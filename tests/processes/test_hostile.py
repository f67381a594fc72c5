"""Bad input at any port is refused, counted and logged at a limited rate, and harms no other client."""

import tempfile
from pathlib import Path

import zmq
from twisted.trial.unittest import SynchronousTestCase

from tests.equipment.torture.cluster import ProcessCluster
from tests.processes import hostile_attacks as attacks
from tests.processes.hostile import barrage, run_each_once

LIMIT_ATTACKS = (
    attacks.million_frames,
    attacks.replies_unread,
    attacks.flood,
    attacks.half_open,
    attacks.subscriptions,
    attacks.false_servers,
)
"""Attacks that reach a limit which the barrage does not. ``python -m tests.processes.hostile`` runs all."""


class HostileTests(SynchronousTestCase):
    def test_roles_stay_alive_responsive_and_within_memory_limits_under_attack(self):
        folder = tempfile.TemporaryDirectory(prefix="bulletin-hostile-")
        self.addCleanup(folder.cleanup)
        board = ProcessCluster(Path(folder.name), has_keys=False)  # so that attacks reach every parser
        context = zmq.Context()
        self.addCleanup(board.destroy)
        self.addCleanup(context.destroy, 0)
        board.start()
        arena = attacks.Arena(board, context)
        for outcome in run_each_once(arena, LIMIT_ATTACKS, seed=1):
            self.assertEqual(outcome.faults, [], f"{outcome.attack}, seed {outcome.seed}")
        _, faults = barrage(arena, seed=1, count=1_500)
        self.assertEqual(faults, [])
