import re

from tests.core.server.case import BoardTestCase
from tests.support.memory_cluster import MemoryCluster


def traced(server, kind=""):
    return [line for line in server.events if re.match(rf"lamport=\d+ {kind}", line)]


class TraceTests(BoardTestCase):
    def setUp(self):
        self.patch(MemoryCluster, "trace", True)

    def test_every_server_logs_requests_replication_and_clock_rounds_with_a_rising_clock(self):
        cluster = self.cluster()
        self.publish(cluster, 12, "oi")
        cluster.run(3)
        self.assertEqual(len(traced(cluster.leader, "request: publish")), 12)
        for server in cluster.servers:
            for kind in ("request", "replication", "berkeley"):
                self.assertTrue(traced(server, kind), kind)
            clocks = [int(re.search(r"\d+", line)[0]) for line in traced(server)]
            self.assertEqual(clocks, sorted(clocks))

    def test_no_line_shows_a_clock_below_the_one_received(self):
        cluster = self.cluster()
        for clock in range(10_000, 70_000, 10_000):
            cluster.ask("channel", channel=f"c{clock}", clock=clock)
        log = "\n".join(line for server in cluster.servers for line in traced(server))
        self.assertIn("0000, forwarded", log)
        for own, received in re.findall(r"lamport=(\d+) .* with clock (\d+)", log):
            self.assertGreaterEqual(int(own), int(received))

    def test_nothing_that_a_client_wrote_is_logged(self):
        cluster = self.cluster()
        token = cluster.ask("login", user="sigilo-nome", password="sigilo-senha")["token"]
        cluster.ask("channel", channel="sigilo-canal")
        cluster.ask(
            "publish", user="sigilo-nome", token=token, channel="geral", message="sigilo", id="sigilo"
        )
        cluster.ask("sigilo", clock="sigilo")
        log = "\n".join(line for server in cluster.servers for line in traced(server))
        self.assertIn("operacao_desconhecida", log)
        self.assertNotIn("sigilo", log)
        self.assertNotIn(token, log)

    def test_nothing_is_logged_by_default(self):
        self.patch(MemoryCluster, "trace", False)
        self.assertEqual([traced(server) for server in self.cluster().servers], [[], [], []])
