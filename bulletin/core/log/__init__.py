"""The parts of the replicated log that the Raft and etcd implementations share.

::

    interface           the log's interface, and the encoding of entries
    compaction_holds    which entries peers still need
    lineage             whether two copies of a board have the same history
    membership          the bootstrap document, which counts as entry 1, and later memberships
    messages            the messages for elections, replication and reads

A command's position in the log is ``index * 2**16 + offset``, with offsets from 1, so positions have gaps.
"""
