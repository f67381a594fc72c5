"""Holds a board's CURVE keys, and derives the socket options for encryption from them.

A board has one key pair. Its roles have both keys, and admit only each other to their internal ports. Clients
have the public key, with which they authenticate the board.

This module must not import txZMQ, because option modules import it.
"""

import struct
from contextlib import suppress
from pathlib import Path
from typing import Final

import attrs
import zmq
from zmq.utils import z85

from bulletin.transport.endpoints import IPC

ENCRYPTED_PORT_OFFSET: Final = 100
"""A role's encrypted client port is its unencrypted port plus this offset."""

ENCRYPTION_OVERHEAD_BYTES: Final = 512
"""Frames may be this much longer on an encrypted connection, whose handshake has frames of about 300 bytes."""

ROLES_ZAP_DOMAIN: Final = b"roles"
"""Libzmq consults the `ZapAuthenticator` only on ports that have this ZAP domain."""

INTERNAL_MARK: Final = 'scope = "internal"'
"""The line of a key file that sets `CurveKeys.is_internal`."""

SocketOptions = tuple[tuple[int, int | bytes], ...]
"""Libzmq socket options as ``(option, value)`` pairs. They affect only endpoints that are added later."""


@attrs.frozen
class CurveKeys:
    """Holds a board's key pair, or only its public key.

    :param public: the public key, as 40 characters of Z85.
    :param secret: the secret key in the same encoding, or None on a client.
    :param file: the file that the keys were read from.
    :param is_internal: whether the keys protect only the internal ports. Then no client port is encrypted.
    """

    public: bytes
    secret: bytes | None = attrs.field(default=None, repr=False)
    file: Path | None = None
    is_internal: bool = False

    def connect_options(self) -> SocketOptions:
        """Return the options for a connecting socket. Without the secret key, it uses a temporary key pair."""
        public, secret = (self.public, self.secret) if self.secret else zmq.curve_keypair()
        return (
            (zmq.CURVE_SERVERKEY, self.public),
            (zmq.CURVE_PUBLICKEY, public),
            (zmq.CURVE_SECRETKEY, secret),
        )

    def client_port_options(self) -> SocketOptions:
        """Return the options for a port that accepts any client that knows the public key."""
        assert self.secret is not None, "listening requires the secret key"
        return (
            (zmq.CURVE_SERVER, 1),
            (zmq.CURVE_SECRETKEY, self.secret),
            # Without this, libzmq would consult the ZAP authenticator for this port too.
            (zmq.ZAP_ENFORCE_DOMAIN, 1),
        )

    def internal_port_options(self) -> SocketOptions:
        """Return the options for a port that accepts only the board's own roles."""
        return (*self.client_port_options(), (zmq.ZAP_DOMAIN, ROLES_ZAP_DOMAIN))


def for_clients(keys: CurveKeys | None) -> CurveKeys | None:
    """Return the keys of a board's encrypted client ports, or None if it has no such ports."""
    return None if keys is None or keys.is_internal else keys


def generate_keys() -> CurveKeys:
    """Return a new random key pair."""
    return CurveKeys(*zmq.curve_keypair())


def load_keys(file: Path) -> CurveKeys | None:
    """Return the key pair in a file in the format of :mod:`zmq.auth.certs`, or None if it has no valid one."""
    from zmq.auth import load_certificate  # noqa: PLC0415 - slow to import, and most programs have no key file

    with suppress(ValueError, zmq.ZMQError):
        public, secret = load_certificate(file)
        if secret is not None and zmq.curve_public(secret) == public:
            return CurveKeys(public, secret, file, INTERNAL_MARK.encode() in file.read_bytes().splitlines())
    return None


def key_to_bytes(key: bytes) -> bytes:
    """Decode a key from Z85.

    :raises ValueError: it is not valid Z85.
    """
    try:
        return z85.decode(key)
    except (KeyError, struct.error) as error:
        raise ValueError("not valid Z85") from error


def key_from_bytes(raw: bytes) -> bytes:
    """Encode a key's 32 bytes in Z85."""
    return z85.encode(raw)


def encrypted_endpoint(endpoint: str) -> str:
    """Return the encrypted counterpart of a validated, unencrypted client endpoint."""
    if endpoint.startswith(IPC):
        return f"{endpoint}-encrypted"
    prefix, _, port = endpoint.rpartition(":")
    return endpoint if port == "0" else f"{prefix}:{int(port) + ENCRYPTED_PORT_OFFSET}"
