"""The ``webhooks`` command, which lists and revokes the webhooks of all channels."""

from typing import Final

from bulletin.cli.admin.command_runner import Admin
from bulletin.cli.output import format_time
from bulletin.cli.parser import Argument, command, run_subcommand, subcommand
from bulletin.client.options import TEXT
from bulletin.core.errors import N_
from bulletin.core.operations.replies import WebhookList
from bulletin.core.operations.table import ReadLevel
from bulletin.core.operations.webhooks import ListWebhooks
from bulletin.runtime.option_types import Option

_CHANNEL: Final = Option("channel", TEXT, N_("only the webhooks of this channel"))


async def _fetch(admin: Admin, channel: str | None) -> WebhookList:
    return await admin.board.ask(ListWebhooks(ReadLevel.LINEARIZABLE, channel=channel or ""))


async def _list(admin: Admin, channel: str | None) -> None:
    reply = await _fetch(admin, channel)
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


async def _revoke(admin: Admin, id_: str, channel: str | None) -> None:
    admin.require_unambiguous_board()
    reply, id_ = await _fetch(admin, channel), id_.strip().lower()
    # One key can be registered in several channels. If the list is truncated and lacks the id, the board
    # decides.
    channels = [webhook.channel for webhook in reply.webhooks if webhook.id == id_] or [channel or ""]
    for webhook_channel in channels:
        await admin.board.revoke_webhook(webhook_channel, id_)
    admin.show.say(N_("The webhook was revoked. Its URL no longer works."))
    admin.show.record(revoked=id_)


command(
    "webhooks",
    N_("A webhook without a channel was created by an earlier version, and can post wherever its user can."),
    children=(
        subcommand("list", _list, N_("list the incoming webhooks"), options=(_CHANNEL,)),
        subcommand(
            "revoke", _revoke, N_("revoke a webhook permanently"), Argument("ID", "id_"), options=(_CHANNEL,)
        ),
    ),
)(run_subcommand)
