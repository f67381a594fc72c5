"""Runs a few seeds of the board tier. :mod:`tests.equipment.simulation.mutants` shows that its checks find bugs."""

import attrs
from twisted.trial.unittest import SynchronousTestCase

from tests.equipment.simulation.board_tier.options import BoardOptions
from tests.equipment.simulation.board_tier.run import BoardRun
from tests.simulation.seed_tests import make_seed_test, regressions

SEEDS = (*range(4), 5, 47, 992625462939)
"""Seed 5 has spaces, and 47 single sign-on.

In the last, with the conversation workload, a delayed duplicate of a refusal answers a retry with another token.
"""


class SeedTests(SynchronousTestCase):
    """One test for each seed."""


for _seed, _why in [*((seed, "") for seed in SEEDS), *regressions("board")]:
    _options = BoardOptions.draw(_seed)
    if _why:  # The regression seeds failed with the other workloads.
        _options = attrs.evolve(_options, favours_conversations=False, has_spaces=False, has_sso=False)
    _test = make_seed_test(BoardRun, _seed, _options, lambda board: board.counts["reads"], _why)
    setattr(SeedTests, f"test_invariants_hold_for_seed_{_seed}", _test)
