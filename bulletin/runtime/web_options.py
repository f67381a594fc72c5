"""The options that several roles share for the web page's public address and for Web Push."""

from contextlib import suppress
from typing import Final

from bulletin.core.limits import SECRET_BYTES_MAX
from bulletin.core.server.push.services import Origin, split_url
from bulletin.runtime.errors import UsageError
from bulletin.runtime.option_types import Option, OptionType
from bulletin.transport.endpoints import quote_input


def _parse_address(text: str) -> str:
    """Return a URL in the form in which browsers name it, without a final slash. The default scheme is https."""
    scheme, _, rest = text.strip().rpartition("://")
    host, slash, path = rest.partition("/")
    with suppress(UnicodeError):  # refused below
        host = host.encode("idna").decode()
    url = f"{scheme or 'https'}://{host}{slash}{path}"
    parts = split_url(url)
    if parts is None or "?" in url or len(url) > SECRET_BYTES_MAX:
        raise UsageError(f"{quote_input(text)} is not an address such as https://board.example.org")
    origin, path = parts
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


ADDRESS: Final = Option(
    "address",
    OptionType(_parse_address),
    "the address at which browsers reach the web UI, such as https://board.example.org",
)
PUSH_ORIGINS: Final = Option(
    "push-origins",
    OptionType(_parse_push_origins),
    "push services to allow besides those of Apple, Google, Microsoft and Mozilla, such as "
    "https://push.example.org",
)
