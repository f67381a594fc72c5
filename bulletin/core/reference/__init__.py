"""The logic of the reference, without I/O: ranks, liveness, cluster bootstrap and clock synchronization.

::

    coordinator     handles the servers' requests
    registration    its data
    clock_sync      runs the rounds of clock synchronization

Servers need the reference to bootstrap a cluster, to discover each other, and for the board's time. A running
cluster keeps working while the reference is down.

**A second cluster is never bootstrapped.** An empty server does nothing until it has the bootstrap document, and
the reference syncs that document to disk before any server gets it. A reference that has lost its disk
bootstraps nothing once it has heard from one server with data, and learns the document from that server. The
document's ranks replace any that were assigned in the meantime. A server whose rank has changed is told
``unknown`` at its next heartbeat, and registers again.

A rank belongs to a name, but membership belongs to the random id of a data directory. So a server with a
member's name and an empty directory gets that name's rank, but is not a member.
"""
