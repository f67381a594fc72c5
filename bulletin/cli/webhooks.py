"""The ``webhook`` command, which creates, lists and revokes the webhooks of a channel."""

from typing import TYPE_CHECKING, Any

from bulletin import invocation
from bulletin.cli.arguments import CHANNEL
from bulletin.cli.output import format_time
from bulletin.cli.parser import YES, command
from bulletin.client.connection import Refused
from bulletin.client.options import TEXT
from bulletin.core.board.settings import PAGE_URL
from bulletin.core.errors import N_, Code
from bulletin.i18n import UserError
from bulletin.runtime.escape import escape_controls
from bulletin.runtime.option_types import FLAG, Option
from bulletin.system import SYSTEM

if TYPE_CHECKING:
    from bulletin.cli.command_runner import CommandRunner


@command(
    "webhook",
    N_(
        "Creates a webhook that posts to this channel, and prints its URL. It accepts GitHub's, GitLab's, "
        "Gitea's and Forgejo's events, and Slack's format."
    ),
    CHANNEL,
    options=(
        Option(
            "name", TEXT, N_("the name that the webhook posts as"), "webhook", idle_with=("list", "revoke")
        ),
        Option("list", FLAG, N_("show the webhooks of the channel"), excludes=("revoke",)),
        Option("revoke", TEXT, N_("revoke the webhook with this id (see --list)")),
        YES,
    ),
    covers_channel=True,
)
async def webhook(client: CommandRunner, channel: str, *, revoke: str | None, **options: Any) -> None:
    """Create a webhook, or list or revoke webhooks if an option says so."""
    if options["list"]:
        await _list(client, channel)
    elif revoke is not None:  # An empty id must not create a webhook.
        await client.board.revoke_webhook(channel, revoke.strip().lower())
        client.show.result([client.show.translate(N_("The webhook was revoked."))], id=revoke)
    else:
        await _create(client, channel, options["name"], confirmed=options["yes"])


async def _create(client: CommandRunner, channel: str, name: str, *, confirmed: bool) -> None:
    board = client.board
    if not (await board.settings(mine=True)).get(PAGE_URL):
        raise UserError(
            N_(
                "A webhook needs the URL of the web UI, which is not set. An administrator can set it "
                "with the 'page' command."
            )
        )
    # The webhook would lock out a user without a password.
    person = (await board.people_named(name)).get(name)
    if person is not None and not person.has_password:
        await client.warn_and_confirm(
            N_(
                "The user {name} already exists. If you continue, only this webhook can post under that name."
            ),
            yes=confirmed,
            name=escape_controls(name),
        )
    try:
        created = await board.create_webhook(channel, name)
    except Refused as refused:
        if refused.refusal.code is not Code.NAME_IN_USE or refused.refusal.field != "nome":
            raise
        if person is not None and person.is_removed:  # Freeing the name would not help.
            template = N_("The name {name} belongs to somebody who was removed. Choose another --name.")
            raise UserError(template, name=escape_controls(name)) from None
        raise UserError(
            N_(
                "The name {name} already has a password. Choose another --name, or ask an administrator "
                "to free the name, which also revokes its webhooks: {command}"
            ),
            name=escape_controls(name),
            command=invocation.command(invocation.ADMIN, "users", SYSTEM.quote(name), "free"),
        ) from None
    client.show.result([created.address], address=created.address, id=created.id)


async def _list(client: CommandRunner, channel: str) -> None:
    show, webhooks = client.show, await client.board.webhooks(channel)
    for hook in webhooks:
        message = (
            N_("{id} {name}, created {time} by {creator}")
            if hook.creator
            else N_("{id} {name}, created {time}")
        )
        line = show.translate(
            message, id=hook.id, name=hook.name, time=format_time(hook.created), creator=hook.creator
        )
        fields = {
            "channel": hook.channel,
            "name": hook.name,
            "creator": hook.creator,
            "created": hook.created,
        }
        show.result([line], id=hook.id, **fields)
    if not webhooks:
        show.notice(N_("This channel has no webhooks."))
