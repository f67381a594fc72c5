"""What an earlier version stored and printed, and tests that today's version still opens and prints it.

``test_stored.py``    opens the boards in ``2834dba/``, which that revision stored (format 6), and those in ``format-8/``
``record_stored.py``  records such boards with any revision
``test_commands.py``  compares what programs rely on with ``commands.txt``, which has all that the commands print
``commands.py``       writes that file anew
"""
