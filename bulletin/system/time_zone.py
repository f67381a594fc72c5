"""Finds the name of this machine's time zone."""

import os
from pathlib import Path

from bulletin.core.notifications.quiet_hours import find_zone


def local_zone() -> str:
    """Return the name of this machine's time zone, or an empty string if it has no IANA name."""
    path = os.environ.get("TZ") or Path("/etc/localtime").resolve().as_posix()
    return find_zone(path.removeprefix(":").rpartition("zoneinfo/")[2]) or ""
