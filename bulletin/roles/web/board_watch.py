"""Keeps track of whether the board answers, and whether strangers may read it."""

from collections.abc import Callable
from math import inf
from typing import Any, Final

from twisted.internet.defer import Deferred

from bulletin.client.connection import BoardConnection
from bulletin.core.client.caller import FinishedCall
from bulletin.core.errors import Code, Refusal
from bulletin.core.operations.basics import ListChannels
from bulletin.core.operations.replies import ChannelNames
from bulletin.core.operations.table import ReadLevel

REFRESH_INTERVAL_SECONDS: Final = 2.0

UNUSED_REFRESH_INTERVAL_SECONDS: Final = 10.0
"""The interval while the board answers and nobody relies on the result."""

IN_USE_SECONDS: Final = 120.0
"""After a use, the result stays in use for this long, which spans the interval of a health probe."""

FRESH_WAIT_SECONDS: Final = 1.0
"""How long a request waits for a fresh result. During an outage, the last one applies."""


class BoardWatch:
    """Asks for the channel list without a token, now and then.

    :param seconds: returns the monotonic time.
    :param call_later: schedules a function, like the reactor's ``callLater``.
    """

    def __init__(
        self, link: BoardConnection, seconds: Callable[[], float], call_later: Callable[..., Any]
    ) -> None:
        self.requires_login = True
        """Whether reading the board requires authentication. It is True until the board says otherwise."""
        self.board_reachable = False
        """Whether the board answered the latest request."""
        self._link = link
        self._refreshing = self._refresh_again = False
        self._seconds, self._call_later = seconds, call_later
        self._used_at = self._asked_at = -inf
        self._is_stale = False
        """Whether a refresh was skipped, and none has been answered since."""
        self._waiting: list[Deferred[None]] = []
        self._wait_timer: Any = None

    def tick(self) -> None:
        """Ask again if that is due. Call this every `REFRESH_INTERVAL_SECONDS`."""
        now = self._seconds()
        is_used = now - self._used_at < IN_USE_SECONDS
        if is_used or not self.board_reachable or now - self._asked_at >= UNUSED_REFRESH_INTERVAL_SECONDS:
            self._refresh()
        else:
            self._is_stale = True

    def note_use(self) -> None:
        """Keep `requires_login` and `board_reachable` fresh from now on, since somebody relies on them."""
        self._used_at = self._seconds()

    async def is_closed_to_strangers(self) -> bool:
        """Return `requires_login`. A stale "no" is checked first, since the board may have been closed."""
        self.note_use()
        if self._is_stale and not self.requires_login:
            fresh: Deferred[None] = Deferred()
            self._waiting.append(fresh)
            if self._wait_timer is None:
                self._wait_timer = self._call_later(FRESH_WAIT_SECONDS, self._end_wait)
                self._refresh()
            await fresh
        return self.requires_login

    def _end_wait(self) -> None:
        if self._wait_timer is not None and self._wait_timer.active():
            self._wait_timer.cancel()
        waiting, self._waiting, self._wait_timer, self._is_stale = self._waiting, [], None, False
        for each in waiting:
            each.callback(None)

    def _refresh(self) -> None:
        self._refresh_again = self._refreshing
        if not self._refreshing:
            self._refreshing, self._asked_at = True, self._seconds()
            self._link.call(ListChannels(ReadLevel.LINEARIZABLE, mine=True), self._on_answer)

    def _on_answer(self, finished: FinishedCall) -> None:
        self._refreshing, listed = False, finished.outcome
        requires_login = isinstance(listed, Refusal) and listed.code is Code.NOT_AUTHORIZED
        self.board_reachable = requires_login or isinstance(listed, ChannelNames)
        if self.board_reachable:
            self.requires_login = requires_login
        if self._refresh_again:
            self._refresh()
        else:
            self._end_wait()
