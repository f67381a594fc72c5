"""Asks the board: the servers on this machine by their sockets, the reference for the others, and the roles' health pages."""

import json
import re
from collections.abc import AsyncIterator, Iterable, Mapping
from contextlib import suppress
from pathlib import Path
from secrets import token_hex
from typing import Any, Final

import attrs
from twisted.internet.defer import TimeoutError as LateError
from twisted.internet.error import ConnectError, ConnectionClosed

from bulletin.cli.admin.program import Admin, NoAnswer
from bulletin.cli.output import refusal_words
from bulletin.client.cluster_status import Cluster, leader_of
from bulletin.client.suggestions import near
from bulletin.core.clocks import LamportClock
from bulletin.core.errors import Code, Refusal
from bulletin.core.limits import FRAME_BYTES_MAX, MIB
from bulletin.core.server.membership import Outcome
from bulletin.core.wire.envelope import Encoding
from bulletin.core.wire.reference import SILENCE, ClocksReply, MemberRow
from bulletin.core.wire.replies import Result, SettingsShown, UserNames, read
from bulletin.core.wire.requests import ListUsers, Query, ReadLevel, ShowSettings, Write, write
from bulletin.language import N_, Complaint, Language
from bulletin.monitoring import http_client
from bulletin.monitoring.control_socket import SOCKET
from bulletin.roles.supervisor.layout import HOST, PAGES
from bulletin.runtime import key_options
from bulletin.runtime.options import HostPort

WRONG_KEYS: Final = N_(
    "{server} and the {role} at {address} do not have the same keys. Start all roles of the board with the same --keys."
)

NO_REFERENCE: Final = N_(
    "The reference at {address} does not answer. Until you start it, the clocks are not compared, and servers that move are not found."
)

_VERSION: Final = re.compile(r'^bulletin_build_info\{version="([^"]*)"\}', re.MULTILINE)

State = Mapping[str, Any]
"""What a server on this machine answers; see :mod:`bulletin.roles.server.control`."""


@attrs.frozen
class ServerRow:
    """A server of the board.  Unknown values are None.

    :param member: its id, in hex.
    :param address: the endpoint for other servers.
    :param answers: whether the leader hears it.
    :param silent: seconds since its last answer.
    :param behind: entries of the leader's log that it lacks.
    :param problem: why it is not ready, in its own words.  It may have some if the leader does not hear it: its disk is full, or its
        data an old copy.
    :param free: free bytes on its disk.
    :param used: bytes of its data.
    """

    member: str
    name: str
    address: str
    votes: bool
    leads: bool
    answers: bool | None
    silent: float | None = None
    behind: int | None = None
    problem: str | None = None
    version: str | None = None
    free: int | None = None
    used: int | None = None


@attrs.frozen
class Board:
    """A board.

    :param here: the states of the servers on this machine, the best informed first.
    :param reference: the reference's endpoint.
    :param clocks: None if the reference does not answer.
    """

    here: list[State]
    reference: str
    clocks: ClocksReply | None
    servers: list[ServerRow]

    @property
    def leader(self) -> str | None:
        """The leader's name."""
        return next((server.name for server in self.servers if server.leads), None)


async def look(admin: Admin) -> Board:
    """Ask the servers and the reference.

    :raises Complaint: no server runs here, or none that has joined a board.
    :raises NoAnswer: a server does not answer.
    """
    here = await states_here(admin)
    asked = here[0]
    name, reason = asked["name"], asked["reason"]
    if not asked["servers"]:
        for role in asked["roles"]:
            if role["wrong_key"]:
                raise Complaint(WRONG_KEYS, server=name, **role)
        raise Complaint(N_("{server} is not ready: {reason}"), server=name, reason=reason)
    reference = next(role["address"] for role in asked["roles"] if role["role"] == "reference")
    if asked["keys"] is not None:
        admin.transport.keys = key_options.read(Path(asked["keys"]))
    clocks, members = await Cluster(admin, reference, LamportClock(), waits=True).ask()
    rows = () if members is None else members.members
    servers = [_server(seen, here, rows) for seen in asked["servers"]]
    return Board(here, reference, clocks, sorted(servers, key=lambda each: (each.name, not each.votes)))


def _server(seen: Mapping[str, Any], here: list[State], rows: Iterable[MemberRow]) -> ServerRow:
    """A server as those on this machine see it.  The reference adds what they don't know."""
    name, silent = seen["name"], seen["silent"]
    found = dict(seen, answers=None if silent is None else silent < SILENCE, problem=None)
    if not any(server["leads"] for server in here[0]["servers"]):
        found["leads"] = name == leader_of(rows)[1]
    # Two servers may have one name, while one replaces the other: only one of them is alive.
    is_only = sum(server["name"] == name for server in here[0]["servers"]) == 1
    heard = [row for row in rows if row.name == name and (is_only or found["answers"] in {None, row.alive})]
    if heard:
        row = max(heard, key=lambda row: row.alive)
        if silent is None:
            found |= {"answers": row.alive, "silent": row.age}
        if row.log is not None and (silent is None or not found["votes"]):
            # The leader's number is more exact, but with the log in etcd it has no followers.
            committed = max(row.log.commit for row in rows if row.log is not None)
            found["behind"] = max(found["behind"] or 0, committed - row.log.last)
        if row.condition is not None:
            found |= attrs.asdict(row.condition)
        if not row.alive:
            found["problem"] = None  # it was one before the server ended
    for state in here:
        if state["name"] == name and (is_only or found["answers"] is not False):
            found |= {"problem": None if state["ready"] else state["reason"], "version": state["version"]}
            found["answers"] = found["answers"] is not False
    return ServerRow(**found)


def translate_problem(problem: str, language: Language) -> str:
    """Translate the reason why a role is not ready, if it has a translation.  Figures may follow it in parentheses."""
    message, separator, figures = problem.partition(". (")
    return f"{language.say(f'{message}.')} ({figures}" if separator else language.say(problem)


# The servers on this machine


async def _answers(admin: Admin, request: str, body: bytes = b"") -> AsyncIterator[str]:
    """The answers of the servers with their data in ``--data``, asked one after the other.

    :raises Complaint: none runs.
    :raises NoAnswer: none of those that run answers.
    """
    data, seconds = admin.options["data"], admin.options["timeout"]
    answered, late = False, None
    for directory in _places(data):
        try:
            answer = await http_client.ask(
                admin.reactor, directory, request, seconds, body=body, bytes_max=FRAME_BYTES_MAX
            )
        except (ConnectError, ConnectionClosed):  # a server that was killed leaves its socket
            continue
        except LateError:
            late = directory
            continue
        answered = True
        yield answer.body
    if late is not None and not answered:
        sentence = N_("The server in {directory} did not answer within {seconds:g} s. Check its log.")
        raise NoAnswer(sentence, directory=late, seconds=seconds)
    if not answered:
        sentence = N_(
            "No server runs with its data in {data}. Start it, or name the directory of another one: --data"
        )
        raise Complaint(sentence, data=data)


def _places(data: Path) -> list[Path]:
    """The directories in which servers listen: this one, or those in it.

    :raises Complaint: they can't be read.
    """
    try:
        return [place for place in (data, *sorted(data.iterdir())) if (place / SOCKET).is_socket()]
    except FileNotFoundError:
        sentence = N_(
            "There is no directory {data}. Run this where you started the board, or add --data DIRECTORY"
        )
    except PermissionError:
        sentence = N_(
            "You may not read {data}. Run this command as the user of the server, such as with: sudo -u bulletin"
        )
    raise Complaint(sentence, data=data)


async def states_here(admin: Admin) -> list[State]:
    """The states of the servers on this machine, the best informed first."""
    states: list[State] = [json.loads(body) async for body in _answers(admin, "GET /state")]
    return sorted(
        states,
        key=lambda state: (
            not any(server["leads"] for server in state["servers"]),
            -len(state["servers"]),
        ),
    )


async def set_vote(admin: Admin, member: str, *, votes: bool) -> Outcome:
    """Ask the leader to give a server a vote, or to take it.  Repeat this until the outcome is final."""
    request = f"POST /vote?member={member}&votes={'yes' if votes else 'no'}"
    return Outcome(json.loads(await anext(_answers(admin, request)))["outcome"])


async def ask(admin: Admin, request: Write | Query) -> Result:
    """Have a client's request done by the first server that can.  An administrator may do everything.

    :raises Complaint: no server runs here, or the board refuses the request.
    :raises NoAnswer: no server can do it now.
    """
    id_ = token_hex(16)  # the same for all servers, so that it takes effect once
    body = write(request, clock=0, timestamp=admin.now().wall, id=id_, encoding=Encoding.JSON)
    async for answer in _answers(admin, "POST /request", body):
        received = read(answer.encode())
        if not isinstance(received.result, Refusal):
            return received.result
        refused = received.result
        if refused.retry_after is None:
            meant = None
            if refused.code is Code.NO_SUCH_USER and isinstance(request, ShowSettings):
                listed = await ask(admin, ListUsers(ReadLevel.LOCAL, None))
                assert isinstance(listed, UserNames)
                meant = near(request.user, listed.names)
            raise Complaint(refusal_words(refused, received.sentence, admin.show.language, near=meant))
    raise NoAnswer(refusal_words(refused, "", admin.show.language))


async def settings_of(admin: Admin, user: str = "", *, acts: bool = False) -> Mapping[str, Any]:
    """The board's settings, and a user's.

    :param acts: only who did what.
    """
    shown = await ask(admin, ShowSettings(ReadLevel.LINEARIZABLE, user, "", acts=acts))
    assert isinstance(shown, SettingsShown)
    return shown.settings


# The health pages of other roles


@attrs.frozen
class Page:
    """A role's health page.

    :param name: the role's, or its address if it has no name.
    :param problem: why it is not ready, in its own words, or None.
    """

    name: str
    address: HostPort
    answers: bool = False
    problem: str | None = None
    version: str | None = None


async def open_pages(admin: Admin, further: Iterable[HostPort]) -> list[Page]:
    """Read the health pages that ``bulletin-board`` noted in ``--data``, or in the directory above, and further ones."""
    data: Path = admin.options["data"]
    addresses = {str(address): address for address in further}
    for place in (data.parent, data):
        with suppress(OSError, ValueError, AttributeError):
            ports = json.loads((place / PAGES).read_bytes())
            addresses |= {name: HostPort(HOST, port) for name, port in ports.items()}
    return [await _open_page(admin, name, address) for name, address in addresses.items()]


async def _open_page(admin: Admin, name: str, address: HostPort) -> Page:
    where, seconds = (address.host, address.port), admin.options["timeout"]
    try:
        ready = await http_client.ask(admin.reactor, where, "GET /readyz", seconds)
        metrics = await http_client.ask(admin.reactor, where, "GET /metrics", seconds, bytes_max=MIB)
    except (ConnectError, ConnectionClosed, LateError):
        return Page(name, address)
    version = _VERSION.search(metrics.body)
    problem = None if ready.status == 200 else ready.body.strip()
    return Page(name, address, answers=True, problem=problem, version=None if version is None else version[1])
