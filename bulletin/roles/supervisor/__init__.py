"""``bulletin-board``: runs all roles of a board on this machine and supervises them.

::

    service, child           starts, monitors and restarts the roles; tracks one of them
    health_reports           carries the roles' reports of their health
    join, machine_changes    joins another machine's board; handles changes of the board's machines
    options                  parses the options, locks the data directory and reserves the ports
    layout                   assigns each role its ports and options
    local_keys               finds a running board's keys, for ``clocks`` and ``/servers``
    identity                 checks that the directory is consistent, and no copy of a running machine
    fork, logs               runs a role in a child process; writes and rotates the log files
    metrics                  serves the metrics of all roles at one address
    banner                   prints the link, the QR code and the first commands to type
    readiness, warnings      report unready roles and new leaders; the board's other problems
    page_url                 keeps the base of links at this machine's address
    setup_link               issues a setup link if the board has no administrator
"""

from typing import TYPE_CHECKING

from bulletin.roles.supervisor.options import Options

if TYPE_CHECKING:
    from bulletin.runtime.process import Process

__all__ = ["Options", "makeService"]


def makeService(options: Options) -> Process:
    """Create the twistd service for ``bulletin-board``."""
    # Commands import this package for the layout alone, and shouldn't wait for the service's imports.
    from bulletin.roles.supervisor.service import make_supervisor  # noqa: PLC0415

    return make_supervisor(options)
