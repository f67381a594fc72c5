"""Reads, copies and moves a server's data from another process.

::

    offline_reader, backup_file    open a server's data; open a backup
    siblings, provenance           which board a directory belongs to; where that board came from
    server_lineage                 whether two servers' histories have forked
    blob_sources                   where a backup or a rescue finds the attachments
    offline_copy                   copies and verifies the tables
    repairs                        replays the log on that copy, and makes a recovery's changes
    later_data, backup_merge       read the board that a restore replaces; merge it into the copy
    offline_moves                  moves directories aside and into place
    offline_errors, bug_errors     explain failures; explain a failing command or an unreadable row
"""
