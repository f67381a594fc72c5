"""Chooses the transport for the address that a user gives to ``bulletin connect``."""

import re
import socket
from typing import Final

from bulletin.transport.endpoints import WEB_PORT_OFFSET

PROBE_SECONDS: Final = 1.0

_DEFAULT_BROKER_PORT: Final = 5555
_ZMTP_SIGNATURE: Final = b"\xff"
_URL: Final = re.compile(r"(tcp|http)://([^/,#?]+?)(?::([0-9]{1,5}))?([/#?][^,]*)?", re.IGNORECASE)


def broker_address(address: str, *, has_board_key: bool = False) -> str:
    """Return the value of ``--broker`` for an address.

    An ``http`` URL selects the broker next to the web port if that answers, or if a board key asks for its
    encryption: a broker also names the board's other machines. Any other web address selects HTTP.
    """
    match = _URL.fullmatch(address.strip())
    if match is None:
        return address
    scheme, host, port, path = match.groups()
    is_web = scheme.lower() == "http"
    number = _DEFAULT_BROKER_PORT if port is None else int(port) - (WEB_PORT_OFFSET if is_web else 0)
    # A reverse proxy may serve several boards under different paths, and only one has the default port.
    is_behind_proxy = port is None and re.match("/[^#?]", path or "")
    if is_web and not has_board_key and (is_behind_proxy or not _is_broker(host.strip("[]"), number)):
        return address
    return host if port is None else f"{host}:{number}"


def _is_broker(host: str, port: int) -> bool:
    """Return whether a port greets like ZeroMQ. This blocks, so call it before the reactor runs."""
    try:
        with socket.create_connection((host, port), PROBE_SECONDS) as probe:
            return probe.recv(1) == _ZMTP_SIGNATURE
    except OSError, UnicodeError:
        return False
