"""The board tier: some seeds.  That its checks are not blind, the planted bugs show (:mod:`bulletin.simulation.mutants`)."""

from twisted.trial.unittest import SynchronousTestCase

from bulletin.simulation.board_tier import Board, Options
from tests.simulation.seeds import regressions, run_test

SEEDS = range(4)


class SeedTests(SynchronousTestCase):
    """One test for each seed."""


for _seed, _why in [*((seed, "") for seed in SEEDS), *regressions("board")]:
    _test = run_test(Board, _seed, Options.draw(_seed), lambda board: board.counts["reads"], _why)
    setattr(SeedTests, f"test_{_seed}", _test)
