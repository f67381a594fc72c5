"""The text that the supervisor prints: the roles, the link to the page with its QR code, and the first commands to type."""

import codecs
import fcntl
import io
import os
import shlex
import socket
import struct
import sys
from collections.abc import Mapping, Sequence
from contextlib import suppress
from pathlib import Path
from select import select
from typing import Any, Final

from bulletin.core import invocation
from bulletin.roles.supervisor.layout import BASE_PORT, HOST

QR_BORDER: Final = 2
"""Light modules around the QR code.  The standard wants four, but scanners need fewer."""

_QR_COLOURS: Final = "\x1b[38;5;231;48;5;16m"
"""White on black.  Unlike the first 16 colours, these are the same in every theme."""

_SIOCGIFADDR: Final = 0x8915
"""See netdevice(7)."""


def write(text: str) -> None:
    """Print a text.  A terminal that takes nothing now, as after Ctrl-S, gets none: the board must go on, and the log has everything."""
    stdout = sys.__stdout__
    if stdout is not None:
        with suppress(OSError):  # the terminal is gone
            if select([], [stdout], [], 0)[1]:
                os.write(stdout.fileno(), f"{text}\n".encode(stdout.encoding, "backslashreplace"))


def next_steps(options: Mapping[str, Any], link: str, addresses: Sequence[str]) -> str:
    """The link, and what to type in another terminal.

    With the QR code before them, these lines fit a terminal of 24 lines.

    :param addresses: this machine's, if other machines may connect.
    """
    port = "" if options["base-port"] == BASE_PORT else f":{options['base-port']}"
    key = "" if options["keys"] is None else f" --board-key {options['keys'].public.decode()}"
    bulletin = shlex.quote(invocation.here(invocation.SHORT))
    return "\n".join(
        [
            f"Open in a browser:  {link}",
            *([f"Other addresses of this machine: {', '.join(addresses[1:])}"] if addresses[1:] else []),
            "Or type in another terminal:",
            f"  {bulletin} connect {(*addresses, HOST)[0]}{port}{key} --user ana",
            f"  {bulletin} chat",
            "Ctrl-C stops the board. Everything is kept for the next start.",
        ]
    )


def qr_code(link: str) -> str:
    """The QR code of a link; empty if the terminal can't show it."""
    terminal = sys.__stdout__
    if terminal is None or not terminal.isatty() or os.environ.get("TERM", "dumb") == "dumb":
        return ""
    import segno  # noqa: PLC0415 - only a terminal shows the code

    text = io.StringIO()
    segno.make(link, micro=False).terminal(text, border=QR_BORDER, compact=True)
    lines = text.getvalue().splitlines()
    wide_enough = len(lines[0]) <= os.get_terminal_size(terminal.fileno()).columns
    if not wide_enough or codecs.lookup(terminal.encoding).name != "utf-8":
        return ""
    return "\n".join(f"{_QR_COLOURS}{line}\x1b[0m" for line in lines)


def addresses() -> list[str]:
    """This machine's IPv4 addresses for other machines, that of the default route first."""
    routes = [line.split() for line in Path("/proc/net/route").read_text().splitlines()[1:]]
    defaults = [(int(route[6]), route[0]) for route in routes if route[1] == route[7] == "00000000"]
    names = [name for _, name in sorted(defaults)]  # by their metric
    for _, name in socket.if_nameindex():
        # A bridge without the default route connects containers or virtual machines of this machine.
        if name not in names and not Path("/sys/class/net", name, "bridge").exists():
            names.append(name)
    found = []
    for name in names:
        with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as asking, suppress(OSError):  # some have none
            answer = fcntl.ioctl(asking, _SIOCGIFADDR, struct.pack("256s", name.encode()))
            found.append(socket.inet_ntoa(answer[20:24]))
    return [address for address in dict.fromkeys(found) if not address.startswith("127.")]
