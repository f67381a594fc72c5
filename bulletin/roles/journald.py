"""Logging to the systemd journal with priorities: ``twistd --logger=bulletin.roles.journald.observer``."""

import sys
from typing import Final

from twisted.logger import FileLogObserver, ILogObserver, LogEvent, LogLevel, eventAsText

PRIORITIES: Final = {LogLevel.debug: 7, LogLevel.warn: 4, LogLevel.error: 3, LogLevel.critical: 2}
"""Syslog priorities by log level, as in sd-daemon(3). Other levels have priority 6 (info)."""


def observer() -> ILogObserver:
    """Return the log observer for twistd's ``--logger``."""
    return FileLogObserver(sys.stdout, _format_event)


def _format_event(event: LogEvent) -> str:
    """Format an event and its traceback, prefixing every line with the event's priority."""
    level = PRIORITIES.get(event.get("log_level"), 6)
    text = eventAsText(event, includeTimestamp=False, includeSystem=False)
    return "".join(f"<{level}>{line}\n" for line in text.splitlines() if line.strip())
