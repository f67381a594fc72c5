"""Queues pushes by service and retries them, so that a slow service delays only its own devices."""

from collections import Counter
from collections.abc import Callable, Iterator
from math import inf
from typing import Final

import attrs

from bulletin.core.board.model import Post
from bulletin.core.board.notifications import StoredSubscription
from bulletin.core.server.push.gateway import PushResponse
from bulletin.core.server.push.payload import conversation_of
from bulletin.core.server.push.services import Endpoint

IN_FLIGHT_PER_SERVICE_MAX: Final = 8
PUSHES_MAX: Final = 50_000
"""The maximum number of waiting pushes. Further ones are dropped."""

RETRY_DELAYS_SECONDS: Final = (2.0, 8.0, 30.0, 120.0)
RETRY_AFTER_SECONDS_MAX: Final = 3600.0
"""A push is given up if its service asks for a longer pause than this."""

AUDIENCE_VALID_SECONDS: Final = 1.0
"""A push that has waited longer is held until its post and its recipients have been read again."""


@attrs.define(eq=False)
class Audience:
    """A post, and the users who should be notified of it.

    :param checked_at: when both were read, in monotonic seconds.
    """

    post: Post
    users: set[str]
    checked_at: float

    def is_stale(self, now: float) -> bool:
        return now - self.checked_at > AUDIENCE_VALID_SECONDS


@attrs.define(eq=False)
class Push:
    """A notification for one device.

    :param audience: None for a test, which is never retried.
    :param retries: the number of attempts that have failed.
    :param retry_at: in monotonic seconds.
    """

    user: str
    subscription: StoredSubscription
    endpoint: Endpoint
    audience: Audience | None
    retries: int = 0
    retry_at: float = -inf

    @property
    def key(self) -> tuple[str, str]:
        """The device and the conversation. A device shows one notification per conversation."""
        return self.subscription.endpoint, conversation_of(self.audience.post) if self.audience else ""


class Outbox:
    """The pushes that have not been accepted yet. A newer push replaces a waiting one with the same key."""

    def __init__(self) -> None:
        self._ready: dict[str, dict[tuple[str, str], Push]] = {}
        """For each service that has some, the pushes that wait for a connection, oldest first."""
        self._retries: dict[tuple[str, str], Push] = {}
        self._in_flight: Counter[str] = Counter()

    def __len__(self) -> int:
        """Return the number of waiting pushes."""
        return len(self._retries) + sum(map(len, self._ready.values()))

    @property
    def is_sending(self) -> bool:
        """Whether some push is in flight, or is about to be."""
        return bool(self._ready or self._in_flight.total())

    def add(self, push: Push) -> bool:
        """Queue a push. Return False if the outbox is full."""
        self._retries.pop(push.key, None)
        if len(self) >= PUSHES_MAX:
            return False
        self._ready.setdefault(push.endpoint.service, {})[push.key] = push
        return True

    def release_retries(self, now: float) -> None:
        """Queue the retries that are due."""
        for push in [push for push in self._retries.values() if push.retry_at <= now]:
            self.add(push)

    def stale_audiences(self, now: float) -> list[Audience]:
        """Return the audiences that must be checked before the next pushes can be sent."""
        audiences = (
            push.audience
            for service, pushes in self._ready.items()
            if self._in_flight[service] < IN_FLIGHT_PER_SERVICE_MAX
            for push in pushes.values()
        )
        return [each for each in dict.fromkeys(audiences) if each is not None and each.is_stale(now)]

    def take(self, now: float, is_wanted: Callable[[Push], bool]) -> Iterator[Push]:
        """Yield the pushes to send now, and drop those that are no longer wanted. Call :meth:`finish` for each."""
        for service, pushes in list(self._ready.items()):
            while pushes and self._in_flight[service] < IN_FLIGHT_PER_SERVICE_MAX:
                key, push = next(iter(pushes.items()))
                if push.audience is not None and push.audience.is_stale(now):
                    break
                del pushes[key]
                if is_wanted(push):
                    self._in_flight[service] += 1
                    yield push
            if not pushes:
                del self._ready[service]

    def finish(self, push: Push, response: PushResponse, now: float) -> bool:
        """Record the end of an attempt. Return whether the push, or one that has replaced it, will be sent again."""
        service = push.endpoint.service
        self._in_flight[service] -= 1
        if (
            not response.is_temporary
            or push.audience is None
            or push.retries == len(RETRY_DELAYS_SECONDS)
            or response.retry_after > RETRY_AFTER_SECONDS_MAX
        ):
            return False
        push.retry_at = now + max(RETRY_DELAYS_SECONDS[push.retries], response.retry_after)
        push.retries += 1
        if push.key not in self._ready.get(service, ()):
            self._retries.setdefault(push.key, push)
        return True
