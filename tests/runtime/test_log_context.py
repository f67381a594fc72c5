"""Tests that the patch of Twisted's dispatching takes effect in the real reactor."""

import socket
from unittest import mock

from twisted.internet import reactor
from twisted.internet.defer import Deferred
from twisted.internet.error import ConnectionDone
from twisted.python import log as legacy_log
from twisted.trial.unittest import TestCase

from bulletin.runtime.log_context import disable_log_context


class DispatchTests(TestCase):
    async def test_socket_event_needs_no_log_prefix_and_its_failure_is_logged(self):
        self.addCleanup(setattr, legacy_log, "callWithLogger", legacy_log.callWithLogger)
        disable_log_context()
        ours, theirs = map(self.enterContext, socket.socketpair())
        handled = Deferred()

        def fail(_reason):
            reactor.callLater(0, handled.callback, None)
            raise KeyError

        reader = mock.Mock(fileno=ours.fileno, doRead=ConnectionDone, connectionLost=fail)
        reactor.addReader(reader)
        theirs.send(b"x")
        await handled
        reader.logPrefix.assert_not_called()
        self.assertEqual(len(self.flushLoggedErrors(KeyError)), 1)
