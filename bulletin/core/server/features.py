"""The decorators with which a feature adds steps to requests, and the context that its handlers get.

A feature is a module, or an object if it has state. `ServerCore` passes it to ``Requests.register``.
A write without a handler proposes its ``draft``, and a query without one goes to its resolver.
"""

from collections.abc import Awaitable, Callable
from inspect import getmembers, isfunction, ismodule
from typing import Any, Final, TypeVar

import attrs

from bulletin.core.board.command_rules import CommandRule, Draft, Target
from bulletin.core.board.commands import NO_FINDINGS, Findings
from bulletin.core.board.state_machine import StateMachine
from bulletin.core.clocks import CorrectedClock, Instant
from bulletin.core.server.request_steps import Propose, Request
from bulletin.core.value_class import value
from bulletin.core.wire.operations import Query, Write
from bulletin.core.wire.replies import Result

F = TypeVar("F", bound=Callable[..., Awaitable[Any]])


@value
class RequestContext:
    """A request, and the parts of the server that its handler may use.

    Its token is checked, but only ``request.auth_method`` says whether there was a valid one.
    """

    request: Request
    board: StateMachine
    now: Callable[[], Instant]
    _clock: CorrectedClock
    _command: Callable[..., Propose]

    def time(self) -> float:
        """Return the board's time, in seconds since the epoch."""
        return self._clock.read(self.now())

    def propose(self, draft: Draft, findings: Findings = NO_FINDINGS) -> Propose:
        """Return the step that appends a command to the log, and waits for its result."""
        return self._command(self.request, self.now(), draft, findings=findings)


@attrs.frozen
class Handler:
    """A coroutine declared with `handles`."""

    run: Callable[[RequestContext, Any], Awaitable[Result]]
    authenticates: bool


@attrs.frozen
class Inspector:
    """A coroutine declared with `inspects`."""

    run: Callable[[RequestContext, Draft], Awaitable[Findings]]
    when: Callable[[Draft], bool]


_DECLARED: Final[dict[object, tuple[tuple[object, ...], Handler | Inspector]]] = {}


def handles(*operations: type[Write | Query], authenticates: bool = False) -> Callable[[F], F]:
    """Declare the coroutine that returns the result of requests of exactly these classes.

    :param authenticates: whether it checks credentials itself, so that a stale token is no obstacle.
    """

    def declare(function: F) -> F:
        _DECLARED[function] = operations, Handler(function, authenticates)
        return function

    return declare


def inspects(
    *commands: CommandRule[Any] | Target, when: Callable[[Draft], bool] = lambda _: True
) -> Callable[[F], F]:
    """Declare the coroutine that reads the `Findings` for commands before they are proposed.

    :param commands: a target stands for all its commands that have no inspector of their own.
    :param when: selects the drafts that need it. The others skip the cost of a coroutine.
    """

    def declare(function: F) -> F:
        _DECLARED[function] = commands, Inspector(function, when)
        return function

    return declare


class Features:
    """The handlers and inspectors of one server."""

    def __init__(self) -> None:
        self.handlers: Final[dict[object, Handler]] = {}
        self._inspectors: Final[dict[object, Inspector]] = {}

    def register(self, feature: object) -> None:
        """Add the declared functions of a module, or the declared methods of an object."""
        namespace = feature if ismodule(feature) else type(feature)  # an object would run its properties
        for name, function in getmembers(namespace, lambda it: isfunction(it) and it in _DECLARED):
            keys, declared = _DECLARED[function]
            table: dict[object, Any] = self.handlers if isinstance(declared, Handler) else self._inspectors
            if not table.keys().isdisjoint(keys):
                raise ValueError(f"{function.__qualname__} conflicts with a registered feature")
            table.update(dict.fromkeys(keys, attrs.evolve(declared, run=getattr(feature, name))))

    def inspector_of(self, draft: Draft) -> Inspector | None:
        inspector = self._inspectors.get(draft.rule) or self._inspectors.get(draft.rule.applies_to)
        return inspector if inspector is not None and inspector.when(draft) else None
