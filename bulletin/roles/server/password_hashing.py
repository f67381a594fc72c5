"""The functions that derive a key from a password. Changing a parameter would invalidate stored passwords."""

import hashlib
from typing import Final

from cryptography.exceptions import UnsupportedAlgorithm
from cryptography.hazmat.primitives.kdf.argon2 import Argon2id

from bulletin.core.limits import MIB
from bulletin.core.server.auth.passwords import ARGON2ID
from bulletin.runtime.service import StartError

_KEY_BYTES: Final = 64


def derive_key(password: bytes, salt: bytes) -> bytes:
    """Derive a key with the function that the salt's first byte names. Both functions release the GIL.

    Argon2id has OWASP's minimum parameters: 19 MiB, two iterations and one lane.
    """
    if salt.startswith(ARGON2ID):
        function = Argon2id(salt=salt[1:], length=_KEY_BYTES, iterations=2, lanes=1, memory_cost=19 * 1024)
        return function.derive(password)
    return hashlib.scrypt(password, salt=salt[1:], n=2**15, r=8, p=1, maxmem=64 * MIB, dklen=_KEY_BYTES)


def require_argon2id() -> None:
    """Refuse to start without Argon2id. Otherwise logins would fail whenever this server is the leader."""
    try:
        Argon2id(salt=bytes(8), length=_KEY_BYTES, iterations=1, lanes=1, memory_cost=8).derive(b"")
    except UnsupportedAlgorithm:
        raise StartError(
            "This server cannot check passwords, because the OpenSSL of the package cryptography lacks "
            "Argon2id. That needs OpenSSL 3.2 or newer, outside FIPS mode. Install a build that includes it: "
            "pip install --force-reinstall --only-binary cryptography cryptography"
        ) from None
