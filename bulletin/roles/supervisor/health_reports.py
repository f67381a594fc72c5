"""Roles report their health to the supervisor, which costs far less than being asked over HTTP."""

import json
import os
import socket
from collections.abc import Callable
from contextlib import suppress
from typing import Final

from bulletin.monitoring.health import Health
from bulletin.runtime.escape import escape_controls

REPORT_VALID_SECONDS: Final = 2.5
"""A role repeats its report every two seconds. One that is silent for this long is asked."""

REASON_LENGTH_MAX: Final = 2000
DATAGRAM_BYTES_MAX: Final = 32_768


class HealthReports:
    """A pair of datagram sockets that all roles inherit. The supervisor registers it with its reactor."""

    received: Callable[[int, Health], object]
    """Called in the supervisor with a role's pid and health."""

    def __init__(self) -> None:
        self._reader, self._writer = socket.socketpair(type=socket.SOCK_DGRAM | socket.SOCK_NONBLOCK)
        self._just_sent: Health | None = None

    def send(self, health: Health) -> None:
        """Report a role's health: a change at once, and otherwise at every second call."""
        if health == self._just_sent:
            self._just_sent = None
            return
        self._just_sent = health
        report = os.getpid(), health.ready, health.reason[:REASON_LENGTH_MAX], health.is_leader
        with suppress(OSError):  # the supervisor is gone or behind; it asks a role whose reports are missing
            self._writer.send(json.dumps(report).encode())

    def fileno(self) -> int:
        return self._reader.fileno()

    def logPrefix(self) -> str:
        return "health reports"

    def doRead(self) -> None:
        pid, ready, reason, is_leader = json.loads(self._reader.recv(DATAGRAM_BYTES_MAX))
        self.received(pid, Health(ready, escape_controls(reason), is_leader))

    def connectionLost(self, _reason: object) -> None:
        self._reader.close()
        self._writer.close()
