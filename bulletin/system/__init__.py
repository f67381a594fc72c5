"""The differences between Linux, macOS and Windows that concern clients. The roles run only on Linux.

Client code uses `SYSTEM` instead of asking which system it runs on. ::

    interface        what `SYSTEM` provides
    unix, windows    its implementations. Both can be imported on every system
    paths            hides a difference between versions of Python
    shortages        recognizes errors that come from this process's limits
    time_zone        names the local time zone
"""

import sys
from typing import Final

from bulletin.system.interface import System
from bulletin.system.unix import Linux, MacOS, Unix
from bulletin.system.windows import Windows

__all__ = ["SYSTEM"]

_SYSTEMS: Final[dict[str, type[System]]] = {"linux": Linux, "darwin": MacOS, "win32": Windows}

SYSTEM: Final = _SYSTEMS.get(sys.platform, Unix)()
