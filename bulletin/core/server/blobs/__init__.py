"""Replicates the contents of files outside the log. ``docs/internals/files.md`` explains the design.

::

    service        connects the parts below to the server's messages and timers
    local          this server's own blobs, and the reservations that protect new ones
    fetcher        fetches blobs from peers
    shared_reads   batches and caches the reads of downloads from a shared store
    shared_writes  batches the writes of uploads to a shared store
    uploads        brings new blobs onto a quorum before their command is proposed
    room           hands the leadership to a server that has disk space for uploads
    inventory      finds missing and damaged blobs, and fetches them in the background
    collector      removes the blobs that no file has
    claim          keeps a copy of the board from removing blobs in a shared store

:mod:`bulletin.core.server.file_requests` has the steps of uploads and downloads, and
:mod:`bulletin.core.server.cluster.blob_census` counts the copies on all servers.

Pitfalls:

- **The state machine never looks at blobs.** Servers have different ones, and must decide alike.
- **Blobs are shared.** Files with equal pieces name the same blob, so a deletion can race with an upload.
- **A hash is no credential.** Clients send bytes and file ids. Only servers put hashes into commands.
"""
