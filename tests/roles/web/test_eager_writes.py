"""Tests that a connection writes without the reactor, unless its socket is full, broken or closing."""

import socket
from types import SimpleNamespace

from twisted.internet.protocol import Protocol
from twisted.internet.testing import MemoryReactorClock
from twisted.trial.unittest import SynchronousTestCase

from bulletin.roles.web.eager_writes import EagerConnection


class EagerConnectionTests(SynchronousTestCase):
    def setUp(self):
        own, self.peer = socket.socketpair()
        self.addCleanup(own.close)
        self.addCleanup(self.peer.close)
        self.peer.setblocking(False)
        self.reactor = reactor = MemoryReactorClock()
        turns = SimpleNamespace(closed=False, soon=lambda function: reactor.callLater(0, function))
        self.connection = EagerConnection(turns, own, Protocol(), ("127.0.0.1", 1), None, 1, reactor)

    def write(self, data):
        self.connection.write(data)
        self.reactor.advance(0)

    def test_short_write_needs_no_poll(self):
        self.write(b"event")
        self.assertEqual((self.peer.recv(9), self.reactor.getWriters()), (b"event", []))

    def test_reactor_sends_what_does_not_fit_in_order(self):
        data, received = bytes(range(251)) * 10_000, b""
        self.write(data)
        self.write(b"end")
        while self.reactor.getWriters():
            self.connection.doWrite()
            received += self.peer.recv(len(data))
        self.assertEqual(received, data + b"end")
        self.test_short_write_needs_no_poll()

    def test_reactor_learns_of_a_broken_connection(self):
        self.peer.close()
        self.write(b"event")
        self.assertTrue(self.reactor.getWriters()[0].doWrite())

    def test_reactor_closes_after_the_last_write(self):
        self.connection.write(b"bye")
        self.connection.loseConnection()
        self.reactor.advance(0)
        self.assertTrue(self.reactor.getWriters()[0].doWrite())
        self.assertEqual(self.peer.recv(9), b"bye")
