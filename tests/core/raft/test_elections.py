"""Elections end, also if the servers' timers tick together, as they do after a start of the whole board."""

from functools import partial
from heapq import heappop, heappush
from itertools import count
from random import Random

from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.log.interface import EntryKind
from bulletin.core.log.membership import Roster, Seat
from bulletin.core.raft.journal import Journal, pack
from bulletin.core.raft.node import TICK_SECONDS, Node
from bulletin.simulation.disk import SimulatedFiles

PATIENCE = 2.5


class Election:
    """Servers without a leader, whose logs differ in length.  Nothing is lost, and all delays are nearly constant."""

    def __init__(self, seed, voters, dead, delay, sync):
        self.rng, self.delay, self.time = Random(seed), delay, 0.0
        self.events, self.order = [], count()
        seats = [
            Seat(bytes([rank]) * 16, f"s{rank}", "tcp://127.0.0.1:1", rank) for rank in range(1, voters + 1)
        ]
        self.nodes = {}
        for seat in self.rng.sample(seats, voters - dead):
            member = seat.member
            journal = Journal(SimulatedFiles(partial(self.after, sync, member)))
            journal.begin(1, 2)
            for _ in range(self.rng.choice((0, 1, 1, 2))):
                journal.append(pack(journal.last + 1, 2, bytes([EntryKind.NOOP])))
            tell = partial(self.tell, member)
            self.nodes[member] = Node(
                member, journal, Roster(tuple(seats)), 1, self.rng, lambda: self.time, tell
            )
            self.after(
                self.rng.random() * self.rng.choice((TICK_SECONDS, 0.02)), member, partial(self.tick, member)
            )

    def after(self, seconds, member, event):
        heappush(self.events, (self.time + seconds, next(self.order), member, event))

    def tick(self, member):
        self.nodes[member].tick()
        self.after(TICK_SECONDS, member, partial(self.tick, member))

    def tell(self, sender, receiver, *message):
        if receiver in self.nodes:
            delay = self.delay * (1 + self.rng.random() / 10)
            self.after(delay, receiver, partial(self.nodes[receiver].received, sender, *message))

    def seconds(self):
        """How long it takes until a server leads, up to `PATIENCE`."""
        while self.time < PATIENCE and not any(node.leads for node in self.nodes.values()):
            self.time, _, member, event = heappop(self.events)
            event()
            self.nodes[member].turn_ended()
        return self.time


class ElectionTests(SynchronousTestCase):
    def test_every_election_ends(self):
        for voters, dead in ((3, 1), (4, 1), (5, 1), (5, 2)):
            for delay, sync in ((0.001, 0.002), (0.02, 0.1)):
                times = sorted(Election(seed, voters, dead, delay, sync).seconds() for seed in range(200))
                self.assertLess(times[-1], PATIENCE, (voters, dead, delay))
                self.assertLess(times[len(times) // 2], 1.3, (voters, dead, delay))
