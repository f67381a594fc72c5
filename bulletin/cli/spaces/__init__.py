"""The ``space`` command.

::

    command            its subcommands, and their arguments
    actions            creates and manages one space
    clearing           archives, limits and deletes whole spaces
    enrolment_columns  recognizes the headings of a registrar's CSV file
    enrolment_file     reads its rows
    sync_plan          compares that file with the board
    sync               shows the plan, and carries it out
"""
