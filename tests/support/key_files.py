"""Key files for tests that don't need what ``create_key_file`` searches for: a key that needs no quoting."""

import zmq

from bulletin.runtime.key_options import write_key_file
from bulletin.transport.curve import CurveKeys


def any_key_file(file):
    keys = CurveKeys(*zmq.curve_keypair(), file)
    write_key_file(keys)
    return keys
