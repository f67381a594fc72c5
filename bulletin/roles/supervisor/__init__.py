"""``bulletin-board``: runs all roles of a board on one machine and supervises them.

- ``service.py`` starts, monitors and restarts the roles.
- ``options.py`` parses the options, locks the data directory and reserves the ports.
- ``layout.py`` assigns each role its ports and options.
- ``fork.py`` runs a role in a child process, and ``logs.py`` writes and rotates the log files.
- ``banner.py`` prints the link, the QR code and the first commands to type.
"""
