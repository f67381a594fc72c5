"""A few nodes whose messages the test delivers."""

from functools import partial
from random import Random
from typing import Any

from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.log.interface import EntryKind
from bulletin.core.log.membership import Roster, Seat
from bulletin.core.raft.journal import Journal, pack
from bulletin.core.raft.node import Node
from bulletin.simulation.disk import SimulatedFiles

ANA, BIA, CAIO, *MORE = (bytes([number]) * 16 for number in range(1, 8))


class NodesTests(SynchronousTestCase):
    def begin(self, *members: bytes, seed: int = 1) -> None:
        """A new board; its first member has the highest rank."""
        self.time = 0.0
        self.sent: list[tuple[bytes, bytes, tuple[Any, ...]]] = []
        """Sender, receiver, and message."""
        self.late: list[tuple[bytes, bytes, tuple[Any, ...]]] = []
        self.cut = b""
        """The messages to and from this server are late."""
        roster = Roster(
            tuple(
                Seat(member, f"s{rank}", f"tcp://127.0.0.1:{rank}", rank)
                for rank, member in enumerate(reversed(members), 1)
            )
        )
        self.nodes = {}
        for member in members:
            journal = Journal(SimulatedFiles(lambda done: done()))
            journal.begin(1, 1)
            tell = partial(self.tell, member)
            self.nodes[member] = Node(
                member, journal, roster, 1, Random(seed + member[0]), lambda: self.time, tell
            )

    def tell(self, sender: bytes, receiver: bytes, *message: Any) -> None:
        self.sent.append((sender, receiver, message))

    def deliver(self) -> None:
        """Deliver all messages that are not late, and those that follow from them."""
        for node in self.nodes.values():
            node.turn_ended()
        while self.sent:
            sender, receiver, message = self.sent.pop(0)
            if self.cut in {sender, receiver}:
                self.late.append((sender, receiver, message))
            else:
                self.nodes[receiver].received(sender, *message)
                self.nodes[receiver].turn_ended()

    def run_for(self, seconds: float) -> None:
        until = self.time + seconds
        while self.time < until:
            self.time += 0.05
            for node in self.nodes.values():
                node.tick()
            self.deliver()

    def test_a_new_board_has_a_leader_at_once(self) -> None:
        for seed in range(50):
            self.begin(ANA, BIA, CAIO, *MORE, seed=seed)
            self.run_for(0.5)
            self.assertEqual(sum(node.leads for node in self.nodes.values()), 1)

    def test_votes_of_an_earlier_life_elect_nobody(self) -> None:
        """The leader has lost entries of this term that others may have."""
        self.begin(ANA, BIA, CAIO)
        self.run_for(1.0)
        ana = self.nodes[ANA]
        self.assertTrue(ana.leads)
        again = Node(ANA, Journal(ana.journal.files), ana.roster, 1, Random(1), lambda: self.time, self.tell)
        for voter in (BIA, CAIO):  # one of them comes late, the other one twice
            again.received(voter, "vote", again.term)
        self.assertFalse(again.leads)

    def test_an_old_copy_with_other_entries_than_the_acknowledged_ones(self) -> None:
        """Its log is as long as the leader's."""
        self.begin(ANA, BIA, CAIO)
        self.run_for(1.0)
        ana = self.nodes[ANA]
        journal = Journal(SimulatedFiles(lambda done: done()))
        journal.begin(1, 1)
        journal.append(pack(2, 1, bytes([EntryKind.NOOP])))
        self.assertEqual(journal.last, ana.journal.last)
        tell = partial(self.tell, BIA)
        self.nodes[BIA] = Node(BIA, journal, ana.roster, 1, Random(1), lambda: self.time, tell)
        self.run_for(1.0)
        self.assertTrue(self.nodes[BIA].has_lost)

    def test_the_log_keeps_what_a_server_lacks_that_was_there_a_moment_ago(self) -> None:
        self.begin(ANA, BIA, CAIO)
        self.run_for(1.0)
        ana, caio = self.nodes[ANA], self.nodes[CAIO]
        ana.trim(ana.commit, ana.commit)
        self.run_for(0.5)
        self.assertEqual(ana.journal.first, caio.journal.last + 1)
        self.cut = CAIO
        for _ in range(2):
            ana.propose(EntryKind.OPERATIONS, b"deleted")
            self.run_for(0.5)
            ana.trim(ana.commit, ana.commit)
        self.run_for(0.5)
        self.assertEqual(ana.journal.first, caio.journal.last + 1)

    def test_a_new_leader_keeps_its_log_until_it_knows_what_the_others_lack(self) -> None:
        self.begin(ANA, BIA, CAIO)
        self.run_for(1.0)
        ana, bia = self.nodes[ANA], self.nodes[BIA]
        self.cut = CAIO
        for _ in range(3):
            ana.propose(EntryKind.OPERATIONS, b"deleted")
            self.run_for(0.5)
        first = bia.journal.first
        del self.nodes[ANA]
        self.cut = ANA
        while not bia.leads:
            self.run_for(0.05)
        bia.trim(bia.commit, bia.commit)
        bia.turn_ended()
        self.assertEqual(bia.journal.first, first)

    def test_a_late_question_does_not_confirm_an_old_leader(self) -> None:
        """It was asked before its sender followed the new one."""
        self.begin(ANA, BIA, CAIO)
        self.run_for(1.0)
        ana, bia, caio = self.nodes.values()
        self.assertTrue(ana.leads)
        self.cut = ANA
        bia.barrier(lambda index: None)
        self.deliver()
        (question,) = (each for each in self.late if each[2][0] == "question")
        self.run_for(1.6)
        self.assertTrue(ana.leads)
        new = bia if bia.leads else caio
        self.assertTrue(new.leads)
        new.propose(EntryKind.OPERATIONS, b"acknowledged")
        self.deliver()
        self.assertGreater(new.commit, ana.commit)

        passed: list[int] = []
        ana.barrier(passed.append)
        ana.turn_ended()
        ana.received(question[0], *question[2])
        ana.turn_ended()
        self.assertEqual(passed, [], "ana does not know what was acknowledged")

    def test_a_late_vote_does_not_elect_a_leader_that_has_stepped_down(self) -> None:
        self.begin(ANA, BIA, CAIO)
        self.run_for(1.0)
        ana = self.nodes[ANA]
        term, self.cut = ana.term, ANA
        self.run_for(3.0)
        self.assertEqual((ana.leads, ana.term), (False, term))
        ana.received(CAIO, "vote", term)
        self.assertFalse(ana.leads)

    def test_a_follower_that_has_the_leader_s_first_entry_needs_no_snapshot(self) -> None:
        """A snapshot would discard its later entries, although it has acknowledged them."""
        self.begin(ANA, BIA, CAIO)
        bia = self.nodes[BIA]
        records = [pack(index, 2, bytes([EntryKind.NOOP])) for index in range(2, 10)]
        bia.received(ANA, "append", 2, 1, 1, 1, 0, 0, records)
        bia.received(CAIO, "far", 3, 5, 2)
        self.assertIsNone(bia.source)
        bia.received(CAIO, "far", 3, 9, 3)
        self.assertEqual(bia.source, CAIO)
