from twisted.trial.unittest import SynchronousTestCase

from bulletin.roles.server.metrics import server_samples
from tests.support.memory_cluster import MemoryCluster


class FollowerTests(SynchronousTestCase):
    def test_only_the_leader_exports_a_series_for_each_follower(self):
        cluster = MemoryCluster(3)
        cluster.form()
        cluster.run(1)
        for server in cluster.servers:
            peers = {other.name for other in cluster.servers if other is not server}
            found = [
                (sample.name, sample.labels["follower"])
                for sample in server_samples(server.core, server.store)
                if "follower" in sample.labels
            ]
            names = "log_follower_behind_entries", "log_follower_silent_seconds"
            expected = (
                {(name, peer) for name in names for peer in peers} if server is cluster.leader else set()
            )
            self.assertEqual((set(found), len(found)), (expected, len(expected)))


class EventTests(SynchronousTestCase):
    def test_event_counters_start_at_zero_and_count_elections(self):
        cluster = MemoryCluster(3)
        cluster.form()
        for server in cluster.servers:
            samples = server_samples(server.core, server.store)
            events = {
                sample.labels["event"]: sample.value
                for sample in samples
                if sample.name == "log_events_total"
            }
            self.assertEqual((events["elected"], events["snapshots_installed"]), (server.is_leader, 0))
            self.assertGreaterEqual(events["campaigns"], events["elected"])
