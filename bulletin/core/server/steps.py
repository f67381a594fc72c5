"""A request in progress, and the steps that it can wait for: key derivation, a read or a proposal."""

from collections.abc import Callable, Coroutine, Generator
from typing import Any, Final, Generic, TypeVar

import attrs

from bulletin.core.board.commands import (
    Proof,
)
from bulletin.core.errors import Code, Refusal
from bulletin.core.wire.replies import Result
from bulletin.core.wire.requests import (
    Incoming,
    Query,
    ReadLevel,
    Write,
)

T = TypeVar("T")


class Step(Generic[T]):
    """Something that a request waits for.  If it fails, the coroutine gets the refusal as an exception."""

    __slots__ = ()

    def __await__(self) -> Generator["Step[T]", T, T]:
        return (yield self)


@attrs.frozen
class Derive(Step[bytes]):
    """The key of a password: see :mod:`bulletin.core.server.passwords`."""

    password: str
    salt: bytes


@attrs.frozen
class Read(Step[Result]):
    """The result of a query.

    :param trusted: the server itself reads, so no user's rights are checked.
    """

    query: Query
    trusted: bool = False


@attrs.frozen
class Propose(Step[Result]):
    """The result of a command, once it is applied."""

    command: bytes


CATCH_UP: Final = Read(Query(ReadLevel.LINEARIZABLE), trusted=True)
"""Reads nothing.  When it ends, this server has applied everything that was acknowledged before."""


@attrs.define(eq=False)
class Request:
    """A request that this server works on.

    :param id: the id that the broker gave it.
    :param attempt: 1, or more if the broker gave it to another server before.
    :param deadline: when it has to be answered, in monotonic seconds.
    :param asked: what is asked, or why the request is refused.
    :param proof: how the user's name is proven.
    :param broker: whether a broker waits for the reply; otherwise it is this server's own request, or an administrator's.
    :param passed_by: the server that passed it on; empty: it came from the broker.
    :param deliver: gets the reply for an administrator.
    :param user: the user who asks, if the name is proven; else empty.
    :param token: the id of the token that proves it; else empty.
    :param steps: what is left to do, if that is more than one step.
    """

    id: bytes
    attempt: int
    deadline: float
    incoming: Incoming
    asked: Write | Query | Refusal
    proof: Proof = Proof.OPEN
    broker: bool = False
    passed_by: bytes = b""
    deliver: Callable[[bytes], object] | None = None
    user: str = ""
    token: str = ""
    steps: Coroutine[Step[Any], Any, Result] | None = None

    def refusal(self, code: Code, *, harmless: bool = True) -> Refusal:
        """A refusal for want of a leader, of time, or of room.

        :param harmless: this attempt has had no effect and will have none.  An earlier attempt may have reached the log through another
            server, so the refusal of a write is definite on the first one only.
        """
        return Refusal(code, definite=isinstance(self.asked, Query) or (harmless and self.attempt == 1))
