"""Recognizes a removed user by what she has kept of her logins. Only she is told of the removal."""

from bulletin.core.board.board_settings import BoardSettings
from bulletin.core.board.commands import token_id
from bulletin.core.board.settings import PASSWORD
from bulletin.core.operations.basics import Login, PasswordLogin
from bulletin.core.server.auth.passwords import is_device_key
from bulletin.core.server.request_steps import Request


def is_from_removed_user(settings: BoardSettings, request: Request) -> bool:
    """Return whether a request has a token or a device key of its user, who was removed from the board."""
    operation, token = request.operation, request.incoming.token
    user = getattr(operation, "user", "")
    holder = settings.logins.removed_holders.get(token_id(token)) if token else None
    if holder is not None and user in ("", holder):
        return True
    if not isinstance(operation, Login | PasswordLogin) or not settings.users.is_banned(user):
        return False
    verifier = settings.get(PASSWORD, user)
    return bool(verifier and operation.device_key and is_device_key(verifier, user, operation.device_key))
