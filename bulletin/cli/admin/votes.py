"""Asks the leader to change the membership, and repeats the request until the change is committed."""

from collections.abc import Mapping
from secrets import token_hex
from typing import Any, Final
from urllib.parse import quote

from bulletin.cli.admin.cluster_view import ServerRow
from bulletin.cli.admin.command_runner import Admin
from bulletin.cli.admin.control_client import UnavailableError, ask_leader
from bulletin.cli.admin.waiting import Wait
from bulletin.core.errors import N_
from bulletin.core.log.membership import ID_BYTES
from bulletin.core.server.cluster.membership_messages import VoterChangeOutcome
from bulletin.i18n import UserError

CHANGE_TIMEOUT_SECONDS: Final = 60.0

CATCH_UP_TIMEOUT_SECONDS: Final = 1800.0
"""Applies instead once the change waits for a server that is fetching posts or attachments."""

NO_LEADER: Final = N_(
    "The board has no leader, so its membership cannot be changed. Start the missing servers."
)

REFUSAL_MESSAGES: Final = {
    VoterChangeOutcome.NO_VOTES: N_(
        "This board uses etcd, so it has no voters to manage. Servers join and leave "
        "automatically when you start and stop them."
    ),
    VoterChangeOutcome.SILENT: N_("{server} does not answer, so it cannot become a voter. Start it first."),
    VoterChangeOutcome.MAJORITY: N_(
        "Refused: the remaining servers would not form a quorum. Start the missing ones first, or replace them."
    ),
    VoterChangeOutcome.UNKNOWN: N_("{server} has left the board. It rejoins if it is started again."),
}


async def change_vote(admin: Admin, server: ServerRow, *, votes: bool, pins: bool) -> None:
    """Promote or demote a server, and wait until the change is complete.

    :param pins: whether the leader's placement of votes must leave this server alone from then on.
    :raises UserError: the leader refuses the change. It has then changed nothing.
    :raises UnavailableError: the board has no leader.
    """
    flags = f"votes={'yes' if votes else 'no'}&pins={'yes' if pins else 'no'}"
    await _repeat(admin, f"POST /vote?member={server.member}&{flags}", server.name)


async def reserve_server_number(admin: Admin, above: int) -> int:
    """Return a number for a new machine's server, which no other machine will get.

    :raises UnavailableError: the board has no leader.
    """
    return int((await _repeat(admin, f"POST /number?request={token_hex(ID_BYTES)}&above={above}"))["number"])


async def forget_server(admin: Admin, name: str) -> None:
    """Stop expecting a server of a board whose log is in etcd."""
    await _repeat(admin, f"POST /forget?name={quote(name)}")


async def _repeat(admin: Admin, request: str, server: str = "") -> Mapping[str, Any]:
    leader_seen_at, reported_catch_up = admin.now().monotonic, False
    wait = Wait(admin, max(CHANGE_TIMEOUT_SECONDS, admin.options["timeout"]), N_("the membership change"))
    while True:
        reply = await ask_leader(admin, request)
        outcome = VoterChangeOutcome(reply.get("outcome", VoterChangeOutcome.DONE))
        now = admin.now().monotonic
        if outcome is VoterChangeOutcome.DONE:
            return reply
        if outcome in REFUSAL_MESSAGES:
            raise UserError(REFUSAL_MESSAGES[outcome], server=server)
        if outcome is not VoterChangeOutcome.NO_LEADER:
            leader_seen_at = now
        elif now - leader_seen_at >= admin.options["timeout"]:
            if "etcd" in reply:
                template = N_("The request to etcd failed ({reason}). To find out why, run: {command}")
                raise UnavailableError(template, reason=reply["etcd"], command=admin.command("doctor"))
            raise UnavailableError(NO_LEADER)
        if outcome is VoterChangeOutcome.BEHIND and not reported_catch_up:
            reported_catch_up, wait.seconds = True, max(wait.seconds, CATCH_UP_TIMEOUT_SECONDS)
            template = N_("{server} is still catching up. You can wait, or run the command again later.")
            admin.show.notice(template, server=server)
        if not await wait.pause():
            template = N_("The membership change timed out. Try again later, or find out why with: {command}")
            raise UnavailableError(template, command=admin.command("doctor"))
