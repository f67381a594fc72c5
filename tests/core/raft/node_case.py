"""A base class for tests of one Raft node."""

from functools import partial
from random import Random
from typing import Any

from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.log.membership import Member, Membership
from bulletin.core.log.messages import LogMessage
from bulletin.core.raft.node import Node
from bulletin.core.raft.write_ahead_log import WriteAheadLog
from tests.equipment.simulation.disk import SimulatedFiles

ANA, BIA, CAIO, *MORE = (bytes([number]) * 16 for number in range(1, 8))


class NodeTestCase(SynchronousTestCase):
    def start_cluster(self, *members: bytes, seed: int = 1) -> None:
        """Create a new cluster whose first member has the highest rank."""
        self.time = 0.0
        self.sent: list[tuple[bytes, bytes, tuple[Any, ...]]] = []
        """Undelivered messages, as (sender, receiver, message)."""
        self.delayed: list[tuple[bytes, bytes, tuple[Any, ...]]] = []
        self.partitioned = b""
        """The server whose incoming and outgoing messages are held back in ``delayed``."""
        membership = Membership(
            tuple(
                Member(member, f"s{rank}", f"tcp://127.0.0.1:{rank}", rank)
                for rank, member in enumerate(reversed(members), 1)
            )
        )
        self.nodes = {}
        for member in members:
            raft_log = WriteAheadLog(SimulatedFiles(lambda done: done()))
            raft_log.reset(1, 1)
            send = partial(self.send, member)
            self.nodes[member] = Node(
                member, raft_log, membership, 1, Random(seed + member[0]), lambda: self.time, send
            )

    def send(self, sender: bytes, receiver: bytes, message: LogMessage) -> None:
        self.sent.append((sender, receiver, message))

    def deliver(self) -> None:
        """Deliver all messages that are not held back, including those that they trigger."""
        for node in self.nodes.values():
            node.turn_ended()
        while self.sent:
            sender, receiver, message = self.sent.pop(0)
            if self.partitioned in {sender, receiver}:
                self.delayed.append((sender, receiver, message))
            else:
                self.nodes[receiver].received(sender, message)
                self.nodes[receiver].turn_ended()

    def run_for(self, seconds: float) -> None:
        until = self.time + seconds
        while self.time < until:
            self.time += 0.05
            for node in self.nodes.values():
                node.tick()
            self.deliver()
