"""The interface and data formats of a server's store, without I/O.

::

    interface        the store's interface
    blobs            the interfaces for the contents of files
    errors           its exceptions
    people_pages     the results of its queries about people
    records          the encoding of table rows, with a checksum over table, key and body
    settings_scan    verifies or decodes the whole table of settings
    snapshots        the chunks in which a snapshot is sent to a peer

:mod:`bulletin.storage` implements the store on disk, and :mod:`tests.equipment.simulation.store` in memory.
"""
