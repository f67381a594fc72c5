"""The control socket: HTTP and JSON on a Unix socket, through which ``bulletin-admin`` reaches a server.

::

    GET /state                           the server's state and its view of the cluster
    GET /summary                         a line that says what the board held when the server started
    GET /watch                           the warnings and the web UI's URL; see ``warning_checks.py``
    POST /vote?member=ID&votes=yes|no    promote or demote a member; repeat until the outcome is ``done``
         &pins=yes                       and pin it
    POST /number?request=ID&above=N      reserve a server number; repeat until the reply has a ``number``
    POST /forget?name=NAME               with etcd: stop expecting a server; repeat while there is an ``outcome``
    POST /finish                         finish a held upgrade; repeat until the outcome is ``done``
    POST /barrier                        answer once the tables have every write that was acknowledged before
    POST /probe                          try etcd and the S3 store, and measure the limits; see ``probes.py``
    POST /leftovers                      look for earlier boards, given their prefixes; see ``leftovers.py``
    POST /request                        a client request in JSON, run with all permissions
    POST /requests                       several of them, one on each line, started in order; one reply on each line

Anyone with access to the server's data directory can use it. To try it by hand: ``curl --unix-socket
DIR/control http://x/state``.
"""

import json
from collections.abc import Callable, Coroutine
from functools import partial
from http import HTTPStatus
from pathlib import Path
from typing import Any

import attrs
from twisted.application.service import Service
from twisted.internet.defer import Deferred
from twisted.internet.error import CannotListenError
from twisted.logger import Logger
from twisted.python.failure import Failure
from twisted.web.resource import Resource
from twisted.web.server import NOT_DONE_YET

from bulletin.core.etcd.requests import RequestFailed
from bulletin.core.levels import NEWEST_LEVEL
from bulletin.core.server.cluster.membership_messages import (
    Answer,
    ChangeVoter,
    FinishUpgrade,
    ListServers,
    ReserveNumber,
    ServerList,
    ServerRow,
    VoterChangeOutcome,
)
from bulletin.monitoring.control_socket import CONTROL_SOCKET_NAME, ControlSocketPath
from bulletin.monitoring.site import make_bounded_site
from bulletin.roles.server.leftovers import find_leftovers
from bulletin.roles.server.probes import describe_attachments, probe
from bulletin.roles.server.service import ServerRole
from bulletin.runtime.version import installed_version, version

_log = Logger()

ServerState = dict[str, Any]
"""The response body of ``GET /state``.

``servers`` lists the cluster's members, and is empty until this server has joined. Each member has ``behind``
(the number of log entries that it lacks) and ``silent`` (the seconds since it last answered the leader); both
are None if no leader answers. ``roles`` lists the connections to brokers, proxies and the reference. ``other_boards``
lists those that it has met, each with its id (``board``), the ``address`` of the broker that either belongs to it
or reports it, and in that case the name of its ``server``. ``unreachable`` names the peers to which it has no
connection. ``placed`` and ``pinned`` are as in `ServerList`. ``keys``
is the path of the board's key file. ``push_failures`` gives the reason for each push service whose latest push failed.

``installed``, ``level`` and ``holds_upgrade`` are as in `ServerHealth`. ``board_level`` is None without data.

``files_missing`` maps the members that have reported to the number of files that they lack. ``files_at_risk``
counts the attachments with fewer copies than a quorum, and ``examples_at_risk`` lists the worst, each with the
``stream`` and ``seq`` of its post, and its ``copies``. ``files_locations`` maps the names of the servers that have
reported to their buckets, or to an empty text. ``foreign_claim`` is the URL of the claim to the bucket if another copy
of the board holds it, and otherwise empty. ``files_failure`` has a ``reason`` and a ``hint`` while this server's
requests to the bucket fail, and is otherwise None.
"""


def describe_server(server: ServerRole, answer: Answer) -> ServerState:
    """Return the state of a server, given the leader's answer to `ListServers`."""
    health, pusher = server.health(), server.core and server.core.pusher
    servers: list[dict[str, Any]] = []
    for row in answer.rows if isinstance(answer, ServerList) else _local_members(server):
        fields = attrs.asdict(row) | {"member": row.member.hex()}
        fields["address"] = fields.pop("endpoint")
        if not isinstance(answer, ServerList):
            fields |= {"behind": None, "silent": None}
        del fields["files_missing"], fields["files_location"]
        servers.append(fields)
    listing = answer if isinstance(answer, ServerList) else ServerList(())
    replica = server.core.replica if server.core else None
    return {
        "name": server.options["name"],
        "version": version(),
        "installed": installed_version(),
        "level": NEWEST_LEVEL,
        "holds_upgrade": server.holds_upgrade,
        "board_level": replica.board.level if replica else None,
        "ready": health.ready,
        "reason": health.reason,
        "servers": servers,
        **describe_attachments(listing, server.bucket),
        "roles": server.links.connections() if server.links else [],
        "cluster": replica.cluster.hex() if replica else None,
        "other_boards": server.links.other_boards() if server.links else [],
        "unreachable": server.core.addresses.unreachable_names() if server.core else (),
        "placed": listing.placed,
        "pinned": listing.pinned,
        "push_failures": pusher.dispatcher.failures(server.now()) if pusher else {},
        "keys": None if server.keys is None else str(server.keys.file),
    }


def _local_members(server: ServerRole) -> list[ServerRow]:
    """Return the members from this server's own membership, for use when no leader answers."""
    core = server.core
    if core is None or core.replica is None:
        return []
    return [
        ServerRow(
            peer.id,
            peer.name,
            core.addresses.endpoint(peer.id),
            core.replica.membership.is_voter(peer.id),
            leads=False,
            behind=0,
            silent=0.0,
        )
        for peer in core.replica.membership.members
    ]


class _ControlResource(Resource):
    isLeaf = True

    def __init__(self, server: ServerRole) -> None:
        super().__init__()
        self._server = server

    def render(self, request: Any) -> Any:  # noqa: C901, PLR0912 - one case per route
        server, respond = self._server, _make_responder(request)

        def argument(name: bytes) -> str:
            return str(request.args.get(name, [b""])[0].decode())

        def answered(answer: Answer) -> None:
            respond(_json(attrs.asdict(answer)))

        def respond_when_done(work: Coroutine[Any, Any, object]) -> None:
            result = Deferred.fromCoroutine(work).addErrback(_report_etcd_failure).addCallback(_json)
            result.addErrback(_report_internal_error, request).addCallback(respond)

        match request.method, request.path:
            case b"GET", b"/state":
                server.administer(
                    ListServers(), lambda answer: respond(_json(describe_server(server, answer)))
                )
            case b"GET", b"/summary":
                respond(_json(server.summary_at_start()))
            case b"GET", b"/watch" if server.warning_checks is not None:
                respond_when_done(server.warning_checks.for_supervisor())
            case b"POST", b"/request":
                server.handle_request(request.content.read(), respond)
            case b"POST", b"/requests":
                _handle_batch(server, request.content.read().split(b"\n"), respond)
            case b"POST", b"/vote":
                member, votes = bytes.fromhex(argument(b"member")), argument(b"votes") == "yes"
                server.administer(ChangeVoter(member, votes, argument(b"pins") == "yes"), answered)
            case b"POST", b"/forget" if server.etcd is not None:
                respond_when_done(server.etcd.forget_server(argument(b"name")))
            case b"POST", b"/number" if server.etcd is not None:
                respond_when_done(server.etcd.reserve_number(int(argument(b"above"))))
            case b"POST", b"/number":
                server.administer(
                    ReserveNumber(bytes.fromhex(argument(b"request")), int(argument(b"above"))), answered
                )
            case b"POST", b"/finish":
                server.administer(FinishUpgrade(), answered)
            case b"POST", b"/probe":
                respond_when_done(probe(server.core, server.etcd, server.bucket))
            case b"POST", b"/leftovers":
                respond_when_done(find_leftovers(server, **json.load(request.content)))
            case b"POST", b"/barrier":
                server.await_tables(lambda is_current: respond(_json({"current": is_current})))
            case _:
                request.setResponseCode(404)
                return b""
        return NOT_DONE_YET


def _report_etcd_failure(failure: Failure) -> dict[str, str]:
    failure.trap(RequestFailed)
    return {"outcome": VoterChangeOutcome.NO_LEADER, "etcd": failure.getErrorMessage()}


def _report_internal_error(failure: Failure, request: Any) -> bytes:
    _log.failure("An administration request failed.", failure)
    request.setResponseCode(HTTPStatus.INTERNAL_SERVER_ERROR)
    return _json({})


def _handle_batch(server: ServerRole, bodies: list[bytes], respond: Callable[[bytes], None]) -> None:
    """Start all requests in one turn of the reactor, so that their writes share a log entry and an fsync."""
    replies: dict[int, bytes] = {}

    def collect(index: int, reply: bytes) -> None:
        replies[index] = reply
        if len(replies) == len(bodies):
            respond(b"\n".join(replies[each] for each in range(len(bodies))))

    for index, body in enumerate(bodies):
        server.handle_request(body, partial(collect, index))


def _json(value: object) -> bytes:
    return json.dumps(value).encode()


def _make_responder(request: Any) -> Callable[[bytes], None]:
    """Return a function that sends a JSON response, unless the client has disconnected."""
    disconnects: list[object] = []
    request.notifyFinish().addErrback(disconnects.append)

    def respond(body: bytes) -> None:
        if not disconnects:
            request.setHeader(b"content-type", b"application/json")
            request.write(body)
            request.finish()

    return respond


class ControlService(Service):
    """Listens on the control socket. If that fails, the server keeps running without admin commands."""

    def __init__(self, server: ServerRole, directory: Path) -> None:
        self._server = server
        self._directory = directory
        self._path: ControlSocketPath | None = None
        self._port: Any = None

    def startService(self) -> None:
        super().startService()
        reactor = self._server.reactor
        try:
            self._path = ControlSocketPath(self._directory)
            self._path.remove()  # a killed server leaves its socket file behind
            site = make_bounded_site(_ControlResource(self._server), reactor)
            self._port = reactor.listenUNIX(str(self._path), site, mode=0o600)
        except (OSError, CannotListenError) as error:
            _log.warn(
                "Cannot create the control socket {path} ({why}), so administration commands cannot "
                "reach this server. Check the disk and the permissions, then restart the server.",
                path=self._directory / CONTROL_SOCKET_NAME,
                why=str(error),
            )

    async def _stop(self) -> None:
        if self._port is not None:
            try:
                await self._port.stopListening()
            except FileNotFoundError:  # the directory was removed, which interrupts Twisted's cleanup
                self._port.factory.doStop()
        if self._path is not None:
            self._path.close()

    def stopService(self) -> Deferred[None]:
        super().stopService()
        return Deferred.fromCoroutine(self._stop())
