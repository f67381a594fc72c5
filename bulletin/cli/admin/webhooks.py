"""The ``webhooks`` command, which lists and revokes the webhooks of all channels."""

from bulletin.cli.admin.command_runner import Admin
from bulletin.cli.admin.control_client import send_request
from bulletin.cli.output import format_time
from bulletin.cli.parser import Argument, command
from bulletin.client.options import TEXT
from bulletin.core.errors import N_
from bulletin.core.operations.replies import WebhookList
from bulletin.core.operations.table import ReadLevel
from bulletin.core.operations.webhooks import ListWebhooks, RevokeWebhook
from bulletin.runtime.errors import UsageError
from bulletin.runtime.option_types import Option, choice


@command(
    "webhooks",
    N_(
        "Lists the incoming webhooks. A webhook without a channel was created by an earlier version, "
        "and can post wherever its user can. To revoke a webhook permanently, run: webhooks revoke ID"
    ),
    Argument(N_("ACTION"), "action", choice("revoke"), optional=True),
    Argument("ID", "id_", optional=True),
    options=(Option("channel", TEXT, N_("only the webhooks of this channel")),),
)
async def webhooks(admin: Admin, action: str | None, id_: str | None, channel: str | None) -> None:
    if action is not None and not id_:
        raise UsageError(N_("revoke needs the ID of a webhook"))
    if id_:
        admin.require_unambiguous_board()
    reply = await send_request(admin, ListWebhooks(ReadLevel.LINEARIZABLE, "", channel or ""))
    assert isinstance(reply, WebhookList)
    if id_:
        await _revoke(admin, reply, id_.strip().lower(), channel or "")
        return
    for webhook in reply.webhooks:
        admin.show.record(
            id=webhook.id,
            channel=webhook.channel or None,
            name=webhook.name,
            creator=webhook.creator or None,
            created=webhook.created,
        )
    if not reply.webhooks:
        admin.show.say(N_("There are no webhooks."))
        return
    rows = [
        (
            webhook.id,
            webhook.channel or "-",
            webhook.name,
            webhook.creator or "-",
            format_time(webhook.created),
        )
        for webhook in reply.webhooks
    ]
    admin.show.table(("ID", N_("channel"), N_("name"), N_("created by"), N_("created")), rows)
    if reply.more:
        admin.show.say(N_("There are more webhooks. List those of one channel with --channel."))


async def _revoke(admin: Admin, reply: WebhookList, id_: str, channel: str) -> None:
    # One key can be registered in several channels. If the list is truncated and lacks the id, the board
    # decides.
    channels = [webhook.channel for webhook in reply.webhooks if webhook.id == id_] or [channel]
    for webhook_channel in channels:
        await send_request(admin, RevokeWebhook("", webhook_channel, id_))
    admin.show.say(N_("The webhook was revoked. Its URL no longer works."))
    admin.show.record(revoked=id_)
