"""Clients that know several brokers fail over when the first becomes unavailable."""

from twisted.trial.unittest import SynchronousTestCase

from tests.transport.namespaces import run_in_namespaces


class OutageTests(SynchronousTestCase):
    def test_clients_fail_over_when_a_broker_is_partitioned_paused_or_killed(self):
        self.assertEqual(run_in_namespaces("tests.interop.outages"), "")
