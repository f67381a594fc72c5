"""The configuration of a server."""

from typing import Final

import attrs

from bulletin.core.levels import NEWEST_LEVEL
from bulletin.core.limits import (
    ENTRIES_RETAINED,
    LOG_RETENTION_SECONDS,
    MEMBERS_MAX,
    MIB,
)

JOIN_ONLY: Final = MEMBERS_MAX
"""The ``expect`` of a server whose board exists already. If it is empty, it waits instead of bootstrapping another."""

JOIN_ONLY_WORD: Final = "join"
"""How operators spell `JOIN_ONLY`."""

SCAN_INTERVAL_SECONDS: Final = 5.0
"""The pause between two scans of all channels for expired posts."""


@attrs.frozen
class ServerConfig:
    """The configuration with which a server is started.

    :param endpoint: the address that its peers connect to.
    :param expect: the number of servers that bootstrap a new board, or :data:`JOIN_ONLY`.
    :param brokers: the number of brokers, which are numbered from 0.
    :param flat_publications: whether to publish posts in the flat format only.
    :param clock_offset: an artificial clock error in seconds, for testing clock synchronization.
    :param clock_drift_ppm: the rate at which that error grows.
    :param retained: the number of entries that the log keeps for absent servers.
    :param retain_seconds: how long the log keeps the entries that an absent server lacks.
    :param free_bytes_min: the free disk space in bytes below which the server refuses writes.
    :param version: the program's version, which is reported to the reference.
    :param retention_scan_seconds: the interval between two scans for expired posts.
    :param blob_reservation_seconds: how long a new blob is kept although no file has it. It must be the same on all servers.
    :param blob_location: names the shared store for blobs, if there is one. It should be the same on all servers.
    :param admin_command: how the operator types the admin command for this server, for use in messages.
    :param requires_policy: whether to accept no client requests while the board has no stored access policy.
    :param trace: whether to log each request, replication and clock round.
    :param holds_upgrade: whether the board's level may rise only at the operator's request.
    :param refused_commands: the names of the kinds of command that the server doesn't propose.
    :param has_one_machine: whether all peers are known to run on this machine.
    :param newest_level: the highest level that the server offers. Tests lower it.
    """

    name: str
    endpoint: str
    expect: int = 3
    brokers: int = 1
    flat_publications: bool = False
    clock_offset: float = 0.0
    clock_drift_ppm: float = 0.0
    retained: int = ENTRIES_RETAINED
    retain_seconds: float = LOG_RETENTION_SECONDS
    free_bytes_min: int = 64 * MIB
    version: str = "(unknown)"
    retention_scan_seconds: float = SCAN_INTERVAL_SECONDS
    blob_reservation_seconds: float = 15.0
    blob_location: str = ""
    admin_command: str = "bulletin"
    requires_policy: bool = False
    trace: bool = False
    holds_upgrade: bool = False
    has_one_machine: bool = False
    newest_level: int = NEWEST_LEVEL
    refused_commands: frozenset[str] = frozenset()
