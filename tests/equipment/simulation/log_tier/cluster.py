"""The cluster for simulations of the Raft log alone: its servers, clients and a simulated operator."""

from abc import abstractmethod
from collections.abc import Callable
from functools import partial
from random import Random
from typing import Any

from bulletin.core.log.interface import Entry, EntryKind, encode_batch
from bulletin.core.log.membership import BOOTSTRAP_INDEX, Membership
from bulletin.core.log.messages import LogMessage
from bulletin.core.wire.peers import KIND_OF
from tests.equipment.simulation.log_tier.options import LogOptions
from tests.equipment.simulation.log_tier.server import RaftServer, Sent
from tests.equipment.simulation.network import Network
from tests.equipment.simulation.run import Run


class LogCluster(Run):
    """Raft nodes, clients and a simulated operator. A subclass adds the faults and the checks.

    :param seed: determines every random choice.
    :param options: overrides the options derived from the seed.
    """

    rng: Random

    def __init__(self, seed: int, options: LogOptions | None = None, *, trace: bool = False) -> None:
        super().__init__(trace=trace)
        self._seeds = Random(seed)
        self.options = options or LogOptions.draw(seed)
        self.network: Network[int, Sent] = Network(self.time, Random(self._seeds.random()), self.deliver)
        self.servers: list[RaftServer] = []
        self.by_member: dict[bytes, RaftServer] = {}
        self.initial_members = Membership(())
        self.network.latency = lambda _link: self.options.round_trip / 2 / self.options.pace
        self.is_restoring = False
        """Whether a server was restored from a stale backup and may not have heard from the leader since."""
        self.is_replacing = True
        """Whether the simulated operator should replace servers that are permanently lost."""
        self._replacements: dict[RaftServer, RaftServer] = {}
        """The replacement for each lost server."""
        self.memberships: list[tuple[int, Membership]] = []
        """The last applied membership and all those proposed since, each with its log index."""
        self._proposed: dict[tuple[int, Any], bytes] = {}
        """The operations that clients are waiting for, by server and ticket."""
        self._proposal_count = 0
        self.acknowledged: dict[bytes, int] = {}
        initial_members = [
            RaftServer(self, number, Random(0)).member for number in range(self.options.servers)
        ]
        self.initial_members = Membership(tuple(initial_members))
        self.memberships.append((BOOTSTRAP_INDEX, self.initial_members))

    def add(self) -> RaftServer:
        """Add and start a server that has only the bootstrap membership."""
        server = RaftServer(self, len(self.servers), Random(self._seeds.random()))
        self.servers.append(server)
        self.by_member[server.member.id] = server
        server.start()
        return server

    def leading(self) -> list[RaftServer]:
        """Return the servers that consider themselves leader."""
        return [server for server in self.servers if server.is_running and server.node.is_leader]

    def leader(self) -> RaftServer | None:
        """Return the leader with the highest term, if any."""
        return max(self.leading(), key=lambda server: server.node.term, default=None)

    def repair_all(self) -> None:
        """Heal the network and repair all machines."""
        self.network.heal()
        for server in self.servers:
            if not server.is_retired:
                server.repair()

    def change(self, change: Callable[[Membership], Membership], leader: RaftServer | None = None) -> bool:
        """Propose a membership change. Return False if there is no leader, or if it refuses."""
        leader = leader or self.leader()
        if leader is None or leader.paused_until > self.time.now:
            return False
        node, done = leader.node, []
        leader.turn(lambda: done.append(node.change_membership(change(node.membership))))
        if not any(done):
            return False
        self.memberships.append((node.raft_log.last, node.membership))
        return True

    def replace_lost_servers(self) -> None:
        """Make the next membership change to replace a permanently lost server. Runs every 0.1 seconds.

        Like an operator, it adds a new server, promotes it to voter, and then removes the lost one.
        """
        self.time.after(0.1, self.replace_lost_servers)
        leader = self.leader()
        lost = self.lost_members()
        if leader is None or not lost or not self.is_replacing:
            return
        membership, victim = leader.node.membership, lost[0]
        if victim not in self._replacements or self._replacements[victim].is_lost:
            self._replacements[victim] = self.add()
        spare = self._replacements[victim].member
        if membership.find(spare.id) is None:
            self.change(lambda membership: membership.with_member(spare))
        elif membership.is_voter(victim.member.id) and not membership.is_voter(spare.id):
            self.change(lambda membership: membership.with_member(spare, as_voter=True))
        elif self.change(lambda membership: membership.without(victim.member.id)):
            self.count_event("replaced")

    def lost_members(self) -> list[RaftServer]:
        leader = self.leader()
        members = [self.by_member[member.id] for member in leader.node.membership.members] if leader else []
        return [server for server in members if server.is_lost]

    def wait_until(self, condition: Callable[[], object], seconds: float, what: str) -> None:
        """Run the simulation until a condition holds, and fail with the message ``what`` on timeout.

        The timeout is ``seconds`` on the servers' clocks, plus a margin for stalled disks.
        """
        until = self.time.now + 4.0 + seconds / self.options.pace
        while not condition():
            assert self.time.now < until, what
            self.time.run_until(self.time.now + 0.1)

    def schedule_request(self) -> None:
        if self.options.clients:
            self.time.after(
                self.rng.choice((0.0, 0.005, 0.05)) * self.rng.random(), self._send_random_request
            )

    def _send_random_request(self) -> None:
        leading = self.leading()
        server = self.rng.choice(leading if leading and self.rng.random() < 0.8 else self.servers)
        if not server.is_running or self.time.now < server.paused_until:
            self.time.after(0.02, self.schedule_request)
        elif self.rng.random() < 0.4:
            self.read(server)
            self.time.after(0.02, self.schedule_request)
        elif server.node.is_leader:
            server.turn(partial(self._propose, server))
        else:
            self.schedule_request()

    def _propose(self, server: RaftServer) -> None:
        self._proposal_count += 1
        key = self._proposal_count.to_bytes(8, "big")
        body = encode_batch([key, self.rng.randbytes(self.rng.choice((1, 10, 2000)))])
        ticket = server.node.propose(EntryKind.OPERATIONS, body)
        if ticket is None:
            self.time.after(0.05, self.schedule_request)
        else:
            self._proposed[server.number, ticket] = key
            self.time.after(self.rng.choice((0.05, 3.0)), partial(self._give_up, (server.number, ticket)))

    def _give_up(self, slot: tuple[int, Any]) -> None:
        if self._proposed.pop(slot, None) is not None:
            self.schedule_request()

    @abstractmethod
    def read(self, server: RaftServer) -> None:
        """Start a linearizable read on a server."""

    @abstractmethod
    def on_started(self, server: RaftServer) -> None: ...

    @abstractmethod
    def on_turn(self, server: RaftServer) -> None: ...

    @abstractmethod
    def on_snapshot_started(self, sender: RaftServer) -> None: ...

    def on_restored(self, server: RaftServer) -> None:
        """Record that a server was restored from a stale backup, and so may lack entries that it acknowledged."""
        self.count_event("restored")
        self.is_restoring = server.was_restored = server.may_need_snapshot = True
        server.acknowledged = (0, 0)

    def on_ended(self, server: RaftServer) -> None:
        """Abandon the proposals that were pending on a server whose process has ended."""
        for slot in [slot for slot in self._proposed if slot[0] == server.number]:
            self._give_up(slot)

    def on_applied(self, server: RaftServer, entry: Entry) -> None:
        """Track the applied membership, and acknowledge the client that proposed the entry."""
        if entry.kind is EntryKind.MEMBERSHIP and entry.index > self.memberships[0][0]:
            later = [each for each in self.memberships if each[0] > entry.index]
            self.memberships = [(entry.index, server.state.membership), *later]
        key = self._proposed.pop((server.number, entry.ticket), None)
        if key is not None:
            self.acknowledged[key] = entry.index
            self.schedule_request()

    def send(self, sender: RaftServer, receiver: bytes, message: LogMessage) -> None:
        self.counts[KIND_OF[type(message)]] += 1
        self.network.dispatch(Sent(sender.number, self.by_member[receiver].number, message))

    def deliver(self, sent: Sent) -> None:
        server, sender = self.servers[sent.recipient], self.servers[sent.sender]
        self.step(f"{sent.sender} -> {sent.recipient}:", sent.message)
        if self._digest is not None:
            self._digest.update(repr((self.time.now, sent)).encode())
        if server.is_running:
            server.last_received[sent.sender, type(sent.message)] = sent
            server.later(0, server.turn, partial(server.node.received, sender.member.id, sent.message))
