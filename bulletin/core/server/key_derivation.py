"""The queue of the keys to derive from passwords.  Each key is derived once, however often its login is sent.

A key takes a tenth of a second, so people who log in at the same moment have to wait.  A login that has waited for too long is refused,
and its client sends it again.  The password keeps its place in the queue meanwhile.
"""

from math import inf
from typing import Any, Final

import attrs

from bulletin.core.clocks import Instant
from bulletin.core.errors import Code
from bulletin.core.server.passwords import TRIES
from bulletin.core.server.steps import Derive, Request

WAITING_MAX: Final = 100
"""Passwords in the queue at most."""

KEPT_SECONDS: Final = 30.0
"""How long a key is kept for the next sending of its login."""

LOG_SECONDS: Final = 0.5
"""The part of a request's time that is left for the log."""


@attrs.define(eq=False)
class _Key:
    """A key that is being derived, or was.

    :param made: the key; empty until it is derived.
    :param forgotten_at: when it is to be forgotten, in monotonic seconds.
    :param waiting: the requests that need it.
    """

    made: bytes = b""
    forgotten_at: float = inf
    waiting: list[Request] = attrs.Factory(list)


class Keys:
    """The keys that logins wait for.

    :param finished: gets each request with its key, or with a refusal.
    """

    def __init__(self, finished: list[tuple[Request, Any]]) -> None:
        self._finished = finished
        self._keys: dict[Derive, _Key] = {}

    def need(self, request: Request, step: Derive) -> bool:
        """A request needs a key.  Returns whether to derive it now."""
        key = self._keys.get(step)
        is_new = key is None
        if key is None:
            waiting = [each.salt for each, key in self._keys.items() if not key.made]
            # Somebody who guesses one name's password must not keep the others waiting.
            if len(waiting) >= WAITING_MAX or waiting.count(step.salt) >= TRIES:
                self._finished.append((request, request.refusal(Code.OVERLOADED)))
                return False
            key = self._keys[step] = _Key()
        if key.made:
            self._finished.append((request, key.made))
        else:
            key.waiting.append(request)
        return is_new

    def derived(self, step: Derive, made: bytes | None, now: Instant) -> None:
        """A key was derived; None: that failed, and the next sending of the login tries it anew."""
        key = self._keys[step]
        self._finished += [(request, made or request.refusal(Code.OVERLOADED)) for request in key.waiting]
        key.waiting.clear()
        if made is None:
            del self._keys[step]
        else:
            key.made, key.forgotten_at = made, now.monotonic + KEPT_SECONDS

    def tick(self, now: Instant) -> None:
        """Refuse the requests that have waited for too long, and forget old keys."""
        for step, key in list(self._keys.items()):
            if key.forgotten_at <= now.monotonic:
                del self._keys[step]
            late = [request for request in key.waiting if request.deadline - LOG_SECONDS <= now.monotonic]
            for request in late:
                key.waiting.remove(request)
                self._finished.append((request, request.refusal(Code.OVERLOADED)))
