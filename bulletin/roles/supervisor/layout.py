"""Assigns ports and options to the roles of a board, and stores the layout in ``board.json``."""

import json
import socket
from collections.abc import Iterator, Mapping
from pathlib import Path
from string import digits
from typing import Any, Final

import attrs

from bulletin.core.server.config import JOIN_ONLY
from bulletin.roles.machine.topology import DEFAULT_BASE_PORT, Machine, Port, server_name
from bulletin.roles.machine.topology_file import TOPOLOGY_FILE, read_if_present
from bulletin.runtime.errors import UsageError
from bulletin.runtime.exposure import is_behind_proxy
from bulletin.runtime.key_options import NO_KEYS
from bulletin.storage.disk.filesystem import replace_durably
from bulletin.storage.offline.siblings import find_board_id
from bulletin.transport.curve import ENCRYPTED_PORT_OFFSET, encrypted_endpoint, for_clients

HOST: Final = "127.0.0.1"
DEFAULT_DATA: Final = "bulletin-data"
DEFAULT_SERVERS: Final = 3
SERVERS_MAX: Final = 15

WEB_PORT_OFFSET: Final = int(Port.WEB)
"""The offset of the web page's default port from the broker's port."""

LAYOUT_FILE: Final = "board.json"
KEYS_FILE: Final = "keys"
HEALTH_PORTS_FILE: Final = "pages.json"
"""The file in the data directory that lists each role's health port, for ``bulletin-admin``."""

_SERVER_OPTIONS: Final = (
    "retain-seconds",
    "address",
    "closed-until-setup",
    "push-origins",
    "no-push",
    "smtp",
    "mail-from",
    "mail-rate",
    "files",
)
_WEB_OPTIONS: Final = ("address", "hostnames", "origins", "file-cache", "no-previews")
"""The options of ``bulletin-board`` that it passes on unchanged, to its servers and to its web role."""

SHARED_OPTIONS: Final = frozenset({"open", "encrypted-only", "log", *_SERVER_OPTIONS, *_WEB_OPTIONS})
"""The options that a new machine inherits when it joins."""

REMEMBERED_OPTIONS: Final = SHARED_OPTIONS | {"metrics"}
"""The options that each machine remembers, if the board has several."""

_INTERNAL_ENDPOINT_OPTIONS: Final = frozenset({"servers", "publishers", "joining", "gossip"})
_CLIENT_ENDPOINT_OPTIONS: Final = frozenset({"clients", "subscribers"})
"""The names of the options that hold the endpoints to which clients connect."""


@attrs.frozen
class RoleSpec:
    """The command and options of one supervised process.

    :param name: the role's name, followed by a number for servers, such as ``server2``.
    :param options: values by option name. A flag's value is the empty string.
    :param encrypts_clients: whether each client port has an encrypted counterpart.
    """

    name: str
    options: dict[str, str]
    encrypts_clients: bool = False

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
            if name in _CLIENT_ENDPOINT_OPTIONS and self.encrypts_clients:
                yield f"{name}, encrypted", encrypted_endpoint(endpoint)


def required_ports(servers: int, base_port: int, *, with_keys: bool = False) -> tuple[int, ...]:
    """Return the ports that a board needs, except for the web page's port and the health ports."""
    plain = (*range(base_port, base_port + 4), *range(base_port + 5, base_port + 6 + servers))
    encrypted = (base_port + ENCRYPTED_PORT_OFFSET, base_port + 3 + ENCRYPTED_PORT_OFFSET)
    return (*plain, *encrypted) if with_keys else plain


def agent_ports(base_port: int) -> tuple[int, ...]:
    """Return the further ports that a machine needs once its board spans several."""
    return base_port + Port.JOINING, base_port + Port.GOSSIP


def plan_roles(options: Mapping[str, Any], machine: Machine | None = None) -> list[RoleSpec]:
    """Return the roles of this machine, in the order in which their health ports are assigned.

    :param options: the parsed options of ``bulletin-board``.
    :param machine: this machine's record in the topology, or None if the board has never had a second machine.
    """
    base, data = options["base-port"], options["data"]
    public_host = "*" if options["open"] else HOST
    internal_host = HOST if machine is None or machine.host == HOST else "*"

    def at(host: str, port: int) -> str:
        return f"tcp://{host}:{base + port}"

    def passed_on(*names: str) -> dict[str, str]:
        values = {name: "" if options[name] is True else options[name] for name in names if options.get(name)}
        return {
            name: ",".join(map(str, value)) if isinstance(value, tuple) else str(value)
            for name, value in values.items()
        }

    log = {} if options["log"] is None else {"log": options["log"].url}
    keys = {"keys": NO_KEYS if options["keys"] is None else str(options["keys"].file)}
    encrypts_clients = for_clients(options["keys"]) is not None
    # The laboratory is a lesson, which students join without an invitation.
    is_exposed = (options["open"] or is_behind_proxy(options)) and not options.get("laboratory")
    reach = {"reached-at": "*" if is_exposed else HOST}
    common = keys if machine is None else keys | {"machines": str(data / TOPOLOGY_FILE)}
    is_alone = machine is None and not options.get("files") and options["log"] is None
    alone = {"one-machine": ""} if is_alone else {}
    serving = reach | ({"encrypted-only": ""} if options["encrypted-only"] else {})
    reference = {"reference": at(HOST, Port.REFERENCE)}
    numbers = machine.servers if machine else range(1, options["servers"] + 1)
    has_board = machine is not None or find_board_id(data / server_name(number) for number in numbers)

    def server(number: int) -> RoleSpec:
        name, port = server_name(number), Port.FIRST_SERVER + number - (machine.number if machine else 1)
        own = {"name": name, "listen": at(internal_host, port), "data": str(data / name)}
        others = {"broker": at(HOST, Port.SERVERS), "proxy": at(HOST, Port.PUBLISHERS), **reference}
        cluster = {"expect": str(JOIN_ONLY if has_board else options["servers"])}
        if machine is not None:
            cluster["advertise"] = at(machine.host, port)
        skews = {
            skew: str(options[skew][number])
            for skew in ("clock-offset", "clock-drift")
            if number in (options[skew] or {})
        }
        passed = passed_on(*_SERVER_OPTIONS, "trace", "hold-upgrade", "refuse-commands")
        return RoleSpec(name, own | reach | others | cluster | log | common | alone | passed | skews)

    broker = {"clients": at(public_host, Port.CLIENTS), "servers": at(internal_host, Port.SERVERS)}
    proxy = {
        "publishers": at(internal_host, Port.PUBLISHERS),
        "subscribers": at(public_host, Port.SUBSCRIBERS),
    }
    web = {
        "listen": f"{public_host}:{options['web-port']}",
        "broker": at(HOST, Port.CLIENTS),
        "proxy": at(HOST, Port.SUBSCRIBERS),
    }
    agent = {"joining": at(internal_host, Port.JOINING), "gossip": at(internal_host, Port.GOSSIP)}
    if options.get("join") is not None:
        agent["seed"] = str(options["join"])
    return [
        RoleSpec("broker", broker | common | serving, encrypts_clients),
        RoleSpec("proxy", proxy | keys | serving, encrypts_clients),
        RoleSpec(
            "reference",
            {"listen": at(internal_host, Port.REFERENCE), "data": str(data / "reference"), **common},
        ),
        *map(server, numbers),
        # Roles are forks, so the secret appears in no command line.
        RoleSpec("web", web | reach | reference | keys | alone | passed_on(*_WEB_OPTIONS, "sso-secret")),
        *([] if machine is None else [RoleSpec("machine", agent | common)]),
    ]


def load_layout(directory: Path) -> tuple[int, int] | None:
    """Return the stored number of servers and base port, or None if the directory has no board yet.

    Neither can change later, because the servers store each other's ports.

    :raises UserError: the file cannot be read.
    """
    path = directory / LAYOUT_FILE
    if (data := read_if_present(path)) is None:
        return None
    try:
        values = json.loads(data)
        servers, base_port = int(values["servers"]), int(values["base_port"])
        if not (1 <= servers <= SERVERS_MAX and 1 <= base_port <= 65_535):
            raise ValueError(values)
    except (ValueError, KeyError, TypeError, OverflowError, RecursionError) as error:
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


def free_port() -> int:
    """Return a free port chosen by the kernel."""
    with socket.create_server((HOST, 0)) as probe:
        return int(probe.getsockname()[1])
