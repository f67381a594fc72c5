"""A server's data on its disk, and backups of it.

::

    store.py           the tables in use, with their threads; ``worker.py`` is one thread
    tables.py          what is in the tables, and how rows are written and read; ``history.py`` reads pages
    database.py        creates, checks and opens the database file; ``upgrade.py`` converts data of earlier versions
    search.py          the full-text index
    copies.py          copies the tables to other servers
    log_files.py       the files of the log; ``load_legacy_log.py`` reads those of earlier versions
    directory.py       locks a directory; ``server_directory.py`` knows a server's files, its free space and its damage
    machine.py         time, threads and files (``files.py``), which tests replace
    backup.py          backups, and new boards from a backup or from old disks; ``remains.py`` reads a server's directory
    ranks.py, pool.py  the reference's data; the directories of a data pool

- *The tables follow the log.*  Rows are written after their log entries, without a sync.  If a power cut loses them, the next start
  restores them from the log.
- *Fail-stop.*  After a failed write or sync, the server stops instead of trying again.  The next start checks what is on the disk.
- *Checked when read*: each row has a checksum, which also covers its table and its key.
"""
