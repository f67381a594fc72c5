"""How a feature adds steps to requests, and the context that its handlers get.

A feature is a module, or an object if it has state. `ServerCore` calls its ``register`` with the `Features`.
A write without a handler proposes its ``draft``, and a query without one goes to its resolver.
"""

from collections.abc import Awaitable, Callable
from typing import Any, Final

from bulletin.core.board.command_rules import CommandRule, Draft, Target
from bulletin.core.board.commands import NO_FINDINGS, Findings
from bulletin.core.board.state_machine import StateMachine
from bulletin.core.clocks import CorrectedClock, Instant
from bulletin.core.operations.replies import Result
from bulletin.core.operations.table import Query, Write
from bulletin.core.server.request_steps import Propose, Request
from bulletin.core.value_class import value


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


type Handler[Operation: Write | Query] = Callable[[RequestContext, Operation], Awaitable[Result]]
Inspector = Callable[[RequestContext, Draft], Awaitable[Findings]]


class Features:
    """The handlers and inspectors of one server."""

    def __init__(self) -> None:
        self.handlers: Final[dict[type, Handler[Any]]] = {}
        self._conditions: Final[dict[type, Callable[[Any], bool]]] = {}
        self.for_guests: Final[set[type]] = set()
        self._inspectors: Final[dict[object, tuple[Inspector, Callable[[Draft], bool]]]] = {}

    def handle[Operation: Write | Query](
        self,
        operation: type[Operation],
        handler: Handler[Operation],
        when: Callable[[Operation], bool] = lambda _: True,
        *,
        for_guests: bool = False,
    ) -> None:
        """Add the coroutine that returns the result of requests of exactly this class.

        :param when: selects the requests that need it.
        :param for_guests: whether guests may ask this query. A write's command decides that itself.
        """
        if operation in self.handlers:
            raise ValueError(f"{operation.__name__} already has a handler")
        self.handlers[operation], self._conditions[operation] = handler, when
        if for_guests:
            self.for_guests.add(operation)

    def handler_of(self, operation: object) -> Handler[Any] | None:
        handler = self.handlers.get(type(operation))
        return handler if handler is not None and self._conditions[type(operation)](operation) else None

    def inspect(
        self,
        command: CommandRule[Any] | Target,
        inspector: Inspector,
        when: Callable[[Draft], bool] = lambda _: True,
    ) -> None:
        """Add the coroutine that reads the `Findings` for a command before it is proposed.

        :param command: a target stands for all its commands that have no inspector of their own.
        :param when: selects the drafts that need it. The others skip the cost of a coroutine.
        """
        if command in self._inspectors:
            raise ValueError(f"{command} already has an inspector")
        self._inspectors[command] = inspector, when

    def inspector_of(self, draft: Draft) -> Inspector | None:
        found = self._inspectors.get(draft.rule) or self._inspectors.get(draft.rule.applies_to)
        if found is None:
            return None
        inspector, when = found
        return inspector if when(draft) else None
