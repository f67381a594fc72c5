"""Keeps the pauses of Python's garbage collector short in a process with a large, long-lived heap.

A full collection visits every container while it holds the GIL. With years of settings in memory, that takes
longer than the election timeout.
"""

import gc
import time
from collections.abc import Callable, Mapping
from typing import Final

SLOW_COLLECTION_SECONDS: Final = 0.05

_OLDEST_GENERATION: Final = 2


class SurvivorFreezer:
    """A callback for ``gc.callbacks`` that exempts the survivors of a slow full collection from later ones.

    Reference counting still frees them, unless they are part of a cycle. That leak is small, because a
    collection is slow again only after the heap has grown.
    """

    def __init__(self, cpu_time: Callable[[], float] = time.thread_time) -> None:
        self._cpu_time: Final = cpu_time
        self._started_at = 0.0

    def __call__(self, phase: str, details: Mapping[str, int]) -> None:
        if details["generation"] != _OLDEST_GENERATION:
            return
        if phase == "start":
            self._started_at = self._cpu_time()
        elif self._cpu_time() - self._started_at > SLOW_COLLECTION_SECONDS:
            gc.freeze()


def limit_collection_pauses() -> None:
    # A busy server allocates many objects but hardly any cycles, so frequent young collections only cost
    # time. The other thresholds limit how much the heap grows between two full collections.
    gc.set_threshold(20_000, 1, 2)
    gc.callbacks.append(SurvivorFreezer())


def collect_everything() -> None:
    """Free all garbage, including frozen cycles. This can block all threads for seconds."""
    gc.unfreeze()
    gc.collect()
