"""Compatibility tests against the data and command output that earlier versions produced.

- ``test_stored.py`` opens the recorded boards in ``2834dba/`` (format 6) and ``format-*/``.
- ``record_stored.py`` records such boards with any revision.
- ``test_commands.py`` compares machine-readable command output with ``commands.txt``.
- ``commands.py`` regenerates that file.
"""
