"""The options for encryption, and the key file, which has the format of :mod:`zmq.auth.certs`."""

import re
import shlex
import struct
from contextlib import suppress
from pathlib import Path
from typing import ClassVar, Final

import zmq
from zmq.auth import load_certificate
from zmq.utils import z85

from bulletin.core import invocation
from bulletin.language import N_
from bulletin.runtime.options import FILE, FLAG, Kind, Mistake, Option, RoleOptions
from bulletin.storage.filesystem import replace_durably
from bulletin.transport.curve import Keys, encrypted
from bulletin.transport.endpoints import parse_endpoint, shown

FOR_OTHERS: Final = 0o007
"""Permissions that a key file must not have.  A group may read it, because systemd passes it to a unit that way."""

_TYPED: Final = re.compile(rb"[A-Za-z0-9][A-Za-z0-9.+/=@:-]*")
"""Public keys that need no quotes in a shell: about one in a thousand."""

_TEXT: Final = """\
# The keys of a BulletInBoard. Every role of the board needs this file. Keep it secret:
# whoever has it can join the board as a server. Clients need only the public key.
public-key = "{public}"
secret-key = "{secret}"
"""


def create(file: Path) -> Keys:
    """Create a key file that only its owner can read."""
    public, secret = zmq.curve_keypair()
    while not _TYPED.fullmatch(public):
        public, secret = zmq.curve_keypair()
    replace_durably(file, _TEXT.format(public=public.decode(), secret=secret.decode()).encode())
    return Keys(public, secret, file)


def read(file: Path) -> Keys:
    """Read a key file, which other users must not be able to read."""
    sentence = N_("{file} has no valid keys. Copy the board's key file again")
    try:
        if file.stat().st_mode & FOR_OTHERS:
            raise Mistake(
                N_("other users can read the secret key in {file}. Run: chmod 600 {file}"), file=file
            )
        with suppress(ValueError, zmq.ZMQError):
            public, secret = load_certificate(file)
            if secret is not None and zmq.curve_public(secret) == public:
                return Keys(public, secret, file)
    except FileNotFoundError:
        command = invocation.command(invocation.ADMIN, "keys", shlex.quote(str(file)))
        sentence = N_("there is no key file {file}. Create it with: {command}")
        raise Mistake(sentence, file=file, command=command) from None
    except OSError as error:
        raise Mistake(N_("cannot read {file}: {why}"), file=file, why=error.strerror) from None
    raise Mistake(sentence, file=file)


def _public_key(text: str) -> Keys:
    key = text.strip()
    with suppress(ValueError, KeyError, struct.error):
        if len(z85.decode(key.encode("ascii"))) == 32:
            return Keys(key.encode())
    sentence = N_(
        "{given} is not the public key of a board. Ask the board's administrator for it: the command keys shows it"
    )
    raise Mistake(sentence, given=shown(text))


KEYS: Final = Option(
    "keys",
    Kind(lambda text: read(FILE.parse(text))),
    "the board's key file, which the administrators' command keys creates: only roles with the same keys connect, and connections are encrypted",
)
"""The option of a board's roles."""

BOARD_KEY: Final = Option(
    "board-key",
    Kind(_public_key),
    N_("encrypt, with the board's public key; the ports are those of --broker and --proxy + 100"),
)
"""The option of clients."""

ENCRYPTED_ONLY: Final = Option("encrypted-only", FLAG, "close the port for clients without encryption")


class ServingOptions(RoleOptions):
    """Options of a role that serves clients.  With keys, it also listens at ``self["encrypted"]``."""

    for_clients: ClassVar[str]
    """The name of the option with the endpoints for clients."""

    def check(self) -> None:
        self["encrypted"] = ()
        if self["keys"] is not None:
            plain = self[self.for_clients]
            self["encrypted"] = tuple(parse_endpoint(encrypted(one), listen=True) for one in plain)
            if self["encrypted-only"]:
                self[self.for_clients] = ()
        elif self["encrypted-only"]:
            raise Mistake("use --encrypted-only together with --keys")
