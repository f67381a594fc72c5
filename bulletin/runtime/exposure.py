"""Tells the servers that other machines can reach their board, so that they close it until its setup.

A server on loopback can't see where the broker, the proxy and the web role listen. But those roles then run
on its machine, or depend on one that does. So an exposed role binds an abstract socket, which is named after
the internal port that the servers connect to.
"""

import errno
import socket
from collections.abc import Iterable, Mapping
from typing import Any, Final

from bulletin.runtime.option_types import Option, OptionType
from bulletin.transport.endpoints import is_loopback, is_loopback_host, is_on_network, is_wildcard

REACHED_AT: Final = Option(
    "reached-at",
    OptionType(str.strip),
    "where clients reach the board, if this service can't tell, as in a container. Anything but a loopback "
    "host closes the board until its setup",
)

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


def announce_exposure(internal_endpoints: Iterable[str]) -> None:
    """Tell the servers that connect to these endpoints over loopback that their board is exposed."""
    for name in _socket_names(internal_endpoints):
        announcement = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
        try:
            announcement.bind(name)
        except OSError as error:
            announcement.close()
            if error.errno != errno.EADDRINUSE:  # Otherwise another role has told them.
                raise
        else:
            _announcements.append(announcement)


def is_exposure_announced(internal_endpoints: Iterable[str]) -> bool:
    """Return whether an exposed role on this machine serves the board of these endpoints."""
    with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as probe:
        return any(probe.connect_ex(name) == 0 for name in _socket_names(internal_endpoints))


def _socket_names(endpoints: Iterable[str]) -> list[str]:
    local = (each for each in endpoints if is_loopback(each) or is_wildcard(each))
    return [f"\0bulletin-exposed:{each.rpartition(':')[2]}" for each in local]
