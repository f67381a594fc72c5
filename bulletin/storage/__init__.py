"""Stores a server's data on disk, and makes backups of it.

::

    A running server
      store.py              the store and its threads; ``worker.py`` runs one thread
      tables.py             the schema, and reading and writing rows; ``history.py`` reads pages of posts
      clock_order.py        merges streams by Lamport clock, for ``updates``
      database.py           creates, checks and opens the SQLite file
      migrations.py         converts the data of earlier versions; ``legacy_log.py`` reads their log
      blob_directory.py     the contents of files; ``blob_worker.py`` runs its thread, ``blob_tables.py`` finds their users
      inline_pieces.py      moves the contents of files out of old rows
      s3_blobs.py           the contents of files in an S3 store; ``s3_bucket.py`` sends the requests
      s3_address.py         the option ``--files``; ``s3_switch.py`` moves a server's blobs into the store
      search.py             the search thread; ``search_index.py`` writes the index, ``search_queries.py`` reads it
      recipient_index.py    the index's table of mentions; ``legacy_mentions.py`` resolves those of old posts
      snapshots.py          sends and installs snapshots
      log_files.py          the files of the Raft log
      server_directory.py   the data directory: its files, free space and quarantine
      data_pool.py          assigns directories to servers that share a command line

    Offline commands
      backup.py, restore.py, rescue.py   one command each; ``offline_copy.py`` copies the tables for them
      upgrade_hold.py       remembers ``--hold-upgrade``
      backup_directory.py   incremental backups; ``backup_file.py`` opens a backup of either kind
      backup_blobs.py       copies the contents of files; ``blob_sources.py`` finds where they are
      offline_reader.py     opens a server's data read-only; ``log_reader.py`` reads its log
      backup_room.py        the disk space that a backup leaves to its board
      replacement.py        puts a rescued or restored board in the place of the old one
      offline_moves.py      moves data directories aside, including mount points
      import_spool.py       the temporary database in which ``bulletin import`` sorts its posts
      log_replay.py         applies log entries to the tables
      offline_errors.py     the error messages of these commands

    Shared
      stored_history.py     reads what ``core/log/lineage.py`` compares
      reference_state.py    the reference's data
      directory_lock.py     creates, syncs and locks directories
      environment.py        time, threads and files (``filesystem.py``), which tests replace

- *The tables follow the log.* Rows are written after their log entries, without an fsync. If a power loss undoes them, the
  next start replays them from the log.
- *Fail-stop.* After a failed write or fsync, the server exits instead of retrying. The next start checks what is on the disk.
- *Verified on read.* Each row has a checksum, which also covers its table and its key.
"""
