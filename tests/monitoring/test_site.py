"""Tests for ``/healthz``, ``/readyz`` and ``/metrics``, and for the limits on their clients."""

from twisted.internet.address import IPv4Address
from twisted.internet.task import Clock
from twisted.internet.testing import StringTransport
from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.limits import REQUEST_BYTES_MAX
from bulletin.monitoring.health import Health
from bulletin.monitoring.metrics import counter, gauge
from bulletin.monitoring.site import CONNECTIONS_MAX, IDLE_TIMEOUT_SECONDS, make_monitoring_site


class MonitoringSiteTests(SynchronousTestCase):
    def setUp(self):
        self.clock = Clock()
        self.health = Health(True)
        self.samples = []
        self.site = make_monitoring_site(lambda: self.health, lambda: self.samples, self.clock)
        self.site.doStart()
        self.addCleanup(self.site.doStop)

    def connect(self):
        protocol = self.site.buildProtocol(IPv4Address("TCP", "127.0.0.1", 1))
        if protocol is None:
            return None, None
        transport = StringTransport()
        transport.abortConnection = transport.loseConnection
        protocol.makeConnection(transport)
        return protocol, transport

    def request(self, path, method="GET", headers=""):
        protocol, transport = self.connect()
        protocol.dataReceived(f"{method} {path} HTTP/1.1\r\nHost: x\r\n{headers}\r\n".encode())
        head, _, body = transport.value().partition(b"\r\n\r\n")
        return int(head.split()[1]), head.decode(), body.decode()

    def test_site_without_clients_never_wakes_the_process(self):
        self.assertEqual(self.clock.getDelayedCalls(), [])

    def test_healthz_returns_200(self):
        status, _, body = self.request("/healthz")
        self.assertEqual((status, body), (200, "Alive.\n"))

    def test_readyz_returns_200_when_ready(self):
        self.assertEqual(self.request("/readyz")[::2], (200, "Ready.\n"))

    def test_readyz_returns_503_with_the_reason_when_not_ready(self):
        self.health = Health(False, "No leader is known.")
        self.assertEqual(self.request("/readyz")[::2], (503, "No leader is known.\n"))

    def test_healthz_returns_200_even_when_not_ready(self):
        self.health = Health(False, "No leader is known.")
        self.assertEqual(self.request("/healthz")[0], 200)

    def test_metrics_are_collected_at_each_scrape(self):
        self.assertNotIn("bulletin_posts", self.request("/metrics")[2])
        self.samples = [
            counter("posts_total", "Posts.", 3),
            gauge("waiting", "Who waits.", 2, queue="clients"),
        ]
        status, head, body = self.request("/metrics")
        self.assertEqual(status, 200)
        self.assertIn("text/plain; version=", head)
        self.assertIn("# TYPE bulletin_posts_total counter\nbulletin_posts_total 3.0\n", body)
        self.assertIn('bulletin_waiting{queue="clients"} 2.0\n', body)
        self.assertIn("process_resident_memory_bytes", body)

    def test_query_string_is_ignored(self):
        self.assertEqual(self.request("/healthz?x=1")[0], 200)

    def test_unknown_paths_return_404(self):
        for path in ("/", "/healthz/", "/Healthz", "/metrics/x", "/%2e%2e/etc/passwd"):
            with self.subTest(path=path):
                status, _, body = self.request(path)
                self.assertEqual(status, 404)
                self.assertNotIn("passwd", body)

    def test_only_get_and_head_are_allowed(self):
        status, head, _ = self.request("/healthz", "POST", "Content-Length: 0\r\n")
        self.assertEqual(status, 405)
        self.assertIn("GET, HEAD", head)
        status, _, body = self.request("/metrics", "HEAD")
        self.assertEqual((status, body), (200, ""))

    def test_exception_in_a_metric_fails_only_that_request(self):
        self.samples = (gauge("x", "X.", 1 / n) for n in (1, 0))
        self.assertEqual(self.request("/metrics")[0], 500)
        self.assertEqual(len(self.flushLoggedErrors(ZeroDivisionError)), 1)
        self.assertEqual(self.request("/healthz")[0], 200)

    def test_oversized_headers_close_the_connection(self):
        protocol, transport = self.connect()
        protocol.dataReceived(b"GET / HTTP/1.1\r\n")
        for _ in range(40):
            if not transport.disconnecting:
                protocol.dataReceived(b"X: " + b"y" * 1000 + b"\r\n")
        self.assertTrue(transport.disconnecting)

    def test_oversized_body_gets_413_and_reaches_no_handler(self):
        bodies = []
        self.site = make_monitoring_site(lambda: self.health, list, self.clock, bodies.append)
        body = bytes(REQUEST_BYTES_MAX + 1)
        for rest in (
            b"Content-Length: %d\r\n\r\n%b" % (len(body), body),
            b"Transfer-Encoding: chunked\r\n\r\n%x\r\n%b\r\n1\r\nx\r\n0\r\n\r\n" % (len(body), body),
        ):
            protocol, transport = self.connect()
            protocol.dataReceived(b"POST /laboratory HTTP/1.1\r\nHost: x\r\n" + rest)
            self.assertEqual(transport.value().split()[1], b"413")
        self.assertEqual(bodies, [])

    def test_stalled_request_closes_the_connection(self):
        protocol, transport = self.connect()
        protocol.dataReceived(b"GET / HT")
        self.clock.advance(IDLE_TIMEOUT_SECONDS)
        self.assertTrue(transport.disconnecting)

    def test_new_connection_is_rejected_while_the_maximum_number_of_connections_is_open(self):
        opened = [self.connect()[0] for _ in range(CONNECTIONS_MAX)]
        self.assertIsNone(self.connect()[0])
        opened[0].connectionLost(None)
        self.assertEqual(self.request("/healthz")[0], 200)
