"""Checks that a known order of writes is consistent with real time.

The writes are numbered *steps*, possibly with gaps. Each call takes effect at some moment between its
invocation and its return. A write takes effect at its step. Any other call takes effect after one step and
before a later one, as far as these are known.

The check walks up the steps and tracks the earliest possible moment of each: the latest invocation among the
calls that cannot come after it. The order is possible if and only if no such moment is later than the return
of a call that cannot come before it.
"""

from collections import defaultdict
from collections.abc import Iterable
from typing import Final

import attrs

from bulletin.linearizability.anomaly import Anomaly, Kind

NEVER: Final = float("inf")
"""The return time of a call that never returned."""


@attrs.frozen
class Effect:
    """The position in the order at which a call took effect.

    :param what: a label for reports.
    :param invoked: the time of the first attempt, on one monotonic clock.
    :param returned: when the reply arrived, or :data:`NEVER`.
    :param after: the last step before the call, or its own step if it is a write. None if unknown.
    :param before: the first step after the call, or None if unknown.
    :param writes: whether the call is the step ``after`` itself.
    """

    what: str
    invoked: float
    returned: float
    after: int | None
    before: int | None = None
    writes: bool = False


_KINDS: Final = {
    (False, True): Kind.STALE_READ,
    (False, False): Kind.NONMONOTONIC,
    (True, False): Kind.FUTURE_READ,
    (True, True): Kind.REORDERED,
}
"""The kind of anomaly for two calls that violate real-time order.

The key says whether each is a write: first the call that was invoked later, then the earlier call.
"""


def check_real_time(where: str, effects: Iterable[Effect]) -> list[Anomaly]:
    """Return an anomaly for each call that violates real-time order.

    Such a call is ordered before another that had already returned when it was invoked.
    """
    not_after: defaultdict[int, list[Effect]] = defaultdict(list)
    not_before: defaultdict[int, list[Effect]] = defaultdict(list)
    for effect in effects:
        if effect.after is not None:
            not_before[effect.after].append(effect)
            if effect.writes:
                not_after[effect.after].append(effect)
        if effect.before is not None:
            not_after[effect.before].append(effect)
    latest: Effect | None = None
    blamed: dict[Effect, tuple[Effect, int]] = {}
    for step in sorted({*not_after, *not_before}):
        for effect in not_after[step]:
            if latest is None or effect.invoked > latest.invoked:
                latest = effect
        for effect in not_before[step]:
            if latest is not None and latest.invoked > effect.returned:
                first, times = blamed.get(latest, (effect, 0))
                blamed[latest] = (first, times + 1)
    return [_make_anomaly(where, late, first, times) for late, (first, times) in blamed.items()]


def _make_anomaly(where: str, late: Effect, first: Effect, times: int) -> Anomaly:
    further = f" (and {times - 1} more)" if times > 1 else ""
    return Anomaly(
        _KINDS[late.writes, first.writes],
        where,
        f"{late.what} was invoked at {late.invoked:.6f}, but {first.what}, which is not ordered before it, "
        f"had already returned at {first.returned:.6f}{further}",
    )
