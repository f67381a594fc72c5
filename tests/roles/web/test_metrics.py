"""Tests that the web role counts its responses and their latency."""

from bulletin.monitoring.metrics import render_metrics
from tests.support.fake_browser import WebTestCase
from tests.support.metric_samples import values_of


class ResponseMetricsTests(WebTestCase):
    def values(self, name):
        return {
            key[1:]: value for key, value in values_of(self.web.samples()).items() if key[0] == name and value
        }

    def test_each_response_counts_once_and_paths_create_no_series(self):
        for path in ("/", "/api/channels", "/one", "/two", "/api/publish"):
            self.request(path)
        self.listen()
        self.pass_time(11)  # the stream writes again
        self.assertEqual(
            self.values("web_responses_total"),
            {
                ("page", "200"): 1,
                ("api", "200"): 1,
                ("api", "405"): 1,
                ("unknown", "404"): 2,
                ("events", "200"): 1,
            },
        )
        self.assertLess(sum(self.values("web_response_seconds_sum").values()), 0.2)

    def test_latency_is_a_cumulative_histogram(self):
        connection = self.request("/api/channels", "POST", Content_Length="2")
        self.reactor.advance(5)
        connection.send(b"{}")
        self.sockets.turn()
        self.assertEqual(self.values("web_response_seconds_sum"), {("api",): 5})
        self.assertEqual(
            self.values("web_response_seconds_bucket"), {("api", each): 1 for each in ("5.0", "30.0", "+Inf")}
        )
        self.assertIn(b"# TYPE bulletin_web_response_seconds histogram\n", render_metrics(self.web.samples()))
