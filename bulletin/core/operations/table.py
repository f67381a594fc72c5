"""The table of operations, and the base classes of all requests.

The classes decorated with ``@operation`` form the table. A write says in ``draft`` which command it becomes,
and a query needs a resolver in :mod:`bulletin.core.server.reading`.
"""

from collections.abc import Callable, Iterable, Sequence
from enum import Enum, StrEnum, auto
from functools import partial
from typing import Annotated, ClassVar, Final, Generic, TypeVar, cast, get_args

import attrs

from bulletin.core.board.board_settings import BoardSettings
from bulletin.core.board.command_rules import Draft
from bulletin.core.board.outcome import Answer, Outcome
from bulletin.core.board.results import AtPost, Registered
from bulletin.core.board.state import BoardState
from bulletin.core.errors import Refusal
from bulletin.core.input_checks.imitations import NameUse, check_names, with_suggestion
from bulletin.core.levels import SERVED_LEVEL
from bulletin.core.operations import budgets
from bulletin.core.operations.replies import (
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
from bulletin.core.value_class import value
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


class ReadLevel(StrEnum):
    """The consistency level of a read."""

    LINEARIZABLE = "linearizavel"
    LOCAL = "local"


READ_LEVEL: Final = Field("leitura", OneOf(ReadLevel), ReadLevel.LINEARIZABLE, english="consistency")

OPERATOR: Final = ""
"""The ``user`` of a request over a control socket. The operator has no name, and an administrator's rights."""

BACKGROUND_DELAY_SECONDS: Final = 0.25
"""The commit delay of small writes that nobody waits for."""

VISIBLE_DELAY_SECONDS: Final = 0.05
"""The commit delay of small writes whose result people watch for."""


_RESULT_OF_ANSWER: Final[dict[type[Reply], Callable[[Answer], Reply]]] = {
    Posted: lambda answer: Posted(
        answer.id, AtPost.of(answer).seq, Receipt(answer.index, answer.term, answer.chain)
    ),
    Amended: lambda answer: Amended(AtPost.of(answer).seq),
    PieceStored: lambda answer: PieceStored(AtPost.of(answer).seq),
    LoggedIn: lambda answer: LoggedIn(Registered.of(answer).existed),
    ChannelCreated: lambda answer: ChannelCreated(Registered.of(answer).existed),
}


class Credential(Enum):
    """How a request identifies its user. All but `TOKEN` are logins."""

    TOKEN = auto()
    NAME = auto()
    PASSWORD = auto()
    LINK = auto()
    ID_TOKEN = auto()


SECRETS: Final = Credential.PASSWORD, Credential.LINK, Credential.ID_TOKEN
"""The credentials that a request's own handler checks and throttles. A stale token is no obstacle to them."""


class Tariff(Enum):
    """How the rate limit charges for a request."""

    ORDINARY = auto()
    FREE = auto()
    """It comes before a login, which a flood must not prevent."""
    FILE = auto()
    """It carries an attachment, whose bytes are cheap."""
    RESENT = auto()
    """A large query, which is resent while it runs, and pays for its size once."""


Reply_co = TypeVar("Reply_co", bound=Reply, default=Reply, covariant=True)
"""The class of a request's reply.

With a type parameter instead of this `TypeVar`, mypy would infer invariance.
"""


class BaseRequest(Generic[Reply_co]):
    """The interface of all requests to the generic request path. The defaults suit most operations.

    A request names its reply, as in ``class ShowAbout(Query[About])``.
    """

    __slots__ = ()

    operation: ClassVar[Operation]
    credential: ClassVar[Credential] = Credential.TOKEN
    tariff: ClassVar[Tariff] = Tariff.ORDINARY

    def acting_user(self) -> str | None:
        """Return the field ``user`` if the request acts in that name. A token fills in an empty one."""
        return None

    def is_free_without_login(self) -> bool:
        """Return whether it bypasses the rate limit that all callers without a login share."""
        return False

    def named_space(self) -> str:
        """Return the space that the request names, for a refusal that is about that space."""
        return getattr(self, "space", "")


@value
class Write(BaseRequest[Reply_co]):
    """Base class of the requests that change the board."""

    changes_nothing: ClassVar[bool] = False
    """Whether it is a `Write` only so that it goes to the leader. A full disk doesn't refuse it."""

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

    def result(self, answer: Answer, _board: BoardState, /) -> Reply_co:
        """Return the result for the client, given the state machine's answer that the write succeeded."""
        build = _RESULT_OF_ANSWER.get(self.operation.result)
        return cast("Reply_co", Noted() if build is None else build(answer))

    def acting_user(self) -> str:
        return self.user

    def names(self) -> Sequence[NameUse]:
        """Return the users and channels that it creates or addresses, to refuse imitations and correct typos."""
        return ()

    def is_from_forge(self) -> bool:
        """Return whether it reports an event of a code forge, such as GitHub.

        Those may come in larger bursts.
        """
        return False

    def is_careful(self) -> bool:
        """Return whether to refuse a name that differs from an existing one only in case."""
        return getattr(self, "careful", False)

    def check_texts(self, _board: BoardState, /) -> Refusal | None:
        """Return a refusal if something that it shows to others, apart from its `names`, could deceive them."""
        return None

    def explain(self, refusal: Refusal, board: BoardState, /) -> Refusal:
        """Add details to the state machine's refusal, whose stored form holds no names."""
        return with_suggestion(board, self.names(), refusal)

    def changed_posts(self, _outcome: Outcome, _board: BoardState, /) -> Sequence[tuple[str, int]]:
        """Return the stream and ``seq`` of each existing post whose change subscribers must hear of.

        A retry should name its post again: the first attempt's server may have died before it published.
        """
        return ()

    def changed_channels(self, _outcome: Outcome, _board: BoardState, /) -> Sequence[str]:
        """Like `changed_posts`, for the channels whose settings have changed."""
        return ()

    def cleanup_scope(self, _settings: BoardSettings, /) -> Iterable[str] | None:
        """Return None, unless staff need this write to stop a flood, and so may send it when the disk is full.

        Then return the channels whose moderators may. Administrators always may.
        """
        return None


@value
class Query(BaseRequest[Reply_co]):
    """Base class of the read-only requests."""

    level: Annotated[ReadLevel, READ_LEVEL]


@attrs.frozen(eq=False)
class Operation:
    """An operation that clients can request.

    :param names: the name in the ``opcao``/``dados`` envelope, the name in the ``service``/``data`` envelope, and any aliases. All
        are valid in both envelope formats.
    :param read: builds the request from its fields.
    :param safe: whether the operation may be requested with HTTP GET.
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


def _reply_of(request: type) -> type[Reply]:
    """Return the class that a request's nearest generic base was given, such as ``About`` of ``Query[About]``."""
    for base in getattr(request, "__orig_bases__", ()):
        for reply in get_args(base):
            if isinstance(reply, type):
                return reply
    raise TypeError(f"{request.__name__} must name its reply, as in Query[About]")


def operation[Request: Write | Query](
    *names: str,
    budget: budgets.Budget,
    read: Callable[[Fields], Write | Query] | None = None,
    safe: bool | None = None,
    extra_fields: Schema = (),
    omits: str = "",
    described_by: type | None = None,
    summary: str = "",
    has_steps: bool = False,
    first_level: int = SERVED_LEVEL,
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
        result = _reply_of(cls)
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


def check_new_names(board: BoardState, write: Write) -> Refusal | None:
    """Return a refusal if a write would store a name, label or reaction that could deceive its readers."""
    careful = write.is_careful()
    asks = careful and write.credential is not Credential.TOKEN
    return check_names(board, write.names(), careful=careful, asks=asks) or write.check_texts(board)
