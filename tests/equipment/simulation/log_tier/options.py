"""The options of a log-tier run, and how a seed determines them."""

from random import Random
from typing import Final

import attrs

from bulletin.core.limits import LOG_RETENTION_SECONDS
from bulletin.core.raft.leader import MESSAGE_BYTES
from tests.equipment.simulation.machine import ROUND_TRIPS_SECONDS, SYNC_SECONDS
from tests.equipment.simulation.machine_faults import MachineFaults

KINDS: Final = (
    *MachineFaults.KINDS,
    *("short_reign", "rivals", "echo", "hand_over", "old_copy", "sender_dies", "join", "vote", "leave"),
)


RIVALS_SHARE: Final = 0.2
"""The fraction of runs whose only faults are partitioning successive leaders and replaying old messages.

These are the faults "rivals" and "echo". Raft's rarest cases need several elections in a row that no other
fault disturbs.
"""


SNAPSHOTS_SHARE: Final = 0.1
"""The fraction of runs that are set up to exercise snapshot transfers.

In these runs, servers keep few log entries, and the main fault is crashing a server that sends a snapshot.
Other faults are rare, because under many faults logs grow too slowly to be trimmed.
"""


REQUIRED_EVENTS: Final = (
    *("copied", "reads", "joined", "votes_changed", "left", "refused", "outdated", "far", "lead"),
    *("restored", "kept_out", "replaced", "damage_found", "quorum_lost"),
)
"""Events that must each occur at least once in a few hundred simulation runs, as a check of coverage."""


@attrs.frozen
class LogOptions:
    """The parameters of a log-tier run.

    :param servers: the number of initial members.
    :param faults: the fault kinds, each with the mean seconds between two injections.
    :param seconds: how long faults are injected.
    :param clients: the number of concurrent clients.
    :param retained: the number of log entries that a server keeps.
    :param message_bytes: the maximum size of the entries in one message. With 1, each entry is sent alone.
    :param pace: the speed of the servers' clocks. At a high pace, elections are as short as network delays.
    :param sync_seconds: the fsync latency while faults are injected.
    :param round_trip: the round-trip time between two servers, in seconds of their clocks.
    :param retain_seconds: how long logs keep the entries that an absent server lacks.
    :param skip: the sequence numbers of injections to leave out.
    """

    servers: int
    faults: tuple[tuple[str, float], ...]
    seconds: float
    clients: int
    retained: int
    message_bytes: int = MESSAGE_BYTES
    pace: float = 1.0
    sync_seconds: float = SYNC_SECONDS
    round_trip: float = 0.0
    retain_seconds: float = LOG_RETENTION_SECONDS
    skip: frozenset[int] = attrs.field(default=frozenset(), repr=False)

    @classmethod
    def draw(cls, seed: int) -> LogOptions:
        """Derive random options from a seed."""
        rng = Random(seed)
        share = rng.choice((0.1, 0.3, 0.6))
        pause = rng.choice((0.1, 0.3, 1.0))
        options = cls(
            servers=rng.choice((1, 2, 3, 3, 3, 3, 4, 5, 5, 7)),
            faults=tuple((kind, pause) for kind in KINDS if rng.random() < share),
            seconds=rng.uniform(1.0, 5.0),
            clients=rng.choice((1, 3)),
            retained=rng.choice((1, 8, 65_536)),
            message_bytes=rng.choice((1, MESSAGE_BYTES)),
            pace=rng.choice((1.0, 10.0, 10.0, 10.0)),
            sync_seconds=rng.choice((SYNC_SECONDS, 0.03, 0.1, 0.1)),
            round_trip=rng.choice(ROUND_TRIPS_SECONDS),
            retain_seconds=rng.choice((0.5, 3.0, LOG_RETENTION_SECONDS)),
        )
        if rng.random() < SNAPSHOTS_SHARE:
            faults = (("sender_dies", 0.3), *options.faults[:1])
            return attrs.evolve(options, faults=faults, retained=1, retain_seconds=0.5)
        if rng.random() < RIVALS_SHARE:
            faults = ("rivals", 0.1), ("echo", 1.0)
            servers, sync = rng.choice((3, 4, 4)), rng.choice((SYNC_SECONDS, SYNC_SECONDS, 0.1))
            return attrs.evolve(
                options,
                servers=servers,
                faults=faults,
                seconds=5.0,
                pace=10.0,
                sync_seconds=sync,
                round_trip=0.0,
            )
        if options.pace == 1.0 and rng.random() < 0.5:  # long enough for several elections and long pauses
            slower = tuple((kind, 5 * mean) for kind, mean in options.faults)
            return attrs.evolve(options, seconds=5 * options.seconds, faults=slower)
        return options

    def __str__(self) -> str:
        faults = " ".join(f"{kind}/{mean}s" for kind, mean in self.faults) or "none"
        return f"{self.servers} servers, {self.clients} clients, {self.seconds:.1f} s, faults: {faults}"
