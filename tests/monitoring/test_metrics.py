"""Samples become Prometheus's text."""

import math
import time

from prometheus_client.parser import text_string_to_metric_families
from twisted.trial.unittest import SynchronousTestCase

from bulletin.monitoring.metrics import (
    RECENT_SECONDS,
    RecentMaximum,
    counter,
    exposition,
    gauge,
)


def exposed(*samples):
    text = exposition(samples).decode()
    return {
        (sample.name, tuple(sorted(sample.labels.items()))): sample.value
        for family in text_string_to_metric_families(text)
        for sample in family.samples
    }


class Samples(SynchronousTestCase):
    def test_samples_of_one_name_are_one_family(self):
        values = exposed(
            counter("messages_total", "Messages.", 1, socket="clients"),
            gauge("backlog", "Waiting.", 5),
            counter("messages_total", "Messages.", 2, socket="servers"),
        )
        self.assertEqual(values["bulletin_messages_total", (("socket", "clients"),)], 1)
        self.assertEqual(values["bulletin_messages_total", (("socket", "servers"),)], 2)
        self.assertEqual(values["bulletin_backlog", ()], 5)

    def test_what_is_not_known_is_nan(self):
        self.assertTrue(
            math.isnan(exposed(gauge("offset_seconds", "Offset.", None))["bulletin_offset_seconds", ()])
        )

    def test_a_label_is_escaped(self):
        values = exposed(gauge("x", "X.", 1, name='a"b\\c\nd'))
        self.assertIn(("bulletin_x", (("name", 'a"b\\c\nd'),)), values)

    def test_the_process(self):
        """Its own numbers stand beside the role's, under the names that Prometheus's libraries use."""
        values = exposed()
        self.assertGreater(values["process_resident_memory_bytes", ()], 2**20)
        self.assertLess(abs(values["process_start_time_seconds", ()] - time.time()), 86400)
        self.assertGreater(values["process_cpu_seconds_total", ()], 0)
        self.assertLess(values["process_open_fds", ()], values["process_max_fds", ()])


class RecentMaxima(SynchronousTestCase):
    def test_a_peak_is_seen_by_every_scrape_for_a_minute_and_gone_after_two(self):
        for peak in (0, 1, 30, 59, 60, 61, 119):
            maximum = RecentMaximum()
            seen = {}
            for second in range(400):
                maximum.add(5.0 if second == peak else 0.02, second)
                seen[second] = {maximum.at(second), maximum.at(second)}
            high = [second for second, values in seen.items() if values == {5.0}]
            self.assertEqual(high, list(range(peak, high[-1] + 1)))
            self.assertGreaterEqual(len(high), RECENT_SECONDS)
            self.assertLessEqual(len(high), 2 * RECENT_SECONDS)

    def test_a_peak_fades_although_nothing_is_added(self):
        maximum = RecentMaximum()
        maximum.add(5.0, 1000.0)
        self.assertEqual(maximum.at(1000.0 + RECENT_SECONDS), 5.0)
        self.assertEqual(maximum.at(1000.0 + 3 * RECENT_SECONDS), 0.0)
