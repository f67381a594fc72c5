"""Tests for rendering samples in the Prometheus text format."""

import math
import time

from prometheus_client.parser import text_string_to_metric_families
from twisted.trial.unittest import SynchronousTestCase

from bulletin.monitoring.metrics import (
    PEAK_WINDOW_SECONDS,
    RecentMaximum,
    counter,
    gauge,
    render_metrics,
)


def scrape(*samples):
    text = render_metrics(samples).decode()
    return {
        (sample.name, tuple(sorted(sample.labels.items()))): sample.value
        for family in text_string_to_metric_families(text)
        for sample in family.samples
    }


class ExpositionTests(SynchronousTestCase):
    def test_samples_with_the_same_name_form_one_family(self):
        values = scrape(
            counter("messages_total", "Messages.", 1, socket="clients"),
            gauge("backlog", "Waiting.", 5),
            counter("messages_total", "Messages.", 2, socket="servers"),
        )
        self.assertEqual(values["bulletin_messages_total", (("socket", "clients"),)], 1)
        self.assertEqual(values["bulletin_messages_total", (("socket", "servers"),)], 2)
        self.assertEqual(values["bulletin_backlog", ()], 5)

    def test_unknown_value_is_exported_as_nan(self):
        self.assertTrue(
            math.isnan(scrape(gauge("offset_seconds", "Offset.", None))["bulletin_offset_seconds", ()])
        )

    def test_label_values_are_escaped(self):
        values = scrape(gauge("x", "X.", 1, name='a"b\\c\nd'))
        self.assertIn(("bulletin_x", (("name", 'a"b\\c\nd'),)), values)

    def test_standard_process_metrics_are_included(self):
        values = scrape()
        self.assertGreater(values["process_resident_memory_bytes", ()], 2**20)
        self.assertLess(abs(values["process_start_time_seconds", ()] - time.time()), 86400)
        self.assertGreater(values["process_cpu_seconds_total", ()], 0)
        self.assertLess(values["process_open_fds", ()], values["process_max_fds", ()])


class RecentMaximumTests(SynchronousTestCase):
    def test_recent_maximum_keeps_reporting_a_spike_for_one_to_two_minutes(self):
        for peak in (0, 1, 30, 59, 60, 61, 119):
            maximum = RecentMaximum()
            seen = {}
            for second in range(400):
                maximum.add(5.0 if second == peak else 0.02, second)
                seen[second] = {maximum.value_at(second), maximum.value_at(second)}
            high = [second for second, values in seen.items() if values == {5.0}]
            self.assertEqual(high, list(range(peak, high[-1] + 1)))
            self.assertGreaterEqual(len(high), PEAK_WINDOW_SECONDS)
            self.assertLessEqual(len(high), 2 * PEAK_WINDOW_SECONDS)

    def test_peak_expires_without_new_values(self):
        maximum = RecentMaximum()
        maximum.add(5.0, 1000.0)
        self.assertEqual(maximum.value_at(1000.0 + PEAK_WINDOW_SECONDS), 5.0)
        self.assertEqual(maximum.value_at(1000.0 + 3 * PEAK_WINDOW_SECONDS), 0.0)
