"""The replicated log in etcd, for large clusters and for operators who already run etcd.

::

    backend        bootstraps or joins the cluster, creates the log, and reports problems
    node           the log interface for the server
    erasure        deletes the batches that hold erased text
    leases         the registry of live servers
    requests       timeouts and failover between etcd's members
    keys           the key layout, and the contents of requests and responses
    error_hints    what the operator should do about an error

``roles/server/etcd_client.py`` sends the requests over HTTP, and ``tests/support/fake_etcd.py`` is an in-memory etcd.

etcd keeps old revisions of all keys until it is *compacted*. The board never compacts it, because other programs
that share it may need their history. If a watch needs revisions that are gone, the board reads the current keys
instead.
"""
