"""The replicated log by Raft, as described in "Consensus: Bridging Theory and Practice" (Ongaro, 2014).

::

    node               the log interface for the server, the follower's side of replication, and reads
    election           pre-votes, votes, and the changes between follower, candidate and leader
    leader             the leader's side of replication, membership changes and reads
    state              the state that all of these share
    divergence         the check that a leader's log continues the committed entries
    write_ahead_log    the entries, term and vote on this server's disk

The messages are declared in :mod:`bulletin.core.log.messages`.
A server sends no vote or acknowledgement until the data behind it is on disk; see :meth:`WriteAheadLog.when_synced`.
"""
