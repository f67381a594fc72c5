"""Rate-limits log lines that untrusted peers can trigger, and reports how many were suppressed."""

from collections.abc import Callable
from typing import Any

import attrs
from twisted.logger import Logger


@attrs.define
class _Window:
    """Counts the log lines of one kind since ``started_at``, which is in seconds."""

    started_at: float
    written: int = 0
    withheld: int = 0


@attrs.define
class RateLimitedLog:
    """Wraps a logger so that hostile input cannot flood the log.

    ``kind`` must be one of a few constants, never text from a peer. Each method returns whether the line was
    written.

    :param seconds: the clock, in seconds. It may jump in either direction.
    :param burst: the maximum number of lines of one kind per period.
    """

    log: Logger
    seconds: Callable[[], float]
    burst: int = 3
    period: float = 30.0
    _windows: dict[str, _Window] = attrs.field(factory=dict, init=False)

    def info(self, kind: str, message: str, **values: Any) -> bool:
        """Log a message at the info level. The message is a Twisted format string."""
        return self._write(self.log.info, kind, message, values)

    def warn(self, kind: str, message: str, **values: Any) -> bool:
        """Log a warning. Use ``{name!r}`` in the message for any value that came from a peer."""
        return self._write(self.log.warn, kind, message, values)

    def failure(self, kind: str, message: str, **values: Any) -> bool:
        """Log the exception that is being handled, with its traceback."""
        return self._write(self.log.failure, kind, message, values)

    def _write(self, write: Callable[..., object], kind: str, message: str, values: dict[str, Any]) -> bool:
        now = self.seconds()
        window = self._windows.get(kind)
        withheld = 0
        if window is None or not 0 <= now - window.started_at < self.period:
            withheld = window.withheld if window else 0
            window = self._windows[kind] = _Window(now)
        if window.written >= self.burst:
            window.withheld += 1
            return False
        window.written += 1
        suffix = " ({withheld} similar messages were not logged)" if withheld else ""
        write(message + suffix, withheld=withheld, **values)
        return True
