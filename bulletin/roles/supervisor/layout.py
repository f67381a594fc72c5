"""The roles of a board, with their ports and options, and the file that remembers them."""

import json
import socket
from collections.abc import Iterator, Mapping
from contextlib import suppress
from pathlib import Path
from string import digits
from typing import Any, Final

import attrs

from bulletin.runtime.options import Mistake
from bulletin.storage.filesystem import replace_durably
from bulletin.transport.curve import ENCRYPTED_PORTS_ON, encrypted

HOST: Final = "127.0.0.1"
BASE_PORT: Final = 5555
SERVERS: Final = 3
SERVERS_MAX: Final = 15

WEB_PORT_ON: Final = 4
"""Distance from the broker's port to the page's default port."""

REMEMBERED: Final = "board.json"
KEYS: Final = "keys"
PAGES: Final = "pages.json"
"""Files in the data directory; the last one has the ports of the health pages, for ``bulletin-admin``."""

_ROLES: Final = frozenset({"servers", "publishers"})
_CLIENTS: Final = frozenset({"clients", "subscribers"})
"""Options with endpoints at which others connect."""


@attrs.frozen
class Role:
    """One process of the board.

    :param name: the name of its command; a server's number follows.
    :param options: the command's options and their values; a flag has none.
    """

    name: str
    options: dict[str, str]

    def words(self) -> list[str]:
        """Its command and the options, as they are typed."""
        given = (f"--{name}={value}" if value else f"--{name}" for name, value in self.options.items())
        return [f"bulletin-{self.name.rstrip(digits)}", *given]

    def endpoints(self) -> Iterator[tuple[str, str]]:
        """Where it listens, and for whom, if there are several."""
        for name, endpoint in self.options.items():
            if name == "listen":
                yield "", endpoint
            elif name in _ROLES or (name in _CLIENTS and "encrypted-only" not in self.options):
                yield name, endpoint
            if name in _CLIENTS and "keys" in self.options:
                yield f"{name}, encrypted", encrypted(endpoint)


def ports(servers: int, base_port: int, *, with_keys: bool = False) -> tuple[int, ...]:
    """The ports that a board needs, without those for browsers and health pages."""
    plain = (*range(base_port, base_port + 4), *range(base_port + 5, base_port + 6 + servers))
    encrypted = (base_port + ENCRYPTED_PORTS_ON, base_port + 3 + ENCRYPTED_PORTS_ON)
    return (*plain, *encrypted) if with_keys else plain


def lay_out(options: Mapping[str, Any]) -> list[Role]:
    """The roles of a board.  The health ports follow this order.

    :param options: those of ``bulletin-board``.
    """
    base, data = options["base-port"], options["data"]
    outside = "*" if options["open"] else HOST
    broker, servers, publishers, proxy, _, reference = (f"tcp://{HOST}:{base + n}" for n in range(6))
    log = {} if options["log"] is None else {"log": options["log"].url}
    keys = {} if options["keys"] is None else {"keys": str(options["keys"].file)}
    serving = {**keys, "encrypted-only": ""} if options["encrypted-only"] else keys

    def server(number: int) -> Role:
        name = f"server{number}"
        own = {"name": name, "listen": f"tcp://{HOST}:{base + 5 + number}", "data": str(data / name)}
        others = {"broker": servers, "proxy": publishers, "reference": reference}
        skews = {
            skew: str(options[skew][number])
            for skew in ("clock-offset", "clock-drift")
            if number in (options[skew] or {})
        }
        return Role(name, {**own, **others, "expect": str(options["servers"]), **log, **keys, **skews})

    board = {"broker": broker, "proxy": proxy, "reference": reference}
    page = {name: ",".join(options[name]) for name in ("hostnames", "origins") if options[name]}
    return [
        Role("broker", {"clients": f"tcp://{outside}:{base}", "servers": servers, **serving}),
        Role("proxy", {"publishers": publishers, "subscribers": f"tcp://{outside}:{base + 3}", **serving}),
        Role("reference", {"listen": reference, "data": str(data / "reference"), **keys}),
        *(server(number + 1) for number in range(options["servers"])),
        Role("web", {"listen": f"{outside}:{options['web-port']}", **board, **keys, **page}),
    ]


def recall(directory: Path) -> tuple[int, int] | None:
    """The number of servers and the broker's port of a data directory's board; None if it has no board yet.

    They can't change, because the servers store each other's ports.

    :raises Mistake: the file cannot be read.
    """
    path = directory / REMEMBERED
    try:
        values = json.loads(path.read_bytes())
        servers, base_port = int(values["servers"]), int(values["base_port"])
        if not (1 <= servers <= SERVERS_MAX and 1 <= base_port <= 65_535):
            raise ValueError(values)
    except FileNotFoundError:
        return None
    except (OSError, ValueError, KeyError, TypeError, OverflowError, RecursionError) as error:
        raise Mistake(
            f"{path} cannot be read; write into it how many servers the board has, and the broker's port, like this: "
            f'{{"servers": {SERVERS}, "base_port": {BASE_PORT}}}'
        ) from error
    return servers, base_port


def remember(directory: Path, founded: tuple[int, int]) -> None:
    """Store what `recall` returns.

    :raises Mistake: the file cannot be written.
    """
    path = directory / REMEMBERED
    try:
        text = json.dumps(dict(zip(("servers", "base_port"), founded, strict=True)))
        replace_durably(path, text.encode() + b"\n")
    except OSError as error:
        raise Mistake(f"{path} cannot be written: {error.strerror}") from error


def claim(port: int) -> socket.socket | None:
    """Reserve a free port among boards until the returned socket is closed; None if it is not free.

    The roles need some seconds until they listen.  If another board took the same ports meanwhile, its servers would join this one.
    """
    # The name of an abstract socket, like a port, is unique in its network namespace, and free again after the process's end.
    held = socket.socket(socket.AF_UNIX)
    with suppress(OSError):
        held.bind(f"\0bulletin-board:{port}")
        if is_free(port):
            return held
    held.close()
    return None


def is_free(port: int) -> bool:
    """Whether a port can be listened on."""
    with socket.socket() as probe:
        probe.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        try:
            # Don't listen: a client that waits for the board would connect, and some ZeroMQ clients never try again.
            probe.bind((HOST, port))
        except (OSError, OverflowError):  # there is no port 65536
            return False
    return True


def free_port() -> int:
    """A port that the kernel chooses."""
    with socket.create_server((HOST, 0)) as probe:
        return int(probe.getsockname()[1])
