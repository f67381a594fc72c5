"""Recognizes histories that Raft rules out, but that arise when a quorum is started from an old copy of its data."""

from typing import Final

from bulletin.core.log.lineage import History, Relation, compare
from bulletin.core.raft.write_ahead_log import WriteAheadLog

FORKED_SNAPSHOT: Final = -1
"""A store returns this in place of the next offset if a complete snapshot lacks posts that its own tables have."""


class Diverged(Exception):
    """Two logs differ at an index where Raft guarantees that they match."""


class Forked(Diverged):
    """The leader's log does not continue this server's committed entries, which remain intact."""


def check_continues(raft_log: WriteAheadLog, commit: int, index: int, term: int) -> None:
    """Check that a leader whose entry ``index`` has this term can have all entries up to ``commit``.

    Terms never fall along a log, which also bounds those of trimmed and of future entries.

    :raises Forked: it can't.
    """
    nearest = max(raft_log.first - 1, min(index, commit))
    own = History(raft_log.term_of(nearest), nearest, committed=nearest)
    if compare(own, History(term, index, committed=index)) is Relation.FORKED:
        raise Forked(f"the leader contradicts the committed entry {nearest}")
