"""Stores a server's data on disk, and makes backups of it.

::

    store                       a running server's store and its threads
    data_pool                   assigns directories to servers that share a command line
    reference_state             the reference's data
    import_spool                sorts the posts of an import
    prefixes                    records the prefixes that a board uses in etcd and S3
    disk/                       directories, locks, the files of the Raft log, and the threads that write them
    sql/                        the SQLite database: its schema, reads, migrations and snapshots
    blobs/                      the contents of attachments, in a directory or in an S3 bucket
    indexes/                    the search index, which also finds threads, mentions and unread posts
    offline/                    reads, copies and moves a server's data from another process
    recovery/                   backup, restore and rescue

- *The tables follow the log.* Rows are written after their log entries, without an fsync. If a power loss undoes them, the
  next start replays them from the log.
- *Fail-stop.* After a failed write or fsync, the server exits instead of retrying. The next start checks what is on the disk.
- *Verified on read.* Each row has a checksum, which also covers its table and its key.
"""
