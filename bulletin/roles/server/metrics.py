"""A server's metrics, as tables of names, values and help texts."""

import math
from collections.abc import Iterator, Mapping
from typing import Any, Final

import attrs

from bulletin.core.clocks import SyncState
from bulletin.core.errors import Code
from bulletin.core.server.replica import Replica
from bulletin.core.server.server import ServerCore
from bulletin.core.store.interface import Store
from bulletin.monitoring.metrics import Sample

_REFUSALS: Final = dict.fromkeys((code.value.code for code in Code), 0)
"""A count of 0 for every refusal code, so that each metric series exists from startup.

Prometheus would miss the first increase of a series that appears only later.
"""

_ROLES: Final = ("follower", "pre-candidate", "candidate", "leader")


def _sample(name: str, value: float | None, help_: str, **labels: str) -> Sample:
    kind = "counter" if name.endswith("_total") else "gauge"
    return Sample(name, help_, math.nan if value is None else float(value), kind, labels)


def _labelled_samples(name: str, label: str, values: Mapping[str, float], help_: str) -> Iterator[Sample]:
    """Yield one sample for each value of a label."""
    for key, value in values.items():
        yield _sample(name, value, help_, **{label: key})


def _one_hot(kinds: Any, current: Any) -> dict[str, float]:
    return {kind.name.lower(): float(kind is current) for kind in kinds}


def disk_full_sample(*, full: bool) -> Sample:
    """Return the ``server_disk_full`` gauge, which is exported even if a full disk prevents startup."""
    return _sample("server_disk_full", full, "1 while the disk has too little free space for writes.")


def server_samples(server: ServerCore, store: Store) -> Iterator[Sample]:
    """Yield all metrics of a running server."""
    now, clock, counts, counters = server.now, server.time, server.requests.counts, server.counters
    replica, brokers = server.replica, server.brokers
    for row in (
        ("server_succeeded_total", counts.succeeded, "Requests that succeeded."),
        ("server_published_total", server.publisher.published, "Posts published by this server."),
        ("server_proposals", len(server.router.in_progress), "Requests in progress."),
        ("server_proposals_held", len(server.router.held), "Requests that wait for a leader."),
        ("server_queries", 0 if replica is None else len(replica.reads), "Read requests in progress."),
        (
            "server_empty",
            replica is None,
            "1 while the server is waiting for bootstrap or installing a snapshot.",
        ),
        (
            "blobs_missing",
            server.blobs.inventory.missing_count,
            "Pieces of files that this server lacks, or has damaged.",
        ),
        (
            "blob_bytes_fetched_total",
            counters.blob_bytes_fetched,
            "Bytes of files fetched from other servers.",
        ),
        ("server_clock", server.lamport.value, "The server's Lamport clock."),
        (
            "server_reference_heard",
            server.bootstrap.is_reference_up(now),
            "1 if the reference service answered in the last 3 seconds.",
        ),
        ("server_session", brokers.session, "The server's current session number with the brokers."),
        (
            "server_brokers_connected",
            brokers.connected_count(now),
            "Brokers that the server is connected to.",
        ),
        ("server_disk_rows_total", counters.rows, "Rows written to the database."),
        (
            "server_snapshot_bytes_sent_total",
            0 if replica is None else replica.snapshot_sender.sent_bytes,
            "Snapshot bytes sent to other servers.",
        ),
        ("server_disk_backlog_bytes", store.backlog, "Bytes waiting to be written to disk."),
        (
            "clock_correction_seconds",
            clock.correction(now),
            "Offset of the server's clock from the machine's clock, in seconds.",
        ),
        ("clock_bound_seconds", clock.error_bound(now), "Largest possible error of the server's clock."),
        (
            "clock_left_seconds",
            clock.remaining_correction(now),
            "Correction still to be applied to the server's clock, in seconds.",
        ),
        ("clock_steps_total", clock.steps, "Times that the server's clock was stepped."),
        (
            "clock_stepped_seconds",
            clock.stepped,
            "Sum of all clock steps, in seconds; backward steps are negative.",
        ),
    ):
        yield _sample(*row)
    rounds = attrs.asdict(server.clock_sync.counters)
    for family in (
        (
            "server_refused_total",
            "code",
            _REFUSALS | counts.refused,
            "Requests answered with an error, by error code.",
        ),
        ("server_later_total", "code", counts.later, "Requests handed back to the broker, by reason."),
        ("log_events_total", "event", counters.events, "Replication events, by name."),
        (
            "server_dropped_total",
            "what",
            counters.dropped,
            "Messages dropped because they were for another recipient or an earlier session.",
        ),
        (
            "server_malformed_total",
            "source",
            counters.malformed,
            "Malformed messages, by source.",
        ),
        (
            "clock_state",
            "state",
            _one_hot(SyncState, clock.state(now)),
            "1 for the current state of the server's clock.",
        ),
        ("clock_rounds_total", "what", rounds, "Clock synchronization rounds, by result."),
    ):
        yield from _labelled_samples(*family)
    if server.pusher is not None:
        pushes = server.pusher.dispatcher
        yield _sample("push_waiting", len(pushes.outbox), "Pushes that wait for a connection or a retry.")
        for result, count in pushes.counts.items():
            yield _sample("push_total", count, "Attempts to push, by result.", result=result)
    if (outbox := server.mailer.outbox) is not None:
        yield _sample(
            "mail_waiting", len(outbox.queued) + server.mailer.waiting, "Mails that wait to be sent."
        )
        for result, count in outbox.counts.items():
            yield _sample("mail_total", count, "Attempts to send a mail, by result.", result=result)
    yield disk_full_sample(full=server.disk.is_full)
    if replica is not None:
        yield from _log_samples(server, replica)


def _log_samples(server: ServerCore, replica: Replica) -> Iterator[Sample]:
    log, status, applied_state = replica.log, replica.log.status(), replica.board.applied_state()
    for row in (
        ("log_term", log.term, "The current election term."),
        ("log_leader_known", log.leader is not None, "1 if the server knows a leader."),
        ("log_last_index", status.last, "Index of the last log entry."),
        ("log_first_index", status.first, "Index of the first log entry that is still kept."),
        ("log_bytes", status.size, "Approximate size of the log."),
        (
            "log_behind",
            log.snapshot_source is not None,
            "1 while the server is waiting for or receiving a snapshot.",
        ),
        ("log_synced", status.synced, "Index of the last log entry on the disk."),
        ("log_commit", status.commit, "Index of the last committed log entry."),
        ("log_applied", replica.applied, "Index of the last log entry applied in memory."),
        ("log_written", replica.written, "Index of the last log entry written to the database."),
        ("log_lag", status.commit - replica.applied, "Committed log entries that are not applied yet."),
        (
            "log_trusted",
            not log.has_lost_entries,
            "0 if the server has lost log entries that it had acknowledged.",
        ),
        (
            "log_quarantined",
            log.has_lost_entries,
            "1 if the server is quarantined because its data directory is stale.",
        ),
        ("server_disk_writes_total", status.syncs, "Writes synced to the disk."),
        ("server_disk_entries_total", replica.applied, "Committed log entries that have reached the disk."),
        (
            "server_disk_seconds_total",
            status.sync_seconds,
            "Total time spent syncing writes to disk, in seconds.",
        ),
        ("log_stalled", status.stalled, "1 while the disk is stalled."),
        ("board_operations_total", applied_state.ordinal, "Write requests applied, excluding duplicates."),
        (
            "server_peers_dropped_total",
            replica.peers.dropped,
            "Peer messages dropped because of a wrong cluster, sender or recipient.",
        ),
    ):
        yield _sample(*row)
    roles = dict.fromkeys(_ROLES, 0.0) | {"leader" if log.is_leader else "follower": 1.0}
    followers = {replica.peers.name_of(follower.member) or "": follower for follower in log.followers()}
    behind = {name: follower.behind for name, follower in followers.items()}
    silent = {
        name: max(0.0, server.now.monotonic - follower.heard_at) for name, follower in followers.items()
    }
    for family in (
        ("log_role", "role", roles, "1 for the server's current role."),
        ("log_leader", "leader", {server.leader or "": 1.0}, "1 for the current leader."),
        (
            "log_follower_behind_entries",
            "follower",
            behind,
            "Log entries by which each follower lags; reported by the leader only.",
        ),
        (
            "log_follower_silent_seconds",
            "follower",
            silent,
            "Seconds since each follower last answered; reported by the leader only.",
        ),
        (
            "board_digest",
            "digest",
            {applied_state.digest.hex(): replica.applied},
            "The applied log index at which the state had this digest.",
        ),
    ):
        yield from _labelled_samples(*family)
