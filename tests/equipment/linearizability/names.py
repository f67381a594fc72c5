"""Checks that the recorded calls that create and list user names (or channel names) are linearizable.

Names are never removed, and are listed in order of creation, so the listing taken at the end of the test
gives the order of all creations. Any earlier listing must match the names that existed at some moment. A call
that sees a name is ordered after that name's creation, and a call that misses it is ordered before.
"""

from collections import defaultdict
from collections.abc import Iterable, Sequence

import attrs

from tests.equipment.linearizability.anomaly import Anomaly, Kind, worst_first
from tests.equipment.linearizability.real_time import NEVER, Effect, check_real_time


@attrs.frozen
class Registration:
    """A call that creates a name if it does not exist, such as a login or a channel creation.

    :param name: the name of the user or channel.
    :param invoked: the monotonic time of the first attempt.
    :param returned: when the reply arrived, or infinity if none did.
    :param existing: whether the reply said that the name already existed. None if there was no reply, or if
        the call was a post, which registers its sender without saying so.
    """

    name: str
    invoked: float
    returned: float = NEVER
    existing: bool | None = None


@attrs.frozen
class Observation:
    """A reply that reveals whether a name existed, such as a page or the error ``canal_inexistente``."""

    name: str
    invoked: float
    returned: float
    there: bool


@attrs.frozen
class Listing:
    """A linearizable listing that got a reply.

    :param names: the names that it returned.
    :param after: the name after which it began, or None.
    :param more: whether it reported further names.
    """

    names: tuple[str, ...]
    invoked: float
    returned: float
    after: str | None = None
    more: bool = False


def check_names(
    kind: str,
    final: Sequence[str],
    registrations: Iterable[Registration],
    listings: Iterable[Listing] = (),
    sights: Iterable[Observation] = (),
) -> list[Anomaly]:
    """Return all linearizability violations in the recorded calls about user names or channel names.

    :param kind: a label for reports: ``users`` or ``channels``.
    :param final: the complete listing, read after all writes had finished.
    :param registrations: all calls that may have created a name, except definitely refused ones.
    :param listings: the listings that got a reply.
    :param sights: other replies that reveal whether a name existed.
    """
    anomalies: list[Anomaly] = []
    positions: dict[str, int] = {}
    for number, name in enumerate(final, 1):
        if name in positions:
            anomalies.append(Anomaly(Kind.DUPLICATE, kind, f"{name} is listed twice"))
        positions.setdefault(name, number)
    effects: list[Effect] = []
    anomalies += _check_creations(kind, positions, registrations, effects)
    for observation in sights:
        number = positions.get(observation.name, 0)
        if observation.there and not number:
            anomalies.append(
                Anomaly(Kind.LOST_WRITE, kind, f"a reply showed {observation.name}, which is missing")
            )
        elif observation.there:
            effects.append(
                Effect(f"a reply with {observation.name}", observation.invoked, observation.returned, number)
            )
        elif number:
            what = f"a reply without {observation.name}"
            effects.append(Effect(what, observation.invoked, observation.returned, None, number))
    for listing in listings:
        anomalies += _check_listing(kind, final, positions, listing, effects)
    return worst_first(anomalies + check_real_time(kind, effects))


def _check_creations(
    kind: str, positions: dict[str, int], registrations: Iterable[Registration], effects: list[Effect]
) -> list[Anomaly]:
    """Check the final list of names against the calls that create names.

    Each listed name needs a call that could have created it, and each acknowledged creation must be listed.
    """
    calls: defaultdict[str, list[Registration]] = defaultdict(list)
    for call in registrations:
        calls[call.name].append(call)
    anomalies = [
        Anomaly(Kind.LOST_WRITE, kind, f"{name} was acknowledged, but is missing")
        for name in sorted({*calls} - {*positions})
        if any(call.returned < NEVER for call in calls[name])
    ]
    for name, number in positions.items():
        if all(call.existing for call in calls[name]):
            anomalies.append(Anomaly(Kind.INVENTED_WRITE, kind, f"{name} exists, but no call created it"))
            continue
        what = f"the registration of {name}"
        creators = [call for call in calls[name] if call.existing is False]
        if len(creators) > 1:
            anomalies.append(
                Anomaly(Kind.DUPLICATE, kind, f"{len(creators)} calls were told that they created {name}")
            )
        effects += [
            Effect(what, call.invoked, call.returned, number, writes=call.existing is False)
            for call in calls[name]
        ]
        if not creators:
            # The creator is unknown, but the creation cannot precede the earliest candidate.
            first = min(call.invoked for call in calls[name] if not call.existing)
            effects.append(Effect(what, first, NEVER, number, writes=True))
    return anomalies


def _check_listing(
    kind: str, final: Sequence[str], positions: dict[str, int], listing: Listing, effects: list[Effect]
) -> list[Anomaly]:
    """Check that a list of names read during the test is a contiguous slice of the list read at the end.

    Unless the reply said that more names follow, it must end with the name that was newest when it was read.
    """
    what = "a listing" if listing.after is None else f"a listing after {listing.after}"
    start = 0 if listing.after is None else positions.get(listing.after)
    if start is None:
        # A listing after a name that never existed must be empty, and says nothing about the order.
        wrong = bool(listing.names) or listing.more
        return (
            [Anomaly(Kind.WRONG_ANSWER, kind, f"{what}, which does not exist, is not empty")] if wrong else []
        )
    shown = len(listing.names)
    if tuple(final[start : start + shown]) != listing.names:
        return [Anomaly(Kind.WRONG_ANSWER, kind, f"{what} is not in order of creation")]
    end = start + shown
    if listing.more and (not shown or end == len(final)):
        return [Anomaly(Kind.WRONG_ANSWER, kind, f"{what} sets more, but is empty or complete")]
    if shown or listing.after is None:
        after, before = (end + 1, None) if listing.more else (end, end + 1)
        effects.append(Effect(f"{what} that ends at {end}", listing.invoked, listing.returned, after, before))
    else:
        # The listing is empty either because nothing followed yet, or because the name did not exist yet.
        effects.append(Effect(f"{what} that is empty", listing.invoked, listing.returned, None, end + 1))
    return []
