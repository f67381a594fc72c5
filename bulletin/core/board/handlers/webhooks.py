"""The command that creates and revokes webhooks."""

from typing import Final

from bulletin.core.board.access.audit_log import audit
from bulletin.core.board.access.permissions import (
    check_permission,
    has_admin_rights,
    is_free_name,
    may_manage_webhooks,
    role_of,
)
from bulletin.core.board.access.shares import check_room, take_share
from bulletin.core.board.actor import Actor
from bulletin.core.board.board_settings import BoardSettings
from bulletin.core.board.change_rules import ChangeRule, on_change
from bulletin.core.board.command_rules import CHANNEL, Access, CommandRule, Target, in_channel
from bulletin.core.board.commands import AuthMethod, Command, Payload
from bulletin.core.board.gates import Gate
from bulletin.core.board.handlers.posts import PUBLISH
from bulletin.core.board.setting_values import StoredWebhook, WebhookOrigin
from bulletin.core.board.settings import (
    CHANNEL_SHARE,
    INVITE_ONLY,
    OWNER,
    RATE_EXEMPT,
    TOKEN,
    WEBHOOK,
    WEBHOOK_CREATOR,
)
from bulletin.core.board.state import BoardState
from bulletin.core.errors import Code, Reason, Refusal
from bulletin.core.value_class import value

WEBHOOKS_MAX: Final = 100
"""Maximum number of webhooks per channel."""


@value
class WebhookChange(Payload):
    """The payload of a command that creates or revokes a webhook.

    :param id: the :func:`token_id` of the webhook's key.
    :param name: the name under which the new webhook posts; empty to revoke the webhook.
    """

    id: str
    name: str = ""


def _check_channel(board: BoardState, actor: Actor, command: Command, change: WebhookChange) -> None:
    if command.target:
        CHANNEL.check(board, actor, command, change)


def is_protected_from(settings: BoardSettings, actor: Actor, channel: str, id_: str) -> bool:
    """Return whether somebody who may manage a channel's webhooks still may not revoke this one.

    Every member manages the webhooks of a channel without an owner. On an invite-only board, they revoke only
    those that they or their bots have created. On other boards a stranger may have created the webhook, so
    anybody may revoke it.
    """
    webhook = settings.get(WEBHOOK, channel, id_)
    return (
        webhook is not None
        and actor.revision >= Gate.WEBHOOKS_PROTECTED
        and settings.policy == INVITE_ONLY
        and role_of(settings, actor.user, actor.auth, channel) != OWNER
        and webhook.creator not in settings.bots.with_bots(actor.user)
    )


def _change_webhook(board: BoardState, actor: Actor, command: Command, change: WebhookChange) -> None:
    """Create or revoke a channel's webhook. Without a channel, revoke a legacy webhook token."""
    settings, channel = board.settings, command.target
    # Creating a webhook is checked too, because a new one with the same key would replace the protected one.
    if is_protected_from(settings, actor, channel, change.id):
        raise Refusal(Code.FORBIDDEN, "gancho", Reason.WEBHOOK_OF_ANOTHER)
    if change.name:
        _create_webhook(settings, actor, channel, change)
    name = change.name or _revoke_webhook(settings, actor, channel, change.id)
    if actor.auth is not AuthMethod.UNAUTHENTICATED:
        audit(settings, actor, WEBHOOK, channel, name, True if change.name else None)


CHANGE_WEBHOOK: Final = CommandRule(
    kind=10, payload=WebhookChange, handler=_change_webhook,
    applies_to=Target(_check_channel, "canal"), needs=Access.NONE, who=in_channel(may_manage_webhooks), when_muted=True,
)  # fmt: skip


def _create_webhook(settings: BoardSettings, actor: Actor, channel: str, change: WebhookChange) -> None:
    code = check_permission(settings, PUBLISH, actor.user, actor.auth, channel, actor.time)
    if code is not None:
        raise Refusal(code, "user")
    replaces_bot = actor.revision >= Gate.IMPORTED_BOTS_REPLACED and settings.users.is_imported_bot(
        change.name
    )
    if not (replaces_bot or is_free_name(settings, change.name)):
        raise Refusal(Code.NAME_IN_USE, "nome")
    is_exempt = actor.revision >= Gate.WEBHOOKS_EXEMPTED and settings.get(RATE_EXEMPT, "", change.name)
    if is_exempt and not has_admin_rights(settings, actor.user, actor.auth):
        raise Refusal(Code.NAME_IN_USE, "nome")
    if len(settings.get_all(WEBHOOK, channel)) >= WEBHOOKS_MAX:
        raise Refusal(Code.FULL, "canal", Reason.TOO_MANY_WEBHOOKS)
    check_room(settings, actor, "canal")
    take_share(settings, actor, CHANNEL_SHARE, "canal")
    settings.set(WEBHOOK, channel, change.id, StoredWebhook(change.name, actor.user, actor.time))
    if actor.revision >= Gate.WEBHOOK_CREATOR_KEPT and actor.user:
        # Not under the id, which a client could use again to overwrite this.
        settings.set(WEBHOOK_CREATOR, channel, str(actor.clock), WebhookOrigin(change.name, actor.user))


def _revoke_webhook(settings: BoardSettings, actor: Actor, channel: str, id_: str) -> str:
    """Revoke a webhook, and return the name under which it posted."""
    is_owner = role_of(settings, actor.user, actor.auth, channel) == OWNER
    if not is_owner and settings.roles.is_muted(actor.user, channel, actor.time):
        raise Refusal(Code.MUTED, "user")
    name = settings.webhooks.name_of(channel, id_) if channel else settings.logins.legacy_webhook_user(id_)
    if name is None:
        raise Refusal(Code.NO_SUCH_WEBHOOK, "gancho")
    if channel:
        settings.set(WEBHOOK, channel, id_, None)
    else:
        settings.set(TOKEN, name, id_, None)
    return name


def revoke_webhooks_of(settings: BoardSettings, creator: str) -> None:
    """Revoke the webhooks that a user has created."""
    for channel, id_ in settings.webhooks.created_by(creator):
        settings.set(WEBHOOK, channel, id_, None)


def revoke_all_webhooks(settings: BoardSettings) -> list[tuple[str, str]]:
    """Revoke every webhook and legacy token, and return the channel and name of each."""
    revoked = []
    for channel in sorted(settings.by_subject(WEBHOOK)):
        for id_, webhook in sorted(settings.get_all(WEBHOOK, channel).items()):
            settings.set(WEBHOOK, channel, id_, None)
            revoked.append((channel, webhook.name))
    for user in sorted(settings.by_subject(TOKEN)):
        for id_ in sorted(filter(settings.logins.legacy_webhook_user, settings.get_all(TOKEN, user))):
            settings.set(TOKEN, user, id_, None)
            revoked.append(("", user))
    return revoked


on_change(RATE_EXEMPT, ChangeRule(takes_webhooks=lambda revision: revision >= Gate.WEBHOOKS_EXEMPTED))
