from twisted.trial.unittest import SynchronousTestCase

from tests.transport.namespaces import run_in_namespaces


class OutageTests(SynchronousTestCase):
    def test_subscribers_with_keepalive_reconnect_after_the_proxy_drops_them(self):
        """A subscriber without keepalive sends nothing, so it never learns that its connection is gone."""
        heard = run_in_namespaces("tests.transport.outage_scenario").splitlines()
        self.assertEqual(
            [line for line in heard if line.endswith("after")], ["ours after", "with keepalive after"]
        )
