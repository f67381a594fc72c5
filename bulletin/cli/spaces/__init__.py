"""The ``space`` command.

::

    command         its subcommands, and their arguments
    actions         creates and manages one space
    enrolment_file  reads a registrar's CSV file
    sync_plan       compares that file with the board
    sync            shows the plan, and carries it out
"""
