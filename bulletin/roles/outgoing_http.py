"""Opens blocking HTTP connections to outside services, directly or through the relay.

This uses `http.client`, which follows no redirect. Twisted's HTTPS client needs pyOpenSSL, which fails under
the ``MemoryDenyWriteExecute`` of the systemd units.
"""

import ssl
from functools import cache
from http.client import HTTPConnection, HTTPSConnection

from bulletin.core.server.push.services import Origin
from bulletin.runtime.option_types import HostPort

_tls_context = cache(ssl.create_default_context)


def new_connection(
    origin: Origin, relay: HostPort | None, timeout: float, relay_headers: dict[str, str] | None = None
) -> HTTPConnection:
    """Return a connection that opens with its first request. One to this machine skips the relay."""
    if origin.scheme == "http":
        return HTTPConnection(origin.host, origin.port, timeout=timeout)
    relay = None if origin.is_loopback else relay
    host, port = (origin.host, origin.port) if relay is None else (relay.host.strip("[]"), relay.port)
    connection = HTTPSConnection(host, port, timeout=timeout, context=_tls_context())
    if relay is not None:
        connection.set_tunnel(origin.host, origin.port, relay_headers)
    return connection
