"""Sends requests to the servers on this machine through their control sockets."""

import errno
import json
from collections.abc import AsyncIterator, Mapping, Sequence
from functools import cache
from http import HTTPStatus
from pathlib import Path
from secrets import token_hex
from typing import Any, Final

import attrs
from twisted.internet.defer import TimeoutError as DeferTimeoutError
from twisted.internet.error import ConnectError, ConnectionClosed

from bulletin.cli.admin.waiting import Wait
from bulletin.cli.command_job import CommandJob
from bulletin.cli.output import describe_refusal
from bulletin.core.errors import N_, Code, Refusal
from bulletin.core.limits import FRAME_BYTES_MAX, REQUEST_BYTES_MAX
from bulletin.core.operations.replies import DecodedReply, Result, read
from bulletin.core.operations.request_codec import write
from bulletin.core.operations.table import Query, Write
from bulletin.core.server.reading.table_barriers import BARRIER_TIMEOUT_SECONDS
from bulletin.core.wire.envelope import Encoding
from bulletin.i18n import UserError
from bulletin.monitoring import http_client
from bulletin.monitoring.control_socket import CONTROL_SOCKET_NAME
from bulletin.roles.supervisor.layout import LAYOUT_FILE
from bulletin.storage.disk.server_directory import IGNORED_SUFFIXES
from bulletin.storage.offline.offline_reader import require_one_board
from bulletin.storage.offline.siblings import find_board_id

ServerState = Mapping[str, Any]
"""A local server's reply to ``GET /state`` (:mod:`bulletin.roles.server.control`), and its ``directory``."""

Timed = tuple[Write, float]
"""A request with the timestamp to send it with."""

BATCH_REQUESTS_MAX: Final = 200
"""A server answers no other request while it starts a batch, and this many take it a few hundredths of a second."""

BATCH_BYTES_MAX: Final = REQUEST_BYTES_MAX

OUTAGE_SECONDS_MAX: Final = 60.0
"""For how long a batch is retried while no server can handle it."""


PROBE_TIMEOUT_SECONDS: Final = 10.0
"""Longer than the server's own timeouts for etcd and the S3 store."""

_PERMISSION_DENIED: Final = N_(
    "Permission denied: {data}. Run this command as the server's user, for example with: sudo -u bulletin"
)


class NoServerError(UserError):
    """No server is running in the data directory."""


class UnavailableError(UserError):
    """No answer arrived in time. The message names the role and says what to do."""


async def _local_replies(admin: CommandJob, request: str, body: bytes = b"") -> AsyncIterator[str]:
    async for _, reply in _replies_by_directory(admin, request, body):
        yield reply


async def _replies_by_directory(
    admin: CommandJob, request: str, body: bytes = b""
) -> AsyncIterator[tuple[Path, str]]:
    """Send a request to each server under ``--data`` in turn, and yield the replies.

    :raises UserError: no server is running, the servers belong to several boards, or the body is too large.
    :raises UnavailableError: no running server answers in time.
    """
    data, seconds = admin.options["data"], admin.options["timeout"]
    answered, timed_out = False, None
    directories = _socket_directories(data)
    if len(directories) > 1 and not (data / LAYOUT_FILE).exists():  # a supervisor runs only one board
        _refuse_several_boards(*directories)
    for directory in directories:
        try:
            answer = await http_client.send_request(
                admin.reactor, directory, request, seconds, body=body, bytes_max=FRAME_BYTES_MAX
            )
        except (ConnectError, ConnectionClosed) as error:  # a killed server leaves a stale socket behind
            if getattr(error, "osError", None) == errno.EACCES:
                raise UserError(_PERMISSION_DENIED, data=directory) from None
            continue
        except DeferTimeoutError:
            timed_out = directory
            continue
        if answer.status == HTTPStatus.REQUEST_ENTITY_TOO_LARGE:
            raise UserError(describe_refusal(Refusal(Code.TOO_LARGE), admin.show.language))
        if answer.status == HTTPStatus.INTERNAL_SERVER_ERROR:
            template = N_("The server in {directory} had an internal error. Report the traceback in its log.")
            raise UserError(template, directory=directory)
        answered = True
        yield directory, answer.body
    if timed_out is not None and not answered:
        template = N_("The server in {directory} did not answer within {seconds:g} s. Check its log.")
        raise UnavailableError(template, directory=timed_out, seconds=seconds)
    if not answered:
        template = N_(
            "No server is running in {data}. Start it, or select another data directory with --data."
        )
        raise NoServerError(template, data=data)


@cache  # a command may send thousands of requests
def _refuse_several_boards(*servers: Path) -> None:
    require_one_board({server: board for server in servers if (board := find_board_id([server]))})


def _socket_directories(data: Path) -> list[Path]:
    """Return the directories that have a control socket, among ``data`` and its subdirectories.

    :raises UserError: ``data`` is missing or unreadable.
    """
    try:
        inside = sorted(path for path in data.iterdir() if not path.name.endswith(IGNORED_SUFFIXES))
        return [directory for directory in (data, *inside) if (directory / CONTROL_SOCKET_NAME).is_socket()]
    except FileNotFoundError:
        template = N_(
            "There is no directory {data}. Run this where you started the board, or add --data DIRECTORY"
        )
    except PermissionError:
        template = _PERMISSION_DENIED
    raise UserError(template, data=data)


async def fetch_local_states(admin: CommandJob) -> list[ServerState]:
    """Return the states of the servers on this machine.

    Those that know of a leader come first, and then those that know the most servers.
    """
    states: list[ServerState] = [
        json.loads(body) | {"directory": directory}
        async for directory, body in _replies_by_directory(admin, "GET /state")
    ]
    return sorted(
        states,
        key=lambda state: (
            not any(server["leads"] for server in state["servers"]),
            -len(state["servers"]),
        ),
    )


async def ask_leader(admin: CommandJob, request: str) -> Mapping[str, Any]:
    """Send ``POST /vote`` or ``POST /number`` to the leader, through a local server, and return the reply."""
    reply: Mapping[str, Any] = json.loads(await anext(_local_replies(admin, request)))
    return reply


async def has_current_tables(admin: CommandJob, server: Path) -> bool:
    """Return whether the server in a directory runs, and has stored every write that was acknowledged until now."""
    try:
        answer = await http_client.send_request(
            admin.reactor, server, "POST /barrier", BARRIER_TIMEOUT_SECONDS + 1.0
        )
    except OSError, ConnectError, ConnectionClosed, DeferTimeoutError:
        return False
    return answer.status == HTTPStatus.OK and bool(json.loads(answer.body)["current"])


async def request_probe(admin: CommandJob, server: Path) -> Mapping[str, Any]:
    """Return a server's reply to ``POST /probe``, which is empty if the server gives none."""
    return await _inspect(admin, server, "POST /probe") or {}


async def request_leftovers(
    admin: CommandJob, server: Path, recorded: Sequence[str], age: float
) -> Mapping[str, Any] | None:
    """Return a server's reply to ``POST /leftovers``, or None if there is none."""
    body = {"recorded": recorded, "age": age}
    return await _inspect(admin, server, "POST /leftovers", json.dumps(body).encode())


async def _inspect(
    admin: CommandJob, server: Path, request: str, body: bytes = b""
) -> Mapping[str, Any] | None:
    try:
        answer = await http_client.send_request(
            admin.reactor, server, request, PROBE_TIMEOUT_SECONDS, body=body, bytes_max=FRAME_BYTES_MAX
        )
    except OSError, ConnectError, ConnectionClosed, DeferTimeoutError:
        return None
    return dict(json.loads(answer.body)) if answer.status == HTTPStatus.OK else None


async def send_request(admin: CommandJob, request: Write | Query, id_: str) -> DecodedReply:
    """Send a client request with administrator rights, trying each local server until one handles it.

    :param id_: makes the attempts idempotent.
    :raises UserError: no server runs on this machine.
    :raises UnavailableError: no server can handle the request at the moment.
    """
    body = write(request, clock=0, timestamp=admin.now().wall, id=id_, encoding=Encoding.JSON)
    async for answer in _local_replies(admin, "POST /request", body):
        reply = read(answer.encode())
        if not isinstance(reply.result, Refusal) or reply.result.retry_after is None:
            return reply
        refusal = reply.result
    raise UnavailableError(describe_refusal(refusal, admin.show.language))


async def send_batch(admin: CommandJob, requests: Sequence[Timed]) -> list[Result | Refusal]:
    """Send many writes with administrator rights, and return the result or the final refusal of each.

    They are applied in order, unless the leader changes meanwhile.

    :raises UnavailableError: no server could handle them for `OUTAGE_SECONDS_MAX`.
    """
    results: list[Result | Refusal] = []
    bodies: list[bytes] = []
    size, prefix = 0, token_hex(12)
    for index, (request, timestamp) in enumerate(requests):
        body = write(request, clock=0, timestamp=timestamp, id=f"{prefix}-{index}", encoding=Encoding.JSON)
        if len(bodies) == BATCH_REQUESTS_MAX or size + len(body) > BATCH_BYTES_MAX:
            results += await _send_bodies(admin, bodies)
            bodies, size = [], 0
        bodies.append(body)
        size += len(body) + 1
    return results + await _send_bodies(admin, bodies) if bodies else results


async def _send_bodies(admin: CommandJob, bodies: list[bytes]) -> list[Result | Refusal]:
    wait = Wait(admin, OUTAGE_SECONDS_MAX, N_("the servers"))
    while True:
        try:
            async for answer in _local_replies(admin, "POST /requests", b"\n".join(bodies)):
                results = [read(line.encode()).result for line in answer.split("\n")]
                temporary = [
                    each for each in results if isinstance(each, Refusal) and each.retry_after is not None
                ]
                if not temporary:
                    return results
                why = describe_refusal(attrs.evolve(temporary[0], definite=True), admin.show.language)
        except (NoServerError, UnavailableError) as error:
            why = admin.show.language.translate_error(error)
        if not await wait.pause():
            raise UnavailableError(N_("{why} Afterwards, run the same command again to continue."), why=why)
