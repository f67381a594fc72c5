"""Faults specific to the simulation of a whole board, besides the general machine and network faults."""

from collections.abc import Sequence
from functools import partial
from random import Random

from tests.equipment.simulation.board_tier.cluster import BoardCluster
from tests.equipment.simulation.board_tier.roles import SimulatedServer
from tests.equipment.simulation.machine_faults import MachineFaults


class BoardFaults(MachineFaults):
    """Injects the faults of the board tier."""

    slow_delays = (0.02, 0.2)
    _cluster: BoardCluster
    _lagging_until = 0.0

    def __init__(self, board: BoardCluster, rng: Random) -> None:
        super().__init__(board, rng, lambda _number: rng)

    def begin(self) -> None:
        for kind, mean in self._cluster.options.faults:
            self._schedule(kind, mean)

    def machines(self) -> Sequence[SimulatedServer]:
        return self._cluster.servers

    def leader(self) -> SimulatedServer | None:
        return self._cluster.leader()

    def _all_nodes(self) -> list[int]:
        return [machine.number for machine in self._cluster.machines]

    def _restart(self) -> None:
        """Crash a random simulated machine that is not a server: a broker, the reference service or a client."""
        self._fail(
            self._rng.choice([one for one in self._cluster.machines if not isinstance(one, SimulatedServer)])
        )

    def _outage(self) -> None:
        """Keep one server down long enough that it may need a snapshot."""
        if all(server.is_running for server in self._cluster.servers):
            victim = self._victim()
            victim.crash(power=False)
            self._cluster.time.after(2.0, partial(self._undo_later, victim.start))

    def _full_disk(self) -> None:
        victim = self._rng.choice(self._cluster.servers)
        if victim.is_running:
            victim.core.update_disk_space(0, 0)
            self._undo_later(lambda: victim.core.update_disk_space(2**40, 0))

    def _bad_blob(self) -> None:
        """Damage one copy of a blob of which no other copy was damaged."""
        cluster = self._cluster
        contents = self._rng.choice(self._cluster.servers).disk.blobs.contents
        intact = sorted(contents.keys() - cluster.damaged_blobs)
        if intact and len(cluster.servers) > 1:
            hash_ = self._rng.choice(intact)
            contents[hash_] = b"?" + contents[hash_]
            cluster.damaged_blobs.add(hash_)

    def _no_room_for_blobs(self) -> None:
        blobs = self._rng.choice(self._cluster.servers).disk.blobs
        blobs.is_full = True
        self._undo_later(partial(setattr, blobs, "is_full", False))

    def _lagging_holder(self) -> None:
        """Let uploads depend on one follower, and then hold back its log, but not its blobs, until its reservations expire."""
        cluster, time = self._cluster, self._cluster.time
        followers = [server for server in cluster.servers if not server.is_leader]
        if len(followers) == len(cluster.servers) - 1 == 2 and time.now >= self._lagging_until:
            holder, other = self._rng.sample(followers, 2)
            self._lagging_until = until = time.now + holder.core.config.blob_reservation_seconds + 2.0
            other.disk.blobs.is_full = True
            time.after(until - time.now, partial(setattr, other.disk.blobs, "is_full", False))
            holder.disk.later = lambda done: holder.later(max(0.0, until - time.now), holder.after_disk, done)
