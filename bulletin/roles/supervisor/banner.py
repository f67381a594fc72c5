"""The supervisor's startup banner: the link to the web page, its QR code and the first commands to type."""

import codecs
import fcntl
import io
import os
import shlex
import socket
import struct
import sys
from collections.abc import Callable, Mapping, Sequence
from contextlib import suppress
from functools import partial
from pathlib import Path
from typing import Any, Final

from bulletin import invocation
from bulletin.roles.machine.topology import DEFAULT_BASE_PORT
from bulletin.roles.supervisor.layout import HOST
from bulletin.transport.curve import for_clients

PENDING_BYTES_MAX: Final = 64 * 1024
"""Once this much waits for the terminal, further lines are only in the log."""

RETRY_SECONDS: Final = 0.2

LAST_LINE: Final = "Ctrl-C stops the board. Everything is kept for the next start."
"""The installer for systemd waits for this line before it looks for the setup link."""

QR_BORDER: Final = 2
"""The width of the QR code's quiet zone, in modules. The standard asks for four, but scanners need fewer."""

_QR_COLOURS: Final = "\x1b[38;5;231;48;5;16m"
"""White on black from the 256-colour palette, since terminal themes change the first 16 colours."""

_SIOCGIFADDR: Final = 0x8915
"""The ioctl that returns an interface's address; see netdevice(7)."""


class Terminal:
    """Prints to standard output without blocking the supervisor.

    What a busy terminal doesn't take, as after Ctrl-S, is printed later: the setup link is in no log.
    """

    def __init__(self, call_later: Callable[[float, Callable[[], None]], object]) -> None:
        self._call_later = call_later
        self._pending = b""

    def write(self, text: str) -> None:
        """Print a line."""
        stdout, is_waiting = sys.__stdout__, bool(self._pending)
        if stdout is not None and len(self._pending) < PENDING_BYTES_MAX:
            self._pending += f"{text}\n".encode(stdout.encoding, "backslashreplace")
            if not is_waiting:
                self._flush(stdout.fileno())

    def _flush(self, descriptor: int) -> None:
        try:
            self._pending = self._pending[_write_without_blocking(descriptor, self._pending) :]
        except OSError:  # the terminal is gone
            self._pending = b""
        if self._pending:
            self._call_later(RETRY_SECONDS, partial(self._flush, descriptor))


def _write_without_blocking(descriptor: int, data: bytes) -> int:
    """Return the number of bytes written. The mode is restored at once, since the shell shares it."""
    was_blocking = os.get_blocking(descriptor)
    os.set_blocking(descriptor, False)
    try:
        return os.write(descriptor, data)
    except BlockingIOError:
        return 0
    finally:
        os.set_blocking(descriptor, was_blocking)


def next_steps(
    options: Mapping[str, Any], link: str, addresses: Sequence[str], *, is_closed: bool = False
) -> str:
    """Return the link to the web page and the commands to type in another terminal.

    Together with the QR code, the text fits in a terminal of 24 lines.

    :param addresses: this machine's addresses, or empty if other machines cannot connect.
    :param is_closed: whether the board refuses everybody until it is set up.
    """
    commands = [
        "Or type in another terminal:",
        f"  {connect_command(options, addresses)}",
        f"  {_program()} chat",
    ]
    if is_closed:
        commands = [
            "The board is closed until its setup. For a course, open it to everybody instead:",
            f"  {invocation.command(invocation.ADMIN, 'policy', 'open', data=options['data'])}",
        ]
    return "\n".join(
        [
            f"Open in a browser:  {link}",
            *([f"Other addresses of this machine: {', '.join(addresses[1:])}"] if addresses[1:] else []),
            *commands,
        ]
    )


def connect_command(options: Mapping[str, Any], addresses: Sequence[str]) -> str:
    """Return the command that connects a terminal to the board, with encryption if the board offers that."""
    port = "" if options["base-port"] == DEFAULT_BASE_PORT else f":{options['base-port']}"
    keys = for_clients(options["keys"])
    key = "" if keys is None else f" --board-key {keys.public.decode()}"
    address = shlex.quote(f"{(*addresses, HOST)[0]}{port}")  # shells expand the brackets of IPv6
    return f"{_program()} connect {address}{key} --user ana"


def _program() -> str:
    return shlex.quote(invocation.installed_program(invocation.BULLETIN))


def is_terminal() -> bool:
    """Return whether standard output is a terminal that understands escape sequences."""
    return sys.__stdout__ is not None and sys.__stdout__.isatty() and os.environ.get("TERM", "dumb") != "dumb"


def highlight(text: str) -> str:
    """Return a line in bold reverse video, if it goes to a terminal."""
    return f"\x1b[1;7m{text}\x1b[0m" if is_terminal() else text


def qr_code(link: str) -> str:
    """Return a link's QR code as terminal text, or an empty string if the terminal cannot show it."""
    terminal = sys.__stdout__
    if terminal is None or not is_terminal():
        return ""
    import segno  # noqa: PLC0415 - only a terminal shows the code

    text = io.StringIO()
    segno.make(link, micro=False).terminal(text, border=QR_BORDER, compact=True)
    lines = text.getvalue().splitlines()
    wide_enough = len(lines[0]) <= os.get_terminal_size(terminal.fileno()).columns
    if not wide_enough or codecs.lookup(terminal.encoding).name != "utf-8":
        return ""
    return "\n".join(f"{_QR_COLOURS}{line}\x1b[0m" for line in lines)


def external_addresses(*, routed_only: bool = False) -> list[str]:
    """Return this machine's non-loopback IPv4 addresses, starting with that of the default route.

    :param routed_only: whether to leave out the interfaces without a default route.
    """
    routes = [line.split() for line in Path("/proc/net/route").read_text().splitlines()[1:]]
    defaults = [(int(route[6]), route[0]) for route in routes if route[1] == route[7] == "00000000"]
    names = [name for _, name in sorted(defaults)]  # lowest metric first
    for _, name in () if routed_only else socket.if_nameindex():
        # A bridge without the default route only serves local containers or virtual machines.
        if name not in names and not Path("/sys/class/net", name, "bridge").exists():
            names.append(name)
    addresses = []
    for name in names:
        with (
            socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as probe,
            suppress(OSError),
        ):  # some have no address
            ifreq = fcntl.ioctl(probe, _SIOCGIFADDR, struct.pack("256s", name.encode()))
            addresses.append(socket.inet_ntoa(ifreq[20:24]))
    return [address for address in dict.fromkeys(addresses) if not address.startswith("127.")]
