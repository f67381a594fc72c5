from pathlib import Path

from twisted.trial.unittest import SynchronousTestCase

from tests.transport.namespaces import run_in_namespaces


class SlowNamesTests(SynchronousTestCase):
    """Each test also checks that the process exits before the DNS query is retried."""

    def test_stalled_dns_lookup_does_not_block_connections_to_ip_addresses(self):
        self.assert_delivered_via("tcp://127.0.0.1:PORT")

    def test_stalled_dns_lookup_does_not_block_connections_to_other_names(self):
        self.assert_delivered_via("tcp://localhost:PORT")

    def test_stalled_dns_lookup_does_not_block_other_endpoints_of_the_same_socket(self):
        self.assert_delivered_via("tcp://nobody.example:1,tcp://localhost:PORT")
        self.assert_delivered_via("tcp://localhost:PORT,tcp://nobody.example:1")

    def assert_delivered_via(self, endpoints):
        resolv_conf = Path(self.mktemp())
        resolv_conf.write_text("nameserver 127.0.0.1\noptions timeout:30 attempts:2\n")
        prepare = f"ip link set lo up && mount --bind {resolv_conf.absolute()} /etc/resolv.conf"
        self.assertEqual(
            run_in_namespaces("tests.transport.slow_dns_scenario", endpoints, prepare=prepare), "message\n"
        )
