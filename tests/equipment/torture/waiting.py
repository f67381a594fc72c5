"""Polls for a condition, so that tests of real processes need no fixed sleeps."""

import time
from collections.abc import Callable
from typing import Final

POLL_SECONDS: Final = 0.05


class WaitTimeoutError(AssertionError):
    """A condition did not become true in time."""


def until[Value](
    condition: Callable[[], Value],
    what: Callable[[], str] | str,
    timeout: float = 60.0,
    *,
    every: float = POLL_SECONDS,
) -> Value:
    """Poll a condition until it is true, and return its value.

    :param what: a description of the condition, or a function that builds one if that is expensive.
    :param timeout: the maximum seconds to wait.
    :param every: the seconds between two polls.
    :raises WaitTimeoutError: the timeout expired.
    """
    deadline = time.monotonic() + timeout
    while not (value := condition()):
        if time.monotonic() > deadline:
            raise WaitTimeoutError(f"timed out waiting for: {what if isinstance(what, str) else what()}")
        time.sleep(every)
    return value
