"""Appends ``+COUNT.gHASH`` to the version in setup.cfg when building from a git clone.

``pip install --upgrade`` from git replaces an installation only if the version differs.

``COUNT`` is the number of commits, and ``HASH`` the last one's hash. In a shallow clone, ``COUNT`` is 0, which
means unknown. Within one release, ``bulletin upgrade`` can tell which of two builds is older only if both have
a ``COUNT`` above 0.
"""

import subprocess
import sys
from pathlib import Path

from setuptools import setup

ROOT = Path(__file__).parent


def git(*arguments: str) -> str:
    return subprocess.check_output(["git", *arguments], cwd=ROOT, text=True).strip()  # noqa: S603, S607


def local_version() -> str:
    """Return the version's suffix, or an empty string if the commit is unknown."""
    if not (ROOT / ".git").exists():  # git itself would also find a repository around an unpacked archive
        return ""
    try:
        is_shallow = git("rev-parse", "--is-shallow-repository") == "true"
        count = "0" if is_shallow else git("rev-list", "--count", "HEAD")  # 0 means unknown
        return f"+{count}.g{git('rev-parse', 'HEAD')[:8]}"
    except (OSError, subprocess.CalledProcessError) as error:
        sys.stderr.write(f"The version will not name the commit: {error}\n")
        return ""


# An sdist saves tag_build in its setup.cfg, so a wheel that is built from it has the same version.
setup(options={"egg_info": {"tag_build": suffix}} if (suffix := local_version()) else {})
