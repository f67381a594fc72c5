"""The state of a request in progress, and the asynchronous operations (steps) that it can await."""

from collections.abc import Callable, Coroutine, Generator, Iterator, Sequence
from enum import Enum, auto
from typing import Any, Final

import attrs

from bulletin.core.board.commands import (
    AuthMethod,
)
from bulletin.core.board.reading.search import SearchQuery
from bulletin.core.board.settings import PURGED
from bulletin.core.errors import Code, Refusal
from bulletin.core.operations.replies import Result
from bulletin.core.operations.request_codec import DecodedRequest
from bulletin.core.operations.settings import SetSetting
from bulletin.core.operations.table import Query, ReadLevel, Write
from bulletin.core.value_class import value
from bulletin.core.wire.envelope import Dialect, Encoding, Header


class Step[T]:
    """An asynchronous operation, such as a read or a log write, that a request's handler can await.

    If the operation fails, the ``await`` raises the `Refusal`.
    """

    __slots__ = ()

    def __await__(self) -> Generator[Step[T], T, T]:
        return (yield self)


class LoginLane(Enum):
    """The kinds of logins, which take turns at deriving keys, so that a flood of one kind delays no other."""

    KNOWN_DEVICE = auto()
    ACCOUNT = auto()
    NEW_ACCOUNT = auto()


@attrs.frozen
class Derive(Step[bytes]):
    """A step that derives the key of a password (see :mod:`bulletin.core.server.auth.passwords`)."""

    password: str = attrs.field(repr=False)
    salt: bytes
    lane: LoginLane = attrs.field(eq=False)


@attrs.frozen
class Read(Step[Result]):
    """An awaitable that executes a query on behalf of a request.

    :param trusted: whether the query is the server's own rather than a user's. If so, no permissions are
        checked.
    :param is_fresh: whether even a local read waits until the tables contain all that is applied.
    """

    query: Query
    trusted: bool = False
    is_fresh: bool = False


@value
class IndexQuery(Query):
    """A query of the search index, for a trusted `Read`."""

    query: SearchQuery


@attrs.frozen
class Propose(Step[Result]):
    """A step that proposes a command and waits until it is applied."""

    command: bytes


class Suspend(Step[Any]):
    """A step that waits for I/O which a feature has started itself.

    The feature must end it, also on a timeout, by adding the request and a result to ``ServerContext.finished``.
    """


class NextTurn(Step[None]):
    """A step that lets the server handle its other inputs first. It has no deadline.

    Await it between the `slices` of work that grows with the board. The board may change meanwhile.
    """


def slices[T](items: Sequence[T], size: int) -> Iterator[Sequence[T]]:
    """Yield consecutive parts of at most ``size`` items."""
    return (items[first : first + size] for first in range(0, len(items), size))


CATCH_UP: Final = Read(Query(ReadLevel.LINEARIZABLE), trusted=True)
"""Awaiting this waits until this server has applied every write that has been acknowledged so far.

It is a linearizable read that fetches nothing.
"""


@attrs.define(eq=False)
class Request:
    """A request that this server is handling.

    :param id: the id that the broker assigned.
    :param attempt: the broker's attempt number, starting at 1. Earlier attempts may have gone to other
        servers.
    :param deadline: when it must be answered, in monotonic seconds.
    :param operation: the decoded operation, or the refusal if it could not be decoded.
    :param auth_method: how the user is authenticated.
    :param is_from_broker: whether a broker waits for the reply, rather than an administrator or the server
        itself.
    :param forwarded_by: the peer that forwarded it, or empty if it came directly from the broker.
    :param deliver: receives the reply to an administrator's request.
    :param user: the authenticated user, or empty.
    :param token: the id of the token that authenticates the user, or empty.
    :param time: the board's time when a query began, in seconds since the epoch.
    :param steps: the coroutine of a request that needs several steps.
    :param finding: the refusal that this server has asked the state machine to give, with its details.
    :param size: the length of its body.
    :param bucket: the key of the rate limit's bucket that pays for it, or None.
    """

    id: bytes
    attempt: int
    deadline: float
    incoming: DecodedRequest
    operation: Write | Query | Refusal
    auth_method: AuthMethod = AuthMethod.UNAUTHENTICATED
    is_from_broker: bool = False
    forwarded_by: bytes = b""
    deliver: Callable[[bytes], object] | None = None
    user: str = ""
    token: str = ""
    steps: Coroutine[Step[Any], Any, Result] | None = None
    time: float = 0.0
    finding: Refusal | None = None
    size: int = 0
    bucket: str | None = None

    @property
    def retry_id(self) -> str:
        """The id that this request shares with its retries."""
        return self.incoming.header.id or self.id.hex()

    def refusal(self, code: Code, *, had_no_effect: bool = True) -> Refusal:
        """Return a refusal of this request, which tells the client whether the request may still take effect.

        ``definite`` (guaranteed to have no effect) is always set for a query. For a write it is set only on
        the broker's first attempt, since an earlier attempt may have reached the log through another server.

        :param had_no_effect: whether this attempt has had no effect and never will. If not, the refusal of a
            write is not marked ``definite``.
        """
        return Refusal(
            code, definite=isinstance(self.operation, Query) or (had_no_effect and self.attempt == 1)
        )


def internal_request(deadline: float = 0.0) -> Request:
    """Return a request with all permissions, for steps that a server runs on its own behalf."""
    # The steps draft the commands. This write must still be valid, because refusals are explained from it.
    operation = SetSetting(user="", what=PURGED, value=None)
    incoming = DecodedRequest(Header(Dialect.SERVICE, Encoding.MSGPACK, ""), None, None, None, operation)
    return Request(b"", 1, deadline, incoming, operation, AuthMethod.ADMINISTRATOR)
