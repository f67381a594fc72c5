"""Tests that elections finish even if all timers tick together, as they do after a full cluster restart."""

from functools import partial
from heapq import heappop, heappush
from itertools import count
from random import Random

from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.log.interface import EntryKind
from bulletin.core.log.membership import Member, Membership
from bulletin.core.raft.node import TICK_SECONDS, Node
from bulletin.core.raft.write_ahead_log import WriteAheadLog, pack_record
from tests.equipment.simulation.disk import SimulatedFiles

TIMEOUT_SECONDS = 2.5


class ElectionSimulation:
    """Simulates leaderless servers with logs of different lengths, no message loss and nearly constant delays."""

    def __init__(self, seed, voters, dead, delay, sync):
        self.rng, self.delay, self.time = Random(seed), delay, 0.0
        self.events, self.order = [], count()
        members = [
            Member(bytes([rank]) * 16, f"s{rank}", "tcp://127.0.0.1:1", rank) for rank in range(1, voters + 1)
        ]
        self.nodes = {}
        for member in self.rng.sample(members, voters - dead):
            member_id = member.id
            raft_log = WriteAheadLog(SimulatedFiles(partial(self.after, sync, member_id)))
            raft_log.reset(1, 2)
            for _ in range(self.rng.choice((0, 1, 1, 2))):
                raft_log.append(pack_record(raft_log.last + 1, 2, bytes([EntryKind.NOOP])))
            send = partial(self.send, member_id)
            self.nodes[member_id] = Node(
                member_id, raft_log, Membership(tuple(members)), 1, self.rng, lambda: self.time, send
            )
            self.after(
                self.rng.random() * self.rng.choice((TICK_SECONDS, 0.02)),
                member_id,
                partial(self.tick, member_id),
            )

    def after(self, seconds, member_id, event):
        heappush(self.events, (self.time + seconds, next(self.order), member_id, event))

    def tick(self, member_id):
        self.nodes[member_id].tick()
        self.after(TICK_SECONDS, member_id, partial(self.tick, member_id))

    def send(self, sender, receiver, *message):
        if receiver in self.nodes:
            delay = self.delay * (1 + self.rng.random() / 10)
            self.after(delay, receiver, partial(self.nodes[receiver].received, sender, *message))

    def run_until_elected(self):
        """Run until a server leads or `TIMEOUT_SECONDS` have passed, and return the elapsed seconds."""
        while self.time < TIMEOUT_SECONDS and not any(node.is_leader for node in self.nodes.values()):
            self.time, _, member_id, event = heappop(self.events)
            event()
            self.nodes[member_id].turn_ended()
        return self.time


class ElectionTests(SynchronousTestCase):
    def test_leader_is_elected_before_the_timeout_even_if_all_servers_tick_simultaneously(self):
        for voters, dead in ((3, 1), (4, 1), (5, 1), (5, 2)):
            for delay, sync in ((0.001, 0.002), (0.02, 0.1)):
                times = sorted(
                    ElectionSimulation(seed, voters, dead, delay, sync).run_until_elected()
                    for seed in range(200)
                )
                self.assertLess(times[-1], TIMEOUT_SECONDS, (voters, dead, delay))
                self.assertLess(times[len(times) // 2], 1.3, (voters, dead, delay))
