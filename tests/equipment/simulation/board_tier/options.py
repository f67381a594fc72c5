"""The options of a whole-system simulation (servers, brokers, clients), and how a seed picks them."""

from random import Random
from typing import Final

import attrs

from tests.equipment.simulation.machine import ROUND_TRIPS_SECONDS
from tests.equipment.simulation.machine_faults import MachineFaults

KINDS: Final = tuple(
    kind
    for kind in (
        *MachineFaults.KINDS,
        "restart",
        "full_disk",
        "outage",
        "bad_blob",
        "no_room_for_blobs",
        "lagging_holder",
    )
    if kind not in {"duplication", "straggling"}
)
"""The kinds of fault that this simulation injects.

It never duplicates messages or lets them overtake each other, since its connections are ordered.
"""


SNAPSHOTS_SHARE: Final = 0.2
"""The fraction of runs that are set up to force snapshot transfers.

In these runs, servers retain one log entry, and there is at most one kind of fault besides "outage". With
more faults, the logs would grow too slowly to be trimmed.
"""

FILES_SHARE: Final = 0.3
"""The fraction of runs in which half of the requests concern files. They end with the replacement of all servers."""

CONVERSATIONS_SHARE: Final = 0.5
"""The fraction of the other runs in which half of the requests concern threads, polls and group conversations.

Only these have the malicious administrator, beside whom no other administrator is ever the last one.
"""

SPACES_SHARE: Final = 0.6
"""The fraction of the remaining runs that have a client which runs spaces."""

GUESTS_SHARE: Final = 0.5
"""The fraction of those runs that also have a client which makes guests."""

SSO_SHARE: Final = 0.5
"""The fraction of the runs without any of these that have a client which uses single sign-on."""

LATER_SHARE: Final = 0.25
"""The fraction of all runs that have a client which schedules posts."""

REQUIRED_EVENTS: Final = (
    "calls",
    "attacks",
    "reads",
    "delivered",
    "copied",
    "resent",
    "damage_found",
    "uploaded",
    "all_replaced",
    "group_opened",
    "group_attacked",
    "voted",
    "asked_anonymously",
    "space_joined",
    "contact_refused",
    "guest_link_used",
    "guest_refused",
    "guest_ended",
    "trashed_restored",
    "trashed_deleted",
    "reported",
    "report_closed",
    "sso_replayed",
    "sent_later",
    "stopped_later",
)
"""Events that must occur in a campaign."""


@attrs.frozen
class BoardOptions:
    """The parameters of a board-tier run.

    :param servers: the number of initial members.
    :param faults: the fault kinds, each with the mean seconds between two injections.
    :param seconds: how long faults are injected.
    :param clients: the number of clients.
    :param loops: the maximum number of pending requests per client.
    :param pauses: upper bounds for a client's think time, in seconds; each request picks one.
    :param retained: the number of log entries that a server keeps.
    :param round_trip: the round-trip time between two servers, in seconds.
    :param favours_files: see :data:`FILES_SHARE`.
    :param favours_conversations: see :data:`CONVERSATIONS_SHARE`.
    :param has_spaces: see :data:`SPACES_SHARE`.
    :param has_guests: see :data:`GUESTS_SHARE`.
    :param has_sso: see :data:`SSO_SHARE`.
    :param has_later: see :data:`LATER_SHARE`.
    :param skip: the sequence numbers of injections to leave out.
    """

    servers: int
    faults: tuple[tuple[str, float], ...]
    seconds: float
    clients: int
    brokers: int = 2
    loops: int = 3
    pauses: tuple[float, ...] = (0.0, 0.05)
    retained: int = 65_536
    round_trip: float = 0.0
    favours_files: bool = False
    favours_conversations: bool = False
    has_spaces: bool = False
    has_guests: bool = False
    has_sso: bool = False
    has_later: bool = False
    skip: frozenset[int] = attrs.field(default=frozenset(), repr=False)

    @classmethod
    def draw(cls, seed: int) -> BoardOptions:
        """Derive random options from a seed."""
        rng = Random(seed)
        share = rng.choice((0.1, 0.3, 0.6))
        pause = rng.choice((0.5, 1.0, 3.0))
        options = cls(
            servers=rng.choice((1, 2, 3, 3, 3, 3, 5)),
            faults=tuple((kind, pause) for kind in KINDS if rng.random() < share),
            seconds=rng.uniform(3.0, 10.0),
            clients=rng.choice((1, 3)),
            brokers=rng.choice((1, 2)),
            retained=rng.choice((1, 50, 65_536)),
            round_trip=rng.choice(ROUND_TRIPS_SECONDS),
            favours_files=rng.random() < FILES_SHARE,
        )
        if rng.random() < SNAPSHOTS_SHARE:
            options = attrs.evolve(options, faults=(("outage", 1.0), *options.faults[:1]), retained=1)
        has_conversations = not options.favours_files and rng.random() < CONVERSATIONS_SHARE
        has_spaces = not (options.favours_files or has_conversations) and rng.random() < SPACES_SHARE
        has_sso = not (options.favours_files or has_conversations or has_spaces) and rng.random() < SSO_SHARE
        return attrs.evolve(
            options,
            favours_conversations=has_conversations,
            has_spaces=has_spaces,
            has_guests=has_spaces and rng.random() < GUESTS_SHARE,
            has_sso=has_sso,
            has_later=rng.random() < LATER_SHARE,
        )

    def __str__(self) -> str:
        faults = " ".join(f"{kind}/{mean}s" for kind, mean in self.faults) or "none"
        return f"{self.servers} servers, {self.clients} clients, {self.seconds:.1f} s, faults: {faults}"
