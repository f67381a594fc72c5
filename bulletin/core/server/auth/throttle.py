"""Limits how fast the secrets that people choose can be guessed."""

from collections.abc import Hashable
from typing import Final

from bulletin.core.clocks import Instant

FAILED_GUESSES_MAX: Final = 5
"""A password or a post's secret is locked after this many wrong guesses."""

LOCKOUT_SECONDS: Final = 60.0
"""How long a lockout lasts, counted from the last wrong guess."""

TRACKED_SECRETS_MAX: Final = 100_000

UNGUESSABLE_LENGTH: Final = 22
"""A program's key of this length needs no throttle, which would only let strangers lock it."""


class Throttle:
    """Counts the recent wrong guesses of each secret. Each server counts only those that it has checked.

    :param failures_max: the number of wrong guesses that lock a secret.
    """

    def __init__(self, failures_max: int) -> None:
        self._failures_max: Final = failures_max
        self._failures: Final[dict[Hashable, tuple[set[int], float]]] = {}
        """For each secret: the hashes of the wrong guesses, and the time of the latest."""

    def is_locked(self, secret: Hashable, now: Instant) -> bool:
        guesses, last = self._failures.get(secret, ((), 0.0))
        if guesses and now.monotonic - last >= LOCKOUT_SECONDS:
            del self._failures[secret]
            return False
        return len(guesses) >= self._failures_max

    def record_failure(self, secret: Hashable, guess: tuple[str, str], now: Instant) -> None:
        """Count a wrong guess.

        :param guess: the request's id, and the guessed text. Retries count once.
        """
        guesses, _ = self._failures.pop(secret, (set(), 0.0))
        self._failures[secret] = guesses | {hash(guess)}, now.monotonic
        if len(self._failures) > TRACKED_SECRETS_MAX:
            del self._failures[next(iter(self._failures))]

    def reset(self, secret: Hashable) -> None:
        self._failures.pop(secret, None)
