"""The table of operations, and the base classes of all requests.

The classes decorated with ``@operation`` form the table. A write says in ``draft`` which command it becomes,
and a query needs a resolver in :mod:`bulletin.core.server.reading`.
"""

from collections.abc import Callable
from enum import StrEnum
from functools import partial
from typing import Annotated, ClassVar, Final, TypeVar

import attrs

from bulletin.core.board.command_rules import Draft
from bulletin.core.board.outcome import Answer
from bulletin.core.levels import FIRST_LEVEL
from bulletin.core.value_class import value
from bulletin.core.wire import budgets
from bulletin.core.wire.envelope import (
    Dialect,
)
from bulletin.core.wire.fields import (
    Field,
    Fields,
    OneOf,
    Schema,
    fields_of,
    from_fields,
)
from bulletin.core.wire.replies import (
    RESULTS,
    Amended,
    ChannelCreated,
    LoggedIn,
    Noted,
    PieceStored,
    Posted,
    Receipt,
    Reply,
)


class ReadLevel(StrEnum):
    """The consistency level of a read."""

    LINEARIZABLE = "linearizavel"
    LOCAL = "local"


READ_LEVEL: Final = Field("leitura", OneOf(ReadLevel), ReadLevel.LINEARIZABLE)

BACKGROUND_DELAY_SECONDS: Final = 0.25
"""The commit delay of small writes that nobody waits for."""

VISIBLE_DELAY_SECONDS: Final = 0.05
"""The commit delay of small writes whose result people watch for."""


_RESULT_OF_ANSWER: Final[dict[type[Reply], Callable[[Answer], Reply]]] = {
    Posted: lambda answer: Posted(answer.id, answer.seq, Receipt(answer.index, answer.term, answer.chain)),
    Amended: lambda answer: Amended(answer.seq),
    PieceStored: lambda answer: PieceStored(answer.seq),
    LoggedIn: lambda answer: LoggedIn(answer.existing),
    ChannelCreated: lambda answer: ChannelCreated(answer.existing),
}


@value
class Write:
    """Base class of the requests that change the board."""

    operation: ClassVar["Operation"]

    user: str

    def draft(self) -> Draft | None:
        """Return the command that the request becomes, or None if the server builds it in steps of its own."""
        return None

    def first_level(self) -> int:
        """Return the lowest level of a board that can execute this request."""
        return self.operation.first_level

    def commit_delay(self) -> float:
        """Return how many seconds this request may wait for other accounts' writes, to share their commit."""
        return self.operation.commit_delay

    def result(self, answer: Answer, /) -> Reply:
        """Return the result for the client, given the state machine's answer that the write succeeded."""
        build = _RESULT_OF_ANSWER.get(self.operation.result)
        return Noted() if build is None else build(answer)


@value
class Query:
    """Base class of the read-only requests."""

    operation: ClassVar["Operation"]

    level: Annotated[ReadLevel, READ_LEVEL]


@attrs.frozen(eq=False)
class Operation:
    """An operation that clients can request.

    :param names: the name in the ``opcao``/``dados`` envelope, the name in the ``service``/``data`` envelope, and any aliases. All
        are valid in both envelope formats.
    :param read: builds the request from its fields.
    :param safe: whether the operation may be requested with HTTP GET.
    :param numbers: the names of the fields that hold numbers.
    :param first_level: the lowest level of a board that offers the operation (:mod:`bulletin.core.levels`).
    :param request: the class whose annotations and docstring describe the operation.
    :param summary: replaces that docstring, where operations share a class.
    :param commit_delay: the default of `Write.commit_delay`.
    :param by_webhook: whether the write needs the key of a webhook of its channel, even on an open board.
    """

    names: tuple[str, ...]
    result: type[Reply]
    read: Callable[[Fields], Write | Query]
    safe: bool
    numbers: frozenset[str]
    first_level: int
    request: type
    fields: Schema
    summary: str
    budget: budgets.Budget
    commit_delay: float
    by_webhook: bool

    def name_in(self, dialect: Dialect) -> str:
        """Return the operation's canonical name in an envelope format."""
        return self.names[dialect is Dialect.SERVICE]


OPERATIONS_BY_NAME: Final[dict[str, Operation]] = {}

WRITE_NAMES: Final[set[bytes]] = set()
"""The names of all writes."""

Request = TypeVar("Request", bound=Write | Query)


def operation(
    *names: str,
    result: type[Reply],
    budget: budgets.Budget,
    read: Callable[[Fields], Write | Query] | None = None,
    safe: bool | None = None,
    extra_fields: Schema = (),
    omits: str = "",
    described_by: type | None = None,
    summary: str = "",
    has_steps: bool = False,
    first_level: int = FIRST_LEVEL,
    commit_delay: float = 0.0,
    by_webhook: bool = False,
) -> Callable[[type[Request]], type[Request]]:
    """Return a class decorator that adds a request to the table of operations.

    :param read: builds the request from its fields; needed if they depend on each other.
    :param safe: whether the operation may be requested with HTTP GET; by default, true for queries only.
    :param extra_fields: fields that are not attributes of the request, or that replace an attribute's.
    :param omits: an attribute that this operation doesn't read.
    :param described_by: the class with all of the operation's fields, if it is not the decorated one.
    :param has_steps: whether it is a write without a ``draft``, which needs a handler
        (:mod:`bulletin.core.server.features`).
    """

    def add(cls: type[Request]) -> type[Request]:
        if issubclass(cls, Write) and not has_steps:
            if cls.draft is Write.draft:
                raise TypeError(f"{cls.__name__} needs a method draft")
            if cls.result is Write.result and result not in (Noted, *_RESULT_OF_ANSWER):
                raise TypeError(f"{cls.__name__} needs a method result, which builds its {result.__name__}")
        fields = dict((*fields_of(described_by or cls), *extra_fields))
        fields.pop(omits, None)
        cls.operation = Operation(
            names,
            result,
            read or partial(from_fields, cls),
            issubclass(cls, Query) if safe is None else safe,
            frozenset(name for field in fields.values() if field.number for name in field.names),
            first_level,
            described_by or cls,
            tuple(fields.items()),
            summary,
            budget,
            commit_delay,
            by_webhook,
        )
        OPERATIONS_BY_NAME.update(dict.fromkeys(names, cls.operation))
        RESULTS.update(dict.fromkeys(names, result))
        if issubclass(cls, Write):
            WRITE_NAMES.update(name.encode() for name in names)
        return cls

    return add
