"""Records in the table ``meta`` where a board came from, and when a backup was made.

A restore or a rescue changes the cluster id. These rows relate the new board to the old one. They reach its
other servers in their first snapshot, and from there every backup.
"""

import os
from collections.abc import Mapping
from typing import Any, Final

import apsw
import attrs

_INHERITED_ID_BYTES: Final = 8
_INHERITED_PREFIX: Final = "inherited:"


def successor_id(cluster: bytes) -> bytes:
    """Return the cluster id for a recovered board. It ends like the old one; see :func:`are_related`."""
    return os.urandom(len(cluster) - _INHERITED_ID_BYTES) + cluster[-_INHERITED_ID_BYTES:]


def are_related(one: bytes, other: bytes) -> bool:
    """Return whether two different boards stem from the same one. This needs the tables of neither."""
    return one != other and one[-_INHERITED_ID_BYTES:] == other[-_INHERITED_ID_BYTES:]


@attrs.frozen
class Provenance:
    """Where a board's data comes from.

    Times are in nanoseconds since the epoch. They are 0 if they were not recorded, as by earlier versions.

    :param origin: the cluster id before the first recovery.
    :param recovered: the time of the latest recovery.
    :param backed_up: the time of the backup, if the tables are a backup's.
    :param inherited: for the cluster id of each predecessor, the time up to which this board has its history.
    """

    origin: bytes
    recovered: int
    backed_up: int
    inherited: Mapping[bytes, int]

    def succeeds(self, backup: Provenance) -> bool:
        """Return whether this board stems from the same one as a backup, and was recovered after it was made."""
        return self.origin == backup.origin and self.recovered > max(backup.backed_up, backup.recovered)

    def shared_until(self, cluster: bytes, backup: Provenance) -> int:
        """Return the time up to which this recovered board has the same history as a backup.

        If this board was restored from an older backup, the result is earlier than the time of ``backup``.

        :param cluster: the backup's cluster id.
        """
        theirs = {**backup.inherited, cluster: backup.backed_up}
        shared = (min(time, theirs[each]) for each, time in self.inherited.items() if each in theirs)
        # The two may list no common predecessor, because earlier versions recorded none. A board of such a
        # version is older than all listed predecessors, or is a recovery that was abandoned. So the default
        # is the earliest known time.
        return max(shared, default=min([backup.backed_up, *self.inherited.values()]))


def read_provenance(tables: apsw.Connection, cluster: bytes) -> Provenance:
    def read(key: str, kind: str, default: bytes | int) -> Any:
        query = "SELECT value FROM meta WHERE key = ? AND typeof(value) = ?"
        return tables.execute(query, (key, kind)).get or default

    query = "SELECT key, value FROM meta WHERE key GLOB ? AND typeof(value) = 'integer'"
    rows: Any = tables.execute(query, (f"{_INHERITED_PREFIX}*",))
    inherited = {bytes.fromhex(key.removeprefix(_INHERITED_PREFIX)): time for key, time in rows}
    return Provenance(
        read("origin", "blob", cluster),
        read("recovered", "integer", 0),
        read("backed_up", "integer", 0),
        inherited,
    )


def record_backup(tables: apsw.Connection, now: int) -> None:
    tables.execute("INSERT OR REPLACE INTO meta VALUES ('backed_up', ?)", (now,))


def record_recovery(tables: apsw.Connection, old_cluster: bytes, now: int) -> None:
    old = read_provenance(tables, old_cluster)
    recovered = max(now, old.backed_up + 1, old.recovered + 1)  # a new machine's clock may be behind
    tables.execute("DELETE FROM meta WHERE key = 'backed_up'")
    tables.execute(
        "INSERT OR REPLACE INTO meta VALUES ('origin', ?), ('recovered', ?)", (old.origin, recovered)
    )
    inherited = _INHERITED_PREFIX + old_cluster.hex(), old.backed_up or recovered
    tables.execute("INSERT OR REPLACE INTO meta VALUES (?, ?)", inherited)
