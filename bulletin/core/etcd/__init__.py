"""The board's log in etcd, for boards of many servers, and for those who run etcd already.

::

    EtcdNode ──► Presence    the log as a server sees it, and the servers that are there
        │           │
        └──► Line ◄─┘        requests to one of etcd's members; ``keys.py`` makes their contents
              │
            Etcd             founds the board, sends the requests, and says why etcd can't be used (``advice.py``)

``roles/server/etcd.py`` sends by HTTP, and ``tests/support/fake_etcd.py`` is an etcd in memory.

etcd keeps old versions of all keys until it is told to *compact* them.  The board never does that: others may use the same etcd, and want
their history.  If a watch needs versions that are gone, the board reads the present keys instead.
"""
