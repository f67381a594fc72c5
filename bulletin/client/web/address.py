"""Validates and normalizes the addresses that a client accepts for a board."""

import re
from typing import Final

from bulletin.core.errors import N_
from bulletin.transport.endpoints import EndpointError, parse_endpoints, parse_host_port

_URL: Final = re.compile(r"(https?)://([^/?#]*)([^?#]*).*", re.IGNORECASE | re.DOTALL)
_DEFAULT_PORTS: Final = {"http": 80, "https": 443}
_PAGE_OR_API: Final = re.compile(r"(/index\.html|/api)?/*\Z")


def is_web_address(address: str) -> bool:
    return _URL.match(address.strip()) is not None


def parse_web_address(address: str) -> str:
    """Return a board's base URL. A link to its page, such as an invitation, gives the same.

    :raises EndpointError: the URL is invalid.
    """
    match = _URL.match(address.strip())
    assert match is not None, "the caller has checked is_web_address"
    scheme, authority, path = match[1].lower(), match[2].lower(), _PAGE_OR_API.sub("", match[3])
    if "@" in authority:
        raise EndpointError(N_("an address cannot contain a name or a password. Log in, or use a token"))
    default = f":{_DEFAULT_PORTS[scheme]}"
    has_port = ":" in authority.rpartition("]")[2]
    parse_host_port(authority if has_port else authority + default, listen=False)
    return f"{scheme}://{authority.removesuffix(default)}{path}"


def parse_board_addresses(text: str) -> tuple[str, ...]:
    """Parse a comma-separated list of brokers' endpoints, or of URLs.

    :raises EndpointError: the list is invalid.
    """
    parts = text.split(",")
    if not any(map(is_web_address, parts)):
        return parse_endpoints(text, listen=False)
    # Failover from HTTPS to anything else would send the token unencrypted.
    if len({part.strip().lower().partition("://")[0] for part in parts}) > 1:
        raise EndpointError(N_("the addresses in a list must be of one kind, such as https://"))
    return tuple(dict.fromkeys(map(parse_web_address, parts)))
