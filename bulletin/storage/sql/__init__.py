"""The SQLite database: its schema, reads, migrations and snapshots.

::

    database, tables             creates and opens the database; its schema and rows
    bulk_insert, blob_tables     inserts many rows at once; which files name which blobs
    history, clock_order         pages of one stream; several streams, ordered by their Lamport clocks
    parent_authors, uncounted    whom replies answer; the posts that don't count as unread
    author_scans, people         finds posts by author without the index; slow queries about people
    expiring_posts               finds and counts the posts that a retention limit would remove
    snapshots                    creates, receives and installs snapshots
    log_replay, load_check       loads the state machine; finds the rows that would prevent that
    stored_history               reads what tells whether two copies have the same history
    migrations, inline_pieces    migrate old formats; move their files out of the database
    legacy_mentions              adds the mentions to old posts, which store none
"""
