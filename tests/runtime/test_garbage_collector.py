"""Tests that slow garbage collections are not repeated, and that their survivors can still be freed."""

import gc
import weakref
from itertools import count

from twisted.trial.unittest import SynchronousTestCase

from bulletin.runtime.garbage_collector import SLOW_COLLECTION_SECONDS, SurvivorFreezer, collect_everything


class Cycle:
    def __init__(self):
        self.itself = self


class FreezerTests(SynchronousTestCase):
    def survivor(self, generation, seconds):
        """Return a weak reference to a cycle that became garbage after a collection of this duration."""
        gc.freeze()  # Other tests' objects would only cost time.
        self.addCleanup(gc.unfreeze)
        cycle, freezer = Cycle(), SurvivorFreezer(count(0, seconds).__next__)
        gc.callbacks.append(freezer)
        gc.collect(generation)
        gc.callbacks.remove(freezer)
        return weakref.ref(cycle)

    def test_survivors_of_a_slow_full_collection_are_skipped_until_everything_is_collected(self):
        survivor = self.survivor(2, 2 * SLOW_COLLECTION_SECONDS)
        gc.collect()
        self.assertIsNotNone(survivor())
        collect_everything()
        self.assertIsNone(survivor())

    def test_fast_or_partial_collection_freezes_nothing(self):
        for generation, factor in (2, 0.5), (1, 2):
            survivor = self.survivor(generation, factor * SLOW_COLLECTION_SECONDS)
            gc.collect()
            self.assertIsNone(survivor())
