from twisted.trial.unittest import SynchronousTestCase

from bulletin.roles.server.metrics import samples_of
from tests.support.memory_cluster import Cluster


class FollowerTests(SynchronousTestCase):
    def test_the_leader_has_a_series_for_each_follower(self):
        cluster = Cluster(3)
        cluster.form()
        cluster.run(1)
        for server in cluster.servers:
            fellows = {other.name for other in cluster.servers if other is not server}
            found = [
                (sample.name, sample.labels["follower"])
                for sample in samples_of(server.core, server.store)
                if "follower" in sample.labels
            ]
            names = "log_follower_behind_entries", "log_follower_silent_seconds"
            wanted = (
                {(name, fellow) for name in names for fellow in fellows}
                if server is cluster.leader
                else set()
            )
            self.assertEqual((set(found), len(found)), (wanted, len(wanted)))


class EventTests(SynchronousTestCase):
    def test_events_start_at_zero_and_count_elections(self):
        cluster = Cluster(3)
        cluster.form()
        for server in cluster.servers:
            samples = samples_of(server.core, server.store)
            events = {each.labels["event"]: each.value for each in samples if each.name == "log_events_total"}
            self.assertEqual((events["elected"], events["snapshots_installed"]), (server.leads, 0))
            self.assertGreaterEqual(events["campaigns"], events["elected"])
