"""The version that this process runs, and the one that is installed. An upgrade changes only the latter."""

import sys
from functools import cache
from pathlib import Path


def installed_version(package: str = "bulletinboard") -> str:
    """Read the version of an installed package from the disk."""
    from importlib import metadata  # noqa: PLC0415 - slow to import, and most commands need no version

    try:
        return metadata.version(package)
    except metadata.PackageNotFoundError:
        return "(not installed)"


def installation_stamp() -> list[int]:
    """Return a value that changes when pip installs a package. It is much cheaper than `installed_version`."""
    return [path.stat().st_mtime_ns for path in map(Path, sys.path) if path.is_dir()]


@cache
def version() -> str:
    """Return the running version. Every service logs it at its start, and forked roles inherit it."""
    return installed_version()


def describe_versions() -> str:
    """Return the text of ``--version``."""
    return f"BulletInBoard {version()}, Twisted {installed_version('twisted')}"
