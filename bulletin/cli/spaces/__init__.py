"""The ``space`` and ``trash`` commands.

::

    command            the subcommands of ``space``, and their arguments
    actions            creates and manages one space
    defaults           the channels of a new space
    clearing           archives, limits, trashes and deletes whole spaces
    trash              lists, restores and deletes trashed spaces and channels
    selection          finds the spaces that names and patterns mean, and skips the doubtful matches
    preview            shows them before a bulk change
    sync_plan          compares a registrar's file with the board
    misread_names      stops a plan whose removals a wrongly guessed encoding could explain
    sync_preview       shows the plan, and the rows that it skips
    sync               makes the plan, and carries it out
"""
