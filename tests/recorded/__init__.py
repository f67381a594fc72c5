"""Compatibility tests against the data and command output that earlier versions produced.

- ``test_stored.py`` opens the recorded boards in ``2834dba/`` (format 6) and ``format-*/``.
- ``test_hold.py`` checks that no upgrade is held on data that must be converted.
- ``record_stored.py`` records such boards with any revision.
- ``test_released_rules.py`` replays logs of the last release, which ``released_rules.py`` records.
- ``test_commands.py`` compares machine-readable command output with ``commands.txt``.
- ``commands.py`` regenerates that file.
"""
