"""The event counters behind a server's metrics."""

from collections import Counter
from typing import Final

import attrs

LOG_EVENTS: Final = (
    *("pre_campaigns", "campaigns", "elected", "stepped_down_by_disk", "stepped_down_by_quorum"),
    *("transfers_begun", "transfers_taken", "append_rejected", "truncations", "log_trimmed"),
    *("snapshots_begun", "snapshots_abandoned", "snapshots_installed"),
    *("snapshot_parts_sent", "snapshot_parts_received"),
)
"""The label values of the metric ``bulletin_log_events_total``."""


@attrs.define
class ServerCounters:
    """Event counts since the server started.

    :param malformed: messages that could not be decoded, by the kind of sender.
    :param dropped: messages that were meant for another server or an earlier session.
    :param rows: rows written to the tables.
    :param blob_bytes_fetched: bytes of files that came from peers.
    :param events: replication events, by their names in :data:`LOG_EVENTS`.
    """

    malformed: dict[str, int] = attrs.Factory(lambda: dict.fromkeys(("peers", "brokers", "reference"), 0))
    dropped: dict[str, int] = attrs.Factory(lambda: dict.fromkeys(("peer_frames", "requests"), 0))
    rows: int = 0
    blob_bytes_fetched: int = 0
    events: Counter[str] = attrs.Factory(lambda: Counter(dict.fromkeys(LOG_EVENTS, 0)))
