"""A client for etcd's gateway, which speaks HTTP and JSON."""

import json
from collections.abc import Callable
from io import BytesIO
from typing import Any, Final

from twisted.internet.defer import Deferred, DeferredLock
from twisted.internet.protocol import Protocol, connectionDone
from twisted.python.failure import Failure
from twisted.web.client import Agent, FileBodyProducer, HTTPConnectionPool
from twisted.web.http import OK
from twisted.web.http_headers import Headers
from twisted.web.iweb import IPolicyForHTTPS
from zope.interface import implementer

from bulletin.core.etcd.keys import WATCH, Json
from bulletin.core.etcd.requests import Ask
from bulletin.roles.server.options import EtcdAddress

LOGIN: Final = "/v3/auth/authenticate"

UNAVAILABLE: Final = 14
"""gRPC's code for an error that another member may not have."""

UNAUTHENTICATED: Final = 16
"""gRPC's code for an expired token."""

USERS_CHANGED: Final = "revision of auth store is old"
"""Part of etcd's message for a signed token (``--auth-token=jwt``) after a user or role has changed.  The code alone is ambiguous."""

HTTPConnectionPool._factory.noisy = False  # noqa: SLF001 - there is no other way to keep each connection out of the log


class _Lines(Protocol):
    """Reads an answer: one line of JSON, or many for a watch.  ``ended`` fires with the reason of the end."""

    def __init__(self, came: Callable[[bytes], None]) -> None:
        self._came = came
        self._parts: list[bytes] = []
        self.ended: Deferred[str] = Deferred()

    def dataReceived(self, data: bytes) -> None:
        first, *more = data.split(b"\n")
        self._parts.append(first)
        for part in more:
            self._take()
            self._parts.append(part)

    def _take(self) -> None:
        line, self._parts = b"".join(self._parts), []
        if line.strip():
            self._came(line)

    def connectionLost(self, reason: Failure = connectionDone) -> None:
        self._take()
        self.ended.callback(reason.getErrorMessage())


def _read(line: bytes, status: int) -> Json:
    """An answer as the core reads it.  Since etcd 3.6, only the HTTP status distinguishes an error."""
    try:
        answer = json.loads(line)
    except ValueError:
        answer = None
    if not isinstance(answer, dict):  # plain text, such as a refused certificate
        said = line[:200].decode(errors="replace").strip()
        return {"error": said, "message": said, "code": UNAVAILABLE}
    if status == OK:
        return answer
    said = answer.get("message", f"HTTP status {status}")
    return {"error": said, "message": said, **answer}


@implementer(IPolicyForHTTPS)
class _Policy:
    def __init__(self, tls: Callable[[str], Any]) -> None:
        self._tls = tls

    def creatorForNetloc(self, hostname: bytes, port: int) -> Any:
        del port
        return self._tls(hostname.decode())


def _why(error: Exception) -> str:
    """The reason of a failure, in the system's words."""
    reasons = getattr(error, "reasons", None)  # Twisted wraps what happened after the connection
    return str(reasons[0].value if reasons else error)


class EtcdClient:
    """Asks etcd, one member at a time."""

    answered: Callable[[Ask, Json | str], None]
    """Gets the answers, or why there is none.  Set it before the first request."""

    def __init__(self, reactor: Any, address: EtcdAddress, tls: Callable[[str], Any] | None = None) -> None:
        self._reactor = reactor
        self._address = address
        self._tls = tls
        self._place = -1
        self._pool = HTTPConnectionPool(reactor)
        self._asked: set[Deferred[None]] = set()

    def ask(self, ask: Ask) -> None:
        """Send a request.  A new place cancels all earlier requests."""
        if ask.place != self._place:
            self.close()
            self._place = ask.place
            self._connect()
        asked = Deferred.fromCoroutine(self._ask(ask))
        self._asked.add(asked)
        asked.addBoth(lambda _: self._asked.discard(asked))

    def close(self) -> None:
        """Cancel all requests."""
        self._place = -1
        for asked in list(self._asked):
            asked.cancel()
        self._pool.closeCachedConnections()

    def _connect(self) -> None:
        members = self._address.members
        scheme = "http" if self._tls is None else "https"
        self._url = f"{scheme}://{members[self._place % len(members)]}"
        self._pool = HTTPConnectionPool(self._reactor)
        self._pool.maxPersistentPerHost = 16
        self._pool.retryAutomatically = False
        policy = {} if self._tls is None else {"contextFactory": _Policy(self._tls)}
        self._agent = Agent(self._reactor, connectTimeout=1.0, pool=self._pool, **policy)
        self._headers = Headers({"content-type": ["application/json"]})
        self._login = DeferredLock()

    async def _ask(self, ask: Ask) -> None:
        answers = 0

        def came(answer: Json) -> None:
            nonlocal answers
            answers += 1
            said = str(answer.get("message"))
            # After an expired token, the next member is asked with a new one.
            expired = answer.get("code") == UNAUTHENTICATED or USERS_CHANGED in said
            self.answered(ask, said if expired else answer)

        try:
            if self._address.user:
                async with self._login:
                    await self._log_in()
            why = await self._post(ask.path, ask.body, came)
        except Exception as error:  # noqa: BLE001 - the core is told
            why = _why(error)
        if ask.place == self._place and (ask.path == WATCH or not answers):
            self.answered(ask, why)

    async def _post(self, path: str, body: Json, came: Callable[[Json], None]) -> str:
        """Send a request, and return the reason of the answer's end."""
        place, data = self._place, FileBodyProducer(BytesIO(json.dumps(body).encode()))
        response = await self._agent.request(b"POST", (self._url + path).encode(), self._headers, data)
        lines = _Lines(lambda line: came(_read(line, response.code)) if place == self._place else None)
        response.deliverBody(lines)
        try:
            return await lines.ended
        finally:
            if lines.transport is not None:
                lines.transport.loseConnection()

    async def _log_in(self) -> None:
        """Get a token, unless there is one."""
        if self._headers.hasHeader("authorization"):
            return
        answers: list[Json] = []
        account: Json = {"name": self._address.user, "password": self._address.password}
        why = await self._post(LOGIN, account, answers.append)
        if not answers or "token" not in answers[0]:
            raise PermissionError(f"login: {answers[0].get('message') if answers else why}")
        self._headers.setRawHeaders("authorization", [answers[0]["token"]])
