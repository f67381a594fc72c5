"""Tests for the base class of roles: startup, timers, metrics and graceful shutdown."""

import io
import socket
import subprocess
import sys
from unittest import mock

from twisted.internet.defer import Deferred
from twisted.internet.testing import MemoryReactorClock
from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.clocks import Instant
from bulletin.monitoring.metrics import gauge, render_metrics
from bulletin.runtime.option_types import HostPort
from bulletin.runtime.service import CLOSE_TIMEOUT_SECONDS, DRAIN_TIMEOUT_SECONDS, Role, StartError
from tests.support.memory_transport import MemoryNetwork

ANY_PORT = "tcp://127.0.0.1:0"


class Example(Role):
    """A role with one socket and one timer."""

    label = "example"

    def __init__(self, **arguments):
        super().__init__(**arguments)
        self.events = []
        self.drained = self.closed = None

    def open(self):
        self.router = self.watch(
            "clients",
            self.sockets.Router(
                self.transport, listen=[ANY_PORT], received=lambda *_: self.events.append("heard")
            ),
        )
        self.every(1, lambda: self.events.append("tick"))

    def drain(self):
        self.events.append("drain")
        return self.drained

    def close(self):
        self.events.append("close")
        return self.closed

    def samples(self):
        yield gauge("example", "An example.", 1)


class RoleTests(SynchronousTestCase):
    def setUp(self):
        self.reactor = MemoryReactorClock()
        self.network = MemoryNetwork(self.reactor)

    def make_role(self, cls=Example, **arguments):
        clock = self.reactor
        return cls(
            sockets=self.network.sockets,
            reactor=clock,
            instant=lambda: Instant(clock.seconds(), clock.seconds()),
            **arguments,
        )

    def start_role(self, cls=Example, **arguments):
        role = self.make_role(cls, **arguments)
        role.startService()
        return role

    def test_nothing_is_opened_before_startup(self):
        """ZeroMQ sockets created before twistd forks would not work afterwards."""
        role = self.make_role(http=HostPort("127.0.0.1", 8080))
        self.assertEqual((self.network.listening, self.reactor.tcpServers), ({}, []))
        self.assertFalse(hasattr(role, "transport"))

    def test_timers_run_until_shutdown(self):
        role = self.start_role()
        self.reactor.pump([0.5] * 4)
        self.assertEqual(role.events, ["tick"] * 3)
        self.successResultOf(role.stopService())
        self.reactor.advance(10)
        self.assertEqual(role.events, ["tick"] * 3 + ["drain", "close"])
        self.assertEqual(self.reactor.getDelayedCalls(), [])
        self.assertEqual(self.network.listening, {})

    def test_timer_that_starts_later_shares_the_wake_ups_of_the_first(self):
        role, times = self.start_role(), []
        self.reactor.advance(0.25)
        role.every(2, lambda: times.append(self.reactor.seconds()))
        self.reactor.pump([0.25] * 24)
        self.assertEqual(times, [0.25, 2.25, 4, 6])

    def test_failing_timer_keeps_running_without_flooding_the_log(self):
        role = self.start_role()
        failures = []

        def fail():
            failures.append(1)
            raise ValueError

        role.every(0.001, fail)
        self.reactor.pump([0.001] * 100)
        self.assertGreater(len(failures), 90)
        self.assertEqual(len(self.flushLoggedErrors(ValueError)), role.rate_limited_log.burst)

    def test_shutdown_waits_for_open_requests_up_to_a_timeout(self):
        role = self.start_role()
        role.drained = Deferred()
        stopped = role.stopService()
        self.reactor.advance(1)
        self.assertNoResult(stopped)
        self.assertIn(role.router.endpoint, self.network.listening)
        self.assertIn("tick", role.events[role.events.index("drain") :])
        role.drained.callback(None)
        self.successResultOf(stopped)
        role = self.start_role()
        role.drained, role.closed = Deferred(), Deferred()
        stopped = role.stopService()
        self.reactor.pump([DRAIN_TIMEOUT_SECONDS, CLOSE_TIMEOUT_SECONDS])
        self.successResultOf(stopped)
        self.assertEqual(self.network.listening, {})
        self.assertLess(DRAIN_TIMEOUT_SECONDS + CLOSE_TIMEOUT_SECONDS, 5)

    def test_sockets_are_closed_despite_errors_during_shutdown(self):
        role = self.start_role()
        role.drain = role.close = lambda: 1 / 0
        self.successResultOf(role.stopService())
        self.assertEqual(len(self.flushLoggedErrors(ZeroDivisionError)), 2)
        self.assertEqual(self.network.listening, {})

    def test_stopping_twice_or_before_startup_does_nothing(self):
        role = self.make_role()
        self.successResultOf(role.stopService())
        role.startService()
        self.successResultOf(role.stopService())
        self.successResultOf(role.stopService())
        self.assertEqual(role.events.count("drain"), 1)

    def test_role_can_be_restarted(self):
        role = self.start_role()
        self.successResultOf(role.stopService())
        role.startService()
        self.assertEqual(len(self.network.listening), 1)
        self.assertEqual(len(list(role.endpoints())), 1)

    def test_endpoint_in_use_prints_one_error_and_leaves_nothing_open(self):
        class Greedy(Example):
            def open(self):
                super().open()
                self.sockets.Router(self.transport, listen=[self.router.endpoint], received=None)

        with mock.patch.object(sys, "__stderr__", io.StringIO()) as errors:
            error = self.assertRaises(StartError, self.start_role, Greedy)
        self.assertEqual(errors.getvalue(), f"{error}\n")
        self.assertIn("example: cannot listen on tcp://127.0.0.1:", str(error))
        self.assertEqual((self.network.listening, self.reactor.getDelayedCalls()), ({}, []))

    def test_unexpected_startup_error_leaves_nothing_open(self):
        class Broken(Example):
            def open(self):
                super().open()
                raise LookupError

        self.assertRaises(LookupError, self.start_role, Broken)
        self.assertEqual((self.network.listening, self.reactor.getDelayedCalls()), ({}, []))

    def test_http_option_opens_the_health_endpoint(self):
        role = self.start_role(http=HostPort("*", 8080))
        ((port, _factory, _backlog, interface),) = self.reactor.tcpServers
        self.assertEqual((port, interface), (8080, HostPort("*", 8080).interface))
        self.assertEqual([name for name, _ in role.endpoints()], ["clients", "http"])
        self.assertTrue(role.health().ready)
        role.stopService()
        self.assertFalse(role.health().ready)

    def test_metrics_include_the_socket_counters(self):
        role = self.start_role()
        role.router.counters.malformed = 3
        text = render_metrics(role._samples()).decode()
        self.assertIn('bulletin_socket_malformed_total{socket="clients"} 3.0', text)
        self.assertIn('bulletin_socket_backlog{socket="clients"} 0.0', text)
        self.assertIn("bulletin_ready 1.0", text)
        self.assertIn("bulletin_example 1.0", text)


class RealSocketTests(SynchronousTestCase):
    def test_http_port_in_use_prints_one_error_line(self):
        with socket.create_server(("127.0.0.1", 0)) as holder:
            address = HostPort("127.0.0.1", holder.getsockname()[1])
            network = MemoryNetwork()
            role = Example(http=address, sockets=network.sockets)
            with mock.patch.object(sys, "__stderr__", io.StringIO()) as errors:
                self.assertRaises(StartError, role.startService)
        self.assertEqual(errors.getvalue().count("\n"), 1)
        self.assertEqual(network.listening, {})

    def test_role_uses_real_zeromq_sockets_by_default(self):
        role = Example(reactor=None, sockets=None)
        role.startService()
        self.assertTrue(role.router.endpoint.startswith("tcp://127.0.0.1:"))
        stopped = role.stopService()
        self.successResultOf(stopped)
        self.assertIsNone(role.router.socket)


SET_BACK = """
import time
from twisted.internet.base import ReactorBase
ReactorBase.seconds = staticmethod(lambda: -time.monotonic())  # a wall clock that keeps going backwards
from bulletin.runtime.clock import monotonic_reactor
reactor = monotonic_reactor()
reactor.callLater(0.01, reactor.stop)
reactor.run()
"""


class ReactorTests(SynchronousTestCase):
    def test_timers_fire_while_the_wall_clock_is_set_back(self):
        subprocess.run([sys.executable, "-c", SET_BACK], check=True, timeout=60)
