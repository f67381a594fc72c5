"""Tests the client for health endpoints against peers that are slow, wordy, or no HTTP servers."""

from twisted.internet import defer, error
from twisted.internet.testing import MemoryReactorClock, StringTransport
from twisted.python.failure import Failure
from twisted.trial.unittest import SynchronousTestCase

from bulletin.monitoring.http_client import Response, send_request

ANSWER = b"HTTP/1.0 503 Unavailable\r\nX-Leader: Yes\r\nA: b\r\n\r\nn\xc3\xa3o\r\n\r\n\xff"


class RequestTests(SynchronousTestCase):
    def send(self, **options):
        self.reactor = MemoryReactorClock()
        response = send_request(self.reactor, ("[::1]", 80), "POST /probe", 2, **options)
        ((host, port, self.factory, *_),) = self.reactor.tcpClients
        self.assertEqual((host, port), ("::1", 80))
        return response

    def answer(self, *parts):
        self.protocol, self.transport = self.factory.buildProtocol(None), StringTransport()
        self.protocol.makeConnection(self.transport)
        self.reactor.advance(0)
        for part in parts:
            self.protocol.dataReceived(part)

    def close(self, reason=error.ConnectionDone):
        self.protocol.connectionLost(Failure(reason()))

    def test_response_may_arrive_in_parts_and_fill_the_limit(self):
        response = self.send(body=b"{}", bytes_max=len(ANSWER))
        self.answer(ANSWER[:10], ANSWER[10:])
        self.assertFalse(self.transport.disconnecting)
        self.close()
        request = b"POST /probe HTTP/1.0\r\nHost: [::1]\r\nContent-Length: 2\r\n\r\n{}"
        self.assertEqual(self.transport.value(), request)
        expected = Response(503, ("x-leader: yes", "a: b"), "não\r\n\r\n\ufffd")
        self.assertEqual(self.successResultOf(response), expected)

    def test_response_beyond_the_limit_is_aborted(self):
        response = self.send(bytes_max=len(ANSWER) - 1)
        self.answer(ANSWER[:10], ANSWER[10:])
        self.assertTrue(self.transport.disconnecting)
        self.close(error.ConnectionAborted)
        self.failureResultOf(response, error.ConnectionClosed)

    def test_anything_but_a_complete_http_head_is_a_closed_connection(self):
        for answer in b"", b"HTTP/1.0 200 OK\r\n", b"RTSP/1.0 200 OK\r\n\r\n", b"HTTP/1.0 20x OK\r\n\r\n":
            response = self.send()
            self.answer(answer)
            self.close()
            self.failureResultOf(response, error.ConnectionClosed)

    def test_timeout_closes_the_connection(self):
        response = self.send()
        self.answer(ANSWER)
        self.reactor.advance(1.9)
        self.assertNoResult(response)
        self.reactor.advance(0.1)
        self.assertTrue(self.transport.disconnecting)
        self.close()
        self.failureResultOf(response, defer.TimeoutError)

    def test_unknown_host_is_a_connect_error(self):
        response = self.send()
        self.factory.clientConnectionFailed(None, Failure(error.DNSLookupError()))
        self.reactor.advance(0)
        self.assertIn("[::1]", self.failureResultOf(response, error.ConnectError).getErrorMessage())
