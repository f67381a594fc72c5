"""The permission checks that many queries share."""

from bulletin.core.board.commands import AuthMethod
from bulletin.core.board.model import StreamKind
from bulletin.core.board.permissions import may_read
from bulletin.core.board.settings import INVITE_ONLY, PRIVATE, ROLE
from bulletin.core.board.state_machine import StateMachine
from bulletin.core.errors import Code, Refusal
from bulletin.core.server.request_steps import Request
from bulletin.core.server.similar_names import unknown_name_refusal


def forbidden(request: Request) -> Refusal:
    """Return the refusal for a forbidden read: ``NOT_AUTHORIZED`` if unauthenticated, else ``FORBIDDEN``."""
    return Refusal(
        Code.NOT_AUTHORIZED if request.auth_method is AuthMethod.UNAUTHENTICATED else Code.FORBIDDEN
    )


def check_member(board: StateMachine, request: Request) -> None:
    """Raise a refusal if the board is invite-only and the request is unauthenticated."""
    if board.settings.policy == INVITE_ONLY and request.auth_method is AuthMethod.UNAUTHENTICATED:
        raise Refusal(Code.NOT_AUTHORIZED)


def check_channel(board: StateMachine, request: Request, channel: str) -> None:
    """Raise a refusal if a channel does not exist or the user may not read it."""
    if not board.has_channel(channel):
        raise unknown_name_refusal(board, StreamKind.CHANNEL, channel, "canal")
    if not may_read(board.settings, request.user, request.auth_method, StreamKind.CHANNEL, channel):
        raise forbidden(request)


def hidden_channels(board: StateMachine, request: Request) -> frozenset[str]:
    """Return the private channels of which the user is not a member."""
    settings = board.settings
    return frozenset(
        name for name in settings.by_subject(PRIVATE) if settings.get(ROLE, name, request.user) is None
    )
