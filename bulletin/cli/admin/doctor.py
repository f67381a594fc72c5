"""``doctor``: finds what is wrong with a board, the worst first, and says what to do."""

from collections.abc import Iterable, Iterator, Sequence
from typing import Any, Final

import attrs

from bulletin.cli.admin.control_client import (
    NO_REFERENCE,
    WRONG_KEYS,
    Board,
    Page,
    ServerRow,
    look,
    open_pages,
    translate_problem,
)
from bulletin.cli.admin.program import Admin, command
from bulletin.cli.parser import DONE, REFUSED
from bulletin.client.connection import NO_BOARD
from bulletin.core.clocks import Standing, State
from bulletin.core.limits import FILES_ROOM, MIB
from bulletin.core.wire.reference import NO_BROKER
from bulletin.language import N_
from bulletin.runtime.escape import harmless
from bulletin.runtime.options import HostPort, Kind, Option
from bulletin.transport.endpoints import parse_host_port

BEHIND: Final = 10_000
"""Entries that a server may be behind; the alert ``BulletinServerFallsBehind`` has the same number."""

VOTES: Final = 3
"""With fewer votes, a board does not survive the loss of a server."""

CLOCK_SECONDS: Final = 0.5
"""Error of a clock that is tolerated; the alert ``BulletinClockUncertain`` has the same number."""

_URGENT: Final = ("wrong_key", "no_leader", "server_silent", "server_not_ready", "no_vote")
"""Codes, the worst first."""

_NO_CONNECTION: Final = {
    "broker": N_(
        "{server} has no connection to the broker at {address}. Start the broker, or check the network between them."
    ),
    "proxy": N_(
        "{server} has no connection to the proxy at {address}, so new posts appear late. Start the proxy, or check the network "
        "between them."
    ),
}

_PAGES: Final = Kind(
    lambda text: tuple(HostPort(*parse_host_port(part.strip(), listen=False)) for part in text.split(","))
)


@command(
    "doctor",
    N_("say what is wrong with the board, and what to do"),
    N_(
        "Looks at all servers, their disks, clocks and versions, and at the brokers, the proxies and the reference. Says what is wrong "
        "and what to do, the worst first. The exit status is 0 if all is well, else 1."
    ),
    options=(
        Option(
            "http", _PAGES, N_("ask these roles, too, such as the page for browsers: their --http addresses")
        ),
    ),
)
async def doctor(admin: Admin, http: tuple[HostPort, ...] | None) -> int:
    show = admin.show
    board = await look(admin)
    findings = find(board, await open_pages(admin, http or ()))
    for finding in findings:
        about = finding.about
        values = {
            "server": about,
            "role": about,
            "command": admin.command(*finding.command),
            **finding.values,
        }
        if problem := values.get("problem"):
            values["problem"] = translate_problem(problem, show.language)
        sentence = harmless(show.language.say(finding.sentence, **values))
        show.record(code=finding.code, about=about, description=sentence)
        show.line(f"- {sentence}")
    if findings:
        return REFUSED
    servers = sum(server.answers is not False for server in board.servers)
    sentence = N_("All is well. {leader} leads {servers} servers.")
    if servers == 1:
        sentence = N_("All is well, but {leader} is the only server. To be able to lose one, start more.")
    show.say(sentence, leader=harmless(board.leader or ""), servers=servers)
    return DONE


@attrs.frozen
class Finding:
    """Something that is wrong.

    :param code: for programs.
    :param about: the server or role.
    :param sentence: what happened and what to do, marked for translation.
    :param values: for the sentence; ``server`` and ``role`` are what it is about.
    :param command: a command of this program that helps, for the sentence.
    """

    code: str
    about: str
    sentence: str
    values: dict[str, Any] = attrs.Factory(dict)
    command: tuple[str, ...] = ()


def find(board: Board, pages: Sequence[Page]) -> list[Finding]:
    """All that is wrong, the worst first."""
    found = [
        *_without_leader(board),
        *_roles(board, pages),
        *_servers_here(board),
        *(finding for server in board.servers for finding in _server(board, server)),
        *_clocks(board),
        *_versions([*pages, *board.servers]),
    ]
    # If the broker is missing, other roles only repeat that.
    repeated = {NO_BROKER, NO_BOARD} if any(finding.about == "broker" for finding in found) else set()
    once: dict[tuple[str, str], Finding] = {}
    for finding in sorted(found, key=_rank):
        if finding.values.get("problem") not in repeated:
            once.setdefault((finding.code, finding.about), finding)
    return [*once.values()]


def _rank(finding: Finding) -> int:
    code = (
        "no_leader" if finding.about == "broker" else finding.code
    )  # without a broker, too, no post is accepted
    return _URGENT.index(code) if code in _URGENT else len(_URGENT)


def _without_leader(board: Board) -> Iterator[Finding]:
    voters = [server for server in board.servers if server.votes]
    # Without voters the log is in etcd, and each server reports that.
    if board.leader is not None or not voters:
        return
    needed = len(voters) // 2 + 1
    sentence = N_(
        "The board has no leader, so nobody can post. It needs {needed} of its {voters} servers. Start those that are missing, and "
        "check the network between them. If they are lost for good, see: {command}"
    )
    values = {"needed": needed, "voters": len(voters)}
    yield Finding("no_leader", "board", sentence, values, ("rescue", "--help"))


def _server(board: Board, server: ServerRow) -> Iterator[Finding]:
    name = server.name
    if server.problem is not None:
        yield Finding("server_not_ready", name, N_("{server}: {problem}"), {"problem": server.problem})
    elif server.answers is False:
        yield from _silent(board, server)
    if server.answers is False:
        return
    # A restored or rescued board begins with one vote.  A board with its log in etcd has none.
    if server.answers and not server.votes and 0 < sum(each.votes for each in board.servers) < VOTES:
        sentence = N_("{server} has no vote, so it does not help when another server is lost. Run: {command}")
        yield Finding("no_vote", name, sentence, command=("add", name))
    if server.free is not None and server.used is not None and server.free < server.used:
        sentence = N_(
            "The disk of {server} has {free} MiB free, and the server's data takes {used} MiB. A repair may need as much again. Make room."
        )
        yield Finding("disk_space", name, sentence, {"free": server.free // MIB, "used": server.used // MIB})
    elif server.free is not None and server.free < FILES_ROOM and server.problem is None:
        sentence = N_(
            "The disk of {server} has {free} MiB free. While this server leads, the board takes no files. Free space until it has "
            "{needed} MiB."
        )
        yield Finding("disk_space", name, sentence, {"free": server.free // MIB, "needed": FILES_ROOM // MIB})
    if server.behind is not None and server.behind > BEHIND:
        sentence = N_(
            "{server} is {entries} entries behind the leader. Check its disk, its CPU and its network."
        )
        yield Finding("behind", name, sentence, {"entries": server.behind})


def _silent(board: Board, server: ServerRow) -> Iterator[Finding]:
    others = [each for each in board.servers if each.name == server.name and each is not server]
    if not server.votes:
        if others:  # it was replaced
            return
        sentence = N_("{server} does not answer. It has no vote. Start it, unless you have removed it.")
    elif any(each.answers for each in others):
        sentence = N_(
            "A new server {server} runs, but the lost one of that name still has a vote. Run: {command}"
        )
    else:
        sentence = N_(
            "{server} does not answer. Read its log, and start it if it has stopped. If it is lost for good, start a new server, "
            "then run: {command}"
        )
    yield Finding("server_silent", server.name, sentence, command=("replace", server.name))


def _roles(board: Board, pages: Iterable[Page]) -> Iterator[Finding]:
    if board.clocks is None:
        yield Finding("role_silent", "reference", NO_REFERENCE, {"address": board.reference})
    servers = {server.name for server in board.servers} | {state["name"] for state in board.here}
    for page in pages:
        if page.name in servers:
            continue
        if not page.answers:
            sentence = N_("The role {role} does not answer ({address}). Start it, or read its log.")
            if page.name == str(page.address):
                sentence = N_("No role answers at {address}. Start it, or correct --http.")
            yield Finding("role_silent", page.name, sentence, {"address": page.address})
        elif page.problem is not None:
            yield Finding("role_not_ready", page.name, N_("{role}: {problem}"), {"problem": page.problem})


def _servers_here(board: Board) -> Iterator[Finding]:
    known = {server.name for server in board.servers}
    for state in board.here:
        name = state["name"]
        if name not in known and not state["ready"]:
            yield Finding("server_not_ready", name, N_("{server}: {problem}"), {"problem": state["reason"]})
        for role in state["roles"]:
            if role["wrong_key"]:
                yield Finding("wrong_key", name, WRONG_KEYS, role)
            if role["role"] in _NO_CONNECTION and not role["connected"]:
                values = {"server": name, "address": role["address"]}
                yield Finding("role_silent", role["role"], _NO_CONNECTION[role["role"]], values)


def _clocks(board: Board) -> Iterator[Finding]:
    alive = {server.name for server in board.servers if server.answers}
    for clock in () if board.clocks is None else board.clocks.clocks:
        if clock.name not in alive:
            continue
        # A server that has just started reports its first correction only in the next round.
        is_new = clock.state is State.NEVER and clock.standing not in {Standing.SLOW, Standing.SILENT}
        if abs(clock.left) > CLOCK_SECONDS:
            sentence = N_(
                "The clock of {server} is {seconds:.1f} s wrong, and is corrected slowly. To correct it at once, restart the server. Then "
                "find out why the clock of its machine was wrong."
            )
            yield Finding("clock", clock.name, sentence, {"seconds": abs(clock.left)})
        elif clock.state is not State.IN_STEP and not is_new:
            sentence = N_(
                "The clock of {server} is not checked. Check the network between its machine and the reference, and read the reference's log."
            )
            yield Finding("clock", clock.name, sentence)


def _versions(roles: Iterable[Page | ServerRow]) -> Iterator[Finding]:
    running: dict[str, set[str]] = {}
    for role in roles:
        if role.version is not None:
            running.setdefault(role.version, set()).add(role.name)
    if len(running) > 1:
        versions = "; ".join(
            f"{version}: {', '.join(sorted(names))}" for version, names in sorted(running.items())
        )
        sentence = N_(
            "Not all roles run the same version ({versions}). Finish the upgrade, and restart those that are old."
        )
        yield Finding("versions", "board", sentence, {"versions": versions})
