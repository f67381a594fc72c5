"""Finds the keys of a running board, for a client command that has no ``--data``."""

import os
from pathlib import Path
from typing import Final

from bulletin.roles.supervisor.layout import KEYS_FILE
from bulletin.runtime.exposure import is_announced, uses_keys
from bulletin.runtime.key_options import INTERNAL_KEYS_FILE
from bulletin.runtime.private_files import state_folder
from bulletin.transport.curve import CurveKeys, load_keys

SYSTEMD_DIRECTORIES: Final = (Path("/var/lib/bulletin/board"), Path("/etc/bulletin"))


def find_local_keys(reference: str) -> CurveKeys | None:
    """Return the keys that the reference at a loopback endpoint uses, or None if this user can't find any.

    The search covers the keys of roles that were started by hand, those of the systemd units, and each data
    directory in the working directory.
    """
    for directory in (state_folder(os.environ), *SYSTEMD_DIRECTORIES, *Path().glob("*/")):
        for file in (directory / KEYS_FILE, directory / INTERNAL_KEYS_FILE):
            keys = load_keys(file) if os.access(file, os.R_OK) and file.is_file() else None
            if keys is not None and is_announced(uses_keys(keys), [reference]):
                return keys
    return None
