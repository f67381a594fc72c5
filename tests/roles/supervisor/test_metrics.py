"""Tests for the machine's metrics address, with fake roles."""

from unittest import mock

from twisted.internet.defer import Deferred, TimeoutError as DeferredTimeoutError
from twisted.internet.error import CannotListenError
from twisted.internet.testing import MemoryReactorClock
from twisted.trial.unittest import SynchronousTestCase

from bulletin.monitoring import http_client
from bulletin.monitoring.health import Health
from bulletin.monitoring.metrics import gauge, render_metrics
from bulletin.roles.supervisor.child import Child
from bulletin.roles.supervisor.layout import RoleSpec
from bulletin.roles.supervisor.metrics import MachineMetrics
from bulletin.runtime.option_types import HostPort
from tests.support.fake_browser import Connection


class MachineMetricsTests(SynchronousTestCase):
    def setUp(self):
        self.reactor, self.asked, self.warnings = MemoryReactorClock(), [], []
        self.patch(http_client, "send_request", self.ask)
        children = [Child(RoleSpec(name, {}), 1, print) for name in ("broker", "web", "proxy")]
        for child in children[:2]:
            child.process = object()
        address = HostPort("127.0.0.1", 9110)
        self.metrics = MachineMetrics(
            self.reactor, address, lambda: children, lambda: Health(True), self.warnings.append
        )

    def ask(self, *_, **__):
        self.asked.append(Deferred())
        return self.asked[-1]

    def scrape(self):
        self.metrics.listen()
        ((_, factory, _, _),) = self.reactor.tcpServers
        return Connection(factory, "GET", "/metrics", {"Host": "x"}, None)

    def answer(self, *samples, length=None):
        page = render_metrics(samples)
        self.asked.pop(0).callback(
            http_client.Response(200, (f"content-length: {len(page)}",), page[:length].decode())
        )

    def test_families_of_all_roles_are_merged_and_labelled(self):
        response = self.scrape()
        self.answer(gauge("a", "A.", 1), gauge("b", "B.", 2))
        self.answer(gauge("a", "A.", 3, name="é {\n# HELP x"))
        text = response.body.decode()
        self.assertIn(
            '# TYPE bulletin_a gauge\nbulletin_a{process="broker"} 1.0\n'
            'bulletin_a{process="web",name="é {\\n# HELP x"} 3.0\n# HELP bulletin_b',
            text,
        )
        self.assertEqual(text.count("# TYPE process_open_fds"), 1)
        self.assertIn('bulletin_process_up{process="web"} 1.0', text)

    def test_silent_truncated_and_stopped_roles_are_down(self):
        response = self.scrape()
        self.asked.pop(0).errback(DeferredTimeoutError())
        self.answer(gauge("a", "A.", 1), length=50)
        self.assertNotIn(b"bulletin_a", response.body)
        for name in (b"broker", b"web", b"proxy"):
            self.assertIn(b'bulletin_process_up{process="%s"} 0.0' % name, response.body)

    def test_concurrent_requests_share_a_scrape_even_if_the_first_disconnects(self):
        first, second = self.scrape(), self.scrape()
        first.transport.abortConnection()
        self.answer()
        self.answer()
        self.assertEqual((second.status, self.asked), (200, []))

    def test_busy_port_is_reported_once_and_retried(self):
        with mock.patch.object(self.reactor, "listenTCP", side_effect=CannotListenError("", 9110, "in use")):
            self.metrics.listen()
            self.metrics.listen()
        self.metrics.listen()
        ((port, _, _, interface),) = self.reactor.tcpServers
        self.assertEqual((len(self.warnings), interface, port), (1, "127.0.0.1", 9110))
