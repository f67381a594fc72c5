"""Checks that a known order of writes is consistent with the times at which calls started and returned.

Each write has a number, its *step*, that gives its position in the order. The numbers may have gaps. Every
call takes effect at some moment between its invocation and its return. A write takes effect at its own step.
Any other call takes effect between two steps, either of which may be unknown.

The check visits the steps in ascending order. A step can't have happened before the latest invocation among
the calls ordered at or before that step. The order is possible if and only if no call ordered at or after the
step had already returned by then.
"""

from collections import defaultdict
from collections.abc import Iterable
from typing import Final

import attrs

from tests.equipment.linearizability.anomaly import Anomaly, Kind

NEVER: Final = float("inf")
"""The return time of a call that never returned."""


@attrs.frozen
class Effect:
    """A call's start and end times, and its position among the writes, which are numbered in order.

    :param what: a label for reports.
    :param invoked: when the first attempt was sent. All times come from the same monotonic clock.
    :param returned: when the reply arrived, or :data:`NEVER` if none did.
    :param after: for a write, its own number. For another call, the number of the last write that precedes
        it. None if unknown.
    :param before: the number of the first write that follows the call, or None if unknown.
    :param writes: whether the call is a write.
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
"""The kind of anomaly when call A is ordered before call B, although B returned before A was invoked.

The key is the pair (A is a write, B is a write).
"""


def check_real_time(where: str, effects: Iterable[Effect]) -> list[Anomaly]:
    """Return an anomaly for each call that violates real-time order.

    Call A violates it if A is ordered before a call B, although B returned before A was invoked.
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
