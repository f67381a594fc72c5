"""Tells the servers what other machines can do, so that they close the board until its setup, and ``doctor`` warns.

A server that connects over loopback can't see where else the other roles listen. So an exposed role binds an
abstract socket, which is named after the internal port that the servers connect to.
"""

import errno
import socket
from collections.abc import Iterable, Mapping
from enum import Enum
from typing import Any, Final

from bulletin.runtime.option_types import Option, OptionType
from bulletin.transport.endpoints import is_loopback, is_loopback_host, is_on_network, is_wildcard

REACHED_AT: Final = Option(
    "reached-at",
    OptionType(str.strip),
    "where clients reach the board, if this service can't tell, as in a container. Anything but a loopback "
    "host closes the board until its setup",
)


class Exposure(Enum):
    """The kinds of access that other machines have to a board."""

    USE = "exposed"
    JOIN = "keyless"


_announcements: Final[list[socket.socket]] = []
"""They last as long as the process."""


def is_exposed(options: Mapping[str, Any], endpoints: Iterable[str]) -> bool:
    """Return whether other machines can reach a role that listens on these endpoints."""
    if options["reached-at"]:
        return not is_loopback_host(options["reached-at"])
    return is_behind_proxy(options) or any(map(is_on_network, endpoints))


def is_behind_proxy(options: Mapping[str, Any]) -> bool:
    """Return whether browsers reach the web role by a public name, although it may listen on loopback."""
    return bool(options.get("address") or options.get("hostnames"))


def announce_exposure(exposure: Exposure, internal_endpoints: Iterable[str]) -> None:
    """Tell the servers that connect to these endpoints over loopback that their board is exposed."""
    for name in _socket_names(exposure, internal_endpoints):
        announcement = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
        try:
            announcement.bind(name)
        except OSError as error:
            announcement.close()
            if error.errno != errno.EADDRINUSE:  # Otherwise another role has told them.
                raise
        else:
            _announcements.append(announcement)


def is_exposure_announced(exposure: Exposure, internal_endpoints: Iterable[str]) -> bool:
    """Return whether an exposed role on this machine serves the board of these endpoints."""
    with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as probe:
        return any(probe.connect_ex(name) == 0 for name in _socket_names(exposure, internal_endpoints))


def _socket_names(exposure: Exposure, endpoints: Iterable[str]) -> list[str]:
    local = (each for each in endpoints if is_loopback(each) or is_wildcard(each))
    return [f"\0bulletin-{exposure.value}:{each.rpartition(':')[2]}" for each in local]
