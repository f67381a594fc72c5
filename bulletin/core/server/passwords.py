"""Passwords and tokens: how they are checked, and how often somebody may guess.

A memory-hard function derives a *key* from a password and a salt.  That takes a tenth of a second, so it is done outside of the core, in
threads.  The board keeps a *verifier*: one byte for the version, the salt, and the first half of the key.  The second half is kept nowhere;
it makes the tokens.
"""

import re
import unicodedata
from base64 import urlsafe_b64encode
from collections.abc import Callable
from hashlib import blake2b
from hmac import compare_digest
from typing import Final

from bulletin.core.board.commands import secret_hash
from bulletin.core.clocks import Instant
from bulletin.core.wire.replies import TOKEN_MARK

SALT_BYTES: Final = 16
TOKEN_BYTES: Final = 24

TRIES: Final = 5
"""Wrong passwords for a name after which this server makes it wait."""

WAIT: Final = 60.0
"""Seconds for which a name waits then."""

NAMES_MAX: Final = 10_000
"""Names whose wrong passwords are counted."""

_VERSION: Final = b"\1"

_BLANK: Final = re.compile("[\xa0\u1680\u2000-\u200a\u202f\u205f\u3000]")

DeriveKey = Callable[[bytes, bytes, Callable[[bytes | None], object]], object]
"""Gets a password and a salt, and later calls its third argument with their key, or with None if it can't derive one."""


def derive_at_once(password: bytes, salt: bytes, done: Callable[[bytes | None], object]) -> None:
    """A :data:`DeriveKey` that takes no time, for simulations.  It is too fast to protect stolen verifiers."""
    done(secret_hash(salt + password) + secret_hash(password + salt))


def prepared(secret: str) -> str:
    """The stored form of a typed secret (RFC 8265, 4.2): devices differ in how they send accents and blanks."""
    return unicodedata.normalize("NFC", _BLANK.sub(" ", secret))


def forms(secret: str) -> tuple[str, ...]:
    """The forms in which a typed secret may be stored, the prepared one first: earlier versions stored it as it was sent."""
    return tuple(dict.fromkeys((prepared(secret), secret, unicodedata.normalize("NFD", secret))))


def verifier_of(salt: bytes, key: bytes) -> bytes:
    return _VERSION + salt + key[: len(key) // 2]


def salt_in(verifier: bytes) -> bytes:
    return verifier[1 : 1 + SALT_BYTES]


def fits(verifier: bytes, key: bytes) -> bool:
    return compare_digest(verifier, verifier_of(salt_in(verifier), key))


def token_of(key: bytes, id_: str, device: str, days: float, time: float) -> str:
    """The token that a login gets.

    If the answer is late, the client sends the login again, and gets the same token.  A second token would be on the user's list of
    devices, and stay valid after the first was ended.  Some programs use one id for all logins, so the token also depends on the rest of
    the request and on the hour: otherwise each login would make a token valid again that was ended long ago.
    """
    login = repr((id_, device, days, time // 3600)).encode()
    secret = blake2b(login, key=key[len(key) // 2 :], digest_size=TOKEN_BYTES)
    return TOKEN_MARK + urlsafe_b64encode(secret.digest()).decode()


class Tries:
    """Counts recent wrong passwords by name.  Each server counts only those that it was sent."""

    def __init__(self) -> None:
        self._wrong: Final[dict[str, tuple[int, float, int]]] = {}
        """By name: how many wrong passwords, when the last one came, and a hash of it."""

    def wait(self, name: str, now: Instant) -> bool:
        """Whether there were too many wrong passwords for a name, so that it has to wait."""
        count, last, _ = self._wrong.get(name, (0, 0.0, 0))
        if count and now.monotonic - last >= WAIT:
            del self._wrong[name]
            return False
        return count >= TRIES

    def wrong(self, name: str, guess: tuple[str | None, str | None], now: Instant) -> None:
        """Count a wrong password.

        :param guess: the request's id, or None, and the password.  A login whose answer is late is sent again, and counts once.
        """
        count, _, before = self._wrong.pop(name, (0, 0.0, 0))
        repeated = guess[0] is not None and hash(guess) == before
        self._wrong[name] = count + (not repeated), now.monotonic, hash(guess)
        if len(self._wrong) > NAMES_MAX:
            del self._wrong[next(iter(self._wrong))]

    def right(self, name: str) -> None:
        self._wrong.pop(name, None)
