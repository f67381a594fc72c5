"""The version of the installed package."""

from importlib import metadata


def version() -> str:
    """Return the installed version of this package."""
    try:
        return metadata.version("bulletinboard")
    except metadata.PackageNotFoundError:
        return "(not installed)"
