"""Queues pushes by service and device, and retries them.

A slow service can't take the connections that are reserved for the others. A service's devices take turns, with one
push in flight for each. So one device can't take all connections, and the retry of an older push can't
overtake a newer one.
"""

from collections import Counter, defaultdict
from collections.abc import Callable, Iterator
from math import inf
from typing import Final

import attrs

from bulletin.core.board.model import Post
from bulletin.core.notifications.recipients import StoredSubscription
from bulletin.core.server.push.gateway import PushResponse
from bulletin.core.server.push.payload import EXPIRY_TAG, REPORTS_TAG, conversation_of
from bulletin.core.server.push.services import Endpoint

IN_FLIGHT_RESERVED: Final = 8
IN_FLIGHT_SHARED: Final = 48
"""The connections that each service has to itself, and those that all services share.

Each takes a thread. With the five known services that makes 88, and the Compose file allows a container 128.
"""

IN_FLIGHT_PER_USER_MAX: Final = 4
"""The maximum number of unanswered pushes at one service for one user."""

PUSHES_MAX: Final = 50_000
PUSHES_PER_DEVICE_MAX: Final = 100
"""The maximum number of waiting pushes, in all and for one device. Further ones are dropped."""

RETRY_DELAYS_SECONDS: Final = (2.0, 8.0, 30.0, 120.0)
RETRY_AFTER_SECONDS_MAX: Final = 3600.0
"""A push is given up if its service asks for a longer pause than this."""

OCCASION_VALID_SECONDS: Final = 1.0
"""A push that has waited longer is held until its post has been read again."""

DISCARDS_PER_TICK: Final = 500
"""Bounds the work when many waiting pushes become unwanted at once, as when their post is deleted."""

Device = tuple[str, str]
"""A user, and the endpoint of a subscription."""


@attrs.define(eq=False)
class Occasion:
    """A post, shared by all pushes that tell of it.

    :param post: None for the notice that there are new reports.
    :param replied_to: the author of the post that it replies to in a channel, or empty.
    :param checked_at: when both were read, in monotonic seconds.
    """

    post: Post | None
    replied_to: str
    checked_at: float

    def is_stale(self, now: float) -> bool:
        return now - self.checked_at > OCCASION_VALID_SECONDS


@attrs.define(eq=False)
class Push:
    """A notification for one device.

    :param occasion: None for a test, which is never retried, and for the notice of an expired login.
    :param retries: the number of attempts that have failed.
    :param retry_at: in monotonic seconds.
    """

    user: str
    subscription: StoredSubscription
    endpoint: Endpoint
    occasion: Occasion | None
    is_expiry_notice: bool = False
    retries: int = 0
    retry_at: float = -inf

    @property
    def device(self) -> Device:
        return self.user, self.subscription.endpoint

    @property
    def is_test(self) -> bool:
        return self.occasion is None and not self.is_expiry_notice

    @property
    def conversation(self) -> str:
        if self.occasion is None:
            return "" if self.is_test else EXPIRY_TAG
        return conversation_of(self.occasion.post) if self.occasion.post else REPORTS_TAG


class Outbox:
    """The pushes that have not been accepted yet.

    A device shows one notification per conversation, so a newer push replaces the one that waits for both.
    """

    def __init__(self) -> None:
        self._ready: dict[str, dict[Device, dict[str, Push]]] = {}
        """The pushes that wait for a connection, by service, device and conversation, each in the order of turns."""
        self._retries: dict[Device, dict[str, Push]] = {}
        self._in_flight: defaultdict[str, set[Device]] = defaultdict(set)
        self._waiting_count = 0
        self._discards_left = DISCARDS_PER_TICK

    def __len__(self) -> int:
        """Return the number of waiting pushes."""
        return self._waiting_count

    @property
    def in_flight_count(self) -> int:
        return sum(map(len, self._in_flight.values()))

    @property
    def is_sending(self) -> bool:
        """Whether some push is in flight, or is about to be."""
        return bool(self._ready) or any(self._in_flight.values())

    def add(self, push: Push) -> bool:
        """Queue a push. Return False if the outbox, or the device's share of it, is full."""
        if push.conversation in self._retries.get(push.device, ()):
            self._remove(self._retries, push)
        ready = self._ready_for(push)
        if push.conversation not in ready:
            is_in_flight = push.device in self._in_flight[push.endpoint.service]
            share = len(ready) + len(self._retries.get(push.device, ())) + is_in_flight
            if self._waiting_count >= PUSHES_MAX or share >= PUSHES_PER_DEVICE_MAX:
                return False
        self._insert(self._ready.setdefault(push.endpoint.service, {}), push)
        return True

    def tick(self, now: float) -> None:
        """Queue the retries that are due, and renew the budget for discarding pushes."""
        self._discards_left = DISCARDS_PER_TICK
        for push in [
            push for each in self._retries.values() for push in each.values() if push.retry_at <= now
        ]:
            self._remove(self._retries, push)
            self._insert(self._ready.setdefault(push.endpoint.service, {}), push)

    def stale_occasions(self, now: float) -> list[Occasion]:
        """Return the occasions that must be checked before the next pushes can be sent."""
        occasions = (push.occasion for service in self._ready for push in self._next_pushes(service))
        return [each for each in dict.fromkeys(occasions) if each is not None and each.is_stale(now)]

    def take(self, now: float, is_wanted: Callable[[Push], bool]) -> Iterator[Push]:
        """Yield the pushes to send now, and drop those that are no longer wanted. Call :meth:`finish` for each."""
        for service, devices in list(self._ready.items()):
            while (push := next(self._next_pushes(service), None)) is not None:
                if push.occasion is not None and push.occasion.is_stale(now):
                    break
                if is_wanted(push):
                    self._remove(devices, push)
                    self._in_flight[service].add(push.device)
                    if push.device in devices:
                        devices[push.device] = devices.pop(push.device)  # to the end of the line
                    yield push
                elif self._discards_left:
                    self._remove(devices, push)
                    self._discards_left -= 1
                else:
                    break
            if not devices:
                del self._ready[service]

    def finish(self, push: Push, response: PushResponse, now: float) -> bool:
        """Record the end of an attempt. Return whether the push, or one that has replaced it, will be sent again."""
        self._in_flight[push.endpoint.service].remove(push.device)
        if (
            not response.is_temporary
            or push.is_test
            or push.retries == len(RETRY_DELAYS_SECONDS)
            or response.retry_after > RETRY_AFTER_SECONDS_MAX
        ):
            return False
        push.retry_at = now + max(RETRY_DELAYS_SECONDS[push.retries], response.retry_after)
        push.retries += 1
        if push.conversation not in self._ready_for(push):
            self._insert(self._retries, push)
        return True

    def _next_pushes(self, service: str) -> Iterator[Push]:
        """Yield the oldest push of each device that could have a connection now."""
        in_flight = self._in_flight[service]
        shared = sum(max(0, len(each) - IN_FLIGHT_RESERVED) for each in self._in_flight.values())
        if len(in_flight) < IN_FLIGHT_RESERVED or shared < IN_FLIGHT_SHARED:
            by_user = Counter(user for user, _ in in_flight)
            for device, pushes in self._ready[service].items():
                if device not in in_flight and by_user[device[0]] < IN_FLIGHT_PER_USER_MAX:
                    yield next(iter(pushes.values()))

    def _ready_for(self, push: Push) -> dict[str, Push]:
        return self._ready.get(push.endpoint.service, {}).get(push.device, {})

    def _insert(self, queues: dict[Device, dict[str, Push]], push: Push) -> None:
        pushes = queues.setdefault(push.device, {})
        self._waiting_count += push.conversation not in pushes
        pushes[push.conversation] = push

    def _remove(self, queues: dict[Device, dict[str, Push]], push: Push) -> None:
        self._waiting_count -= 1
        del queues[push.device][push.conversation]
        if not queues[push.device]:
            del queues[push.device]
