"""Tells users of other systems that the roles and the administration commands need Linux."""

import os
import sys
from typing import Final

from bulletin.core.errors import N_
from bulletin.runtime.environment import requested_language
from bulletin.system import SYSTEM

LINUX_ONLY: Final = N_(
    "A board's servers and administration commands run only on Linux, so on this computer use Docker or, on "
    "Windows, WSL."
)


def require_linux() -> None:
    """Exit with the status of a usage error, unless this system runs the servers."""
    if not SYSTEM.runs_servers:
        SYSTEM.prepare_output()
        sys.stderr.write(requested_language(sys.argv[1:], os.environ).translate(LINUX_ONLY) + "\n")
        sys.exit(2)
