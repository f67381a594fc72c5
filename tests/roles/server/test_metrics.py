from math import isnan

from twisted.trial.unittest import SynchronousTestCase

from bulletin.roles.server.metrics import server_samples
from tests.support.memory_cluster import MemoryCluster
from tests.support.metric_samples import values_of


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


class ValueTests(SynchronousTestCase):
    def test_every_metric_of_an_idle_board_has_a_value_and_they_agree(self):
        cluster = MemoryCluster(3)
        cluster.form()
        cluster.ask("login", user="ana")
        cluster.run(3)
        for server in cluster.servers:
            values = values_of(server_samples(server.core, server.store))
            self.assertEqual([key for key, value in values.items() if isnan(value)], [])
            for names, expected in (
                ("log_last_index log_synced log_commit log_applied", server.replica.applied),
                (
                    "log_leader_known log_trusted server_reference_heard server_brokers_connected",
                    1,
                ),
                ("log_lag log_behind log_quarantined log_stalled server_empty server_disk_full", 0),
                (
                    "server_proposals server_proposals_held server_queries",
                    0,
                ),
            ):
                self.assertEqual(
                    {name: values[name,] for name in names.split()}, dict.fromkeys(names.split(), expected)
                )
            roles = {key[1]: value for key, value in values.items() if key[0] == "log_role"}
            self.assertEqual(
                roles,
                {
                    "leader": server.is_leader,
                    "follower": not server.is_leader,
                    "pre-candidate": 0,
                    "candidate": 0,
                },
            )
            self.assertEqual(values["log_leader", cluster.leader.name], 1)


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
