"""Encryption with libzmq's CURVE: the keys of a board, and the socket options for them.

A board has one key pair.  Its roles have both halves and admit only each other to their ports.  Clients have the public half: it
proves to them that they talk to this board.

This module imports no txZMQ, since option modules use it.
"""

from pathlib import Path
from typing import Final

import attrs
import zmq

from bulletin.transport.endpoints import IPC

ENCRYPTED_PORTS_ON: Final = 100
"""How much higher a role's encrypted port for clients is than the other one."""

EXTRA_BYTES: Final = 512
"""How much longer a frame may be on an encrypted connection; the handshake has frames of some 300 bytes."""

DOMAIN: Final = b"roles"
"""ZAP domain of the ports at which libzmq asks the `Doorkeeper` who may connect."""

Settings = tuple[tuple[int, int | bytes], ...]
"""Socket options of libzmq, for endpoints that are added later."""


@attrs.frozen
class Keys:
    """The key pair of a board, or only its public key.

    :param public: 40 characters of Z85, as libzmq takes them.
    :param secret: likewise; None at a client, which has none.
    :param file: from which they were read.
    """

    public: bytes
    secret: bytes | None = attrs.field(default=None, repr=False)
    file: Path | None = None

    def to_connect(self) -> Settings:
        """Options for a socket that connects: as a role of the board, or as any client."""
        public, secret = (self.public, self.secret) if self.secret else zmq.curve_keypair()
        return (
            (zmq.CURVE_SERVERKEY, self.public),
            (zmq.CURVE_PUBLICKEY, public),
            (zmq.CURVE_SECRETKEY, secret),
        )

    def to_serve_clients(self) -> Settings:
        """Options for a port to which everybody may connect who knows the public key."""
        assert self.secret is not None, "it takes the secret key to listen"
        return (
            (zmq.CURVE_SERVER, 1),
            (zmq.CURVE_SECRETKEY, self.secret),
            # Without this, libzmq would ask the doorkeeper here, too.
            (zmq.ZAP_ENFORCE_DOMAIN, 1),
        )

    def to_serve_roles(self) -> Settings:
        """Options for a port to which only roles of the same board may connect."""
        return (*self.to_serve_clients(), (zmq.ZAP_DOMAIN, DOMAIN))


def encrypted(endpoint: str) -> str:
    """The encrypted endpoint of a role that serves clients without encryption at this checked endpoint."""
    if endpoint.startswith(IPC):
        return f"{endpoint}-encrypted"
    place, _, port = endpoint.rpartition(":")
    return endpoint if port == "0" else f"{place}:{int(port) + ENCRYPTED_PORTS_ON}"
