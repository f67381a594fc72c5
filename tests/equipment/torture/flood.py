"""Floods a port of the test cluster with valid and invalid messages, as fast as it accepts them.

The flood is a separate process, which ends with this program.
"""

import select
import socket
import subprocess
import sys
import time
from random import Random
from typing import Final
from urllib.parse import urlsplit

import attrs
import msgpack
import zmq

from tests.equipment.torture.cluster import ProcessCluster

USER: Final = "intruso"
"""The user name that the flood logs in with."""

HTTP: Final = "http"
CLIENTS: Final = "clients"
SERVERS: Final = "servers"
PEERS: Final = "peers"
SUBSCRIBERS: Final = "subscribers"
PUBLISHERS: Final = "publishers"

REQUEST_PATH_PORTS: Final = {CLIENTS, SERVERS, PEERS}
"""The kinds of ports on the path of client requests. Flooding them may cause client errors."""

PAUSE_SECONDS: Final = 0.01
"""The pause after a port has refused a message."""

BURST_MESSAGES: Final = 100
"""The number of messages between two checks that the parent process is still alive."""


@attrs.frozen
class Target:
    """A port to flood.

    :param role: the role that listens on it.
    :param what: the kind of port, which determines the socket type.
    :param endpoint: the port's address.
    """

    role: str
    what: str
    endpoint: str


def targets(board: ProcessCluster) -> list[Target]:
    """Return every port of a cluster."""
    base = board.base

    def at(role: str, what: str, offset: int) -> Target:
        return Target(role, what, f"tcp://{board.hosts.address(role)}:{base + offset}")

    found = [
        at("broker", CLIENTS, 0),
        at("broker", SERVERS, 1),
        at("proxy", PUBLISHERS, 2),
        at("proxy", SUBSCRIBERS, 3),
        at("reference", "requests", 5),
        *(
            Target(server.name, PEERS, server.command[server.command.index("--listen") + 1])
            for server in board.servers
        ),
    ]
    return found + [
        Target(role.name, HTTP, f"tcp://{role.address}:{role.http_port}")
        for role in board.roles
        if role not in board.log_members
    ]


def start(target: Target, seed: int) -> subprocess.Popen[bytes]:
    """Start a flood process, which runs until it is killed or this process exits."""
    argv = [target.what, target.endpoint, str(seed)]
    return subprocess.Popen([sys.executable, "-m", __name__, *argv], stdin=subprocess.PIPE)


def message(rng: Random) -> list[bytes]:
    """Return the frames of a valid request, a truncated request, or random bytes."""
    body: bytes = msgpack.packb(
        rng.choice(
            (
                {"opcao": "listar canais", "dados": {}},
                {"opcao": "listar historico", "dados": {"canal": "geral", "limite": 50}},
                {"opcao": "login", "dados": {"user": USER}},
                {"service": "list", "data": {}},
                {"service": "heartbeat", "data": {"user": USER}},
                {"opcao": "listar canais", "dados": {"replicado": True}},
            )
        )
    )
    kind = rng.random()
    if kind < 0.4:
        return [b"", body]
    if kind < 0.6:
        return [b"", body[: rng.randrange(len(body))]]
    if kind < 0.8:
        return [rng.randbytes(rng.randrange(300)) for _ in range(rng.randrange(1, 5))]
    return [b"", rng.randbytes(rng.choice((10, 1000, 100_000)))]


def _is_orphaned() -> bool:
    """Return whether the parent process has exited."""
    readable, _, _ = select.select([sys.stdin], [], [], 0)
    return bool(readable)


def _flood_zmq(target: Target, rng: Random) -> None:
    """Send messages through a ZeroMQ socket."""
    context: zmq.Context[zmq.Socket[bytes]] = zmq.Context()
    sender = context.socket(zmq.PUB if target.what == PUBLISHERS else zmq.DEALER)
    sender.linger = 0
    sender.connect(target.endpoint)
    while not _is_orphaned():
        for _ in range(BURST_MESSAGES):
            try:
                sender.send_multipart(message(rng), zmq.NOBLOCK)
            except zmq.Again:
                time.sleep(PAUSE_SECONDS)


def _flood_tcp(target: Target, rng: Random) -> None:
    """Send bytes over plain TCP: another protocol, or only the start of a ZMTP handshake."""
    url = urlsplit(target.endpoint)
    prefixes = (b"GET /metrics HTTP/1.1\r\nHost: x\r\n\r\n", b"\xff" + bytes(8) + b"\x7f\x03\x00NULL", b"")
    while not _is_orphaned():
        try:
            with socket.create_connection((url.hostname, url.port or 0), timeout=1) as connection:
                connection.sendall(rng.choice(prefixes) + rng.randbytes(rng.choice((0, 100, 100_000))))
        except OSError:  # the role closed or refused the connection, as it should
            time.sleep(PAUSE_SECONDS)


def main() -> None:
    """Run the flood process. Its arguments are the kind of port, the endpoint and a seed."""
    what, endpoint, seed = sys.argv[1:]
    target, rng = Target("", what, endpoint), Random(int(seed))
    if what in {HTTP, SUBSCRIBERS} or rng.random() < 0.2:
        _flood_tcp(target, rng)
    else:
        _flood_zmq(target, rng)


if __name__ == "__main__":
    main()
