"""Floods a port with valid and invalid messages, as fast as it takes them.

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

from bulletin.torture.cluster import Board

USER: Final = "intruso"
"""The user that it logs in."""

HTTP: Final = "http"
CLIENTS: Final = "clients"
SERVERS: Final = "servers"
PEERS: Final = "peers"
SUBSCRIBERS: Final = "subscribers"
PUBLISHERS: Final = "publishers"

OF_REQUESTS: Final = {CLIENTS, SERVERS, PEERS}
"""The ports that clients' requests pass, or the messages that follow from them."""

PAUSE_SECONDS: Final = 0.01
"""Pause if a port takes nothing at the moment."""

BURST: Final = 100
"""Messages between two checks whether the program that started this one still runs."""


@attrs.frozen
class Target:
    """A port.

    :param role: that listens there.
    :param what: its kind, which decides the kind of socket.
    :param endpoint: its address.
    """

    role: str
    what: str
    endpoint: str


def targets(board: Board) -> list[Target]:
    """Every port of a board."""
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


def start(target: Target, seed: int) -> "subprocess.Popen[bytes]":
    """Start a flood; it ends with this process, or by ``kill``."""
    words = [target.what, target.endpoint, str(seed)]
    return subprocess.Popen([sys.executable, "-m", __name__, *words], stdin=subprocess.PIPE)


def message(rng: Random) -> list[bytes]:
    """The frames of a valid request, of half a request, or of noise."""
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


def _orphaned() -> bool:
    """Whether the program that started this one has ended."""
    readable, _, _ = select.select([sys.stdin], [], [], 0)
    return bool(readable)


def _talk(target: Target, rng: Random) -> None:
    """Send messages by a ZeroMQ socket."""
    context: zmq.Context[zmq.Socket[bytes]] = zmq.Context()
    sender = context.socket(zmq.PUB if target.what == PUBLISHERS else zmq.DEALER)
    sender.linger = 0
    sender.connect(target.endpoint)
    while not _orphaned():
        for _ in range(BURST):
            try:
                sender.send_multipart(message(rng), zmq.NOBLOCK)
            except zmq.Again:
                time.sleep(PAUSE_SECONDS)


def _shout(target: Target, rng: Random) -> None:
    """Send bytes by plain connections: other protocols, or only the beginning of ZMTP."""
    place = urlsplit(target.endpoint)
    beginnings = (b"GET /metrics HTTP/1.1\r\nHost: x\r\n\r\n", b"\xff" + bytes(8) + b"\x7f\x03\x00NULL", b"")
    while not _orphaned():
        try:
            with socket.create_connection((place.hostname, place.port or 0), timeout=1) as connection:
                connection.sendall(rng.choice(beginnings) + rng.randbytes(rng.choice((0, 100, 100_000))))
        except OSError:  # closed or refused, as it should be
            time.sleep(PAUSE_SECONDS)


def main() -> None:
    """The process; its arguments are the kind of port, the endpoint, and a seed."""
    what, endpoint, seed = sys.argv[1:]
    target, rng = Target("", what, endpoint), Random(int(seed))
    if what in {HTTP, SUBSCRIBERS} or rng.random() < 0.2:
        _shout(target, rng)
    else:
        _talk(target, rng)


if __name__ == "__main__":
    main()
