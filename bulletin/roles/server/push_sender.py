"""Encrypts pushes and posts them to the push services, in worker threads."""

import select
import time
from collections.abc import Callable
from functools import lru_cache, partial
from http.client import HTTPConnection, HTTPException, HTTPResponse
from threading import Thread
from typing import Any, Final

from twisted.logger import Logger
from twisted.python.failure import Failure
from twisted.python.threadpool import ThreadPool
from urllib3 import Retry
from urllib3.exceptions import InvalidHeader

from bulletin.core.server.push.gateway import NO_ANSWER, PushRequest, PushResponse
from bulletin.core.server.push.services import Origin
from bulletin.roles.outgoing_http import new_connection
from bulletin.roles.server import push_crypto
from bulletin.runtime.option_types import HostPort

TIMEOUT_SECONDS: Final = 10.0
KEEP_ALIVE_SECONDS: Final = 20.0
"""Connections are closed once no push has ended for this long."""

TTL_SECONDS: Final = 86_400
"""How long a service keeps a push for a device that is offline."""

TOKEN_RENEWAL_SECONDS: Final = 6 * 3600
"""Apple asks not to renew a VAPID token more than hourly. A token is valid for up to twice this time."""

RESPONSE_BYTES_MAX: Final = 4096
DETAIL_LENGTH_MAX: Final = 200

_log = Logger()

_authorization = lru_cache(maxsize=256)(push_crypto.vapid_authorization)


class PushSender:
    """Posts pushes over kept-alive connections. Its methods must be called in the reactor's thread.

    :param threads_max: the number of pushes that can be in flight. Threads are started on demand.
    :param relay: the HTTP proxy through which services outside this machine are reached, or None.
    """

    def __init__(self, reactor: Any, threads_max: int, relay: HostPort | None = None) -> None:
        self._reactor, self._relay = reactor, relay
        self._threads = ThreadPool(0, threads_max, "push")
        # The pool is never stopped, since that would wait for a dead service's timeout.
        self._threads.threadFactory = partial(Thread, daemon=True)  # type: ignore[assignment]
        self._threads.start()
        self._idle: dict[Origin, list[HTTPConnection]] = {}
        self._idle_timer: Any = None
        self._is_closed = False

    def send(self, request: PushRequest, done: Callable[[PushResponse], object]) -> None:
        origin = request.endpoint.origin
        idle = self._idle.get(origin)
        connection = idle.pop() if idle else new_connection(origin, self._relay, TIMEOUT_SECONDS)

        def finished(_succeeded: bool, result: PushResponse | Failure) -> None:
            self._reactor.callFromThread(self._finish, origin, connection, result, done)

        self._threads.callInThreadWithCallback(finished, deliver, connection, request)

    def close(self) -> None:
        """Close the idle connections, and ignore the answers that are still to come."""
        self._is_closed = True
        self._close_idle()

    def _finish(
        self,
        origin: Origin,
        connection: HTTPConnection,
        result: PushResponse | Failure,
        done: Callable[[PushResponse], object],
    ) -> None:
        if isinstance(result, Failure):
            _log.failure("Sending a push failed with an internal error; please report it", result)
            connection.close()
            result = PushResponse(NO_ANSWER, "internal error")
        if self._is_closed:
            connection.close()
            return
        self._idle.setdefault(origin, []).append(connection)
        if self._idle_timer is None:
            self._idle_timer = self._reactor.callLater(KEEP_ALIVE_SECONDS, self._close_idle)
        else:
            self._idle_timer.reset(KEEP_ALIVE_SECONDS)
        done(result)

    def _close_idle(self) -> None:
        timer, self._idle_timer = self._idle_timer, None
        if timer is not None and timer.active():
            timer.cancel()
        while self._idle:
            for connection in self._idle.popitem()[1]:
                connection.close()


def deliver(connection: HTTPConnection, request: PushRequest) -> PushResponse:
    """Encrypt and post one push, and wait for the answer."""
    endpoint = request.endpoint
    expires_at = (int(time.time()) // TOKEN_RENEWAL_SECONDS + 2) * TOKEN_RENEWAL_SECONDS
    body = push_crypto.encrypt(request.payload, request.p256dh, request.auth)
    headers = {
        "Authorization": _authorization(request.vapid_key, str(endpoint.origin), request.contact, expires_at),
        "Content-Encoding": "aes128gcm",
        "Content-Type": "application/octet-stream",
        "TTL": str(TTL_SECONDS),
        "Urgency": "high",
    }
    if request.topic:
        headers["Topic"] = push_crypto.opaque_topic(request.topic, request.auth)
    try:
        _drop_if_closed_by_peer(connection)
        connection.request("POST", endpoint.path, body, headers)
        response = connection.getresponse()
        text = response.read(RESPONSE_BYTES_MAX).decode(errors="replace")
    except (OSError, HTTPException) as error:
        connection.close()
        return PushResponse(NO_ANSWER, str(error)[:DETAIL_LENGTH_MAX] or type(error).__name__)
    if not response.isclosed():  # the rest of the body would be mistaken for the next response
        response.close()
        connection.close()
    reason = response.getheader("X-WNS-Error-Description") or text
    detail = " ".join(reason.replace(endpoint.path, "/…").split())[:DETAIL_LENGTH_MAX]
    return PushResponse(response.status, detail, _retry_after(response))


def _drop_if_closed_by_peer(connection: HTTPConnection) -> None:
    """Close an idle connection that has input, which can only be its end. The next request then reconnects."""
    if connection.sock is not None:
        poller = select.poll()
        poller.register(connection.sock, select.POLLIN)
        if poller.poll(0):
            connection.close()


def _retry_after(response: HTTPResponse) -> float:
    """Return the seconds that ``Retry-After`` asks for, as a number or as a date; or 0."""
    try:
        return Retry().parse_retry_after(response.getheader("Retry-After", "0"))
    except InvalidHeader, ValueError, OverflowError:  # the last two are for absurd numbers and years
        return 0.0
