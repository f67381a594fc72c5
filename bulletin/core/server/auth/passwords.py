"""Verifies passwords, and derives tokens and device keys.

A memory-hard function derives a *key* from a password and a salt. That takes about 0.1 s, so it runs in
threads outside the core. As in crypt(3), the salt begins with a byte that names the function. The board stores
a *verifier*: the salt, and the first half of the key. The second half is never stored, and tokens are derived
from it.
"""

import unicodedata
from base64 import urlsafe_b64encode
from collections.abc import Callable
from hashlib import blake2b
from hmac import compare_digest
from typing import Final

from bulletin.core.board.commands import secret_hash
from bulletin.core.operations.replies import TOKEN_PREFIX
from bulletin.core.operations.texts import normalize_secret

SALT_BYTES: Final = 16
TOKEN_BYTES: Final = 24

_DEVICE_ID_LENGTH: Final = 16

SCRYPT: Final = b"\1"
ARGON2ID: Final = b"\2"

DeriveKey = Callable[[bytes, bytes, Callable[[bytes | None], object]], object]
"""Takes a password, a salt and a callback. The callback later receives the key, or None if the derivation failed."""


def derive_at_once(password: bytes, salt: bytes, done: Callable[[bytes | None], object]) -> None:
    """Derive a key from a password with a fast hash, for simulations only: it is easy to brute-force."""
    done(secret_hash(salt + password) + secret_hash(password + salt))


def stored_forms(secret: str) -> tuple[str, ...]:
    """Return the forms in which a secret may be stored, the normalized one first. Earlier versions did not normalize secrets."""
    return tuple(dict.fromkeys((normalize_secret(secret), secret, unicodedata.normalize("NFD", secret))))


def verifier_of(salt: bytes, key: bytes) -> bytes:
    return salt + key[: len(key) // 2]


def salt_of(verifier: bytes) -> bytes:
    return verifier[: 1 + SALT_BYTES]


def matches_verifier(verifier: bytes, key: bytes) -> bool:
    return compare_digest(verifier, verifier_of(salt_of(verifier), key))


def token_of(key: bytes, id_: str, device: str, days: float, time: float) -> str:
    """Derive the token for a login, deterministically.

    A retried login must get the same token. A second token would appear in the user's list of devices, and
    stay valid after the first was revoked.

    Some programs use one request id for all logins, so the token also depends on the rest of the request and
    on the current hour. Otherwise such a login would revive a token that was revoked long ago.
    """
    login = repr((id_, device, days, time // 3600)).encode()
    secret = blake2b(login, key=key[len(key) // 2 :], digest_size=TOKEN_BYTES)
    return TOKEN_PREFIX + urlsafe_b64encode(secret.digest()).decode()


def device_key_of(verifier: bytes, user: str, device_id: str) -> str:
    """Return the key by which a device proves that it has logged in with the current password. It is no login.

    :param device_id: hexadecimal digits that tell the user's devices apart. The key begins with the first of them.
    """
    prefix = device_id[:_DEVICE_ID_LENGTH]
    return prefix + blake2b(f"{prefix} {user}".encode(), key=verifier, digest_size=16).hexdigest()


def is_device_key(verifier: bytes, user: str, key: str) -> bool:
    return compare_digest(key.encode(), device_key_of(verifier, user, key).encode())
