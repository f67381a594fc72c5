"""Explains to the operator why a server is not ready, for ``/readyz`` and the log."""

from typing import Final

from bulletin.core.board.settings import POLICY
from bulletin.core.clocks import Instant
from bulletin.core.errors import N_, Reason
from bulletin.core.levels import SERVED_LEVEL
from bulletin.core.log.membership import BOOTSTRAP_INDEX
from bulletin.core.server.cluster.bootstrap import REFUSED, Bootstrap
from bulletin.core.server.cluster.clock_sync import ClockSync
from bulletin.core.server.cluster.snapshot_transfer import (
    INSTALLING,
)
from bulletin.core.server.context import ServerContext
from bulletin.core.server.replica import BACKLOG_BYTES_MAX, Replica
from bulletin.core.wire import reference as reference_wire

JOIN_TIMEOUT_SECONDS: Final = 3.0
"""A running leader contacts a new server within this time."""

CATCHING_UP: Final = N_("The server is catching up with the others.")

CONVERTING: Final = N_(
    "The board's data is from an older version, and must be converted. If that takes more than a minute, stop "
    "and upgrade every machine that still runs an older version."
)

CONVERSION_NEEDS_QUORUM: Final = (
    "The board's data is from an older version, so it answers nobody until a quorum has converted it."
)

DISK_TOO_SLOW: Final = N_(
    "The server's disk is too slow to keep up with new posts. Check whether it is failing, or"
    " busy with other programs."
)

STALE_DATA_DIRECTORY: Final = N_(
    "The data directory is stale, perhaps an old copy: it lacks changes that this server had "
    "already saved, so the server is quarantined and takes no requests. Stop it, and put the "
    "newest directory back. If that is lost, start the server with an empty directory, then "
    "use the 'replace' command."
)

FORKED_HISTORY: Final = N_(
    "This server and another one have conflicting histories, probably because one of their machines was "
    "started from an old copy. Stop the machine that came from a copy, and change nothing on the others. "
    "This server keeps its data, and ignores the server whose name follows."
)


def describe_fork(replica: Replica) -> str | None:
    """Return a message that names the peers whose history forks from this server's, or None if there are none."""
    names = sorted(replica.peers.name_of(peer) or peer.hex()[:8] for peer in replica.peers.forked)
    return f"{FORKED_HISTORY} ({', '.join(names)})" if names else None


class ServerStatus:
    """Decides whether a server accepts requests and is ready, and gives the reason if not."""

    def __init__(self, context: ServerContext, bootstrap: Bootstrap, clock_sync: ClockSync) -> None:
        self._context: Final = context
        self._bootstrap: Final = bootstrap
        self._clock_sync: Final = clock_sync
        self.etcd_problem: str | None = None
        """A message that says why the log in etcd is unusable and what to do, or None."""
        self.is_installing_snapshot = False
        self.draining_since: float | None = None
        """When the graceful shutdown began, in monotonic seconds."""

    def unavailable_reason(self, replica: Replica | None) -> str | None:
        """Return why the server accepts no requests, or None if it does."""
        if self.is_installing_snapshot:
            return INSTALLING
        if replica is None:
            return self.etcd_problem or N_(
                "The server has no data yet, and is waiting for the board to be created."
            )
        log, board = replica.log, replica.board
        for applies, reason in (
            (self.draining_since is not None, N_("The server is stopping.")),
            (log.has_lost_entries, STALE_DATA_DIRECTORY),
            (bool(replica.peers.forked) and log.leader is None, describe_fork(replica)),
            (log.snapshot_source is not None, self.etcd_problem or replica.snapshot_receiver.progress()),
            (log.needs_snapshot or not replica.is_caught_up, self.etcd_problem or CATCHING_UP),
            (board.level < SERVED_LEVEL, CONVERTING),
            (
                not self._clock_sync.is_settled,
                N_("The server is waiting for the reference service to synchronize its clock."),
            ),
            (self._context.store.backlog > BACKLOG_BYTES_MAX, DISK_TOO_SLOW),
            (log.status().stalled, N_("The disk is not responding. Check it.")),
            (
                self._context.config.requires_policy and board.settings.get(POLICY) is None,
                N_(
                    "The server is waiting for the leader to close the board. If that takes long, check that the "
                    "board has a leader with free disk space, and choose a policy with the 'policy' command."
                ),
            ),
        ):
            if applies:
                return reason
        return None

    def waiting_reason(self, replica: Replica | None, now: Instant) -> Reason | None:
        """Return what keeps a new server from becoming part of a board, for the clients that wait for it."""
        if replica is None:
            return self._bootstrap.waiting_reason(now)
        is_stranded = replica.applied <= BOOTSTRAP_INDEX and replica.is_leaderless(JOIN_TIMEOUT_SECONDS, now)
        is_member = replica.membership.find(self._context.member) is not None
        return Reason.EMPTY_SERVERS if is_stranded and not is_member else None

    def not_ready_reason(self, replica: Replica | None, now: Instant) -> str | None:
        """Return why the server is not fully operational, or None if it is."""
        reason = self.unavailable_reason(replica)
        if replica is None:
            return reason
        log = replica.log
        if replica.peers.forked and not log.has_lost_entries:
            return describe_fork(replica)
        if reason in (CATCHING_UP, CONVERTING) and log.leader is None:
            return self.no_leader_reason(replica, now)
        if reason is not None:
            return reason
        if self._context.disk.is_full:
            return self._context.disk.full_message
        if log.leader is None:
            return self.no_leader_reason(replica, now)
        if not log.committed_in_term:
            return N_("The servers have just elected a new leader.")
        if replica.applied < log.commit:
            return f"The server is catching up: {replica.applied} of {log.commit} entries are applied."
        if not self._context.brokers.connected_count(now):
            return REFUSED if self._bootstrap.refusal is REFUSED else reference_wire.NO_BROKER
        return None

    def no_leader_reason(self, replica: Replica, now: Instant) -> str:
        """Return the most likely reason why there is no leader, with advice for the operator."""
        reason = self._diagnose_no_leader(replica, now)
        return f"{reason} {CONVERSION_NEEDS_QUORUM}" if replica.board.level < SERVED_LEVEL else reason

    def _diagnose_no_leader(self, replica: Replica, now: Instant) -> str:
        bootstrap, member = self._bootstrap, self._context.member
        if self.etcd_problem is not None:
            return self.etcd_problem
        silent = replica.peers.silent_voters(now)
        if not silent:
            return N_("There is no leader yet: the servers are electing one.")
        if bootstrap.refusal is not None:
            return bootstrap.refusal
        previous, current = self._context.addresses.endpoint(member), bootstrap.endpoint
        if replica.membership.find(member) is None:
            return (
                "This server is waiting for the leader to add it to the board. If that takes more than "
                "a few seconds, check that the other servers have a leader, and that their machines can "
                f"connect to {current}."
            )
        is_isolated = len(silent) == len(replica.membership.voters) - 1
        if previous != current and not bootstrap.is_reference_up(now) and is_isolated:
            return (
                f"There is no leader: this server moved from {previous} to {current}, and the other servers "
                "do not know the new address yet. Start the reference service (bulletin-reference), so "
                "that they can discover it."
            )
        return (
            f"There is no leader: no answer from {', '.join(silent)}. Check that they are running, and that their machines can"
            f" connect to {current}."
        )
