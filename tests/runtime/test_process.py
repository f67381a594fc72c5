"""Tests for starting and stopping a role's process, and for its exit status."""

import io
import sys
from types import SimpleNamespace
from unittest import mock

from twisted.internet.testing import MemoryReactorClock
from twisted.trial.unittest import SynchronousTestCase

from bulletin.runtime.daemon import Daemon
from bulletin.runtime.process import Process
from bulletin.runtime.service import Role, StartError
from bulletin.transport.endpoints import EndpointError

NO_SOCKETS = SimpleNamespace(
    Transport=lambda _reactor: SimpleNamespace(shutdown=lambda: None, turn=lambda begin: begin())
)


class WorkingRole(Role):
    label = "fine"

    def open(self):
        self.opened = True


class FailingRole(Role):
    label = "refused"

    def open(self):
        raise EndpointError("the port is taken")


class ProcessTests(SynchronousTestCase):
    def process(self, role_class, daemon):
        self.reactor = MemoryReactorClock()
        self.patch(sys, "__stderr__", io.StringIO())
        self.patch(sys, "excepthook", sys.excepthook)
        role = role_class(sockets=NO_SOCKETS, reactor=self.reactor)
        return role, Process(role, daemon=mock.Mock(Daemon) if daemon else None, reactor=self.reactor)

    def test_process_starts_and_stops_its_role(self):
        role, process = self.process(WorkingRole, daemon=False)
        process.startService()
        self.assertTrue(role.opened)
        self.assertTrue(role.running)
        self.successResultOf(process.stopService())
        self.assertFalse(role.running)

    def test_startup_failure_in_the_foreground_prints_the_error_and_exits_with_status_1(self):
        _, process = self.process(FailingRole, daemon=False)
        self.assertEqual(self.assertRaises(SystemExit, process.startService).code, 1)
        self.assertEqual(sys.__stderr__.getvalue(), "refused: the port is taken.\n")

    def test_start_service_raises_start_error_if_the_role_fails_to_start_in_daemon_mode(self):
        _, process = self.process(FailingRole, daemon=True)
        self.assertRaises(StartError, process.startService)
