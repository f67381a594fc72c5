"""Lists and revokes what outlasts a user's logins: bots, webhooks, links, the linked identity, scheduled posts."""

from collections.abc import Sequence
from typing import TYPE_CHECKING, Final

from bulletin.cli.later import show_as_notices
from bulletin.cli.output import CommandContext, format_time
from bulletin.core.board.access.grants import GrantKind
from bulletin.core.errors import N_
from bulletin.core.input_checks.yes_no import NO_ANSWERS, YES_ANSWERS
from bulletin.core.operations.logins import Grant
from bulletin.i18n import UserError
from bulletin.runtime.escape import escape_controls

if TYPE_CHECKING:
    from bulletin.cli.command_runner import CommandRunner

_SHORT_ID_DIGITS: Final = 6

_DESCRIPTIONS: Final = {
    GrantKind.BOT: N_("{id} bot {name}, created {time}"),
    GrantKind.WEBHOOK: N_("{id} webhook {name} in {channel}, created {time}"),
    GrantKind.INVITE: N_("{id} invitation link, valid until {time}"),
    GrantKind.RESET: N_("{id} password reset link for {name}, valid until {time}"),
    GrantKind.JOIN: N_("{id} link to join {channel}, valid until {time}"),
}

_UNLINK_ADVICE: Final = N_(
    "An identity at {provider} can log in to your account since {time}. If it is not yours, use the "
    "login command with --new-password --unlink, or ask for a reset link."
)
_EMAIL_ADVICE: Final = N_(
    "Your account has the e-mail address {address}. If it is not yours, remove it in the web UI. Revoking "
    "switches off password resets through it."
)
_SCHEDULED_ADVICE: Final = N_(
    "Your scheduled posts stop, since somebody else may have written them. Cancel each, or edit it to resume "
    "it:"
)
_RESET_ADVICE: Final = N_(
    "An identity at {provider} can log in to your account since {time}. If it is not yours, ask an "
    "administrator for a reset link."
)


async def _list_scheduled(host: CommandContext) -> None:
    """Print the posts that a new password or the end of all logins stops."""
    scheduled = (await host.board.later()).scheduled
    if posts := [post for post in scheduled if post.receiver != host.board.user]:
        show_as_notices(host.show, _SCHEDULED_ADVICE, posts)


async def list_grants(host: CommandContext) -> Sequence[Grant]:
    """Print the user's scheduled posts, grants and linked identity as notices, and return the grants."""
    await _list_scheduled(host)
    show, listing = host.show, await host.board.grants()
    if listing.provider:
        template = _UNLINK_ADVICE if listing.may_unlink else _RESET_ADVICE
        show.notice(template, provider=escape_controls(listing.provider), time=format_time(listing.linked_at))
    if listing.email:
        show.notice(_EMAIL_ADVICE, address=escape_controls(listing.email))
    if listing.grants:
        show.notice(N_("These were created with your account, and work without your password:"))
    for grant in listing.grants:
        show.notice(
            _DESCRIPTIONS[grant.kind],
            id=grant.id[:_SHORT_ID_DIGITS],
            name=escape_controls(grant.name),
            channel=escape_controls(grant.channel),
            time=format_time(grant.expires_at or grant.created_at),
        )
    if listing.more:
        show.notice(N_("There are more. Revoking includes them."))
    return listing.grants


def select_grants(grants: Sequence[Grant], typed: str) -> list[Grant]:
    """Return the grants whose ids begin with the words of a text."""
    selected: list[Grant] = []
    for word in typed.lower().replace(",", " ").split():
        matches = [grant for grant in grants if grant.id.startswith(word)]
        if len(matches) != 1 or len(word) < _SHORT_ID_DIGITS:
            raise UserError(N_("{id} is not the id of one entry in the list."), id=escape_controls(word))
        selected += matches
    return selected


async def revoke_grants(host: CommandContext, keep: Sequence[Grant]) -> None:
    await host.board.end_logins(revoke=True, keep=keep)
    host.show.notice(
        N_("The others were revoked.") if keep else N_("Your bots, webhooks and links were revoked.")
    )


async def review_grants(client: CommandRunner, *, revoke_all: bool, is_interactive: bool) -> bool:
    """List the grants. Revoke them if the option says so, or if the user accepts that at a prompt.

    :returns: whether they were revoked, which also ends the other logins.
    """
    grants = await list_grants(client)
    keep: list[Grant] | None = None
    if revoke_all:
        keep = []
    elif grants and not is_interactive:
        client.show.notice(N_("They were not revoked. To do that, add --revoke-all."))
    elif grants:
        keep = await _ask_what_to_keep(client, grants)
    if keep is not None:
        await revoke_grants(client, keep)
    return keep is not None


async def _ask_what_to_keep(client: CommandRunner, grants: Sequence[Grant]) -> list[Grant] | None:
    """Return the grants to keep, or None if the user wants to revoke nothing."""
    while True:
        client.show.notice(N_("Revoke them? [Y/n, or the ids of those to keep]"))
        line = await client.read_line()
        answer = line.decode(errors="replace").strip().lower()
        if not line or answer in NO_ANSWERS:
            return None
        try:
            return select_grants(grants, "" if answer in YES_ANSWERS else answer)
        except UserError as error:
            client.show.notice(error.template, **error.values)
