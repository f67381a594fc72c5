"""Simulates a disk in memory underneath the real SQLite. Its power can fail between any two operations.

::

    Store ─── Files ────▶ Mount ────────┐                  content: what the running system sees
                                        ├─▶ SimulatedDisk  synced:  what is durable
    SQLite ── DiskVFS ──▶ OpenedFile ───┘                  pending: the operations in between

``disk.py`` holds the files, their directory entries and the injected faults. ``mount.py`` is one process's
view of the disk, and implements :class:`bulletin.storage.disk.filesystem.Files`; ``vfs.py`` does the same for
SQLite. ``power_loss.py`` decides which unsynced operations survive a power loss.

- *Power loss.* :meth:`~tests.support.simulated_disk.disk.SimulatedDisk.cut_power` keeps none, all or a random
  subset of the unsynced operations, and may tear a file's last write at a sector boundary. Creating, renaming
  or removing a file is durable only once its directory is synced. ``image`` returns the disk as a power loss
  would leave it without changing the original, so a test can examine every moment of one run.
- *Crash points.* ``watch`` is called before each modifying operation, and ``stop_after`` ends the process, by
  power loss or ``kill``, before a chosen one. All later operations of that process fail, and tests must
  ignore anything that it reports afterwards.
- *Failed syncs* permanently drop a random subset of the pending writes, although the running system still
  sees them. As on Linux, a later successful sync does not bring them back.
- *Other faults.* ``flip`` flips a bit, ``capacity`` limits the disk's size, and ``fault`` can fail any
  operation.
- *Determinism.* All randomness comes from the disk's generator, in an order that the operations determine.
  :func:`~tests.support.simulated_disk.vfs.seed_sqlite` seeds SQLite's own generator, which salts the WAL.

Nothing here waits for a real disk. The only real files are empty placeholders, one per database, in a
temporary directory: SQLite's ``unix-excl`` VFS locks them and keeps the WAL index in memory, which ``apsw``
cannot do in Python.
"""
