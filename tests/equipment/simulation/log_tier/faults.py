"""Injects faults and membership changes into the simulation that runs only the replicated log."""

from collections.abc import Callable
from functools import partial
from random import Random
from typing import Final

from bulletin.core.log.membership import Membership
from tests.equipment.simulation.disk import SimulatedFiles
from tests.equipment.simulation.log_tier.cluster import LogCluster
from tests.equipment.simulation.log_tier.server import AppliedDigest, RaftServer
from tests.equipment.simulation.machine_faults import MachineFaults
from tests.equipment.simulation.network_faults import both_ways

EXTRA_SERVERS_MAX: Final = 4
"""The maximum number of servers that join while faults are injected."""


class LogFaults(MachineFaults):
    """Injects faults and membership changes into a simulated cluster that runs only the replicated log."""

    slow_delays = (0.05, 0.3)
    _cluster: LogCluster

    def __init__(self, cluster: LogCluster, rng: Random) -> None:
        super().__init__(cluster, rng, lambda _number: rng)
        self.suspended_until = self._senders_die_until = 0.0
        self._short_reigns_left = self._rivals_left = 0
        self._partition_until = self._echoes_until = 0.0
        self._partition: list[tuple[int, int]] = []
        """The network links that were cut most recently to separate a leader from the majority."""
        for kind, mean in cluster.options.faults:
            self._schedule(kind, mean)

    def _inject(self, kind: str) -> None:
        if self._cluster.time.now >= self.suspended_until and self.machines():
            super()._inject(kind)

    def machines(self) -> list[RaftServer]:
        return [server for server in self._cluster.servers if not server.is_retired]

    def leader(self) -> RaftServer | None:
        return self._cluster.leader()

    def _server(self) -> RaftServer:
        return self._rng.choice(self.machines())

    def _short_reign(self) -> None:
        """Make the next few leaders fail soon after their election, so that the servers' logs diverge."""
        self._short_reigns_left = self._rng.randint(1, 4)

    def on_elected(self, leader: RaftServer) -> None:
        """Make a newly elected leader fail soon, or cut it off from the majority, if such a fault is pending."""
        if self._short_reigns_left:
            self._short_reigns_left -= 1
            self._end_reign(leader)
        if self._rivals_left and self._may_inject():
            self._partition_leader(leader)

    def _may_inject(self) -> bool:
        return self._cluster.time.now >= self.suspended_until and not self._is_stopped

    def _rivals(self) -> None:
        """Cut the leader off from the majority, and do the same to the next leaders once they are elected.

        Each of these leaders ends up with log entries that the others lack.
        """
        if self._cluster.time.now >= self._partition_until:
            self._cluster.network.cut.difference_update(self._partition)
            self._rivals_left = self._rng.randint(1, 3)
            leader = self.leader()
            if leader is not None:
                self._partition_leader(leader)

    def _partition_leader(self, leader: RaftServer) -> None:
        """Cut a leader off from the other servers, leaving at most half of the voters on its side.

        If there are four or more voters, also ask the leader to demote a voter on the other side to learner.
        """
        cluster, rng = self._cluster, self._rng
        cluster.network.cut.difference_update(self._partition)
        self._rivals_left -= 1
        # Allow time for an election and a commit.
        self._partition_until = cluster.time.now + 0.3 + 2.0 / cluster.options.pace
        others = [cluster.by_member[voter] for voter in leader.node.voters if voter != leader.member.id]
        rng.shuffle(others)
        allies = rng.randint(0, max(len(others) - 1, 0) // 2)
        side = [server.number for server in (leader, *others[:allies])]
        self._partition = both_ways(side, [each for each in self._all_nodes() if each not in side])
        cluster.network.cut.update(self._partition)
        if len(others) > 2:
            self._request_change(
                "votes_changed",
                lambda membership: membership.with_member(others[-1].member, as_voter=False),
                leader,
            )

    def _echo(self) -> None:
        self._echoes_until = self._cluster.time.now + 1.0

    def replay_old_messages(self, server: RaftServer) -> None:
        """Deliver a server's most recent messages to it again, if the fault that repeats messages is active.

        This is called when the server has started, or has given up or lost its leadership.
        """
        if self._cluster.time.now < self._echoes_until and self._may_inject():
            for packet in server.last_received.values():
                self._cluster.time.after(0.002 * self._rng.random(), partial(self._cluster.deliver, packet))

    def _end_reign(self, leader: RaftServer) -> None:
        self._cluster.time.after(
            self._rng.choice((0.0, 0.01, 0.2)) * self._rng.random(), partial(self._depose, leader)
        )

    def _depose(self, leader: RaftServer) -> None:
        if self._may_inject():
            if self._rng.random() < 0.5:
                self._cut_off(leader)
            else:
                self._fail(leader)

    def _hand_over(self) -> None:
        for server in self.machines():
            if server.is_running:
                server.turn(server.node.transfer_leadership)

    def _sender_dies(self) -> None:
        """Keep a server down long enough to need a snapshot, and crash the next server that sends one."""
        cluster, victim = self._cluster, self._server()
        seconds = min(cluster.options.retain_seconds, 3.0) / cluster.options.pace + 0.5
        if victim.is_running and cluster.time.now >= self._senders_die_until:
            victim.crash(power=False)
            cluster.time.after(seconds, partial(self._undo_later, victim.start, 0.0))
            self._senders_die_until = cluster.time.now + seconds + 1.0

    def on_snapshot_started(self, sender: RaftServer) -> None:
        """Crash a server that starts to send a snapshot, if the fault that crashes such senders is active."""
        if self._cluster.time.now < self._senders_die_until and self._may_inject():
            sender.crash(power=False)
            self._undo_later(sender.start)
            if self._rng.random() < 0.5:  # start the liveness check from this state
                self.stop()

    # A machine is restored from a stale backup. Only a leader that knew the server can detect this
    # (docs/reference/guarantees.md), so other faults pause until it has. The server then keeps running, and must stay
    # out of elections.

    def _old_copy(self) -> None:
        cluster, victim = self._cluster, self._server()
        if not victim.files.is_corrupt and not victim.was_restored:
            copy = SimulatedFiles(victim.files.later)
            copy.copy_from(victim.files.after_power_loss())
            cluster.repair_all()
            self.suspended_until = cluster.time.now + 4.0
            cluster.time.after(3.0, partial(self._restore, victim, copy, victim.synced))

    def _restore(self, victim: RaftServer, files: SimulatedFiles, state: AppliedDigest) -> None:
        cluster, leader = self._cluster, self.leader()
        if leader in {None, victim} or self._is_stopped or victim.is_retired or leader.files.is_corrupt:
            return
        if any(each.member == victim.member.id and each.has_data for each in leader.node.followers()):
            victim.crash(power=False)
            victim.files.copy_from(files)
            victim.state = victim.synced = state
            cluster.on_restored(victim)
            victim.start()
            cluster.time.after(1.0, partial(self._end_restoration, victim))

    def _end_restoration(self, victim: RaftServer) -> None:
        self._cluster.is_restoring = False
        victim.is_quarantined = victim.node.has_lost_entries and not victim.node.raft_log.is_syncing
        self._cluster.count_event("kept_out", victim.is_quarantined)

    # Membership changes

    def _request_change(
        self, what: str, change: Callable[[Membership], Membership], only: RaftServer | None = None
    ) -> None:
        """Propose a membership change to servers that consider themselves leader, until one accepts it."""
        cluster = self._cluster
        until = cluster.time.now + 0.5

        def ask() -> None:
            if self._is_stopped:
                return
            leading = [server for server in cluster.leading() if only in {None, server}]
            leader = self._rng.choice(leading) if leading else None
            if leader is not None and cluster.change(change, leader):
                cluster.count_event(what)
                if only is None and self._rng.random() < 0.5:
                    self._end_reign(leader)
            elif cluster.time.now < until:
                cluster.time.after(0.01, ask)

        ask()

    def _join(self) -> None:
        if len(self._cluster.servers) < self._cluster.options.servers + EXTRA_SERVERS_MAX:
            server = self._cluster.add()
            self._request_change("joined", lambda membership: membership.with_member(server.member))

    def _vote(self) -> None:
        """Promote a server to voter, or demote it to learner."""
        server, votes = self._server(), self._rng.random() < 0.6
        self._request_change(
            "votes_changed", lambda membership: membership.with_member(server.member, as_voter=votes)
        )

    def _leave(self) -> None:
        server = self._server()
        server.may_need_snapshot = True
        self._request_change("left", lambda membership: membership.without(server.member.id))
