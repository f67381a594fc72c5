"""``servers``, ``add``, ``remove`` and ``replace``: the board's servers, and which of them vote.

A new server joins the board by itself, without a vote.  The leader changes one vote at a time, and refuses a change that would leave no
majority.  The request is repeated until the change is done.
"""

from typing import Final

import attrs
from twisted.internet.task import deferLater

from bulletin.cli.admin.control_client import (
    NO_REFERENCE,
    Board,
    ServerRow,
    look,
    set_vote,
    translate_problem,
)
from bulletin.cli.admin.program import Admin, NoAnswer, command
from bulletin.cli.parser import Argument
from bulletin.core.server.membership import Outcome
from bulletin.language import N_, Complaint
from bulletin.transport.endpoints import TCP


@command(
    "servers",
    N_("list the servers of the board"),
    N_(
        "Lists the servers of the board: where they are, which of them votes and leads, and how far each is behind the leader. "
        "Below the table stands what keeps a server from its work."
    ),
)
async def servers(admin: Admin) -> None:
    board = await look(admin)
    say, rows = admin.show.language.say, []
    for server in board.servers:
        admin.show.record(**attrs.asdict(server))
        votes = say(N_("yes") if server.votes else N_("no"))
        heard = "-" if server.silent is None else f"{server.silent:.0f} s"
        behind = "-" if server.behind is None else str(server.behind)
        rows.append(
            (server.name, server.address.removeprefix(TCP), votes, heard, behind, say(_state(server)))
        )
    headings = (
        N_("server"),
        N_("address"),
        N_("votes"),
        N_("last answer"),
        N_("entries behind"),
        N_("state"),
    )
    admin.table(headings, rows)
    for server in board.servers:
        if server.problem is not None:
            problem = translate_problem(server.problem, admin.show.language)
            admin.item(N_("{server}: {problem}"), server=server.name, problem=problem)
    if board.clocks is None:
        admin.show.notice(NO_REFERENCE, address=board.reference)


def _state(server: ServerRow) -> str:
    if server.problem is not None:
        return N_("not ready")
    if server.answers is None:
        return N_("unknown")
    if not server.answers:
        return N_("no answer")
    return N_("leader") if server.leads else N_("ready")


ASK_AGAIN_SECONDS: Final = 0.25

_REFUSED: Final = {
    Outcome.NO_VOTES: N_(
        "The log of this board is in etcd, so no server has a vote. Start and stop servers as you like: they join and leave by themselves."
    ),
    Outcome.SILENT: N_("{server} does not answer, so it gets no vote. Start it first."),
    Outcome.MAJORITY: N_(
        "Refused: the remaining servers would not form a majority. Start the missing ones first, or replace them."
    ),
    Outcome.UNKNOWN: N_("{server} has left the board. If it comes back, it joins again."),
}


_SERVER: Final = Argument(N_("SERVER"), "server")


@command(
    "add",
    N_("give a new server a vote"),
    N_(
        "Gives a server a vote, so that the board survives the loss of more servers. Start the new server first: it joins by itself."
    ),
    _SERVER,
)
async def add(admin: Admin, server: str) -> None:
    await _change(admin, _named(await look(admin), server)[0], votes=True)
    await _conclude(admin)


@command(
    "remove",
    N_("take a server's vote"),
    N_(
        "Takes a server's vote. Afterwards you can stop the server for good. A server that is stopped leaves the list after a minute."
    ),
    _SERVER,
)
async def remove(admin: Admin, server: str) -> None:
    board = await look(admin)
    leaving = _named(board, server)[-1]
    if [each for each in board.servers if each.votes] == [leaving]:
        sentence = N_("{server} is the only server with a vote. Give another one a vote first.")
        raise Complaint(sentence, server=leaving.name)
    await _change(admin, leaving, votes=False)
    await _conclude(admin)


@command(
    "replace",
    N_("give a server's vote to a new one"),
    N_(
        "Gives the vote of the server OLD to the server NEW. Start the new server first: it joins by itself, and may have the name of the "
        "old one. Without NEW, it is the only server that has no vote."
    ),
    Argument(N_("OLD"), "old"),
    Argument(N_("NEW"), "new", optional=True),
)
async def replace(admin: Admin, old: str, new: str | None) -> None:
    board = await look(admin)
    leaving = _named(board, old)[-1]
    if not leaving.votes:
        raise Complaint(N_("{server} has no vote to hand over."), server=leaving.name)
    others = [server for server in board.servers if server is not leaving and server.answers]
    if new is not None:
        found = [server for server in _named(board, new)[:1] if server is not leaving]
    else:
        found = [server for server in others if server.name == leaving.name]
        found = found or [server for server in others if not server.votes]
    if not found:
        sentence = N_(
            "There is no new server that could get the vote of {server}. Start one: it joins by itself."
        )
        raise Complaint(sentence, server=leaving.name)
    if len(found) > 1:
        sentence = N_("Name the server that is to get the vote of {server}: {servers}")
        raise Complaint(sentence, server=leaving.name, servers=", ".join(each.name for each in found))
    if found[0].votes and sum(server.votes for server in board.servers) % 2:
        # With an even number of votes, an earlier replacement may be half done: its last step is to take the old vote.
        sentence = N_(
            "{new} has a vote already, so it can't take the place of {old}. Start a new server, and name that one. To take only the "
            "vote of {old}, run: {command}"
        )
        command_ = admin.command("remove", leaving.name)
        raise Complaint(sentence, new=found[0].name, old=leaving.name, command=command_)
    await _change(admin, found[0], votes=True)
    await _change(admin, leaving, votes=False)
    await _conclude(admin)


def _named(board: Board, name: str) -> list[ServerRow]:
    """The servers with a name; capitals don't matter.  There are two while one replaces the other: the new one is first."""
    wanted = name.strip().casefold()
    named = [server for server in board.servers if server.name.casefold() == wanted]
    exact = [server for server in named if server.name == name]
    if not named:
        sentence = N_(
            "There is no server {name}. The board has {servers}. A new server joins a few seconds after its start."
        )
        servers = ", ".join(sorted({server.name for server in board.servers}))
        raise Complaint(sentence, name=name or "''", servers=servers)
    return sorted(exact or named, key=lambda server: (server.votes, server.silent or 0.0))


async def _change(admin: Admin, server: ServerRow, *, votes: bool) -> None:
    """Give or take a vote, and wait until it is done.

    :raises Complaint: the leader refuses.
    :raises NoAnswer: the board has no leader.
    """
    led_at, told = admin.now().monotonic, False
    while (outcome := await set_vote(admin, server.member, votes=votes)) is not Outcome.DONE:
        now = admin.now().monotonic
        if outcome in _REFUSED:
            raise Complaint(_REFUSED[outcome], server=server.name)
        if outcome is not Outcome.NO_LEADER:
            led_at = now
        elif now - led_at >= admin.options["timeout"]:
            raise NoAnswer(N_("The board has no leader, so no vote can change. Start the missing servers."))
        if outcome is Outcome.BEHIND and not told:
            told = True
            sentence = N_("{server} copies the data first. You can wait, or run the command again later.")
            admin.show.notice(sentence, server=server.name)
        await deferLater(admin.reactor, ASK_AGAIN_SECONDS)


async def _conclude(admin: Admin) -> None:
    """Show which servers vote now, and how many of them the board needs."""
    board = await look(admin)
    voters = [server.name for server in board.servers if server.votes]
    needed = len(voters) // 2 + 1
    admin.show.record(voters=voters, spare=len(voters) - needed)
    sentence = (
        N_("These servers vote now: {servers}. The board goes on while {needed} of them run.")
        if needed < len(voters)
        else N_("These servers vote now: {servers}. If one of them stops, the board stops.")
    )
    admin.show.say(sentence, servers=", ".join(voters), needed=needed)
