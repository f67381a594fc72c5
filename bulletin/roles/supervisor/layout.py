"""Assigns ports and options to the roles of a board, and stores the layout in ``board.json``."""

import json
import socket
from collections.abc import Iterator, Mapping
from contextlib import suppress
from pathlib import Path
from string import digits
from typing import Any, Final

import attrs

from bulletin.runtime.errors import UsageError
from bulletin.storage.filesystem import replace_durably
from bulletin.transport.curve import ENCRYPTED_PORT_OFFSET, encrypted_endpoint

HOST: Final = "127.0.0.1"
DEFAULT_BASE_PORT: Final = 5555
DEFAULT_SERVERS: Final = 3
SERVERS_MAX: Final = 15

WEB_PORT_OFFSET: Final = 4
"""The offset of the web page's default port from the broker's port."""

LAYOUT_FILE: Final = "board.json"
KEYS_FILE: Final = "keys"
HEALTH_PORTS_FILE: Final = "pages.json"
"""The file in the data directory that lists each role's health port, for ``bulletin-admin``."""

_INTERNAL_ENDPOINT_OPTIONS: Final = frozenset({"servers", "publishers"})
_CLIENT_ENDPOINT_OPTIONS: Final = frozenset({"clients", "subscribers"})
"""The names of the options that hold the endpoints to which clients connect."""


@attrs.frozen
class RoleSpec:
    """The command and options of one supervised process.

    :param name: the role's name, followed by a number for servers, such as ``server2``.
    :param options: values by option name. A flag's value is the empty string.
    """

    name: str
    options: dict[str, str]

    def argv(self) -> list[str]:
        """Return the role's twistd command followed by its options."""
        arguments = (f"--{name}={value}" if value else f"--{name}" for name, value in self.options.items())
        return [f"bulletin-{self.name.rstrip(digits)}", *arguments]

    def endpoints(self) -> Iterator[tuple[str, str]]:
        """Yield ``(label, endpoint)`` for each endpoint on which the role listens.

        The label is the option's name, such as ``clients`` or ``clients, encrypted``. It is empty for
        ``--listen``.
        """
        for name, endpoint in self.options.items():
            if name == "listen":
                yield "", endpoint
            elif name in _INTERNAL_ENDPOINT_OPTIONS or (
                name in _CLIENT_ENDPOINT_OPTIONS and "encrypted-only" not in self.options
            ):
                yield name, endpoint
            if name in _CLIENT_ENDPOINT_OPTIONS and "keys" in self.options:
                yield f"{name}, encrypted", encrypted_endpoint(endpoint)


def required_ports(servers: int, base_port: int, *, with_keys: bool = False) -> tuple[int, ...]:
    """Return the ports that a board needs, except for the web page's port and the health ports."""
    plain = (*range(base_port, base_port + 4), *range(base_port + 5, base_port + 6 + servers))
    encrypted = (base_port + ENCRYPTED_PORT_OFFSET, base_port + 3 + ENCRYPTED_PORT_OFFSET)
    return (*plain, *encrypted) if with_keys else plain


def plan_roles(options: Mapping[str, Any]) -> list[RoleSpec]:
    """Return the roles of a board, in the order in which their health ports are assigned.

    :param options: the parsed options of ``bulletin-board``.
    """
    base, data = options["base-port"], options["data"]
    public_host = "*" if options["open"] else HOST
    broker, servers, publishers, proxy, _, reference = (f"tcp://{HOST}:{base + n}" for n in range(6))
    log = {} if options["log"] is None else {"log": options["log"].url}
    keys = {} if options["keys"] is None else {"keys": str(options["keys"].file)}
    serving = {**keys, "encrypted-only": ""} if options["encrypted-only"] else keys

    def server(number: int) -> RoleSpec:
        name = f"server{number}"
        own = {"name": name, "listen": f"tcp://{HOST}:{base + 5 + number}", "data": str(data / name)}
        others = {"broker": servers, "proxy": publishers, "reference": reference}
        skews = {
            skew: str(options[skew][number])
            for skew in ("clock-offset", "clock-drift")
            if number in (options[skew] or {})
        }
        return RoleSpec(name, {**own, **others, "expect": str(options["servers"]), **log, **keys, **skews})

    board = {"broker": broker, "proxy": proxy, "reference": reference}
    page = {name: ",".join(options[name]) for name in ("hostnames", "origins") if options[name]}
    return [
        RoleSpec("broker", {"clients": f"tcp://{public_host}:{base}", "servers": servers, **serving}),
        RoleSpec(
            "proxy", {"publishers": publishers, "subscribers": f"tcp://{public_host}:{base + 3}", **serving}
        ),
        RoleSpec("reference", {"listen": reference, "data": str(data / "reference"), **keys}),
        *(server(number + 1) for number in range(options["servers"])),
        RoleSpec("web", {"listen": f"{public_host}:{options['web-port']}", **board, **keys, **page}),
    ]


def load_layout(directory: Path) -> tuple[int, int] | None:
    """Return the stored number of servers and base port, or None if the directory has no board yet.

    Neither can change later, because the servers store each other's ports.

    :raises UsageError: the file cannot be read.
    """
    path = directory / LAYOUT_FILE
    try:
        values = json.loads(path.read_bytes())
        servers, base_port = int(values["servers"]), int(values["base_port"])
        if not (1 <= servers <= SERVERS_MAX and 1 <= base_port <= 65_535):
            raise ValueError(values)
    except FileNotFoundError:
        return None
    except (OSError, ValueError, KeyError, TypeError, OverflowError, RecursionError) as error:
        raise UsageError(
            f"{path} cannot be read; it must contain the number of servers and the broker's port, like "
            f'this: {{"servers": {DEFAULT_SERVERS}, "base_port": {DEFAULT_BASE_PORT}}}'
        ) from error
    return servers, base_port


def save_layout(directory: Path, layout: tuple[int, int]) -> None:
    """Store the number of servers and the base port in the data directory.

    :raises UsageError: the file cannot be written.
    """
    path = directory / LAYOUT_FILE
    try:
        text = json.dumps(dict(zip(("servers", "base_port"), layout, strict=True)))
        replace_durably(path, text.encode() + b"\n")
    except OSError as error:
        raise UsageError(f"{path} cannot be written: {error.strerror}") from error


def reserve_port(port: int) -> socket.socket | None:
    """Reserve a port against other boards until the returned socket is closed. Return None if it is in use.

    The roles take a few seconds to start listening. If another board took the same ports meanwhile, its
    servers would join this board.
    """
    # Like a port, an abstract socket's name is unique in its network namespace and freed when the process
    # exits.
    reservation = socket.socket(socket.AF_UNIX)
    with suppress(OSError):
        reservation.bind(f"\0bulletin-board:{port}")
        if is_port_free(port):
            return reservation
    reservation.close()
    return None


def is_port_free(port: int) -> bool:
    """Return whether a port can be bound."""
    with socket.socket() as probe:
        probe.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        try:
            # Bind without listening: a waiting client would connect to the probe, and some ZeroMQ clients
            # never reconnect.
            probe.bind((HOST, port))
        except (OSError, OverflowError):  # OverflowError: the port is above 65535
            return False
    return True


def free_port() -> int:
    """Return a free port chosen by the kernel."""
    with socket.create_server((HOST, 0)) as probe:
        return int(probe.getsockname()[1])
