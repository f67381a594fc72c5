"""Waits until a board has finished maintaining its search indexes, so that this does not count as load."""

import asyncio
import time

from bulletin.storage.indexes.search import INDEX_INTERVAL_SECONDS, PURGE_DELAY_SECONDS

_TIMEOUT_SECONDS = 1800
_SAMPLE_SECONDS = INDEX_INTERVAL_SECONDS + 1
_IDLE_SECONDS_MIN = PURGE_DELAY_SECONDS + _SAMPLE_SECONDS
"""A server that opens an existing index rewrites it after this delay."""
_IDLE_CORES_MAX = 0.1
"""For each process. A busy indexer takes a quarter of a core on any machine, and an idle role far less."""


async def wait_until_idle(cpu) -> float:
    """Return the CPU time per second of all idle roles.

    :param cpu: returns a mapping with the CPU time of each role.
    """
    busy_at = time.monotonic()
    deadline = busy_at + _TIMEOUT_SECONDS
    while True:
        before, started = cpu(), time.monotonic()
        await asyncio.sleep(_SAMPLE_SECONDS)
        now = time.monotonic()
        rates = [(seconds - before[role]) / (now - started) for role, seconds in cpu().items()]
        if max(rates, default=0) > _IDLE_CORES_MAX:
            assert now < deadline, f"without load, a role still uses {max(rates):.0%} of a core"
            busy_at = now
        elif now - busy_at >= _IDLE_SECONDS_MIN:
            return sum(rates)
