"""Finds the keys of a running board, for a client command that has no ``--data``."""

import os
from pathlib import Path
from typing import Final

from bulletin.roles.machine.topology import Port
from bulletin.roles.supervisor.layout import INTERNAL_KEYS_FILE, KEYS_FILE, load_layout
from bulletin.runtime.key_options import read_key_file
from bulletin.storage.offline.offline_reader import is_in_use
from bulletin.transport.curve import CurveKeys

SYSTEMD_DATA: Final = Path("/var/lib/bulletin/board")


def find_local_keys(reference_port: int) -> CurveKeys | None:
    """Return the keys of the board whose reference runs on this port, if its data is here or systemd's."""
    for directory in (*Path().glob("*/"), SYSTEMD_DATA):
        files = (directory / name for name in (KEYS_FILE, INTERNAL_KEYS_FILE))
        key_file = next((file for file in files if os.access(file, os.R_OK)), None)
        if key_file is not None and is_in_use(directory) and (layout := load_layout(directory)):
            _, base_port = layout
            if base_port + Port.REFERENCE == reference_port:
                return read_key_file(key_file)
    return None
