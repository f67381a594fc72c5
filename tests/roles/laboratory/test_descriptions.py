"""Tests of how the laboratory describes the real traffic of a board in memory."""

import json

from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.wire import broker
from bulletin.roles.laboratory import descriptions
from bulletin.roles.laboratory.descriptions import CLOCKS, ELECTIONS, HEARTBEATS, POSTS, READS, Describer
from tests.support.memory_cluster import MemoryCluster


class DescribedCluster(MemoryCluster):
    def __init__(self):
        self.describer, self.events, self.acknowledged = Describer(b"salt"), [], {}
        self.known_to_broker = set()
        super().__init__(seed=7)

    def to_peer(self, sender, endpoint, frame):
        self.events.append(self.describer.between_servers(frame, self.acknowledged))
        super().to_peer(sender, endpoint, frame)

    def to_broker(self, sender, frame):
        self.events.append(self.describer.to_broker(frame))
        self.known_to_broker.add(self.events[-1].get("sender"))
        super().to_broker(sender, frame)

    def _from_broker(self, connection, frame):
        self.events.append(self.describer.to_server(frame))
        return super()._from_broker(connection, frame)

    def to_reference(self, sender, frame):
        self.events.append(self.describer.to_reference(frame))
        super().to_reference(sender, frame)

    def take(self, *groups):
        events, self.events = self.events, []
        return [event for event in events if event["group"] in groups]


class DescriptionTests(SynchronousTestCase):
    def setUp(self):
        self.cluster = DescribedCluster()
        self.cluster.form()

    def test_election_and_idle_traffic_are_told_apart(self):
        cluster = self.cluster
        election = {(event["kind"], event["term"]) for event in cluster.take(ELECTIONS)}
        term = cluster.leader.replica.log.term
        expected = {
            ("preVote", term - 1),
            ("preVoteGranted", term - 1),
            ("requestVote", term),
            ("vote", term),
        }
        self.assertLessEqual(expected, election)
        cluster.run(1)
        cluster.take()
        cluster.run(1)
        idle = {(event["kind"], event["group"]) for event in cluster.events if event["kind"] != "other"}
        self.assertEqual(idle - {("reading", CLOCKS)}, {("heartbeat", HEARTBEATS)})
        self.assertEqual({event.get("sender") for event in cluster.events} - {None}, {"s1", "s2", "s3"})
        self.assertEqual(cluster.known_to_broker - {None}, {"s1", "s2", "s3"})
        self.assertTrue(all(isinstance(event["carried"], int) for event in cluster.events))

    def test_write_is_followed_from_the_broker_to_the_log_without_its_content(self):
        cluster = self.cluster
        cluster.run(1)
        cluster.take()
        cluster.ask("login", user="Ana Lú")
        cluster.run(0.2)
        self.assertNotIn("Ana", json.dumps(cluster.events))
        events, log = cluster.take(POSTS), cluster.leader.replica.log
        entry = {"group": POSTS, "term": log.term, "entry": log.status().last}
        steps = [
            {key: value for key, value in event.items() if key not in {"carried", "keys"}} for event in events
        ]
        self.assertEqual(
            (steps[0], len(events[0]["keys"])), ({"kind": "request", "group": POSTS, "count": 1}, 1)
        )
        self.assertIn({"kind": "append", "first": entry["entry"], **entry}, steps)
        self.assertIn({"kind": "accepted", **entry}, steps)
        self.assertIn({"kind": "reply", "group": POSTS, "count": 1}, steps)

    def test_batch_of_reads_lists_only_its_first_keys(self):
        self.patch(descriptions, "KEYS_MAX", 2)
        for count in (2, 3):
            bodies = [b'{"service": "users", "data": {"id": "%d"}}' % number for number in range(count)]
            message = broker.Requests(
                1, tuple(broker.ForwardedRequest(bytes(16), 1, 1000, body) for body in bodies), 9, 1.0
            )
            keys = [self.cluster.describer.key(body) for body in bodies[:2]]
            self.assertEqual(
                self.cluster.describer.to_server(broker.TO_SERVER.encode(message)),
                {"kind": "request", "group": READS, "count": count, "keys": keys, "carried": 9},
            )
