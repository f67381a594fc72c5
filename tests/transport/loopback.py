"""Provides the base class and helpers for tests that use real ZeroMQ sockets."""

import zmq
from twisted.internet import reactor
from twisted.internet.defer import Deferred
from twisted.internet.task import Clock
from twisted.trial.unittest import TestCase

from bulletin.transport.connection import Transport

WAIT_TIMEOUT_SECONDS = 60
"""A test fails if a condition does not become true within this time."""


class ManualReactor(Clock):
    """Fakes a reactor that watches no descriptors, so that sockets are read only if the transport schedules it."""

    def addReader(self, reader):
        pass

    def removeReader(self, reader):
        pass

    def turn(self):
        """Run the calls that are due now, but not those that they schedule. Return whether there were any."""
        due = [call for call in self.calls if call.getTime() <= self.seconds()]
        for call in due:
            if call.active():
                self.calls.remove(call)
                call.called = 1
                call.func(*call.args, **call.kw)
        return bool(due)

    def settle(self, turns=1000):
        """Run turns until none is due."""
        for _ in range(turns):
            if not self.turn():
                return
        raise AssertionError("the reactor never became idle")


class LoopbackTestCase(TestCase):
    """Sets up real sockets on the loopback interface. Tests wait for conditions, never for a fixed time."""

    timeout = 2 * WAIT_TIMEOUT_SECONDS

    def setUp(self):
        self.transport = Transport()
        self.transport.lingerPeriod = 0
        self.addCleanup(self.transport.shutdown)
        self.context = zmq.Context()
        self.peers = []
        self.addCleanup(self.context.destroy, 0)

    def peer(self, kind, endpoint, **options):
        """Return a connected plain pyzmq socket in another context. Read it with `heard`, which does not block."""
        peer = self.context.socket(kind)
        peer.linger = 0
        for name, value in options.items():
            peer.set(getattr(zmq, name), value)
        peer.connect(endpoint)
        self.peers.append(peer)  # an unreferenced socket would be closed, and lose its unsent messages
        return peer

    def until(self, condition):
        """Poll a condition, and return a Deferred that fires with its first true value."""
        done = Deferred()
        timeout = reactor.callLater(
            WAIT_TIMEOUT_SECONDS, done.errback, AssertionError("the condition never came true")
        )

        def poll():
            if done.called:
                return
            value = condition()
            if value:
                timeout.cancel()
                done.callback(value)
            else:
                reactor.callLater(0.001, poll)

        poll()
        return done

    def heard(self, peer, count=1):
        """Return a Deferred that fires with the next messages that a plain socket receives."""
        messages = []

        def poll():
            try:
                while len(messages) < count:
                    messages.append(peer.recv_multipart(zmq.NOBLOCK))
            except zmq.Again:
                return None
            return messages

        return self.until(poll)
