"""The encryption options, and the key file in the format of :mod:`zmq.auth.certs`."""

import os
import re
import stat
from contextlib import suppress
from pathlib import Path
from typing import ClassVar, Final

import attrs

from bulletin import invocation
from bulletin.core.errors import N_
from bulletin.runtime.errors import UsageError
from bulletin.runtime.exposure import EXPOSED, announce, is_exposed
from bulletin.runtime.option_types import FILE, FLAG, Option, OptionType
from bulletin.runtime.options import ProgramOptions
from bulletin.runtime.private_files import create_private, replace_private, state_folder
from bulletin.system import SYSTEM
from bulletin.transport.curve import (
    INTERNAL_MARK,
    CurveKeys,
    encrypted_endpoint,
    for_clients,
    generate_keys,
    key_to_bytes,
    load_keys,
)
from bulletin.transport.endpoints import is_on_network, parse_endpoint, quote_input

_SHELL_SAFE_KEY: Final = re.compile(rb"[A-Za-z0-9][A-Za-z0-9.+/=@:-]*")
"""Matches public keys that need no quoting in a shell. About one in a thousand random keys matches."""

_KEY_FILE_TEMPLATE: Final = """\
# The keys of a BulletInBoard. Every service of the board needs this file. Keep it secret:
# anyone who has it can join the board as a server. Clients need only the public key.
public-key = "{public}"
secret-key = "{secret}"
"""


NO_KEYS: Final = "none"
"""The value of ``--keys`` with which an operator accepts unprotected internal ports."""

INTERNAL_KEYS_FILE: Final = "internal-keys"
"""The name of a key file that is created unasked. Its keys protect only the internal ports."""


def create_key_file(file: Path, *, is_internal: bool = False) -> CurveKeys:
    """Generate a key pair and write it to a file that only its owner can read."""
    keys = generate_keys()
    while not is_internal and not _SHELL_SAFE_KEY.fullmatch(keys.public):
        keys = generate_keys()
    keys = CurveKeys(keys.public, keys.secret, file, is_internal)
    write_key_file(keys)
    return keys


def write_key_file(keys: CurveKeys) -> None:
    """Write a key pair to its file, which only its owner can read."""
    assert keys.file is not None
    replace_private(keys.file, _format_key_file(keys))


def _format_key_file(keys: CurveKeys) -> bytes:
    assert keys.secret is not None
    text = _KEY_FILE_TEMPLATE.format(public=keys.public.decode(), secret=keys.secret.decode())
    return (f"{text}{INTERNAL_MARK}\n" if keys.is_internal else text).encode()


def ensure_internal_keys(file: Path) -> CurveKeys:
    """Read a key file, after creating it with internal keys if it is missing.

    Processes that do this at the same time all get the same keys.

    :raises OSError: the file cannot be created.
    """
    if not file.exists():
        file.parent.mkdir(mode=0o700, parents=True, exist_ok=True)
        with suppress(FileExistsError):  # another process was faster
            create_private(file, _format_key_file(attrs.evolve(generate_keys(), is_internal=True)))
    return read_key_file(file)


def read_key_file(file: Path) -> CurveKeys:
    """Read a key file.

    :raises UsageError: the file is missing, invalid or accessible to other users.
    """
    template = N_("{file} has no valid keys. Copy the board's key file again")
    try:
        if SYSTEM.is_open_to_others(file):  # a group may have access, which is how systemd grants it
            raise UsageError(
                N_("other users can read the secret key in {file}. Run: chmod 600 {file}"), file=file
            )
        if keys := load_keys(file):
            return keys
    except FileNotFoundError:
        command = invocation.command(invocation.ADMIN, "keys", SYSTEM.quote(str(file)))
        template = N_("there is no key file {file}. Create it with: {command}")
        raise UsageError(template, file=file, command=command) from None
    except OSError as error:
        raise UsageError(N_("cannot read {file}: {why}"), file=file, why=error.strerror) from None
    raise UsageError(template, file=file)


def _parse_public_key(text: str) -> CurveKeys:
    key = text.strip()
    with suppress(ValueError):
        if len(key_to_bytes(key.encode("ascii"))) == 32:
            return CurveKeys(key.encode())
    template = N_(
        "{given} is not a valid public key. Ask the board's administrator, who can print it with the "
        "'keys' command"
    )
    raise UsageError(template, given=quote_input(text))


KEYS: Final = Option(
    "keys",
    OptionType(lambda text: None if text == NO_KEYS else read_key_file(FILE.parse(text)), path=True),
    "the board's key file, created by the 'keys' command; encrypts connections and admits only services "
    f"with the same keys. By default, this Unix user's services share ~/.local/state/bulletin/{INTERNAL_KEYS_FILE}, "
    f"which encrypts no client port. With '{NO_KEYS}', any program that reaches the board's internal ports can join it",
)
"""The ``--keys`` option of the board's roles, which need the secret key."""

BOARD_KEY: Final = Option(
    "board-key",
    OptionType(_parse_public_key),
    N_(
        "the board's public key; encrypts the connection, and adds 100 to the ports of --broker and "
        "--proxy (5555 becomes 5655)"
    ),
)
"""The ``--board-key`` option of clients, which need only the public key."""

ENCRYPTED_ONLY: Final = Option("encrypted-only", FLAG, "accept only encrypted client connections")


def use_default_keys(options: ProgramOptions) -> None:
    """Unless ``--keys`` was given, use the keys that all roles of this Unix user share."""
    if "keys" in options.explicit:
        return
    file = state_folder(os.environ) / INTERNAL_KEYS_FILE
    try:
        keys, status = ensure_internal_keys(file), file.stat()
    except OSError as error:
        raise UsageError(
            "cannot create the key file {file}: {why}. Set XDG_STATE_HOME to a directory that this user can "
            "write, or give every service --keys FILE",
            file=file,
            why=error.strerror,
        ) from None
    # The operator didn't choose this file, and in a home such as /tmp another user may have put it there.
    # So it is checked more strictly than in `read_key_file`, which accepts any owner and access for a group.
    if status.st_uid != os.geteuid() or status.st_mode & stat.S_IRWXG:
        raise UsageError(
            "another user owns {file}, or may read it. Delete it, and restart every service. To use it "
            "anyway, give it as --keys",
            file=file,
        )
    options["keys"] = keys


def protect_internal_port(options: ProgramOptions, name: str) -> None:
    """Choose the keys of a port for the board's roles. A port on a network needs an explicit ``--keys``.

    :param name: the option that holds the port's endpoints.
    """
    exposed = next(filter(is_on_network, options[name]), None)
    if exposed is not None and "keys" not in options.explicit:
        raise UsageError(
            "with --{name} {endpoint}, anybody on the network could join this board and read everything. "
            "Create keys with '{create}', and give every service --keys FILE. If only the board's own "
            "services can reach that port, or to upgrade a running board, give --keys none",
            name=name,
            endpoint=exposed,
            create=invocation.command(invocation.ADMIN, "keys", "FILE"),
        )
    use_default_keys(options)


class ServingOptions(ProgramOptions):
    """The options of a role that serves clients.

    With ``--keys``, ``self["encrypted"]`` holds the endpoints for encrypted client connections.
    """

    client_endpoints_option: ClassVar[str]
    """The name of the option that holds the endpoints for clients."""
    internal_endpoints_option: ClassVar[str]
    """The name of the option that holds the endpoints for servers."""

    def announce_exposure(self) -> None:
        """If other machines can connect, tell this machine's servers."""
        if is_exposed(self, (*self[self.client_endpoints_option], *self["encrypted"])):
            announce(EXPOSED, self[self.internal_endpoints_option])

    def check(self) -> None:
        protect_internal_port(self, self.internal_endpoints_option)
        self["encrypted"] = ()
        if for_clients(self["keys"]) is not None:
            plain = self[self.client_endpoints_option]
            self["encrypted"] = tuple(
                parse_endpoint(encrypted_endpoint(endpoint), listen=True) for endpoint in plain
            )
            if self["encrypted-only"]:
                self[self.client_endpoints_option] = ()
        elif self["encrypted-only"]:
            raise UsageError("use --encrypted-only together with --keys, and a file from the 'keys' command")
