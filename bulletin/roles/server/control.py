"""The Unix socket by which ``bulletin-admin`` reaches a running server, with HTTP and JSON.

::

    GET /state                           the server's state, and what it knows of the board
    POST /vote?member=ID&votes=yes|no    give a server a vote, or take it; repeat it until the outcome is ``done``
    POST /request                        a client's request as JSON, with all rights

Whoever can open the server's directory may use it.  To look at it by hand: ``curl --unix-socket DIR/control http://x/state``.
"""

import json
from collections.abc import Callable
from pathlib import Path
from typing import Any

import attrs
from twisted.application.service import Service
from twisted.internet.defer import Deferred
from twisted.internet.error import CannotListenError
from twisted.logger import Logger
from twisted.web.resource import Resource
from twisted.web.server import NOT_DONE_YET

from bulletin.core.server.membership import Answer, ListServers, ServerRow, Servers, SetVote
from bulletin.monitoring.control_socket import SOCKET, ShortPath
from bulletin.monitoring.site import bounded
from bulletin.roles.server.service import Server
from bulletin.runtime.options import version

_log = Logger()

State = dict[str, Any]
"""The answer to ``GET /state``.

``servers`` are the board's (without a leader, ``behind`` and ``silent`` are None), or empty before the server has joined a board.
``roles`` are the brokers, the proxies and the reference.  ``keys`` is the file with the board's keys.
"""


def state_of(server: Server, answer: Answer) -> State:
    """The state of a server, with the leader's answer to `ListServers`."""
    health = server.health()
    servers: list[dict[str, Any]] = []
    for row in answer.rows if isinstance(answer, Servers) else _known(server):
        fields = attrs.asdict(row) | {"member": row.member.hex()}
        fields["address"] = fields.pop("endpoint")
        if not isinstance(answer, Servers):
            fields |= {"behind": None, "silent": None}
        servers.append(fields)
    return {
        "name": server.options["name"],
        "version": version(),
        "ready": health.ready,
        "reason": health.reason,
        "servers": servers,
        "roles": server.links.connections() if server.links else [],
        "keys": None if server.keys is None else str(server.keys.file),
    }


def _known(server: Server) -> list[ServerRow]:
    """The servers of the board, as far as this one knows them without a leader."""
    core = server.core
    if core is None or core.replica is None:
        return []
    return [
        ServerRow(
            seat.member,
            seat.name,
            core.addresses.endpoint(seat.member),
            core.replica.roster.votes(seat.member),
            leads=False,
            behind=0,
            silent=0.0,
        )
        for seat in core.replica.roster.members
    ]


class _Pages(Resource):
    isLeaf = True

    def __init__(self, server: Server) -> None:
        super().__init__()
        self._server = server

    def render(self, request: Any) -> Any:
        server, respond = self._server, _responder(request)
        match request.method, request.path:
            case b"GET", b"/state":
                server.administer(ListServers(), lambda answer: respond(_json(state_of(server, answer))))
            case b"POST", b"/request":
                server.ask(request.content.read(), respond)
            case b"POST", b"/vote":
                member, votes = (request.args[name][0].decode() for name in (b"member", b"votes"))

                def voted(answer: Any) -> None:
                    respond(_json({"outcome": answer.outcome.value}))

                server.administer(SetVote(bytes.fromhex(member), votes == "yes"), voted)
            case _:
                request.setResponseCode(404)
                return b""
        return NOT_DONE_YET


def _json(value: object) -> bytes:
    return json.dumps(value).encode()


def _responder(request: Any) -> Callable[[bytes], None]:
    """A function that sends the response, unless the connection is closed by then."""
    gone: list[object] = []
    request.notifyFinish().addErrback(gone.append)

    def respond(body: bytes) -> None:
        if not gone:
            request.setHeader(b"content-type", b"application/json")
            request.write(body)
            request.finish()

    return respond


class Control(Service):
    """Listens while the server runs.  Without it, the server works, but administrators can't reach it."""

    def __init__(self, server: Server, directory: Path) -> None:
        self._server = server
        self._directory = directory
        self._path: ShortPath | None = None
        self._port: Any = None

    def startService(self) -> None:
        super().startService()
        reactor = self._server.reactor
        try:
            self._path = ShortPath(self._directory)
            self._path.remove()  # a killed server leaves it
            site = bounded(_Pages(self._server), reactor)
            self._port = reactor.listenUNIX(str(self._path), site, mode=0o600)
        except (OSError, CannotListenError) as error:
            _log.warn(
                "Commands for administrators cannot reach this server: there is no socket {path} ({why}). Check the disk and the"
                " permissions, then restart the server.",
                path=self._directory / SOCKET,
                why=str(error),
            )

    async def _stop(self) -> None:
        if self._port is not None:
            try:
                await self._port.stopListening()
            except FileNotFoundError:  # the directory is gone, and Twisted stopped there
                self._port.factory.doStop()
        if self._path is not None:
            self._path.close()

    def stopService(self) -> Deferred[None]:
        super().stopService()
        return Deferred.fromCoroutine(self._stop())
