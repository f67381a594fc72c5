"""Tests for systemd notifications, received on a real socket."""

import os
import socket
import tempfile
from pathlib import Path
from unittest import mock

from twisted.internet.testing import MemoryReactorClock
from twisted.trial.unittest import SynchronousTestCase

from bulletin.monitoring.health import Health
from bulletin.runtime.process import Process
from bulletin.runtime.service import Role
from bulletin.runtime.systemd import SystemdNotifier
from tests.support.memory_transport import MemoryNetwork


class UnreadyRole(Role):
    label = "waiting"
    reason = "It waits."

    def health(self):
        return Health(ready=False, reason=self.reason)


class NotifyTests(SynchronousTestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory()  # short: a socket's path has 107 bytes at most
        self.addCleanup(folder.cleanup)
        self.reactor = MemoryReactorClock()
        self.listen(str(Path(folder.name) / "notify"))

    def listen(self, address):
        self.socket = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM | socket.SOCK_NONBLOCK)
        self.addCleanup(self.socket.close)
        self.socket.bind(address.replace("@", "\0"))
        self.environment = {"NOTIFY_SOCKET": address, "WATCHDOG_USEC": "1000000", "WATCHDOG_PID": "1"}

    def received_lines(self):
        """Return the lines received since the last call."""
        lines = []
        while True:
            try:
                lines += self.socket.recv(4096).decode().split("\n")
            except BlockingIOError:
                return lines

    def test_systemd_is_notified_of_startup_status_and_shutdown(self):
        role = UnreadyRole(sockets=MemoryNetwork(self.reactor).sockets, reactor=self.reactor)
        process = Process(role, reactor=self.reactor)
        with mock.patch.dict(os.environ, self.environment):
            process.startService()
        self.assertEqual(self.received_lines(), ["EXTEND_TIMEOUT_USEC=3600000000"])
        self.reactor.run()
        self.assertEqual(self.received_lines(), ["READY=1", "WATCHDOG=1", "STATUS=It waits."])
        role.reason = "Two\nlines."
        self.reactor.advance(0.5)
        self.assertEqual(self.received_lines(), ["WATCHDOG=1", "STATUS=Two lines."])
        self.successResultOf(process.stopService())
        self.assertEqual(self.received_lines(), ["STOPPING=1", "WATCHDOG_USEC=0"])

    def test_abstract_notify_socket_is_supported(self):
        self.listen(f"@bulletin-{os.getpid()}-{id(self)}")
        SystemdNotifier(self.environment).send(STOPPING=1)
        self.assertEqual(self.received_lines(), ["STOPPING=1"])

    def test_child_processes_do_not_inherit_the_systemd_variables(self):
        SystemdNotifier(self.environment)
        self.assertEqual(self.environment, {"WATCHDOG_PID": "1"})

    def test_notifications_are_skipped_without_systemd(self):
        for environment in ({}, {"NOTIFY_SOCKET": "/no/such/socket"}):
            SystemdNotifier(environment).send(READY=1)
        role = UnreadyRole(sockets=MemoryNetwork(self.reactor).sockets, reactor=self.reactor)
        process = Process(role, reactor=self.reactor)
        process.startService()
        self.reactor.run()
        self.successResultOf(process.stopService())  # stops the role's timers, but not a watchdog's
        self.assertEqual(self.reactor.getDelayedCalls(), [])
