"""Tests for a few Raft nodes whose messages the test delivers."""

from functools import partial
from random import Random

from bulletin.core.log.interface import EntryKind
from bulletin.core.log.messages import AppendEntries, LogTrimmed, ReadIndexRequest, VoteGranted
from bulletin.core.raft.node import Node
from bulletin.core.raft.write_ahead_log import WriteAheadLog, pack_record
from tests.core.raft.node_case import ANA, BIA, CAIO, MORE, NodeTestCase
from tests.equipment.simulation.disk import SimulatedFiles


class NodeTests(NodeTestCase):
    def test_new_cluster_elects_a_leader_within_half_a_second(self) -> None:
        for seed in range(50):
            self.start_cluster(ANA, BIA, CAIO, *MORE, seed=seed)
            self.run_for(0.5)
            self.assertEqual(sum(node.is_leader for node in self.nodes.values()), 1)

    def test_followers_that_lose_the_leaders_connection_together_elect_one_at_the_first_attempt(self) -> None:
        """The higher rank wins if their logs are equal, and otherwise the longer log."""
        for is_tied, successor in (True, BIA), (False, CAIO):
            self.start_cluster(ANA, BIA, CAIO)
            self.run_for(1.0)
            ana = self.nodes.pop(ANA)
            if not is_tied:
                self.nodes[CAIO].append_record(pack_record(ana.commit + 1, ana.term, bytes([EntryKind.NOOP])))
            self.partitioned = ANA
            for node in self.nodes.values():
                node.link_changed(ANA, is_up=False)
            self.deliver()
            outcomes = [(node.leader, node.term) for node in self.nodes.values()]
            self.assertEqual(outcomes[successor == CAIO], (successor, ana.term + 1))
            self.assertEqual(sum(node.events["campaigns"] for node in self.nodes.values()), 1)

    def test_one_broken_link_does_not_depose_the_leader(self) -> None:
        self.start_cluster(ANA, BIA, CAIO)
        self.run_for(1.0)
        for node in self.nodes[BIA], self.nodes[CAIO]:
            for is_up in (False, True):
                node.link_changed(ANA, is_up)
                self.run_for(0.05)
        self.assertEqual({(node.leader, node.term) for node in self.nodes.values()}, {(ANA, 2)})

    def test_votes_from_before_a_restart_do_not_elect_a_leader(self) -> None:
        """The restarted leader may have lost entries of this term that its peers have."""
        self.start_cluster(ANA, BIA, CAIO)
        self.run_for(1.0)
        ana = self.nodes[ANA]
        self.assertTrue(ana.is_leader)
        restarted = Node(
            ANA, WriteAheadLog(ana.raft_log.files), ana.membership, 1, Random(1), lambda: self.time, self.send
        )
        for voter in (BIA, CAIO):  # one vote is delayed, and the other is a duplicate
            restarted.received(voter, VoteGranted(restarted.term))
        self.assertFalse(restarted.is_leader)

    def test_server_restored_from_a_backup_detects_lost_entries_if_its_log_conflicts_with_the_leaders(
        self,
    ) -> None:
        """The backup's log is as long as the leader's, so the length does not reveal the loss."""
        self.start_cluster(ANA, BIA, CAIO)
        self.run_for(1.0)
        ana = self.nodes[ANA]
        raft_log = WriteAheadLog(SimulatedFiles(lambda done: done()))
        raft_log.reset(1, 1)
        raft_log.append(pack_record(2, 1, bytes([EntryKind.NOOP])))
        self.assertEqual(raft_log.last, ana.raft_log.last)
        send = partial(self.send, BIA)
        self.nodes[BIA] = Node(BIA, raft_log, ana.membership, 1, Random(1), lambda: self.time, send)
        self.run_for(1.0)
        self.assertTrue(self.nodes[BIA].has_lost_entries)

    def test_leader_keeps_the_entries_that_a_recently_seen_follower_lacks(self) -> None:
        self.start_cluster(ANA, BIA, CAIO)
        self.run_for(1.0)
        ana, caio = self.nodes[ANA], self.nodes[CAIO]
        ana.trim(ana.commit, ana.commit)
        self.run_for(0.5)
        self.assertEqual(ana.raft_log.first, caio.raft_log.last + 1)
        self.partitioned = CAIO
        for _ in range(2):
            ana.propose(EntryKind.OPERATIONS, b"deleted")
            self.run_for(0.5)
            ana.trim(ana.commit, ana.commit)
        self.run_for(0.5)
        self.assertEqual(ana.raft_log.first, caio.raft_log.last + 1)

    def test_new_leader_does_not_trim_until_it_knows_what_its_followers_lack(self) -> None:
        self.start_cluster(ANA, BIA, CAIO)
        self.run_for(1.0)
        ana, bia = self.nodes[ANA], self.nodes[BIA]
        self.partitioned = CAIO
        for _ in range(3):
            ana.propose(EntryKind.OPERATIONS, b"deleted")
            self.run_for(0.5)
        first = bia.raft_log.first
        del self.nodes[ANA]
        self.partitioned = ANA
        while not bia.is_leader:
            self.run_for(0.05)
        bia.trim(bia.commit, bia.commit)
        bia.turn_ended()
        self.assertEqual(bia.raft_log.first, first)

    def test_deposed_leader_does_not_count_a_delayed_read_request_as_proof_of_leadership(self) -> None:
        """The request was sent before its sender started following the new leader."""
        self.start_cluster(ANA, BIA, CAIO)
        self.run_for(1.0)
        ana, bia, caio = self.nodes.values()
        self.assertTrue(ana.is_leader)
        self.partitioned = ANA
        bia.barrier(lambda index: None)
        self.deliver()
        (request,) = (each for each in self.delayed if isinstance(each[2], ReadIndexRequest))
        self.run_for(1.6)
        self.assertTrue(ana.is_leader)
        new = bia if bia.is_leader else caio
        self.assertTrue(new.is_leader)
        new.propose(EntryKind.OPERATIONS, b"acknowledged")
        self.deliver()
        self.assertGreater(new.commit, ana.commit)

        read_indexes: list[int] = []
        ana.barrier(read_indexes.append)
        ana.turn_ended()
        ana.received(request[0], request[2])
        ana.turn_ended()
        self.assertEqual(read_indexes, [], "ana does not know what was acknowledged")

    def test_late_vote_does_not_reelect_a_leader_that_has_stepped_down(self) -> None:
        self.start_cluster(ANA, BIA, CAIO)
        self.run_for(1.0)
        ana = self.nodes[ANA]
        term, self.partitioned = ana.term, ANA
        self.run_for(3.0)
        self.assertEqual((ana.is_leader, ana.term), (False, term))
        ana.received(CAIO, VoteGranted(term))
        self.assertFalse(ana.is_leader)

    def test_follower_needs_no_snapshot_if_it_has_the_last_entry_that_the_leader_trimmed(self) -> None:
        """A snapshot would discard the follower's later entries, although it has acknowledged them."""
        self.start_cluster(ANA, BIA, CAIO)
        bia = self.nodes[BIA]
        records = [pack_record(index, 2, bytes([EntryKind.NOOP])) for index in range(2, 10)]
        bia.received(ANA, AppendEntries(2, 1, 1, 1, 0, 0, records))
        bia.received(CAIO, LogTrimmed(3, 5, 2))
        self.assertIsNone(bia.snapshot_source)
        bia.received(CAIO, LogTrimmed(3, 9, 3))
        self.assertEqual(bia.snapshot_source, CAIO)
