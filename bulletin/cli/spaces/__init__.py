"""The ``space`` command.

::

    command            its subcommands, and their arguments
    actions            creates and manages one space
    clearing           archives, limits and deletes whole spaces
    selection          finds the spaces that names and patterns mean
    preview            shows them before a bulk change
    sync_plan          compares a registrar's file with the board
    sync_preview       shows the plan, and the rows that it skips
    sync               makes the plan, and carries it out
"""
