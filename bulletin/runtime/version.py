"""The version that this process runs, and the one that is installed. An upgrade changes only the latter."""

from functools import cache
from importlib import metadata


def installed_version() -> str:
    """Read the version of the installed package from the disk."""
    try:
        return metadata.version("bulletinboard")
    except metadata.PackageNotFoundError:
        return "(not installed)"


@cache
def version() -> str:
    """Return the running version. Every service logs it at its start, and forked roles inherit it."""
    return installed_version()


def describe_versions() -> str:
    """Return the text of ``--version``."""
    return f"BulletInBoard {version()}, Twisted {metadata.version('twisted')}"
