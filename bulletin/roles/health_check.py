"""``bulletin-health HOST:PORT``: the health check command for containers.

It runs every few seconds in each container, so it imports little: ``http.client`` would double its run time.
"""

import socket
import sys
from collections.abc import Sequence
from typing import Final

from bulletin.transport.endpoints import EndpointError, parse_host_port

USAGE: Final = "Usage: bulletin-health HOST:PORT\nChecks whether the service with this --http address is ready. Exit status 0 means yes."


def main(arguments: Sequence[str] | None = None) -> int:
    """Run the command and return its exit status."""
    address = " ".join(sys.argv[1:] if arguments is None else arguments)
    if address in {"--help", "-h"}:
        sys.stdout.write(USAGE + "\n")
        return 0
    try:
        host, port = parse_host_port(address, listen=False)
    except EndpointError as error:
        sys.stderr.write(f"bulletin-health: {error}.\n")
        return 2
    try:
        with socket.create_connection((host.strip("[]"), port), timeout=3) as connection:
            connection.sendall(b"GET /readyz HTTP/1.0\r\n\r\n")
            head, _, body = connection.makefile("rb").read(4096).partition(b"\r\n\r\n")
    except OSError as error:
        sys.stdout.write(f"{address} does not answer: {error}\n")
        return 1
    reason = "".join(c if c.isprintable() else " " for c in body.decode(errors="replace")).strip()
    sys.stdout.write((reason or f"{address} is not the --http address of a BulletInBoard service") + "\n")
    return 0 if head[9:12] == b"200" else 1
