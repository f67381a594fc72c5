"""Describes a failing command to the operator, and decides what a recovery may drop.

::

    command_names    describes a command without its texts
    dropping         the rows and commands that may be dropped, and the audit entries for that
"""
