"""Waits until a board has built or checked its search indexes, so that this doesn't count as load."""

import asyncio
import time

_TIMEOUT_SECONDS = 1800
_SAMPLE_SECONDS = 6  # The indexer pauses for up to 5 s.
_IDLE_CORES_MAX = 0.1
"""For each process. A busy indexer takes a quarter of a core on any machine, and an idle role far less."""


async def wait_until_idle(cpu) -> float:
    """Return the CPU time per second of all idle roles.

    :param cpu: returns a mapping with the CPU time of each role.
    """
    deadline = time.monotonic() + _TIMEOUT_SECONDS
    while True:
        before, started = cpu(), time.monotonic()
        await asyncio.sleep(_SAMPLE_SECONDS)
        elapsed = time.monotonic() - started
        rates = [(seconds - before[role]) / elapsed for role, seconds in cpu().items()]
        if max(rates, default=0) <= _IDLE_CORES_MAX:
            return sum(rates)
        assert time.monotonic() < deadline, f"without load, a role still uses {max(rates):.0%} of a core"
