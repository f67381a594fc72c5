"""Finds the keys of a running board, for a client command that has no ``--data``."""

import os
from pathlib import Path

from bulletin.roles.machine.topology import Port
from bulletin.roles.supervisor.layout import INTERNAL_KEYS_FILE, KEYS_FILE, LAYOUT_FILE, load_layout
from bulletin.runtime.key_options import read_key_file
from bulletin.storage.offline.offline_reader import is_in_use
from bulletin.transport.curve import CurveKeys


def find_local_keys(reference_port: int) -> CurveKeys | None:
    """Return the keys of the board below the working directory whose reference runs on this port."""
    for key_file in (*Path().glob(f"*/{KEYS_FILE}"), *Path().glob(f"*/{INTERNAL_KEYS_FILE}")):
        directory = key_file.parent
        if os.access(directory / LAYOUT_FILE, os.R_OK) and (layout := load_layout(directory)):
            _, base_port = layout
            if base_port + Port.REFERENCE == reference_port and is_in_use(directory):
                return read_key_file(key_file)
    return None
