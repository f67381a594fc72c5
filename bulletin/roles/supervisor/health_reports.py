"""Roles report their health to the supervisor, which costs far less than being asked over HTTP."""

import json
import os
import socket
import time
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
    """A pair of datagram sockets that all roles inherit. The supervisor registers it with its reactor.

    Only a change wakes the supervisor, through an eventfd. Repetitions wait until it calls `read_all`.
    """

    received: Callable[[int, Health, float], object]
    """Called in the supervisor with a role's pid, its health, and the report's age in seconds."""

    def __init__(self) -> None:
        self._reader, self._writer = socket.socketpair(type=socket.SOCK_DGRAM | socket.SOCK_NONBLOCK)
        self._changes = os.eventfd(0)
        self._health: Health | None = None
        self._repetitions = 0

    def send(self, health: Health) -> None:
        """Report a role's health: a change at once, and otherwise at every second call."""
        self._repetitions = self._repetitions + 1 if health == self._health else 0
        self._health = health
        if self._repetitions % 2:
            return
        reason = health.reason[:REASON_LENGTH_MAX]
        report = os.getpid(), time.monotonic(), health.ready, reason, health.is_leader
        with suppress(OSError):  # the supervisor is gone or behind; it asks a role whose reports are missing
            self._writer.send(json.dumps(report).encode())
        if not self._repetitions:
            os.eventfd_write(self._changes, 1)

    def read_all(self) -> None:
        while True:
            try:
                pid, sent_at, ready, reason, is_leader = json.loads(self._reader.recv(DATAGRAM_BYTES_MAX))
            except BlockingIOError:
                return
            self.received(pid, Health(ready, escape_controls(reason), is_leader), time.monotonic() - sent_at)

    def fileno(self) -> int:
        return self._changes

    def logPrefix(self) -> str:
        return "health reports"

    def doRead(self) -> None:
        os.eventfd_read(self._changes)
        self.read_all()

    def connectionLost(self, _reason: object) -> None:
        self._reader.close()
        self._writer.close()
        os.close(self._changes)
