"""Sends blocking HTTP requests to one address of a board, and explains their failures."""

import os
import ssl
import sys
from functools import cached_property
from pathlib import Path
from typing import Any, Final
from urllib.parse import quote, unquote, urlsplit
from urllib.request import getproxies, proxy_bypass

import certifi
import urllib3
from urllib3.exceptions import (
    HTTPError,
    NameResolutionError,
    ProtocolError,
    ProxyError,
    ReadTimeoutError,
    SSLError,
)

from bulletin.client.broker_pool import is_loopback
from bulletin.core.errors import N_
from bulletin.i18n import UserError
from bulletin.runtime.escape import escape_controls
from bulletin.transport.endpoints import TCP

CONNECTIONS_MAX: Final = 8

TIMEOUT: Final = urllib3.Timeout(connect=5.0, read=25.0)
"""The web role answers a request, and sends a stream's keepalive, well within the read timeout."""

NETWORK_ERRORS: Final = (HTTPError, OSError)
ERRORS_AFTER_SENDING: Final = (ProtocolError, ReadTimeoutError)

NO_ANSWER: Final = N_("The board does not answer at {address}. Check the address and your connection.")

_BAD_CERTIFICATE: Final = N_(
    "The certificate of {address} is not trusted ({detail}). Check the address. If the board has its own "
    "certificate authority, set SSL_CERT_FILE to that authority's certificate."
)
_NO_TLS: Final = N_("No encrypted connection to {address} could be made ({detail}). Check the address.")
_UNKNOWN_HOST: Final = N_("The host of {address} was not found. Check its spelling and your connection.")
_BAD_PROXY: Final = N_("The HTTP proxy does not connect to {address}. Check HTTPS_PROXY and NO_PROXY.")
_REDIRECT: Final = N_("{address} redirects to {detail}. If that is the board, use that address.")
_NO_AUTHORITY: Final = N_("SSL_CERT_FILE names {detail}, which does not exist. Correct the path.")
_UNAVAILABLE: Final = N_("The board at {address} is unavailable (HTTP status {detail}). Try again later.")
_NOT_A_BOARD: Final = N_(
    "{address} answers with HTTP status {detail}, and not as a board does. Check the address, or try again "
    "later."
)


class WebSession:
    """A thread-safe pool of connections to one URL. It follows no redirect, which could leak the token."""

    def __init__(self, address: str) -> None:
        self.address: Final = address

    @cached_property
    def _manager(self) -> urllib3.PoolManager:
        url = urlsplit(self.address)
        options: dict[str, Any] = {"maxsize": CONNECTIONS_MAX, "timeout": TIMEOUT, "retries": False}
        if url.scheme == "https":
            options["ssl_context"] = _tls_context()
        proxy = getproxies().get(url.scheme)
        if not proxy or is_loopback(f"{TCP}{url.hostname}:0") or proxy_bypass(url.netloc):
            return urllib3.PoolManager(**options)
        parsed = urllib3.util.parse_url(proxy if "://" in proxy else f"http://{proxy}")
        headers = urllib3.make_headers(proxy_basic_auth=parsed.auth and unquote(parsed.auth))
        return urllib3.ProxyManager(parsed.url, proxy_headers=headers, **options)

    def request(
        self, path: str, token: str | None, headers: dict[str, str], body: bytes | None = None
    ) -> urllib3.BaseHTTPResponse:
        """Send a POST if there is a body, or else a GET, and return the response with its body unread."""
        if token:
            headers = headers | {"Authorization": f"Bearer {quote(token)}"}
        method, url = "GET" if body is None else "POST", f"{self.address}/api/{path}"
        return self._manager.request(
            method, url, body=body, headers=headers, redirect=False, preload_content=False
        )

    def close(self) -> None:
        if "_manager" in vars(self):
            self._manager.clear()

    def explain_error(self, error: BaseException) -> UserError:
        """Return the message for one of `NETWORK_ERRORS`."""
        if isinstance(error, SSLError):
            cause = error.args[0]
            if (file := os.environ.get("SSL_CERT_FILE")) and not Path(file).exists():
                return self._problem(_NO_AUTHORITY, file)
            if isinstance(cause, ssl.SSLCertVerificationError):
                return self._problem(_BAD_CERTIFICATE, getattr(cause, "verify_message", cause))
            return self._problem(_NO_TLS, getattr(cause, "reason", None) or cause)
        if isinstance(error, ProxyError):
            return self._problem(_BAD_PROXY)
        return self._problem(_UNKNOWN_HOST if isinstance(error, NameResolutionError) else NO_ANSWER)

    def explain_response(self, response: urllib3.BaseHTTPResponse) -> UserError:
        """Return the message for a response that is not a board's."""
        if location := response.get_redirect_location():
            return self._problem(_REDIRECT, location.partition("/api/")[0])
        return self._problem(_UNAVAILABLE if response.status >= 500 else _NOT_A_BOARD, response.status)

    def _problem(self, template: str, detail: object = "") -> UserError:
        return UserError(template, address=self.address, detail=escape_controls(str(detail)))


def _tls_context() -> ssl.SSLContext:
    """Return a context that trusts the system's certificate authorities, and those in ``SSL_CERT_FILE``."""
    context = ssl.create_default_context()
    if sys.platform != "linux":  # Windows fetches most roots on demand, and Python can't read macOS's
        context.load_verify_locations(certifi.where())
    return context
