"""The messages with which servers elect a leader, replicate the log and confirm reads.

:mod:`bulletin.core.wire.peers` encodes the fields in the order in which they are declared here.
"""

from collections.abc import Callable

from bulletin.core.value_class import value


@value
class LogMessage:
    """The base class of these messages.

    :param term: the sender's term.
    """

    term: int


Send = Callable[[bytes, LogMessage], object]
"""Sends a message to the peer with the given id. The message may be lost."""


# Elections


@value
class PreVoteRequest(LogMessage):
    """Asks whether the receiver would vote for a candidate whose log ends with this entry."""

    last_index: int
    last_term: int


@value
class PreVoteGranted(LogMessage):
    """Says that the sender would vote for the receiver."""


@value
class VoteRequest(LogMessage):
    """A Raft candidate's request for a vote. The fields identify the last entry of the candidate's log."""

    last_index: int
    last_term: int


@value
class VoteGranted(LogMessage):
    """Says that the sender's vote for the receiver is on disk."""


@value
class TimeoutNow(LogMessage):
    """Transfers leadership: the receiver starts an election without waiting for its timeout."""


@value
class StaleTerm(LogMessage):
    """Answers a message from an earlier term, so that its sender learns the current one."""


# Replication


@value
class AppendEntries(LogMessage):
    """Carries the entries that follow entry ``prev_index``. Without entries, it is the leader's heartbeat.

    :param commit: the leader's commit index.
    :param acknowledged: the last index that the receiver has acknowledged, according to the leader.
    :param trimmable: the last index that no follower needs any more.
    :param records: the entries, as records of the write-ahead log.
    """

    prev_index: int
    prev_term: int
    commit: int
    acknowledged: int
    trimmable: int
    records: list[bytes]


@value
class AppendAccepted(LogMessage):
    """Says that the sender has the leader's log on disk up to index ``match``."""

    match: int


@value
class AppendRejected(LogMessage):
    """A follower's reply that it lacks the entry just before those that the leader sent.

    :param match_hint: the last index at which the follower's log may still match the leader's.
    """

    match_hint: int


@value
class LogTrimmed(LogMessage):
    """Tells a follower that the leader has discarded its log up to and including entry ``prev_index``.

    A follower that lacks that entry needs a snapshot.
    """

    prev_index: int
    prev_term: int


# Linearizable reads


@value
class ReadIndexRequest(LogMessage):
    """Asks the leader for the index that the sender must apply before it answers its waiting reads."""

    request_id: int


@value
class ReadIndexReply(LogMessage):
    """Answers a :class:`ReadIndexRequest` with the leader's commit index."""

    request_id: int
    commit: int


@value
class LeaderCheck(LogMessage):
    """The leader's request that a follower confirm that it still recognizes the sender as leader.

    When the log is kept in etcd, this message also serves as the leader's heartbeat.
    """

    round: int


@value
class LeaderConfirmed(LogMessage):
    """Answers a :class:`LeaderCheck`: the sender still follows the receiver."""

    round: int
