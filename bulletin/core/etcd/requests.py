"""The requests to etcd, which go to one of its members at a time.

Each task that uses etcd is a coroutine::

    async def _look(self):
        answer = await line.ask(TXN, …)     raises Unanswered
        await line.pause(0.5)

If a member does not answer, all requests to it fail, and later ones go to the next member.
"""

from collections.abc import Coroutine, Generator
from contextlib import suppress
from typing import Any, Final

import attrs

from bulletin.core.etcd.keys import WATCH, Json, Keys

PATIENCE: Final = 1.0
"""Seconds without an answer after which a member is given up, …"""

PATIENCE_MAX: Final = 4.0
"""… or up to this if all members are slow: otherwise a busy etcd would get nothing done."""

PATIENCE_SHARE: Final = 3.0
"""Patience, as a multiple of the time that the last answer took."""

PAUSE_SHARE: Final = 0.1
"""Pause before the next member is asked, as a part of the patience."""

UNAVAILABLE: Final = frozenset({1, 4, 14})
"""gRPC's codes for cancelled, deadline exceeded and unavailable: another member may do better.  Other codes mean a wrong request."""


class Unanswered(Exception):
    """Etcd does not answer."""


class Refused(Unanswered):
    """Etcd answers with an error."""


@attrs.define(eq=False)
class Ask:
    """A request to etcd.  Await it for the answer.  A watch can be awaited again and again, for one answer each time.

    :param place: the member's number, modulo their count.  It grows with each change of member; requests with a lower one are over.
    :param path: of the gateway.
    :param body: to be sent as JSON.
    :param steps: the coroutine that waits.
    """

    place: int
    path: str
    body: Json
    steps: "Steps | None" = None

    def __await__(self) -> Generator["Ask", Json, Json]:
        """Wait for the answer."""
        return (yield self)


Steps = Coroutine[Ask, Any, None]


class Line:
    """The requests under way.

    :param keys: the board's keys.
    :param place: the member to begin with.
    """

    def __init__(self, keys: Keys, place: int) -> None:
        self.keys: Final = keys
        self.now = 0.0
        """Monotonic seconds at the latest event."""
        self._place = place
        self._due: list[Ask] = []
        self._out: dict[Ask, float] = {}
        self._pauses: dict[Ask, float] = {}
        self._open_at = 0.0
        self._patience = PATIENCE
        self.heard_at = 0.0
        """When etcd answered last, or was asked first."""
        self.trouble = ""
        """The last error message, from etcd or the system, …"""
        self.troubled = place
        """… and the place of the member that it was about."""

    def run(self, steps: Steps | None, answer: Json | Unanswered | None = None) -> None:
        """Run a coroutine until it waits again.  If etcd does not answer, it ends, unless it handles :class:`Unanswered`."""
        if steps is None:
            return
        with suppress(StopIteration, Unanswered):
            ask = steps.throw(answer) if isinstance(answer, Unanswered) else steps.send(answer)
            ask.steps = steps

    def ask(self, path: str, body: Json) -> Ask:
        """Make a request, which is sent at the end of the turn."""
        ask = Ask(self._place, path, body)
        self._out[ask] = float("inf") if path == WATCH else self.now
        self._due.append(ask)
        return ask

    def pause(self, seconds: float = 0.0) -> Ask:
        """Await this to go on after this many seconds, or later if a member was just given up."""
        pause = Ask(self._place, "", {})
        self._pauses[pause] = self.now + seconds
        return pause

    def tick(self, now: float) -> None:
        """Handle a timer tick."""
        self.heard_at, self.now = self.heard_at or now, now
        if any(now - asked_at >= self._patience for asked_at in self._out.values()):
            self.lose("no answer")
            self._patience = min(PATIENCE_MAX, 2 * self._patience)
        over = [pause for pause, until in self._pauses.items() if now >= max(until, self._open_at)]
        for pause in over:
            del self._pauses[pause]
            self.run(pause.steps, {})

    def answered(self, ask: Ask, answer: Json | str, now: float) -> None:
        """Handle the answer to a request.

        :param answer: a string says why etcd did not answer.
        """
        self.now = now
        if ask not in self._out:
            return
        if isinstance(answer, str):
            self.lose(answer)
            return
        error, result = answer.get("error"), answer.get("result", {})
        fields = error if isinstance(error, dict) else answer  # a watch has it one level deeper
        why = None if error is None else str(fields.get("message"))
        if result.get("canceled"):
            why = result.get("cancel_reason", "its history is compacted")
        if why and (ask.path == WATCH or fields.get("code", fields.get("grpc_code")) in UNAVAILABLE):
            self.lose(why)
            return
        if why is None:
            self.heard_at = now
        else:
            self.trouble, self.troubled = why, self._place
        if ask.path != WATCH:
            took = now - self._out.pop(ask)
            self._patience = min(PATIENCE_MAX, max(PATIENCE, PATIENCE_SHARE * took))
        self.run(ask.steps, answer if why is None else Refused())

    def lose(self, why: str) -> None:
        """Give up this member: all requests to it fail, and later ones go to the next member."""
        self.trouble, self.troubled = why, self._place
        self._place += 1
        self._open_at = self.now + PAUSE_SHARE * self._patience
        lost, self._out, self._due = self._out, {}, []
        for ask in lost:
            self.run(ask.steps, Unanswered())

    def take(self) -> list[Ask]:
        """The requests to send now."""
        due, self._due = self._due, []
        return due
