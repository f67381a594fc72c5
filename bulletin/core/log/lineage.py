"""Decides how two copies of a board are related. Raft, snapshots, backup, restore and rescue use `compare`.

Raft guarantees that the more up-to-date of two logs has every entry that the other has committed. A quorum
that is started from an old copy breaks that guarantee. It keeps the cluster id and reuses terms and indexes,
so often only the posts' hash chains show the fork.
"""

from collections.abc import Callable, Mapping
from enum import Enum, auto

import attrs

ChainEnd = tuple[int, bytes]
"""The ``seq`` and the chain hash of a stream's last post. Edits don't change the hash."""


class Relation(Enum):
    """What one history is to another."""

    SAME = auto()
    ANCESTOR = auto()
    DESCENDANT = auto()
    FORKED = auto()
    UNKNOWN = auto()
    """They are of different boards, or differ in entries that may never have been committed."""


@attrs.frozen
class History:
    """What is known about one copy of a board. Without the posts, only terms and indexes are compared.

    :param term: the term of its last entry, which has this ``index``.
    :param committed: the last index that is known to be committed, or None if that was not recorded.
    :param heads: the end of each stream that has had posts, by stream number.
    :param committed_head: returns a stream's end as of ``committed``, or None if it had no post left.
    :param chain_at: returns the chain hash at a stream number and ``seq``, or None if that post was removed.
    """

    term: int
    index: int
    committed: int | None
    cluster: bytes = b""
    heads: Mapping[int, ChainEnd] = attrs.Factory(dict)
    committed_head: Callable[[int], ChainEnd | None] = lambda _number: None
    chain_at: Callable[[int, int], bytes | None] = lambda _number, _seq: None

    @property
    def end(self) -> tuple[int, int]:
        """Orders histories as a Raft election does: by the last term, then by length."""
        return self.term, self.index


def compare(one: History, other: History) -> Relation:
    """Return what ``one`` is to ``other``."""
    if one.cluster != other.cluster:
        return Relation.UNKNOWN
    if one.end == other.end:
        return Relation.SAME if _continues(one, other) and _continues(other, one) else Relation.FORKED
    newer, older = (one, other) if one.end > other.end else (other, one)
    if _continues(newer, older):
        return Relation.DESCENDANT if newer is one else Relation.ANCESTOR
    return Relation.UNKNOWN if older.committed is None and newer.term > older.term else Relation.FORKED


def _continues(newer: History, older: History) -> bool:
    # A leader only appends, but a later one may replace the entries that were not committed.
    required = older.index if newer.term == older.term or older.committed is None else older.committed
    if newer.term > older.term and newer.index <= required:
        return False
    for number, head in older.heads.items() - newer.heads.items():
        end = head if required == older.index else older.committed_head(number)
        if end is not None and not _has_had(newer, number, *end):
            return False
    return True


def _has_had(history: History, number: int, seq: int, chain: bytes) -> bool:
    last_seq, last_chain = history.heads.get(number, (0, b""))
    if last_seq <= seq:
        return (last_seq, last_chain) == (seq, chain)
    return history.chain_at(number, seq) in {chain, None}
