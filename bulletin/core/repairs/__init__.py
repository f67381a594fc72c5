"""Describes a failing command to the operator, decides what a recovery may drop, and what a restore keeps.

::

    command_names    describes a command without its texts
    dropping         the rows and commands that may be dropped, and the audit entries for that
    later_board      what a restore knows about the board that it replaces
    second_attempt   that board, if it was itself restored from an older backup
    merge_scope      which people, channels and values it compares with that board
    merging          makes a restored backup keep that board's restrictions
    merge_report     counts what it has kept
"""
