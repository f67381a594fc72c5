"""The options that several roles share for the web page's public address, its first setup and Web Push."""

import re
import string
from contextlib import suppress
from typing import Final
from urllib.parse import quote

from bulletin.core.limits import SECRET_BYTES_MAX
from bulletin.core.server.push.services import Origin, split_url
from bulletin.runtime.errors import UsageError
from bulletin.runtime.option_types import FLAG, Option, OptionType
from bulletin.transport.endpoints import quote_input

_LOCAL_HOST: Final = re.compile(r"[^.]+|[\d.]+|.+\.local")
"""IP addresses and the names of a local network. They rarely have a certificate, so https is no default for them."""


def _parse_address(text: str) -> str:
    """Return a URL in the form in which browsers name it, without a final slash. The default scheme is https."""
    scheme, _, rest = text.strip().rpartition("://")
    authority, _, path = rest.partition("#")[0].partition("/")
    host, colon, port = authority.partition(":")
    with suppress(UnicodeError):  # refused below
        host = host.removesuffix(".").encode("idna").decode()
    path = quote(f"/{path}", safe=string.punctuation, errors="surrogateescape")
    url = f"{scheme or 'https'}://{host}{colon}{port}{path.removesuffix('/index.html').rstrip('/')}"
    parts = split_url(url)
    if parts is None or host.isdecimal() or "?" in url or "//" in parts[1] or len(url) > SECRET_BYTES_MAX:
        raise UsageError(f"{quote_input(text)} is not an address such as https://board.example.org")
    origin, path = parts
    if origin.host in {"0.0.0.0", "::"}:  # noqa: S104 - refused
        raise UsageError(
            f"{quote_input(text)} is an address to listen on, but this option takes the one that browsers "
            "open. To let other machines connect, start the board with --open"
        )
    if not scheme and _LOCAL_HOST.fullmatch(origin.host):
        raise UsageError(f"{quote_input(text)} must begin with http:// or https://")
    return f"{origin}{path.rstrip('/')}"


def _parse_push_origins(text: str) -> tuple[Origin, ...]:
    origins = []
    for url in map(str.strip, text.split(",")):
        parts = split_url(url)
        if parts is None or parts[1] != "/":
            raise UsageError(f"{quote_input(url)} is not an origin such as https://push.example.org")
        if parts[0].scheme == "http" and not parts[0].is_loopback:
            raise UsageError(f"{quote_input(url)} must use https; plain HTTP is allowed for loopback only")
        origins.append(parts[0])
    return tuple(origins)


ONE_MACHINE: Final = Option(
    "one-machine",
    FLAG,
    "all roles and attachments are on this machine, so files travel in the largest chunks",
)
ADDRESS: Final = Option(
    "address",
    OptionType(_parse_address),
    "the address at which browsers reach the web UI, such as https://board.example.org",
)
CLOSED_UNTIL_SETUP: Final = Option(
    "closed-until-setup",
    FLAG,
    "let nobody read or post until the setup link is used: a board without an access policy becomes "
    "invite-only. This is implied if other machines can reach the board",
)
PUSH_ORIGINS: Final = Option(
    "push-origins",
    OptionType(_parse_push_origins),
    "push services to allow besides those of Apple, Google, Microsoft and Mozilla, such as "
    "https://push.example.org",
)
NO_PUSH: Final = Option(
    "no-push", FLAG, "send no push notifications, as when rehearsing with a copy of a board"
)
