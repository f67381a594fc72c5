"""Logging to the systemd journal with priorities: ``twistd --logger=bulletin.roles.journald.observer``."""

import os
import socket
import sys
from contextlib import suppress
from typing import Any, Final

from twisted.logger import FileLogObserver, ILogObserver, LogEvent, LogLevel, eventAsText

PRIORITIES: Final = {LogLevel.debug: 7, LogLevel.warn: 4, LogLevel.error: 3, LogLevel.critical: 2}
"""Syslog priorities by log level, as in sd-daemon(3). Other levels have priority 6 (info)."""


def observer() -> ILogObserver:
    """Return the log observer for twistd's ``--logger``."""
    return FileLogObserver(sys.stdout, _format_event)


def is_stdout() -> bool:
    """Return whether standard output is the journal. The variable alone may be inherited; see systemd.exec(5)."""
    try:
        status = os.fstat(1)
    except OSError:  # it is closed
        return False
    return os.environ.get("JOURNAL_STREAM") == f"{status.st_dev}:{status.st_ino}"


def with_priority(text: str, level: Any, prefix: str = "") -> str:
    """Begin each line with the priority of a log level, and with ``prefix``. Blank lines are dropped."""
    priority = PRIORITIES.get(level, 6)
    return "".join(f"<{priority}>{prefix}{line}\n" for line in text.splitlines() if line.strip())


def _format_event(event: LogEvent, prefix: str = "") -> str:
    text = eventAsText(event, includeTimestamp=False, includeSystem=False)
    return with_priority(text, event.get("log_level"), prefix)


class WarningForwarder:
    """Copies warnings and errors to the journal, for a process that logs to a file.

    Create it while standard output is the journal. It skips events that have the field ``is_printed``.
    """

    def __init__(self, name: str) -> None:
        self._prefix = f"{name}: "
        self._stream = socket.socket(fileno=os.dup(1))

    def __call__(self, event: LogEvent) -> None:
        if event.get("log_level", LogLevel.info) >= LogLevel.warn and not event.get("is_printed"):
            lines = _format_event(event, self._prefix).encode(errors="backslashreplace")
            with suppress(OSError):  # a stalled journal must not block the role, and the file has the event
                self._stream.send(lines, socket.MSG_DONTWAIT)
