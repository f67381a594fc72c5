"""``bulletin-board``: runs all roles of a board on this machine and supervises them.

- ``service.py`` starts, monitors and restarts the roles, and ``child.py`` tracks one of them.
- ``health_reports.py`` carries the roles' reports of their health.
- ``join.py`` joins another machine's board, and ``machine_changes.py`` handles changes of the board's machines.
- ``options.py`` parses the options, locks the data directory and reserves the ports.
- ``layout.py`` assigns each role its ports and options.
- ``identity.py`` checks before a start that the directory is consistent, and no copy of a running machine.
- ``fork.py`` runs a role in a child process, and ``logs.py`` writes and rotates the log files.
- ``metrics.py`` serves the metrics of all roles at one address.
- ``banner.py`` prints the link, the QR code and the first commands to type.
- ``readiness.py`` reports unready roles and new leaders, and ``warnings.py`` the board's other problems.
- ``page_url.py`` keeps the base of links at this machine's address.
- ``setup_link.py`` issues a setup link if the board has no administrator.
"""

from typing import TYPE_CHECKING

from bulletin.roles.supervisor.options import Options

if TYPE_CHECKING:
    from bulletin.runtime.process import Process

__all__ = ["Options", "makeService"]


def makeService(options: Options) -> "Process":
    """Create the twistd service for ``bulletin-board``."""
    # Commands import this package for the layout alone, and shouldn't wait for the service's imports.
    from bulletin.roles.supervisor.service import make_supervisor  # noqa: PLC0415

    return make_supervisor(options)
