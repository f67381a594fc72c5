"""Resolves the queries in :mod:`bulletin.core.operations.webhooks`."""

from typing import Final

import attrs

from bulletin.core.board.access.permissions import check_permission, may_manage_webhooks
from bulletin.core.board.board_settings import BoardSettings
from bulletin.core.board.commands import AuthMethod, token_id
from bulletin.core.board.handlers.posts import PUBLISH
from bulletin.core.board.handlers.webhooks import is_protected_from
from bulletin.core.board.model import StreamKind
from bulletin.core.board.settings import LEGACY_WEBHOOK_DEVICE, TOKEN, WEBHOOK
from bulletin.core.board.state_machine import StateMachine
from bulletin.core.errors import Code, Refusal
from bulletin.core.input_checks.imitations import unknown_name_refusal
from bulletin.core.operations.replies import Noted, Webhook, WebhookList
from bulletin.core.operations.webhooks import CheckWebhook, ListWebhooks
from bulletin.core.server.reading.read_access import Askers, actor_of, forbidden, resolves
from bulletin.core.server.request_steps import Request

WEBHOOKS_LISTED_MAX: Final = 2000
"""The maximum number of webhooks in one listing, so that the reply fits into a frame."""


@resolves(ListWebhooks, Askers.MEMBERS)
def _list_webhooks(board: StateMachine, request: Request, query: ListWebhooks) -> WebhookList:
    settings, channel = board.settings, query.channel
    if channel and not board.has_channel(channel):
        raise unknown_name_refusal(board, StreamKind.CHANNEL, channel, "canal")
    if not may_manage_webhooks(settings, request.user, request.auth_method, channel):
        raise forbidden(request)
    listed, actor = webhooks_in(settings, channel, query.author), actor_of(board, request)
    protected = (each.id for each in listed.webhooks if is_protected_from(settings, actor, channel, each.id))
    return attrs.evolve(listed, protected=tuple(protected))


def webhooks_in(settings: BoardSettings, channel: str, author: str = "") -> WebhookList:
    """Return the webhooks that `ListWebhooks` asks for."""
    webhooks = [
        Webhook(id_, place, webhook.name, webhook.creator, webhook.created_at)
        for place in ([channel] if channel else settings.by_subject(WEBHOOK))
        for id_, webhook in settings.get_all(WEBHOOK, place).items()
    ]
    if not channel:
        webhooks += [
            Webhook(id_, "", user, "", token.issued_at)
            for user in settings.by_subject(TOKEN)
            for id_, token in settings.logins.tokens(user).items()
            if token.device == LEGACY_WEBHOOK_DEVICE
        ]
    webhooks = [webhook for webhook in webhooks if author in {"", webhook.name}]
    webhooks.sort(key=lambda webhook: (webhook.created, webhook.id))
    return WebhookList(tuple(webhooks[:WEBHOOKS_LISTED_MAX]), len(webhooks) > WEBHOOKS_LISTED_MAX)


@resolves(CheckWebhook, Askers.ANYBODY)
def _check_webhook(board: StateMachine, request: Request, query: CheckWebhook) -> Noted:
    settings, key = board.settings, token_id(query.key)
    if not (settings.webhooks.name_of(query.channel, key) or settings.logins.token_owner(key, request.time)):
        raise Refusal(Code.NOT_AUTHORIZED)
    if query.may_post and (hook := settings.get_all(WEBHOOK, query.channel).get(key)):
        code = check_permission(settings, PUBLISH, hook.name, AuthMethod.WEBHOOK, query.channel, request.time)
        if code or settings.roles.is_muted(hook.creator, query.channel, request.time):
            raise Refusal(code or Code.MUTED)
    return Noted()
