"""Lets a role tell the other programs on its machine who can reach it.

A server that connects over loopback can't see where else the other roles listen, but must close an exposed
board until its setup. Likewise, ``clocks`` can't see which key file the reference uses. So a role announces
such a fact with an abstract socket, which is named after the fact and the role's internal port.
"""

import errno
import socket
from collections.abc import Iterable, Mapping
from typing import Any, Final

from bulletin.runtime.option_types import Option, OptionType
from bulletin.transport.curve import CurveKeys
from bulletin.transport.endpoints import is_loopback, is_loopback_host, is_on_network, is_wildcard

REACHED_AT: Final = Option(
    "reached-at",
    OptionType(str.strip),
    "where clients reach the board, if this service can't tell, as in a container. Anything but a loopback "
    "host closes the board until its setup",
)


EXPOSED: Final = "exposed"
"""The fact that other machines can use the board."""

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


def uses_keys(keys: CurveKeys) -> str:
    """Return the fact that a port admits only programs with these keys. It reveals only the public key."""
    return f"keys-{keys.public.decode()}"


def announce(fact: str, internal_endpoints: Iterable[str]) -> None:
    """Tell a fact to the programs that connect to these endpoints over loopback."""
    for name in _socket_names(fact, internal_endpoints):
        announcement = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
        try:
            announcement.bind(name)
        except OSError as error:
            announcement.close()
            if error.errno != errno.EADDRINUSE:  # Otherwise another role has told them.
                raise
        else:
            _announcements.append(announcement)


def is_announced(fact: str, internal_endpoints: Iterable[str]) -> bool:
    """Return whether a role on this machine has announced a fact for one of these endpoints."""
    with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as probe:
        return any(probe.connect_ex(name) == 0 for name in _socket_names(fact, internal_endpoints))


def _socket_names(fact: str, endpoints: Iterable[str]) -> list[str]:
    local = (each for each in endpoints if is_loopback(each) or is_wildcard(each))
    return [f"\0bulletin-{fact}:{each.rpartition(':')[2]}" for each in local]
