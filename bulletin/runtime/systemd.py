"""Readiness, status and watchdog notifications for systemd."""

import socket
from collections.abc import MutableMapping

from twisted.logger import Logger

_log = Logger()


class SystemdNotifier:
    """Sends notifications to systemd, for units with ``Type=notify`` or ``WatchdogSec=``; see sd_notify(3).

    :param environment: systemd's variables are removed from it, so that child processes do not notify too.
    """

    def __init__(self, environment: MutableMapping[str, str]) -> None:
        # An abstract socket's name starts with a NUL byte, which the variable spells as @.
        self._address = environment.pop("NOTIFY_SOCKET", "").replace("@", "\0", 1)
        watchdog = int(environment.pop("WATCHDOG_USEC", 0)) / 1e6
        self.interval_seconds = min(1.0, watchdog / 2 or 1.0)

    def __bool__(self) -> bool:
        return bool(self._address)

    def send(self, **variables: object) -> None:
        """Send a notification, or do nothing if the process is not run by systemd."""
        if not self._address:
            return
        lines = (f"{name}={' '.join(str(value).split())}" for name, value in variables.items())
        try:
            with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM | socket.SOCK_NONBLOCK) as sender:
                sender.sendto("\n".join(lines).encode(), self._address)
        except OSError as error:
            _log.debug("systemd was not notified: {why}", why=error.strerror)
