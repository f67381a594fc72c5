"""Sends blocking HTTP requests to one address of a board."""

import ssl
import sys
from collections.abc import Callable
from functools import cached_property
from typing import Any, Final
from urllib.parse import quote, urlsplit

import attrs
import certifi
import urllib3

from bulletin.client.web.answers import (
    NETWORK_ERRORS,
    Answer,
    BoardReply,
    NoReply,
    ProxyRefusal,
    classify_error,
    classify_response,
)
from bulletin.core.wire.envelope import NAMES_HEADER, WIRE_NAMES
from bulletin.runtime.http_proxy import find_proxy
from bulletin.transport.endpoints import is_loopback_host

CONNECTIONS_MAX: Final = 8

TIMEOUT: Final = urllib3.Timeout(connect=5.0, read=25.0)
"""The web role answers a request, and sends a stream's keepalive, well within the read timeout."""


class WebSession:
    """A thread-safe pool of connections to one URL. It follows no redirect, which could leak the token."""

    def __init__(self, address: str) -> None:
        self.address: Final = address
        self.may_reuse_connection = False
        self._may_send_secrets = address.startswith("https:")

    @cached_property
    def _manager(self) -> urllib3.PoolManager:
        url = urlsplit(self.address)
        options: dict[str, Any] = {"maxsize": CONNECTIONS_MAX, "timeout": TIMEOUT, "retries": False}
        if url.scheme == "https":
            options["ssl_context"] = _tls_context()
        proxy = None if is_loopback_host(url.hostname or "") else find_proxy(url.scheme, url.netloc)
        if proxy is None:
            return urllib3.PoolManager(**options)
        return urllib3.ProxyManager(proxy.url.url, proxy_headers=proxy.headers, **options)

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

    def exchange(
        self,
        path: str,
        token: str | None,
        media_type: str,
        body: bytes,
        *,
        may_be_unknown: bool,
        on_headers: Callable[[], object],
    ) -> Answer:
        """Send a request. A `ProxyRefusal` is about this request alone, so a retry would not help.

        :param may_be_unknown: see `classify_response`.
        :param on_headers: called when the response begins.
        """

        def attempt() -> Answer:
            try:
                response = self.request(
                    path, token, {"Content-Type": media_type, NAMES_HEADER: WIRE_NAMES}, body
                )
                self.may_reuse_connection = True
                on_headers()
                return classify_response(self.address, response, may_be_unknown=may_be_unknown)
            except NETWORK_ERRORS as error:
                self.drop_connections()
                return classify_error(self.address, error)

        answer = self.address_failure() or attempt()
        if isinstance(answer, NoReply) and answer.may_be_blocked:
            # Two probes, since a load balancer may alternate between a dead backend and a live one.
            failure = self._probe_failure() or self._probe_failure()
            pause = failure.retry_after if isinstance(failure, NoReply) else 0.0
            return attrs.evolve(answer, may_be_blocked=failure is None, retry_after=pause)
        if not isinstance(answer, ProxyRefusal) or answer.is_too_large:
            return answer
        # Firewalls and login proxies use the same statuses. Only a probe tells them apart.
        # If that passes, the proxy may just have stopped refusing everything, hence the second attempt.
        return self._probe_failure() or attempt()

    def address_failure(self) -> BoardReply | NoReply | None:
        """Return why no secret may be sent yet, or None. ``http://`` may be a typo for ``https://``."""
        return None if self._may_send_secrets else self._probe_failure()

    def _probe_failure(self) -> BoardReply | NoReply | None:
        """Send a request without credentials or content. Return its failure, or None."""
        try:
            answer = classify_response(self.address, self.request("about", None, {NAMES_HEADER: WIRE_NAMES}))
        except NETWORK_ERRORS as error:
            answer = classify_error(self.address, error, may_need_https=not self._may_send_secrets)
        self._may_send_secrets = isinstance(answer, BoardReply) or self.address.startswith("https:")
        if isinstance(answer, BoardReply):
            return answer if answer.status >= 500 else None
        if isinstance(answer, ProxyRefusal):
            return NoReply(answer.problem)
        return attrs.evolve(answer, may_have_arrived=False, may_be_blocked=False)

    def drop_connections(self) -> None:
        """Make later requests open new connections. When one dies with the network, the others have too."""
        self.may_reuse_connection = False
        if "_manager" in vars(self):
            self._manager.clear()


def _tls_context() -> ssl.SSLContext:
    """Return a context that trusts the system's certificate authorities, and those in ``SSL_CERT_FILE``."""
    context = ssl.create_default_context()
    if sys.platform != "linux":  # Windows fetches most roots on demand, and Python can't read macOS's
        context.load_verify_locations(certifi.where())
    return context
