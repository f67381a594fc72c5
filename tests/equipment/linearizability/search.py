"""Exhaustive search for a linearization. It assumes no order, and is practical for about a dozen calls.

Following Wing and Gong (1993), it repeatedly picks a call that no remaining call returned before. Following
Lowe (2017), it memoizes the pairs of call set and state that lead nowhere.
"""

from collections.abc import Callable, Hashable, Sequence
from typing import Protocol


class Interval(Protocol):
    """The time span of a call."""

    @property
    def invoked(self) -> float:
        """When the request was sent."""

    @property
    def returned(self) -> float:
        """When the reply arrived, or infinity if none did."""


def is_linearizable[C: Interval, S: Hashable](
    calls: Sequence[C],
    initial: S,
    step: Callable[[S, C], S | None],
    *,
    optional: Callable[[C], bool] = lambda call: call.returned == float("inf"),
) -> bool:
    """Return whether some order of the calls that respects real time explains every reply.

    :param calls: the history.
    :param initial: the initial state.
    :param step: returns the state after a call, or None if the call's reply is impossible in that state.
    :param optional: returns whether a call may never have taken effect. By default, these are the calls that
        never returned.
    """
    needed = frozenset(number for number, call in enumerate(calls) if not optional(call))
    dead_ends: set[tuple[frozenset[int], S]] = set()

    def explain(done: frozenset[int], state: S) -> bool:
        if needed <= done:
            return True
        if (done, state) in dead_ends:
            return False
        left = [number for number in range(len(calls)) if number not in done]
        horizon = min(calls[number].returned for number in left)
        for number in left:
            if calls[number].invoked <= horizon:
                after = step(state, calls[number])
                if after is not None and explain(done | {number}, after):
                    return True
        dead_ends.add((done, state))
        return False

    return explain(frozenset(), initial)
