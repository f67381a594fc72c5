"""Authenticates a request by a login's token or a webhook's key."""

import attrs

from bulletin.core.board.board_settings import BoardSettings
from bulletin.core.board.commands import (
    AuthMethod,
    token_id,
)
from bulletin.core.errors import Code, Refusal
from bulletin.core.operations.table import Write
from bulletin.core.server.request_steps import Request


def authenticate(request: Request, settings: BoardSettings, time: float) -> bool:
    """Record who sends a request. Return False if its token is unknown, another user's or of a wrong kind."""
    token, operation = request.incoming.token, request.operation
    assert token is not None
    request.token = token_id(token)
    if isinstance(operation, Write) and operation.operation.by_webhook and (draft := operation.draft()):
        if settings.webhooks.name_of(draft.target, request.token) == operation.user:
            request.auth_method = AuthMethod.WEBHOOK
            return True
    elif settings.logins.legacy_webhook_user(request.token) is not None:
        # A token's device never changes, so this needs no second check when the command is applied.
        return False
    holder = settings.logins.token_owner(request.token, time)
    if holder is None or getattr(operation, "user", "") not in ("", holder):
        return False
    request.user, request.auth_method = holder, AuthMethod.TOKEN
    if not isinstance(operation, Refusal) and operation.acting_user() == "":
        request.operation = attrs.evolve(operation, user=holder)  # type: ignore[arg-type]
    return True


def authenticate_or_refuse(request: Request, settings: BoardSettings, time: float) -> None:
    """Authenticate a request at a server that has caught up with the log."""
    if authenticate(request, settings, time):
        return
    belongs_to_another_user = settings.logins.token_owner(request.token, time) is not None
    if belongs_to_another_user or not isinstance(request.operation, Write):
        raise Refusal(Code.NOT_AUTHORIZED)
    # An earlier attempt may have taken effect while the token was valid. The state machine then repeats
    # its result, and refuses anything else.
    request.auth_method = AuthMethod.INVALID_TOKEN
