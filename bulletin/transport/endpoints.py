"""Parses and validates ``tcp://host:port`` and ``ipc://path`` endpoints, because libzmq does not.

Libzmq silently accepts ``tcp://127.0.0.1:99999`` (the port wraps around), ``tcp://host:0`` and any host name,
and an overlong path fails only when it is used. Host names are not resolved here: a name may only start to
resolve once its container is up.
"""

import ipaddress
import re
from collections.abc import Iterable
from typing import Final

from bulletin.core.errors import N_
from bulletin.core.limits import ENDPOINT_BYTES_MAX
from bulletin.i18n import UserError

ENDPOINTS_MAX: Final = 64
"""A list may contain at most this many endpoints."""

IPC_PATH_BYTES_MAX: Final = 107
"""The path of a Unix domain socket is at most this long, excluding the terminating null byte."""

SERVERS_PORT_OFFSET: Final = 1
"""The broker's port for servers (5556) defaults to its client port (5555) plus this offset."""

PROXY_PORT_OFFSET: Final = 3
"""The proxy's subscriber port (5558) defaults to the broker's client port (5555) plus this offset."""

WEB_PORT_OFFSET: Final = 4
"""The web page's port defaults to the broker's client port plus this offset."""

REFERENCE_PORT_OFFSET: Final = 5
"""The reference's port defaults to the broker's client port plus this offset."""

TCP: Final = "tcp://"
IPC: Final = "ipc://"

_LABEL: Final = re.compile(r"[A-Za-z0-9_]([A-Za-z0-9_-]{0,61}[A-Za-z0-9_])?\Z")


class EndpointError(UserError):
    """An endpoint is invalid or cannot be used. The message is one sentence without a final full stop."""


def parse_endpoints(text: str, *, listen: bool) -> tuple[str, ...]:
    """Parse and validate a comma-separated list of endpoints.

    :param listen: whether the endpoints will be bound. Only then are wildcard hosts and port 0 allowed.
    :returns: at least one endpoint, normalised for ZeroMQ.
    :raises EndpointError: the list is invalid.
    """
    endpoints = tuple(_parse(part.strip(), listen=listen) for part in text.split(","))
    if len(endpoints) > ENDPOINTS_MAX:
        raise EndpointError(N_("too many addresses; the limit is {most}"), most=ENDPOINTS_MAX)
    for number, endpoint in enumerate(endpoints):
        if endpoint in endpoints[:number] and not endpoint.endswith(":0"):
            raise EndpointError(N_("{endpoint} is given twice"), endpoint=quote_input(endpoint))
    return endpoints


def parse_endpoint(text: str, *, listen: bool) -> str:
    """Parse and validate a single endpoint.

    :raises EndpointError: the endpoint is invalid.
    """
    endpoints = parse_endpoints(text, listen=listen)
    if len(endpoints) > 1:
        raise EndpointError(
            N_("{given} is a list, but only one address is allowed here"), given=quote_input(text)
        )
    return endpoints[0]


def default_proxy_endpoints(brokers: Iterable[str]) -> tuple[str, ...]:
    """Return the default proxy endpoint for each of these brokers.

    :raises EndpointError: no default can be derived from one of the brokers' endpoints.
    """
    return tuple(endpoint_at_offset(broker, PROXY_PORT_OFFSET, "--proxy") for broker in brokers)


def endpoint_at_offset(broker: str, port_offset: int, option: str) -> str:
    """Return the endpoint on a broker's host whose port is higher by ``port_offset``.

    :param option: the command-line option that sets this endpoint explicitly, for the error message.
    :raises EndpointError: the broker's endpoint has no port, or the resulting port is too high.
    """
    prefix, _, port = broker.rpartition(":")
    if not broker.startswith(TCP) or int(port) + port_offset > 65535:
        message = N_("cannot derive the other services' addresses from {broker}; add {option} ADDRESS")
        raise EndpointError(message, broker=broker, option=option)
    return f"{prefix}:{int(port) + port_offset}"


def is_wildcard(endpoint: str) -> bool:
    """Return whether a validated endpoint has a wildcard host, which can be bound but not connected to."""
    return _is_wildcard(host_of(endpoint) or "")


def is_loopback(endpoint: str) -> bool:
    """Return whether a validated endpoint is on the loopback interface."""
    return is_loopback_host(host_of(endpoint) or "")


def is_loopback_host(host: str) -> bool:
    """Return whether a host is a loopback address or ``localhost``. No name is resolved."""
    bare = host.strip("[]").lower()
    return ipaddress.ip_address(bare).is_loopback if is_ip_address(bare) else bare == "localhost"


def is_on_network(endpoint: str) -> bool:
    """Return whether other machines may reach a validated endpoint."""
    return endpoint.startswith(TCP) and not is_loopback(endpoint)


def with_bound_port(endpoint: str, bound: str) -> str:
    """Replace port 0 in a validated endpoint with the port that a socket was actually bound to."""
    host, _, port = endpoint.rpartition(":")
    if not endpoint.startswith(TCP) or port != "0":
        return endpoint
    return f"{host}:{bound.rpartition(':')[2]}"


def is_port_above(endpoint: str, other: str, offset: int) -> bool:
    """Return whether two validated endpoints have the same host, and the first one's port is higher by ``offset``."""
    prefix, _, port = other.rpartition(":")
    return other.startswith(TCP) and endpoint == f"{prefix}:{int(port) + offset}"


def host_of(endpoint: str) -> str | None:
    """Return a validated endpoint's host, with the brackets of an IPv6 address, or None if it is not TCP."""
    return endpoint[len(TCP) :].rpartition(":")[0] if endpoint.startswith(TCP) else None


def has_host_name(endpoint: str) -> bool:
    """Return whether a validated endpoint has a host name that must be resolved, rather than an IP address."""
    host = host_of(endpoint)
    return host is not None and not _is_wildcard(host) and not is_ip_address(host.strip("[]"))


def parse_host_port(text: str, *, listen: bool) -> tuple[str, int]:
    """Parse and validate ``HOST:PORT``. An IPv6 address must be in brackets.

    :returns: the host and the port. The host may be ``*``, and an IPv6 address keeps its brackets.
    :raises EndpointError: the text is invalid.
    """
    return _parse_host_port(text, text, listen=listen)


def _parse(text: str, *, listen: bool) -> str:
    if not text:
        raise EndpointError(N_("an address is empty. Check for a missing value or an extra comma"))
    if len(text.encode("utf-8", "surrogatepass")) > ENDPOINT_BYTES_MAX:
        raise EndpointError(
            N_("an address is longer than the limit of {most} bytes"), most=ENDPOINT_BYTES_MAX
        )
    if text.startswith(TCP):
        host, port = _parse_host_port(text[len(TCP) :], text, listen=listen)
        return f"{TCP}{host}:{port}"
    if text.startswith(IPC):
        return _parse_ipc(text)
    raise EndpointError(N_("{given} must begin with tcp:// or ipc://"), given=quote_input(text))


def _parse_host_port(text: str, full_text: str, *, listen: bool) -> tuple[str, int]:
    host, colon, port = text.rpartition(":")
    if not colon or not host:
        form = "HOST:PORT" if full_text == text else "tcp://HOST:PORT"
        raise EndpointError(N_("{given} must have the form {form}"), given=quote_input(full_text), form=form)
    _check_host(host, full_text, listen=listen)
    return host, _parse_port(port, full_text, lowest=0 if listen else 1)


def _parse_ipc(text: str) -> str:
    path = text[len(IPC) :]
    if path in {"", "*", "@"} or path.endswith("/"):
        raise EndpointError(
            N_("{given} must name a socket file, such as ipc:///run/board.sock"), given=quote_input(text)
        )
    if not path.isprintable():
        raise EndpointError(N_("{given} has control characters in its path"), given=quote_input(text))
    if len(path.encode()) > IPC_PATH_BYTES_MAX:
        raise EndpointError(
            N_("{given} has a path of more than {most} bytes"),
            given=quote_input(text),
            most=IPC_PATH_BYTES_MAX,
        )
    return text


def _parse_port(port: str, text: str, *, lowest: int) -> int:
    if lowest == 0 and port == "*":
        return 0
    if not (port.isascii() and port.isdigit() and len(port) <= 5 and lowest <= int(port) <= 65535):
        raise EndpointError(
            N_("the port in {given} is not a number from {lowest} to 65535"),
            given=quote_input(text),
            lowest=lowest,
        )
    return int(port)


def _check_host(host: str, text: str, *, listen: bool) -> None:
    if _is_wildcard(host):
        if not listen:
            raise EndpointError(
                N_(
                    "{given} is a wildcard address, which only works for listening; specify the host to "
                    "connect to, such as 127.0.0.1"
                ),
                given=quote_input(text),
            )
        return
    if host.startswith("[") or host.endswith("]"):
        valid = is_ip_address(host[1:-1]) and host == f"[{host[1:-1]}]" and ":" in host[1:-1]
    elif set(host) <= set("0123456789."):
        valid = is_ip_address(host)
    else:
        name = host.removesuffix(".")
        valid = len(name) <= 253 and all(map(_LABEL.match, name.split(".")))
    if not valid:
        raise EndpointError(N_("the host in {given} is not a name or an IP address"), given=quote_input(text))


def _is_wildcard(host: str) -> bool:
    bare = host.removeprefix("[").removesuffix("]")
    return host == "*" or (is_ip_address(bare) and ipaddress.ip_address(bare).is_unspecified)


def is_ip_address(text: str) -> bool:
    try:
        ipaddress.ip_address(text)
    except ValueError:
        return False
    return True


def quote_input(text: str) -> str:
    """Quote and shorten the user's input for a one-line error message."""
    return repr(text if len(text) <= 100 else text[:100] + "…")
