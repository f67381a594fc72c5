"""How a query declares its resolver and who may ask it, and the permission checks that many queries share."""

from collections.abc import Callable
from enum import Enum, auto
from typing import Any, Final

from bulletin.core.board.access.permissions import has_admin_rights, may_read
from bulletin.core.board.actor import Actor
from bulletin.core.board.commands import AuthMethod
from bulletin.core.board.gates import REVISION_OF_LEVEL
from bulletin.core.board.model import StreamKind
from bulletin.core.board.reading.history import HistoryPage, PageQuery
from bulletin.core.board.reading.search import SearchQuery
from bulletin.core.board.settings import INVITE_ONLY
from bulletin.core.board.state_machine import StateMachine
from bulletin.core.errors import Code, Reason, Refusal
from bulletin.core.input_checks.imitations import unknown_name_refusal
from bulletin.core.operations.replies import Result
from bulletin.core.operations.table import Query
from bulletin.core.server.request_steps import Request

TableQuery = PageQuery | SearchQuery
"""A query that cannot be answered from memory and must be run against the database."""

type Resolver[Q: Query] = Callable[[StateMachine, Request, Q], TableQuery | Result]
ReplyBuilder = Callable[[StateMachine, Request, Any], Result | Refusal]


class Askers(Enum):
    """The permission that a query requires."""

    ANYBODY = auto()
    """Even a stranger on an invite-only board."""
    MEMBERS = auto()
    """Access to the board, but not as a guest. On an open board, anonymous clients have it."""
    MEMBERS_AND_GUESTS = auto()
    """The reply may have only the user's own data, readable channels, and people in the user's `Sight`."""
    CHANNEL_READERS = auto()
    """Read access to the query's ``channel``, which must exist."""
    ADMINISTRATORS = auto()
    OPERATOR = auto()
    """Access to a server's control socket."""


_RESOLVERS: Final[dict[type[Query], tuple[Askers, Resolver[Any]]]] = {}
REPLY_BUILDERS: Final[dict[type[HistoryPage], ReplyBuilder]] = {}


def resolves[Q: Query](query: type[Q], askers: Askers) -> Callable[[Resolver[Q]], Resolver[Any]]:
    """Return a decorator for the function that answers a query from memory, or returns its `TableQuery`."""

    def add(resolver: Resolver[Q]) -> Resolver[Q]:
        _RESOLVERS[query] = askers, resolver
        return resolver

    return add


def builds_reply(page: type[HistoryPage]) -> Callable[[ReplyBuilder], ReplyBuilder]:
    """Return a decorator for the function that turns a `TableQuery`'s result into a reply of its own."""

    def add(builder: ReplyBuilder) -> ReplyBuilder:
        REPLY_BUILDERS[page] = builder
        return builder

    return add


def check_and_resolve(board: StateMachine, request: Request, query: Any) -> TableQuery | Result:
    """Check who asks a query, and call its resolver."""
    if type(query) not in _RESOLVERS:
        raise Refusal(Code.UNKNOWN_OPERATION)
    askers, resolver = _RESOLVERS[type(query)]
    if askers is not Askers.ANYBODY:
        _check_member(board, request)  # first, so that no other refusal tells a stranger what exists
    if askers is Askers.CHANNEL_READERS:
        check_channel(board, request, query.channel)
    elif askers is Askers.MEMBERS and request.user in board.settings.guests.names:
        raise forbidden(request, Reason.NOT_FOR_GUESTS)
    elif askers is Askers.ADMINISTRATORS:
        check_administrator(board, request)
    elif askers is Askers.OPERATOR and request.auth_method is not AuthMethod.ADMINISTRATOR:
        raise forbidden(request)
    return resolver(board, request, query)


def actor_of(board: StateMachine, request: Request) -> Actor:
    """Return the actor that the request's user would be in a command now."""
    return Actor(request.user, request.auth_method, request.time, 0, REVISION_OF_LEVEL[board.level])


def forbidden(request: Request, reason: Reason | None = None) -> Refusal:
    """Return the refusal for a forbidden read: ``NOT_AUTHORIZED`` if unauthenticated, else ``FORBIDDEN``."""
    return Refusal(
        Code.NOT_AUTHORIZED if request.auth_method is AuthMethod.UNAUTHENTICATED else Code.FORBIDDEN,
        reason=reason,
    )


def _check_member(board: StateMachine, request: Request) -> None:
    """Raise a refusal if the board is invite-only and the request is unauthenticated."""
    if board.settings.policy == INVITE_ONLY and request.auth_method is AuthMethod.UNAUTHENTICATED:
        raise Refusal(Code.NOT_AUTHORIZED)


def check_administrator(board: StateMachine, request: Request) -> None:
    if not has_admin_rights(board.settings, request.user, request.auth_method):
        raise forbidden(request)


def check_channel(board: StateMachine, request: Request, channel: str) -> None:
    """Raise a refusal if a channel does not exist or the user may not read it."""
    if not board.has_channel(channel):
        raise unknown_name_refusal(board, StreamKind.CHANNEL, channel, "canal")
    if not may_read(board.settings, request.user, request.auth_method, StreamKind.CHANNEL, channel):
        raise forbidden(request, board.settings.trash.reason_for(channel))
