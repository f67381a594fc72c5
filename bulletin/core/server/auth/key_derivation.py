"""Queues key derivations for logins, so that each key is derived once however often its login is retried.

A derivation takes about 0.1 s, so simultaneous logins have to wait. A login that waits too long is refused,
and its client retries. The derivation keeps its place in the queue in the meantime.

Each :class:`~bulletin.core.server.request_steps.LoginLane` has a queue of its own, and they take turns.
"""

from collections.abc import Callable
from math import inf
from typing import Any, Final

import attrs

from bulletin.core.clocks import Instant
from bulletin.core.errors import Code
from bulletin.core.fair_queue import FairQueue
from bulletin.core.server.auth.throttle import FAILED_GUESSES_MAX
from bulletin.core.server.request_steps import Derive, Request

PENDING_DERIVATIONS_MAX: Final = 100
"""The maximum number of password hashes that wait in one lane. Further logins of that kind are refused."""

DERIVATION_THREADS: Final = 2

KEY_CACHE_SECONDS: Final = 30.0
"""How long a derived key is cached for a retry of its login."""

COMMIT_RESERVE_SECONDS: Final = 0.5
"""A login stops waiting for its password hash this long before its deadline, leaving time to commit it."""


@attrs.define(eq=False)
class _Derivation:
    """A pending or finished derivation.

    :param key: the derived key, or empty while the derivation is pending.
    :param expires_at: when the key leaves the cache, in monotonic seconds.
    :param waiting: the requests that wait for the key.
    """

    key: bytes = b""
    expires_at: float = inf
    waiting: list[Request] = attrs.Factory(list)


class DerivationQueue:
    """Tracks the keys being derived from login passwords, and briefly caches the finished ones.

    :param finished: a list to which ``(request, key)`` or ``(request, refusal)`` is appended when a request
        stops waiting.
    :param start: starts a derivation, whose result is to be passed to :meth:`complete`.
    """

    def __init__(self, finished: list[tuple[Request, Any]], start: Callable[[Derive], object]) -> None:
        self._finished = finished
        self._start = start
        self._derivations: dict[Derive, _Derivation] = {}
        self._queue = FairQueue[Derive]()
        """The derivations that have not started, by `LoginLane`."""
        self._running = 0

    def enqueue(self, request: Request, step: Derive) -> None:
        """Queue a login request until the key has been derived from its password, or refuse it if the queue is full."""
        derivation = self._derivations.get(step)
        if derivation is None:
            lane = self._queue.lane(step.lane)
            # Limit derivations per user, so that guessing one password can't delay everybody else.
            is_guessed = sum(each.salt == step.salt for each in lane) >= FAILED_GUESSES_MAX
            if is_guessed or len(lane) >= PENDING_DERIVATIONS_MAX:
                code = Code.TOO_MANY_TRIES if is_guessed else Code.OVERLOADED
                self._finished.append((request, request.refusal(code)))
                return
            derivation = self._derivations[step] = _Derivation()
            self._queue.append(step, step.lane)
        if derivation.key:
            self._finished.append((request, derivation.key))
        else:
            derivation.waiting.append(request)
        self._start_next()

    def _start_next(self) -> None:
        while self._running < DERIVATION_THREADS and self._queue:
            self._running += 1
            self._start(self._queue.popleft())

    def complete(self, step: Derive, key: bytes | None, now: Instant) -> None:
        """Pass a derived key to the waiting requests. If the derivation failed, the key is None and a retry starts a new one."""
        derivation = self._derivations[step]
        self._finished += [
            (request, key or request.refusal(Code.HASHING_FAILED)) for request in derivation.waiting
        ]
        derivation.waiting.clear()
        if key is None:
            del self._derivations[step]
        else:
            derivation.key, derivation.expires_at = key, now.monotonic + KEY_CACHE_SECONDS
        self._running -= 1
        self._start_next()

    def tick(self, now: Instant) -> None:
        """Refuse requests that have waited too long, and evict expired keys."""
        for step, derivation in list(self._derivations.items()):
            if derivation.expires_at <= now.monotonic:
                del self._derivations[step]
            late = [
                request
                for request in derivation.waiting
                if request.deadline - COMMIT_RESERVE_SECONDS <= now.monotonic
            ]
            for request in late:
                derivation.waiting.remove(request)
                self._finished.append((request, request.refusal(Code.OVERLOADED)))
