"""Finds the keys of a running board, for a client command that has no ``--data``."""

import os
from pathlib import Path
from typing import Final

from bulletin.roles.machine.topology import Port
from bulletin.roles.supervisor.layout import INTERNAL_KEYS_FILE, KEYS_FILE, LAYOUT_FILE, load_layout
from bulletin.runtime.key_options import read_key_file
from bulletin.storage.offline.offline_reader import is_in_use
from bulletin.transport.curve import CurveKeys

SYSTEMD_DATA: Final = Path("/var/lib/bulletin/board")


def find_local_keys(reference_port: int) -> CurveKeys | None:
    """Return the keys of the board whose reference runs on this port, if its data is here or systemd's."""
    for directory in (*Path().glob("*/"), SYSTEMD_DATA):
        if os.access(directory / LAYOUT_FILE, os.R_OK) and (layout := load_layout(directory)):
            _, base_port = layout
            if base_port + Port.REFERENCE == reference_port and is_in_use(directory):
                files = directory / KEYS_FILE, directory / INTERNAL_KEYS_FILE
                return next((read_key_file(file) for file in files if file.exists()), None)
    return None
