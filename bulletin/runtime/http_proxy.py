"""Finds the HTTP proxy for outgoing requests in ``HTTPS_PROXY``, ``HTTP_PROXY`` and ``NO_PROXY``."""

from typing import Final, NamedTuple
from urllib.parse import unquote
from urllib.request import getproxies, proxy_bypass

from urllib3.util import Url, make_headers, parse_url

from bulletin.runtime.option_types import HostPort

_UNUSABLE: Final = "HTTPS_PROXY is unusable. Set it to http://[USER:PASSWORD@]HOST:PORT"


class UnusableProxyError(Exception):
    """The environment's proxy is malformed, or of another kind than plain HTTP."""


class HttpProxy(NamedTuple):
    """A proxy, and the headers with its credentials."""

    url: Url
    headers: dict[str, str]


def find_proxy(scheme: str, netloc: str) -> HttpProxy | None:
    """Return the proxy for a host with an optional port, or None for a direct connection.

    :raises ValueError: the proxy's URL is malformed. The message may contain its password.
    """
    proxy = getproxies().get(scheme)
    if not proxy or proxy_bypass(netloc):
        return None
    url = parse_url(proxy if "://" in proxy else f"http://{proxy}")
    return HttpProxy(url, make_headers(proxy_basic_auth=url.auth and unquote(url.auth)))


def find_tunnel_proxy(host: str, port: int) -> tuple[HostPort | None, dict[str, str]]:
    """Return the proxy to which to send ``CONNECT`` for an HTTPS host, if any, and the headers for that."""
    try:
        proxy = find_proxy("https", f"{host}:{port}")
    except ValueError:
        raise UnusableProxyError(_UNUSABLE) from None
    if proxy is None:
        return None, {}
    if proxy.url.scheme != "http" or not proxy.url.host:
        raise UnusableProxyError(_UNUSABLE)
    return HostPort(proxy.url.host, proxy.url.port or 80), proxy.headers
