"""Requests that manage webhooks, and post through them."""

import re
from collections.abc import Iterable, Sequence
from typing import Annotated, Final

from bulletin.core.board.board_settings import BoardSettings
from bulletin.core.board.command_rules import Draft
from bulletin.core.board.commands import token_id
from bulletin.core.board.handlers import posts, webhooks
from bulletin.core.board.outcome import Answer
from bulletin.core.board.state import BoardState
from bulletin.core.board.text import validation
from bulletin.core.errors import Code, Reason, Refusal
from bulletin.core.input_checks.imitations import ChannelName, NameUse, WebhookName, check_shown_name
from bulletin.core.operations import budgets
from bulletin.core.operations.replies import TOKEN_PREFIX, Noted, Posted, WebhookCreated, WebhookList
from bulletin.core.operations.request_fields import (
    CHANNEL,
    MESSAGE,
    OPTIONAL_CHANNEL,
    OPTIONAL_USER,
    USER,
    is_true,
)
from bulletin.core.operations.table import (
    Query,
    Write,
    operation,
)
from bulletin.core.value_class import value
from bulletin.core.wire.fields import (
    Field,
    string,
)

NEW_KEY_PATTERN: Final = re.compile(f"{TOKEN_PREFIX}[A-Za-z0-9_-]{{32,128}}")


def _new_key(raw: object, field: str) -> str:
    """Validate a new webhook's key or a new bot's token, which must be URL-safe and too long to guess."""
    key = string(raw, field)
    if NEW_KEY_PATTERN.fullmatch(key) is None:
        raise Refusal(Code.INVALID_FIELD, field, Reason.UNKNOWN_VALUE)
    return key


NEW_KEY: Final = Field("chave key", _new_key)


@operation("criar gancho", "create_webhook", budget=budgets.WRITE)
@value
class CreateWebhook(Write[WebhookCreated]):
    """A request to create a webhook for a channel.

    :param name: the name under which the webhook posts.
    :param key: the webhook's secret. The client chooses it, so that a retry creates no second webhook.
    """

    user: Annotated[str, OPTIONAL_USER]
    channel: Annotated[str, Field("canal channel", validation.name)]
    name: Annotated[str, Field("nome name", lambda raw, _: validation.writable_name(raw, "nome"))]
    key: Annotated[str, NEW_KEY]

    def draft(self) -> Draft:
        change = webhooks.WebhookChange(token_id(self.key), self.name)
        return webhooks.CHANGE_WEBHOOK.draft(self.channel, change)

    def result(self, _answer: Answer, _board: BoardState) -> WebhookCreated:
        return WebhookCreated(token_id(self.key))

    def names(self) -> Sequence[NameUse]:
        return [ChannelName(self.channel, "canal"), WebhookName(self.name, "nome", may_create=True)]

    def check_texts(self, board: BoardState) -> Refusal | None:
        return check_shown_name(board, self.user)


@operation("listar ganchos", "webhooks", budget=budgets.NAMES)
@value
class ListWebhooks(Query[WebhookList]):
    """A request for a channel's webhooks, or for all webhooks and legacy tokens if ``channel`` is empty.

    :param author: if not empty, only those that post under this name.
    """

    user: Annotated[str, OPTIONAL_USER] = ""
    channel: Annotated[str, OPTIONAL_CHANNEL] = ""
    author: Annotated[str, Field("autor author", validation.name, "")] = ""


@operation("revogar gancho", "revoke_webhook", budget=budgets.WRITE)
@value
class RevokeWebhook(Write[Noted]):
    """A request to revoke a channel's webhook by its id, or a legacy token if ``channel`` is empty."""

    user: Annotated[str, OPTIONAL_USER]
    channel: Annotated[str, OPTIONAL_CHANNEL]
    webhook: Annotated[str, Field("gancho webhook", validation.name)]

    def draft(self) -> Draft:
        return webhooks.CHANGE_WEBHOOK.draft(self.channel, webhooks.WebhookChange(self.webhook))

    def cleanup_scope(self, _settings: BoardSettings) -> Iterable[str] | None:
        return [self.channel]


@operation("ver gancho", "check_webhook", budget=budgets.LOOKUP, safe=False)
@value
class CheckWebhook(Query[Noted]):
    """A request to check that a key is that of a channel's webhook, or a login's token. It needs no login.

    :param may_post: also check that the webhook may post now.
    """

    channel: Annotated[str, CHANNEL]
    key: Annotated[str, Field("chave key", validation.secret)]
    may_post: Annotated[bool, Field("pode_publicar may_post", is_true, default=False)] = False


@operation("publicar por gancho", "hook", budget=budgets.WRITE, by_webhook=True)
@value
class PublishByWebhook(Write[Posted]):
    """A request to post to a channel through a webhook.

    Its token must be the webhook's key, or a login token that an earlier version put into a webhook URL. No
    other operation accepts these two kinds of token.

    :param from_forge: whether it reports an event of a code forge, such as GitHub. The rate limit allows a
        larger burst of such posts.
    """

    user: Annotated[str, USER]
    channel: Annotated[str, CHANNEL]
    message: Annotated[str, MESSAGE]
    from_forge: Annotated[bool, Field("de_forja from_forge", is_true, default=False)] = False

    def draft(self) -> Draft:
        return posts.PUBLISH.draft(self.channel, None, self.message)

    def is_from_forge(self) -> bool:
        return self.from_forge
